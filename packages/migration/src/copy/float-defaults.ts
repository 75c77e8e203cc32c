/** Servers print the default of a FLOAT column with six digits, so a table made from that text would have another one. */
import { type Connection, quoteIdentifier, type TableDefinition } from "@skein/mysql";
import { bytesOf } from "../target/core/meta-tables.ts";
import { sourceTable } from "./source.ts";

/** The exact defaults by column, where the printed ones are rounded. A NOT NULL column reveals its default only if the table has a row. */
export async function exactFloatDefaults(
  connection: Connection,
  { schema, name, columns }: TableDefinition,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, number>> {
  const floats = columns.flatMap(({ name: column, type, defaultSql = "" }) => {
    const printed = Number(defaultSql.replaceAll("'", ""));
    return type.name === "float" && type.decimals === undefined && printed ? [{ column, printed }] : [];
  });
  if (floats.length === 0) return new Map();
  const defaults = floats.map(({ column }) => `DEFAULT(${quoteIdentifier(bytesOf(column))}) + 0e0`).join(", ");
  const table = sourceTable(schema, name);
  const read = async (from: string) => (await connection.query(`SELECT ${defaults} FROM ${from} LIMIT 1`, signal)).rows[0];
  const row = (await read(table)) ?? (await read(`(SELECT 1) AS skein_row LEFT JOIN ${table} ON FALSE`)) ?? [];
  return new Map(
    floats.flatMap(({ column, printed }, at) => {
      const exact = Number(row[at] ?? printed);
      return Math.fround(exact) === Math.fround(printed) ? [] : [[column, exact]];
    }),
  );
}
