/** Scans of what the stores hold, without a transaction's own writes. */
import { keyText } from "@skein/base";
import { canRunOnStore, decodeScanOutput, encodeScanTask, type KeyRange, type Pair, type Value } from "@skein/expression";
import type { RegionSnapshot, ScanRange } from "@skein/kvclient";
import { runProgram } from "../scan-pairs.ts";
import type { ScanRequest } from "../storage.ts";
import { scanRangeOf } from "./bytes.ts";
import { throwAsSqlError } from "./client-errors.ts";

export interface StoredScan {
  readonly snapshot: RegionSnapshot;
  readonly reverse: boolean;
  readonly signal: AbortSignal | undefined;
}

export interface PairPage {
  readonly pairs: readonly Pair[];
  readonly rest: ScanRange | null;
}

/** A range that ends within its first page is not worth a task for a store's worker thread. */
const firstPagePairs = 256;
const pagePairs = 1024;
/** How many ranges are read at once. */
const openRangesMax = 32;
/** The most pages to read between two attempts to hand a range to a store that declines. */
const plainPagesMax = 64;

async function readPage({ snapshot, reverse, signal }: StoredScan, range: ScanRange, pairsMax: number): Promise<PairPage> {
  signal?.throwIfAborted();
  const { pairs, rest } = await snapshot.page(range, pairsMax, reverse).catch(throwAsSqlError);
  return { pairs: pairs.map(({ key, value }) => ({ key: keyText(key), value: keyText(value) })), rest };
}

/** Each range with its first page, in scan order. `wanted` is how many pairs will probably be enough. */
export async function* openRanges(scan: StoredScan, ranges: readonly KeyRange[], wanted = Infinity): AsyncGenerator<[KeyRange, PairPage]> {
  const ordered = ranges.filter(({ start, end }) => start < end);
  if (scan.reverse) ordered.reverse();
  const pairsMax = Math.min(wanted, firstPagePairs);
  for (let at = 0; at < ordered.length; at += openRangesMax) {
    const open = async (range: KeyRange): Promise<[KeyRange, PairPage]> => [range, await readPage(scan, scanRangeOf(range), pairsMax)];
    yield* await Promise.all(ordered.slice(at, at + openRangesMax).map(open));
  }
}

/** Batches may be empty. */
export async function* storedPairs(scan: StoredScan, first: PairPage): AsyncGenerator<readonly Pair[]> {
  for (let page = first; ; page = await readPage(scan, page.rest, pagePairs)) {
    yield page.pairs;
    if (page.rest === null) return;
  }
}

/**
 * A store runs the program as far as it can. It stops at a lock, an error or a warning, and may be too busy or too old. This server then
 * reads ordinary pages, which resolves the lock or reproduces the error. Batches may be empty.
 */
export async function* storedRows(scan: StoredScan, first: PairPage, request: ScanRequest, rowsMax: number): AsyncGenerator<Value[][]> {
  let rows = runProgram(first.pairs, request, rowsMax);
  let { rest } = first;
  let declines = 0;
  let plainPagesLeft = rest !== null && canRunOnStore(request.program) ? 0 : Infinity;
  for (let left = rowsMax - rows.length; ; left -= rows.length) {
    yield rows;
    if (rest === null || left <= 0) return;
    const computed = plainPagesLeft === 0 ? await computePage(scan, rest, request, left) : null;
    if (computed !== null) {
      ({ rows, rest } = computed);
      declines = 0;
      continue;
    }
    plainPagesLeft = (plainPagesLeft || Math.min(2 ** declines++, plainPagesMax)) - 1;
    const page = await readPage(scan, rest, pagePairs);
    rows = runProgram(page.pairs, request, left);
    rest = page.rest;
  }
}

async function computePage({ snapshot, reverse, signal }: StoredScan, range: ScanRange, { program, inputs }: ScanRequest, rowsMax: number) {
  signal?.throwIfAborted();
  const task = encodeScanTask({ program, inputs, reverse, rowsMax });
  const page = task === null ? null : await snapshot.compute(range, task, reverse).catch(throwAsSqlError);
  return page === null ? null : { rows: decodeScanOutput(page.output), rest: page.rest };
}
