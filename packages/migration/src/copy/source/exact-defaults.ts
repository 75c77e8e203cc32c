/**
 * Servers print the default of a FLOAT with six digits, and MariaDB an emoji as `?`, so a table made from that text would have other
 * defaults.
 */
import { type ColumnDefinition, type Connection, quoteIdentifier, type TableDefinition } from "@skein/mysql";
import { hasDoubtfulLiteral, hasEmoji } from "../../target/core/emoji.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { ExactDefaults } from "../core/create-text.ts";
import { sourceTable } from "./source.ts";

export async function readExactDefaults(
  connection: Pick<Connection, "query">,
  { schema, name, columns }: TableDefinition,
  signal: AbortSignal,
): Promise<ExactDefaults> {
  const doubtful = columns.filter((column) => printedFloat(column) !== 0 || hasDoubtfulLiteral(column));
  if (doubtful.length === 0) return new Map();
  // A constant condition is evaluated even if the table is empty, which a selected DEFAULT() is not.
  const sum = doubtful.map((column, at) => `LENGTH(@skein_${at} := ${defaultQuery(column)})`).join(" + ");
  await connection.query(`SELECT 1 FROM ${sourceTable(schema, name)} WHERE ${sum} > 0 LIMIT 1`, signal);
  const [row = []] = (await connection.query(`SELECT ${doubtful.map((_, at) => `@skein_${at}`).join(", ")}`, signal)).rows;
  return new Map(
    doubtful.flatMap((column, at) => {
      const value = row[at] ?? null;
      const exact = value === null ? null : unlessPrinted(column, value);
      return exact === null ? [] : [[column.name, exact]];
    }),
  );
}

/** 0 for a column whose default cannot have been rounded. */
function printedFloat({ type, defaultSql = "" }: ColumnDefinition): number {
  return (type.name === "float" && type.decimals === undefined && Number(defaultSql.replaceAll("'", ""))) || 0;
}

function defaultQuery({ name, type }: ColumnDefinition): string {
  const value = `DEFAULT(${quoteIdentifier(bytesOf(name))})`;
  return type.name === "float" ? `${value} + 0e0` : `HEX(CONVERT(${value} USING utf8mb4))`;
}

/** Null if the printed default is right. */
function unlessPrinted(column: ColumnDefinition, value: string): number | string | null {
  if (column.type.name === "float") return Math.fround(Number(value)) === Math.fround(printedFloat(column)) ? null : Number(value);
  const text = Buffer.from(value, "hex").toString();
  return hasEmoji(text) ? text : null;
}
