/**
 * Keys have TiDB's layout, so the placement driver can tell which table a region belongs to.
 *
 *   record       t <table id> _r <handle>
 *   index entry  t <table id> _i <index id> <key parts> [<handle>]
 *   catalog      m …
 */
import type { ByteString } from "@skein/mysql";
import type { Integer } from "../values/value.ts";

/** The prefix shared by all records of a table, or all entries of an index. */
export type KeySpace = ByteString;
/** Identifies a row within its table: `intHandle`, or the key parts of a primary key that is not a single integer. */
export type Handle = ByteString;

/** Includes `start` and excludes `end`. */
export interface KeyRange {
  readonly start: ByteString;
  readonly end: ByteString;
}

export interface Pair {
  readonly key: ByteString;
  readonly value: ByteString;
}

const tablePrefixLength = 9;
const recordPrefixLength = 11;
const indexPrefixLength = 19;
const wordValues = 2 ** 32;

export const metaSpace: KeySpace = "m";
export const recordSpace = (tableId: number): KeySpace => `t${intHandle(tableId)}_r`;
export const indexSpace = (tableId: number, indexId: number): KeySpace => `t${intHandle(tableId)}_i${intHandle(indexId)}`;

export const isIndexKey = (key: ByteString): boolean => key[0] === "t" && key[recordPrefixLength - 1] === "i";
export const handleOfRecord = (key: ByteString): Handle => key.slice(recordPrefixLength);
export const tablePrefixOfKey = (key: ByteString): ByteString => key.slice(0, tablePrefixLength);
/** The records of the table that a record or an index entry belongs to. */
export const recordSpaceOfKey = (key: ByteString): KeySpace => `${tablePrefixOfKey(key)}_r`;

export function spaceOfKey(key: ByteString): KeySpace {
  if (key[0] !== "t") return metaSpace;
  return key.slice(0, isIndexKey(key) ? indexPrefixLength : recordPrefixLength);
}

/** Null for a key outside all tables. */
export function tableIdOfKey(key: ByteString): Integer | null {
  return key[0] === "t" && key.length >= tablePrefixLength ? intOfHandle(key.slice(1, tablePrefixLength)) : null;
}

/** Eight bytes that sort as the integers do. */
export function intHandle(value: Integer, isUnsigned = false): Handle {
  const upper = typeof value === "number" ? Math.floor(value / wordValues) : Number(value >> 32n);
  const low = typeof value === "number" ? value >>> 0 : Number(BigInt.asUintN(32, value));
  const high = isUnsigned ? upper : upper ^ 0x8000_0000;
  return wordBytes(high) + wordBytes(low);
}

const wordBytes = (word: number): ByteString => String.fromCharCode(word >>> 24, (word >>> 16) & 0xff, (word >>> 8) & 0xff, word & 0xff);

export function intOfHandle(handle: Handle, isUnsigned = false): Integer {
  const value = Buffer.from(handle, "latin1").readBigUInt64BE() - (isUnsigned ? 0n : 1n << 63n);
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

/** The smallest key greater than `key`. */
export const keyAfter = (key: ByteString): ByteString => `${key}\0`;

/** The smallest key greater than all keys with the prefix, which must begin with a key space. */
export function prefixEnd(prefix: ByteString): ByteString {
  let last = prefix.length - 1;
  while (prefix.charCodeAt(last) === 0xff) last--;
  return prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
}

export const prefixRange = (prefix: ByteString): KeyRange => ({ start: prefix, end: prefixEnd(prefix) });

/** What is left of a range after a scan has reached `key`. */
export function rangeBeyond({ start, end }: KeyRange, key: ByteString, reverse: boolean): KeyRange {
  return reverse ? { start, end: key } : { start: keyAfter(key), end };
}
