/**
 * Every coded error of migration. Codes, classes, scopes and levels are the ones that operators' scripts and alert rules know;
 * a number is never used again for something else. `docs/errors.md` is generated from this table.
 */
import { type CodedError, define, type ErrorLevel, type ErrorScope, isCodedError } from "@skein/base";
import { binlogErrors, MysqlConnectionError } from "@skein/mysql";

type Text = string | number;

const make =
  (className: string, defaultLevel: ErrorLevel, defaultScope: ErrorScope = "internal") =>
  <const Args extends readonly unknown[]>(
    code: number,
    message: (...args: Args) => string,
    workaround = "",
    options: { readonly level?: ErrorLevel; readonly scope?: ErrorScope; readonly class?: string } = {},
  ) =>
    define<Args>({
      code,
      class: options.class ?? className,
      scope: options.scope ?? defaultScope,
      level: options.level ?? defaultLevel,
      message,
      ...(workaround === "" ? {} : { workaround }),
    });

const database = make("database", "high", "not-set");
const functional = make("functional", "high");
const config = make("config", "medium");
const binlogOp = make("binlog-op", "high");
const checkpoint = make("checkpoint", "medium");
const check = make("task-check", "medium");
const relayUnit = make("relay-unit", "high");
const dumpUnit = make("dump-unit", "high");
const loadUnit = make("load-unit", "high");
const syncUnit = make("sync-unit", "high");
const master = make("dm-master", "high");
const worker = make("dm-worker", "high");
const ha = make("ha", "high");
const validator = make("validator", "medium", "not-set");
const tracker = make("schema-tracker", "high");
const scheduler = make("scheduler", "medium");
const dmctl = make("dmctl", "high");
const openapi = make("openapi", "high");

/** Lists as TiDB DM prints them: `[a b c]`. */
const list = (items: readonly Text[]): string => `[${items.join(" ")}]`;
const taskFile = (field: string) => `Please check the \`${field}\` setting in the task file.`;
const sourceFile = (field: string) => `Please check the \`${field}\` setting in the source file.`;
const masterFile = (field: string) => `Please check the \`${field}\` setting in the master's configuration file.`;
const workerFile = (field: string) => `Please check the \`${field}\` setting in the worker's configuration file.`;

export const dmErrors = {
  // ── database ──
  databaseDriver: database(
    10001,
    () => "database driver error",
    "Please check the database connection and the database settings in the configuration file.",
  ),
  databaseBadConnection: database(
    10002,
    () => "the database connection is broken",
    "Please check the database connection, then `resume-task`.",
  ),
  databaseInvalidConnection: database(
    10003,
    () => "the database connection was lost",
    "The outcome of the last transaction is unknown. Please check the database connection, then `resume-task`.",
  ),
  databaseQuery: database(10005, (sql: string) => `query statement failed: ${sql}`),
  databaseExecute: database(10006, (sql: string) => `execute statement failed: ${sql}`),

  // ── functional ──
  dumpMetadata: functional(
    11001,
    (problem: string, text: string) => `cannot parse the dump's metadata: ${problem}, metadata: ${text}`,
    "Please check the file `metadata` of the dump.",
  ),
  shardDropTables: functional(
    11003,
    (sql: string) => `cannot drop multiple tables in one statement: ${sql}`,
    "Drop one table per statement while tables are merged.",
  ),
  shardRenameTables: functional(
    11004,
    (sql: string) => `cannot rename multiple tables in one statement: ${sql}`,
    "Rename one table per statement while tables are merged.",
  ),
  shardAlterTables: functional(
    11005,
    (sql: string) => `cannot alter multiple tables in one statement: ${sql}`,
    "Alter one table per statement while tables are merged.",
  ),
  parseStatement: functional(11006, (sql: string) => `parse statement: ${sql}`, "Please check the statement and its schema names."),
  relayFileSmaller: functional(
    11034,
    (file: string) => `relay log ${file} has shrunk`,
    "Please check the relay folder: something else writes to it. Then `stop-relay` and `start-relay`.",
  ),
  decodePassword: functional(
    11050,
    (text: string) => `decode base64 encoded password ${text}`,
    "Please encrypt it again with `dmctl encrypt`.",
  ),
  optimisticLock: functional(
    11111,
    (id: string, problem: string) => `cannot synchronize optimistic shard DDL lock ${id}: ${problem}`,
    "Please use `shard-ddl-lock` to see the lock, and `binlog skip` or `binlog replace` to resolve the conflict.",
    { level: "medium" },
  ),
  invalidOperatorPosition: functional(
    11118,
    (text: string) => `invalid --binlog-pos ${text} in handle-error operation: the format should be filename:pos, position string ${text}`,
    "Please check the arguments.",
    { level: "low" },
  ),
  dumpLocationMissing: functional(
    11123,
    (file: string) => `no binlog position found in dump metadata file ${file}`,
    "Please check the log of the dump, and that the source writes a binlog.",
    { level: "low", scope: "upstream" },
  ),
  emptyMasterStatus: functional(
    11125,
    () => "upstream returns an empty result for SHOW MASTER STATUS",
    "Please make sure the source's binlog is on (`log_bin`).",
    { level: "medium", scope: "upstream" },
  ),
  binlogColumnsMissing: functional(
    11126,
    () => "upstream didn't log enough columns in binlog",
    "Please set `binlog_row_image = FULL` for all sessions of the source, then restart the task from a position where it applies.",
    { class: "binlog-op", scope: "upstream" },
  ),
  optimisticConflict: functional(
    11127,
    (id: string, problem: string) =>
      `conflicting DDL in optimistic shard DDL lock ${id}: ${problem}. The conflict cannot be resolved automatically`,
    "Please use `shard-ddl-lock` for details.",
    { level: "medium" },
  ),
  optimisticReAdd: functional(
    11128,
    (id: string, problem: string) =>
      `cannot add a column that some shards have not dropped yet, in optimistic shard DDL lock ${id}: ${problem}`,
    "Please use `binlog skip` to skip this error.",
    { level: "medium" },
  ),
  ddlCancelled: syncUnit(
    11129,
    (sql: string) => `DDL ${sql} failed while running in the background`,
    "Please look up the error in TiDB and fix its cause.",
  ),

  // ── config ──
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
    "Please remove `shard-mode` from the task file: this build does not coordinate shard DDL.",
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
    "Please check the `shadow-table-rules` and `trash-table-rules` setting in the task file.",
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
    `${taskFile("import-mode")} This build imports with \`logical\`.`,
  ),
  onDuplicate: config(
    20054,
    (text: string) => `invalid load on-duplicate '${text}'`,
    `${taskFile("on-duplicate-logical")} It can be set to \`replace\`/\`error\`/\`ignore\`.`,
  ),
  validatorMode: config(
    20055,
    (text: string) => `invalid validation mode '${text}'`,
    `${taskFile("validators")} This build supports only \`none\`.`,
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
  importIntoShard: config(20068, () => "import-mode `import-into` takes neither `shard-mode` nor several sources", taskFile("import-mode")),
  importIntoDir: config(20069, () => "import-mode `import-into` needs a shared `dir`", taskFile("dir")),
  foreignKeyConflict: config(
    20070,
    (field: string) => `\`${field}\` cannot be used while session \`foreign_key_checks\` is on`,
    "Please turn it off in the task configuration file, or turn `foreign_key_checks` off.",
  ),

  // ── binlog positions, checkpoint, checks ──
  invalidPosition: binlogOp(22003, (text: string) => `invalid binlog pos, should be like (mysql-bin.000001, 2345), got ${text}`),
  checkpointInvalid: checkpoint(
    24001,
    (what: string) => `invalid checkpoint: ${what}`,
    "Please check the checkpoint tables in the meta schema; `start-task --remove-meta` starts over.",
    { level: "high" },
  ),
  checkpointSave: checkpoint(24002, (what: string) => `save checkpoint: ${what}`, "Please check the target, then `resume-task`.", {
    scope: "downstream",
    level: "high",
  }),
  sameTableNames: check(
    26001,
    (names: readonly string[]) => `table names differ only in case: ${list(names)}`,
    "Please check the tables, or set `case-sensitive: true`.",
  ),
  checkDsn: check(
    26002,
    (user: string, host: string, port: number) => `failed to open DSN ${user}:***@${host}:${port}`,
    "Please check the database settings in the configuration file.",
    { level: "high" },
  ),
  checkFailed: check(
    26005,
    (what: string, problem: string, detail: string) => `${what}: ${problem}${detail === "" ? "" : `\n    \tdetail: ${detail}`}`,
  ),
  gtidMode: check(
    26007,
    (source: string, mode: string) => `${source} has GTID_MODE = ${mode} instead of ON`,
    "Please check the upstream or turn `enable-gtid` off.",
  ),
  zoneDependentColumn: check(
    26101,
    (column: string) => `generated column ${column} may depend on the session's time zone, and the target computes it in UTC`,
    "Unless all writers of the source use UTC, please make it a plain column in the target before the table is copied.",
  ),
  unprintableMember: check(
    26102,
    (column: string) => `a member or the default of ${column} contains "?", which is also how the source prints an emoji`,
    "Unless it is a real question mark, please create the table in the target first, with the correct definition.",
  ),
  counterMayLag: check(
    26103,
    (column: string) =>
      `the AUTO_INCREMENT counter of ${column} may fall behind the source's: the table has another unique key and does not use InnoDB in the target`,
    "Please compare the counters before you switch over, or create the table with InnoDB if the target is not TiDB.",
  ),
  settingDependentColumn: check(
    26104,
    (column: string, settings: string) => `generated column ${column} may depend on ${settings}, which the binlog does not record`,
    "Unless all sessions of both servers use the same value, please make it a plain column in the target before the table is copied.",
  ),
  jsonTypesLost: check(
    26105,
    (column: string) => `decimals, dates and binary values inside JSON column ${column} become doubles and strings in the target`,
    "No action is needed if the documents were written as text. Otherwise please use MySQL 8.0.17 or later on both sides, or a LONGTEXT column in the target.",
  ),

  // ── relay ──
  relayMasterSwitch: relayUnit(30034, () => "the relay can switch to another server only if GTID is enabled", "Please enable GTID."),
  relayPurging: relayUnit(30036, () => "relay log purge is running", "Please try again later."),
  relayPurgeForbidden: relayUnit(
    30037,
    (why: string) => `relay log purge is forbidden temporarily, because ${why}`,
    "Please try again later.",
  ),
  relayFakeRotate: relayUnit(
    30044,
    () => "received a fake rotate event with a different server_id",
    "Please use `resume-relay` if the source server has changed.",
  ),

  // ── dump, load ──
  dumpRun: dumpUnit(
    32001,
    (output: string) => `the dump failed: ${output}`,
    "Please check the source and the `mydumpers` config, then `resume-task`.",
  ),
  dumpGlobalLock: dumpUnit(
    32004,
    () => "Couldn't acquire global lock",
    "Please check upstream privileges about `FLUSH TABLES WITH READ LOCK` or set `--consistency none` in `extra-args`; tables with a key are copied without any lock by default.",
  ),
  loadOtherWorker: functional(
    34017,
    (previous: string, current: string) => `different worker in load stage, previous worker: ${previous}, current worker: ${current}`,
    "Please check if the previous worker is online.",
  ),
  loadCheckpointMismatch: functional(
    34018,
    () => "inconsistent checkpoints between loader and target database",
    "To redo the whole task, use `start-task --remove-meta`.",
  ),
  loadRun: loadUnit(
    34019,
    () => "the full copy failed",
    "Please check the cause; the copy resumes from its last chunk after `resume-task`.",
  ),

  // ── sync ──
  syncClosed: syncUnit(36001, (what: string) => `sync unit: ${what}`),
  shardGroupNewTable: syncUnit(
    36005,
    (table: string) => `table ${table} may not join a group in the middle of its DDL`,
    "Please resolve the lock first; see `shard-ddl-lock`.",
    { level: "medium" },
  ),
  shardGroupDropTable: syncUnit(
    36006,
    (table: string) => `table ${table} may not leave a group in the middle of its DDL`,
    "Please resolve the lock first; see `shard-ddl-lock`.",
    { level: "medium" },
  ),
  shardDdlSequence: syncUnit(
    36008,
    (got: string, expected: string) => `inconsistent DDL sequence from source ${got}, expected ${expected}`,
    "Please use `shard-ddl-lock` for details.",
  ),
  safeModeCounter: syncUnit(36012, (value: number) => `the safe mode counter would be ${value}`),
  statementInBinlog: binlogErrors.statementFormat,
  eventFilter: syncUnit(
    36015,
    (event: string, where: string) => `event ${event} on ${where}`,
    "Please check the `filters` setting in the task file.",
  ),
  operatorNoSchema: syncUnit(
    36024,
    (sql: string) => `injected DDL ${sql} has no schema name`,
    "Please write table names with their schema.",
    { level: "low" },
  ),
  opNotSupported: syncUnit(36025, (op: string) => `op ${op} not supported`, "Please turn `foreign_key_checks` off in the target session.", {
    level: "medium",
  }),
  onlineRenameReal: syncUnit(
    36044,
    (sql: string) => `cannot rename the real table to a gh-ost temporary table: ${sql}`,
    "Please wait until gh-ost or pt-osc is done, or turn `online-ddl` off.",
  ),
  onlineRenameOther: syncUnit(
    36045,
    (sql: string) => `cannot rename a gh-ost temporary table to another temporary table: ${sql}`,
    "Please wait until gh-ost or pt-osc is done.",
  ),
  onlineMetadata: syncUnit(
    36046,
    (schema: string, table: string) => `online ddl metadata for ghost temporary table \`${schema}\`.\`${table}\` not found`,
    "Please use `binlog replace` to run the change on the real table: the task did not see the start of the tool's run.",
  ),
  updateWhileSharding: syncUnit(
    36058,
    (tables: string) => `cannot update the configuration while shard DDL is pending for tables ${tables}`,
    "Please resolve the lock first; see `shard-ddl-lock`.",
  ),
  ddlJob: syncUnit(
    36061,
    (sql: string) => `cannot replicate the schema change ${sql}`,
    "Please check the cause; `binlog skip` or `binlog replace` handles a DDL that the target refuses.",
  ),
  optimisticShardDdl: syncUnit(
    36062,
    (sqls: readonly string[], problem: string) => `shard DDL ${list(sqls)} causes a schema conflict in optimistic mode: ${problem}`,
    "Please use `shard-ddl-lock` for details.",
  ),
  operatorNotDdl: syncUnit(
    36064,
    () => "replace and inject accept only DDL statements",
    "Please use DDL statements with schema-qualified names.",
  ),
  operatorMissing: syncUnit(
    36065,
    (position: string) => `no error operator is set at position ${position}`,
    "`binlog list` shows the operators that are set.",
    { level: "low" },
  ),
  statementNotSupported: syncUnit(
    36068,
    (sql: string, mode: string) => `\`${sql}\` statement not supported in ${mode} mode`,
    "Please use `binlog skip` or `binlog replace`.",
  ),
  binlogEvent: binlogErrors.getEvent,
  safeModeNeeded: syncUnit(
    36071,
    () => "your `safe-mode-duration` in task.yaml is set to 0s, but the task needs safe mode to resume",
    "Please stop the task, set `safe-mode-duration` to more than 0s, and start it again.",
  ),
  /** Not an upstream code: the fence refused a worker that lost its source. */
  fenced: syncUnit(
    36101,
    (source: string, epoch: number, current: string, owner: string) =>
      `this worker lost source ${source}: its epoch is ${epoch}, the target's is ${current}, held by ${owner}`,
    "Nothing was written. No action is needed: another worker has taken over the source.",
  ),
  otherSource: syncUnit(
    36102,
    (position: string, before: string, now: string) =>
      `the checkpoint is at ${position} of server ${before}, but the source is now server ${now}, which has different binlog files`,
    "Please point the source back to the previous server, or start the task from scratch. A task with `enable-gtid: true` resumes on any server that has its transactions.",
    { scope: "upstream" },
  ),
  valueChanged: syncUnit(
    36104,
    (column: string, value: string) => `column ${column} of the target would change the value ${value}`,
    "Please change the target column to the source's type, then `resume-task`.",
    { scope: "downstream" },
  ),
  stricterKey: syncUnit(
    36105,
    (tables: string, problem: string) => `a unique key of ${tables} in the target treats distinct source rows as duplicates: ${problem}`,
    "Please change the target key to match the source's columns, prefix lengths and collations, then `resume-task`.",
    { scope: "downstream" },
  ),
  charsetUnknown: syncUnit(
    36106,
    (column: string) => `cannot determine the character set in which column ${column} was logged`,
    "Please set the table's structure with `binlog-schema update` (`--from-target` if both sides match), then `resume-task`. A source with `binlog_row_metadata = MINIMAL` logs it.",
    { scope: "upstream" },
  ),
  transactionGone: syncUnit(
    36103,
    (what: string) => `the rows of ${what} were in a binlog file that the source has purged`,
    "Please copy the tables that it changed again, or skip it with `binlog skip` if it changed none that matter.",
    { scope: "upstream" },
  ),

  // ── dm-master ──
  masterSql: master(38001, (what: string) => `start dm-master: ${what}`, "", { level: "medium" }),
  grpcRequest: master(
    38008,
    () => "grpc request error",
    "Please check that the dm-worker is up with `list-member`; a source whose worker is gone moves to a free one automatically.",
  ),
  masterParseFlags: master(38010, (problem: string) => `invalid command line: ${problem}`, "Please see `dm-master --help`.", {
    level: "medium",
  }),
  masterConfigToml: master(
    38011,
    (problem: string) => `invalid configuration file: ${problem}`,
    "Please check that the configuration file is valid TOML.",
    { level: "medium" },
  ),
  masterInvalidFlag: master(38012, (text: string) => `'${text}' is an invalid flag`, "Please see `dm-master --help`.", { level: "medium" }),
  masterTimeout: master(38014, (text: string) => `invalid rpc-timeout: ${text}`, masterFile("rpc-timeout"), { level: "medium" }),
  shardDdlDifferent: master(
    38016,
    (lock: string, ddls: string) => `the statements in DDL lock ${lock} differ from ${ddls}`,
    "Please use `shard-ddl-lock` for details.",
  ),
  emitOpportunity: master(
    38018,
    (source: string) => `request limit reached for source ${source}`,
    "Please try again later: too many requests are waiting for this worker.",
  ),
  lockMissing: master(38019, (id: string) => `lock with ID ${id} not found`, "Please use `shard-ddl-lock` to list the locks."),
  lockResolving: master(38020, (what: string) => what, "Please use `shard-ddl-lock` to see the lock."),
  lockOwner: master(
    38022,
    (owner: string, sources: readonly string[]) =>
      `owner ${owner} is not waiting for a lock, but sources ${list(sources)} are waiting for the lock`,
    "Please choose a waiting source with `-o`.",
  ),
  lockOwnerNotDone: master(
    38024,
    (owner: string, id: string) => `the owner ${owner} of the lock ${id} has not done the operation`,
    "Please check the owner's task with `query-status`, or use `--force-remove`.",
  ),
  lockPartlyResolved: master(
    38025,
    (id: string) => `DDL lock ${id} was removed because its owner ran the DDL, but some dm-workers failed`,
    "Please check the tasks with `query-status`.",
  ),
  workerClientMissing: master(
    38029,
    (source: string) => `${source} has no reachable dm-worker`,
    "Please use `list-member` to see whether any workers are offline.",
  ),
  workerError: master(38032, (problem: string) => `dm-worker reported an error: ${problem}`, "Please check with `query-status`."),
  workerTimeout: master(
    38033,
    (name: string) => `request to dm-worker ${name} timed out, but may have succeeded`,
    "Please check with `query-status`.",
  ),
  masterAddress: master(38035, (text: string) => `master-addr ${text} is invalid`, masterFile("master-addr")),
  startEtcd: master(
    38038,
    () => "cannot start the embedded metadata store",
    "Please check that every dm-master in `initial-cluster` is running, and see the log for details.",
  ),
  joinEtcd: master(38040, (problem: string) => `cannot join the cluster: ${problem}`, "Please check the master's configuration file."),
  advertiseAddress: master(38042, (text: string) => `advertise-addr ${text} is invalid`, masterFile("advertise-addr")),
  notLeader: master(
    38043,
    () => "this master is not the leader and cannot forward the request to it",
    "Please use `list-member` to see the leader, or try again when one is elected.",
  ),
  unexpectedResult: master(
    38045,
    () => "the request has not taken effect yet",
    "The request is stored and will be carried out. Please check with `query-status`.",
    { level: "medium" },
  ),
  masterMissing: master(
    38048,
    (name: string) => `dm-master with name ${name} does not exist`,
    "Please use `list-member` to list the masters.",
    { level: "low" },
  ),
  offlineType: master(38049, (type: string) => `invalid offline type ${type}`, "Please use `--master` or `--worker`.", { level: "low" }),
  peerUrls: master(38050, (text: string) => `advertise-peer-urls ${text} is invalid`, masterFile("advertise-peer-urls")),
  masterTls: master(
    38051,
    (problem: string) => `invalid TLS config: ${problem}`,
    "Please check the `ssl-ca`, `ssl-cert` and `ssl-key` setting in the master's configuration file.",
  ),
  boundChanging: master(
    38052,
    (source: string, what: string) => `source ${source} is being reassigned: ${what}`,
    "Please try again later.",
    { level: "low" },
  ),
  v1Sources: master(38053, (problem: string) => `upgrade from v1.0: ${problem}`, "See docs/operator/import.md."),
  taskCannotStart: master(
    38058,
    (task: string, reason: string) => `cannot start task ${task}: ${reason}`,
    "Please enable the source, or leave it out.",
  ),
  /** Ours. */
  unitNotBuilt: master(
    38101,
    (what: string) => `this build does not run ${what}`,
    "Nothing was changed. Please leave it out of the configuration; docs/migration/behaviour.md lists what is supported.",
  ),

  // ── dm-worker ──
  workerParseFlags: worker(40001, (problem: string) => `invalid command line: ${problem}`, "Please see `dm-worker --help`.", {
    level: "medium",
  }),
  workerInvalidFlag: worker(40002, (text: string) => `'${text}' is an invalid flag`, "Please see `dm-worker --help`.", { level: "medium" }),
  workerConfigToml: worker(
    40004,
    (problem: string) => `invalid configuration file: ${problem}`,
    "Please check that the configuration file is valid TOML.",
    { level: "medium" },
  ),
  sourceIdMissing: worker(40005, () => "source-id must not be empty", sourceFile("source-id"), { level: "medium" }),
  sourceIdLong: worker(40006, (id: string) => `source ID ${id} is longer than 32 characters`, sourceFile("source-id"), {
    level: "medium",
  }),
  relayBinlogName: worker(40007, (name: string) => `binlog filename ${name} is invalid`, sourceFile("relay-binlog-name"), {
    level: "medium",
  }),
  relayStage: worker(
    40039,
    (stage: string) => `current stage of the relay is ${stage}, invalid for the operation`,
    "Please check with `query-status -s <source>`.",
  ),
  stageNotPaused: worker(40051, (stage: string) => `current stage is ${stage} but must be Paused`, "Please `pause-task` first."),
  updateUnit: worker(
    40052,
    (unit: string) => `a task can be updated only in the sync unit, but the current unit is ${unit}`,
    "Please wait until the full copy is done.",
  ),
  subtaskMissing: worker(40054, (name: string) => `sub task with name ${name} not found`, "Please use `query-status` to see tasks."),
  notSyncer: worker(
    40056,
    (unit: string) => `this operation needs the sync unit, but the current unit is ${unit}`,
    "Please wait until the full copy is done.",
  ),
  noUnits: worker(40060, (mode: string) => `no suitable units for task mode ${mode}`, taskFile("task-mode")),
  relayCatchUp: worker(
    40067,
    (limit: string, loader: string, relay: string) =>
      `the relay did not catch up with the loader within ${limit}, loader: ${loader}, relay: ${relay}`,
    "Please check the relay with `query-status -s <source>`.",
  ),
  relayPurgingSubtask: worker(40068, () => "cannot start a subtask while relay logs are being purged", "Please try again later."),
  workerAddress: worker(40069, (text: string) => `worker-addr ${text} is invalid`, workerFile("worker-addr")),
  workerNoSource: worker(40070, () => "this worker has no source", "Please use `list-member` to see which worker handles the source."),
  workerOtherSource: worker(
    40071,
    (name: string, started: string, wanted: string) =>
      `mysql source worker ${name} has already started with source ${started}, but received a request for source ${wanted}`,
    "Please restart the worker.",
  ),
  workerTls: worker(
    40076,
    (problem: string) => `invalid TLS config: ${problem}`,
    "Please check the `ssl-ca`, `ssl-cert` and `ssl-key` setting in the worker's configuration file.",
  ),
  workerJoin: worker(
    40077,
    (endpoints: readonly string[], problem: string) => `cannot join with master endpoints: ${list(endpoints)}, error: ${problem}`,
    "Please check the worker's network connection, and that its name is unique.",
  ),
  relayWait: worker(40078, (problem: string) => `wait for relay: ${problem}`, "Please check the relay with `query-status -s <source>`."),
  relayChanging: worker(
    40079,
    (name: string, last: string, next: string) =>
      `relay config of worker ${name} changed too often, last relay source ${last}, new relay source ${next}`,
    "Please try again later",
    { level: "low" },
  ),
  routeConflict: worker(
    40080,
    (schema: string, table: string) => `table ${schema}.${table} matches more than one rule`,
    "Please check the routes in the task file.",
  ),
  updateRefused: worker(
    40081,
    (what: string) => `cannot update the task: ${what}`,
    "Please `stop-task`, then `start-task` with the new file: the checkpoint is kept.",
  ),
  validatorStage: worker(
    40082,
    (stage: string) => `current validator stage is ${stage} but must be Paused`,
    "Please stop the validator first.",
  ),

  /** A number of our own: TiDB DM has no error for it. */
  boundUnknown: worker(40101, (what: string) => `this worker's source assignment is invalid: ${what}`, "Please restart the worker."),

  // ── high availability, validation, tracker ──
  metastoreTxn: ha(
    42501,
    (what: string) => `metadata store transaction failed: ${what}`,
    "Please check dm-master's node status and the network between this node and dm-master",
  ),
  validatorMissingForTask: validator(43006, (task: string, source: string) => `validator not found for task ${task} with source ${source}`),
  validatorTooMuch: validator(
    43008,
    (sizeCurrent: number, sizeMax: number, countCurrent: number, countMax: number) =>
      `the validator stopped because too much data is pending: row size(curr/max): ${sizeCurrent}/${sizeMax}, row count(curr/max): ${countCurrent}/${countMax}`,
    "Please raise `max-pending-row-size` or `max-pending-row-count`, then `validation start`.",
    { scope: "internal" },
  ),
  trackerTarget: tracker(
    44007,
    (target: string, source: string) =>
      `cannot fetch downstream table schema of ${target} to initialize upstream schema ${source} in schema tracker`,
    "Please check that the table exists in the target, or set its structure with `binlog-schema update`.",
    { level: "medium", scope: "downstream" },
  ),
  trackerCreate: tracker(44009, (sql: string) => `${sql} is not a valid \`CREATE TABLE\` statement`, "", { level: "medium" }),

  // ── scheduler ──
  schedulerNotStarted: scheduler(46001, () => "the scheduler has not started", "Please try again: a leader is starting.", {
    level: "high",
  }),
  workerExists: scheduler(
    46003,
    (name: string) => `dm-worker with name ${name} already exists`,
    "Please choose another name, or `offline-member` the old one.",
  ),
  workerMissing: scheduler(
    46004,
    (name: string) => `dm-worker with name ${name} does not exist`,
    "Please use `list-member` to list the workers.",
  ),
  workerOnline: scheduler(46005, (name: string) => `dm-worker with name ${name} is still online`, "Please shut it down first."),
  workerTransformation: scheduler(
    46006,
    (name: string, from: string, to: string) => `invalid stage transition for dm-worker ${name}, from ${from} to ${to}`,
  ),
  sourceExists: scheduler(46007, (id: string) => `source config with ID ${id} already exists`),
  sourceMissing: scheduler(46008, (id: string) => `source config with ID ${id} does not exist`),
  sourcesNotBound: scheduler(
    46009,
    (ids: readonly string[]) => `sources ${list(ids)} are not bound to a worker`,
    "Please start another dm-worker: each handles one source.",
    { class: "dm-master" },
  ),
  sourceHasTasks: scheduler(
    46010,
    (id: string, tasks: readonly string[]) => `source with name ${id} still has tasks ${list(tasks)}`,
    "Please `stop-task` first.",
    { class: "dm-master" },
  ),
  relaySourcesMissing: scheduler(
    46012,
    (ids: readonly string[]) => `sources ${list(ids)} do not exist, so their relay stage cannot be changed`,
  ),
  subtasksMixed: scheduler(46013, (tasks: readonly string[]) => `subtasks of several tasks ${list(tasks)} cannot be added at once`),
  subtasksExist: scheduler(
    46014,
    (task: string, sources: readonly string[]) => `subtasks with name ${task} for sources ${list(sources)} already exist`,
    "Please use `query-status` to see tasks.",
  ),
  stageInvalid: scheduler(46015, (stage: string) => `invalid requested subtask stage ${stage}`, "", { class: "dm-master" }),
  subtasksMissing: scheduler(
    46016,
    (task: string) => `subtasks with name ${task} do not exist`,
    "Please use `query-status` to see tasks.",
    { class: "dm-master" },
  ),
  sourcesMissing: scheduler(46017, (ids: readonly string[]) => `sources ${list(ids)} do not exist`, "", {
    class: "dm-master",
  }),
  taskMissing: scheduler(46018, (task: string) => `task with name ${task} does not exist`, "Please use `query-status` to see tasks."),
  transferUnit: scheduler(
    46019,
    (tasks: readonly string[], source: string) =>
      `running tasks ${list(tasks)} to be transferred on source ${source} must be in the sync unit`,
    "Please wait until the full copy is done, or `pause-task`.",
    { level: "high" },
  ),
  relayWorkersOtherSource: scheduler(
    46020,
    (workers: readonly string[], sources: readonly string[]) =>
      `these workers ${list(workers)} have started relay for sources ${list(sources)} respectively`,
    "Please use `stop-relay` to stop them, or change your topology.",
    { level: "high" },
  ),
  relayWorkersBound: scheduler(
    46021,
    (workers: readonly string[], sources: readonly string[]) =>
      `these workers ${list(workers)} are bound to other sources ${list(sources)} respectively`,
    "Please `start-relay` on workers that are free or bound to this source.",
    { level: "high" },
  ),
  relayWorkersWrong: scheduler(
    46022,
    (workers: readonly string[], sources: readonly string[]) =>
      `these workers ${list(workers)} have started relay for other sources ${list(sources)} respectively`,
    "Please correct sources in `stop-relay`.",
    { level: "high" },
  ),
  sourceHasRelay: scheduler(
    46023,
    (id: string, workers: string) => `source with name ${id} still has relay workers ${workers}`,
    "Please `stop-relay` first.",
    { level: "high" },
  ),
  latchInUse: scheduler(
    46024,
    (what: string, resource: string) => `when ${what}, resource ${resource} is in use by another client`,
    "Please try again later.",
    { level: "low" },
  ),
  sourceUpdate: scheduler(
    46025,
    (id: string) => `source ${id} cannot be updated while its relay or tasks are running`,
    "Please stop its relay and tasks first.",
    { level: "low" },
  ),
  transferRelay: scheduler(
    46027,
    (name: string, source: string) => `worker ${name} relays another source ${source}`,
    "Please `stop-relay` first.",
  ),
  startRelayWorkers: scheduler(
    46028,
    (workers: readonly string[]) =>
      `the source has \`start-relay\` with worker name for workers ${list(workers)}, so it can't \`start-relay\` without worker name now`,
    "Please stop all relay workers first, or specify worker name for `start-relay`.",
    { level: "low" },
  ),
  stopRelayWorkers: scheduler(
    46029,
    (workers: readonly string[]) =>
      `the source has \`start-relay\` with worker name for workers ${list(workers)}, so it can't \`stop-relay\` without worker name now`,
    "Please specify worker names for `stop-relay`.",
    { level: "low" },
  ),
  startRelayNamed: scheduler(
    46030,
    (source: string) => `source ${source} has \`start-relay\` without worker name, so it can't \`start-relay\` with worker name now`,
    "Please `stop-relay` without worker name first.",
    { level: "low" },
  ),
  stopRelayNamed: scheduler(
    46031,
    (source: string) => `source ${source} has \`start-relay\` without worker name, so it can't \`stop-relay\` with worker name now`,
    "Please `stop-relay` without worker name.",
    { level: "low" },
  ),
  transferPause: scheduler(
    46032,
    (source: string, tasks: readonly string[]) => `tasks ${list(tasks)} of source ${source} did not pause, so it is not transferred`,
    "Please check them with `query-status`, then try again.",
    { level: "low" },
  ),
  workerNotFree: scheduler(46033, (name: string) => `dm-worker with name ${name} is not free`, "", { level: "low" }),
  updateRunning: scheduler(
    46035,
    (task: string, source: string) => `subtask with name ${task} on source ${source} cannot be updated while it is running`,
    "",
    { level: "low" },
  ),

  // ── dmctl, openapi ──
  dmctlConnect: dmctl(48001, (endpoints: string) => `can't connect to ${endpoints}`, "Please check your network connection."),
  dmctlTls: dmctl(48002, () => "invalid TLS config", "Please check the `ssl-ca`, `ssl-cert` and `ssl-key` flags.", {
    level: "medium",
  }),
  dmctlConfig: dmctl(48003, (problem: string) => `invalid dmctl config: ${problem}`, "Please see `dmctl --help`."),
  openapiCommon: openapi(49001, (problem: string) => `the request failed: ${problem}`),
  openapiTaskSource: openapi(49002, (source: string) => `data source '${source}' of the task does not exist`, "Please create it first."),
  notSet: define({ code: 50000, class: "not-set", scope: "not-set", level: "high", message: (problem: string) => problem }),
} as const;

/** Any thrown value as a coded error: an unreachable server is always 10001, and anything else without a code is 50000. */
export function asCodedError(error: unknown): CodedError {
  if (isCodedError(error)) return error;
  if (error instanceof MysqlConnectionError) return dmErrors.databaseDriver([], error);
  return dmErrors.notSet([error instanceof Error ? error.message : String(error)], error);
}
