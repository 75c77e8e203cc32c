/**
 * Chooses how strictly the target checks a table's rows. The source's data may break its own rules: it was stored without strict mode, or
 * before a check was added. Where the target's columns take the same values, nothing can be changed on the way, so the target must not be
 * strict either. Where one is narrower, a value that does not fit must stop the task and not be cut.
 */
import {
  type ColumnDefinition,
  type ColumnType,
  type DdlDialect,
  decodeText,
  sameName,
  type TableDefinition,
  type TypeName,
  typeFacts,
  type Value,
} from "@skein/mysql";
import type { ExtractedValue } from "../../filter/core/router.ts";
import { becomesOther } from "./converted-values.ts";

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
  // Skein's SQL server ignores ALLOW_INVALID_DATES.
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

/** Whether the type `there` has room for every value of the type `own`. */
export function holdsAllValues(own: ColumnType, there: ColumnType): boolean {
  if (own.name === "json" && there.name === "longtext") return there.charset === "utf8mb4";
  const { family, rank } = typeFacts[own.name];
  const facts = typeFacts[there.name];
  if (own.name !== there.name && (family !== facts.family || rank === 0 || facts.rank < rank)) return false;
  const isAsLong = (there.length ?? 0) >= (own.length ?? 0) || own.name !== there.name;
  const isAsExact = (there.decimals ?? 0) >= (own.decimals ?? 0);
  switch (family) {
    case "integer":
      return own.unsigned === there.unsigned;
    case "decimal":
      return (
        isAsExact &&
        (there.length ?? 10) - (there.decimals ?? 0) >= (own.length ?? 10) - (own.decimals ?? 0) &&
        own.unsigned === there.unsigned
      );
    case "float":
      return own.decimals === there.decimals && own.length === there.length && own.unsigned === there.unsigned;
    case "text":
      return takesCharacters(own.charset, there.charset) && takesText(own, there);
    case "bytes":
      return bytesMax(own) <= bytesMax(there);
    case "fixedBytes":
    case "bit":
    case "vector":
      return isAsLong;
    case "temporal":
      return isAsExact;
    case "members":
      return takesCharacters(own.charset, there.charset) && (own.members ?? []).every((member, index) => member === there.members?.[index]);
    case "json":
    case "geometry":
    case "xml":
      return true;
  }
}

/** Whether the padding of `there` changes values of `own` that it has room for: a CHAR drops trailing spaces, a BINARY appends zeros. */
export function padsOtherwise(own: ColumnType, there: ColumnType): boolean {
  const { padding } = typeFacts[there.name];
  return padding !== undefined && (own.name !== there.name || (padding === "zeros" && own.length !== there.length));
}

/** VARCHAR counts characters, TEXT bytes; another charset may need more of them for the same characters. */
function takesText(own: ColumnType, there: ColumnType): boolean {
  const charactersMax = own.length ?? bytesMax(own);
  if (typeFacts[there.name].bytesMax === undefined) return charactersMax <= (there.length ?? 1);
  const isSameCharset = (own.charset === undefined || own.charset === there.charset) && typeFacts[own.name].bytesMax !== undefined;
  return (isSameCharset ? bytesMax(own) : charactersMax * (characterBytes[there.charset ?? "binary"] ?? 4)) <= bytesMax(there);
}

/** Maximum bytes per character, where fewer than 4. */
const characterBytes: Readonly<Record<string, number>> = {
  binary: 1,
  ascii: 1,
  latin1: 1,
  latin2: 1,
  cp1250: 1,
  cp1251: 1,
  utf8mb3: 3,
  utf8: 3,
  ucs2: 2,
  gbk: 2,
};

function bytesMax({ name, length }: ColumnType): number {
  return typeFacts[name].bytesMax ?? length ?? 1;
}

/**
 * Whether the target's column would convert a value, or drop a part of a number, of a time or of a text's white space: servers do that
 * without an error under strict rules, too. Null if it never does.
 */
export function changesValue({ type: own }: ColumnDefinition, { type: there }: ColumnDefinition): ((value: Value) => boolean) | null {
  const family = typeFacts[there.name].family;
  const converts = becomesOther(own, there);
  if (converts !== null) return converts;
  if (family === "float") return roundsAsFloat(own, there);
  if (typeFacts[own.name].family === "text" && family === "integer") return (value) => value !== null && !plainInteger.test(String(value));
  if (cutsWhiteSpace(own, there)) return (value) => endsInExcessSpace(String(value ?? ""), own, there);
  if (own.name === "decimal" && (family === "decimal" || family === "integer"))
    return fractionBeyond(there.decimals ?? 0, own.decimals ?? 0);
  if (typeFacts[own.name].family === "float" && family === "integer") return (value) => value !== null && !Number.isInteger(Number(value));
  if (typeFacts[own.name].family === "float" && family === "decimal")
    return (value) => value !== null && Number(Number(value).toFixed(there.decimals ?? 0)) !== Number(value);
  if (!isClock(own.name)) return null;
  if (there.name === "date") return (value) => value !== null && /[1-9]/.test(String(value).slice(10));
  return isClock(there.name) ? fractionBeyond(there.decimals ?? 0, own.decimals ?? 0) : null;
}

export function cutsWhiteSpace(own: ColumnType, there: ColumnType): boolean {
  return typeFacts[own.name].family === "text" && there.name === "varchar" && !takesText(own, there);
}

function endsInExcessSpace(bytes: string, own: ColumnType, { length = 0 }: ColumnType): boolean {
  if (bytes.length <= length) return false;
  const text = decodeText(Buffer.from(bytes, "latin1"), own.charset ?? null);
  return /[\t-\r ]/.test(text.slice(-1)) && !Iterator.from(text[Symbol.iterator]()).drop(length).next().done;
}

/** Whether the target's column would replace the source's NULL with the next id or the current time, even in strict mode. */
export function replacesNull(from: ColumnDefinition, to: ColumnDefinition): boolean {
  return from.generated === undefined && !to.nullable && (to.autoIncrement === true || to.type.name === "timestamp");
}

/** Text that survives a round trip through an integer column, unlike `007` or `1.5`. */
export const plainInteger = /^(0|-?[1-9][0-9]*)$/;

/** The significant decimal digits that a FLOAT or DOUBLE always preserves. */
export function floatDigits({ name }: ColumnType): number {
  return name === "float" ? 6 : 15;
}

function roundsAsFloat(own: ColumnType, there: ColumnType): ((value: Value) => boolean) | null {
  const { family } = typeFacts[own.name];
  const { decimals } = there;
  const checks: ((value: Value) => boolean)[] = [];
  if (own.name === "double" && there.name === "float") checks.push((value) => Math.fround(Number(value)) !== Number(value));
  if (family === "integer" || family === "decimal")
    checks.push((value) => String(value).replaceAll(/^[-0.]+|[0.]+$|\./g, "").length > floatDigits(there));
  if (decimals !== undefined && decimals < (own.decimals ?? Infinity))
    checks.push((value) => Number(Number(value).toFixed(decimals)) !== Number(value));
  if (family === "float" && decimals !== undefined) checks.push((value) => hasHiddenDigits(Number(value), own, there));
  return checks.length === 0 ? null : (value) => value !== null && checks.some((check) => check(value));
}

/** An ALTER in place gives a FLOAT or DOUBLE its (M,D) without rounding the rows. A server's own rounding is off in the last bits, except for zero. */
export function hasHiddenDigits(value: number, own: ColumnType, { length = 0, decimals = 0 }: ColumnType): boolean {
  const noise = Math.max(1, Math.abs(value)) * (own.name === "float" ? 2 ** -22 : 2 ** -50);
  const scale = 10 ** decimals;
  const rounded = Math.round(value * scale) / scale;
  if (rounded === 0) return value !== 0;
  return Math.abs(rounded - value) > noise || Math.abs(value) - noise > 10 ** (length - decimals) - 1 / scale;
}

function isClock(name: TypeName): boolean {
  return typeFacts[name].hasClock === true;
}

function fractionBeyond(digits: number, ownDigits: number): ((value: Value) => boolean) | null {
  if (digits >= ownDigits) return null;
  return (value) => {
    const text = String(value);
    const point = text.indexOf(".");
    return value !== null && point >= 0 && /[1-9]/.test(text.slice(point + 1 + digits));
  };
}

/** An unknown charset does not count as different. */
function takesCharacters(from: string | null | undefined, to: string | null | undefined): boolean {
  return from === undefined || (from ?? "binary") === (to ?? "binary") || to === "utf8mb4";
}
