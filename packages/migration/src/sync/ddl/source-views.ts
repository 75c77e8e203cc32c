/** Views are not migrated, so only the source can tell that one has a name. */

import { quoteText, statementSchema, statementTables, type TableName } from "@skein/mysql";
import { mentions } from "../../check/core/dependencies.ts";
import type { PlaceName } from "./core/written-statement.ts";
import type { DdlHandlerOptions } from "./ddl-options.ts";

const isSame = (one: string | undefined, other: string) => one?.toLowerCase() === other.toLowerCase();
const isAt = ({ schema, name }: TableName, place: PlaceName) => isSame(name, place.name) && isSame(schema, place.schema);

/** At the statement at hand. A view that has taken a table's place since does not count, and one that was dropped or renamed since does. */
export async function isView({ source, pending }: DdlHandlerOptions, place: PlaceName, signal: AbortSignal): Promise<boolean> {
  const typeOf = async ({ schema, name }: PlaceName) => {
    const sql = `SELECT TABLE_TYPE FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${quoteText(schema)} AND TABLE_NAME = ${quoteText(name)}`;
    return (await (await source()).query(sql, signal)).rows[0]?.[0];
  };
  const typeBefore = await typeOf(place);
  if (typeBefore !== undefined && typeBefore !== "VIEW") return false;
  let [now, isDropped] = [place, false];
  for (const each of await pending.list(signal)) {
    if (each.kind === "renameTables") {
      for (const { from, to } of each.pairs)
        if (isAt(to, now)) return false;
        else if (isAt(from, now)) now = { schema: to.schema ?? now.schema, name: to.name };
    } else if (isSame(statementSchema(each), now.schema) || statementTables(each).some((table) => isAt(table, now))) return false;
    else isDropped ||= each.kind === "other" && each.what === "drop view" && mentions(each.text, now.name);
  }
  const type = now === place ? typeBefore : await typeOf(now);
  return type === "VIEW" || (type === undefined && isDropped);
}
