/**
 * MySQL needs care with an ALTER that renames a table or column of a foreign key. These questions name both the old and the new name, so
 * that the answer is the same when a statement that has run is repeated.
 */
import { type AlterTable, statementRenames } from "@skein/mysql";
import type { Target } from "../../../target/target.ts";
import { columnRenames } from "../core/renames-first.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";

/** Whether the source's ALTER renames a table or column that a foreign key of the target refers to. */
export async function renamesParent(
  { target, router }: Pick<DdlHandlerOptions, "target" | "router">,
  alter: AlterTable,
  defaultSchema: string,
  signal: AbortSignal,
): Promise<boolean> {
  const [renamed] = statementRenames(alter);
  const columns = renamed === undefined ? renamedColumns(alter) : null;
  if (columns?.length === 0) return false;
  const conditions = (renamed === undefined ? [alter.table] : [renamed.from, renamed.to])
    .map(({ schema = defaultSchema, name }) => router.route(schema, name))
    .map(({ schema, table }) => onSide("REFERENCED_", { schema, name: table }, columns));
  return await hasKey(target, conditions, signal);
}

/** Whether the routed ALTER renames a column on either side of a foreign key. */
export async function renamesKeyColumn(target: Target, table: PlaceName, alter: AlterTable, signal: AbortSignal): Promise<boolean> {
  const columns = renamedColumns(alter);
  return columns.length > 0 && (await hasKey(target, [onSide("", table, columns), onSide("REFERENCED_", table, columns)], signal));
}

const renamedColumns = (alter: AlterTable) => columnRenames(alter).flatMap(({ from, to }) => [from, to]);

/** MySQL prints and parses a condition on this view again, which garbles a literal with other characters than ASCII. */
const nameSql = (name: string) => `CONVERT(X'${Buffer.from(name).toString("hex")}' USING utf8mb4)`;

/** With null for `columns`, any column matches. */
function onSide(side: "" | "REFERENCED_", { schema, name }: PlaceName, columns: readonly string[] | null): string {
  const table = `${side}TABLE_SCHEMA = ${nameSql(schema)} AND ${side}TABLE_NAME = ${nameSql(name)}`;
  if (columns === null) return table;
  return `${table} AND LOWER(${side}COLUMN_NAME) IN (${columns.map((column) => nameSql(column.toLowerCase())).join(", ")})`;
}

async function hasKey(target: Target, conditions: readonly string[], signal: AbortSignal): Promise<boolean> {
  const keys = "information_schema.KEY_COLUMN_USAGE WHERE REFERENCED_TABLE_NAME IS NOT NULL";
  return (await target.query(`SELECT 1 FROM ${keys} AND (${conditions.join(" OR ")}) LIMIT 1`, signal)).rows.length > 0;
}
