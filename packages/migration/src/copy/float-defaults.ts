/** Servers print the default of a FLOAT column with six digits, so a table made from that text would have another one. */
import { type Connection, quoteIdentifier, type TableDefinition } from "@skein/mysql";
import { bytesOf } from "../target/core/meta-tables.ts";
import { sourceTable } from "./source.ts";

/** The exact defaults by column, where the printed ones are rounded. */
export async function exactFloatDefaults(
  connection: Pick<Connection, "query">,
  { schema, name, columns }: TableDefinition,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, number>> {
  const floats = columns.flatMap(({ name: column, type, defaultSql = "" }) => {
    const printed = Number(defaultSql.replaceAll("'", ""));
    return type.name === "float" && type.decimals === undefined && printed ? [{ column, printed }] : [];
  });
  if (floats.length === 0) return new Map();
  // A constant condition is evaluated even if the table is empty, which a selected DEFAULT() is not.
  const sum = floats.map(({ column }, at) => `(@skein_${at} := DEFAULT(${quoteIdentifier(bytesOf(column))}) + 0e0)`).join(" + ");
  await connection.query(`SELECT 1 FROM ${sourceTable(schema, name)} WHERE ${sum} < 1e300 LIMIT 1`, signal);
  const [row = []] = (await connection.query(`SELECT ${floats.map((_, at) => `@skein_${at}`).join(", ")}`, signal)).rows;
  return new Map(
    floats.flatMap(({ column, printed }, at) => {
      const exact = Number(row[at] ?? printed);
      return Math.fround(exact) === Math.fround(printed) ? [] : [[column, exact]];
    }),
  );
}
