/** A column that only the target has holds the only copy of its values, and the source's statements know nothing of it. */
import { type AlterTable, findColumn, partitionNames } from "@skein/mysql";
import { nullWhenClosed } from "../../../target/target-errors.ts";
import { existingName } from "../core/conditional-changes.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";

/** Their names in lower case. None while the source's structure is unknown. */
export async function ownColumns(
  { tables, router }: DdlHandlerOptions,
  { schema, name }: PlaceName,
  signal: AbortSignal,
): Promise<string[]> {
  const source = tables.isWanted(schema, name) ? tables.current(schema, name) : null;
  if (source === null) return [];
  const route = router.route(schema, name);
  const there = await tables.targetDefinition(route.schema, route.table, signal).catch(nullWhenClosed);
  const extracted = new Set(route.extracted.map(({ column }) => column.toLowerCase()));
  return (there?.columns ?? [])
    .filter((column) => column.generated === undefined && findColumn(source.columns, column.name) === undefined)
    .map((column) => column.name.toLowerCase())
    .filter((column) => !extracted.has(column));
}

/** Whether a clause with MariaDB's IF EXISTS, which did nothing in the source, would drop or change such a column or a kept partition. */
export async function meetsOwnValues(
  options: DdlHandlerOptions,
  table: PlaceName,
  alter: AlterTable,
  signal: AbortSignal,
): Promise<boolean> {
  const conditional = alter.changes.filter((change) => "ifExists" in change);
  const columns = conditional.flatMap((change) => (change.kind.includes("Column") ? (existingName(change)?.toLowerCase() ?? []) : []));
  if (columns.length > 0 && (await ownColumns(options, table, signal)).some((column) => columns.includes(column))) return true;
  const dropped = conditional.flatMap((change) => (change.kind === "dropPartition" ? change.names : []));
  const source = options.tables.current(table.schema, table.name);
  // Without kept rows, a partition that the source seems to lack is one that it has added by itself.
  if (source === null || options.omissions.causesOf(table).length === 0) return false;
  const known = new Set(partitionNames(source.partitioning ?? "").map((name) => name.toLowerCase()));
  return dropped.some((name) => !known.has(name.toLowerCase()));
}
