/**
 * How user keys become the engine's keys.
 *
 *   memcomparable   groups of 8 bytes, padded with zeros, each followed by 0xFF − padding; the last group has padding, so that
 *                   no key is a prefix of another:   "abc" → 61 62 63 00 00 00 00 00 fa      "" → 00×8 f7
 *   lock            memcomparable(user key)
 *   default, write  memcomparable(user key) ++ ^timestamp, big endian: of one key the newest comes first
 */
import { copyBytes } from "@skein/base";

const groupBytes = 8;
const timestampBytes = 8;
const marker = 0xff;
/** A view of a key itself would move the key off the heap, which costs more than everything else here. */
const scratch = new DataView(new ArrayBuffer(timestampBytes));

export const maxTs = 0xffff_ffff_ffff_ffffn;

export function encodeKey(userKey: Uint8Array): Uint8Array {
  const groups = Math.floor(userKey.length / groupBytes) + 1;
  const out = new Uint8Array(groups * (groupBytes + 1));
  let from = 0;
  let to = 0;
  for (let group = 0; group < groups; group++) {
    const end = Math.min(from + groupBytes, userKey.length);
    const padding = groupBytes - (end - from);
    while (from < end) out[to++] = userKey[from++] as number;
    to += padding;
    out[to++] = marker - padding;
  }
  return out;
}

/** Null if it is not memcomparable or has trailing bytes. */
export function decodeKey(encoded: Uint8Array): Uint8Array | null {
  if (encoded.length === 0 || encoded.length % (groupBytes + 1) !== 0) return null;
  const groups = encoded.length / (groupBytes + 1);
  const padding = marker - (encoded[encoded.length - 1] as number);
  if (padding < 1 || padding > groupBytes) return null;
  const out = new Uint8Array(groups * groupBytes - padding);
  let to = 0;
  for (let group = 0; group < groups; group++) {
    const start = group * (groupBytes + 1);
    const isLast = group === groups - 1;
    if (!isLast && encoded[start + groupBytes] !== marker) return null;
    const count = isLast ? groupBytes - padding : groupBytes;
    for (let i = 0; i < count; i++) out[to++] = encoded[start + i] as number;
    for (let i = count; i < groupBytes; i++) if (encoded[start + i] !== 0) return null;
  }
  return out;
}

/** The length of the memcomparable key that the bytes from `start` to `end` begin with, or 0 if they begin with none. */
export function encodedLength(bytes: Uint8Array, start = 0, end = bytes.length): number {
  let at = start + groupBytes;
  while (at < end && bytes[at] === marker) at += groupBytes + 1;
  if (at >= end) return 0;
  const padding = marker - (bytes[at] as number);
  if (padding > groupBytes) return 0;
  for (let pad = at - padding; pad < at; pad++) if (bytes[pad] !== 0) return 0;
  return at + 1 - start;
}

/** Whether it has the form of a lock's key. Other keys of that family are raw. */
export function isEncodedKey(key: Uint8Array): boolean {
  return key.length > 0 && encodedLength(key) === key.length;
}

/** Whether it has the form of a version's key. Other keys of `write` and `default` are raw. */
export function isVersionKey(key: Uint8Array): boolean {
  return key.length > timestampBytes && encodedLength(key) === key.length - timestampBytes;
}

/** The smallest user key whose encoding is not before `boundary`. Raw splits make boundaries that are no encoded keys. */
export function userKeyFrom(boundary: Uint8Array): Uint8Array {
  const out: number[] = [];
  let start = 0;
  for (; boundary[start + groupBytes] === marker; start += groupBytes + 1) out.push(...boundary.subarray(start, start + groupBytes));
  const group = boundary.subarray(start, start + groupBytes);
  const countOfMarker = groupBytes - (marker - (boundary[start + groupBytes] ?? 0));
  const hasSuffix = boundary.length > start + groupBytes + 1;
  const count = Math.max(group.findLastIndex((byte) => byte !== 0) + 1, countOfMarker + (hasSuffix ? 1 : 0));
  return Uint8Array.from([...out, ...group.subarray(0, count)]);
}

/** `encoded` is memcomparable. */
export function versionKey(encoded: Uint8Array, ts: bigint): Uint8Array {
  const out = new Uint8Array(encoded.length + timestampBytes);
  out.set(encoded);
  scratch.setBigUint64(0, ts);
  for (let i = 0; i < timestampBytes; i++) out[encoded.length + i] = ~scratch.getUint8(i);
  return out;
}

/** The memcomparable part, as a view. */
export function keyOfVersion(key: Uint8Array): Uint8Array {
  return key.subarray(0, Math.max(0, key.length - timestampBytes));
}

/** Whether two versions belong to one key. */
export function isSameKey(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = a.length - timestampBytes - 1; i >= 0; i--) if (a[i] !== b[i]) return false;
  return true;
}

export function timestampOf(key: Uint8Array): bigint {
  if (key.length < timestampBytes) return 0n;
  for (let i = 0; i < timestampBytes; i++) scratch.setUint8(i, ~(key[key.length - timestampBytes + i] as number));
  return scratch.getBigUint64(0);
}

/** The smallest engine key after all versions of an encoded key. */
export function behind(encoded: Uint8Array): Uint8Array {
  // The last byte is 0xFF − padding with padding ≥ 1, so that it can always be raised.
  const out = copyBytes(encoded);
  out[out.length - 1] = (out[out.length - 1] as number) + 1;
  return out;
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** Timestamps are milliseconds << 18 | a counter. */
export function physicalMs(ts: bigint): bigint {
  return ts >> 18n;
}
