/** SQL on TIMESTAMP columns that means the same in every session's time zone. */
import type { ByteString } from "@skein/mysql";

/** The column as a session in UTC shows it. CONVERT_TZ could not tell the two readings of a repeated hour apart. */
export function utcValue(column: ByteString): ByteString {
  return `IF(UNIX_TIMESTAMP(${column}) > 0, TIMESTAMP'1970-01-01 00:00:00' + INTERVAL UNIX_TIMESTAMP(${column}) SECOND, ${column})`;
}

export type Comparison = ">" | "=" | "<" | "<=";

/** Compares with a literal in UTC. A coarse range in local time comes first, so that an index still serves. */
export function utcComparison(column: ByteString, operator: Comparison, literal: ByteString): ByteString {
  const exact = `${utcValue(column)} ${operator} ${literal}`;
  if (literal.includes("'0000-")) return exact;
  const local = `CONVERT_TZ(${literal}, '+00:00', @@time_zone)`;
  const from = operator === ">" || operator === "=" ? [`${column} >= ${local} - INTERVAL 2 HOUR`] : [];
  const until = operator === ">" ? [] : [`${column} <= ${local} + INTERVAL 2 HOUR`];
  return [...from, ...until, exact].join(" AND ");
}
