/**
 * How user keys become the engine's keys. `@skein/kvproto/keys` defines the memcomparable form.
 *
 *   lock            memcomparable(user key)
 *   default, write  memcomparable(user key) ++ ^timestamp, big endian: of one key the newest comes first
 */
import { copyBytes } from "@skein/base";
import { encodedLength } from "@skein/kvproto/keys";

const timestampBytes = 8;
/** A view of a key itself would move the key off the heap, which costs more than everything else here. */
const scratch = new DataView(new ArrayBuffer(timestampBytes));

export const maxTs = 0xffff_ffff_ffff_ffffn;

/** Whether it has the form of a lock's key. Other keys of that family are raw. */
export function isEncodedKey(key: Uint8Array): boolean {
  return key.length > 0 && encodedLength(key) === key.length;
}

/** Whether it has the form of a version's key. Other keys of `write` and `default` are raw. */
export function isVersionKey(key: Uint8Array): boolean {
  return key.length > timestampBytes && encodedLength(key) === key.length - timestampBytes;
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
