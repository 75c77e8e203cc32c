/**
 * The stored form of records and index entries: a format byte, then for each column
 *
 *   varint(column id + 1)  varint(payload length * 8 + tag)  payload
 *
 * A row describes itself, so columns are added and dropped without rewriting it, and a reader skips what it does not need.
 */
import type { ByteString } from "@skein/mysql";
import { valueErrors } from "../errors.ts";
import type { Value } from "../values/value.ts";
import { type Handle, handleOfRecord } from "./keys.ts";

export interface StoredColumn {
  readonly id: number;
  /** The value in rows that were written before the column was added. Default NULL. */
  readonly missing?: Value;
}

export type RowDecoder = (key: ByteString, value: ByteString) => Value[];

/** Reads as the row's handle, from records and index entries alike. */
export const handleColumnId = -1;

const formatByte = 0x81;
const tags = { null: 0, positive: 1, negative: 2, double: 3, bigint: 4, bytes: 5 } as const;
/** Room for a column's id, its header, and a double. */
const columnBytesMax = 16;
/** Shorter strings are copied faster by a loop than by a native call. */
const nativeCopyMin = 24;
const sharedOutput = Buffer.allocUnsafeSlow(64 * 1024);
const doubleBytes = Buffer.alloc(8);

export function encodeRow(columnIds: readonly number[], values: readonly Value[]): ByteString {
  return encode(null, columnIds, values);
}

export function encodeIndexValue(handle: Handle, columnIds: readonly number[], values: readonly Value[]): ByteString {
  return encode(handle, columnIds, values);
}

/** Returns the columns in the order given. */
export function rowDecoder(columns: readonly StoredColumn[]): RowDecoder {
  const blank = columns.map(({ missing }) => missing ?? null);
  const positions: (number | undefined)[] = [];
  const repeats: { readonly from: number; readonly to: number }[] = [];
  for (const [position, { id }] of columns.entries()) {
    const first = positions[id + 1];
    if (first === undefined) positions[id + 1] = position;
    else repeats.push({ from: first, to: position });
  }
  const handleAt = positions[handleColumnId + 1];
  return (key, value) => {
    const row = blank.slice();
    if (!readColumns(value, positions, columns.length - repeats.length, row)) throw valueErrors.unreadableRow(key);
    if (handleAt !== undefined) row[handleAt] ??= handleOfRecord(key);
    for (const { from, to } of repeats) row[to] = row[from] ?? null;
    return row;
  };
}

const decodeHandle = rowDecoder([{ id: handleColumnId }]);

export const handleOfEntry = (value: ByteString): Handle => decodeHandle("", value)[0] as Handle;

/** A plain list, without the format byte and column ids. */
export function encodeValues(values: readonly Value[]): ByteString {
  const output = outputFor(values, 0);
  let at = 0;
  for (const value of values) at = writeValue(output, at, value);
  return output.toString("latin1", 0, at);
}

export function decodeValues(bytes: ByteString): Value[] {
  const values: Value[] = [];
  for (let at = 0; at < bytes.length;) {
    const header = readVarint(bytes, at);
    const start = at + varintLength(header);
    at = start + (header >>> 3);
    values.push(readPayload(bytes, header & 7, start, at));
  }
  return values;
}

function outputFor(values: readonly Value[], extraBytes: number): Buffer {
  let bytesMax = (values.length + 1) * columnBytesMax + extraBytes;
  for (const value of values) if (typeof value === "string" || typeof value === "bigint") bytesMax += String(value).length;
  return bytesMax <= sharedOutput.length ? sharedOutput : Buffer.allocUnsafe(bytesMax);
}

function encode(handle: Handle | null, columnIds: readonly number[], values: readonly Value[]): ByteString {
  const output = outputFor(values, handle?.length ?? 0);
  output[0] = formatByte;
  let at = handle === null ? 1 : writeColumn(output, 1, handleColumnId, handle);
  for (let index = 0; index < columnIds.length; index++) at = writeColumn(output, at, columnIds[index] as number, values[index] ?? null);
  return output.toString("latin1", 0, at);
}

/** Like the other writers, returns the offset after what it wrote. */
function writeColumn(output: Buffer, start: number, id: number, value: Value): number {
  return writeValue(output, writeVarint(output, start, id + 1), value);
}

function writeValue(output: Buffer, at: number, value: Value): number {
  if (value === null) return writeVarint(output, at, tags.null);
  if (typeof value === "string") return writeBytes(output, at, tags.bytes, value);
  if (typeof value === "bigint") return writeBytes(output, at, tags.bigint, value.toString());
  if (Number.isSafeInteger(value) && !Object.is(value, -0)) return writeInteger(output, at, value);
  return output.writeDoubleBE(value, writeVarint(output, at, 8 * 8 + tags.double));
}

function writeInteger(output: Buffer, start: number, value: number): number {
  let length = 0;
  for (let rest = Math.abs(value); rest > 0; rest = Math.floor(rest / 256)) output[start + ++length] = rest % 256;
  output[start] = length * 8 + (value < 0 ? tags.negative : tags.positive);
  return start + 1 + length;
}

function writeBytes(output: Buffer, start: number, tag: number, bytes: ByteString): number {
  const at = writeVarint(output, start, bytes.length * 8 + tag);
  if (bytes.length >= nativeCopyMin) output.write(bytes, at, "latin1");
  else for (let index = 0; index < bytes.length; index++) output[at + index] = bytes.charCodeAt(index);
  return at + bytes.length;
}

function writeVarint(output: Buffer, start: number, value: number): number {
  let at = start;
  let rest = value;
  for (; rest >= 0x80; rest >>>= 7) output[at++] = (rest & 0x7f) | 0x80;
  output[at] = rest;
  return at + 1;
}

/** Fills `row` and stops when it has `count` columns. False if the value is malformed. */
function readColumns(value: ByteString, positions: readonly (number | undefined)[], count: number, row: Value[]): boolean {
  if (value.charCodeAt(0) !== formatByte) return false;
  for (let at = 1, left = count; left > 0 && at < value.length;) {
    const slot = readVarint(value, at);
    at += varintLength(slot);
    const header = readVarint(value, at);
    const start = at + varintLength(header);
    const tag = header & 7;
    at = start + (header >>> 3);
    if (at > value.length || tag > tags.bytes) return false;
    const position = positions[slot];
    if (position === undefined) continue;
    row[position] = readPayload(value, tag, start, at);
    left--;
  }
  return true;
}

function readVarint(bytes: ByteString, start: number): number {
  let value = 0;
  for (let at = start, shift = 0; ; shift += 7) {
    const byte = bytes.charCodeAt(at++);
    value |= (byte & 0x7f) << shift;
    if ((byte & 0x80) === 0) return value;
  }
}

const varintLength = (value: number): number => (value < 0x80 ? 1 : Math.ceil((32 - Math.clz32(value)) / 7));

function readPayload(bytes: ByteString, tag: number, start: number, end: number): Value {
  if (tag === tags.bytes) return bytes.slice(start, end);
  if (tag === tags.null) return null;
  if (tag === tags.bigint) return BigInt(bytes.slice(start, end));
  if (tag === tags.double) {
    for (let index = 0; index < 8; index++) doubleBytes[index] = bytes.charCodeAt(start + index);
    return doubleBytes.readDoubleBE();
  }
  let magnitude = 0;
  for (let at = end - 1; at >= start; at--) magnitude = magnitude * 256 + bytes.charCodeAt(at);
  return tag === tags.negative ? -magnitude : magnitude;
}
