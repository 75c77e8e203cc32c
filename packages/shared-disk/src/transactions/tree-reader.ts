import { type KeyRange, type Pair, rangeBeyond, type Value } from "@skein/expression";
import { limitPairs, type Overlay, overlaid, type PairOptions, type Reader, type ScanRequest, scanPairs, unlessHidden } from "@skein/sql";
import type { Draft } from "../latches/draft.ts";
import { load } from "../tree/space.ts";
import { firstCells, seek } from "../tree/tree.ts";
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
    for (let rest: KeyRange | null = whole; rest !== null; ) {
      const range: KeyRange = rest;
      await this.#pace();
      const batch: Batch = await this.#tools.pages.run((draft) => readBatch(draft, range, reverse, snapshot), this.#view);
      rest = batch.rest;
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
    return ++this.#leafCount % leavesPerTurn === 0 ? new Promise((resolve) => this.#tools.world.clock.afterTurn(resolve)) : undefined;
  }
}

interface Batch {
  readonly pairs: Pair[];
  readonly rest: KeyRange | null;
}

function readBatch(draft: Draft, range: KeyRange, reverse: boolean, snapshot: number): Batch {
  const { cells, rest } = firstCells(draft, range, reverse);
  const pairs: Pair[] = [];
  let longValues = 0;
  for (const cell of cells) {
    const value = valueAt(draft, cell, snapshot);
    if (value === null) continue;
    const key = load(draft, cell.key);
    pairs.push({ key, value });
    if (value.length > draft.roomBytes && ++longValues === longValuesPerBatchMax) return { pairs, rest: rangeBeyond(range, key, reverse) };
  }
  return { pairs, rest };
}
