/** What the target's existing tables bring with them that would make their rows differ from the source's. */

import { type CodedError, timeLimit, type World } from "@skein/base";
import { type Connection, MysqlServerError, quoteIdentifier, quoteTable, quoteText } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { doesSync } from "../config/task-mode.ts";
import { listTables, openSource } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import type { Route } from "../filter/core/router.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import { splitTables } from "../live/core/scopes.ts";
import { recordedTables } from "../live/recorded-tables.ts";
import { loadScopes } from "../live/saved-scopes.ts";
import { globalCheckpoint, hasRows, metaName } from "../live/servers.ts";
import { type TableRef, tableName } from "../shard/core/group.ts";
import type { NameFolding } from "../sync/ddl/server-defaults.ts";
import { keysFromOutside, readForeignKeys } from "../target/foreign-keys.ts";
import { cutoverKey, warningQuery } from "../target/row-warning-store.ts";
import { refusalIn } from "../target/target-errors.ts";
import { otherServerMsMax } from "./same-server.ts";
import { readGrants, type Source } from "./source-facts.ts";

type Server = Pick<Connection, "query">;

export type WrittenTableRisks = Readonly<Record<"sameTables" | "programs", CodedError[]>>;

/**
 * Triggers on the tables that a task writes, events in their schemas, and names among those that mean one table in the target.
 * `tables`: quoted names. `decode`: for a connection that returns bytes.
 */
export async function writtenTableRisks(
  target: Server,
  tables: ReadonlySet<string>,
  fold: NameFolding,
  signal: AbortSignal,
  decode = (text: string) => text,
): Promise<WrittenTableRisks> {
  const spellings = Map.groupBy(tables, fold);
  const sameTables = [...spellings.values()].flatMap((names) => (names.length > 1 ? dmErrors.sameTargetTable([names.toSorted()]) : []));
  const sql = "SELECT EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE, TRIGGER_NAME FROM information_schema.TRIGGERS";
  const triggers = (await rowsOrNone(target, sql, signal)).flatMap((row) => {
    const [schema = "", table = "", trigger = ""] = row.map((cell) => decode(cell ?? ""));
    const name = quoteTable(schema, table);
    return spellings.has(fold(name)) ? dmErrors.targetTrigger([trigger, name]) : [];
  });
  const running = "SELECT EVENT_SCHEMA, EVENT_NAME FROM information_schema.EVENTS WHERE STATUS = 'ENABLED' AND @@event_scheduler = 'ON'";
  const events = (await rowsOrNone(target, running, signal)).flatMap((row) => {
    const [schema = "", event = ""] = row.map((cell) => decode(cell ?? ""));
    const prefix = fold(`${quoteIdentifier(schema)}.`);
    return spellings.keys().some((name) => name.startsWith(prefix)) ? dmErrors.targetEvent([quoteTable(schema, event)]) : [];
  });
  return { sameTables, programs: [...triggers, ...events] };
}

/** MariaDB shows triggers to any account that may write the table, and TiDB has none. */
export async function unseenTriggerRisks(target: Connection, tables: readonly Route[], signal: AbortSignal): Promise<CodedError[]> {
  if (tables.length === 0 || target.flavor !== "mysql" || target.isTiDB) return [];
  const grants = await readGrants(target, signal);
  const unseen = tables.find(({ schema, table }) => !grants.has("TRIGGER", schema, table));
  return unseen === undefined ? [] : [dmErrors.unseenTriggers([quoteTable(unseen.schema, unseen.table)])];
}

export async function leftoverRisks(target: Connection, tables: ReadonlySet<string>, signal: AbortSignal): Promise<CodedError[]> {
  await limitLockWaits(target, signal);
  const risks: CodedError[] = [];
  for (const name of tables) if ((await hasRowsIfTold(target, name, signal)) === true) risks.push(dmErrors.targetNotEmpty([name]));
  return risks;
}

/** Tables outside the task, such as one that was taken out of it, whose foreign keys tie their rows to the `written` ones. */
export async function outsideChildRisks(
  target: Connection,
  written: Iterable<string>,
  fold: NameFolding,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const own = new Set([...written].map(fold));
  const keys = keysFromOutside(await readForeignKeys(target, quoteTable, signal, { decode: String }), (table) => own.has(fold(table)));
  await limitLockWaits(target, signal);
  const risks: CodedError[] = [];
  for (const [child, parent] of new Map(keys.map((key) => [key.child, key.parent])))
    if ((await hasRowsIfTold(target, child, signal)) === true) risks.push(dmErrors.outsideChild([child, parent]));
  return risks;
}

/** The warning of a cutover that has stopped an earlier run of the task. */
export async function cutoverRisks(subtask: SubtaskConfig, target: Connection, signal: AbortSignal): Promise<CodedError[]> {
  const stored = await rowsOrNone(target, warningQuery(subtask, cutoverKey), signal);
  return stored.map(() => dmErrors.checkpointBeforeCutover([]));
}

/** For an `incremental` task that is to forget the checkpoints of all its sources. `placed` are those that start at their `meta`. */
export async function skippedLogRisks(
  subtask: SubtaskConfig,
  placed: readonly SubtaskConfig[],
  target: Connection,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const starts = placed.map(({ sourceId, meta }) => ({ source: sourceId, file: meta?.binlogName, offset: meta?.binlogPos }));
  return forgottenCheckpoints(await readCheckpointPlaces(subtask, target, signal), starts);
}

export interface CheckpointPlace {
  readonly source: string;
  readonly file: string;
  readonly offset: number;
}

/** Of all sources of the task. Until one has replicated, its place is where its copy or dump began. */
export async function readCheckpointPlaces(subtask: SubtaskConfig, target: Server, signal: AbortSignal): Promise<CheckpointPlace[]> {
  const places = new Map<string, CheckpointPlace>();
  for (const sql of [
    `SELECT id, low_file, low_pos FROM ${metaName(subtask, "copy_table")} WHERE cp_schema = '' AND low_file <> ''`,
    `SELECT id, binlog_name, binlog_pos FROM ${metaName(subtask, "syncer_checkpoint")} WHERE is_global`,
  ])
    for (const [source, file, offset] of await rowsOrNone(target, sql, signal))
      places.set(source ?? "", { source: source ?? "", file: file ?? "", offset: Number(offset) });
  return [...places.values()];
}

/** Warns of each checkpoint that is not among the `starts`. */
export function forgottenCheckpoints(
  checkpoints: readonly CheckpointPlace[],
  starts: readonly { readonly source: string; readonly file: string | undefined; readonly offset: number | undefined }[],
): CodedError[] {
  return checkpoints
    .filter(
      ({ source, file, offset }) => !starts.some((start) => start.source === source && start.file === file && start.offset === offset),
    )
    .map(({ source, file, offset }) => dmErrors.checkpointForgotten([source, `(${file}, ${offset})`]));
}

/** For an `incremental` task that begins at the present: stopped tasks that have replicated its tables, as under its former name. */
export async function formerTaskRisks(
  origin: Source,
  started: readonly SubtaskConfig[],
  target: Connection,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const { sourceId, name, metaSchema } = origin.subtask;
  const checkpoint = (table: string) =>
    rowsOrNone(
      target,
      `SELECT is_global, cp_schema, cp_table, binlog_name, binlog_pos FROM ${table} WHERE id = ${quoteText(sourceId)}`,
      signal,
    );
  if ((await checkpoint(metaName(origin.subtask, "syncer_checkpoint"))).length > 0) return [];
  const others = started.filter((each) => each.sourceId === sourceId);
  const live = new Set([...others, { name, metaSchema }].map((each) => quoteTable(each.metaSchema, `${each.name}_syncer_checkpoint`)));
  const own = new Set(origin.tables.map(({ schema, table }) => quoteTable(schema, table)));
  const sql = "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_NAME LIKE '%syncer_checkpoint'";
  const risks: CodedError[] = [];
  for (const [home, records] of await rowsOrNone(target, sql, signal)) {
    const place = quoteTable(home ?? "", records ?? "");
    const rows = live.has(place) ? [] : await checkpoint(place);
    const [, , , file, offset] = rows.find(([isGlobal]) => isGlobal === "1") ?? [];
    if (file === undefined) continue;
    // A table is in the checkpoint only once it has changed.
    const copy = quoteTable(home ?? "", (records ?? "").replace(/syncer_checkpoint$/, "copy_table"));
    const copied = await rowsOrNone(target, `SELECT 0, cp_schema, cp_table FROM ${copy} WHERE id = ${quoteText(sourceId)}`, signal);
    if ([...rows, ...copied].some(([, schema, table]) => own.has(quoteTable(schema ?? "", table ?? ""))))
      risks.push(dmErrors.formerCheckpoint([place, sourceId, `(${file}, ${offset})`]));
  }
  return risks;
}

/** For an `incremental` task without a start position. Nothing on record says that the target has what its tables hold by now. */
export async function presentStartRisks(
  { subtask, connection, tables }: Source,
  target: Connection,
  { removesMeta }: { readonly removesMeta: boolean },
  signal: AbortSignal,
): Promise<CodedError[]> {
  // A forgotten place has a warning of its own, but a copy from a source without a binlog has none.
  const isKnown = removesMeta
    ? (await readCheckpointPlaces(subtask, target, signal)).some(({ source }) => source === subtask.sourceId)
    : await hasRecords(subtask, target, signal);
  if (isKnown) return [];
  await limitLockWaits(connection, signal);
  for (const { schema, table } of tables)
    if ((await hasRowsIfTold(connection, quoteTable(schema, table), signal)) === true) return [dmErrors.presentStart([subtask.sourceId])];
  return [];
}

/** Whether the task already replicates the tables that online tools are changing. A copy would take their shadows for ordinary tables. */
export async function followsTools({ subtask, shadowTables }: Source, target: Connection, signal: AbortSignal): Promise<boolean> {
  if ((await hasRowsIfTold(target, globalCheckpoint(subtask, subtask.sourceId), signal)) !== true) return false;
  const used = await loadScopes(target, subtask, "used_scope", signal);
  const { filter } = splitTables([...used, ...(await loadScopes(target, subtask, "former_scope", signal))], subtask).kept;
  return used.length > 0 && shadowTables.every(({ schema, realTable }) => filter.tableAllowed(schema, realTable));
}

/** What the records of an earlier copy keep the task from copying. */
export async function earlierCopyRisks(origin: Source, target: Connection, signal: AbortSignal): Promise<CodedError[]> {
  const { subtask, connection } = origin;
  const { metaSchema, name, sourceId, mode } = subtask;
  const meta = (suffix: string) => quoteTable(metaSchema, `${name}_${suffix}`);
  const own = `id = ${quoteText(sourceId)}`;
  const hasRecord = async (suffix: string) => (await hasRowsIfTold(target, `${meta(suffix)} WHERE ${own}`, signal)) === true;
  if ((mode === "all" || mode === "load&sync") && (await hasRecord("syncer_checkpoint")) && !(await hasRecord("copy_table")))
    return [dmErrors.copySkipped([sourceId])];
  const states = await rowsOrNone(target, `SELECT DISTINCT state FROM ${meta("copy_table")} WHERE ${own} AND cp_table <> ''`, signal);
  if (states.length === 0 || states.some(([state]) => state !== "finished" && state !== "gone")) return [];
  if (mode === "full") return [dmErrors.copyFinished([sourceId])];
  const select = (suffix: string, condition: string) =>
    rowsOrNone(target, `SELECT DISTINCT cp_schema, cp_table FROM ${meta(suffix)} WHERE ${own} AND ${condition}`, signal);
  // Until replication has a checkpoint, a load fills an emptied table again.
  const loaded = (await hasRecord("syncer_checkpoint")) ? await select("loader_checkpoint", "`offset` > 0") : [];
  const filled = [...(await select("copy_chunk", "row_count > 0")), ...loaded];
  const copied = new Set(filled.map(([schema, table]) => quoteTable(schema ?? "", table ?? "")));
  for (const server of [connection, target]) await limitLockWaits(server, signal);
  // A table that the task has run without, or with another route, is copied again.
  const used = (await hasRecord("used_scope")) ? (await loadScopes(target, subtask, "used_scope", signal)).map(selectionOf) : [];
  const risks: CodedError[] = [];
  for (const { schema, table, route } of routedTables(origin)) {
    if (used.some(({ filter, router }) => !filter.tableAllowed(schema, table) || !isSamePlace(router.route(schema, table), route)))
      continue;
    const [from, to] = [quoteTable(schema, table), quoteTable(route.schema, route.table)];
    if (copied.has(from) && (await hasRowsIfTold(target, to, signal)) === false && (await hasRowsIfTold(connection, from, signal)) === true)
      risks.push(dmErrors.emptiedTable([to]));
  }
  return risks;
}

/** The quoted source tables of which an earlier run has made or written something. Their rows and missing indexes are its own. */
export async function begunTables({ subtask }: Source, target: Connection, signal: AbortSignal): Promise<Set<string>> {
  const select = (suffix: string, condition: string) =>
    rowsOrNone(
      target,
      `SELECT cp_schema, cp_table FROM ${metaName(subtask, suffix)} WHERE id = ${quoteText(subtask.sourceId)} AND ${condition}`,
      signal,
    );
  // A load does not continue what a copy has begun.
  if ((subtask.mode === "load" || subtask.mode === "load&sync") && (await select("loader_checkpoint", "TRUE LIMIT 1")).length === 0)
    return new Set();
  const rows = [
    ...(await select("copy_table", "(target_is_ours = 1 OR state <> 'waiting')")),
    ...(await select("loader_checkpoint", "`offset` > 0")),
  ];
  return new Set(rows.map(([schema, table]) => quoteTable(schema ?? "", table ?? "")));
}

/** The target's quoted tables to which the task's other sources have come first. The copy tells whether those still belong to it. */
export async function otherSourcesTables({ subtask }: Source, target: Connection, signal: AbortSignal): Promise<string[]> {
  const sql = `SELECT target_schema, target_table FROM ${metaName(subtask, "copy_target")} WHERE id <> ${quoteText(subtask.sourceId)}`;
  return (await rowsOrNone(target, sql, signal)).map(([schema, table]) => quoteTable(schema ?? "", table ?? ""));
}

/** The other tasks that write to this one's target. One that names it differently is known by its records there. */
export async function tasksOfTarget({ name, to }: SubtaskConfig, all: readonly SubtaskConfig[], target: Connection, signal: AbortSignal) {
  const others: SubtaskConfig[] = [];
  for (const other of all.filter((each) => each.name !== name))
    if ((other.to.host === to.host && other.to.port === to.port) || (await hasRecords(other, target, signal))) others.push(other);
  return others;
}

async function hasRecords(subtask: SubtaskConfig, target: Connection, signal: AbortSignal): Promise<boolean> {
  const own = `WHERE id = ${quoteText(subtask.sourceId)}`;
  for (const suffix of ["syncer_checkpoint", "copy_table"])
    if ((await hasRowsIfTold(target, `${metaName(subtask, suffix)} ${own}`, signal)) === true) return true;
  return false;
}

/** Tables that one of the other tasks already replicates from the same source to the same place. */
export function overlapRisks(origin: Source, others: readonly SubtaskConfig[], fold: NameFolding): CodedError[] {
  return others.flatMap((other) => {
    if (other.sourceId !== origin.subtask.sourceId) return [];
    const { filter, router } = selectionOf(other);
    return routedTables(origin).flatMap(({ schema, table, route }) => {
      const isSame = filter.tableAllowed(schema, table) && fold(tableName(router.route(schema, table))) === fold(tableName(route));
      return isSame ? dmErrors.sharedWithTask([quoteTable(schema, table), other.name]) : [];
    });
  });
}

/** Tables that one of the other tasks fills from another source table, and schemas to which both bring new ones. */
export async function mergeRisks(
  world: World,
  origins: readonly Source[],
  others: readonly SubtaskConfig[],
  target: Connection,
  fold: NameFolding,
  signal: AbortSignal,
) {
  const routed = origins.flatMap((origin) => routedTables(origin).map((table) => ({ ...table, sourceId: origin.subtask.sourceId })));
  const risks: CodedError[] = [];
  for (const other of others) {
    const tables = await tablesOfTask(world, other, target, signal);
    const filled = new Set(
      [...routedTables({ subtask: other, tables }).map(({ route }) => tableName(route)), ...namedTargets(other)].map(fold),
    );
    const { filter } = selectionOf(other);
    const own = routed.filter(({ sourceId, schema, table }) => other.sourceId !== sourceId || !filter.tableAllowed(schema, table));
    const named = origins.flatMap(({ subtask }) => (subtask.sourceId === other.sourceId ? [] : namedTargets(subtask)));
    for (const table of new Set([...own.map(({ route }) => tableName(route)), ...named]))
      if (filled.has(fold(table))) risks.push(dmErrors.mergedWithTask([table, other.name]));
    const open = new Set(schemasForNewTables({ subtask: other, tables }).map(fold));
    for (const schema of new Set(origins.flatMap(schemasForNewTables)))
      if (open.has(fold(schema))) risks.push(dmErrors.newTablesShared([schema, other.name]));
  }
  return risks;
}

const namedTargets = ({ routes }: SubtaskConfig): string[] =>
  routes.flatMap(({ targetSchema, targetTable }) => (targetTable === "" ? [] : quoteTable(targetSchema, targetTable)));

/** Quoted, in the target: where a table with any new name goes if it is created beside one of these. A wildcard matches itself. */
function schemasForNewTables({ subtask, tables }: { readonly subtask: SubtaskConfig; readonly tables: readonly TableRef[] }): string[] {
  const schemas = new Set(doesSync(subtask) ? tables.map(({ schema }) => schema) : []);
  const routed = routedTables({ subtask, tables: [...schemas].map((schema) => ({ schema, table: "*" })) });
  return routed.flatMap(({ route }) => (route.table === "*" ? quoteIdentifier(route.schema) : []));
}

/** The source's tables that a subtask has copied or replicates, and perhaps others beside them. */
async function tablesOfTask(world: World, subtask: SubtaskConfig, target: Connection, signal: AbortSignal): Promise<TableRef[]> {
  const recorded = await recordedTables(target, "text", subtask, signal).catch(noneIfRefused);
  // Without a copy, a table is on record only once it has changed.
  const isOnRecord = subtask.mode !== "incremental" && recorded.length > 0;
  return isOnRecord || subtask.mode === "dump" ? recorded : [...recorded, ...(await presentTables(world, subtask, signal))];
}

/** None if the source does not answer in time. */
async function presentTables(world: World, { from }: SubtaskConfig, signal: AbortSignal) {
  using limit = timeLimit(world.clock, otherServerMsMax, [signal]);
  try {
    await using connection = await openSource(world, from, limit.signal);
    return await listTables(connection, limit.signal);
  } catch {
    signal.throwIfAborted();
    return [];
  }
}

const isSamePlace = (one: Route, other: Route) => one.schema === other.schema && one.table === other.table;

/** A locked table must not hold up the prechecks. */
const limitLockWaits = (server: Server, signal: AbortSignal) => rowsOrNone(server, "SET SESSION lock_wait_timeout = 1", signal);

/** Null if the server does not tell. */
async function hasRowsIfTold(server: Connection, table: string, signal: AbortSignal): Promise<boolean | null> {
  try {
    return await hasRows(server, table, signal);
  } catch (error) {
    if (error instanceof MysqlServerError) return null;
    throw error;
  }
}

function rowsOrNone(target: Server, sql: string, signal: AbortSignal) {
  return target.query(sql, signal).then(({ rows }) => rows, noneIfRefused);
}

/** Missing privileges are another check's subject. */
function noneIfRefused(error: unknown): never[] {
  if (refusalIn(error) !== null) return [];
  throw error;
}
