/** Generated columns that the target may compute differently. */
import type { CodedError } from "@skein/base";
import {
  type ColumnDefinition,
  type Connection,
  findColumn,
  quoteIdentifier,
  quoteTable,
  readsBytes,
  type TableDefinition,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { type Computed, conversionsOf } from "./conversions.ts";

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
  if (differs || mapsCaseDifferently(column, source, target, isTiDB, isOtherFamily)) risks.push(dmErrors.familyDependentColumn([name]));
  if ((isOtherFamily || isTiDB) && dependsOnCharset(column)) risks.push(dmErrors.charsetDependentColumn([name]));
  return risks;
}

/** An index on an expression stores what the writing session computes, so a reader with other settings misses rows. */
export function sessionRisks(source: TableDefinition, { columns, indexes, checks }: TableDefinition): CodedError[] {
  const table = quoteTable(source.schema, source.name);
  const conditions = [
    ...checks.filter(({ enforced }) => enforced).map(({ name, expression }) => ({ part: `check ${name}`, expression })),
    ...columns.flatMap(({ name, check }) => (check === undefined ? [] : { part: `the check of ${name}`, expression: check })),
  ];
  const keys = indexes.flatMap(({ name, parts }) =>
    parts.flatMap(({ expression }) => (expression === undefined ? [] : { part: `index ${name}`, expression })),
  );
  return [...keys, ...conditions].flatMap(({ part, expression }, at) => {
    const column = computed(expression);
    const isKey = at < keys.length;
    const usesZone = dependsOnZone(column, columns) && (isKey || readsLocalTime(expression, columns));
    const settings = [...(usesZone ? ["the time zone"] : []), ...(isKey ? settingsOf(column, columns) : [])];
    return settings.length === 0 ? [] : dmErrors.sessionDependentPart([`${part} of ${table}`, settings.join(", ")]);
  });
}

export function computed(expression: string, type?: Computed["type"]): Computed {
  return { type, generated: { expression, stored: true } };
}

const dateLiteral = /'\d{4}-\d/;

/** Comparing TIMESTAMPs with each other, or with NULL, gives the same in any zone. */
function readsLocalTime(expression: string, columns: readonly ColumnDefinition[]): boolean {
  const isLocal = ({ name, type }: ColumnDefinition) => /^(?:date|time|datetime)$/.test(type.name) && mentions(expression, name);
  return dateLiteral.test(expression) || /\w\(/.test(expression) || columns.some(isLocal);
}

function isPortable(column: Computed, columns: readonly ColumnDefinition[]): boolean {
  return !dependsOnFamily(column.generated?.expression) && conversionsOf(column, columns).arePortable && !losesFractions(column, columns);
}

/** Whether another kind of server may compute this column of the source differently, even with the same settings. */
export function dependsOnServer(column: Computed, source: TableDefinition): boolean {
  return !isPortable(column, source.columns) || comparesPadded(column, source) || dependsOnCharset(column);
}

/** MariaDB 11 has other default collations for Unicode, and another range for FROM_UNIXTIME(). */
const changedInMariadb = / (?:using|charset) (?:utf|ucs)\w+\)|\bfrom_unixtime\(/;

/** Whether every server and session computes the same from equal inputs. A cast gives text the collation of the defining session. */
export function isReproducible(column: Computed, columns: readonly ColumnDefinition[]): boolean {
  if (dependsOnZone(column, columns) || settingsOf(column, columns).length > 0 || dependsOnCharset(column)) return false;
  return isPortable(column, columns) && !/\b(?:as\s+char|using)\b/i.test(column.generated?.expression ?? "");
}

/** Between two series of one family. `existing` is null if the target has no such table yet. */
export function versionRisks(
  source: TableDefinition,
  existing: TableDefinition | null,
  from: Pick<Connection, "flavor" | "serverVersion">,
  to: Pick<Connection, "flavor" | "serverVersion" | "isTiDB">,
): CodedError[] {
  const [own, other] = [from, to].map(({ serverVersion }) => serverVersion.split(".", 2).join("."));
  if (from.flavor !== to.flavor || to.isTiDB || own === other) return [];
  const { columns, checks } = existing ?? source;
  const dividing = checks
    .filter(({ expression }) => from.flavor === "mysql" && expression.replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'/g, "").includes("/"))
    .map(({ name }) => dmErrors.writesMayDiffer([quoteTable(source.schema, source.name), `check ${name} may accept other rows`]));
  return columns
    .filter((column) =>
      from.flavor === "mysql" ? conversionsOf(column, columns).dependsOnVersion : changedInMariadb.test(column.generated?.expression ?? ""),
    )
    .map(({ name }) => dmErrors.familyDependentColumn([`${quoteTable(source.schema, source.name)}.${quoteIdentifier(name)}`]))
    .concat(dividing);
}

/** Whether MySQL and MariaDB may compute different values from an expression. */
export function dependsOnFamily(expression = ""): boolean {
  // Quoted text calls nothing, and empty documents are the same everywhere.
  const code = expression.replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'|\bjson_(?:array|object)\(\)/gi, "");
  return (
    /\b(?:json|regexp|st)_\w+\s*\(|->|\/|\s(?:regexp|rlike)\s/i.test(code) ||
    /\b(?:[lr]pad|greatest|least|time_to_sec|sec_to_time|timediff|from_days)\s*\(|\sas\s+(?:time|datetime|signed|unsigned)\b/i.test(code)
  );
}

/**
 * MySQL keeps the charset that the defining session gave to literals. MariaDB does not, so a function of
 * their bytes, or a comparison that no column's collation decides, can have another result.
 */
function dependsOnCharset({ generated }: Computed): boolean {
  const expression = generated?.expression ?? "";
  const literals = (expression.match(/`[^`]*`|'(?:[^'\\]|\\.)*'/g) ?? []).filter((text) => text.startsWith("'"));
  const code = expression.replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'/g, (text) => text.charAt(0));
  if (/\b(?:charset|collation|weight_string)\(|'\s*(?:[<=>]+|like)\s*(?:_\w+)?'/i.test(code)) return true;
  return readsBytes(code) && literals.some((text) => /[^\0-~]/.test(text));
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
  if (!/\b(?:upper|lower|[ul]case)\s*\(/i.test(expression.replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'/g, ""))) return false;
  const rulesOf = (collation: string) => /0900|uca1400|520|turkish/.exec(collation)?.[0];
  return source.columns.some(({ name, type: { collation: own } }) => {
    if (typeof own !== "string" || /^(?:ascii|binary)/.test(own) || !mentions(expression, name)) return false;
    if (isTiDB) return isOtherFamily || rulesOf(own) !== "0900";
    // MySQL has NO PAD only in its newest collations.
    if (isOtherFamily && /0900|uca1400|^utf8mb4_.*nopad/.test(own)) return true;
    return rulesOf(own) !== rulesOf(target.columns.find((column) => column.name === name)?.type.collation ?? own);
  });
}

/** MariaDB's newest collations ignore trailing spaces, and the nearest ones of MySQL do not. */
const paddedUca = /^utf8mb4_uca1400_(?!.*nopad)/;

export function losesPadding(column: string, source: TableDefinition, target: TableDefinition): boolean {
  const [own, other] = [source, target].map(({ columns }) => findColumn(columns, column)?.type.collation);
  return paddedUca.test(own ?? "") && /_(?:uca1400|0900)_/.test(other ?? "");
}

function comparesPadded({ generated }: Computed, { columns }: TableDefinition): boolean {
  const expression = generated?.expression ?? "";
  if (!/[<=>]|\b(?:in|case|between|nullif)\b/i.test(expression)) return false;
  return columns.some(({ name, type }) => paddedUca.test(type.collation ?? "") && mentions(expression, name));
}

/** MySQL rounds the fractional seconds that do not fit, and MariaDB truncates them. */
function losesFractions({ type, generated }: Computed, columns: readonly ColumnDefinition[]): boolean {
  if (generated === undefined || type?.name.includes("time") !== true) return false;
  return columns.some((input) => mentions(generated.expression, input.name) && (input.type.decimals ?? 0) > (type.decimals ?? 0));
}

/** Servers print names in quotes, but a tracked statement has them as they were written. */
export function mentions(expression: string, column: string): boolean {
  const words = expression.toLowerCase().match(/'(?:[^'\\]|\\.)*'|`(?:[^`]|``)*`|[\p{L}\p{N}_$]+\(?/gu) ?? [];
  return words.some((word) => word === column.toLowerCase() || word === quoteIdentifier(column.toLowerCase()));
}

/** A virtual column without an index is computed by the session that reads it. */
function isPersisted({ name, generated }: ColumnDefinition, { indexes }: TableDefinition): boolean {
  return generated?.stored === true || indexes.some(({ parts }) => parts.some(({ column }) => column === name));
}

function dependsOnZone(column: Computed, columns: readonly ColumnDefinition[]): boolean {
  const expression = column.generated?.expression.toLowerCase();
  if (expression === undefined) return false;
  if (/\b(?:from_unixtime|unix_timestamp)\(/.test(expression) || column.type?.name === "timestamp") return true;
  const others = columns.filter((other) => other !== column);
  const reading = expression.replaceAll(/`(?:[^`]|``)+`( is (?:not )?null\b)?/g, (name, test?: string) =>
    test === undefined ? name : "0",
  );
  return others
    .filter(({ name }) => mentions(reading, name))
    .some((input) => input.type.name === "timestamp" || dependsOnZone(input, others));
}

/** What makes an expression depend on each setting. The binlog records none of them with rows. */
const settingUses: Readonly<Record<string, RegExp>> = {
  div_precision_increment: /\//,
  default_week_format: /\bweek\((?![^(),]*,)/,
  lc_time_names: /\b(?:monthname|dayname)\(|%name/,
  block_encryption_mode: /\baes_(?:en|de)crypt\(/,
};

function settingsOf(column: Computed, columns: readonly ColumnDefinition[]): string[] {
  const inputs = new Set([column]);
  let code = "";
  for (const { generated } of inputs) {
    if (generated === undefined) continue;
    const { expression } = generated;
    for (const other of columns) if (mentions(expression, other.name)) inputs.add(other);
    // Of quoted text, only a date format with the name of a month or day matters.
    const formatsDates = /\b(?:date_format|from_unixtime)\(/i.test(expression);
    code += ` ${expression.replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'/g, (text) => (formatsDates && /%[MWab]/.test(text) ? "%name" : ""))}`;
  }
  const settings = Object.entries(settingUses)
    .filter(([, use]) => use.test(code.toLowerCase()))
    .map(([setting]) => setting);
  const parsesDates = [...inputs].some((input) => conversionsOf(input, columns).parsesDates);
  return parsesDates ? [...settings, "what sql_mode makes of an invalid date"] : settings;
}
