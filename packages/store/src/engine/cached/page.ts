/** A run of pairs packed into one buffer, which costs the garbage collector little and can be sent to another thread. */
import { keyText } from "@skein/base";
import type { KeyRange, Pair } from "../engine.ts";

/** A key range as `keyText`, so that `<` compares its bounds. */
export interface Span {
  readonly start: string;
  readonly end: string;
}

export interface PackedPairs {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Where each key and each value begins, in turn, and where the last value ends. */
  readonly offsets: Uint32Array<ArrayBuffer>;
}

/** All pairs of a span, in ascending order. */
export interface Page extends Span, PackedPairs {}

/** Sorts after every key. */
export const endOfKeys = "\u0100";

export const spanOf = ({ start, end }: KeyRange): Span => ({ start: keyText(start), end: end.length === 0 ? endOfKeys : keyText(end) });
export const rangeOf = ({ start, end }: Span): KeyRange => ({
  start: Buffer.from(start, "latin1"),
  end: Buffer.from(end === endOfKeys ? "" : end, "latin1"),
});
/** The end of the shortest span that includes a pair. */
export const endAfter = ({ key }: Pair): string => `${keyText(key)}\0`;
export const bytesIn = (pairs: readonly Pair[]): number => pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
export const pairCount = ({ offsets }: PackedPairs): number => offsets.length >> 1;

export function pack(pairs: readonly Pair[]): PackedPairs {
  const bytes = new Uint8Array(bytesIn(pairs));
  const offsets = new Uint32Array(2 * pairs.length + 1);
  let used = 0;
  let count = 0;
  for (const { key, value } of pairs) {
    bytes.set(key, used);
    offsets[++count] = used += key.length;
    bytes.set(value, used);
    offsets[++count] = used += value.length;
  }
  return { bytes, offsets };
}

/** The key and the value are views, which must not be changed. */
export function pairAt({ bytes: { buffer }, offsets }: PackedPairs, index: number): Pair {
  const keyAt = offsets[2 * index] as number;
  const valueAt = offsets[2 * index + 1] as number;
  return {
    key: new Uint8Array(buffer, keyAt, valueAt - keyAt),
    value: new Uint8Array(buffer, valueAt, (offsets[2 * index + 2] as number) - valueAt),
  };
}

/** The number of pairs whose keys sort before a bound. */
export function countBefore(page: Page, bound: string): number {
  let low = 0;
  let high = pairCount(page);
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(page, middle, bound)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isBefore({ bytes, offsets }: Page, index: number, bound: string): boolean {
  const keyAt = offsets[2 * index] as number;
  const length = (offsets[2 * index + 1] as number) - keyAt;
  for (let at = 0; at < length && at < bound.length; at++) {
    const difference = (bytes[keyAt + at] as number) - bound.charCodeAt(at);
    if (difference !== 0) return difference < 0;
  }
  return length < bound.length;
}
