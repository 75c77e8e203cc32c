/** Views are not migrated, so only the source can tell that one has a name. */
import { quoteText, statementSchema, statementTables } from "@skein/mysql";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

/** At the statement at hand. A view that has taken a table's place since does not count. */
export async function isView({ source, pending }: DdlHandlerOptions, { schema, name }: PlaceName, signal: AbortSignal): Promise<boolean> {
  const sql = `SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)} AND TABLE_TYPE = 'VIEW'`;
  if ((await (await source()).query(sql, signal)).rows.length === 0) return false;
  const isSame = (one: string | undefined, other: string) => one?.toLowerCase() === other.toLowerCase();
  return !(await pending.list(signal)).some(
    (later) => isSame(statementSchema(later), schema) || statementTables(later).some((table) => isSame(table.name, name)),
  );
}
