/** Keys as values: order, ranges, neighbours. An empty end of a range is the end of all keys. */
import { compareBytes } from "@skein/base";

/** The smallest key after `key`. */
export function nextKey(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** The smaller of two range ends. */
export function earlierEnd(a: Uint8Array, b: Uint8Array): Uint8Array {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  return compareBytes(a, b) < 0 ? a : b;
}

export function laterKey(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareBytes(a, b) < 0 ? b : a;
}

const printedMax = 64;

export function hex(key: Uint8Array): string {
  const text = Array.from(key.subarray(0, printedMax), (byte) => byte.toString(16).padStart(2, "0")).join("");
  return key.length > printedMax ? `${text}… (${key.length} bytes)` : text;
}
