/**
 * The memcomparable form of a key, in which region boundaries and the keys of transactions are kept: groups of 8 bytes, padded with
 * zeros, each followed by 0xFF − padding. The last group has padding, so that no key is a prefix of another.
 *
 *   "abc" → 61 62 63 00 00 00 00 00 fa      "" → 00×8 f7
 */

const groupBytes = 8;
const marker = 0xff;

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
