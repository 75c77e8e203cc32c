/** Another task can write to the same target table. Where routes extract a value, its rows tell. */
import { type Connection, quoteIdentifier } from "@skein/mysql";
import type { Route } from "../filter/core/router.ts";
import { hasRows } from "../live/servers.ts";
import { tableName } from "../shard/core/group.ts";
import { bytesOf, textLiteral } from "../target/core/meta-tables.ts";
import { isMissingColumn } from "../target/target-errors.ts";

/** Whether the common target of these routes has rows that none of them has filled. `target` is in "bytes" mode. */
export async function hasOtherExtracts(target: Pick<Connection, "query">, routes: readonly Route[], signal: AbortSignal): Promise<boolean> {
  const extracting = routes.filter(({ extracted }) => extracted.length > 0);
  const [first] = extracting;
  if (first === undefined) return false;
  const own = extracting.map(({ extracted }) =>
    extracted.map(({ column, value }) => `${bytesOf(quoteIdentifier(column))} <=> ${textLiteral(value)}`).join(" AND "),
  );
  try {
    return await hasRows(target, `${bytesOf(tableName(first))} WHERE NOT (${[...new Set(own)].join(" OR ")})`, signal);
  } catch (error) {
    if (isMissingColumn(error)) return false;
    throw error;
  }
}
