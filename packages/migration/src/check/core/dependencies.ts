/** What the value of an expression depends on: columns, the session's settings, and the kind of server. */
import {
  type ColumnDefinition,
  findColumn,
  isRowEnd,
  isRowStart,
  quoteIdentifier,
  readsBytes,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { type Computed, conversionsOf } from "./conversions.ts";
import { readsCurrentDate } from "./current-date.ts";

export function computed(expression: string, type?: Computed["type"]): Computed {
  return { type, generated: { expression, stored: true } };
}

/** The names and strings in a printed expression. */
export const quotedText = /`[^`]*`|'(?:[^'\\]|\\.)*'/g;
export const dateLiteral = /'\d{4}-\d/;

const plainDefault = /^\(?(?:NULL|[-+.\de]+|0x\w*|(?:_\w+ ?|[bx])?'(?:[^'\\]|''|\\.)*')\)?$|^current_timestamp(?:\(\d?\))?$/is;

/** Whether a default is more than a literal or the current time. */
export function isExpression(defaultSql: string | undefined): defaultSql is string {
  return defaultSql !== undefined && !plainDefault.test(defaultSql);
}

export function isPortable(column: Computed, columns: readonly ColumnDefinition[]): boolean {
  return !dependsOnFamily(column.generated?.expression) && conversionsOf(column, columns).arePortable && !losesFractions(column, columns);
}

/** Whether another kind of server may compute this column of the source differently, even with the same settings. */
export function dependsOnServer(column: Computed, source: TableDefinition): boolean {
  return !isPortable(column, source.columns) || comparesPadded(column, source) || dependsOnCharset(column);
}

/** Whether every server and session computes the same from equal inputs. A cast gives text the collation of the defining session. */
export function isReproducible(column: Computed, columns: readonly ColumnDefinition[]): boolean {
  if (dependsOnZone(column, columns) || settingsOf(column, columns).length > 0 || dependsOnCharset(column)) return false;
  return isPortable(column, columns) && !/\b(?:as\s+char|using)\b/i.test(column.generated?.expression ?? "");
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
export function dependsOnCharset({ generated }: Computed): boolean {
  const expression = generated?.expression ?? "";
  const literals = (expression.match(quotedText) ?? []).filter((text) => text.startsWith("'"));
  const code = expression.replaceAll(quotedText, (text) => text.charAt(0));
  if (/\b(?:charset|collation|weight_string)\(|'\s*(?:[<=>]+|like)\s*(?:_\w+)?'/i.test(code)) return true;
  return readsBytes(code) && literals.some((text) => /[^\0-~]/.test(text));
}

/** MariaDB's newest collations ignore trailing spaces, and the nearest ones of MySQL do not. */
const paddedUca = /^utf8mb4_uca1400_(?!.*nopad)/;

export function losesPadding(column: string, source: TableDefinition, target: TableDefinition): boolean {
  const [own, other] = [source, target].map(({ columns }) => findColumn(columns, column)?.type);
  // Members never end in a space.
  return own?.members === undefined && paddedUca.test(own?.collation ?? "") && /_(?:uca1400|0900)_/.test(other?.collation ?? "");
}

export function comparesPadded({ generated }: Computed, { columns }: TableDefinition): boolean {
  const expression = generated?.expression ?? "";
  if (!/[<=>]|\b(?:in|case|between|nullif)\b/i.test(expression)) return false;
  return columns.some(({ name, type }) => paddedUca.test(type.collation ?? "") && mentions(expression, name));
}

/** MySQL rounds the fractional seconds that do not fit, and MariaDB truncates them. */
function losesFractions({ type, generated }: Computed, columns: readonly ColumnDefinition[]): boolean {
  if (generated === undefined || type === undefined || !typeFacts[type.name].hasClock) return false;
  return columns.some((input) => mentions(generated.expression, input.name) && (input.type.decimals ?? 0) > (type.decimals ?? 0));
}

/** Servers print names in quotes, but a tracked statement has them as they were written. */
export function mentions(expression: string, column: string): boolean {
  const words = expression.toLowerCase().match(/'(?:[^'\\]|\\.)*'|`(?:[^`]|``)*`|[\p{L}\p{N}_$]+\(?/gu) ?? [];
  return words.some((word) => word === column.toLowerCase() || word === quoteIdentifier(column.toLowerCase()));
}

export function dependsOnZone(column: Computed, columns: readonly ColumnDefinition[]): boolean {
  const expression = column.generated?.expression.toLowerCase();
  if (expression === undefined) return false;
  if (/\b(?:from_unixtime|unix_timestamp)\(|\bconvert_tz\(.*'system\\?'/s.test(expression) || column.type?.name === "timestamp")
    return true;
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
  default_week_format: /\bweek\((?![^(),]*,)|\bextract\(week\b/,
  lc_time_names: /\b(?:monthname|dayname)\(|%name/,
  block_encryption_mode: /\baes_(?:en|de)crypt\(/,
};

/** The columns that it reads, directly or through other generated columns. */
export function inputsOf(column: Computed, columns: readonly ColumnDefinition[]): ColumnDefinition[] {
  const readBy = ({ generated }: Computed) =>
    generated === undefined ? [] : columns.filter(({ name }) => mentions(generated.expression, name));
  const inputs = new Set(readBy(column));
  for (const input of inputs) for (const other of readBy(input)) inputs.add(other);
  return [...inputs];
}

/** As MariaDB prints them. It allows them in virtual columns without an index. */
const volatileCall =
  /@|\bunix_timestamp\(\)|\b(?:cur(?:date|time|rent_\w+)|utc_\w+|sysdate|rand(?:om_bytes)?|uuid(?:_v\d|_short)?|sys_guid|(?:session_)?user|database|version|connection_id|encrypt)\(/i;

/** Whether it may have another value each time that it is read, or on each server. */
export function isVolatile(column: ColumnDefinition, columns: readonly ColumnDefinition[]): boolean {
  return [column, ...inputsOf(column, columns)].some(
    (input) => isRowStart(input) || isRowEnd(input) || volatileCall.test(input.generated?.expression.replaceAll(quotedText, "") ?? ""),
  );
}

export function settingsOf(column: Computed, columns: readonly ColumnDefinition[]): string[] {
  const inputs = [column, ...inputsOf(column, columns)];
  const conversions = inputs.map((input) => conversionsOf(input, columns));
  let code = conversions.some(({ computesFormat }) => computesFormat) ? "%name" : "";
  for (const { generated } of inputs) {
    if (generated === undefined) continue;
    const { expression } = generated;
    // Of quoted text, only a date format with the name of a month or day matters.
    const formatsDates = /\b(?:date_format|from_unixtime)\(/i.test(expression);
    code += ` ${expression.replaceAll(quotedText, (text) => (formatsDates && /%[MWab]/.test(text) ? "%name" : ""))}`;
  }
  const settings = Object.entries(settingUses)
    .filter(([, use]) => use.test(code.toLowerCase()))
    .map(([setting]) => setting);
  if (conversions.some(({ parsesDates }) => parsesDates)) settings.push("what sql_mode makes of an invalid date");
  if (inputs.some((input) => readsCurrentDate(input, columns))) settings.push("the current date in the session's time zone");
  return settings;
}
