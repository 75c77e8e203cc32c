/** Generated columns that the target may compute differently. */
import type { CodedError } from "@skein/base";
import { type ColumnDefinition, type Connection, findColumn, quoteIdentifier, quoteTable, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { seriesOf } from "../../target/core/series.ts";
import { type Computed, conversionsOf } from "./conversions.ts";
import {
  comparesPadded,
  computed,
  dateLiteral,
  dependsOnCharset,
  dependsOnZone,
  inputsOf,
  isExpression,
  isPortable,
  mentions,
  quotedText,
  settingsOf,
} from "./dependencies.ts";

/** These end in 2038, 2106 or 3001, depending on the server. */
function computesUnixTime(column: Computed): boolean {
  const isTimestamp = column.type?.name === "timestamp" && /\binterval\b/i.test(codeOf(column));
  return isTimestamp || /\bfrom_unixtime\(|\bunix_timestamp\((?!\))/.test(codeOf(column));
}

/** `column` is the target's. */
export function generatedRisks(
  column: ColumnDefinition,
  source: TableDefinition,
  target: TableDefinition,
  isTiDB: boolean,
  isOtherFamily: boolean,
): CodedError[] {
  if (column.generated === undefined) return [];
  const risks: CodedError[] = [];
  const name = `${quoteTable(source.schema, source.name)}.${quoteIdentifier(column.name)}`;
  // MariaDB 11 fixes the moment of a date that is compared with a TIMESTAMP when the table is defined.
  const isFixed = isPersisted(column, target) || dateLiteral.test(column.generated.expression);
  if (isFixed && dependsOnZone(column, target.columns)) risks.push(dmErrors.zoneDependentColumn([name]));
  if (isPersisted(column, target)) {
    const settings = settingsOf(column, target.columns);
    if (settings.length > 0) risks.push(dmErrors.settingDependentColumn([name, settings.join(", ")]));
  }
  const isUnportable = !isPortable(column, target.columns);
  const differs = isTiDB ? isUnportable || printsChoice(column) : isOtherFamily && (isUnportable || comparesPadded(column, source));
  // A persisted one has the warning about its zone.
  const hasOtherRange = (isOtherFamily || isTiDB) && !isPersisted(column, target) && computesUnixTime(column);
  if (differs || hasOtherRange || mapsCaseDifferently(column, source, target, isTiDB, isOtherFamily))
    risks.push(dmErrors.familyDependentColumn([name]));
  if ((isOtherFamily || isTiDB) && dependsOnCharset(column)) risks.push(dmErrors.charsetDependentColumn([name]));
  return risks;
}

/** MariaDB 11 has other default collations for Unicode, and another range for CONVERT_TZ(). */
const changedInMariadb = / (?:using|charset) (?:utf|ucs)\w+\)|\bconvert_tz\(/;

/** Between two series of one family. `existing` is null if the target has no such table yet. */
export function versionRisks(
  source: TableDefinition,
  existing: TableDefinition | null,
  from: Pick<Connection, "flavor" | "serverVersion">,
  to: Pick<Connection, "flavor" | "serverVersion" | "isTiDB">,
): CodedError[] {
  if (from.flavor !== to.flavor || to.isTiDB || seriesOf(from) === seriesOf(to)) return [];
  const { columns, checks } = existing ?? source;
  const table = quoteTable(source.schema, source.name);
  const hasChanged = (column: Computed) => {
    const { dependsOnVersion, comparesByDefault } = conversionsOf(column, columns);
    // MySQL 8.0 keeps more digits of a quotient than 9.7.
    if (from.flavor === "mysql") return dependsOnVersion || codeOf(column).includes("/");
    return comparesByDefault || changedInMariadb.test(codeOf(column)) || computesUnixTime(column);
  };
  const isOtherCheck = (expression: string) => hasChanged(computed(expression));
  const writes = [
    ...checks.filter(({ expression }) => isOtherCheck(expression)).map(({ name }) => `check ${name} may accept other rows`),
    ...columns.flatMap(({ name, type, check, defaultSql }) => [
      ...(check !== undefined && isOtherCheck(check) ? [`the check of ${name} may accept other rows`] : []),
      ...(isExpression(defaultSql) && hasChanged(computed(defaultSql, type)) ? [`the default of ${name} may give other values`] : []),
    ]),
  ];
  return [
    ...columns.filter(hasChanged).map(({ name }) => dmErrors.familyDependentColumn([`${table}.${quoteIdentifier(name)}`])),
    ...writes.map((part) => dmErrors.writesMayDiffer([table, part])),
  ];
}

/** Within MariaDB, which alone has this setting. Between families, regular expressions have a warning of their own. */
export function regexRisks(source: TableDefinition, existing: TableDefinition | null): CodedError[] {
  const target = existing ?? source;
  const matches = (column: Computed) => /\s(?:regexp|rlike)\s|\bregexp_\w+\(/i.test(codeOf(column));
  return target.columns
    .filter((column) => isPersisted(column, target) && [column, ...inputsOf(column, target.columns)].some(matches))
    .map(({ name }) =>
      dmErrors.settingDependentColumn([`${quoteTable(source.schema, source.name)}.${quoteIdentifier(name)}`, "default_regex_flags"]),
    );
}

const codeOf = ({ generated }: Computed): string => generated?.expression.replaceAll(quotedText, "") ?? "";

/** MariaDB 11 omits generated columns from the FULL images of updates. */
export function unloggedRisks(
  source: TableDefinition,
  existing: TableDefinition | null,
  from: Pick<Connection, "flavor" | "serverVersion">,
): CodedError[] {
  if (from.flavor !== "mariadb" || Number.parseInt(from.serverVersion, 10) < 11) return [];
  return (existing?.columns ?? [])
    .filter(({ name, generated }) => generated === undefined && findColumn(source.columns, name)?.generated !== undefined)
    .map(({ name }) => dmErrors.unloggedColumn([`${quoteTable(source.schema, source.name)}.${quoteIdentifier(name)}`]));
}

/** Skein's SQL server gives all branches their common type, which shows once a number or a date is stored as text. */
function printsChoice({ generated, type }: ColumnDefinition): boolean {
  return typeof type.charset === "string" && /\b(?:(?:if|ifnull|nullif|coalesce)\s*\(|case\b)/i.test(generated?.expression ?? "");
}

/**
 * A collation knows the letters of one version of Unicode. The newest ones have version 9 in MySQL and 14 in MariaDB, and Skein's SQL
 * server uses 9 for all.
 */
function mapsCaseDifferently(
  { generated }: ColumnDefinition,
  source: TableDefinition,
  target: TableDefinition,
  isTiDB: boolean,
  isOtherFamily: boolean,
): boolean {
  const expression = generated?.expression ?? "";
  if (!/\b(?:upper|lower|[ul]case)\s*\(/i.test(expression.replaceAll(quotedText, ""))) return false;
  const rulesOf = (collation: string) => /0900|uca1400|520|turkish/.exec(collation)?.[0];
  return source.columns.some(({ name, type: { collation: own } }) => {
    if (typeof own !== "string" || /^(?:ascii|binary)/.test(own) || !mentions(expression, name)) return false;
    if (isTiDB) return isOtherFamily || rulesOf(own) !== "0900";
    // MySQL has NO PAD only in its newest collations.
    if (isOtherFamily && /0900|uca1400|^utf8mb4_.*nopad/.test(own)) return true;
    return rulesOf(own) !== rulesOf(target.columns.find((column) => column.name === name)?.type.collation ?? own);
  });
}

/** A virtual column without an index is computed by the session that reads it. */
function isPersisted({ name, generated }: ColumnDefinition, { indexes }: TableDefinition): boolean {
  return generated?.stored === true || indexes.some(({ parts }) => parts.some(({ column }) => column === name));
}
