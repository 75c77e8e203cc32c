/**
 * MySQL keeps the expression of a key in a hidden column. Its collation is fixed when the key is made, often by the session's, and decides
 * which values are duplicates and which queries can use the key. SHOW CREATE TABLE omits it, so a table made from that text
 * may get another.
 */
import type { CodedError } from "@skein/base";
import { type Connection, findColumn, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { bytesOf, textOf } from "../target/core/meta-tables.ts";

/** In the order of the hidden columns' names, which hold those of their keys. Null if no key of a MySQL has an expression. */
export async function readKeyCollations(server: Connection, table: TableDefinition, signal: AbortSignal): Promise<string[] | null> {
  const hasExpression = table.indexes.some(({ parts }) => parts.some(({ column }) => column === null));
  if (!hasExpression || server.flavor !== "mysql" || server.isTiDB) return null;
  const { rows } = await server.query(`SHOW EXTENDED FULL COLUMNS FROM ${bytesOf(quoteTable(table.schema, table.name))}`, signal);
  return rows
    .flatMap(([field, , collation, , , , extra]) =>
      collation == null || !extra?.includes("GENERATED") ? [] : { name: textOf(field ?? ""), collation },
    )
    .filter(({ name }) => findColumn(table.columns, name) === undefined)
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
    .map(({ collation }) => collation);
}

export function keyCollationDifferences(source: readonly string[] | null, target: readonly string[] | null): string[] {
  if (source === null || target === null || source.join() === target.join()) return [];
  return [`table: the expressions of keys compare by ${source.join(", ")} in the source and by ${target.join(", ")} in the target`];
}

/** For a table of which only the text is known, as from a dump. An expression that names its collation gets it anywhere. */
export function keyCollationDoubts({ schema, name, indexes }: TableDefinition, target: readonly string[] | null): CodedError[] {
  const isOpen = indexes.some(({ parts }) => parts.some(({ expression }) => expression !== undefined && !/ collate /i.test(expression)));
  if (!isOpen || target === null || target.length === 0) return [];
  const doubt = `the expressions of keys compare by ${target.join(", ")}, and the source's CREATE TABLE does not tell by what they did there`;
  return [dmErrors.writesMayDiffer([quoteTable(schema, name), doubt])];
}
