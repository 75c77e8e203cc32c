/** Column definitions, from which drivers decide how to convert values. */
import {
  type Collation,
  collationNamed,
  collationOfCharset,
  encodeUtf8,
  isNumeric,
  isString,
  type SqlType,
  toCharset,
} from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { ResultColumn } from "../context/result.ts";
import { packedString, u8, u16, u32 } from "./fields.ts";

export const fieldType = {
  oldDecimal: 0,
  tinyint: 1,
  smallint: 2,
  int: 3,
  float: 4,
  double: 5,
  null: 6,
  timestamp: 7,
  bigint: 8,
  mediumint: 9,
  date: 10,
  time: 11,
  datetime: 12,
  year: 13,
  bit: 16,
  json: 245,
  decimal: 246,
  tinyBlob: 249,
  mediumBlob: 250,
  longBlob: 251,
  blob: 252,
  varchar: 253,
  char: 254,
} as const;

const columnFlag = {
  notNull: 1,
  primaryKey: 2,
  blob: 16,
  unsigned: 32,
  zerofill: 64,
  binary: 128,
  enum: 256,
  autoIncrement: 512,
  set: 2048,
} as const;

const fieldTypeByName = new Map<string, number>([
  ...Object.entries(fieldType),
  ["binary", fieldType.char],
  ["enum", fieldType.char],
  ["set", fieldType.char],
  ["varbinary", fieldType.varchar],
]);

export const fieldTypeOf = (type: SqlType): number => fieldTypeByName.get(type.name) ?? fieldType.blob;

/** Higher numbers belong to MariaDB, and MySQL's drivers cannot tell their charset. */
const knownCollationIdMax = 1023;

/** The collation in which a column is sent. The charset `binary` asks for each column's own. */
export function sentCollation(type: SqlType, resultsCharset: string): Collation {
  const own = collationNamed(isString(type) ? type.collation : "binary");
  if (own.charset === "binary") return own;
  if (resultsCharset === "binary") return own.id > knownCollationIdMax ? sentCollation(type, own.charset) : own;
  return resultsCharset === "utf8mb4" ? collationNamed("utf8mb4_general_ci") : collationOfCharset(resultsCharset);
}

export function columnPacket(column: ResultColumn, resultsCharset: string): ByteString {
  const { type, origin } = column;
  const collation = sentCollation(type, resultsCharset);
  const names = ["def", origin?.database, origin?.tableAlias, origin?.table, column.name, origin?.column];
  return [
    ...names.map((name) => packedString(toCharset(encodeUtf8(name ?? ""), resultsCharset))),
    "\x0c",
    u16(collation.id),
    u32(Math.min(widthOf(column) * collation.bytesMax, 2 ** 32 - 1)),
    u8(fieldTypeOf(type)),
    u16(flagsOf(column)),
    u8(type.scale),
    "\0\0",
  ].join("");
}

function widthOf({ type, origin }: ResultColumn): number {
  const sign = type.unsigned ? 0 : 1;
  if (type.kind === "decimal") return type.length + sign + (type.scale > 0 ? 1 : 0);
  if (type.kind !== "integer" || type.origin === "boolean" || type.name === "bit" || type.name === "year") return type.length;
  return origin?.declaredLength ?? type.zerofill ?? type.length + sign;
}

function flagsOf({ type, origin }: ResultColumn): number {
  let flags = 0;
  if (origin?.isNotNull) flags |= columnFlag.notNull;
  if (origin?.isPrimaryKey) flags |= columnFlag.primaryKey;
  if (origin?.isAutoIncrement) flags |= columnFlag.autoIncrement;
  if (fieldTypeOf(type) === fieldType.blob || type.kind === "json") flags |= columnFlag.blob;
  if (type.unsigned) flags |= columnFlag.unsigned;
  if (type.zerofill !== undefined) flags |= columnFlag.zerofill;
  if (!isNumeric(type) && /(^binary|_bin)$/.test(type.collation)) flags |= columnFlag.binary;
  if (type.name === "enum" || type.name === "set") flags |= columnFlag[type.name];
  return flags;
}
