/** All data as it was at one timestamp. */
import { compareBytes, keyText, type World } from "@skein/base";
import { coprocessor, type kvrpcpb } from "@skein/kvproto";
import { earlierEnd, laterKey, nextKey } from "../core/keys.ts";
import { requireBytes } from "../core/require-bytes.ts";
import { kvErrors } from "../errors.ts";
import type { KeyValue, ScanRange } from "../raw/raw-client.ts";
import { batchedKeys, sendByRegion } from "../regions/by-region.ts";
import { moved, type RegionRequests, type SendOptions } from "../regions/region-requests.ts";
import { RetryBudget } from "../retry-budget.ts";
import type { LockResolver } from "./lock-resolver.ts";

export interface SnapshotScan extends ScanRange {
  /** The maximum number of pairs; unlimited by default. */
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
}

/**
 * A repeatable view at one timestamp, valid until the safe point passes it. Reads wait for other transactions' locks and resolve expired
 * ones. Rejects with `timedOut` or `tooOld`.
 */
export interface Snapshot {
  readonly timestamp: bigint;
  /** Null if the key did not exist then. */
  get(key: Uint8Array): Promise<Uint8Array | null>;
  /** Only those that exist, in the order asked. */
  batchGet(keys: readonly Uint8Array[]): Promise<readonly KeyValue[]>;
  /** In ascending or descending key order; pages are fetched on demand. */
  scan(scan: SnapshotScan): AsyncIterable<KeyValue>;
}

export interface SnapshotReads {
  /** Cancels reads, which reject with its reason. */
  readonly signal: AbortSignal;
  /** Like `signal`, but only checked between tries. */
  readonly interrupt?: AbortSignal | undefined;
  /** Default 40 000. */
  readonly patienceMs?: number;
  readonly byReplica?: boolean;
}

export interface Page {
  readonly pairs: readonly KeyValue[];
  /** What is left of the range; null at its end. */
  readonly rest: ScanRange | null;
}

export interface ComputedPage {
  readonly output: Uint8Array;
  readonly rest: ScanRange | null;
}

const pageMax = 256;
const computeMs = 20_000;

export class RegionSnapshot implements Snapshot {
  readonly timestamp: bigint;
  private readonly world: World;
  private readonly requests: RegionRequests;
  private readonly resolver: LockResolver;
  private readonly reads: SnapshotReads;
  /** Transactions that will be committed after this snapshot, if at all. */
  private readonly passable = new Set<bigint>();

  constructor(world: World, requests: RegionRequests, resolver: LockResolver, timestamp: bigint, reads: SnapshotReads) {
    this.world = world;
    this.requests = requests;
    this.resolver = resolver;
    this.timestamp = timestamp;
    this.reads = reads;
  }

  async get(key: Uint8Array): Promise<Uint8Array | null> {
    requireBytes(key);
    const budget = this.budget("a get");
    for (;;) {
      const region = await this.requests.regions.locate(key, budget);
      const answer = await this.requests.command(region, "Get", { key, version: this.timestamp }, budget, this.options());
      if (answer === moved) continue;
      if (answer.error === null) return answer.not_found ? null : answer.value;
      await this.pass([answer.error], budget);
    }
  }

  async batchGet(keys: readonly Uint8Array[]): Promise<readonly KeyValue[]> {
    for (const key of keys) requireBytes(key);
    const budget = this.budget("a batch get");
    const found = new Map<string, KeyValue>();
    const errors: kvrpcpb.KeyError[] = [];
    await sendByRegion(this.requests.regions, keys, budget, {
      ...batchedKeys,
      send: async (region, part) => {
        const request = { keys: part, version: this.timestamp };
        const answer = await this.requests.command(region, "BatchGet", request, budget, this.options());
        if (answer === moved) return part;
        if (mayBeTooLarge(answer.error) && part.length > 1) {
          const middle = part.length >> 1;
          for (const half of [part.slice(0, middle), part.slice(middle)])
            for (const pair of await this.batchGet(half)) found.set(keyText(pair.key), pair);
          return [];
        }
        if (answer.error !== null) {
          errors.push(answer.error);
          return part;
        }
        const again: Uint8Array[] = [];
        for (const pair of answer.pairs) {
          if (pair.error === null) found.set(keyText(pair.key), { key: pair.key, value: pair.value });
          else {
            errors.push(pair.error);
            again.push(pair.key.length > 0 ? pair.key : (pair.error.locked?.key ?? pair.key));
          }
        }
        return again;
      },
      afterRound: async () => {
        if (errors.length > 0) await this.pass(errors.splice(0), budget);
      },
    });
    return keys.flatMap((key) => found.get(keyText(key)) ?? []);
  }

  async *scan({ start, end, limit = Number.MAX_SAFE_INTEGER, reverse = false, keysOnly = false }: SnapshotScan): AsyncGenerator<KeyValue> {
    requireBytes(start, end);
    let range = nonEmpty({ start, end });
    for (let left = limit; left > 0 && range !== null;) {
      const { pairs, rest } = await this.page(range, Math.min(left, pageMax), reverse, keysOnly);
      for (const { key, value } of pairs) yield { key, value };
      left -= pairs.length;
      range = rest;
    }
  }

  /** The first pairs of a range that is not empty. They come from one region, so there may be none although the range has more. */
  async page(range: ScanRange, pairsMax: number, reverse: boolean, keysOnly = false): Promise<Page> {
    const budget = this.budget("a scan");
    for (let limit = pairsMax; ;) {
      const { region, inside, beyond } = await this.firstRegion(range, reverse, budget);
      const request = {
        start_key: reverse ? inside.end : inside.start,
        end_key: reverse ? inside.start : inside.end,
        limit,
        version: this.timestamp,
        key_only: keysOnly,
        reverse,
      };
      const answer = await this.requests.command(region, "Scan", request, budget, this.options());
      if (answer === moved) continue;
      const { error, pairs } = answer;
      if (mayBeTooLarge(error) && limit > 1) limit = Math.ceil(limit / 8);
      else if (error !== null) await this.pass([error], budget);
      else if (pairs.some((pair) => pair.error !== null))
        await this.pass(
          pairs.flatMap((pair) => pair.error ?? []),
          budget,
        );
      else {
        const last = pairs[limit - 1];
        if (last === undefined) return { pairs, rest: beyond };
        return { pairs, rest: nonEmpty(reverse ? { start: range.start, end: last.key } : { start: nextKey(last.key), end: range.end }) };
      }
    }
  }

  /** Has a store run an encoded scan task over the first part of a range. Null if it declines; `page` can read that part instead. */
  async compute(range: ScanRange, task: Uint8Array, reverse: boolean): Promise<ComputedPage | null> {
    const budget = this.budget("a scan");
    for (;;) {
      const { region, inside, beyond } = await this.firstRegion(range, reverse, budget);
      const request = { tp: coprocessor.scanTaskType, data: task, start_ts: this.timestamp, ranges: [inside] };
      const answer = await this.requests.command(region, "Coprocessor", request, budget, { ...this.options(), timeoutMs: computeMs });
      if (answer === moved) continue;
      if (answer.other_error !== "") return null;
      const done = answer.range;
      if (done === null) return { output: answer.data, rest: beyond };
      return {
        output: answer.data,
        rest: nonEmpty(reverse ? { start: range.start, end: done.start } : { start: done.end, end: range.end }),
      };
    }
  }

  /** Divides a range at the boundary of the region where its scan begins. */
  private async firstRegion({ start, end }: ScanRange, reverse: boolean, budget: RetryBudget) {
    const { regions } = this.requests;
    const region = reverse ? await regions.locateBefore(end, budget) : await regions.locate(start, budget);
    const boundary = reverse ? region.startKey : region.endKey;
    return {
      region,
      inside: { start: laterKey(start, region.startKey), end: earlierEnd(end, region.endKey) },
      beyond: boundary.length === 0 ? null : nonEmpty(reverse ? { start, end: boundary } : { start: boundary, end }),
    };
  }

  private budget(what: string): RetryBudget {
    return new RetryBudget(this.world, what, this.reads.patienceMs ?? 40_000, this.reads.signal, this.reads.interrupt);
  }

  private options(): SendOptions {
    return {
      byReplica: this.reads.byReplica ?? false,
      ...(this.passable.size === 0 ? {} : { context: { resolved_locks: [...this.passable] } }),
    };
  }

  /** Resolves or waits for the locks that blocked a read. */
  private async pass(errors: readonly kvrpcpb.KeyError[], budget: RetryBudget): Promise<void> {
    const locks: kvrpcpb.LockInfo[] = [];
    for (const error of errors) {
      if (error.locked === null) throw refusalOf(error, this.timestamp);
      locks.push(error.locked);
    }
    const { waitMs, passable } = await this.resolver.resolve(locks, this.timestamp, budget);
    for (const startTs of passable) this.passable.add(startTs);
    const first = locks[0];
    if (waitMs > 0 && first !== undefined) await budget.wait("lockFast", kvErrors.lockWaitTimedOut([first.key, first.lock_version]));
  }
}

const nonEmpty = (range: ScanRange): ScanRange | null =>
  range.end.length === 0 || compareBytes(range.start, range.end) < 0 ? range : null;

/** The protocol reports collected versions only in its text. */
function refusalOf({ abort, retryable }: kvrpcpb.KeyError, timestamp: bigint): Error {
  const safePoint = /GC safe point is (\d+)/.exec(abort)?.[1];
  if (safePoint !== undefined) return kvErrors.tooOld([timestamp, BigInt(safePoint)]);
  return kvErrors.refused(["a read", abort || retryable || "no reason given"]);
}

/** The protocol has no code for an answer that exceeds the store's limit. Other aborts recur when less is asked for. */
const mayBeTooLarge = (error: kvrpcpb.KeyError | null): boolean => error !== null && error.abort !== "";
