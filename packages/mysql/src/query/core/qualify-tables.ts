import { utf8ByteString } from "../../core/charset.ts";
import { quoteIdentifier } from "../../core/quote.ts";
import type { TableName } from "../../ddl/core/ast.ts";
import type { NamedTable, Query } from "./ast.ts";
import { decodeBytes } from "./decode-bytes.ts";
import { parseFragment } from "./parse-sql.ts";

/** Rewrites a stored query so that it means the same whichever database is the current one. */
export function qualifyTables(sql: string, database: string): string {
  const starts = new Map<TableName, number>();
  const query = parseFragment(sql, (cursor) => {
    cursor.unqualifiedStarts = starts;
    return cursor.subquery();
  });
  const cuts = [...storedTables(query, [])].flatMap((table) => starts.get(table) ?? []).sort((a, b) => a - b);
  const text = utf8ByteString(sql);
  return [0, ...new Set(cuts)].map((start, at, all) => decodeBytes(text.slice(start, all[at + 1]))).join(`${quoteIdentifier(database)}.`);
}

/** The names in FROM clauses that no common table hides. */
function* storedTables(node: unknown, commonNames: readonly string[]): Generator<TableName> {
  if (typeof node !== "object" || node === null) return;
  const { kind, table } = node as Partial<NamedTable>;
  if (kind === "table" && table !== undefined && !commonNames.includes(table.name.toLowerCase())) yield table;
  const { with: common, ...rest } = node as Partial<Query>;
  let visible = commonNames;
  for (const { name, query } of common?.tables ?? []) {
    const withItself = [...visible, name.toLowerCase()];
    yield* storedTables(query, common?.recursive ? withItself : visible);
    visible = withItself;
  }
  for (const child of Object.values(rest)) yield* storedTables(child, visible);
}
