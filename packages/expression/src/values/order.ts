/** The order of values, as comparisons and as keys. Keys are stored in indexes: their format must not change. */
import type { ByteString } from "@skein/mysql";
import { collationNamed } from "../collations/collation.ts";
import { byteOrder, compareNatively } from "../collations/text-order.ts";
import { absolute, integerOfDouble, parseInteger, subtract } from "./exact.ts";
import { type Json, JsonNumber, readJson, sortedEntries } from "./json.ts";
import { membersOf } from "./members.ts";
import { bytesOfInteger } from "./number-text.ts";
import type { SqlType } from "./sql-type.ts";
import { encodeUtf8, type Integer, type PresentValue, type Value } from "./value.ts";

type Compare = (a: PresentValue, b: PresentValue) => number;

/** The order of ORDER BY and of indexes, with NULL first. */
export function comparator(type: SqlType): (a: Value, b: Value) => number {
  const compare = presentComparator(type);
  return (a, b) => (a === null || b === null ? Number(b === null) - Number(a === null) : compare(a, b));
}

/** Keys sort bytewise as `comparator` does. None is a prefix of another, so they can be concatenated. */
export function sortKey(type: SqlType): (value: Value) => ByteString {
  const key = presentKey(type);
  return (value) => (value === null ? "\0" : `\x01${key(value)}`);
}

/** The sort keys of all strings that start with `prefix` start with the result. For ranges from LIKE patterns. */
export const sortKeyPrefix = (type: SqlType, prefix: ByteString): ByteString => `\x01${collationNamed(type.collation).keyPrefix(prefix)}`;

/** Whether JavaScript's `===` and `<` give the right answers. */
export const isNativelyOrdered = ({ kind }: SqlType): boolean => kind !== "string" && kind !== "members" && kind !== "json";

export function presentComparator(type: SqlType): Compare {
  if (isNativelyOrdered(type)) return compareNatively;
  if (type.kind === "string") return collationNamed(type.collation).compare as Compare;
  const key = presentKey(type);
  return (a, b) => (a === b ? 0 : compareNatively(key(a), key(b)));
}

function presentKey(type: SqlType): (value: PresentValue) => ByteString {
  switch (type.kind) {
    case "null":
    case "integer":
    case "decimal":
    case "time":
      return (value) => integerKey(value as Integer);
    case "double":
      return (value) => numberKey(value as Integer);
    case "date":
    case "datetime":
    case "timestamp":
      return (value) => value as string;
    case "string": {
      const { key } = collationNamed(type.collation);
      return (value) => key(value as ByteString);
    }
    case "members": {
      const members = membersOf(type);
      return (value) => integerKey(members.numberOf(value as ByteString));
    }
    case "json":
      return (value) => jsonKey(readJson(value as ByteString));
  }
}

function invert(bytes: ByteString): ByteString {
  let inverted = "";
  for (let at = 0; at < bytes.length; at++) inverted += String.fromCharCode(0xff - bytes.charCodeAt(at));
  return inverted;
}

/** One byte for the sign and the length, then the magnitude. */
function integerKey(value: Integer): ByteString {
  const size = absolute(value);
  let bytes = "";
  if (typeof size === "bigint") bytes = bytesOfInteger(size, 0);
  else for (let rest = size; rest > 0; rest = Math.floor(rest / 256)) bytes = String.fromCharCode(rest % 256) + bytes;
  const key = String.fromCharCode(0x80 + bytes.length) + bytes;
  return value < 0 ? invert(key) : key;
}

const doubleBytes = Buffer.alloc(8);

/** The nearest double, then what a large integer differs from it by. */
function numberKey(value: number | bigint): ByteString {
  const nearest = Number(value);
  doubleBytes.writeDoubleBE(-Math.abs(nearest));
  const bytes = doubleBytes.toString("latin1");
  return (nearest < 0 ? invert(bytes) : bytes) + integerKey(typeof value === "bigint" ? subtract(value, integerOfDouble(nearest)) : 0);
}

/** The first byte ranks the JSON types as MySQL does. */
export function jsonKey(json: Json): ByteString {
  if (json === null) return "1";
  if (json instanceof JsonNumber) return `2${numberKey(json.isInteger ? parseInteger(json.text) : Number(json.text))}`;
  if (typeof json === "string") return `3${byteOrder.key(encodeUtf8(json))}`;
  if (json instanceof Map) return `4${integerKey(json.size)}${sortedEntries(json).map(jsonKey).join("")}`;
  if (Array.isArray(json)) return `5${json.map(jsonKey).join("")}0`;
  return json ? "7" : "6";
}
