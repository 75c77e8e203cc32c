/**
 * InnoDB numbers the rows for a new AUTO_INCREMENT column in the order of their key. But some versions skip a number whenever a buffer is
 * full, each at other rows. Such gaps add up, so the last rows show them.
 */
import { MysqlServerError, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { fateOf } from "../core/table-fate.ts";
import type { PlaceName } from "../core/written-statement.ts";
import type { DdlHandlerOptions } from "../ddl-options.ts";

const lastRows = 20_000n;
/** Fewer may have been given another number by the source's users. */
const shiftedRowsMin = 10;

/** Whether the rows begin with the source's numbers and end with others. `key` are the columns of the table's former key. */
export async function hasOtherGaps(
  { source, target, pending }: DdlHandlerOptions,
  table: { readonly source: PlaceName; readonly target: TableDefinition; readonly key: readonly string[]; readonly column: string },
  signal: AbortSignal,
): Promise<boolean> {
  const place = quoteTable(table.target.schema, table.target.name);
  const id = quoteIdentifier(table.column);
  if (!table.key.every((name) => table.target.columns.some((column) => column.name === name))) return false;
  const [lowest, highest] = (await target.query(bytesOf(`SELECT MIN(${id}), MAX(${id}) FROM ${place}`), signal)).rows[0] ?? [];
  if (lowest == null || highest == null) return false;
  const fate = fateOf(table.source, await pending.list(signal));
  if (fate === null) return false;
  const key = table.key.map((name) => `HEX(${quoteIdentifier(name)})`).join();
  const rowsOf = (of: string) =>
    `SELECT CONCAT_WS(',', ${key}), ${id} FROM ${of} WHERE ${id} = ${BigInt(lowest)} OR ${id} BETWEEN ${BigInt(highest) - lastRows} AND ${BigInt(highest) + lastRows} ORDER BY ${id}`;
  const there = await (await source()).query(rowsOf(quoteTable(fate.place.schema, fate.place.name)), signal).catch((error: unknown) => {
    if (error instanceof MysqlServerError) return null; // the table has another structure by now
    throw error;
  });
  const numbers = new Map(there?.rows.map(([row, number]) => [row, number]));
  const [first = [], ...others] = (await target.query(bytesOf(rowsOf(place)), signal)).rows;
  const shifted = others.filter(([row, number]) => numbers.has(row) && numbers.get(row) !== number);
  return numbers.get(first[0]) === first[1] && shifted.length >= shiftedRowsMin;
}
