/**
 * Routes and further sources can bring several schemas or tables together in the target. Without `shard-mode` nothing records that, so
 * the sources are asked before a statement removes rows or values wholesale.
 */
import { type DdlStatement, type QueryEvent, quoteTable, type StatementOutline, splitStatement } from "@skein/mysql";
import { listTables } from "../copy/source.ts";
import { dmErrors } from "../errors.ts";
import { hasRows } from "../live/servers.ts";
import { shardName, tableName } from "../shard/core/group.ts";
import { valueLoss } from "../shard/core/value-loss.ts";
import type { TaskTable } from "../shard/task-tables.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import { sessionFacts } from "./core/ddl-session.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";
import { isLetPass } from "./logged-ddl.ts";
import { nullWhenClosed } from "./read-back.ts";

/** Throws 36140 if the statement would take the rows of another source table with it. */
export async function refuseSharedRemoval(
  options: DdlHandlerOptions,
  action: string,
  names: readonly PlaceName[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  // A tool's swap counts as an ALTER.
  if (action === "move" && isSwap(options, names)) return;
  const merged = await firstMerged(options, names, event, signal);
  if (merged !== null) throw dmErrors.shardRowsMixed([action, merged.shard, merged.target]);
}

/** Throws 36151 if the ALTER would destroy or change the values of another source table. `statements` is null if the text does not parse. */
export async function refuseSharedAlter(
  options: DdlHandlerOptions,
  table: PlaceName,
  statements: readonly DdlStatement[] | null,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { shards, tables, router, flavor, collationNames } = options;
  if (shards !== null) return;
  const route = router.route(table.schema, table.name);
  const there = await tables.presentTargetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  if (there === null) return;
  const parts = statements?.flatMap(splitStatement).filter((part) => isLetPass(options, part, event));
  const loss =
    parts === undefined ? "cannot be parsed, and may change values" : valueLoss(parts, there, flavor, sessionFacts(event, collationNames));
  if (loss === null) return;
  const merged = await firstMerged(options, [table], event, signal);
  if (merged !== null) throw dmErrors.shardValuesMixed([merged.shard, loss, merged.target]);
}

/** A table that the source creates may have rows in the target already, as after a trial run. */
export async function warnOfLeftovers(
  options: DdlHandlerOptions,
  { what, orReplace }: StatementOutline,
  table: PlaceName,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const { shards, tables, router, target, definitions } = options;
  if (!what.startsWith("create table") || orReplace || shards !== null || !tables.isWanted(table.schema, table.name)) return;
  const route = router.route(table.schema, table.name);
  if ((await tables.targetDefinition(route.schema, route.table, signal).catch(nullWhenClosed)) === null) return;
  const name = tableName(route);
  const isFilled = await hasRows(target, bytesOf(name), signal).catch(nullWhenClosed);
  if (isFilled === true && (await firstMerged(options, [table], event, signal)) === null)
    definitions.warnOfRows(`${name} had rows`, () => dmErrors.leftoverRows([name]));
}

/** The first of the tables whose target has a source table besides them. Earlier rows are then applied, for the operator to work on. */
async function firstMerged(options: DdlHandlerOptions, names: readonly PlaceName[], event: QueryEvent, signal: AbortSignal) {
  const { shards, taskTables, tables, router, online, beforeExecute } = options;
  const followed = names.filter(
    ({ schema, name }) =>
      tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end) && online?.isToolTable(schema, name) !== true,
  );
  if (shards !== null || followed.length === 0) return null;
  const isNamed = ({ isOwnSource, schema, table }: TaskTable) =>
    isOwnSource && names.some((each) => each.schema === schema && each.name === table);
  const others = (await taskTables(signal)).filter((each) => !isNamed(each) && (online?.classify(each.table).kind ?? "real") === "real");
  for (const { schema, name } of followed) {
    const target = tableName(router.route(schema, name));
    if (!others.some(({ route }) => tableName(route) === target)) continue;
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

export function removalOf({ what, orReplace, names }: StatementOutline, sql: string): string | null {
  if (what === "drop table" || (orReplace && what.startsWith("create table"))) return "drop";
  if (what === "truncate table" || (what === "alter table" && /\b(?:DROP|TRUNCATE)\s+PARTITION\b/i.test(sql))) return "empty";
  if (names.some(({ role }) => role === "exchanged")) return "exchange rows of";
  return names.some(({ role }) => role === "newName") ? "move" : null;
}

/** Throws 36061 unless dropping the target's schema removes exactly the tables that came from `schema`. */
export async function refuseSharedSchema(
  { taskTables, tables, router, target, beforeExecute }: DdlHandlerOptions,
  schema: string,
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const others = (await taskTables(signal)).filter((each) => !each.isOwnSource || each.schema !== schema);
  const dropped = router.routeSchema(schema);
  // Not by table: the source may be ahead, and have other names by now.
  const sharer = others.find(({ route }) => route.schema === dropped);
  const advice = `remove the data of ${schema} there by hand or leave it, and use \`binlog skip\`. Do not drop a table that other shards share`;
  await beforeExecute();
  for (const there of await listTables(target, signal)) {
    const name = tableName(there);
    let problem: string | null = null;
    if (there.schema !== dropped) problem = router.mayFill(schema, there) ? `it would leave its rows in ${name}` : null;
    else if (sharer !== undefined) problem = `it would drop ${dropped}, where ${shardName(sharer)} goes too`;
    else if (!tables.isWanted(schema, there.table)) problem = `it would also drop ${name}, which the task does not migrate`;
    if (problem === null) continue;
    throw dmErrors.ddlJob([event.sql.slice(0, 500)], new Error(`in the target, ${problem}; ${advice}`));
  }
}
