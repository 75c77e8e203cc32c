/**
 * Routes and further sources can bring several schemas or tables together in the target. Without `shard-mode` nothing records that, so
 * the sources are asked before a statement removes rows wholesale.
 */
import { type QueryEvent, quoteTable, type StatementOutline } from "@skein/mysql";
import { listTables } from "../copy/source.ts";
import { dmErrors } from "../errors.ts";
import { shardName, tableName } from "../shard/core/group.ts";
import type { TaskTable } from "../shard/task-tables.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

/** Throws 36140 if the statement would take the rows of another source table with it. */
export async function refuseSharedRemoval(
  { taskTables, tables, router, online }: DdlHandlerOptions,
  outline: StatementOutline,
  names: readonly PlaceName[],
  event: QueryEvent,
  signal: AbortSignal,
): Promise<void> {
  const action = removalOf(outline, event.sql);
  const removed = names.filter(({ schema, name }) => tables.isWanted(schema, name) && !tables.isCopied(schema, name, event.end));
  const isTools = (table: string) => (online?.classify(table).kind ?? "real") !== "real";
  // A tool's swap counts as an ALTER.
  if (action === null || removed.length === 0 || (action === "move" && names.some(({ name }) => isTools(name)))) return;
  const isNamed = ({ isOwnSource, schema, table }: TaskTable) =>
    isOwnSource && names.some((each) => each.schema === schema && each.name === table);
  const others = (await taskTables(signal)).filter((each) => !isNamed(each) && !isTools(each.table));
  for (const { schema, name } of removed) {
    const target = tableName(router.route(schema, name));
    if (others.some(({ route }) => tableName(route) === target)) throw dmErrors.shardRowsMixed([action, quoteTable(schema, name), target]);
  }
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
  const claimed = new Set(others.map(({ route }) => tableName(route)));
  const dropped = router.routeSchema(schema);
  // Not by table: the source may be ahead, and have other names by now.
  const sharer = others.find(({ route }) => route.schema === dropped);
  const reached = router.schemasOf(schema);
  const advice = `remove the data of ${schema} there by hand or leave it, and use \`binlog skip\`. Do not drop a table that other shards share`;
  await beforeExecute();
  for (const there of await listTables(target, signal)) {
    const name = tableName(there);
    let problem: string | null = null;
    if (there.schema !== dropped) problem = !claimed.has(name) && reached.includes(there.schema) ? `it would leave ${name}` : null;
    else if (sharer !== undefined) problem = `it would drop ${dropped}, where ${shardName(sharer)} goes too`;
    else if (!tables.isWanted(schema, there.table)) problem = `it would also drop ${name}, which the task does not migrate`;
    if (problem === null) continue;
    throw dmErrors.ddlJob([event.sql.slice(0, 500)], new Error(`in the target, ${problem}; ${advice}`));
  }
}
