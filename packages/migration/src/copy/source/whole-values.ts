/** MySQL sends an empty string for a JSON document whose text exceeds its `max_allowed_packet`, and says so only in a warning. */
import { type Connection, columnType, quoteTable, type ResultColumn, type RowPacketBatch } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { textOf } from "../../target/core/meta-tables.ts";

const truncatedWarning = "1301";

/** For a connection in "bytes" mode. Throws 32032 after the last row. */
export async function* streamWhole(connection: Connection, sql: string, signal: AbortSignal): AsyncGenerator<RowPacketBatch, void, void> {
  let document: ResultColumn | undefined;
  for await (const batch of connection.streamRows(sql, { signal })) {
    document ??= batch.columns.find(({ type, table }) => type === columnType.json && table !== "");
    yield batch;
  }
  if (document === undefined) return;
  const warning = await truncation(connection, signal);
  if (warning !== null) throw dmErrors.documentCut([textOf(quoteTable(document.schema, document.table)), warning]);
}

async function truncation(connection: Connection, signal: AbortSignal): Promise<string | null> {
  const mayHide = !connection.isTiDB;
  if (mayHide && (await connection.query("SHOW COUNT(*) WARNINGS", signal)).rows[0]?.[0] === "0") return null;
  const { rows } = await connection.query("SHOW WARNINGS", signal);
  const [, , message] = rows.find(([, code]) => code === truncatedWarning) ?? [];
  if (message != null) return textOf(message);
  return mayHide && rows.length === 0 ? "it gave a warning, which `max_error_count = 0` hides" : null;
}
