/** A transaction as the stores see it: its locks, the heartbeat that keeps them alive, and its commit. The caller buffers the writes. */
import { compareBytes, copyBytes, keyText, type Timer } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import type { CachedRegion } from "../core/region-index.ts";
import { kvErrors } from "../errors.ts";
import type { ScanRange } from "../raw/raw-client.ts";
import { batchedKeys, sendByRegion } from "../regions/by-region.ts";
import { moved } from "../regions/region-requests.ts";
import { RetryBudget } from "../retry-budget.ts";
import { type CommitOptions, type CommitTools, Committer, type LockWait, type Mutation } from "./committer.ts";
import { keyError } from "./key-errors.ts";
import { type RangeCall, RangeLocks } from "./range-locks.ts";

export interface CoordinatorOptions {
  readonly isPessimistic?: boolean;
  /** How long locks are kept alive. Default one hour. */
  readonly lifeMsMax?: number;
}

export interface LockCall extends LockWait {
  /** Asks only whether the keys exist. The values of many keys may not fit in one answer. */
  readonly skipsValues?: boolean;
  /** Keys that will be written without locks of their own. A range lock on one in the same region waits for these locks. */
  readonly dependents?: readonly Uint8Array[] | undefined;
}

export interface HeldLock {
  readonly key: Uint8Array;
  /** The key has no version newer than this. */
  readonly forUpdateTs: bigint;
  readonly exists: boolean;
  /** Read under the lock. Null if the key does not exist, or its value was skipped. */
  readonly value: Uint8Array | null;
}

const firstTtlMs = 3000;
const longTtlMs = 20_000;
const heartbeatMs = 10_000;
/** A transaction that its caller forgot must not hold others up for ever. */
const longestLifeMs = 3_600_000;
/** The length of one wait in a store, after which the client checks whether the lock's holder is still alive. */
const waitSliceMs = 1000;

export class Coordinator {
  readonly startTs: bigint;
  private readonly tools: CommitTools;
  private readonly options: CoordinatorOptions;
  private readonly locks = new Map<string, HeldLock>();
  private ranges: RangeLocks | undefined;
  private hasSeenRangeLocks = false;
  private readonly startMs: number;
  private forUpdateTs: bigint;
  /** Locks up to this timestamp may be removed by a release that is still in flight, so new ones need a later timestamp. */
  private releasedTs = 0n;
  private primary: Uint8Array | null = null;
  private heartbeat: Timer | null = null;
  /** The age at which the heartbeat began. */
  private lockedAtMs: number | undefined;
  private lostBy: string | null = null;
  private isOver = false;
  /** Locks are taken one call after the other: those of the second must find the primary of the first. */
  private locking: Promise<unknown> = Promise.resolve();

  /** `startTs` must be fresh, because the lifetime of locks counts from it. */
  constructor(tools: CommitTools, startTs: bigint, options: CoordinatorOptions) {
    this.tools = tools;
    this.startTs = startTs;
    this.forUpdateTs = startTs;
    this.options = options;
    this.startMs = tools.world.clock.monotonicMs();
  }

  /** By `keyText`. */
  get held(): ReadonlyMap<string, HeldLock> {
    return this.locks;
  }

  /** No locked key has a version newer than this. */
  get newestTs(): bigint {
    return this.forUpdateTs;
  }

  /** How many locks it holds. */
  get weight(): number {
    return this.locks.size + (this.ranges?.count ?? 0);
  }

  /** Whether a region in which it has locked a key had range locks, which its commit might have to wait for. */
  get isNearRangeLocks(): boolean {
    return this.hasSeenRangeLocks;
  }

  /** Passes on a timestamp that the caller has fetched: locking a key that changed before it then takes one request instead of two. */
  observe(timestamp: bigint): void {
    if (timestamp > this.forUpdateTs) this.forUpdateTs = timestamp;
  }

  /** Takes all of the locks or none. */
  lock(keys: readonly Uint8Array[], call: LockCall): Promise<void> {
    const run = this.locking.then(() => this.lockNow(keys, call));
    this.locking = run.catch(() => {}); // the caller gets the error
    return run;
  }

  /** Returns a timestamp from which on the ranges read the same. They must ascend. */
  async lockRanges(ranges: readonly ScanRange[], call: RangeCall): Promise<bigint> {
    this.requireOpen();
    this.ranges ??= new RangeLocks(this.tools, this, this.options.lifeMsMax ?? longestLifeMs);
    const timestamp = await this.ranges.lock(ranges, call);
    this.observe(timestamp);
    return timestamp;
  }

  /** For a transaction that ends without writing. Rejects with `rangeChanged` if its range locks have not held. */
  async confirmRanges(): Promise<void> {
    await this.ranges?.confirm(this.forUpdateTs);
  }

  /** `mutations` must include every locked key. See `Committer.commit`. */
  async commit(mutations: readonly Mutation[], options: CommitOptions): Promise<bigint | null> {
    this.isOver = true;
    try {
      this.requireLocks();
      const { isPessimistic = false } = this.options;
      // A check leaves no lock, so it cannot be the primary.
      this.primary ??= mutations.find(({ op }) => op !== "CheckNotExists")?.key ?? (mutations[0] as Mutation).key;
      const isLong = isPessimistic || isLarge(mutations);
      if (isLong && this.heartbeat === null) this.beat();
      const plan = {
        startTs: this.startTs,
        forUpdateTs: isPessimistic ? this.forUpdateTs : 0n,
        mutations,
        primary: this.primary,
        lockTtlMs: () => this.ageMs() + (isLong ? longTtlMs : firstTtlMs),
        weight: this.weight,
        confirm: this.ranges?.confirm.bind(this.ranges),
      };
      return await new Committer(this.tools, plan, options).commit();
    } catch (error) {
      if (!kvErrors.resultUndetermined.is(error)) this.tools.background(this.release());
      throw error;
    } finally {
      this.stopBeat();
      if (this.ranges !== undefined) await this.ranges.release();
    }
  }

  /** Ends the transaction without writing. */
  async release(): Promise<void> {
    this.isOver = true;
    this.stopBeat();
    await Promise.all([this.unlock([...this.locks.values()].map(({ key }) => key)), this.ranges?.release()]);
  }

  /** Throws `transactionLost` if others may have removed the locks. */
  requireLocks(): void {
    if (this.lostBy !== null) throw kvErrors.transactionLost([this.startTs, this.lostBy]);
  }

  ageMs(): number {
    return Math.round(this.tools.world.clock.monotonicMs() - this.startMs);
  }

  private requireOpen(): void {
    if (this.isOver) throw kvErrors.transactionOver([this.startTs]);
  }

  private async lockNow(keys: readonly Uint8Array[], call: LockCall): Promise<void> {
    this.requireOpen();
    this.requireLocks();
    const missing = new Map<string, Uint8Array>();
    for (const key of keys) {
      const name = keyText(key);
      if (!this.locks.has(name)) missing.set(name, copyBytes(key));
    }
    if (missing.size === 0) return;
    const wanted = [...missing.values()].sort(compareBytes);
    const budget = new RetryBudget(this.tools.world, "a lock", call.waitMs + 30_000 + wanted.length, this.tools.closing, call.signal);
    while (this.forUpdateTs <= this.releasedTs) this.observe(await this.tools.pd.tso());
    const isFirst = this.primary === null;
    try {
      if (isFirst) {
        // Lock the primary first: a lock without a primary would look abandoned.
        this.primary = wanted[0] as Uint8Array;
        await this.lockKeys([this.primary], call, budget);
        this.beat();
      }
      await this.lockKeys(isFirst ? wanted.slice(1) : wanted, call, budget);
      this.requireOpen();
    } catch (error) {
      for (const name of missing.keys()) this.locks.delete(name);
      if (isFirst) {
        this.primary = null;
        this.stopBeat();
      }
      this.tools.background(this.unlock(wanted));
      throw error;
    }
  }

  private lockKeys(keys: readonly Uint8Array[], call: LockCall, budget: RetryBudget): Promise<void> {
    return sendByRegion(this.tools.requests.regions, keys, budget, {
      ...batchedKeys,
      send: async (region, batch) => ((await this.lockBatch(region, batch, call, budget)) ? [] : batch),
    });
  }

  /** False when the region moved. */
  private async lockBatch(region: CachedRegion, batch: readonly Uint8Array[], call: LockCall, budget: RetryBudget): Promise<boolean> {
    const { requests, resolver, pd, world } = this.tools;
    const deadlineMs = world.clock.monotonicMs() + call.waitMs;
    for (;;) {
      call.signal?.throwIfAborted();
      this.requireOpen();
      const request = this.lockRequest(batch, call, deadlineMs - world.clock.monotonicMs());
      const answer = await requests.command(region, "PessimisticLock", request, budget);
      if (answer === moved) return false;
      if (answer.errors.length === 0) {
        this.remember(batch, call, request.for_update_ts, answer);
        return true;
      }
      const other = answer.errors.find((error) => error.locked === null && error.conflict === null);
      if (other !== undefined) throw keyError(other, this.startTs);
      if (answer.errors.some((error) => error.conflict !== null)) {
        this.observe(await pd.tso());
        continue;
      }
      const locks = answer.errors.flatMap(({ locked }) => locked ?? []);
      const first = locks[0];
      if (first === undefined) continue;
      if (!first.is_range && (await resolver.resolve(locks, 0n, budget)).waitMs === 0) {
        await resolver.resolveFollowing(first, budget);
        continue;
      }
      const cause = kvErrors.lockWaitTimedOut([first.key, first.lock_version]);
      if (world.clock.monotonicMs() >= deadlineMs) throw cause;
      // A pause would cost it its place in the queue for a range.
      await (first.is_range ? budget.again(cause) : budget.wait("lockFast", cause));
    }
  }

  private lockRequest(batch: readonly Uint8Array[], { skipsValues = false, dependents = [] }: LockCall, waitMs: number) {
    return {
      mutations: batch.map((key) => ({ op: "PessimisticLock" as const, key })),
      primary_lock: this.primary ?? (batch[0] as Uint8Array),
      start_version: this.startTs,
      lock_ttl: this.ageMs() + longTtlMs,
      for_update_ts: this.forUpdateTs,
      is_first_lock: this.locks.size === 0 && batch.length === 1,
      wait_timeout: waitMs <= 0 ? -1 : Math.ceil(Math.min(waitMs, waitSliceMs)),
      wait_left_ms: Math.max(Math.ceil(waitMs), 0),
      weight: this.weight + batch.length,
      dependents,
      return_values: !skipsValues,
      check_existence: skipsValues,
      min_commit_ts: this.forUpdateTs + 1n,
      // A single key is handed to its first waiter, who would otherwise have to compete for it again.
      wake_up_mode: batch.length === 1 ? ("WakeUpModeForceLock" as const) : ("WakeUpModeNormal" as const),
    };
  }

  private remember(batch: readonly Uint8Array[], call: LockCall, askedTs: bigint, answer: kvrpcpb.PessimisticLockResponse): void {
    this.hasSeenRangeLocks ||= answer.has_range_locks;
    for (const [at, key] of batch.entries()) {
      const result = answer.results[at];
      const exists = result?.existence ?? answer.not_founds[at] !== true;
      const forUpdateTs = result?.locked_with_conflict_ts || askedTs;
      this.observe(forUpdateTs);
      const value = exists && call.skipsValues !== true ? (result?.value ?? answer.values[at] ?? null) : null;
      this.locks.set(keyText(key), { key, forUpdateTs, exists, value });
    }
  }

  private async unlock(keys: readonly Uint8Array[]): Promise<void> {
    if (keys.length === 0) return;
    const { requests } = this.tools;
    const { forUpdateTs } = this;
    this.releasedTs = forUpdateTs;
    const budget = new RetryBudget(this.tools.world, "the release of locks", 20_000, this.tools.closing);
    await sendByRegion(requests.regions, keys, budget, {
      ...batchedKeys,
      send: async (region, group) => {
        const request = { start_version: this.startTs, for_update_ts: forUpdateTs, keys: group };
        const answer = await requests.command(region, "PessimisticRollback", request, budget);
        return answer === moved ? group : [];
      },
    });
  }

  /** Sends heartbeats to the primary lock. */
  private beat(delayMs = heartbeatMs): void {
    this.lockedAtMs ??= this.ageMs();
    this.heartbeat = this.tools.world.clock.timer(delayMs, () => {
      this.tools.background(this.sendBeat());
    });
  }

  private async sendBeat(): Promise<void> {
    const { primary } = this;
    if (primary === null || this.heartbeat === null) return;
    const ageMs = this.ageMs();
    const { lifeMsMax = longestLifeMs } = this.options;
    if (ageMs - (this.lockedAtMs ?? 0) >= lifeMsMax) {
      if (this.locks.size > 0) this.lostBy = `it lived for longer than ${lifeMsMax} ms`;
      return;
    }
    const budget = new RetryBudget(this.tools.world, "a transaction's heartbeat", heartbeatMs, this.tools.closing);
    const request = { primary_lock: primary, start_version: this.startTs, advise_lock_ttl: ageMs + longTtlMs };
    try {
      for (;;) {
        const region = await this.tools.requests.regions.locate(primary, budget);
        const answer = await this.tools.requests.command(region, "TxnHeartBeat", request, budget);
        if (answer === moved) continue;
        // There is nothing to keep alive until the commit has written its primary.
        if (answer.error !== null && answer.error.txn_not_found !== null && this.locks.size > 0) this.lostBy = "its primary lock is gone";
        break;
      }
    } catch (error) {
      if (!kvErrors.timedOut.is(error)) throw error;
      this.tools.world.log.warn("cannot extend a transaction's locks; retrying", { error: error.detail });
    } finally {
      // The lock's new lifetime counts from when this heartbeat was sent, however long it took.
      const delayMs = Math.max(ageMs + heartbeatMs - this.ageMs(), 0);
      if (this.heartbeat !== null && this.lostBy === null && !this.tools.closing.aborted) this.beat(delayMs);
    }
  }

  private stopBeat(): void {
    this.heartbeat?.cancel();
    this.heartbeat = null;
  }
}

function isLarge(mutations: readonly Mutation[]): boolean {
  return mutations.length > 1000 || mutations.reduce((bytes, { key, value }) => bytes + key.length + value.length, 0) > 1024 * 1024;
}
