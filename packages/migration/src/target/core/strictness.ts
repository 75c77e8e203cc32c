/**
 * Chooses how strictly the target checks a table's rows. The source's data may break its own rules: it was stored without strict mode, or
 * before a check was added. Where the target's columns take the same values, nothing can be changed on the way, so the target must not be
 * strict either. Where one is narrower, a value that does not fit must stop the task and not be cut.
 */
import { type ColumnDefinition, type ColumnType, type DdlDialect, sameName, type TableDefinition, typeFacts } from "@skein/mysql";
import type { ExtractedValue } from "../../filter/core/router.ts";
import { holdsAllValues } from "./type-room.ts";

/** Zero dates, 31 February and id 0 are data in both. */
export const lenientMode = "NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES";
export const strictMode = `STRICT_ALL_TABLES,${lenientMode}`;

/** The last TIMESTAMP of most servers, in UTC. In lenient mode they store a later one as zero. */
export const shortTimestampMax = "2038-01-19 03:14:07.999999";
/** The second after it, since the epoch. */
export const shortTimestampEndSeconds = 2 ** 31;

export interface ValueSet {
  /** Found in any text that contains such a value, raw or as a literal, so it tells whether a whole packet of rows is worth a look. */
  readonly trace: RegExp;
  readonly has: (value: string) => boolean;
}

const matching = (trace: RegExp): ValueSet => ({ trace, has: (value) => trace.test(value) });

const utf32Surrogates: ValueSet = {
  trace: /[\xd8-\xdf]/,
  has: (value) => value.matchAll(/[\xd8-\xdf]/g).some(({ index }) => index % 4 === 2 && value[index - 1] === "\0"),
};

const lateDay = /-(?:02-(?:29|3)|(?:0[469]|11)-31)/;
const isLeapYear = (year: number) => year > 0 && year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
const impossibleDates: ValueSet = {
  trace: lateDay,
  has: (value) => lateDay.test(value) && !(value.includes("-02-29") && isLeapYear(Number.parseInt(value, 10))),
};

/**
 * For MySQL a column's dimensions are a maximum. MariaDB stores zeros for a vector that does not have exactly as many, or whose squared
 * length overflows a FLOAT.
 */
function invalidVectors({ length = 0 }: ColumnType): ValueSet {
  const isValid = (value: string) => {
    if (value.length !== length * Float32Array.BYTES_PER_ELEMENT) return false;
    const bytes = Buffer.from(value, "latin1");
    let squares = 0;
    for (let at = 0; at < bytes.length; at += Float32Array.BYTES_PER_ELEMENT) squares = Math.fround(squares + bytes.readFloatLE(at) ** 2);
    return Number.isFinite(squares);
  };
  return { trace: /^/, has: (value) => value !== "" && !isValid(value) };
}

/** The values of a column that a target of this dialect would cut or zero in lenient mode; null if there are none. */
export function valuesNotHeld(column: ColumnDefinition, target: ColumnDefinition | undefined, dialect: DdlDialect): ValueSet | null {
  if (dialect === "mariadb") return onlyInMysql(column, target);
  // Skein's SQL server does not hold them, even with ALLOW_INVALID_DATES.
  if (dialect === "tidb" && [column, target].every((each) => each?.type.name === "date" || each?.type.name === "datetime"))
    return impossibleDates;
  return onlyInMariadb(column, target);
}

function onlyInMysql({ type }: ColumnDefinition, target: ColumnDefinition | undefined): ValueSet | null {
  if (target === undefined) return null;
  if (type.name === "vector" && target.type.name === "vector") return invalidVectors(target.type);
  const isText = [type, target.type].every(({ name }) => typeFacts[name].family === "text");
  // An unassigned half-width katakana.
  return isText && /^(?:ujis|eucjpms)$/.test(type.charset ?? "") ? matching(/\x8e\xa0/) : null;
}

/** The values of a column that MariaDB holds and that MySQL, in lenient mode, would cut or zero; null if there are none. */
function onlyInMariadb({ type }: ColumnDefinition, target: ColumnDefinition | undefined): ValueSet | null {
  if (target === undefined) return null;
  if (typeFacts[type.name].family === "text" && typeFacts[target.type.name].family === "text") {
    if (type.charset === "ascii") return matching(/[\x80-\xff]/);
    if (type.charset === "utf32") return utf32Surrogates;
    return type.charset?.startsWith("utf8") === true ? matching(/\xed[\xa0-\xbf]/) : null; // surrogates
  }
  if (type.name !== target.type.name || (type.decimals ?? 0) === 0) return null;
  if (type.name === "time") return matching(/838:59:59\.0{0,5}[1-9]/);
  return type.name === "timestamp" ? matching(/1970-01-01 00:00:00\.0{0,5}[1-9]/) : null;
}

/** Every column of the target takes whatever the source's column of that name holds, or the value that the route fills in. */
export function takesSameValues(source: TableDefinition, target: TableDefinition, extracted: readonly ExtractedValue[] = []): boolean {
  const byName = new Map(source.columns.map((column) => [column.name.toLowerCase(), column]));
  return target.columns.every((column) => {
    const from = byName.get(column.name.toLowerCase());
    if (from !== undefined) return takesAll(from, column);
    const filled = extracted.find((each) => sameName(each.column, column.name));
    return filled === undefined ? fillsItself(column) : holdsExtracted(column, filled);
  });
}

/** Whether the value is certain to fit, so that strict mode need not guard the column. */
function holdsExtracted({ type }: ColumnDefinition, { value }: ExtractedValue): boolean {
  return /^(?:var)?char$/.test(type.name) && /^[!-~]*$/.test(value) && value.length <= (type.length ?? 0);
}

/** An omitted value gets the column's default, even in strict mode. */
function fillsItself({ nullable, defaultSql, autoIncrement, generated }: ColumnDefinition): boolean {
  return generated === undefined && (nullable || defaultSql !== undefined || autoIncrement === true);
}

function takesAll(from: ColumnDefinition, to: ColumnDefinition): boolean {
  if ((from.nullable && !to.nullable) || (from.generated === undefined && to.generated !== undefined)) return false;
  const { packed, textForm } = typeFacts[from.type.name];
  if (packed !== undefined && textForm !== undefined && holdsAllValues(textForm, to.type)) return true;
  return holdsAllValues(from.type, to.type) && !mayLackCharacters(from.type, to.type);
}

/** Most charsets have codes that stand for no character, such as 0x98 in cp1251. A lenient conversion makes them `?`. */
function mayLackCharacters(own: ColumnType, there: ColumnType): boolean {
  const isConverted = typeFacts[own.name].family === "text" && own.charset != null && own.charset !== there.charset;
  return isConverted && !/^(?:latin1|utf|ucs2)/.test(own.charset ?? "");
}
