/** MySQL needs care with an ALTER that renames a column of a foreign key. */
import type { AlterTable } from "@skein/mysql";
import { textLiteral } from "../../../target/core/meta-tables.ts";
import type { Target } from "../../../target/target.ts";
import { columnRenames } from "../core/renames-first.ts";
import type { PlaceName } from "../core/written-statement.ts";

const prefixes = { child: "", parent: "REFERENCED_" } as const;

/** Asks for both names of each column, so that the answer is the same when a statement that has run is repeated. */
export async function renamesKeyColumn(
  target: Target,
  { schema, name }: PlaceName,
  alter: AlterTable,
  sides: readonly (keyof typeof prefixes)[],
  signal: AbortSignal,
): Promise<boolean> {
  const columns = columnRenames(alter).flatMap(({ from, to }) => [from, to]);
  if (columns.length === 0) return false;
  const names = columns.map((column) => textLiteral(column.toLowerCase())).join(", ");
  const has = (side: string) =>
    `${side}TABLE_SCHEMA = ${textLiteral(schema)} AND ${side}TABLE_NAME = ${textLiteral(name)} AND LOWER(${side}COLUMN_NAME) IN (${names})`;
  const keys = "information_schema.KEY_COLUMN_USAGE WHERE REFERENCED_TABLE_NAME IS NOT NULL";
  const { rows } = await target.query(
    `SELECT 1 FROM ${keys} AND (${sides.map((side) => has(prefixes[side])).join(" OR ")}) LIMIT 1`,
    signal,
  );
  return rows.length > 0;
}
