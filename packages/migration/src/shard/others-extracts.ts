/** Another task can write to the same target table. Where routes extract a value, its rows tell. */
import { type Connection, quoteIdentifier } from "@skein/mysql";
import type { Route } from "../filter/core/router.ts";
import { hasRows } from "../live/servers.ts";
import { bytesOf, textLiteral } from "../target/core/meta-tables.ts";
import { refusalIn } from "../target/target-errors.ts";
import { tableName } from "./core/group.ts";

const unknownColumn = 1054;

/** Whether the route's target has rows that it has not filled. `target` is in "bytes" mode. */
export async function hasOtherExtracts(target: Pick<Connection, "query">, route: Route, signal: AbortSignal): Promise<boolean> {
  const own = route.extracted.map(({ column, value }) => `${bytesOf(quoteIdentifier(column))} <=> ${textLiteral(value)}`);
  if (own.length === 0) return false;
  try {
    return await hasRows(target, `${bytesOf(tableName(route))} WHERE NOT (${own.join(" AND ")})`, signal);
  } catch (error) {
    if (refusalIn(error)?.errno === unknownColumn) return false;
    throw error;
  }
}
