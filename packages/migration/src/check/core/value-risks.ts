/** Table structures whose data may differ in the target without any statement failing. */
import type { CodedError } from "@skein/base";
import {
  type ColumnDefinition,
  hasHiddenPeriod,
  ignoresForeignKeys,
  isRowEnd,
  quoteIdentifier,
  quoteTable,
  type TableDefinition,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { isCascading } from "../../sync/core/foreign-key-roles.ts";
import { conversionsOf } from "./conversions.ts";

/** Whether MySQL and MariaDB may compute different values from an expression. */
export function dependsOnFamily(expression = ""): boolean {
  // Quoted text calls nothing, and empty documents are the same everywhere.
  const code = expression.replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'|\bjson_(?:array|object)\(\)/gi, "");
  return (
    /\b(?:json|regexp|st)_\w+\s*\(|->|\/|\s(?:regexp|rlike)\s/i.test(code) ||
    /\b(?:[lr]pad|greatest|least|time_to_sec|sec_to_time|timediff|from_days)\s*\(|\sas\s+(?:time|datetime|signed|unsigned)\b/i.test(code)
  );
}

/** `existing` is null if the target has no such table yet. */
export function valueRisks(
  source: TableDefinition,
  existing: TableDefinition | null,
  isTiDB: boolean,
  isOtherFamily = false,
): CodedError[] {
  const table = quoteTable(source.schema, source.name);
  const target = existing ?? source;
  const risks = target.columns.flatMap((column) => columnRisks(column, source, existing, isTiDB, isOtherFamily));
  if (hasHiddenPeriod(source) || source.columns.some(isRowEnd)) risks.push(dmErrors.historyNotMigrated([table]));
  if (!isTiDB && /^(?:memory|heap)$/i.test(target.engine ?? "")) risks.push(dmErrors.memoryTable([table]));
  return risks;
}

/** The part of `valueRisks` that is about this column of the target. */
export function columnRisks(
  column: ColumnDefinition,
  source: TableDefinition,
  existing: TableDefinition | null,
  isTiDB: boolean,
  isOtherFamily: boolean,
): CodedError[] {
  const target = existing ?? source;
  const risks: CodedError[] = [];
  const name = `${quoteTable(source.schema, source.name)}.${quoteIdentifier(column.name)}`;
  if (isPersisted(column, target) && dependsOnZone(column, target.columns)) risks.push(dmErrors.zoneDependentColumn([name]));
  if (isPersisted(column, target)) {
    const settings = settingsOf(column, target.columns);
    if (settings.length > 0) risks.push(dmErrors.settingDependentColumn([name, settings.join(", ")]));
  }
  const isUnportable =
    dependsOnFamily(column.generated?.expression) ||
    !conversionsOf(column, target.columns).arePortable ||
    losesFractions(column, target.columns);
  const differs = isTiDB ? isUnportable || printsChoice(column) : isOtherFamily && (isUnportable || comparesPadded(column, source));
  if (differs || mapsCaseDifferently(column, source, target, isTiDB, isOtherFamily)) risks.push(dmErrors.familyDependentColumn([name]));
  if ((isOtherFamily || isTiDB) && dependsOnCharset(column)) risks.push(dmErrors.charsetDependentColumn([name]));
  if (isOtherFamily && !isTiDB && cascadesWithoutPadding(column, source, target)) risks.push(dmErrors.unpaddedCascade([name]));
  const own = source.columns.find((each) => each.name === column.name)?.type.collation;
  const other = column.type.collation;
  if (isTiDB && own != null && other != null && own !== other.replace(/^utf8_/, "utf8mb3_") && isCascaded(column, target))
    risks.push(dmErrors.otherCollation([name, own, other]));
  if (existing === null && mayHideEmoji(column)) risks.push(dmErrors.unprintableMember([name]));
  if (column.autoIncrement === true && counterMayLag(column, target, isTiDB)) risks.push(dmErrors.counterMayLag([name]));
  return risks;
}

/** Replication writes a member by its number, and cannot tell whether the target's `?` stands for the source's emoji. */
export function memberRisks({ schema, name }: TableDefinition, existing: TableDefinition): CodedError[] {
  return existing.columns
    .filter((column) => mayHideEmoji({ ...column, defaultSql: "" }))
    .map((column) => dmErrors.unprintableMember([`${quoteTable(schema, name)}.${quoteIdentifier(column.name)}`]));
}

/** For a task with MySQL on either side, which reads such values anew in the charset of each session that opens the table. */
export function partitionRisks(source: TableDefinition, existing: TableDefinition | null): CodedError[] {
  const { partitioning = "", columns } = existing ?? source;
  const listed = /^\s*(?:RANGE|LIST)\s+COLUMNS\s*\(([^)]*)\)(.*)/is.exec(partitioning);
  const [, names = "", values = ""] = listed ?? [];
  const hasOtherCharset = columns.some(({ name, type }) => mentions(names, name) && !/^(?:utf8|binary)/.test(type.charset ?? "binary"));
  const literals = values.match(/`[^`]*`|COMMENT = '(?:[^'\\]|\\.)*'|'(?:[^'\\]|\\.)*'/g) ?? [];
  const isMisread = hasOtherCharset && literals.some((text) => text.startsWith("'") && /[^\0-~]/.test(text));
  return isMisread ? [dmErrors.misreadPartitions([quoteTable(source.schema, source.name)])] : [];
}

/** For a source that does not log cascades. */
export function cascadeRisks(source: TableDefinition, isMigrated: (schema: string, table: string) => boolean): CodedError[] {
  return (ignoresForeignKeys(source) ? [] : source.foreignKeys).flatMap(({ referencedSchema, referencedTable, onDelete, onUpdate }) => {
    const schema = referencedSchema ?? source.schema;
    if (!isCascading([onDelete, onUpdate]) || isMigrated(schema, referencedTable)) return [];
    return dmErrors.unfollowedCascade([quoteTable(source.schema, source.name), quoteTable(schema, referencedTable)]);
  });
}

/** For servers that both have a JSON type, but can exchange documents only as text. */
export function jsonRisks({ schema, name, columns }: TableDefinition, existing: TableDefinition | null): CodedError[] {
  return (existing?.columns ?? columns)
    .filter(({ type }) => type.name === "json")
    .map((column) => dmErrors.jsonTypesLost([`${quoteTable(schema, name)}.${quoteIdentifier(column.name)}`]));
}

/**
 * MySQL keeps the charset that the defining session gave to literals. MariaDB does not, so a function of
 * their bytes, or a comparison that no column's collation decides, can have another result.
 */
function dependsOnCharset({ generated }: ColumnDefinition): boolean {
  const expression = generated?.expression ?? "";
  const literals = (expression.match(/`[^`]*`|'(?:[^'\\]|\\.)*'/g) ?? []).filter((text) => text.startsWith("'"));
  const code = expression.replaceAll(/`[^`]*`|'(?:[^'\\]|\\.)*'/g, (text) => text.charAt(0));
  if (/\b(?:charset|collation|weight_string)\(|'\s*(?:[<=>]+|like)\s*(?:_\w+)?'/i.test(code)) return true;
  const readsBytes = /\b(?:hex|(?:octet_|bit_)?length|md5|sha[12]?|crc32|ord|ascii|to_base64|compress|aes_encrypt)\(|\bbinary\b/i.test(
    code,
  );
  return readsBytes && literals.some((text) => /[^\0-~]/.test(text));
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

function comparesPadded({ generated }: ColumnDefinition, { columns }: TableDefinition): boolean {
  const expression = generated?.expression ?? "";
  if (!/[<=>]|\b(?:in|case|between|nullif)\b/i.test(expression)) return false;
  return columns.some(({ name, type }) => paddedUca.test(type.collation ?? "") && mentions(expression, name));
}

function cascadesWithoutPadding(column: ColumnDefinition, source: TableDefinition, target: TableDefinition): boolean {
  const own = source.columns.find(({ name }) => name === column.name)?.type.collation ?? "";
  if (!paddedUca.test(own) || !/_(?:uca1400|0900)_/.test(column.type.collation ?? "")) return false;
  return isCascaded(column, target);
}

function isCascaded({ name }: ColumnDefinition, { foreignKeys }: TableDefinition): boolean {
  return foreignKeys.some(({ columns, onDelete, onUpdate }) => columns.includes(name) && isCascading([onDelete, onUpdate]));
}

/** MySQL rounds the fractional seconds that do not fit, and MariaDB truncates them. */
function losesFractions({ type, generated }: ColumnDefinition, columns: readonly ColumnDefinition[]): boolean {
  if (generated === undefined || !type.name.includes("time")) return false;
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

function dependsOnZone(column: ColumnDefinition, columns: readonly ColumnDefinition[]): boolean {
  const expression = column.generated?.expression.toLowerCase();
  if (expression === undefined) return false;
  if (/\b(?:from_unixtime|unix_timestamp)\(/.test(expression) || column.type.name === "timestamp") return true;
  const others = columns.filter((other) => other !== column);
  return others
    .filter(({ name }) => mentions(expression, name))
    .some((input) => input.type.name === "timestamp" || dependsOnZone(input, others));
}

/** What makes an expression depend on each setting. The binlog records none of them with rows. */
const settingUses: Readonly<Record<string, RegExp>> = {
  div_precision_increment: /\//,
  default_week_format: /\bweek\((?![^(),]*,)/,
  lc_time_names: /\b(?:monthname|dayname)\(|%name/,
  block_encryption_mode: /\baes_(?:en|de)crypt\(/,
};

function settingsOf(column: ColumnDefinition, columns: readonly ColumnDefinition[]): string[] {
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

/** Servers print definitions in three-byte UTF-8, with `?` for any other character. */
function mayHideEmoji({ type, defaultSql = "" }: ColumnDefinition): boolean {
  return (
    /^(?:utf8mb4|utf16|utf32|gb18030)/.test(type.charset ?? "") && [defaultSql, ...(type.members ?? [])].some((text) => text.includes("?"))
  );
}

function counterMayLag({ name }: ColumnDefinition, { engine, indexes }: TableDefinition, isTiDB: boolean): boolean {
  if (!isTiDB && engine?.toLowerCase() === "innodb") return false;
  return indexes.some(({ kind, parts }) => (kind === "primary" || kind === "unique") && parts.every(({ column }) => column !== name));
}
