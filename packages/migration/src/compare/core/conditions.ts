/** WHERE clauses that select the same rows from each table of a comparison. */
import type { ByteString } from "@skein/mysql";
import type { ComparedTable, Side } from "./compared-table.ts";
import type { RowKey, TextRow } from "./rows.ts";

export type Condition = (side: Side) => ByteString;

export function hasKey(table: ComparedTable, keys: readonly RowKey[]): Condition {
  const literals = keys.map((key) => literalsOf(table, table.key, JSON.parse(key) as TextRow));
  return (side) => {
    const names = table.key.map((at) => side.columns[at]?.sql);
    if (names.length === 0) return "TRUE";
    if (names.length === 1 && literals.every(([value]) => value !== "NULL")) return `${names[0]} IN (${literals.join(",")})`;
    return literals.map((values) => `(${values.map((value, at) => `${names[at]}<=>${value}`).join(" AND ")})`).join(" OR ");
  };
}

/** Null is the table's end. Consecutive ranges cover every row, however a server orders their bounds. */
export function inRange(table: ComparedTable, after: TextRow | null, upTo: TextRow | null): Condition {
  return (side) => {
    const lower = after === null ? "TRUE" : beyond(table, side, after, ">");
    return upTo === null ? lower : `${lower} AND ${beyond(table, side, upTo, "<=")}`;
  };
}

export function allOf(conditions: readonly Condition[]): Condition {
  return (side) => conditions.map((condition) => condition(side)).join(" AND ");
}

/** Selects the bounds of the side's next rows, after it has skipped some. */
export function nextBoundsSql(table: ComparedTable, side: Side, after: TextRow | null, skipped: number, rows: number): ByteString {
  const list = (part: "sql" | "select") => table.order.map((at) => side.columns[at]?.[part]).join(",");
  const where = inRange(table, after, null)(side);
  return `SELECT ${list("select")} FROM ${side.sql} WHERE ${where} ORDER BY ${list("sql")} LIMIT ${rows} OFFSET ${skipped}`;
}

/** Selects a source's highest keys. The target's index may sort otherwise, so it gives those that cost least. */
export function someKeysSql(table: ComparedTable, side: Side, rows: number): ByteString {
  const columns = table.key.flatMap((at) => side.columns[at] ?? []);
  const stored = columns.filter(({ constant }) => constant === null).map(({ sql }) => `${side.sql}.${sql} DESC`);
  const order = side === table.target ? "" : ` ORDER BY ${stored.join(",")}`;
  return `SELECT ${columns.map(({ select }) => select).join(",")} FROM ${side.sql}${order} LIMIT ${rows}`;
}

/** Spelled out, because servers use no index for `(a, b) > (1, 2)`. */
function beyond(table: ComparedTable, side: Side, bound: TextRow, operator: ">" | "<="): ByteString {
  const names = table.order.map((at) => side.columns[at]?.sql);
  return literalsOf(table, table.order, bound).reduceRight(
    (rest, value, at) =>
      rest === "" ? `${names[at]}${operator}${value}` : `(${names[at]}${operator[0]}${value} OR ${names[at]}=${value} AND ${rest})`,
    "",
  );
}

function literalsOf({ columns }: ComparedTable, places: readonly number[], values: TextRow): ByteString[] {
  return places.map((at, part) => {
    const value = values[part] ?? null;
    return value === null ? "NULL" : (columns[at]?.literal(value) ?? "NULL");
  });
}
