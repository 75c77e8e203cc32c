/** CONVERT_TZ() gives NULL for a zone that the server does not know, and a fresh server knows none by name. */
import type { CodedError } from "@skein/base";
import { type Connection, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { zoneOffset } from "../expression/core/local-time.ts";
import { knowsZone } from "../live/servers.ts";

/** Stands for the zones that a column names. */
const anyZone = "Europe/Berlin";

/** `table` is the target's, or the one that it will get. */
export async function unknownZoneRisks(
  target: Pick<Connection, "query">,
  { schema, name, columns, checks, indexes }: TableDefinition,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const expressions = [
    ...columns.map(({ generated, defaultSql }) => generated?.expression ?? defaultSql),
    ...[...checks, ...indexes.flatMap(({ parts }) => parts)].map(({ expression }) => expression),
  ];
  for (const zone of new Set(expressions.flatMap((expression) => zonesIn(expression ?? ""))))
    if (!(await knowsZone(target, zone, signal))) return [dmErrors.zoneNotInTarget([quoteTable(schema, name), zone])];
  return [];
}

function zonesIn(expression: string): string[] {
  if (!/\bconvert_tz\s*\(/i.test(expression)) return [];
  const literals = [...expression.matchAll(/'([\w+:/-]+)'/g)].map(([, text = ""]) => text);
  const zones = literals.filter((text) => text === "SYSTEM" || zoneOffset(text, 0) !== null);
  return zones.length < 2 ? [...zones, anyZone] : zones;
}
