/** MariaDB prints an emoji in a column's default as `?`, so a table made from that text would have another default. */
import { type Connection, quoteIdentifier, type TableDefinition } from "@skein/mysql";
import { hasDoubtfulLiteral } from "../check/core/value-risks.ts";
import { hasEmoji } from "../target/core/emoji.ts";
import { bytesOf } from "../target/core/meta-tables.ts";
import { sourceTable } from "./source.ts";

/** The exact defaults by column, where the printed ones lack an emoji. */
export async function exactEmojiDefaults(
  connection: Pick<Connection, "query">,
  { schema, name, columns }: TableDefinition,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const exact = new Map<string, string>();
  for (const { name: column } of columns.filter(hasDoubtfulLiteral)) {
    const value = `HEX(CONVERT(DEFAULT(${quoteIdentifier(bytesOf(column))}) USING utf8mb4))`;
    // A constant condition is evaluated even if the table is empty, which a selected DEFAULT() is not.
    await connection.query(`SELECT 1 FROM ${sourceTable(schema, name)} WHERE LENGTH(@skein_text := ${value}) > 0 LIMIT 1`, signal);
    const hex = (await connection.query("SELECT @skein_text", signal)).rows[0]?.[0] ?? "";
    const text = Buffer.from(hex, "hex").toString();
    if (hasEmoji(text)) exact.set(column, text);
  }
  return exact;
}
