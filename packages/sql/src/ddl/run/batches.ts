/** Works through a key space in short transactions that give way to those of users. */
import { type World, yieldToEventLoop } from "@skein/base";
import { type KeyRange, type KeySpace, keyAfter, type Pair, prefixRange } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import { decodeRecord, encodeRecord } from "../../catalog/records.ts";
import type { Engine } from "../../engine/engine.ts";
import { endsTransaction, engineErrors, isWriteConflict } from "../../engine/errors.ts";
import type { Reader, Transaction } from "../../engine/storage.ts";
import { transact } from "../../engine/transact.ts";
import type { Progress } from "../job-records.ts";

export interface BatchOptions {
  readonly world: World;
  readonly engine: Engine;
  readonly signal: AbortSignal;
  readonly deadlineMs: () => number;
  /** How long to keep trying a row that stays locked. */
  readonly lockWaitMs: number;
  /** Where each batch records how far the work has come, so that another server can resume it. */
  readonly progressKey?: ByteString;
  /** For work on keys that nobody else writes. */
  readonly isOptimistic?: boolean;
}

/** The pairs are not locked and may be out of date. */
type Work<T> = (pairs: readonly Pair[], transaction: Transaction) => Promise<T>;

const batchPairsMax = 2048;
const batchBytesMax = 2 ** 20;
const lockedRetryMs = 10;

/** Yields the result of each committed batch. Keys appended after the start are left to their writers. */
export async function* inBatches<T>(space: KeySpace, options: BatchOptions, work: Work<T>): AsyncGenerator<T> {
  const { clock } = options.world;
  let range = await occupiedRange(space, options);
  let limit = batchPairsMax / 8;
  let advancedAtMs = clock.monotonicMs();
  for (;;) {
    await yieldToEventLoop(clock);
    options.signal.throwIfAborted();
    try {
      const batch = await runBatch(range, limit, options, work);
      if (batch === undefined) return;
      range = { ...range, start: batch.next };
      limit = Math.min(limit * 2, batchPairsMax);
      advancedAtMs = clock.monotonicMs();
      yield batch.result;
    } catch (error) {
      const isContended = engineErrors.lockWaitTimeout.is(error) || isWriteConflict(error) || endsTransaction(error);
      if (!isContended || (limit === 1 && clock.monotonicMs() - advancedAtMs > options.lockWaitMs)) throw error;
      if (limit === 1) await clock.sleep(lockedRetryMs, options.signal);
      limit = Math.ceil(limit / 4);
    }
  }
}

/** Locks rows and returns those that still exist. Only a single row is waited for, since a batch that waits could deadlock a user. */
export async function lockRecords(
  keys: readonly ByteString[],
  transaction: Transaction,
  waitMs = keys.length === 1 ? 1000 : 0,
): Promise<Pair[]> {
  const values = await transaction.lock(keys, { waitMs });
  return keys.flatMap((key, at) => {
    const value = values[at] ?? null;
    return value === null ? [] : [{ key, value }];
  });
}

function occupiedRange(space: KeySpace, { engine, signal }: BatchOptions): Promise<KeyRange> {
  return transact(engine.storage, async (transaction) => {
    transaction.startStatement({ signal });
    for await (const [last] of transaction.snapshot().pairs(prefixRange(space), { reverse: true, limit: 1 }))
      if (last !== undefined) return { start: space, end: keyAfter(last.key) };
    return { start: space, end: space };
  });
}

async function runBatch<T>(range: KeyRange, limit: number, options: BatchOptions, work: Work<T>) {
  const { engine, signal, deadlineMs, progressKey, isOptimistic = false } = options;
  if (range.start >= range.end) return undefined;
  const transaction = engine.storage.begin({ isOptimistic });
  try {
    transaction.startStatement({ signal, lockWaitMs: 0 });
    // Only the stored position is right after a commit whose outcome was unknown.
    const [stored] = progressKey === undefined ? [] : await transaction.lock([progressKey], { waitMs: 1000 });
    const done = typeof stored === "string" ? (decodeRecord(stored) as Progress) : { next: range.start, rowCount: 0 };
    const pairs = await readBatch(transaction.snapshot(), { ...range, start: done.next }, limit);
    const last = pairs.at(-1);
    if (last === undefined) return undefined;
    const result = await work(pairs, transaction);
    await transaction.finishStatement();
    const progress: Progress = { next: keyAfter(last.key), rowCount: done.rowCount + pairs.length };
    if (progressKey !== undefined) transaction.put(progressKey, encodeRecord(progress));
    await transaction.commit({ deadlineMs });
    return { next: progress.next, result };
  } finally {
    await transaction.rollback();
  }
}

async function readBatch(reader: Reader, range: KeyRange, limit: number): Promise<Pair[]> {
  const batch: Pair[] = [];
  let bytes = 0;
  if (range.start >= range.end) return batch;
  for await (const pairs of reader.pairs(range, { limit })) {
    for (const pair of pairs) {
      batch.push(pair);
      bytes += pair.key.length + pair.value.length;
      if (bytes >= batchBytesMax) return batch;
    }
  }
  return batch;
}
