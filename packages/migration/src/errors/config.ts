/** Errors in task and source files. */
import { errorClass, list, masterFile, sourceFile, taskFile } from "./error-class.ts";

const config = errorClass("config", "medium");

export const configErrors = {
  checkItemUnknown: config(
    20001,
    (name: string, known: string) => `checking item ${name} is not supported\n${known}`,
    taskFile("ignore-checking-items"),
  ),
  configMissingFile: config(20002, (what: string) => `read ${what}`, "Please check the file and its path."),
  configYaml: config(20003, (what: string) => what, "Please check that the configuration file is valid YAML."),
  configToml: config(20004, (what: string) => what, "Please check that the configuration file is valid TOML."),
  onlineDdlScheme: config(
    20007,
    (scheme: string) => `online scheme ${scheme} not supported`,
    `${taskFile("online-ddl-scheme")} It can be set to \`gh-ost\`/\`pt\`; \`online-ddl: true\` handles both.`,
  ),
  timezone: config(20008, (text: string) => text, taskFile("timezone")),
  metaMissing: config(
    20011,
    (what: string) =>
      `${what}must specify \`binlog-name\` without GTID enabled for the source or specify \`binlog-gtid\` with GTID enabled for the source`,
    taskFile("meta"),
  ),
  instancesMissing: config(20013, () => "mysql-instances must have at least one entry", taskFile("mysql-instances")),
  instancesSameSource: config(
    20014,
    (first: number, second: number, source: string) => `mysql-instance (${first}) and (${second}) have the same source-id (${source})`,
    taskFile("mysql-instances"),
  ),
  mydumperConflict: config(20015, () => "mydumper-config-name and mydumper cannot both be set", taskFile("mydumper-config-name")),
  loaderConflict: config(20016, () => "loader-config-name and loader cannot both be set", taskFile("loader-config-name")),
  syncerConflict: config(20017, () => "syncer-config-name and syncer cannot both be set", taskFile("syncer-config-name")),
  taskNameMissing: config(20019, () => "must specify a unique task name", taskFile("name")),
  taskMode: config(
    20020,
    () => "task-mode must be one of `full`, `incremental`, `all`, `dump`, `load`, `load&sync`",
    taskFile("task-mode"),
  ),
  targetMissing: config(20021, () => "must specify target-database", taskFile("target-database")),
  instanceMetaMissing: config(
    20022,
    (source: string, mode: string) => `mysql-instance(${source}) must set meta for task-mode ${mode}`,
    taskFile("meta"),
  ),
  routeMissing: config(
    20023,
    (index: number, name: string) => `mysql-instance(${index})'s route-rules ${name} is not defined in routes`,
    taskFile("route-rules"),
  ),
  filterMissing: config(
    20024,
    (index: number, name: string) => `mysql-instance(${index})'s filter-rules ${name} is not defined in filters`,
    taskFile("filter-rules"),
  ),
  columnMappingMissing: config(
    20025,
    (index: number, name: string) => `mysql-instance(${index})'s column-mapping-rules ${name} is not defined in column-mapping`,
    taskFile("column-mapping-rules"),
  ),
  allowListMissing: config(
    20026,
    (index: number, name: string) => `mysql-instance(${index})'s list ${name} is not defined in block allow list`,
    taskFile("block-allow-list"),
  ),
  mydumperMissing: config(
    20027,
    (index: number, name: string) => `mysql-instance(${index})'s mydumper config ${name} is not defined in mydumpers`,
    taskFile("mydumper-config-name"),
  ),
  mydumperPath: config(20028, () => "mydumper-path must not be empty", taskFile("mydumper-path")),
  loaderMissing: config(
    20029,
    (index: number, name: string) => `mysql-instance(${index})'s loader config ${name} is not defined in loaders`,
    taskFile("loader-config-name"),
  ),
  syncerMissing: config(
    20030,
    (index: number, name: string) => `mysql-instance(${index})'s syncer config ${name} is not defined in syncers`,
    taskFile("syncer-config-name"),
  ),
  sourceNotDeployed: config(
    20031,
    (source: string) => `source ${source} does not exist in the cluster`,
    "Please use `operate-source create source-config-file-path` to add the source.",
  ),
  ruleDuplicate: config(
    20032,
    (index: number, names: readonly string[]) => `mysql-instance(${index})'s rules ${list(names)} are named more than once`,
    "Please name each rule once.",
  ),
  shardMode: config(
    20033,
    (mode: string) => `shard mode ${mode} not supported`,
    "Please set `shard-mode` to `pessimistic` or `optimistic`, or leave it out.",
  ),
  unusedConfigs: config(
    20038,
    (names: readonly string[]) => `the configurations ${list(names)} are defined, but no instance uses them`,
    "Please check the configuration files.",
    { level: "high" },
  ),
  expressionKinds: config(
    20039,
    (name: string, fields: readonly string[]) => `expression filter ${name}: more than one kind of expression is set: ${list(fields)}`,
    taskFile("expression-filter"),
    { level: "high" },
  ),
  expressionMissing: config(
    20040,
    (index: number, name: string) => `mysql-instance(${index})'s expression-filters ${name} is not defined in expression-filter`,
    taskFile("expression-filters"),
    { level: "high" },
  ),
  expressionGrammar: config(
    20041,
    (name: string, expression: string, problem: string) => `expression filter ${name}: \`${expression}\`: ${problem}`,
    taskFile("expression-filter"),
    { level: "high" },
  ),
  expressionTable: config(
    20042,
    (name: string, field: string) => `expression filter ${name}: \`${field}\` must be set`,
    taskFile("expression-filter"),
    { level: "high" },
  ),
  checkerBackoff: config(
    20043,
    (max: string, min: string) => `backoff-max ${max} is smaller than backoff-min ${min}`,
    sourceFile("checker"),
    { level: "high" },
  ),
  chunkFilesize: config(
    20047,
    (text: string) => `invalid \`chunk-filesize\` ${text}`,
    `${taskFile("mydumpers")} It is a number of MB, or a number with a unit such as \`64M\`.`,
    { level: "high" },
  ),
  onlineDdlRule: config(
    20048,
    (kind: string, text: string, problem: string) => `invalid ${kind} \`${text}\`: ${problem}`,
    "Please use a regular expression with exactly one group, such as `^_(.+)_(?:new|gho)$`.",
    { level: "high" },
  ),
  onlineDdlMixed: config(
    20049,
    (sql: string) => `rename pair matches shadow-table-rules or trash-table-rules on one side only: ${sql}`,
    "Please check the `shadow-table-rules` and `trash-table-rules` setting in the task file. If you swapped the tables by hand, use `binlog replace` with the ALTER TABLE that the tool ran.",
    { level: "high" },
  ),
  openapiTaskExists: config(
    20050,
    (name: string) => `the openapi task config for '${name}' already exists`,
    "Please use another name, or `overwrite`.",
    { level: "low" },
  ),
  openapiTaskMissing: config(20051, (name: string) => `the openapi task config for '${name}' does not exist`, "", { level: "low" }),
  collationCompatible: config(
    20052,
    (text: string) => `collation compatible ${text} not supported`,
    `${taskFile("collation_compatible")} It can be set to \`loose\`/\`strict\`.`,
  ),
  importMode: config(
    20053,
    (text: string) => `invalid load mode '${text}'`,
    `${taskFile("import-mode")} It can be \`logical\`, \`physical\` or \`import-into\`.`,
  ),
  onDuplicate: config(
    20054,
    (text: string) => `invalid load on-duplicate '${text}'`,
    `${taskFile("on-duplicate-logical")} It can be set to \`replace\`/\`error\`/\`ignore\`.`,
  ),
  validatorMode: config(
    20055,
    (text: string) => `invalid validation mode '${text}'`,
    `${taskFile("validators")} The modes are \`none\`, \`fast\` and \`full\`.`,
    { level: "high" },
  ),
  validatorMissing: config(
    20056,
    (index: number, name: string) => `mysql-instance(${index})'s validator config ${name} is not defined in validators`,
    taskFile("validator-config-name"),
  ),
  startTimeTooLate: config(
    20057,
    (time: string) => `start-time ${time} is too late, no binlog location matches it`,
    "Please check `--start-time`, or try again later.",
    { level: "high" },
  ),
  loaderDir: config(20058, (dir: string) => `loader's dir ${dir} is invalid`, "Please check the `dir` setting in the task file.", {
    level: "high",
  }),
  safeModeDuration: config(
    20060,
    (text: string, problem: string) => `safe-mode-duration '${text}' is invalid: ${problem}`,
    taskFile("safe-mode-duration"),
  ),
  safeModeConflict: config(20061, () => "safe-mode(true) conflicts with safe-mode-duration(0s)", taskFile("safe-mode")),
  onDuplicatePhysical: config(
    20062,
    (text: string) => `invalid load on-duplicate-physical option '${text}'`,
    `${taskFile("on-duplicate-physical")} It can be set to \`none\`/\`manual\`.`,
  ),
  checksumPhysical: config(
    20063,
    (text: string) => `invalid load checksum-physical option '${text}'`,
    `${taskFile("checksum-physical")} It can be set to \`required\`/\`optional\`/\`off\`.`,
  ),
  columnMapping: config(
    20064,
    () => "column-mapping is not supported since v6.6.0",
    "Please use extract-table/extract-schema/extract-source to avoid conflicts when merging tables.",
  ),
  analyze: config(
    20065,
    (text: string) => `invalid load analyze option '${text}'`,
    `${taskFile("analyze")} It can be set to \`required\`/\`optional\`/\`off\`.`,
  ),
  strictOptimistic: config(
    20066,
    () => "cannot enable `strict-optimistic-shard-mode` while `shard-mode` is not `optimistic`",
    taskFile("shard-mode"),
  ),
  secretKeyPath: config(20067, (problem: string) => `invalid secret key path: ${problem}`, masterFile("secret-key-path")),
  // Never thrown, since `import-into` runs as the usual copy and has neither limit. Both remain part of the exported table.
  importIntoShard: config(20068, () => "import-mode `import-into` takes neither `shard-mode` nor several sources", taskFile("import-mode")),
  importIntoDir: config(20069, () => "import-mode `import-into` needs a shared `dir`", taskFile("dir")),
  foreignKeyConflict: config(
    20070,
    (field: string) => `\`${field}\` cannot be used while session \`foreign_key_checks\` is on`,
    "Please turn it off in the task configuration file, or turn `foreign_key_checks` off.",
  ),
} as const;
