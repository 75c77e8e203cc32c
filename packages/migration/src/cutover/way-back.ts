/**
 * Replication from the new side to the old one. Only one direction ever runs, and each starts at the position where both sides
 * were equal, so neither sees the other's writes.
 */

import { findColumn, MysqlServerError, quoteTable } from "@skein/mysql";
import { checkRowImages } from "../check/row-image-check.ts";
import { listTables, type Pairing, readTable } from "../compare/catalog.ts";
import { logEnd, whyLogIncomplete } from "../compare/change-log.ts";
import { nameOf } from "../compare/core/compared-table.ts";
import type { LiveComparison } from "../compare/live-comparison.ts";
import type { Server } from "../compare/servers.ts";
import { parseSource } from "../config/source-yaml.ts";
import { sourceFromToml, sourceToToml, subtaskFromToml, subtaskToToml } from "../config/stored.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { backSourceId, backSuffix } from "../config/way-back-names.ts";
import { listSchemas } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import { isSystemSchema } from "../filter/core/table-filter.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { sourcesOfTask, workerOf } from "../master/core/scheduler.ts";
import { probeSource } from "../master/source-setup.ts";
import { sourcesOf, subtasksOf } from "../master/stored-configs.ts";
import { type NameFolding, nameFolding, readServerDefaults } from "../sync/ddl/server-defaults.ts";
import { createMetaSchema, isMetaTable, textOf } from "../target/core/meta-tables.ts";
import { isDenied } from "../target/target-errors.ts";
import { lackingForSchemaChanges, lackingForWayBack } from "./core/privileges.ts";
import { leftOutOnReturn, reverseSubtask, whyIrreversible } from "./core/reverse-task.ts";
import { enabledEvents, outsideChildren } from "./left-behind.ts";
import type { OldAccount } from "./old-accounts.ts";
import { warnOfOtherWaysBack, warnOfOtherWaysThere } from "./other-tasks.ts";
import { superReadOnly } from "./read-only.ts";
import type { RunContext } from "./run-context.ts";
import { setStructuresAside, startFromStructures } from "./switch-structures.ts";

/** Whether one is wanted. Throws 43106 if it is wanted but would not work. Changes nothing. */
export async function checkWayBack(
  run: RunContext,
  pairings: readonly Pairing[],
  account: OldAccount,
  signal: AbortSignal,
): Promise<boolean> {
  const { request, task, record, say } = run;
  const isUsual = task.subtasks[0].reverse === true || (record.value?.previous ?? record.value)?.wayBack != null;
  const irreversible = whyIrreversible(task.subtasks.length, pairings);
  if (request.back) await warnOfNewSchemas(run, signal);
  if (request.reverse === "" ? !isUsual : request.reverse === "false") {
    run.note(`there will be no way back: ${irreversible ?? "add --reverse for one"}.`);
    return false;
  }
  if (irreversible !== null) throw dmErrors.noWayBack([irreversible]);
  const lacking = lackingForWayBack(account, task.subtasks[0].metaSchema, account.schemas);
  const filtered = await filteredTables(run, pairings, signal);
  const wider = filtered.find(({ isWider }) => isWider);
  const reasons = [
    whyNameTaken(run),
    (await superReadOnly(run.servers.at(0), signal)) === "ON"
      ? "the old side has super_read_only = ON, so nothing can be written there"
      : null,
    wider === undefined ? null : `${wider.id} has columns that the source lacks`,
    await whyNotReadable(run, pairings, signal),
    await whyNotWritable(run, pairings, signal),
    lacking.length === 0 ? null : `the old side's account needs ${lacking.join(" and ")}`,
  ].filter((reason) => reason !== null);
  if (reasons.length > 0) throw dmErrors.noWayBack([reasons.join("; ")]);
  const forChanges = lackingForSchemaChanges(account, account.schemas).join(" and ");
  if (forChanges !== "") run.note(`a schema change would pause the way back, because the old side's account lacks ${forChanges}.`);
  const events = await enabledEvents(run.servers.at(0), pairings, signal);
  if (events !== "") run.note(`disable these events on the old side, where read_only may not stop them: ${events}.`);
  const children = await outsideChildren(run.servers.at(0), pairings, signal);
  if (children !== "")
    run.note(`the way back may cascade into these tables, which were not migrated, or stop at them. Drop their foreign keys: ${children}.`);
  const unguarded = request.back ? "" : filtered.map(({ id }) => id).join(", ");
  if (unguarded !== "")
    run.note(`the way back has no filters, so DROP, TRUNCATE or a cascade can remove rows that only the old side has, in ${unguarded}.`);
  const leftOut = request.back ? leftOutOnReturn(storedForward(run), pairings).join(", ") : "";
  if (leftOut !== "") run.note(`these tables are outside the block-allow list, so their later changes are not replicated: ${leftOut}.`);
  warnOfOtherWaysBack(run, pairings);
  warnOfOtherWaysThere(run, pairings);
  say(`After the switch, task ${oppositeName(run)} will replicate to the old side.`);
  return true;
}

/** The way back covers only the databases that were migrated at the switch. */
async function warnOfNewSchemas(run: RunContext, signal: AbortSignal): Promise<void> {
  const forward = storedForward(run);
  const [wanted, covered] = [selectionOf(forward).filter, selectionOf(run.task.subtasks[0]).filter];
  const missed = (await listTables(run.servers.at(0), signal)).filter(
    ({ schema, name }) =>
      !(schema === forward.metaSchema && isMetaTable(name)) && wanted.tableAllowed(schema, name) && !covered.schemaAllowed(schema),
  );
  const schemas = [...new Set(missed.map(({ schema }) => schema))].join(", ");
  if (schemas !== "") run.note(`these databases are not replicated back or compared, so move them yourself: ${schemas}.`);
}

/** Registers the new side as a source, so that a missing worker shows before anything is stopped. */
export async function addBackSource(run: RunContext, signal: AbortSignal): Promise<void> {
  const { leader, master, request, servers } = run;
  const source = request.back ? storedForward(run).sourceId : backSourceId(request.task);
  if (!leader.state.sources.has(source)) {
    const { to, checker, enableGtid } = storedForward(run);
    const plain = parseSource(JSON.stringify({ "source-id": source, from: { host: to.host, port: to.port, user: to.user } }));
    const hasGtids = enableGtid && (await logsGtids(servers.target, signal));
    const wanted = { ...plain, from: { ...to, session: {} }, checker, enableGtid: hasGtids };
    const config = await probeSource(master.world, wanted, (text) => master.cipher.decrypt(text), signal);
    await leader.apply({ kind: "addSource", source, toml: sourceToToml(config), worker: "" });
  }
  if (workerOf(leader.state, source) === null) throw dmErrors.noWayBack([`no dm-worker is free for source ${source}`]);
}

/** MySQL still shows those of an earlier time when it runs without. */
async function logsGtids(server: Server, signal: AbortSignal): Promise<boolean> {
  const { rows } = await server.pool.query("SHOW GLOBAL VARIABLES LIKE 'gtid_mode'", signal);
  return (rows[0]?.[1] ?? "ON") === "ON" && (await logEnd(server, signal, true)).gtids !== "";
}

/** Frees its worker, unless a task uses it. */
export async function removeUnusedBackSource({ leader, request }: RunContext): Promise<void> {
  const source = backSourceId(request.task);
  if (leader.state.sources.has(source) && (leader.state.subtasks.get(source)?.size ?? 0) === 0)
    await leader.apply({ kind: "removeSource", source });
}

/** The subtask to store. Call it while the old side is read-only and nothing writes to the new one. */
export async function prepareWayBack(run: RunContext, { pairings, tables }: LiveComparison, signal: AbortSignal): Promise<string> {
  const { servers, request } = run;
  const forward = storedForward(run);
  try {
    await servers.at(0).pool.execute(createMetaSchema(forward.metaSchema), signal);
  } catch (error) {
    if (!(error instanceof MysqlServerError)) throw error;
    throw dmErrors.noWayBack([`the old side's account cannot create ${forward.metaSchema} while the server is read-only`], error);
  }
  const [old, now] = [await defaultsOf(servers.at(0), signal), await defaultsOf(servers.target, signal)];
  const config = request.back
    ? forward
    : reverseSubtask(forward, pairings, {
        inTarget: await listTables(servers.target, signal),
        inSource: await listTables(servers.at(0), signal, { withViews: true }),
        databases: await migratedDatabases(run, forward, nameFolding(now), signal),
        withExtraRows: new Set(pairings.flatMap(({ id }) => (tables.get(id)?.ledger.allowsExtraRows === true ? id : []))),
        ignoresCase: { old: old.lowerCaseTableNames !== 0, now: now.lowerCaseTableNames !== 0 },
      });
  await setStructuresAside(servers, config, pairings, nameFolding(now), signal);
  const { file, offset, gtids } = await logEnd(servers.target, signal, true);
  const binlogGtid = sourcesOf(run.leader.state).get(config.sourceId)?.enableGtid === true ? gtids : "";
  const meta = { binlogName: file, binlogPos: offset, binlogGtid };
  // The position is exact, so nothing is replayed.
  return subtaskToToml({ ...config, mode: "incremental", until: undefined, meta, syncer: { ...config.syncer, safeMode: false } });
}

async function defaultsOf({ pool }: Server, signal: AbortSignal) {
  using lease = await pool.acquire(signal);
  return await readServerDefaults(lease.connection, signal);
}

async function migratedDatabases(
  { servers }: RunContext,
  forward: SubtaskConfig,
  fold: NameFolding,
  signal: AbortSignal,
): Promise<[string, string][]> {
  const { filter, router } = selectionOf(forward);
  const [old = [], now = []] = await Promise.all(
    [servers.at(0), servers.target].map(async ({ pool }) => {
      using lease = await pool.acquire(signal);
      return await listSchemas(lease.connection, signal);
    }),
  );
  return old
    .filter((schema) => !isSystemSchema(schema) && filter.schemaAllowed(schema))
    .map((schema): [string, string] => [fold(router.routeSchema(schema)), schema])
    .filter((names) => now.some((schema) => fold(schema) === names[0]) && !names.includes(forward.metaSchema));
}

/** Safe to repeat: a subtask that has been started keeps its checkpoint. */
export async function startWayBack(run: RunContext, toml: string, signal: AbortSignal): Promise<void> {
  const { leader, master, questions, servers, say } = run;
  const config = subtaskFromToml(toml, null, { decrypt: (text) => master.cipher.decrypt(text) });
  const { name: task, sourceId: source } = config;
  const stage = leader.state.stages.get(source)?.get(task);
  if (stage !== "Running") {
    await startFromStructures(servers.at(0), config, signal);
    const subtasks = [{ source, task, toml }];
    await leader.apply(
      stage === undefined ? { kind: "addSubtasks", subtasks, stage: "Stopped", cliArgs: null } : { kind: "updateSubtasks", subtasks },
    );
    await master.world.faults.at("cutover:way-back");
    await leader.apply({ kind: "setStage", task, sources: [source], stage: "Running" });
  }
  const { result, msg } = await questions.waitForStage(leader, task, source, "Start", signal);
  if (result) say(`Task ${task} now replicates to the old side.`);
  else run.note(`task ${task} is not running yet; see query-status: ${msg}`);
}

const oppositeName = ({ request }: RunContext) => (request.back ? request.task : request.task + backSuffix);

/** With its passwords as the user wrote them. */
function storedForward({ leader: { state }, request: { task } }: RunContext): SubtaskConfig {
  const [forward] = subtasksOf(state, task, sourcesOfTask(state, task), (password) => password);
  if (forward === undefined) throw dmErrors.noWayBack([`task ${task} has been removed`]);
  return forward;
}

function whyNameTaken(run: RunContext): string | null {
  const { state } = run.leader;
  const { to, name } = storedForward(run);
  if (run.request.back) return null;
  const source = backSourceId(name);
  const isForeign = (each: string) => each !== source || state.stages.get(each)?.get(oppositeName(run)) !== "Stopped";
  if (sourcesOfTask(state, oppositeName(run)).some(isForeign)) return `another task is called ${oppositeName(run)}`;
  if (`${oppositeName(run)}_lightning_checkpoint_list`.length > 64)
    return `the name ${oppositeName(run)} is too long for its checkpoint tables`;
  const toml = state.sources.get(source);
  const { host, port } = toml === undefined ? to : sourceFromToml(toml).from;
  return host === to.host && port === to.port ? null : `another server is registered as source ${source}`;
}

interface FilteredTable {
  readonly id: string;
  /** The new side's has columns that the old side's lacks. */
  readonly isWider: boolean;
}

/** Tables that are not compared, and so have no plan. The way back leaves out those that the new side lacks. */
async function filteredTables({ servers }: RunContext, pairings: readonly Pairing[], signal: AbortSignal): Promise<FilteredTable[]> {
  const tables: FilteredTable[] = [];
  for (const { id, sources, target } of pairings.filter(({ isSkipped }) => isSkipped)) {
    const now = (await readTable(servers, target, signal))?.definition;
    if (now === undefined) continue;
    const old = sources[0] && (await readTable(servers, sources[0], signal))?.definition;
    tables.push({ id, isWider: old !== undefined && now.columns.some(({ name }) => findColumn(old.columns, name) === undefined) });
  }
  return tables;
}

async function whyNotReadable(
  { master, servers, task }: RunContext,
  pairings: readonly Pairing[],
  signal: AbortSignal,
): Promise<string | null> {
  const gap = await whyLogIncomplete(master.world, servers.target, signal);
  if (gap !== null) return `the new side ${gap}`;
  const { rows } = await servers.target.pool.query("SELECT @@GLOBAL.binlog_format", signal);
  if (rows[0]?.[0] !== "ROW") return "the new side needs binlog_format = ROW";
  using lease = await servers.target.pool.acquire(signal);
  // The way back writes to the old side's tables, and has no filters.
  const tables = pairings.flatMap(({ table }) =>
    table === null ? [] : table.sources.map(({ definition }) => ({ source: table.target.definition, target: definition, extracted: [] })),
  );
  const problems = await checkRowImages(lease.connection, { ...task.subtasks[0], expressionFilters: [] }, async () => tables, signal);
  const failure = problems.find(({ severity }) => severity === "fail");
  return failure === undefined ? null : `on the new side, ${failure.short_error}`;
}

async function whyNotWritable({ servers }: RunContext, pairings: readonly Pairing[], signal: AbortSignal): Promise<string | null> {
  using lease = await servers.at(0).pool.acquire(signal);
  const { connection } = lease;
  const { rows } = await connection.query("SELECT EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE FROM information_schema.TRIGGERS", signal);
  const withTriggers = new Set(rows.map(([schema, table]) => textOf(quoteTable(schema ?? "", table ?? ""))));
  const triggered = pairings.flatMap(({ sources }) => sources.map(nameOf)).find((name) => withTriggers.has(name));
  if (triggered !== undefined) return `the triggers of ${triggered} on the old side would repeat their work for each replicated row`;
  for (const { sql, columns, definition } of pairings.flatMap(({ table }) => table?.sources ?? [])) {
    const column = columns[0]?.sql;
    try {
      // Preparing checks the privileges without writing.
      for (const probe of [`REPLACE INTO ${sql} (${column}) VALUES (DEFAULT)`, `UPDATE ${sql} SET ${column} = DEFAULT`])
        (await connection.prepare(probe, signal)).close();
    } catch (error) {
      if (!(error instanceof MysqlServerError)) throw error;
      if (isDenied(error)) return `the old side's account needs INSERT, UPDATE and DELETE on ${nameOf(definition)}`;
    }
  }
  return null;
}
