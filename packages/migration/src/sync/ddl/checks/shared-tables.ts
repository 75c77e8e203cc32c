/**
 * Routes and further sources can bring several schemas or tables together in the target. Without `shard-mode` nothing records that, so
 * the sources are asked before a statement removes rows or values wholesale.
 */
import {
  type ColumnDefinition,
  type DdlStatement,
  type QueryEvent,
  quoteIdentifier,
  quoteTable,
  type StatementOutline,
} from "@skein/mysql";
import { listTables } from "../../../copy/source/source.ts";
import { dmErrors } from "../../../errors.ts";
import { hasOtherExtracts } from "../../../extracted/others-rows.ts";
import { type Route, suggestsEarlierShards } from "../../../filter/core/router.ts";
import { hasRows } from "../../../live/servers.ts";
import { changesCascades } from "../../../shard/core/cascades.ts";
import { shardName, type TableRef, tableName } from "../../../shard/core/group.ts";
import { refilledColumns, unevenColumns, valueLoss } from "../../../shard/core/value-loss.ts";
import type { TaskTable } from "../../../shard/task-tables.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import { excerpt } from "../../core/excerpt.ts";
import { sessionFacts } from "../core/ddl-session.ts";
import type { Rename } from "../core/rename-evidence.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";
import { passingParts } from "../logged-ddl.ts";
import { refuseLossOfEarlierRows, writtenTables } from "./refused-drops.ts";

/** Throws 36140 if the statement would take the rows of another source table with it, and 36061 for rows of the target's own. */
export async function refuseSharedRemoval(
  options: DdlHandlerOptions,
  action: string,
  names: readonly PlaceName[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  // A tool's swap counts as an ALTER.
  if (options.shards !== null || (action === "move" && isSwap(options, names))) return;
  const merged = await firstMerged(options, names, event, signal);
  if (merged !== null) throw dmErrors.shardRowsMixed([action, merged.shard, merged.target]);
  if (action !== "move") await refuseLossOfEarlierRows(options, names, event, signal);
}

/** Throws 36061 if a table's new name gives its rows other extracted values than they have in the target. */
export async function refuseOtherExtracts(
  { tables, router, online, beforeExecute }: DdlHandlerOptions,
  renames: readonly Rename[],
  event: QueryEvent,
): Promise<void> {
  for (const { from, to } of renames) {
    const isFollowed = ({ schema, name }: PlaceName) => tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end);
    if (!isFollowed(from) || !isFollowed(to) || online?.isToolRename(from.schema, from.name, to.name) === true) continue;
    const before = router.route(from.schema, from.name);
    const isKept = (now: Route["extracted"][number]) =>
      before.extracted.some(({ column, value }) => column === now.column && value === now.value);
    const changed = router.route(to.schema, to.name).extracted.find((now) => !isKept(now));
    if (changed === undefined) continue;
    await beforeExecute();
    const problem = `the route fills ${changed.column} from the table's name, so its rows in ${tableName(before)} need the value '${changed.value}'`;
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`${problem}; change them there by hand, and use \`binlog skip\``));
  }
}

/**
 * Throws 36151 if the ALTER would destroy or change the values of another source table, and warns if it may fill a new column wrongly
 * or change its cascades. `statements` is null if the text does not parse.
 */
export async function refuseSharedAlter(
  options: DdlHandlerOptions,
  table: PlaceName,
  statements: readonly DdlStatement[] | null,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { shards, tables, router, flavor, collationNames, definitions } = options;
  if (shards !== null) return;
  const route = router.route(table.schema, table.name);
  const there = await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  if (there === null) return;
  const parts = statements === null ? undefined : passingParts(options, statements, event);
  const session = sessionFacts(event, collationNames);
  const loss = parts === undefined ? "cannot be parsed, and may change values" : valueLoss(parts, there, flavor, session);
  const uneven = unevenColumns(parts ?? [], there, flavor, session);
  const movesCascades = changesCascades(parts ?? [], there);
  const merged = loss === null && uneven.length === 0 && !movesCascades ? null : await firstMerged(options, [table], event, signal);
  if (merged === null) return;
  if (loss !== null) throw dmErrors.shardValuesMixed([merged.shard, loss, merged.target]);
  if (movesCascades) {
    const reason = `a cascading foreign key was added to or dropped from ${merged.target} for all its shards at once`;
    definitions.warn(reason, () => dmErrors.rowsInDoubt([merged.shard, reason]));
  }
  for (const { name, reason } of uneven)
    definitions.warn(`${merged.target} ${name} ${reason}`, () => dmErrors.shardValues([quoteIdentifier(name), merged.target, reason]));
}

/**
 * A table that the source creates may have rows in the target already, which later changes could overwrite or drop. Throws 36061 for those,
 * and only warns if the task file allows them or the task has kept them itself, as when a filter ignored a DROP.
 */
export async function checkLeftovers(options: DdlHandlerOptions, table: PlaceName, event: QueryEvent, signal: AbortSignal): Promise<void> {
  const { tables, router, target, definitions, omissions, onDuplicate, isMeantToKeepRows, foldName } = options;
  if (!tables.isWanted(table.schema, table.name)) return;
  const route = router.route(table.schema, table.name);
  if ((await tables.targetDefinition(route.schema, route.table, signal).catch(nullWhenClosed)) === null) return;
  const name = tableName(route);
  await warnOfNewMerge(options, table, route, signal);
  const isFilled = await hasRows(target, bytesOf(name), signal).catch(nullWhenClosed);
  if (isFilled !== true || (await isMerged(options, table, event, signal))) return;
  const isKept =
    omissions.causesOf(table).length > 0 ||
    (isMeantToKeepRows(table) && (await writtenTables(options, table.schema, signal)).has(foldName(name)));
  if (!isKept && onDuplicate === "") {
    const advice = "rename or empty it there and use `resume-task`, or replicate into it with `binlog skip`";
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`in the target, ${name} has rows that the task did not write there; ${advice}`));
  }
  definitions.warn(`${name} had rows`, () => dmErrors.leftoverRows([name]));
}

/** The prechecks see only the merges that exist at the start. A route that gives one name to a pattern asks for later ones too. */
export async function warnOfNewMerge(options: DdlHandlerOptions, table: PlaceName, route: Route, signal: AbortSignal): Promise<void> {
  const { shards, router, taskTables, definitions } = options;
  if (shards !== null || !router.sourcesOf(table.schema, route).isComplete) return;
  const target = tableName(route);
  const isSelf = (each: TaskTable) => each.isOwnSource && each.schema === table.schema && each.table === table.name;
  const other = (await taskTables(signal)).find((each) => !isSelf(each) && tableName(each.route) === target);
  if (other === undefined) return;
  const names = [quoteTable(table.schema, table.name), `${quoteTable(other.schema, other.table)} of ${other.source}`, target] as const;
  definitions.warn(`${target} is merged`, () => dmErrors.newMerge([...names]));
}

/** Adding a column that the target has already is skipped, so its rows keep values that the source's need not get. */
export async function warnOfPresentColumns(
  options: DdlHandlerOptions,
  table: PlaceName,
  statements: readonly DdlStatement[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { tables, router, target, flavor, collationNames, definitions, beforeExecute } = options;
  const parts = passingParts(options, statements, event);
  const changes = parts.flatMap((part) => (part.kind === "alterTable" ? part.changes : []));
  if (!changes.some(({ kind }) => kind === "addColumn")) return;
  const route = router.route(table.schema, table.name);
  const there = await tables.targetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  if (there === null) return;
  const isConditional = changes.some((change) => change.kind === "addColumn" && change.ifNotExists === true);
  const before = isConditional ? await tables.track(table.schema, table.name, signal) : null;
  const refilled = refilledColumns(changes, before ?? there, there, flavor, sessionFacts(event, collationNames));
  if (refilled.length === 0 || (await isMerged(options, table, event, signal))) return;
  await beforeExecute();
  const columns: string[] = [];
  for (const { there: column, isAlike } of refilled) {
    // The column may be an earlier one of that name, whose DROP a filter kept from the target.
    const condition = isAlike ? ` WHERE ${lacksDefault(column)}` : "";
    if (await hasRows(target, bytesOf(tableName(route) + condition), signal)) columns.push(column.name);
  }
  if (columns.length === 0) return;
  const name = quoteTable(table.schema, table.name);
  const reason = `the target already had ${columns.map((column) => quoteIdentifier(column)).join(", ")}, and kept its own values when the source added the same`;
  definitions.warn(`${name} ${reason}`, () => dmErrors.rowsInDoubt([name, reason]));
}

function lacksDefault({ name, nullable, defaultSql }: ColumnDefinition): string {
  const column = quoteIdentifier(name);
  return defaultSql === undefined && !nullable ? `CONCAT(${column}) NOT IN ('', '0')` : `NOT (${column} <=> ${defaultSql ?? "NULL"})`;
}

/** Whether the sources have another table with the same target now. */
export async function isMerged(options: DdlHandlerOptions, table: PlaceName, event: QueryEvent, signal: AbortSignal): Promise<boolean> {
  return (await firstMerged(options, [table], event, signal)) !== null;
}

/** The first of the tables whose target has a source table besides them, or its rows. Earlier rows are then applied, for the operator to work on. */
async function firstMerged(options: DdlHandlerOptions, names: readonly PlaceName[], event: QueryEvent, signal: AbortSignal) {
  const { taskTables, tables, router, online, foldName, beforeExecute } = options;
  const followed = names.filter(
    ({ schema, name }) =>
      tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end) && online?.isToolTable(schema, name) !== true,
  );
  if (followed.length === 0) return null;
  const isNamed = ({ isOwnSource, schema, table }: TaskTable) =>
    isOwnSource && names.some((each) => each.schema === schema && each.name === table);
  const others = (await taskTables(signal)).filter((each) => !isNamed(each) && (online?.classify(each.table).kind ?? "real") === "real");
  for (const { schema, name } of followed) {
    const target = tableName(router.route(schema, name));
    const own = names.map((each) => router.route(each.schema, each.name)).filter((route) => tableName(route) === target);
    const isShared = others.some(({ route }) => foldName(tableName(route)) === foldName(target));
    const hadShards = suggestsEarlierShards(router, schema, name) && tables.originOf(schema, name).hadRows;
    if (!isShared && !hadShards && !(await hasOtherExtracts(options.target, own, signal))) continue;
    await beforeExecute();
    return { shard: quoteTable(schema, name), target };
  }
  return null;
}

/** A name like a tool's is not enough: without a run that was seen, the rename reaches the target. */
function isSwap({ online }: DdlHandlerOptions, names: readonly PlaceName[]): boolean {
  if (online === null) return false;
  return names.some(
    ({ schema, name }, at) => online.isToolTable(schema, name) || online.isToolRename(schema, name, names[at + 1]?.name ?? ""),
  );
}

export function removalOf({ what, orReplace, names, keywords }: StatementOutline): string | null {
  if (what === "drop table" || (orReplace && what.startsWith("create table"))) return "drop";
  if (what === "truncate table" || (what === "alter table" && / (?:DROP|TRUNCATE) PARTITION (?!BY )/.test(keywords))) return "empty";
  if (names.some(({ role }) => role === "exchanged")) return "exchange rows of";
  return names.some(({ role }) => role === "newName") ? "move" : null;
}

/** Throws 36061 unless dropping the target's schema removes exactly the tables that came from `schema`. */
export async function refuseSharedSchema(
  options: DdlHandlerOptions,
  schema: string,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { taskTables, tables, router, target, foldName, beforeExecute } = options;
  const others = (await taskTables(signal)).filter((each) => !each.isOwnSource || each.schema !== schema);
  const dropped = router.routeSchema(schema);
  const isDropped = (name: string) => foldName(name) === foldName(dropped);
  // Not by table: the source may be ahead, and have other names by now.
  const sharer = others.find(({ route }) => isDropped(route.schema));
  const advice = `remove the data of ${schema} there by hand or leave it, and use \`binlog skip\`. Do not drop a table that other shards share`;
  await beforeExecute();
  const present = await listTables(target, signal);
  // An incremental task has not seen the tables without changes, which may go by the target's names.
  const seen = tables.seenIn(schema);
  const filled = new Set(seen.names.map((table) => foldName(tableName(router.route(schema, table)))));
  const mayHaveFilled = (there: TableRef) =>
    router.mayFill(schema, there, foldName) && (!seen.isComplete || filled.has(foldName(tableName(there))));
  const own = [...present.map(({ table }) => table), ...seen.names].map((table) => router.route(schema, table));
  const routes = Map.groupBy(own, (route) => foldName(tableName(route)));
  for (const there of present) {
    const name = tableName(there);
    let problem: string | null = null;
    if (!isDropped(there.schema)) problem = mayHaveFilled(there) ? `it would leave its rows in ${name}` : null;
    else if (isDropped(target.metaSchema)) problem = `it would drop ${dropped}, which holds the checkpoints`;
    else if (sharer !== undefined) problem = `it would drop ${dropped}, where ${shardName(sharer)} goes too`;
    else if (!tables.isWanted(schema, there.table)) problem = `it would also drop ${name}, which the task does not migrate`;
    else if (await hasOtherExtracts(target, routes.get(foldName(name)) ?? [], signal)) problem = `it would drop others' rows with ${name}`;
    if (problem === null) continue;
    throw dmErrors.ddlJob([excerpt(event.sql)], new Error(`in the target, ${problem}; ${advice}`));
  }
}
