/**
 * Read-only prechecks of a task's sources and target. Each check has a name for `ignore-checking-items`, and reports the problem and its
 * remedy.
 */

import { type CodedError, isCodedError, timeLimit, type World } from "@skein/base";
import { type Connection, MysqlConnectionError, MysqlServerError, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { doesDump, doesLoad, doesSync } from "../config/task-mode.ts";
import { parseExtraArguments } from "../copy/core/extra-args.ts";
import { leanestRowImage, logsEveryCascade } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import { routedTables } from "../filter/core/table-selection.ts";
import { blockingNames, blockingOf, refusalFor } from "../findings.ts";
import { nameFolding, readServerDefaults } from "../sync/ddl/server-defaults.ts";
import { hasStartPosition } from "../sync/log/start-point.ts";
import { isOwnSource, ownSourceFaults } from "../target/own-source.ts";
import { isDenied, isMissingTable } from "../target/target-errors.ts";
import { readBinlogFilter } from "./binlog-filter.ts";
import { lackingForCopy } from "./core/copy-privileges.ts";
import { sharedCheckpoints } from "./core/foreign-checkpoints.ts";
import {
  type CheckProblem,
  type CheckReport,
  type CheckResult,
  checkHead,
  detailOf,
  fail,
  found,
  missedChanges,
  missedTables,
  passedText,
  reportedProblem,
  reportOf,
  warn,
} from "./core/report.ts";
import { autoIncrementProblems, shardProblems } from "./core/structure.ts";
import { newerSourceError } from "./core/tested-versions.ts";
import { dumperProblems, unevenSelection } from "./dumper-settings.ts";
import { nativeReplicationRisks } from "./native-replication.ts";
import { ownSqlProblems } from "./own-sql.ts";
import { failedStatementRisks, replicatedChangeProblems } from "./replicated-changes.ts";
import { findLoops } from "./replication-loops.ts";
import { checkRowImages, readTablePairs } from "./row-image-check.ts";
import { collidingKeys } from "./shard-keys.ts";
import { open, readGrants, readSource, type Source, unreadableSchemas, variable } from "./source-facts.ts";
import { positionProblems } from "./start-position.ts";
import { structureProblems } from "./structure-check.ts";
import {
  cutoverRisks,
  followsTools,
  formerTaskRisks,
  mergeRisks,
  overlapRisks,
  presentStartRisks,
  skippedLogRisks,
  tasksOfTarget,
} from "./target-contents.ts";
import { twinSourceRisks } from "./twin-sources.ts";

export interface CheckOutcome {
  /** No check has failed, and no blocking finding is left. */
  readonly passed: boolean;
  /** The `msg` of `check-task`: of a failed check, the text of error 26005. */
  readonly text: string;
  readonly report: CheckReport;
  /** Notes and accepted ones too. */
  readonly findings: readonly CodedError[];
}

export interface CheckOptions {
  /** The maximum number of items listed per kind. Default 10. */
  readonly errorsMax?: number;
  readonly warningsMax?: number;
  /** The `--start-time` flag, which overrides `meta`. Empty if unset. */
  readonly startTime?: string;
  /** The task starts anew, whatever checkpoints the target has. */
  readonly removesMeta?: boolean;
  /** Leaves out the checks that concern only a start. */
  readonly isRunning?: boolean;
  /** Those that the cluster has started. */
  readonly started?: readonly SubtaskConfig[];
  /** Those that it has created or stopped. */
  readonly stopped?: readonly SubtaskConfig[];
  readonly signal?: AbortSignal;
}

const checkTimeMsMax = 30 * 60_000;
const startItems = ["conn_number", "dump_privilege", "meta_position", "import_mode", "version"];

/**
 * Throws coded errors when a server cannot be asked at all: 10001 (scope upstream or downstream), 26001 for tables that
 * differ by the case of their names only.
 */
export async function checkTask(world: World, subtasks: readonly SubtaskConfig[], options: CheckOptions = {}): Promise<CheckOutcome> {
  using limit = timeLimit(
    world.clock,
    checkTimeMsMax,
    options.signal === undefined ? [] : [options.signal],
    () => new Error("prechecks took longer than 30 minutes"),
  );
  const limits = { errorsMax: options.errorsMax ?? 10, warningsMax: options.warningsMax ?? 10 };
  const { accept = [], ignoreCheckingItems = [] } = subtasks[0] ?? {};
  const all = await runChecks(world, subtasks, options, limit.signal).catch((error: unknown) => {
    // With `all`, a task may be started while its servers are away.
    if (ignoreCheckingItems.includes("all") && dmErrors.databaseDriver.is(error)) return [];
    throw error;
  });
  // Ignoring a check hides its failures and notes. A blocking finding has to be accepted by its own name.
  const checked = all.flatMap(({ item, problems }) => {
    if (!ignoreCheckingItems.some((name) => name === "all" || name === item.item)) return { item, problems };
    const left = problems.filter(({ finding }) => finding !== undefined && blockingOf([finding], accept).length > 0);
    return left.length === 0 ? [] : { item, problems: left };
  });
  const findings = checked
    .flatMap(({ problems }) => problems)
    .flatMap(({ severity, finding, short_error }) => (severity === "fail" ? [] : (finding ?? dmErrors.note([short_error]))));
  const report = reportOf(
    checked.map((each, id) => resultOf(id, each, accept)),
    limits,
  );
  if (report.summary.passed) return { passed: true, text: passedText(report), report, findings };
  const blocking = blockingNames(findings, accept);
  const problem = `check was failed, please see detail${blocking.length === 0 ? "" : `: ${refusalFor(blocking).message}`}`;
  const failure = dmErrors.checkFailed([checkHead, problem, detailOf(report)]).with({ class: "dm-master" });
  return { passed: false, text: failure.message, report, findings };
}

interface Item {
  /** As in `ignore-checking-items`. */
  readonly item: string;
  readonly name: string;
  readonly desc: string;
  readonly instruction: string;
  readonly address?: string;
  readonly run: () => Promise<readonly CheckProblem[]> | readonly CheckProblem[];
}

interface Checked {
  readonly item: Item;
  readonly problems: readonly CheckProblem[];
}

async function runChecks(
  world: World,
  subtasks: readonly SubtaskConfig[],
  { startTime = "", removesMeta = false, isRunning = false, started = [], stopped = [] }: CheckOptions,
  signal: AbortSignal,
): Promise<Checked[]> {
  const [first] = subtasks;
  if (first === undefined) return [];
  await using stack = new AsyncDisposableStack();
  const target = stack.use(await open(world, first.to, "downstream", signal));
  const sources: Source[] = [];
  for (const subtask of subtasks) {
    const connection = stack.use(await open(world, subtask.from, "upstream", signal));
    sources.push(await readSource(subtask, connection, signal));
  }
  const items = [
    ...sources.flatMap((source) => countItems(source, signal)),
    ...targetItems(sources, target, signal),
    ...sources.flatMap((source) => sourceItems(world, source, target, { startTime, removesMeta }, signal)),
    ...structureItems(world, sources, target, { removesMeta, started, stopped, startTime }, signal),
    ...importModeItems(subtasks),
  ].filter(({ item }) => !(isRunning && startItems.includes(item)));
  const checked: Checked[] = [];
  for (const item of items) checked.push({ item, problems: await runItem(item, signal) });
  return checked;
}

function importModeItems(subtasks: readonly SubtaskConfig[]): Item[] {
  const mode = subtasks.filter(doesLoad).find(({ loader }) => loader.importMode !== "logical")?.loader.importMode;
  if (mode === undefined) return [];
  return [
    {
      item: "import_mode",
      name: "import_mode",
      desc: "check how rows get into the target",
      instruction: "No change is needed. Set `import-mode: logical` to remove this warning.",
      run: () =>
        warn(
          `import-mode ${mode} runs as the usual copy over SQL: on-duplicate-logical applies, and checksum-physical and the other physical settings have no effect`,
        ),
    },
  ];
}

async function runItem(item: Item, signal: AbortSignal): Promise<readonly CheckProblem[]> {
  try {
    return await item.run();
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof MysqlServerError || error instanceof MysqlConnectionError || isCodedError(error))) throw error;
    return fail(isCodedError(error) ? error.detail : `Message: database driver error, RawCause: ${error.message}`);
  }
}

function resultOf(id: number, { item, problems }: Checked, accept: readonly string[]): CheckResult {
  const state = problems.some(({ severity }) => severity === "fail") ? "fail" : problems.length > 0 ? "warn" : "success";
  return {
    id,
    name: item.name,
    desc: item.desc,
    state,
    ...(state === "success" ? {} : { errors: problems.map((problem) => reportedProblem(problem, accept)), instruction: item.instruction }),
    ...(item.address === undefined ? {} : { extra: `address of db instance - ${item.address}` }),
  };
}

/** Says whose privileges are lacking: the user and the server. */
function grantAdvice(accounts: readonly { readonly user: string; readonly host: string; readonly port: number }[]): string {
  const names = new Set(accounts.map(({ user, host, port }) => `\`${user}\` at ${host}:${port}`));
  return `Grant ${[...names].join(", ")} the privileges that are lacking.`;
}

const addressOf = ({ subtask }: Source) => `${subtask.from.host}:${subtask.from.port}`;

/** Are there enough connections? */
function countItems(source: Source, signal: AbortSignal): Item[] {
  const { subtask, connection } = source;
  if (!doesDump(subtask)) return [];
  return [
    {
      item: "conn_number",
      name: "dumper_conn_number_checker",
      desc: "check that the source has connections left for the dump",
      instruction: "Raise `max_connections` or the account's `MAX_USER_CONNECTIONS` at the source, or lower `threads` in `mydumpers`.",
      run: async () => {
        const max = Number(await variable(connection, "max_connections", signal));
        const used = Number((await connection.query("SHOW GLOBAL STATUS LIKE 'Threads_connected'", signal)).rows[0]?.[1] ?? 0);
        const wanted = subtask.dumper.threads + 2;
        if (max === 0 || wanted <= max - used) return await accountLimitProblems(connection, wanted, signal);
        return fail(`the dump needs ${wanted} connections, and ${Math.max(0, max - used)} of max_connections ${max} are left`);
      },
    },
  ];
}

/** The session's value is the account's own limit, if it has one. */
async function accountLimitProblems(connection: Connection, wanted: number, signal: AbortSignal): Promise<readonly CheckProblem[]> {
  const max = Number((await connection.query("SHOW SESSION VARIABLES LIKE 'max_user_connections'", signal)).rows[0]?.[1] ?? 0);
  return max <= 0 || wanted <= max ? [] : fail(`the task needs ${wanted} connections, and the account's max_user_connections is ${max}`);
}

/** Otherwise the target adds a key of its own to each table that has none. */
async function lackingForPlainTables(target: Connection, signal: AbortSignal): Promise<string[]> {
  const setting = "sql_generate_invisible_primary_key";
  try {
    if ((await variable(target, setting, signal)) === "ON") await target.execute(`SET SESSION ${setting} = OFF`, signal);
    return [];
  } catch (error) {
    if (!(error instanceof MysqlServerError)) throw error;
    return [`lack of SESSION_VARIABLES_ADMIN global (*.*) privilege, to turn off ${setting}; `];
  }
}

/** For the fence and other records, beside those that write rows. */
const controlConnections = 3;

const targetPrivileges = ["ALTER", "CREATE", "DELETE", "DROP", "INDEX", "INSERT", "SELECT", "UPDATE"];

function targetItems(sources: readonly Source[], target: Connection, signal: AbortSignal): Item[] {
  const subtasks = sources.map(({ subtask }) => subtask);
  const items: Item[] = [];
  if (subtasks.some(doesLoad)) {
    items.push({
      item: "conn_number",
      name: "loader_conn_number_checker",
      desc: "check that the target has connections left for the load",
      instruction:
        "Raise `max_connections` or the account's `MAX_USER_CONNECTIONS` at the target, or lower `threads` in `mydumpers` (for dump files, `pool-size` in `loaders`).",
      run: async () => {
        const max = Number(await variable(target, "max_connections", signal));
        const wanted = subtasks.filter(doesLoad).reduce((sum, { loader }) => sum + loader.poolSize + 1, 0);
        const writers = (each: SubtaskConfig) => (doesDump(each) ? each.dumper.threads : each.loader.poolSize);
        const needed = subtasks.filter(doesLoad).reduce((sum, each) => sum + writers(each) + controlConnections, 0);
        return [
          ...(max === 0 || wanted <= max ? [] : warn(`the load needs ${wanted} connections, and max_connections is ${max}`)),
          ...(await accountLimitProblems(target, needed, signal)),
        ];
      },
    });
  }
  if (subtasks.some((subtask) => doesLoad(subtask) || doesSync(subtask))) {
    items.push({
      item: "target_privilege",
      name: "target db privilege checker",
      desc: "check privileges of the account at the target",
      instruction: grantAdvice(sources.map(({ subtask }) => subtask.to)),
      run: async () => {
        const grants = await readGrants(target, signal);
        const schemas = new Set(sources.flatMap((source) => routedTables(source).map(({ route }) => route.schema)));
        for (const { metaSchema } of subtasks) schemas.add(metaSchema);
        const lacking = [...schemas].flatMap((schema) => {
          const names = targetPrivileges.filter((name) => !grants.has(name, schema));
          return names.length === 0 ? [] : [`lack of ${names.join(", ")} privilege on \`${schema}\`.*; `];
        });
        lacking.push(...(await lackingForPlainTables(target, signal)));
        return lacking.length === 0 ? [] : warn(lacking.join(""));
      },
    });
  }
  return items;
}

function sourceItems(
  world: World,
  source: Source,
  target: Connection,
  { startTime, removesMeta }: Required<Pick<CheckOptions, "startTime" | "removesMeta">>,
  signal: AbortSignal,
): Item[] {
  const { subtask, connection, grants } = source;
  const address = addressOf(source);
  const items: Item[] = [];
  const add = (item: string, name: string, desc: string, instruction: string, run: Item["run"]) =>
    items.push({ item, name, desc, instruction, address, run });

  add("version", "mysql_version", "check that the version of the source is supported", "Try the migration before you rely on it.", () => {
    if (connection.isTiDB) return warn("Migrating from TiDB is still experimental.");
    const problem = newerSourceError(connection);
    return problem === null ? [] : [found(problem)];
  });

  const { meta } = subtask;
  if (subtask.mode === "incremental" && (meta !== null || startTime !== "") && !subtask.useRelay) {
    add(
      "meta_position",
      "meta position check",
      "check that the source still has the start position",
      startTime === ""
        ? "Set `meta` to a position that the source has; `SHOW BINARY LOGS` lists its files."
        : "Choose a `--start-time` within the source's binlog; `SHOW BINARY LOGS` lists its files.",
      () => positionProblems(world, source, { meta, startTime }, signal),
    );
  }
  if (subtask.mode !== "incremental" && startTime !== "") {
    add(
      "meta_position",
      "meta position check",
      "check that the start time applies",
      "To replicate from that time, start the task with `task-mode: incremental`.",
      () => warn(`--start-time has no effect in task-mode ${subtask.mode}`),
    );
  }
  if (doesDump(subtask)) {
    add(
      "dump_privilege",
      "source db dump privilege checker",
      "check privileges for the dump at the source",
      grantAdvice([subtask.from]),
      () => dumpPrivilegeProblems(source, signal),
    );
  }
  if (doesSync(subtask)) {
    add(
      "server_id",
      "mysql_server_id",
      "check that the source has a server_id",
      "Set `server_id` at the source, to a value that no replica uses.",
      async () => (Number(await variable(connection, "server_id", signal)) === 0 ? warn("server_id is 0") : []),
    );
    add(
      "binlog_enable",
      "mysql_binlog_enable",
      "check that the source writes a binlog",
      "Set `log_bin` at the source, on a replica also `log_slave_updates`, and restart it.",
      async () => {
        const value = await variable(connection, "log_bin", signal);
        if (value.toUpperCase() !== "ON" && value !== "1") return fail(`log_bin is ${value}, and should be ON`);
        return await replicatedChangeProblems(connection, signal);
      },
    );
    add(
      "binlog_format",
      "mysql_binlog_format",
      "check that the binlog is row-based",
      "Set `binlog_format = ROW` at the source.",
      async () => {
        const value = await variable(connection, "binlog_format", signal);
        return value === "" || value.toUpperCase() === "ROW" ? [] : fail(`binlog_format is ${value}, and should be ROW`);
      },
    );
    add(
      "binlog_row_image",
      "mysql_binlog_row_image",
      "check that the binlog has the columns that the task needs",
      "Set `binlog_row_image = FULL` at the source, or remove the cause.",
      () => checkRowImages(connection, subtask, () => readTablePairs(source, target, signal), signal),
    );
    add(
      "replication_privilege",
      "source db replication privilege checker",
      "check privileges for replication at the source",
      grantAdvice([subtask.from]),
      () => {
        const lacking = ["REPLICATION CLIENT", "REPLICATION SLAVE"].filter((name) => !grants.has(name));
        return lacking.length === 0 ? [] : fail(lacking.map((name) => `lack of ${name} global (*.*) privilege; `).join(""));
      },
    );
  }
  if (subtask.onlineDdl) {
    add(
      "online_ddl",
      "online ddl checker",
      "check that no online DDL is in progress",
      "Wait until gh-ost or pt-online-schema-change is done. If the table is your own, set `online-ddl: false`.",
      async () => {
        if (source.shadowTables.length === 0) return [];
        const names = source.shadowTables.map(({ schema, table }) => quoteTable(schema, table));
        const run = `a gh-ost or pt-online-schema-change run is in progress: ${names.join(", ")}`;
        const resumes = doesSync(subtask) && !removesMeta && startTime === "" && (await followsTools(source, target, signal));
        return resumes ? warn(`${run}; the task follows it, or stops at the swap (36046) if the run began before the task`) : fail(run);
      },
    );
  }
  if (doesSync(subtask)) {
    add(
      "binlog_db",
      "binlog_do_db/binlog_ignore_db check",
      "check that the binlog includes all schemas of the task",
      "Remove `binlog-ignore-db` and `binlog-do-db` on the source. Or let them include the task's schemas, and change its tables only after `USE` of their schema.",
      () => binlogSchemaProblems(source, signal),
    );
  }
  return items;
}

async function dumpPrivilegeProblems(source: Source, signal: AbortSignal): Promise<readonly CheckProblem[]> {
  const { subtask, connection, grants, tables } = source;
  const { consistency } = parseExtraArguments(subtask.dumper.extraArgs);
  const rowImage = doesSync(subtask) ? await leanestRowImage(connection, signal) : "FULL";
  const facts = { flavor: connection.flavor, consistency, tables, rowImage, logsCascades: await logsEveryCascade(connection, signal) };
  const lacking = lackingForCopy(grants, { ...facts, isDump: subtask.mode === "dump" });
  if (lacking.length > 0) return fail(lacking.join(""));
  if (subtask.mode !== "full" || consistency !== null) return [];
  if (lackingForCopy(grants, { ...facts, consistency: "auto", isDump: true }).length === 0) return [];
  return warn("without RELOAD or LOCK TABLES the copy is not a snapshot, so the source must not be written to meanwhile");
}

/** Servers do not list the tables that an account has no privilege on. */
async function hiddenTableProblems(source: Source, signal: AbortSignal): Promise<CheckProblem[]> {
  const { subtask, grants, tables } = source;
  const areListed = (names: readonly string[]) => names.length > 0 && names.every((name) => /^[^*?~[]+$/.test(name));
  const { doDbs, doTables } = subtask.blockAllowList;
  const seesSchemas = grants.has("SELECT") || areListed(doDbs) || areListed(doTables.map(({ schema }) => schema));
  const problems = seesSchemas
    ? []
    : missedTables(
        "without SELECT on *.*, databases that the account cannot see are not copied or compared, though their changes are replicated; list them by name in `do-dbs` to have them checked",
      );
  // A table that is listed by name and hidden is reported as an entry that matches nothing.
  const isEachNamed = areListed(doTables.map(({ table }) => table));
  const named = new Set(isEachNamed ? tables.map(({ schema }) => schema) : []);
  for (const schema of (await unreadableSchemas(source, signal)).filter((each) => !named.has(each)))
    problems.push(
      ...missedTables(`without SELECT on ${quoteIdentifier(schema)}.*, tables that the account cannot see are not copied or compared`),
    );
  return problems;
}

async function binlogSchemaProblems({ connection, tables }: Source, signal: AbortSignal): Promise<readonly CheckProblem[]> {
  const filter = await readBinlogFilter(connection, signal);
  if (filter === null) return [];
  const { only, without } = filter;
  const lost = [...new Set(tables.map(({ schema }) => schema))].filter((schema) => !filter.logs(schema));
  if (lost.length > 0) return fail(`the binlog excludes these schemas of the task: ${lost.join(", ")}`);
  if (only.length === 0 && without.length === 0) return [];
  const sessions = only.length > 0 ? `is not one of ${only.join(", ")}` : `is one of ${without.join(", ")}`;
  const joined = `if the source has \`binlog-do-db=${only.join()}\` in one line, that is one name and nothing is logged; give each database its own line`;
  return [
    ...missedChanges(
      `the binlog omits TRUNCATE, ALTER and other schema changes of the task's tables if the session's default database ${sessions}`,
    ),
    ...(only.length > 1 ? warn(joined) : []),
  ];
}

function structureItems(
  world: World,
  sources: readonly Source[],
  target: Connection,
  { removesMeta, started, stopped, startTime }: Required<Pick<CheckOptions, "removesMeta" | "started" | "stopped" | "startTime">>,
  signal: AbortSignal,
): Item[] {
  const [first] = sources;
  if (first === undefined) return [];
  const { shardMode } = first.subtask;
  const groups = new Map<string, TableDefinition[]>();
  for (const { definition, route } of sources.flatMap(routedTables)) {
    if (definition === null) continue;
    const key = quoteTable(route.schema, route.table);
    groups.getOrInsert(key, []).push(definition);
  }
  const items: Item[] = [
    {
      item: "table_schema",
      name: "table structure compatibility check",
      desc: "check that the tables are compatible with the target",
      instruction:
        "Follow the advice of each problem. If a table has no key, add a primary key or a NOT NULL unique key, or it replicates more slowly.",
      run: async () => {
        const isFresh = doesLoad(first.subtask) && (removesMeta || !(await hasCheckpoint(first.subtask, target, signal)));
        const isCopying = doesDump(first.subtask) && (isFresh || first.subtask.mode === "dump");
        const continues = doesLoad(first.subtask) && !removesMeta;
        const former = continues ? started.filter(({ name }) => name === first.subtask.name) : [];
        const replicates = doesSync(first.subtask);
        const targetDefaults = await readServerDefaults(target, signal);
        const within = new Set<Source>();
        for (const source of sources) if (await isOwnSource(world, { source: source.connection, target }, signal)) within.add(source);
        const start = { isFresh, continues, replicates, former, targetDefaults, within };
        const problems = await structureProblems(sources, target, start, signal);
        for (const [name, { length }] of shardMode === "" && doesSync(first.subtask) ? groups : [])
          if (length > 1)
            problems.push(...warn(`${length} tables are merged into ${name}: without \`shard-mode\`, a schema change of one affects all`));
        const others = await tasksOfTarget(first.subtask, [...started, ...stopped], target, signal);
        const fold = nameFolding(targetDefaults);
        problems.unshift(...sharedCheckpoints(first.subtask, others, fold));
        const ofTask =
          first.subtask.mode === "dump" ? [] : sources.flatMap((source) => overlapRisks(source, others.filter(doesSync), fold));
        ofTask.unshift(...(await twinSourceRisks(world, sources, signal)));
        if (replicates) ofTask.push(...(await mergeRisks(world, sources, others, target, fold, signal)));
        for (const source of sources) {
          const { subtask, connection } = source;
          const loops = await findLoops(world, source, target, started.filter(doesSync), stopped.filter(doesSync), signal);
          const faults = [...(within.has(source) ? ownSourceFaults(source) : []), ...loops.faults];
          problems.unshift(...faults.flatMap(({ message }) => fail(message)));
          ofTask.unshift(...loops.risks);
          if (subtask.mode !== "dump") ofTask.unshift(...(await nativeReplicationRisks(subtask.sourceId, connection, target, signal)));
          if (replicates) ofTask.push(...(await failedStatementRisks(source, signal)));
          problems.unshift(...(await ownSqlProblems(source, target, signal)));
          if (doesDump(subtask) || replicates) problems.unshift(...(await hiddenTableProblems(source, signal)));
          if (subtask.mode === "all") problems.unshift(...unevenSelection(source));
          if (isCopying) problems.unshift(...(await dumperProblems(source, target, signal)));
        }
        const placed = startTime === "" ? sources.map(({ subtask }) => subtask) : [];
        if (removesMeta && first.subtask.mode === "incremental")
          ofTask.unshift(...(await skippedLogRisks(first.subtask, placed, target, signal)));
        for (const source of startTime === "" ? sources : [])
          if (source.subtask.mode === "incremental" && !hasStartPosition(source.subtask)) {
            const gaps = await formerTaskRisks(source, started, target, signal);
            ofTask.unshift(...(gaps.length > 0 ? gaps : await presentStartRisks(source, target, { removesMeta }, signal)));
          }
        for (const { subtask } of removesMeta ? [] : sources) ofTask.unshift(...(await cutoverRisks(subtask, target, signal)));
        return [...ofTask.map(found), ...problems];
      },
    },
  ];
  if (shardMode === "") return items;
  items.push(
    {
      item: "schema_of_shard_tables",
      name: "sharding table consistency",
      desc: "check that merged tables have the same structure",
      instruction: "Give the tables the same structure before the task starts.",
      run: async () => {
        if (await hasCheckpoint(first.subtask, target, signal)) return [];
        return [...groups.values()].flatMap((tables) => shardProblems(tables, shardMode));
      },
    },
    {
      item: "auto_increment_ID",
      name: "auto-increment conflict",
      desc: "check that merged tables do not generate the same AUTO_INCREMENT values",
      instruction:
        "Make sure the tables use distinct values, or create the target table with a key that includes a column from `extract-source` or `extract-table`.",
      run: async () => [
        ...(doesDump(first.subtask) && !(await hasCheckpoint(first.subtask, target, signal))
          ? await collidingKeys(sources, target, signal)
          : []),
        ...[...groups.values()].flatMap(autoIncrementProblems),
      ],
    },
  );
  return items;
}

/** The tables may differ in the middle of a DDL of a task that runs already. */
async function hasCheckpoint({ metaSchema, name }: SubtaskConfig, target: Connection, signal: AbortSignal): Promise<boolean> {
  try {
    await target.query(`SELECT 1 FROM ${quoteTable(metaSchema, `${name}_syncer_checkpoint`)} LIMIT 1`, signal);
    return true;
  } catch (error) {
    if (isMissingTable(error) || isDenied(error)) return false;
    throw error;
  }
}
