/**
 * A server counts and renames only those constraints whose names begin with the table's as it stores it. So in a target that stores
 * `Tasks` as `tasks`, `Tasks_ibfk_1` would be given out a second time.
 */
import { lowerName, quoteIdentifier } from "@skein/mysql";
import type { Target } from "./target.ts";

const generatedName = /'(?:[^'\\]|''|\\.)*'|\bCONSTRAINT `((?:[^`]|``)+)(_(?:ibfk|chk)_\d+)`/gs;

/** `sql` creates `table`. */
export async function withStoredKeyNames(target: Pick<Target, "query">, sql: string, table: string, signal: AbortSignal): Promise<string> {
  const folded = sql.replaceAll(generatedName, (whole, stem: string | undefined, suffix: string) =>
    stem?.replaceAll("``", "`") === table ? `CONSTRAINT ${quoteIdentifier(lowerName(table) + suffix)}` : whole,
  );
  if (folded === sql) return sql;
  return (await target.query("SELECT @@lower_case_table_names", signal)).rows[0]?.[0] === "1" ? folded : sql;
}
