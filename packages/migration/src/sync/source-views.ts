/** Views are not migrated, so only the source can tell that one has a name. */

import { quoteText, statementSchema, statementTables } from "@skein/mysql";
import { mentions } from "../check/core/dependencies.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

/** At the statement at hand. A view that has taken a table's place since does not count, and one that was dropped since does. */
export async function isView({ source, pending }: DdlHandlerOptions, { schema, name }: PlaceName, signal: AbortSignal): Promise<boolean> {
  const sql = `SELECT TABLE_TYPE FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)}`;
  const type = (await (await source()).query(sql, signal)).rows[0]?.[0];
  if (type !== undefined && type !== "VIEW") return false;
  const later = await pending.list(signal);
  const isSame = (one: string | undefined, other: string) => one?.toLowerCase() === other.toLowerCase();
  if (later.some((each) => isSame(statementSchema(each), schema) || statementTables(each).some((table) => isSame(table.name, name))))
    return false;
  return type === "VIEW" || later.some((each) => each.kind === "other" && each.what === "drop view" && mentions(each.text, name));
}
