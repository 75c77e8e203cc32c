/**
 * The range locks of one transaction. A store keeps them in memory, and loses them with a region's lead. They are confirmed every few
 * seconds and once more for the commit; lost ones are taken again if nothing was written in them meanwhile.
 */
import { compareBytes, isInRange, type Timer } from "@skein/base";
import { forEachOf } from "../concurrency.ts";
import { earlierEnd } from "../core/keys.ts";
import type { CachedRegion } from "../core/region-index.ts";
import { kvErrors } from "../errors.ts";
import type { ScanRange } from "../raw/raw-client.ts";
import { batchesOf } from "../regions/by-region.ts";
import { moved } from "../regions/region-requests.ts";
import { RetryBudget } from "../retry-budget.ts";
import type { CommitTools, LockWait } from "./committer.ts";
import { aboutKey, keyError } from "./key-errors.ts";

export interface RangeCall extends LockWait {
  readonly isExclusive: boolean;
  /** Fails with `rangeChanged` if a key in the ranges has a newer version. */
  readonly unchangedSince?: bigint;
}

export interface RangeHolder {
  readonly startTs: bigint;
  readonly newestTs: bigint;
  readonly weight: number;
}

/** What one call has locked. Nothing in it has a version after `sinceTs`, which is 0 until the caller can read it. */
interface Claim {
  readonly isExclusive: boolean;
  sinceTs: bigint;
}

interface Piece extends ScanRange {
  readonly claim: Claim;
}

const renewalMs = 3000;
/** Whoever has got into a range while its lock was lost will probably change it, so a long wait is of little use. */
const relockWait: LockWait = { waitMs: 3000, signal: undefined };
const releaseMs = 2000;
const requestsMax = 16;
/** A store may have to read a whole region. */
const requestMs = 20_000;

export class RangeLocks {
  readonly #tools: CommitTools;
  readonly #holder: RangeHolder;
  readonly #lifeMsMax: number;
  /** By the token of the store that granted them. */
  readonly #granted = new Map<string, Piece[]>();
  /** Includes those whose requests failed, since an answer may have been lost. */
  readonly #asked: Piece[] = [];
  #confirming: Promise<unknown> = Promise.resolve();
  #renewal: Timer | undefined;
  #loss: Error | undefined;
  #isOver = false;

  constructor(tools: CommitTools, holder: RangeHolder, lifeMsMax: number) {
    this.#tools = tools;
    this.#holder = holder;
    this.#lifeMsMax = lifeMsMax;
  }

  get count(): number {
    return this.#asked.length;
  }

  /** Returns a timestamp from which on the ranges read the same. After an error, some of them may stay locked. */
  async lock(ranges: readonly ScanRange[], call: RangeCall): Promise<bigint> {
    if (this.#loss !== undefined) throw this.#loss;
    const claim = { isExclusive: call.isExclusive, sinceTs: call.unchangedSince ?? 0n };
    const pieces = ranges.map(({ start, end }) => ({ start, end, claim }));
    for (const piece of pieces) this.#asked.push(piece);
    if (this.#renewal === undefined) this.#renewUntil(this.#tools.world.clock.monotonicMs() + this.#lifeMsMax);
    await this.#acquire(pieces, call, this.#holder.newestTs);
    claim.sinceTs ||= await this.#tools.pd.tso();
    return claim.sinceTs;
  }

  /** Makes sure that nobody else has committed in the ranges since they were locked, or will up to `ts`. Rejects with `rangeChanged`. */
  confirm(ts: bigint): Promise<void> {
    const run = this.#confirming.then(async () => {
      if (this.#loss !== undefined) throw this.#loss;
      await forEachOf([...this.#granted], requestsMax, ([token, pieces]) => this.#confirm(token, pieces, ts));
    });
    this.#confirming = run.catch((error: unknown) => {
      if (kvErrors.rangeChanged.is(error)) this.#loss = error;
    });
    return run;
  }

  /** Never rejects: locks that it cannot reach expire. */
  async release(): Promise<void> {
    this.#isOver = true;
    this.#renewal?.cancel();
    await this.#unlock(this.#asked.splice(0));
  }

  async #unlock(pieces: readonly Piece[]): Promise<void> {
    const { requests, world, closing } = this.#tools;
    const budget = new RetryBudget(world, "the release of range locks", releaseMs, closing);
    const request = { start_version: this.#holder.startTs, release: true };
    try {
      await this.#inRegions(pieces, budget, requestsMax, async (region, inside) =>
        (await requests.command(region, "LockRanges", request, budget, { timeoutMs: releaseMs })) === moved ? inside : [],
      );
    } catch (error) {
      if (!closing.aborted) world.log.warn("cannot release range locks; they will expire", { error });
    }
  }

  #renewUntil(endMs: number): void {
    const { world, closing, background } = this.#tools;
    if (this.#isOver || closing.aborted || world.clock.monotonicMs() >= endMs) return;
    const renew = async () => {
      try {
        await this.confirm(this.#holder.newestTs);
      } catch (error) {
        if (this.#loss !== undefined || this.#isOver) return;
        world.log.warn("cannot renew a transaction's range locks; retrying", { error });
      }
      this.#renewUntil(endMs);
    };
    this.#renewal = world.clock.timer(renewalMs, () => background(renew()));
  }

  async #confirm(token: string, pieces: readonly Piece[], ts: bigint): Promise<void> {
    const { requests } = this.#tools;
    const { startTs } = this.#holder;
    const { start } = pieces[0] as Piece;
    const budget = this.#budget(relockWait);
    for (;;) {
      const region = await requests.regions.locate(start, budget);
      const answer = await requests.command(region, "LockRanges", { start_version: startTs, current_ts: ts }, budget);
      if (answer === moved) continue;
      if (answer.error !== null) throw keyError(answer.error, startTs);
      if (answer.token === token) return;
      break;
    }
    // A claim without a timestamp has not been read, and there is nothing to compare it with. It waits for the next round.
    const lost = new Set(pieces.filter(({ claim }) => claim.sinceTs !== 0n));
    try {
      for (const alike of Map.groupBy(lost, ({ claim }) => claim.isExclusive).values()) await this.#acquire(alike, relockWait, ts);
    } catch (error) {
      if (!kvErrors.lockWaitTimedOut.is(error) && !kvErrors.deadlock.is(error)) throw error;
      throw aboutKey(start, kvErrors.rangeChanged([start, startTs], error));
    }
    const left = pieces.filter((piece) => !lost.has(piece));
    if (left.length > 0) this.#granted.set(token, left);
    else this.#granted.delete(token);
  }

  /** One region after the other, in key order, so that two calls for the same ranges do not deadlock. The pieces have one mode. */
  #acquire(pieces: readonly Piece[], wait: LockWait, ts: bigint): Promise<void> {
    const budget = this.#budget(wait);
    return this.#inRegions(pieces, budget, 1, async (region, inside) => {
      const batches = batchesOf(inside, ({ start, end }) => start.length + end.length);
      for (const [at, batch] of batches.entries())
        if (!(await this.#acquireBatch(region, batch, wait, ts, budget))) return batches.slice(at).flat();
      return [];
    });
  }

  /** False when the region moved. */
  async #acquireBatch(region: CachedRegion, batch: readonly Piece[], wait: LockWait, ts: bigint, budget: RetryBudget): Promise<boolean> {
    const { requests, resolver, world } = this.#tools;
    const { startTs } = this.#holder;
    const deadlineMs = world.clock.monotonicMs() + wait.waitMs;
    for (;;) {
      wait.signal?.throwIfAborted();
      if (this.#isOver) throw kvErrors.transactionOver([startTs]);
      const request = {
        start_version: startTs,
        current_ts: ts,
        ranges: batch.map(({ start, end, claim }) => ({ start_key: start, end_key: end, unchanged_since: claim.sinceTs })),
        exclusive: (batch[0] as Piece).claim.isExclusive,
        wait_left_ms: Math.max(Math.ceil(deadlineMs - world.clock.monotonicMs()), 0),
        weight: this.#holder.weight,
      };
      const answer = await requests.command(region, "LockRanges", request, budget, { timeoutMs: requestMs });
      if (answer === moved) return false;
      const { error, token } = answer;
      if (error === null) {
        this.#note(token, batch);
        return true;
      }
      const { locked, conflict } = error;
      if (conflict !== null) throw aboutKey(conflict.key, kvErrors.rangeChanged([conflict.key, startTs]));
      if (locked === null) throw keyError(error, startTs);
      if (!locked.is_range && (await resolver.resolve([locked], 0n, budget)).waitMs === 0) {
        await resolver.resolveFollowing(locked, budget);
        continue;
      }
      const cause = kvErrors.lockWaitTimedOut([locked.key, locked.lock_version]);
      if (world.clock.monotonicMs() >= deadlineMs) throw cause;
      await budget.again(cause);
    }
  }

  #note(token: string, batch: readonly Piece[]): void {
    if (this.#isOver) return this.#tools.background(this.#unlock(batch));
    const pieces = this.#granted.get(token) ?? [];
    pieces.push(...batch);
    this.#granted.set(token, pieces);
  }

  /** Cuts the pieces at the boundaries of regions. `send` returns those to send again. */
  async #inRegions(
    pieces: readonly Piece[],
    budget: RetryBudget,
    concurrencyMax: number,
    send: (region: CachedRegion, inside: readonly Piece[]) => Promise<readonly Piece[]>,
  ): Promise<void> {
    const byRegion = new Map<CachedRegion, Piece[]>();
    let region: CachedRegion | undefined;
    for (const { start: first, end, claim } of pieces) {
      for (let start: Uint8Array | null = first; start !== null;) {
        if (region === undefined || !isInRange(start, region.startKey, region.endKey))
          region = await this.#tools.requests.regions.locate(start, budget);
        const inside = byRegion.get(region) ?? [];
        byRegion.set(region, inside);
        const cut = earlierEnd(end, region.endKey);
        inside.push({ start, end: cut, claim });
        start = compareBytes(cut, end) === 0 ? null : cut;
      }
    }
    await forEachOf([...byRegion], concurrencyMax, async ([each, inside]) => {
      const again = await send(each, inside);
      if (again.length > 0) await this.#inRegions(again, budget, concurrencyMax, send);
    });
  }

  #budget({ waitMs, signal }: LockWait): RetryBudget {
    return new RetryBudget(this.#tools.world, "a range lock", waitMs + 30_000, this.#tools.closing, signal);
  }
}
