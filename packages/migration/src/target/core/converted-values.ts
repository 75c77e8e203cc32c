/** Values that a column of another type takes without an error, even in strict mode, but stores as other values. */
import {
  type ColumnDefinition,
  type ColumnType,
  decodeText,
  isBytesType,
  isIntegerType,
  isSizedType,
  type TypeName,
  typeFacts,
  type Value,
} from "@skein/mysql";
import { withEmojiLost } from "./emoji.ts";
import { takesText } from "./type-room.ts";

const characterBytesMax = 4;
const wideSpaces: Readonly<Record<string, string>> = { ucs2: "\0 ", utf16: "\0 ", utf16le: " \0", utf32: "\0\0\0 " };

/** The bytes of a space in a column of this type. */
export const spaceOf = ({ charset }: ColumnType): string => wideSpaces[charset ?? ""] ?? " ";

/** Whether even digits take several bytes in it, so that a literal for it must name its charset. */
export const isWideText = (type: ColumnType): boolean => spaceOf(type).length > 1;

/**
 * Whether the target's column would convert a value, or drop a part of a number, of a time or of a text's white space: servers do that
 * without an error under strict rules, too. Null if it never does.
 */
export function changesValue({ type: own }: ColumnDefinition, { type: there }: ColumnDefinition): ((value: Value) => boolean) | null {
  const [converts, cuts] = [becomesOther(own, there), losesPart(own, there)];
  return converts === null || cuts === null ? (converts ?? cuts) : (value) => converts(value) || cuts(value);
}

/** A copy asks the source for these values before it reads any. */
function losesPart(own: ColumnType, there: ColumnType): ((value: Value) => boolean) | null {
  const family = typeFacts[there.name].family;
  if (family === "float") return roundsAsFloat(own, there);
  if (typeFacts[own.name].family === "text" && isIntegerType(there.name))
    return (value) => value !== null && !plainInteger.test(isWideText(own) ? textOf(String(value), own) : String(value));
  if (cutsWhiteSpace(own, there)) return (value) => endsInExcessSpace(String(value ?? ""), own, there);
  if (own.name === "decimal" && (family === "decimal" || family === "integer")) return fractionBeyond(own, there);
  if (typeFacts[own.name].family === "float" && family === "integer") return (value) => value !== null && !Number.isInteger(Number(value));
  if (typeFacts[own.name].family === "float" && family === "decimal")
    return (value) => value !== null && Number(Number(value).toFixed(there.decimals ?? 0)) !== Number(value);
  if (!isClock(own.name)) return null;
  if (there.name === "date") return (value) => value !== null && /[1-9]/.test(String(value).slice(10));
  return isClock(there.name) ? fractionBeyond(own, there) : null;
}

/** Null if no value of the type `own` becomes another in the type `there`. */
export function becomesOther(own: ColumnType, there: ColumnType): ((value: Value) => boolean) | null {
  const isConverted = conversionOf(own, there);
  return isConverted && ((value) => value !== null && isConverted(String(value)));
}

function conversionOf(own: ColumnType, there: ColumnType): ((value: string) => boolean) | null {
  const [from, to] = [typeFacts[own.name], typeFacts[there.name]];
  if (from.family === "members" && to.family === "members") return namesOtherMember(own, there);
  if (own.name === there.name) return null;
  // 5 becomes 2005.
  if (there.name === "year") return (value) => !/^\d{4}$/.test(value);
  if (from.family === "temporal" && to.family === "temporal") return from.hasDate === to.hasDate ? null : () => true;
  if (to.family === "members") return becomesMember(own, there);
  if (to.family === "temporal") return (value) => losesTimePart(textOf(value, own), there);
  if (to.family === "bit") return becomesBits(own);
  if (isNumber(there)) return becomesNumber(own, there);
  if (isString(own)) return becomesString(own, there);
  const { length = 1 } = there;
  const lengthOf = (value: string) => (own.name === "float" ? String(Math.fround(Number(value))) : value).length;
  if (to.padding === "zeros" && from.family !== "fixedBytes") return (value) => lengthOf(value) !== length;
  // A server rounds a floating-point number until it fits.
  return from.family === "float" && isSizedType(there.name) ? (value) => lengthOf(value) > length : null;
}

const isNumber = ({ name }: ColumnType): boolean => /^(?:integer|decimal|float)$/.test(typeFacts[name].family);

/** Its values reach the target as quoted characters or bytes. */
const isString = ({ name }: ColumnType): boolean =>
  /^(?:text|bytes|fixedBytes|members|json)$/.test(typeFacts[name].family) && typeFacts[name].textForm === undefined;

/** Servers read many spellings of a number, and round whatever they have read. Only a plain one that fits is known to stay. */
function becomesNumber(own: ColumnType, there: ColumnType): ((value: string) => boolean) | null {
  const { family } = typeFacts[there.name];
  // Text for an integer is among the values that a copy asks for.
  if (!isString(own) || (family === "integer" && typeFacts[own.name].family === "text")) return null;
  const isKept = (text: string) => {
    if (family === "integer") return plainInteger.test(text);
    const isPlain = /^-?(?:0|[1-9]\d{0,64})(?:\.\d{1,64})?$/.test(text);
    if (family === "decimal" || there.decimals !== undefined) {
      if (!isPlain || hasDigitsBeyond(text, there)) return false;
      return family === "decimal" || !hasTooManyDigits(text, there);
    }
    const vanishes = there.name === "float" && /^-?0\.0{37}/.test(text);
    return (isPlain && !vanishes && !hasTooManyDigits(text, there)) || (there.name === "double" && String(Number(text)) === text);
  };
  return (value) => !isKept(textOf(value, own));
}

/** A BIT rounds a number, drops its sign, and takes text as bytes: '1' becomes 49. A copy quotes floating-point numbers. */
function becomesBits(own: ColumnType): ((value: string) => boolean) | null {
  const { family } = typeFacts[own.name];
  if (family === "integer" || family === "decimal") return (value) => !/^\d+(?:\.0*)?$/.test(value);
  return family === "bytes" || family === "fixedBytes" ? null : () => true;
}

/** For a text or a number, which may have any separators or none. */
function losesTimePart(value: string, there: ColumnType): boolean {
  const text = value.trim();
  const [compact, digits = "", fraction = ""] = /^-?(\d+)(?:\.(\d*))?$/.exec(text) ?? [];
  // A year of two digits gets a century, and a server takes 10:11:12 and 1700000000 for such dates.
  if (there.name !== "time" && !/^(?:\d{4}\D|\d{8}(?:\d{6})?(?:$|\D))/.test(text)) return true;
  if (there.name === "date") {
    const clock = compact === undefined ? text.split(/\D+/).slice(3).join("") : digits.slice(8);
    return /[1-9]/.test(clock + fraction);
  }
  const isOnlyClock = compact === undefined ? /^-?(?:\d+ )?\d+(?::\d\d?){1,2}(?:\.\d*)?$/.test(text) : digits.length <= 7;
  const hasZone = /:\d\d(?:\.\d*)?[-+]\d\d:\d\d$/.test(text);
  return (
    (there.name === "time" && !isOnlyClock) ||
    (there.name === "datetime" && hasZone) ||
    hasDigitsBeyond(text.replace(/[-+][\d:]{5}$/, ""), there)
  );
}

function becomesString(own: ColumnType, there: ColumnType): ((value: string) => boolean) | null {
  const [from, to] = [typeFacts[own.name], typeFacts[there.name]];
  if (from.padding === undefined && to.padding === "zeros") return (value) => value.length < (there.length ?? 1);
  if (to.family !== "text") return null;
  const dropsPadding = (value: string) => to.padding === "spaces" && from.padding !== "spaces" && value.endsWith(spaceOf(own));
  if (from.family === "text") return to.padding === "spaces" ? dropsPadding : losesWhiteSpace(own, there);
  // Bytes are taken for text in the target's charset, which in UTF-16 is not what their readers saw.
  if (isBytesType(own.name) && isWideText(there)) return () => true;
  const asText = { name: "longtext", charset: from.family === "json" ? "utf8mb4" : (own.charset ?? there.charset ?? null) } as const;
  if (to.bytesMax !== undefined) return losesWhiteSpace(asText, there);
  return (value) => dropsPadding(value) || endsInExcessSpace(value, asText, there);
}

/** A number picks a member by its place, and so does text that names none. Text may also name one in another spelling. */
function becomesMember(own: ColumnType, { name, members = [], charset }: ColumnType): (value: string) => boolean {
  if (isNumber(own) || own.name === "bit")
    return (value) => members[name === "enum" ? Number(value) - 1 : Math.log2(Number(value))] !== value;
  const asText = { ...own, charset: own.name === "json" ? "utf8mb4" : (own.charset ?? charset ?? null) };
  return (value) => {
    const text = textOf(value, asText);
    const named = name === "enum" ? [text] : text === "" ? [] : text.split(",");
    return new Set(named).size < named.length || !named.every((member) => members.includes(member));
  };
}

/**
 * Only the target's collation knows which of its members it takes for one that it lacks, so none may arrive. A copy has members in the
 * column's charset, and replication in UTF-8.
 */
function namesOtherMember(own: ColumnType, { members = [] }: ColumnType): ((value: string) => boolean) | null {
  const mayBeThere = (member: string) => member.includes("?") || members.includes(member) || members.includes(withEmojiLost(member));
  const lacking = new Set((own.members ?? []).filter((member) => member !== "" && !mayBeThere(member)));
  const isNamed = (text: string) => (own.name === "set" ? text.split(",") : [text]).some((member) => lacking.has(member));
  return lacking.size === 0 ? null : (value) => isNamed(textOf(value, own)) || isNamed(textOf(value, { ...own, charset: "utf8mb4" }));
}

function hasDigitsBeyond(value: string, { decimals = 0 }: ColumnType): boolean {
  return /[1-9]/.test(/\.(\d+)$/.exec(value)?.[1]?.slice(decimals) ?? "");
}

/** A TEXT cuts what exceeds its bytes, if that is white space. */
function losesWhiteSpace(own: ColumnType, there: ColumnType): ((value: string) => boolean) | null {
  const { bytesMax } = typeFacts[there.name];
  if (bytesMax === undefined || (typeFacts[own.name].bytesMax ?? (own.length ?? 1) * characterBytesMax) <= bytesMax) return null;
  return (value) => {
    if (value.length * characterBytesMax <= bytesMax) return false;
    const text = textOf(value, own);
    const converted = there.charset?.startsWith("utf8") === true ? Buffer.byteLength(text) : text.length;
    return /[\t-\r ]/.test(text.slice(-1)) && (own.charset === there.charset ? value.length : converted) > bytesMax;
  };
}

const textOf = (bytes: string, { charset }: ColumnType): string => decodeText(Buffer.from(bytes, "latin1"), charset ?? null);

export function cutsWhiteSpace(own: ColumnType, there: ColumnType): boolean {
  return typeFacts[own.name].family === "text" && (there.name === "varchar" || there.name === "char") && !takesText(own, there);
}

function endsInExcessSpace(bytes: string, own: ColumnType, { length = 0 }: ColumnType): boolean {
  if (bytes.length <= length) return false;
  const text = textOf(bytes, own);
  return /[\t-\r ]/.test(text.slice(-1)) && !Iterator.from(text[Symbol.iterator]()).drop(length).next().done;
}

const shownBytesMax = 100;

/** For a message. The value may be a whole document. */
export function shownValue(value: Value): string {
  const bytes = String(value ?? "NULL");
  return decodeText(Buffer.from(bytes.slice(0, shownBytesMax), "latin1"), "utf8mb4") + (bytes.length > shownBytesMax ? "…" : "");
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

const hasTooManyDigits = (number: string, float: ColumnType): boolean =>
  number.replaceAll(/^[-0.]+|[0.]+$|\./g, "").length > floatDigits(float);

function roundsAsFloat(own: ColumnType, there: ColumnType): ((value: Value) => boolean) | null {
  const { family } = typeFacts[own.name];
  const { decimals } = there;
  const checks: ((value: Value) => boolean)[] = [];
  if (own.name === "double" && there.name === "float") checks.push((value) => Math.fround(Number(value)) !== Number(value));
  if (family === "integer" || family === "decimal" || family === "bit") checks.push((value) => hasTooManyDigits(String(value), there));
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

function fractionBeyond(own: ColumnType, there: ColumnType): ((value: Value) => boolean) | null {
  return (there.decimals ?? 0) >= (own.decimals ?? 0) ? null : (value) => hasDigitsBeyond(String(value), there);
}
