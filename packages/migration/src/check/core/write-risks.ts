/** Parts of a definition that arrive as they are, but may treat the application's own writes differently after it switches over. */
import type { CodedError } from "@skein/base";
import {
  type ColumnDefinition,
  comparedParts,
  findColumn,
  hasCoarseSortKey,
  type IndexDefinition,
  isTextOrBytesType,
  isUnique,
  overlongParts,
  quoteTable,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { jsonCheckedColumn } from "../../target/core/shown-table.ts";
import { computed, dependsOnServer, isExpression, losesPadding, mentions, quotedText } from "./dependencies.ts";

/** MariaDB 11 takes other Unix times than the other servers. */
const hasOwnRange = /\bfrom_unixtime\(/i;

/** For a target of another family, or TiDB. Before it has the table, `target` is the source's. */
export function writeRisks(source: TableDefinition, target: TableDefinition): CodedError[] {
  const differs = (expression: string, type?: ColumnDefinition["type"]) =>
    dependsOnServer(computed(expression, type), source) || hasOwnRange.test(expression.replaceAll(quotedText, ""));
  // The families fill in the computed values of a row in different orders.
  const filled = source.columns.filter(
    ({ generated, defaultSql = "" }) => generated !== undefined || /^[(`]|^\w+\(|^current_/i.test(defaultSql),
  );
  const readsComputed = (expression: string) => filled.some(({ name }) => mentions(expression, name));
  const parts = source.columns.flatMap(({ name, type, check, defaultSql = "NULL" }) => {
    const there = findColumn(target.columns, name);
    if (there === undefined) return [];
    // MariaDB gives the current time the column's precision.
    const isOtherNow = defaultSql === "(now())" && (type.decimals ?? 0) > 0;
    const isOtherDefault =
      hasSpareFraction(defaultSql, type) ||
      (isExpression(defaultSql) && (isOtherNow || readsComputed(defaultSql) || differs(defaultSql, type)));
    const standsForJson = jsonCheckedColumn(check ?? "") === name;
    return [
      ...(typeFacts[type.name].textForm === undefined ? [] : [`${name} is text, not ${type.name.toUpperCase()}`]),
      ...(standsForJson && there.type.name !== "json" ? [`${name} is text, which JSON_OBJECT() quotes`] : []),
      ...(typeFacts[type.name].family === "geometry" && type.srid !== 0
        ? [`only MySQL puts latitude first if a value of ${name} has an SRID`]
        : []),
      ...(isOtherDefault ? [`the default of ${name} may give other values`] : []),
      ...(check !== undefined && !standsForJson && differs(check) ? [`the check of ${name} may accept other rows`] : []),
    ];
  });
  for (const { name, expression, enforced } of source.checks)
    if (enforced && differs(expression)) parts.push(`check ${name} may accept other rows`);
  for (const key of source.indexes.filter(isUnique)) {
    if (key.parts.some(({ column }) => losesPadding(column ?? "", source, target)))
      parts.push(`key ${key.name} no longer ignores trailing spaces`);
    if (comparedParts(key, source).some(({ prefixLength }, at) => prefixLength !== key.parts[at]?.prefixLength))
      parts.push(`key ${key.name} compares only its prefix, while MariaDB's hash takes more`);
    parts.push(...hashLimits(key, source));
  }
  return parts.length === 0 ? [] : [dmErrors.writesMayDiffer([quoteTable(source.schema, source.name), parts.join("; ")])];
}

/** Where MySQL's stand-in for MariaDB's hash falls short. */
function hashLimits(key: IndexDefinition, table: TableDefinition): string[] {
  return overlongParts(key, table).flatMap(({ part: { column, prefixLength }, column: { type } }) => {
    if (hasCoarseSortKey(type.collation ?? "")) return [`key ${key.name} no longer ignores letter case in ${column}`];
    // A sort key is up to some tens of times as long as its text, and must fit into a packet.
    const isLong = prefixLength === undefined && typeFacts[type.name].family === "text" && (typeFacts[type.name].bytesMax ?? 0) > 2 ** 20;
    return isLong ? [`key ${key.name} fails if ${column} has a few megabytes, unless max_allowed_packet is raised`] : [];
  });
}

/** MySQL rounds the fractional seconds that the column does not hold, and MariaDB truncates them. */
function hasSpareFraction(defaultSql: string, { name, decimals = 0 }: ColumnDefinition["type"]): boolean {
  const [, precision, fraction = ""] = /(?:now|time|timestamp)\((\d)\)|:\d\d\.(\d*[1-9])/i.exec(defaultSql) ?? [];
  return !isTextOrBytesType(name) && typeFacts[name].family !== "members" && Number(precision ?? fraction.length) > decimals;
}
