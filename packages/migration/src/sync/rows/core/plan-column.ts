/** How the values of one column are written as SQL for the target, and compared there. */

import {
  type ByteString,
  type ColumnDefinition,
  exactJsonSql,
  hasJsonMarks,
  isTextOrBytesType,
  quoteByteString,
  quoteIdentifier,
  type TypeFamily,
  typeFacts,
  type Value,
  withoutJsonMarks,
} from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import { changesValue, isWideText, replacesNull, shownValue } from "../../../target/core/converted-values.ts";
import { againstDrift, mayDrift } from "../../../target/core/drifting-doubles.ts";
import { memberText } from "../../../target/core/member-text.ts";
import { bytesOf } from "../../../target/core/meta-tables.ts";
import { isShortYear, shortYearLiteral, wholeYear } from "../../../target/core/short-years.ts";
import { literalOfOtherKind, plainDecimal, stringForm } from "../../../target/core/string-forms.ts";
import { defaultSqlFor } from "../../core/column-defaults.ts";
import { lacksCharset } from "../../tables/core/first-structure.ts";
import { storedForm } from "./stored-form.ts";

export interface PlanColumn {
  readonly name: string;
  /** Quoted. */
  readonly sqlName: string;
  /** ON UPDATE CURRENT_TIMESTAMP: the target changes it with the row, unless a statement says its value. */
  readonly isTouched: boolean;
  /** Number of the source's column; -1 for a value that the route adds. */
  readonly sourceIndex: number;
  /** To be stored. */
  readonly literal: (value: Value) => ByteString;
  /** To be stored when an insert's row image omits the column; null if the value is unknown. */
  readonly defaultSql: ByteString | null;
  /** To be compared with the column, so that its index and its collation are used. */
  readonly comparable: (value: Value) => ByteString;
  /** ` = 'x'`, ` IS NULL`: for rows that have no key. */
  readonly matches: (value: Value) => ByteString;
  /** Even in a key, `comparable` alone may find other values too. */
  readonly needsMatches?: boolean;
  /** `_latin1`: the charset that a literal has to name; empty when its bytes are right as they are. */
  readonly introducer: ByteString;
  /** How the column compares with non-literal text; null if it has no collation. */
  readonly comparison: {
    readonly charset: string;
    readonly targetCharset: string;
    readonly collation: string;
  } | null;
  /** Used to match rows byte for byte in a list; null if only the server can compare the values. */
  readonly image: ColumnImage | null;
  /** The target compares it as JSON, by value: 10 equals 10.0. */
  readonly isDocument: boolean;
  /** An ENUM or SET that an upsert assigns by number, since a name may match another member. */
  readonly isNumbered?: boolean;
  /** Its values are marked for `exactJsonSql`. */
  readonly isExactJson?: boolean;
  /** The part of `literal`'s checks that also applies to a value that is sent in pieces. */
  readonly refuse?: (value: Value) => void;
}

export interface ColumnImage {
  /** The two sides of an exact comparison. */
  readonly sql: ByteString;
  readonly literal: (value: Value) => ByteString;
  /** The expression that reads the column back, and what the target answers for a value. */
  readonly select: ByteString;
  readonly selected: (value: Value) => ByteString;
  /** For values that have several spellings. */
  readonly normalize?: (text: ByteString) => ByteString;
  /** May be longer than what a server sorts by. */
  readonly isLong?: boolean;
}

export function planColumn(
  source: ColumnDefinition,
  target: ColumnDefinition | undefined,
  sourceIndex: number,
  sourceTable: string,
): PlanColumn {
  const form = target === undefined ? null : stringForm(source.type, target.type);
  if (form !== null) {
    const column = planColumn({ ...source, type: form.type }, target, sourceIndex, sourceTable);
    return { ...writtenAs(column, (value) => (value === null ? null : form.of(String(value)))), defaultSql: defaultSqlFor(source, target) };
  }
  const label = `${source.name} of ${sourceTable}`;
  const introducer = introducerOf(source, target);
  const { family } = typeFacts[source.type.name];
  const isText = family === "text";
  const isNumber = family === "integer" || family === "decimal" || family === "bit";
  const isFloat = family === "float";
  // A name may match another member by collation, and '' can be either a member or the invalid value.
  const numberOf = target !== undefined && hasSameMembers(source, target) ? memberNumber(target) : null;
  const changes = target === undefined ? null : changesValue(source, target);
  const isUnknown = lacksCharset(source) && target !== undefined;
  const isStoredAsString = target !== undefined && isTextOrBytesType(target.type.name);
  // A FLOAT(M,D) rounds the literal as a double before it stores it, and a text gets the digits that a copy gives it.
  const isWidenedFloat =
    source.type.name === "float" &&
    (isStoredAsString || target?.type.name === "double" || (target?.type.name === "float" && target.type.decimals !== undefined));
  const drifts = mayDrift(source, target);
  const isUtf8 = isText && source.type.charset?.startsWith("utf8") === true;
  const isStoredAsText =
    typeFacts[source.type.name].textForm !== undefined && target !== undefined && typeFacts[target.type.name].family === "text";
  const { packed } = typeFacts[source.type.name];
  const asText = isStoredAsText && packed !== undefined ? packedTexts[packed.notation] : null;
  const refusesNull = target !== undefined && replacesNull(source, target);
  const isShort = isShortYear(target?.type);
  const literal = (value: Value): ByteString => {
    if (value === null && refusesNull) throw dmErrors.valueChanged([target.name, "NULL", sourceTable]);
    if (value === null) return "NULL";
    if (asText !== null) return asText(String(value));
    if (isUnknown) refuseUnknown(label, value);
    if (isUtf8) refuseMalformed(label, value);
    if (numberOf !== null) return numberOf(value);
    if (changes?.(value) === true) throw dmErrors.valueChanged([target?.name ?? source.name, shownValue(value), sourceTable]);
    if (isShort && value === 0) return shortYearLiteral(value);
    // Values are decoded by the binlog's types, so a definition that is out of date does not make text safe to write without quotes.
    if (typeof value === "string") return isNumber && plainDecimal.test(value) ? value : introducer + quoteByteString(value);
    if (isFloat && value === 0 && Object.is(value, -0)) return "-0e0";
    if (drifts) return String(againstDrift(Number(value)));
    return String(isWidenedFloat ? Math.fround(Number(value)) : value);
  };
  // A plain literal is a binary string here, and comparing with one would leave the index of a text column unused.
  const compareWith = isText ? charsetIntroducer(source.type.charset) : introducer;
  const ofOtherKind = target === undefined ? null : literalOfOtherKind(source.type, target.type);
  const isFloat32 = source.type.name === "float";
  const comparable = (value: Value): ByteString => {
    if (value === null) return "NULL";
    if (asText !== null) return asText(String(value));
    if (isUnknown) refuseUnknown(label, value);
    // Servers compare a SET as a signed number.
    if (numberOf !== null && source.type.members?.includes("") === true) return String(BigInt.asIntN(64, BigInt(numberOf(value))));
    const converted = typeof value === "string" || isNumber ? ofOtherKind?.(String(value)) : null;
    if (converted != null) return converted;
    if (typeof value === "string") return isNumber && plainDecimal.test(value) ? value : compareWith + quoteByteString(value);
    return String(isFloat32 ? Math.fround(Number(value)) : value);
  };
  const sqlName = quoteIdentifier(bytesOf(target?.name ?? source.name));
  const own = source.type.charset ?? null;
  const collation = target?.type.collation ?? null;
  const isDocument = target?.type.name === "json" && target.type.charset === undefined;
  const image = imageOf(source, target, { sqlName, introducer, comparable }, label);
  const column: PlanColumn = {
    name: target?.name ?? source.name,
    sqlName,
    isTouched: target?.onUpdateSql !== undefined,
    sourceIndex,
    literal,
    defaultSql: defaultSqlFor(source, target),
    comparable,
    matches: (value) => {
      if (value === null) return " IS NULL";
      if (family === "vector" && image !== null) return ` IS NOT NULL AND ${image.sql} = ${image.literal(value)}`;
      return isDocument ? sameDocument(sqlName, `CAST(${comparable(value)} AS JSON)`) : ` = ${comparable(value)}`;
    },
    isDocument,
    isNumbered: numberOf !== null,
    introducer,
    image,
    comparison:
      !isText || own === null || own === "binary" || collation === null
        ? null
        : {
            charset: charsetName(own),
            targetCharset: charsetName(target?.type.charset ?? own),
            collation,
          },
  };
  if (isShort && source.type.name === "year") return withCentury(column);
  const stored = target === undefined ? null : storedForm(source.type, target.type);
  const found = stored === null ? column : soughtAs(column, stored);
  return numberOf === null && source.type.members?.includes("") === true ? withMemberText(found, source) : found;
}

function soughtAs(column: PlanColumn, convert: (value: Value) => Value): PlanColumn {
  const { comparable, matches, image } = column;
  const converting = (write: (value: Value) => ByteString) => (value: Value) => write(convert(value));
  return {
    ...column,
    comparable: converting(comparable),
    matches: converting(matches),
    image: image && { ...image, literal: converting(image.literal), selected: converting(image.selected) },
  };
}

function writtenAs(column: PlanColumn, convert: (value: Value) => Value): PlanColumn {
  return { ...soughtAs(column, convert), literal: (value) => column.literal(convert(value)) };
}

function withCentury(column: PlanColumn): PlanColumn {
  const sql = wholeYear(column.sqlName);
  // The first half lets an index serve.
  const matches = (value: Value) => `${value === 0 ? " IS NOT NULL" : ` = ${value}`} AND ${sql} = ${shortYearLiteral(value)}`;
  return {
    ...column,
    needsMatches: true,
    matches: (value) => (value === null ? column.matches(value) : matches(value)),
    image: { sql, literal: shortYearLiteral, select: sql, selected: shortYearLiteral },
  };
}

/** The numbers that stand for ambiguous values mean something else in a column without the same members. */
function withMemberText(column: PlanColumn, { type }: ColumnDefinition): PlanColumn {
  const textOf = (value: Value) => (value === null || typeof value === "string" ? value : bytesOf(memberText(type, BigInt(value))));
  return writtenAs(column, textOf);
}

const printed = (sql: ByteString) => `CAST(CAST(${sql} AS CHAR CHARACTER SET utf8mb4) AS BINARY)`;

/** Follows the column's name. The value tells a date from a string, and the text tells 10 from 10.0. */
export function sameDocument(sqlName: ByteString, document: ByteString): ByteString {
  return ` = ${document} AND ${printed(sqlName)} = ${printed(document)}`;
}

/** For a JSON column in both servers whose documents may hold values that text cannot carry. */
export function withExactJson(column: PlanColumn): PlanColumn {
  const { sqlName, image } = column;
  return {
    ...column,
    isExactJson: true,
    literal: (value) => (isMarked(value) ? exactJsonSql(String(value)) : column.literal(value)),
    // A row that was loaded from another tool's dump holds what the text parses to.
    matches: (value) =>
      isMarked(value)
        ? ` = IF(${sqlName} = ${exactJsonSql(String(value))}, ${sqlName}, CAST(${column.literal(value)} AS JSON))`
        : column.matches(value),
    image: image && {
      ...image,
      literal: (value) => (isMarked(value) ? quoteByteString(withoutJsonMarks(String(value))) : image.literal(value)),
      selected: (value) => withoutJsonMarks(String(value)),
    },
  };
}

/**
 * For a date of a partitioned table. A day such as 30 February has no number, so its row lies in the first partition, but a constant
 * makes the server search the one for 2 March.
 */
export function withEveryPartition(column: PlanColumn): PlanColumn {
  const comparable = (value: Value) =>
    isImpossibleDay(value) ? `IF(RAND()<2,${column.comparable(value)},NULL)` : column.comparable(value);
  return { ...column, comparable, matches: (value) => (isImpossibleDay(value) ? ` = ${comparable(value)}` : column.matches(value)) };
}

function isImpossibleDay(value: Value): boolean {
  if (typeof value !== "string" || value.slice(8, 10) < "29") return false;
  const [year = 0, month = 0, day = 0] = value.slice(0, 10).split("-").map(Number);
  return month > 0 && new Date(Date.UTC(year, month - 1, day)).getUTCDate() !== day;
}

/** For a column of which the target cannot hold every value. `errorOf` returns null for those that it holds. */
export function withRefusal(column: PlanColumn, errorOf: (value: ByteString) => Error | null): PlanColumn {
  const refuse = (value: Value) => {
    const error = typeof value === "string" ? errorOf(value) : null;
    if (error !== null) throw error;
  };
  return {
    ...column,
    refuse: (value) => {
      refuse(value);
      column.refuse?.(value);
    },
    literal: (value) => {
      refuse(value);
      return column.literal(value);
    },
  };
}

export function isMarked(value: Value): boolean {
  return typeof value === "string" && hasJsonMarks(value);
}

/** MariaDB logs UUID, INET4 and INET6 values as bytes. Other families keep them in text columns. */
const packedTexts = { uuid: uuidText, address: addressText };

function uuidText(bytes: ByteString): ByteString {
  const hex = Array.from(bytes, (byte) => byte.charCodeAt(0).toString(16).padStart(2, "0")).join("");
  return `_ascii'${hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")}'`;
}

function addressText(bytes: ByteString): ByteString {
  return `CONVERT(INET6_NTOA(_binary${quoteByteString(bytes)}) USING ascii)`;
}

/** ASCII is the same in all common table charsets. */
function refuseUnknown(column: string, value: Value): void {
  if (nonAscii.test(String(value))) throw dmErrors.charsetUnknown([column]);
}

const nonAscii = /[\x80-\xff]/;
const malformedUtf8 = /[\xc0-\xff](?![\x80-\xbf])|[\xe0-\xff].(?![\x80-\xbf])|(?<![\x80-\xff])[\x80-\xbf]/;

/** Such bytes were logged before the column was converted to UTF-8. The target would store question marks. */
function refuseMalformed(column: string, value: Value): void {
  if (typeof value === "string" && nonAscii.test(value) && malformedUtf8.test(value)) throw dmErrors.charsetUnknown([column]);
}

/** The charset that a literal must name, so that the target stores the same characters; empty when its bytes are right as they are. */
function introducerOf(source: ColumnDefinition, target: ColumnDefinition | undefined): ByteString {
  if (source.type.name === "json" || typeFacts[source.type.name].family === "members" || target?.type.name === "json") return "_utf8mb4";
  if (typeFacts[source.type.name].family === "temporal" && target !== undefined && isWideText(target.type)) return "_ascii";
  if (typeFacts[source.type.name].family !== "text") return "";
  const from = source.type.charset ?? null;
  // A UUID or INET column takes a binary string for its stored form.
  if (target !== undefined && typeFacts[target.type.name].textForm !== undefined) return charsetIntroducer(from ?? "utf8mb4");
  const to = target?.type.charset ?? null;
  if (from === null || from === "binary" || from === to || to === null) return "";
  return charsetIntroducer(from);
}

function charsetIntroducer(charset: string | null | undefined): ByteString {
  if (charset === null || charset === undefined || charset === "binary") return "";
  return `_${charsetName(charset)}`;
}

function charsetName(charset: string): string {
  return charset === "utf8" ? "utf8mb3" : charset;
}

/** Characters that fit into the default `max_sort_length` in any charset. */
const shortLengthMax = 255;

function withoutTrailingZeros(text: ByteString): ByteString {
  return text.includes(".") ? text.replace(/\.?0*$/, "") : text;
}

function imageOf(
  source: ColumnDefinition,
  target: ColumnDefinition | undefined,
  { sqlName, introducer, comparable }: Pick<PlanColumn, "sqlName" | "introducer" | "comparable">,
  label: string,
): PlanColumn["image"] {
  const { family } = typeFacts[source.type.name];
  if (target === undefined) return null;
  const there = typeFacts[target.type.name].family;
  if (family === "json") return jsonImage(there, target, sqlName);
  if (there !== family) return null;
  const plain = { sql: sqlName, literal: comparable, selected: String };
  const bytes = `CAST(${sqlName} AS BINARY)`;
  const fraction = source.type.decimals === target.type.decimals ? {} : { normalize: withoutTrailingZeros };
  const isLong = (target.type.length ?? Number.POSITIVE_INFINITY) > shortLengthMax;
  switch (family) {
    case "integer":
    case "decimal":
    case "bit":
      return { ...plain, ...fraction, select: `${sqlName}+0` };
    case "float":
      return { ...plain, select: `${sqlName}+0e0`, selected: comparable, normalize: (text) => String(Number(text)) };
    case "temporal":
      return { ...plain, ...fraction, select: bytes };
    case "bytes":
    case "fixedBytes":
    case "geometry":
      return { ...plain, select: bytes, isLong };
    case "vector":
      // MySQL compares no vectors, only their bytes.
      return { ...plain, sql: bytes, select: bytes, isLong };
    case "text": {
      // 'a' and 'A ' may be equal in the column's collation, and are different rows.
      const charset = charsetName(target.type.charset ?? "binary");
      const quoted = (value: Value) => {
        if (lacksCharset(source)) refuseUnknown(label, value);
        return quoteByteString(String(value));
      };
      if (introducer === "") return { sql: bytes, literal: quoted, select: bytes, selected: String, isLong };
      // The converted text may be longer than a packet, for which MariaDB's CAST returns NULL.
      const converted = (value: Value) => `CONVERT(CONVERT(${introducer}${quoteByteString(String(value))} USING ${charset}) USING binary)`;
      const select = `CAST(CONVERT(${sqlName} USING ${introducer.slice(1)}) AS BINARY)`;
      return { sql: `CONVERT(${sqlName} USING binary)`, literal: converted, select, selected: String, isLong };
    }
    case "members": {
      // In arithmetic a SET is signed, and in MySQL a double.
      const number = `CAST(${sqlName} AS UNSIGNED)`;
      return { sql: number, literal: memberNumber(target), select: number, selected: memberNumber(target) };
    }
    case "xml":
      return null;
  }
}

/** MariaDB stores the text verbatim. MySQL normalises documents, so the value must pass through its parser too. */
function jsonImage(family: TypeFamily, { type }: ColumnDefinition, sqlName: ByteString): PlanColumn["image"] {
  const readAs = (sql: ByteString) => ({ sql, select: sql, selected: String, isLong: true });
  if (family === "text") {
    return type.charset === "utf8mb4"
      ? { ...readAs(`CAST(${sqlName} AS BINARY)`), literal: (value) => quoteByteString(String(value)) }
      : null;
  }
  if (family !== "json") return null;
  return { ...readAs(printed(sqlName)), literal: (value) => printed(`CAST(_utf8mb4${quoteByteString(String(value))} AS JSON)`) };
}

function hasSameMembers(source: ColumnDefinition, target: ColumnDefinition): boolean {
  const { members } = source.type;
  return (
    members !== undefined && source.type.name === target.type.name && members.every((member, at) => member === target.type.members?.[at])
  );
}

/** The stored form of a value: an ENUM's index or a SET's bits. */
function memberNumber({ type }: ColumnDefinition): (value: Value) => ByteString {
  const numbers = new Map((type.members ?? []).map((member, at) => [bytesOf(member), at]));
  if (type.name === "enum") return (value) => String(typeof value === "string" ? (numbers.get(value) ?? -1) + 1 : value);
  return (value) => {
    if (typeof value !== "string") return String(value);
    let bits = 0n;
    if (value !== "") for (const member of value.split(",")) bits |= 1n << BigInt(numbers.get(member) ?? 0);
    return String(bits);
  };
}
