/**
 * Finds where an index differs from its table with one scan of each, since looking up every entry takes many times as long.
 * The rows are divided into stretches. Each has a sum of the hashes of the entries that its rows call for, less those that are stored.
 */
import { hexDigest } from "@skein/base";
import { indexSpace, type KeyRange, type Pair, prefixRange, recordSpace } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Index, Table } from "../catalog/table.ts";
import type { Reader } from "../engine/storage.ts";
import { entryOfRecord, recordKeyOfEntry } from "./index-facts.ts";

export interface Difference {
  readonly index: Index;
  /** Of record keys, ascending. */
  readonly ranges: readonly KeyRange[];
  /** Whether an entry points into one of the ranges. */
  readonly isSuspect: (entry: Pair) => boolean;
}

/** A double adds two such numbers exactly. */
const hashDigits = 13;
const modulus = 16 ** hashDigits;

/** The first of the indexes that differs. */
export async function findDifference(table: Table, indexes: readonly Index[], reader: Reader): Promise<Difference | undefined> {
  const whole = prefixRange(recordSpace(table.id));
  // The first stretch has no rows, and takes the entries that point before them.
  const starts = [whole.start];
  const balances = indexes.map((index) => ({ index, sums: [0] }));
  for await (const records of reader.pairs(whole)) {
    starts.push((records[0] as Pair).key);
    for (const { index, sums } of balances)
      sums.push(records.reduce((sum, record) => (sum + hashOf(entryOfRecord({ table, index }, record))) % modulus, 0));
  }
  const stretchOf = (entry: Pair) => lastAtOrBefore(starts, recordKeyOfEntry(table, entry.value));
  for (const { index, sums } of balances) {
    for await (const entries of reader.pairs(prefixRange(indexSpace(table.id, index.id))))
      for (const entry of entries) {
        const at = stretchOf(entry);
        sums[at] = ((sums[at] as number) - hashOf(entry)) % modulus;
      }
    const ranges = starts.flatMap((start, at) => (sums[at] === 0 ? [] : [{ start, end: starts[at + 1] ?? whole.end }]));
    if (ranges.length > 0) return { index, ranges, isSuspect: (entry) => sums[stretchOf(entry)] !== 0 };
  }
  return undefined;
}

function hashOf({ key, value }: Pair): number {
  return Number.parseInt(hexDigest("sha1", Buffer.from(`${key.length} ${key}${value}`, "latin1")).slice(0, hashDigits), 16);
}

function lastAtOrBefore(starts: readonly ByteString[], key: ByteString): number {
  let [low, high] = [0, starts.length];
  while (high - low > 1) {
    const middle = (low + high) >>> 1;
    if ((starts[middle] as ByteString) <= key) low = middle;
    else high = middle;
  }
  return low;
}
