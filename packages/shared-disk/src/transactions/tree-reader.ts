import { yieldToEventLoop } from "@skein/base";
import { type KeyRange, type Pair, rangeBeyond, type Value } from "@skein/expression";
import { limitPairs, type Overlay, overlaid, type PairOptions, type Reader, type ScanRequest, scanPairs, unlessHidden } from "@skein/sql";
import { readAheadPagesMax } from "../latches/copies.ts";
import type { Draft } from "../latches/draft.ts";
import type { Cell } from "../pages/page.ts";
import { load } from "../tree/space.ts";
import { firstCells, firstLeaves, seek } from "../tree/tree.ts";
import { valueAt } from "../tree/versions.ts";
import type { Tools } from "./tools.ts";

export interface ReadView extends Overlay {
  /** Called at each read, because a snapshot is taken at its first one. */
  readonly snapshot: (isOneKey: boolean) => Promise<number> | number;
  readonly signal: AbortSignal | undefined;
}

/** A long scan lets other sessions and the heartbeat run. */
const leavesPerTurn = 64;
const longValuesPerBatchMax = 8;
/** Batches grow from one leaf to this size: a LIMIT reads little, and an aggregate returns each group seldom. */
const batchBytesMax = 256 * 1024;
/** Short ranges and small limits take no page from a peer that they do not need. */
const leavesBeforeReadAhead = 4;

/** Reads a snapshot of the tree with a transaction's buffered writes laid over it. */
export class TreeReader implements Reader {
  readonly #tools: Tools;
  readonly #view: ReadView;
  #leafCount = 0;

  constructor(tools: Tools, view: ReadView) {
    this.#tools = tools;
    this.#view = view;
  }

  async get(key: string): Promise<string | null> {
    return (await this.getMany([key]))[0] ?? null;
  }

  async getMany(keys: readonly string[]): Promise<(string | null)[]> {
    const view = this.#view;
    const snapshot = await view.snapshot(keys.length === 1);
    await this.#pace();
    const step = (draft: Draft) =>
      draft.map(keys, (key) => {
        const own = view.writes.get(key, view.savepoint);
        return own === undefined ? unlessHidden(view, key, valueAt(draft, seek(draft, key).cell, snapshot)) : own.value;
      });
    return this.#tools.pages.run(step, view);
  }

  pairs(range: KeyRange, { reverse = false, limit }: PairOptions = {}): AsyncIterable<readonly Pair[]> {
    return limitPairs(this.#merged([range], reverse), limit);
  }

  scan(request: ScanRequest): AsyncIterable<Value[][]> {
    return scanPairs(this.#merged(request.ranges, request.reverse ?? false), request);
  }

  async *#merged(ranges: readonly KeyRange[], reverse: boolean): AsyncGenerator<readonly Pair[]> {
    const snapshot = await this.#view.snapshot(false);
    for (const range of reverse ? ranges.toReversed() : ranges) {
      const stored = this.#stored(range, reverse, snapshot);
      yield* this.#view.savepoint === 0 ? stored : overlaid(this.#view, stored, range, reverse);
    }
  }

  async *#stored(whole: KeyRange, reverse: boolean, snapshot: number): AsyncGenerator<readonly Pair[]> {
    let pairs: Pair[] = [];
    let bytes = 0;
    let bytesWanted = 0;
    let askedCount = 0;
    for (let rest: KeyRange | null = whole, readCount = 1; rest !== null; readCount++) {
      const range: KeyRange = rest;
      // Never further ahead than the scan has come. It asks again when half is left, so that the peer works meanwhile.
      const reach = readCount < leavesBeforeReadAhead ? 0 : Math.min(readCount, readAheadPagesMax);
      const leavesWanted = --askedCount <= reach / 2 ? reach : 0;
      await this.#pace();
      const batch: Batch = await this.#tools.pages.run((draft) => readBatch(draft, range, reverse, snapshot, leavesWanted), this.#view);
      rest = batch.rest;
      askedCount = Math.max(askedCount, batch.askedCount);
      for (const pair of batch.pairs) {
        pairs.push(pair);
        bytes += pair.key.length + pair.value.length;
      }
      if (rest !== null && bytes < bytesWanted) continue;
      yield pairs;
      bytesWanted = Math.min(2 * bytes, batchBytesMax);
      pairs = [];
      bytes = 0;
    }
  }

  #pace(): Promise<void> | undefined {
    this.#view.signal?.throwIfAborted();
    return ++this.#leafCount % leavesPerTurn === 0 ? yieldToEventLoop(this.#tools.world.clock) : undefined;
  }
}

interface Batch {
  readonly pairs: Pair[];
  readonly rest: KeyRange | null;
  /** So many of the following leaves are in the cache or on their way. */
  askedCount: number;
}

function readBatch(draft: Draft, range: KeyRange, reverse: boolean, snapshot: number, leavesWanted: number): Batch {
  const batch = readLeaf(draft, range, reverse, snapshot);
  const { rest } = batch;
  if (rest === null || leavesWanted === 0) return batch;
  const leaves = draft.foresee((trial) => firstLeaves(trial, rest, reverse, leavesWanted)) ?? [];
  draft.ahead.push(...leaves);
  batch.askedCount = leaves.length;
  return batch;
}

function readLeaf(draft: Draft, range: KeyRange, reverse: boolean, snapshot: number): Batch {
  const { cells, rest } = firstCells(draft, range, reverse);
  const pairs: Pair[] = [];
  let longValues = 0;
  let at = 0;
  try {
    for (; at < cells.length; at++) {
      const pair = pairAt(draft, cells[at] as Cell, snapshot);
      if (pair === null) continue;
      pairs.push(pair);
      if (pair.value.length > draft.roomBytes && ++longValues === longValuesPerBatchMax)
        return { pairs, rest: rangeBeyond(range, pair.key, reverse), askedCount: 0 };
    }
    return { pairs, rest, askedCount: 0 };
  } finally {
    // Where one long value or old version is lacking, those of the next rows usually are too.
    if (draft.missing.size > 0) {
      const count = longValues > 0 ? longValuesPerBatchMax - longValues : Math.min(Math.max(longValuesPerBatchMax, at), readAheadPagesMax);
      for (const cell of cells.slice(at, at + count)) draft.foresee((trial) => pairAt(trial, cell, snapshot));
    }
  }
}

function pairAt(draft: Draft, cell: Cell, snapshot: number): Pair | null {
  const value = valueAt(draft, cell, snapshot);
  return value === null ? null : { key: load(draft, cell.key), value };
}
