/**
 * The properties of column types, one row per type. Code that handles values switches on the family, so a new family
 * does not compile until every switch covers it.
 */
import type { columnType } from "../binlog/core/table-map.ts";

export type TypeFamily =
  | "integer"
  | "decimal"
  | "float"
  | "bit"
  | "temporal"
  /** Characters in the column's charset. */
  | "text"
  | "bytes"
  /** Fixed-length bytes. The log omits trailing zeros. */
  | "fixedBytes"
  | "members"
  | "json"
  | "geometry"
  | "vector"
  | "xml";

export interface TypeFacts {
  readonly family: TypeFamily;
  /** Within a family a type holds all that one of a lower or the same rank holds, lengths aside. Types of rank 0 stand alone. */
  readonly rank: number;
  /** Values are filled up to the column's length: with spaces, which a reader does not get back, or with zeros, which it does. */
  readonly padding?: "spaces" | "zeros";
  /** Synonyms accepted in statements. */
  readonly synonyms?: readonly string[];
  /** For types whose length is fixed by the type instead of the column. */
  readonly bytesMax?: number;
  /** What SHOW CREATE TABLE prints as the length of a column that was given none: signed, unsigned. */
  readonly displayWidths?: readonly [signed: number, unsigned: number];
  /** What a text type becomes under CHARACTER SET binary. */
  readonly binaryForm?: "binary" | "varbinary" | "tinyblob" | "blob" | "mediumblob" | "longblob";
  /** For MariaDB-only types: the type that holds their text in MySQL and TiDB. */
  readonly textForm?: { readonly name: "char" | "varchar" | "longtext"; readonly length?: number };
  /** For types that are written as text, but stored and logged as so many bytes. */
  readonly packed?: { readonly bytes: number; readonly notation: "uuid" | "address" };
  /** For types that their number in the log alone tells from the others of their family. */
  readonly loggedAs?: keyof typeof columnType;
  /** The size of an integer whose range follows from it, which that of YEAR does not. */
  readonly bits?: number;
  /** The decimal digits that a floating-point type always keeps. */
  readonly digits?: number;
  /** The largest value of a floating-point type. */
  readonly highest?: number;
  readonly hasDate?: boolean;
  /** Has hours, minutes and seconds, and so may have fractional seconds. */
  readonly hasClock?: boolean;
  /** The longest text of a date or time, without fractional seconds. */
  readonly textLength?: number;
  /** A value takes at least so many bytes of a key. Not needed where `bits` or the column's length tells. */
  readonly keyBytesMin?: number;
}

interface FamilyFacts {
  /** Servers keep every type of the family as they keep a BLOB. */
  readonly isBlob: boolean;
  /** Values are read as bytes that have no charset, unless the type has a text form. */
  readonly isBinary: boolean;
}

export const familyFacts: Readonly<Record<TypeFamily, FamilyFacts>> = {
  integer: { isBlob: false, isBinary: false },
  decimal: { isBlob: false, isBinary: false },
  float: { isBlob: false, isBinary: false },
  bit: { isBlob: false, isBinary: false },
  temporal: { isBlob: false, isBinary: false },
  text: { isBlob: false, isBinary: false },
  bytes: { isBlob: false, isBinary: true },
  fixedBytes: { isBlob: false, isBinary: true },
  members: { isBlob: false, isBinary: false },
  json: { isBlob: true, isBinary: false },
  geometry: { isBlob: true, isBinary: true },
  vector: { isBlob: true, isBinary: true },
  xml: { isBlob: true, isBinary: false },
};

const geometry = { family: "geometry", rank: 0 } as const;

const table = {
  tinyint: { family: "integer", rank: 1, bits: 8, loggedAs: "tiny", displayWidths: [4, 3], synonyms: ["INT1"] },
  smallint: { family: "integer", rank: 2, bits: 16, loggedAs: "short", displayWidths: [6, 5], synonyms: ["INT2"] },
  mediumint: { family: "integer", rank: 3, bits: 24, loggedAs: "int24", displayWidths: [9, 8], synonyms: ["INT3", "MIDDLEINT"] },
  int: { family: "integer", rank: 4, bits: 32, loggedAs: "long", displayWidths: [11, 10], synonyms: ["INT4", "INTEGER"] },
  bigint: { family: "integer", rank: 5, bits: 64, loggedAs: "longlong", displayWidths: [20, 20], synonyms: ["INT8"] },
  year: { family: "integer", rank: 0, loggedAs: "year", textLength: 4 },
  decimal: { family: "decimal", rank: 1, synonyms: ["DEC", "NUMERIC", "FIXED", "NUMBER"] },
  float: { family: "float", rank: 1, loggedAs: "float", digits: 6, highest: 3.4e38, synonyms: ["FLOAT4"] },
  double: { family: "float", rank: 2, loggedAs: "double", digits: 15, highest: Number.MAX_VALUE, synonyms: ["FLOAT8"] },
  bit: { family: "bit", rank: 1 },
  date: { family: "temporal", rank: 0, loggedAs: "date", hasDate: true, textLength: 10, keyBytesMin: 3 },
  time: { family: "temporal", rank: 0, loggedAs: "time2", hasClock: true, textLength: 10 },
  datetime: { family: "temporal", rank: 0, loggedAs: "datetime2", hasDate: true, hasClock: true, textLength: 19, keyBytesMin: 5 },
  timestamp: { family: "temporal", rank: 0, loggedAs: "timestamp2", hasDate: true, hasClock: true, textLength: 19, keyBytesMin: 4 },
  char: { family: "text", rank: 0, padding: "spaces", binaryForm: "binary", synonyms: ["CHARACTER", "NCHAR"] },
  varchar: { family: "text", rank: 1, binaryForm: "varbinary", synonyms: ["VARCHAR2", "VARCHARACTER", "NVARCHAR"] },
  tinytext: { family: "text", rank: 1, bytesMax: 255, binaryForm: "tinyblob" },
  text: { family: "text", rank: 2, bytesMax: 65_535, binaryForm: "blob" },
  mediumtext: { family: "text", rank: 3, bytesMax: 16_777_215, binaryForm: "mediumblob" },
  longtext: { family: "text", rank: 4, bytesMax: 4_294_967_295, binaryForm: "longblob", synonyms: ["CLOB"] },
  binary: { family: "fixedBytes", rank: 0, padding: "zeros" },
  varbinary: { family: "bytes", rank: 1, synonyms: ["RAW"] },
  tinyblob: { family: "bytes", rank: 1, bytesMax: 255 },
  blob: { family: "bytes", rank: 2, bytesMax: 65_535 },
  mediumblob: { family: "bytes", rank: 3, bytesMax: 16_777_215 },
  longblob: { family: "bytes", rank: 4, bytesMax: 4_294_967_295 },
  enum: { family: "members", rank: 0, loggedAs: "enum" },
  set: { family: "members", rank: 0, loggedAs: "set" },
  json: { family: "json", rank: 0 },
  geometry,
  point: geometry,
  linestring: geometry,
  polygon: geometry,
  multipoint: geometry,
  multilinestring: geometry,
  multipolygon: geometry,
  geometrycollection: { ...geometry, synonyms: ["GEOMCOLLECTION"] },
  uuid: { family: "fixedBytes", rank: 0, packed: { bytes: 16, notation: "uuid" }, textForm: { name: "char", length: 36 } },
  inet4: { family: "fixedBytes", rank: 0, packed: { bytes: 4, notation: "address" }, textForm: { name: "varchar", length: 15 } },
  inet6: { family: "fixedBytes", rank: 0, packed: { bytes: 16, notation: "address" }, textForm: { name: "varchar", length: 39 } },
  vector: { family: "vector", rank: 0 },
  xmltype: { family: "xml", rank: 0, textForm: { name: "longtext" } },
} as const satisfies Readonly<Record<string, TypeFacts>>;

/** Base types after synonyms are resolved (`INTEGER` → int, `NUMERIC` → decimal, `BOOL` → tinyint(1), `SERIAL` → bigint unsigned …). */
export type TypeName = keyof typeof table;

export const typeFacts: Readonly<Record<TypeName, TypeFacts>> = table;

export const typeNames = Object.keys(table) as readonly TypeName[];

/** Whether the type has a charset of its own. */
export function isStringType(name: TypeName): boolean {
  const { family } = typeFacts[name];
  return family === "text" || family === "members";
}

/** TINYINT to BIGINT, but not YEAR. */
export function isIntegerType(name: TypeName): boolean {
  return typeFacts[name].bits !== undefined;
}

/** The integer types and DECIMAL, which servers compare digit by digit. */
export function isExactNumberType(name: TypeName): boolean {
  return isIntegerType(name) || name === "decimal";
}

/** CHAR, VARCHAR and the TEXT types. */
export function isTextType(name: TypeName): boolean {
  return typeFacts[name].family === "text";
}

/** BINARY, VARBINARY and the BLOB types. */
export function isBytesType(name: TypeName): boolean {
  const { family, packed } = typeFacts[name];
  return family === "bytes" || (family === "fixedBytes" && packed === undefined);
}

export function isTextOrBytesType(name: TypeName): boolean {
  return isTextType(name) || isBytesType(name);
}

/** The TEXT and BLOB types, whose length the type fixes. */
export function isLargeType(name: TypeName): boolean {
  return typeFacts[name].bytesMax !== undefined;
}

/** Text or bytes whose length the column gives. */
export function isSizedType(name: TypeName): boolean {
  return isTextOrBytesType(name) && !isLargeType(name);
}

/** Whether servers keep its values as they keep those of a BLOB. */
export function isKeptAsBlob(name: TypeName): boolean {
  return isLargeType(name) || familyFacts[typeFacts[name].family].isBlob;
}
