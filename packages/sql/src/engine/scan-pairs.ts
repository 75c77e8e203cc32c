/** Reading steps that all engines share. */
import { handleOfEntry, type Pair, recordSpaceOfKey, startScan, type Value } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { ScanRequest } from "./storage.ts";

type PairBatches = AsyncIterable<readonly Pair[]> | Iterable<readonly Pair[]>;

/** Runs a request's program in this process, over the pairs of its ranges. */
export async function* scanPairs(batches: PairBatches, request: ScanRequest): AsyncGenerator<Value[][]> {
  let left = request.limit ?? Infinity;
  if (left <= 0) return;
  for await (const pairs of batches) {
    const rows = runProgram(pairs, request, left);
    left -= rows.length;
    if (rows.length > 0) yield rows;
    if (left <= 0) return;
  }
}

export function runProgram(pairs: readonly Pair[], { program, inputs }: ScanRequest, rowsMax: number): Value[][] {
  const scan = startScan(program, inputs);
  for (const { key, value } of pairs) if (scan.add(key, value) >= rowsMax) break;
  return scan.finish();
}

/** Ends after `limit` pairs, and leaves out empty batches. */
export async function* limitPairs(batches: PairBatches, limit = Infinity): AsyncGenerator<readonly Pair[]> {
  let left = limit;
  if (left <= 0) return;
  for await (const pairs of batches) {
    if (pairs.length > 0) yield pairs.length > left ? pairs.slice(0, left) : pairs;
    left -= pairs.length;
    if (left <= 0) return;
  }
}

export const recordKeyOfEntry = (key: ByteString, value: ByteString): ByteString => recordSpaceOfKey(key) + handleOfEntry(value);
