/**
 * A record that survives a torn write, and damage to either of its two copies.
 *
 *   copy: crc32 u32 · length u32 · sequence f64 · payload, padded to whole blocks
 *
 * The payload is a JSON object that also names its `format`, or null.
 */
import { assert, checkFormat, crc32, type DiskFile, storedFormats } from "@skein/base";
import type { Place } from "./core/layout.ts";

export const blockBytes = 4096;
const headerBytes = 16;

type RecordFile = Pick<DiskFile, "read" | "write" | "sync">;

interface Copy {
  readonly offset: number;
  /** 0 if the copy is empty or damaged. */
  readonly sequence: number;
  readonly payload: Uint8Array | null;
}

/** Throws `newerFormat`, which names the record's place by `path`. */
export async function readRecord<Value>(file: Pick<RecordFile, "read">, place: Place, path: string): Promise<Value | null> {
  const [, newest] = await readCopies(file, place);
  return valueOf(newest, path) as Value | null;
}

function valueOf({ payload }: Copy, path: string): object | null {
  const stored = payload && (JSON.parse(new TextDecoder().decode(payload)) as { readonly format?: number } | null);
  if (stored === null) return null;
  const { format, ...value } = stored;
  checkFormat("shared disk", path, format);
  return value;
}

/** Durable when it returns. The older copy goes first, so one of the two is intact at every moment. Throws like `readRecord`. */
export async function writeRecord(file: RecordFile, place: Place, value: object | null, path: string): Promise<void> {
  const payload = new TextEncoder().encode(JSON.stringify(value && { ...value, format: storedFormats["shared disk"] }));
  const length = headerBytes + payload.length;
  assert(length <= place.bytes, `a record of ${length} bytes fits its place`);
  const copies = await readCopies(file, place);
  valueOf(copies[1], path);
  const bytes = new Uint8Array(wholeBlocks(length));
  const view = new DataView(bytes.buffer);
  view.setUint32(4, length, true);
  view.setFloat64(8, copies[1].sequence + 1, true);
  bytes.set(payload, headerBytes);
  view.setUint32(0, crc32(bytes.subarray(4, length)), true);
  for (const { offset } of copies) {
    await file.write(offset, bytes);
    await file.sync();
  }
}

/** The older one first. */
async function readCopies(file: Pick<RecordFile, "read">, { offset, bytes }: Place): Promise<readonly [Copy, Copy]> {
  let first: Copy;
  let second: Copy;
  // A slow read can overlap the writes of both copies, which must not look like an empty record.
  for (let attempts = 1; ; attempts++) {
    const both = await file.read(offset, 2 * bytes);
    first = decode(offset, both.subarray(0, bytes));
    second = decode(offset + bytes, both.subarray(bytes));
    if (first.payload || second.payload || attempts === 3) break;
  }
  return first.sequence <= second.sequence ? [first, second] : [second, first];
}

function decode(offset: number, bytes: Uint8Array): Copy {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const length = bytes.length > headerBytes ? view.getUint32(4, true) : 0;
  const isIntact = length > headerBytes && length <= bytes.length && crc32(bytes.subarray(4, length)) === view.getUint32(0, true);
  return isIntact
    ? { offset, sequence: view.getFloat64(8, true), payload: bytes.subarray(headerBytes, length) }
    : { offset, sequence: 0, payload: null };
}

export function wholeBlocks(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes;
}
