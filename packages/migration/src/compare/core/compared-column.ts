/**
 * Reads one column of several tables so that equal values give equal bytes, and different values never do. Sessions are in
 * "bytes" mode and in UTC.
 */
import {
  type ByteString,
  type ColumnType,
  decodeText,
  familyFacts,
  isExactNumberType,
  quoteByteString,
  typeFacts,
  type Value,
} from "@skein/mysql";
import { bytesOf } from "../../target/core/meta-tables.ts";
import { isShortYear, shortYearLiteral, wholeYear } from "../../target/core/short-years.ts";
import { confusesMembers } from "../../target/core/twin-members.ts";
import { canonicalJson } from "./canonical-json.ts";

export interface ColumnForm {
  readonly select: (sql: ByteString, type: ColumnType) => ByteString;
  /** Null if the servers print equal values alike. */
  readonly normalize: ((text: ByteString) => ByteString) | null;
  /** A selected value as SQL. */
  readonly literal: (text: ByteString) => ByteString;
  /** A binlog value as `select` prints it. Null if rows cannot be found reliably by this column. */
  readonly fromLog: ((value: Value, type: ColumnType) => ByteString) | null;
  /** All tables sort the values alike, so they can be cut into ranges. */
  readonly isOrdered: boolean;
  /** The charset of selected text; null for bytes. */
  readonly charset: string | null;
}

/** The target's type comes last. Without `hasJsonTypes`, documents reach it as text, so that 1.50 arrives as 1.5. */
export function columnForm(types: readonly ColumnType[], hasJsonTypes = true): ColumnForm {
  const are = (...families: string[]) => types.every(({ name }) => families.includes(typeFacts[name].family));
  const share = (fact: (type: ColumnType) => unknown) => new Set(types.map(fact)).size === 1;
  const isSameType = share(({ name, decimals = 0 }) => `${name} ${decimals}`);
  if (types.some(isShortYear) && types.every(({ name }) => name === "year")) return withCentury(types);
  if (are("integer", "bit")) return exactNumber;
  if (are("integer", "bit", "decimal")) return { ...exactNumber, normalize: isSameType ? null : withoutTrailingZeros };
  if (are("float")) return floatNumber;
  if (are("float", "integer", "decimal")) return mixedNumber(types.slice(0, -1));
  if (are("temporal")) return { ...printed, normalize: isSameType ? null : shortestTime, fromLog: String };
  // An empty member prints like the invalid value, or like the empty set, and a repair cannot write a twin by its name.
  const needsNumbers = (type: ColumnType) => type.members?.includes("") === true || confusesMembers(type);
  if (isSameType && types.some(needsNumbers) && share(({ members }) => JSON.stringify(members)))
    return { ...exactNumber, select: (sql) => `CAST(${sql} AS UNSIGNED)`, fromLog: null, isOrdered: false };
  if (are("json") && hasJsonTypes) return printed;
  if (types.some(({ name }) => name === "json")) return { ...printed, normalize: canonicalJson };
  if (types.every((type) => charsetOf(type) === "binary")) return are("bytes", "fixedBytes") ? bytes : opaque;
  if (types.some((type) => charsetOf(type) === "binary")) return opaque;
  const [charset = "utf8mb4"] = types.map(charsetOf);
  if (are("text") && share(charsetOf)) return { ...text(charset), isOrdered: share(({ collation }) => collation) };
  if (!types.every(hasKnownText)) return printed;
  // Where letter case counts, replication would not find the row by the UUID's own spelling.
  const ignoresCase = types.every((type) => isUuid(type) || type.collation?.endsWith("_ci") === true);
  return types.some(isUuid) && !isSameType && ignoresCase ? uuidOrText : { ...printed, fromLog: loggedText };
}

const plainNumber = /^-?\d+(?:\.\d+)?(?:e[-+]?\d+)?$/;

const bytes: ColumnForm = {
  select: (sql) => sql,
  normalize: null,
  literal: (value) => `_binary${quoteByteString(value)}`,
  fromLog: String,
  isOrdered: true,
  charset: null,
};

const opaque: ColumnForm = { ...bytes, fromLog: null, isOrdered: false };

function text(charset: string): ColumnForm {
  // In multi-byte charsets, a backslash can be the second byte of a character.
  return { ...bytes, charset, literal: (value) => `_${charset} x'${Buffer.from(value, "latin1").toString("hex")}'` };
}

const exactNumber: ColumnForm = {
  ...bytes,
  select: (sql, { name, zerofill }) => (zerofill !== true && isExactNumberType(name) ? sql : `${sql}+0`),
  literal: (value) => (plainNumber.test(value) ? value : quoteByteString(value)),
  charset: "ascii",
};

/** No row is looked up by such a value, which would match several centuries. */
function withCentury(types: readonly ColumnType[]): ColumnForm {
  return {
    ...opaque,
    select: (sql, type) => (isShortYear(type) ? `IF(${wholeYear(sql)} = ${shortYearLiteral(0)}, 0, ${wholeYear(sql)})` : `${sql}+0`),
    literal: isShortYear(types.at(-1)) ? shortYearLiteral : exactNumber.literal,
    charset: "ascii",
  };
}

const floatNumber: ColumnForm = {
  ...opaque,
  select: (sql) => `${sql}+0e0`, // a FLOAT alone prints six digits
  normalize: (value) => String(Number(value)),
  literal: quoteByteString,
  charset: "ascii",
};

/** Equal if the target has all the digits that the sources' types hold. */
function mixedNumber(sources: readonly ColumnType[]): ColumnForm {
  if (sources.every(({ name }) => name === "float")) return { ...floatNumber, normalize: (value) => String(Math.fround(Number(value))) };
  if (sources.every(({ name }) => typeFacts[name].family === "float")) return floatNumber;
  return { ...printed, normalize: (value) => (value.includes("e") ? value : withoutTrailingZeros(value)) };
}

/** Any type, as UTF-8 text. */
const printed: ColumnForm = {
  ...opaque,
  select: (sql, type) => {
    const charset = charsetOf(type);
    if (type.name === "float") return `${sql}+0e0`;
    if (type.name === "bit") return `${sql}+0`;
    if (charset === "binary" || charset.startsWith("utf8")) return sql;
    const converted = `CONVERT(${sql} USING utf8mb4)`;
    if (charset === "latin1") return converted;
    // Bytes that Unicode has no character for would all become question marks. No UTF-8 text starts with 0xff.
    const own = `CONVERT(${sql} USING binary)`;
    const isExact = `CONVERT(CONVERT(${converted} USING ${charset}) USING binary) = ${own}`;
    return `IF(${isExact}, CONVERT(${converted} USING binary), CONCAT(x'ff', ${own}))`;
  },
  literal: (value) => `_utf8mb4${quoteByteString(value)}`,
  charset: "utf8mb4",
};

/** A UUID column takes either letter case, and prints the lower one. */
const uuidOrText: ColumnForm = {
  ...printed,
  select: (sql, type) => `LOWER(${printed.select(sql, type)})`,
  fromLog: (value, type) => loggedText(value, type).replace(/[A-Z]/g, (letter) => letter.toLowerCase()),
};

function charsetOf({ name, charset }: ColumnType): string {
  const { family, textForm } = typeFacts[name];
  if (family === "text" || family === "members") return charset === "utf8" ? "utf8mb3" : (charset ?? "binary");
  return textForm === undefined && familyFacts[family].isBinary ? "binary" : "utf8mb4";
}

function hasKnownText(type: ColumnType): boolean {
  const isText = type.members === undefined ? typeFacts[type.name].family === "text" : nameTheirValues(type.members);
  return type.name === "uuid" || (isText && /^(?:utf8|latin1)/.test(charsetOf(type)));
}

/** A definition shows rare characters as question marks, and a lenient one may have a member twice. */
function nameTheirValues(members: readonly string[]): boolean {
  return (
    new Set(members.map((member) => member.toLowerCase())).size === members.length && members.every((member) => /^[^?]+$/.test(member))
  );
}

const isUuid = ({ name }: ColumnType): boolean => typeFacts[name].packed?.notation === "uuid";

function loggedText(value: Value, type: ColumnType): ByteString {
  const logged = Buffer.from(String(value), "latin1");
  if (isUuid(type)) return logged.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  return type.charset === "latin1" && type.members === undefined ? bytesOf(decodeText(logged, "latin1")) : String(value);
}

function withoutTrailingZeros(value: ByteString): ByteString {
  return value.includes(".") ? value.replace(/\.?0*$/, "") : value;
}

function shortestTime(value: ByteString): ByteString {
  return withoutTrailingZeros(value).replace(/ 00:00:00$/, "");
}
