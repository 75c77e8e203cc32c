/** The transactional requests of `tikvpb.Tikv`, whose region errors are thrown as `RegionError`. */
import { type Clock, compareBytes } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import { encodeKey } from "@skein/kvproto/keys";
import type { Input } from "@skein/rpc";
import type { KeyRange } from "../engine/engine.ts";
import { type RegionContext, type RegionDescription, RegionError, type RegionKv, type RegionSnapshot } from "../region-kv.ts";
import { ConcurrencyManager, Leads } from "./concurrency.ts";
import { abort, type KeyError, type KeyState, lockInfoOf, outcomeOf } from "./core/key-state.ts";
import { needsVersions, prewrite } from "./core/prewrite.ts";
import type { ReadOptions } from "./core/read.ts";
import { checkSecondary, checkStatus, commitKey, heartBeat, rollBackKey, rollbackError } from "./core/settle.ts";
import { type Answer, KeyCommands, keysOf, nothing } from "./key-commands.ts";
import { type DeadlockDetector, LockWaits, type Tried, type WaitOptions } from "./lock-wait.ts";
import { PessimisticLocks } from "./pessimistic-locks.ts";
import { invalidTimestamp, Present } from "./present.ts";
import { RangeLocking } from "./range-locking.ts";
import { clip, encodedRange, endsBeyond } from "./ranges.ts";
import { get, getMany, type KnownVersions, type KvPair, loadVersions, loadVersionsOf } from "./reader.ts";
import { RecentWrites } from "./recent-writes.ts";
import { Removal, SafePoint } from "./removal.ts";
import { resolveLocks } from "./resolve-locks.ts";
import { scan, scanLocks } from "./scan.ts";
import { checkInRegion, Scheduler } from "./scheduler.ts";
import { mvccByKey } from "./shown-versions.ts";

export interface TransactionsOptions {
  readonly kv: RegionKv;
  readonly clock: Clock;
  readonly detector: DeadlockDetector;
  /** A new timestamp of the placement driver. */
  readonly timestamp: (signal: AbortSignal) => Promise<bigint>;
  /** Ends what runs in the background. */
  readonly signal: AbortSignal;
  /** The longest wait for a lock. Default 1 s. */
  readonly waitForLockMsMax?: number;
  /** The delay between waking the first waiter for a released lock and waking the rest. Default 20. */
  readonly wakeDelayMs?: number;
  /** How long a request waits for a new leader's first timestamp. Default 2 s. */
  readonly syncWaitMs?: number;
  readonly concurrency?: ConcurrencyManager;
  readonly recent?: RecentWrites;
}

type Prewritten = Answer<kvrpcpb.PrewriteResponse>;

/** The size limit of one response. */
export const answerBytesMax = 48 * 1024 * 1024;

export class Transactions {
  readonly concurrency: ConcurrencyManager;
  readonly leads: Leads;
  readonly waits: LockWaits;
  readonly recent: RecentWrites;
  readonly scheduler: Scheduler;
  readonly #options: TransactionsOptions;
  readonly #kv: RegionKv;
  readonly #commands: KeyCommands;
  readonly #present: Present;
  readonly #ranges: RangeLocking;
  readonly #locks: PessimisticLocks;
  readonly #removal: Removal;
  readonly #safePoint = new SafePoint();

  constructor(options: TransactionsOptions) {
    this.#options = options;
    this.#kv = options.kv;
    this.concurrency = options.concurrency ?? new ConcurrencyManager();
    this.recent = options.recent ?? new RecentWrites();
    this.leads = new Leads(this.concurrency, options);
    this.waits = new LockWaits(options);
    this.scheduler = new Scheduler({
      kv: options.kv,
      nowMs: () => options.clock.monotonicMs(),
      concurrency: this.concurrency,
      recent: this.recent,
      led: (regionId, term) => this.leads.led(regionId, term),
      released: (keys) => {
        this.#ranges.keysReleased(keys);
        this.waits.released(keys);
      },
    });
    const { concurrency, leads, recent, scheduler, waits } = this;
    this.#commands = new KeyCommands({ kv: options.kv, scheduler, recent });
    this.#present = new Present(concurrency, options);
    this.#ranges = new RangeLocking(this.#commands, { ...options, concurrency, scheduler, waits, present: this.#present });
    this.#locks = new PessimisticLocks(this.#commands, { concurrency, waits, present: this.#present, ranges: this.#ranges });
    this.#removal = new Removal(this.#commands, { kv: options.kv, leads, recent, safePoint: this.#safePoint, signal: options.signal });
    options.kv.onLead(this.leads.began);
    options.kv.onReplicaRead((region, readTs) => this.#readAtReplica(region, readTs));
    options.kv.onSafePoint((safePoint) => this.#safePoint.learn(safePoint));
  }

  // ── reads ──

  async get(request: kvrpcpb.GetRequest, context: RegionContext): Promise<Answer<kvrpcpb.GetResponse>> {
    const options = readOptions(request.context, request.version);
    const key = encodeKey(request.key);
    if (this.concurrency.isBeyond(options.ts)) await this.#present.learn(options.ts);
    const refused = this.#beginRead(options) ?? this.concurrency.check(request.key, key, options);
    if (refused !== null) return { error: refused };
    using snapshot = await this.#kv.snapshot(atReplica(context, options.ts));
    const collected = this.#isCollected(options);
    if (collected !== null) return { error: collected };
    checkInRegion(key, snapshot.region);
    const read = await get(snapshot.reader, request.key, options, this.#known(snapshot, options));
    if ("error" in read) return { error: read.error };
    if (read.value === null) return { not_found: true };
    return request.need_commit_ts ? { value: read.value, commit_ts: read.commitTs } : { value: read.value };
  }

  async batchGet(request: kvrpcpb.BatchGetRequest, context: RegionContext): Promise<Answer<kvrpcpb.BatchGetResponse>> {
    const options = readOptions(request.context, request.version);
    if (this.concurrency.isBeyond(options.ts)) await this.#present.learn(options.ts);
    const refused = this.#beginRead(options);
    if (refused !== null) return { error: refused, pairs: [{ error: refused }] };
    const pairs: KvPair[] = [];
    const keys: Uint8Array[] = [];
    for (const key of request.keys) {
      const error = this.concurrency.check(key, encodeKey(key), options);
      if (error === null) keys.push(key);
      else pairs.push({ key, error });
    }
    using snapshot = await this.#kv.snapshot(atReplica(context, options.ts));
    const collected = this.#isCollected(options);
    if (collected !== null) return { error: collected, pairs: [{ error: collected }] };
    for (const key of request.keys) checkInRegion(encodeKey(key), snapshot.region);
    context.signal?.throwIfAborted();
    const reads = await getMany(snapshot.reader, keys, { ...options, bytesMax: answerBytesMax }, this.#known(snapshot, options));
    if (reads === null) return tooMuch();
    for (const [index, read] of reads.entries()) {
      const key = keys[index] as Uint8Array;
      if ("error" in read) pairs.push({ key, error: read.error });
      else if (read.value !== null)
        pairs.push(request.need_commit_ts ? { key, value: read.value, commit_ts: read.commitTs } : { key, value: read.value });
    }
    return { pairs };
  }

  async scan(request: kvrpcpb.ScanRequest, context: RegionContext): Promise<Answer<kvrpcpb.ScanResponse>> {
    const options = readOptions(request.context, request.version);
    const range = request.reverse ? encodedRange(request.end_key, request.start_key) : encodedRange(request.start_key, request.end_key);
    if (this.concurrency.isBeyond(options.ts)) await this.#present.learn(options.ts);
    const refused = this.#beginRead(options) ?? this.concurrency.checkRange(this.#inRegion(range, context.regionId), options);
    if (refused !== null) return { error: refused, pairs: [{ error: refused }] };
    using snapshot = await this.#kv.snapshot(atReplica(context, options.ts));
    const collected = this.#isCollected(options);
    if (collected !== null) return { error: collected, pairs: [{ error: collected }] };
    const { region } = snapshot;
    // The scan must start in this region, and stops at its boundary.
    if (request.reverse) {
      if (range.end.length > 0 && region.startKey.length > 0 && compareBytes(range.end, region.startKey) < 0)
        checkInRegion(range.end, region);
      if (endsBeyond(range, region))
        throw new RegionError({ kind: "keyNotInRegion", key: request.start_key, region }, "the scan starts beyond the region");
    } else checkInRegion(range.start, region);
    const clipped = clip(range, region);
    const pairs = await scan(snapshot.reader, {
      ...options,
      bytesMax: answerBytesMax,
      range: clipped,
      limit: request.limit,
      keysOnly: request.key_only,
      reverse: request.reverse,
      ...(context.signal === undefined ? {} : { signal: context.signal }),
    });
    if (pairs === null) return tooMuch();
    return "error" in pairs ? { error: pairs.error, pairs: [pairs] } : { pairs };
  }

  /** The checks of `scan`, for a reader that goes to the engine itself. Null if a scan would fail, or the range leaves the region. */
  async admitRangeRead(range: KeyRange, ts: bigint, wire: kvrpcpb.Context | null, context: RegionContext): Promise<ReadOptions | null> {
    const options = readOptions(wire, ts);
    if (this.concurrency.isBeyond(ts)) await this.#present.learn(ts);
    if ((this.#beginRead(options) ?? this.concurrency.checkRange(range, options)) !== null) return null;
    using snapshot = await this.#kv.snapshot(context);
    const { start, end } = clip(range, snapshot.region);
    return start === range.start && end === range.end && this.#isCollected(options) === null ? options : null;
  }

  /** On the leader: makes later commits choose a higher timestamp, and waits for those that have already chosen one at or below it. */
  #readAtReplica({ startKey, endKey }: RegionDescription, ts: bigint): Promise<void> | null {
    const range = { start: startKey, end: endKey };
    if (this.concurrency.observe(ts)) return this.concurrency.whenReleased(range, ts);
    return this.#present.learn(ts).then(async () => {
      if (!this.concurrency.observe(ts)) throw new RegionError({ kind: "staleCommand" }, `the timestamp ${ts} is far ahead`);
      await this.concurrency.whenReleased(range, ts);
    });
  }

  /** Check again after taking the snapshot: versions may have been collected while the read was waiting. */
  #isCollected({ ts }: ReadOptions): KeyError | null {
    return ts < this.#safePoint.now
      ? abort(`GC life time is shorter than transaction duration, transaction starts at ${ts}, GC safe point is ${this.#safePoint.now}`)
      : null;
  }

  #beginRead(options: ReadOptions): KeyError | null {
    const { ts } = options;
    const collected = this.#isCollected(options);
    if (collected !== null) return collected;
    if (!this.concurrency.observe(ts)) return invalidTimestamp(ts);
    return null;
  }

  /**
   * Only for readers that checked locks and found none. A cached write is then in their snapshot: had it come later, they would have met
   * its lock, or it committed after their timestamp. Readers that skip locks must use the engine.
   */
  #known({ region, term }: RegionSnapshot, { ts, ignoreLocks }: ReadOptions): KnownVersions {
    const led = ignoreLocks ? null : this.leads.led(region.id, term);
    return led === null ? () => null : (key) => this.recent.newestAt(key, led, ts);
  }

  /** Memory locks of other regions are not in this scan's way. */
  #inRegion(range: KeyRange, regionId: number): KeyRange {
    const region = this.leads.region(regionId);
    return region === null ? range : clip(range, region);
  }

  // ── commits ──

  prewrite(request: kvrpcpb.PrewriteRequest, context: RegionContext): Promise<Prewritten> {
    const waitOptions = this.waits.optionsOf(request, request.wait_left_ms || -1, context.signal);
    return this.waits.retry(
      () => this.#tryPrewrite(request, context, waitOptions),
      (error) => ({ errors: [error] }),
    );
  }

  #tryPrewrite(request: kvrpcpb.PrewriteRequest, context: RegionContext, waitOptions: WaitOptions): Promise<Tried<Prewritten>> {
    const { start_version: startTs, mutations } = request;
    const choosesTs = request.use_async_commit || request.try_one_pc;
    return this.#commands.run(context, mutations, async (acting, states) => {
      const asked: KeyState[] = [];
      for (const [index, state] of states.entries()) {
        const needs = needsVersions(mutations[index] as kvrpcpb.Mutation, state.lock, startTs, request.assertion_level);
        if (needs !== "none" && !this.#commands.knowsVersions(acting, state, startTs, needs === "all")) asked.push(state);
      }
      if (asked.length > 0) await loadVersionsOf(acting.reader, asked, startTs);
      if (choosesTs && !this.leads.isSynced(acting.region.id, acting.term)) await this.#syncedIn(acting.region, acting.term);
      const constraints = request.for_update_ts_constraints;
      const expected = constraints.length === 0 ? null : new Map(constraints.map(({ index, expected_for_update_ts: ts }) => [index, ts]));
      // From here to `hold` nothing may wait.
      const unlocked = this.#ranges.isIdle ? [] : states.filter(({ lock }, index) => lock === null && isWrite(mutations[index]));
      const done = prewrite(
        {
          primary: request.primary_lock,
          startTs,
          ttlMs: request.lock_ttl,
          txnSize: request.txn_size,
          forUpdateTs: request.for_update_ts,
          minCommitTs: request.min_commit_ts,
          maxCommitTs: request.max_commit_ts,
          secondaries: request.use_async_commit ? request.secondaries : null,
          onePc: request.try_one_pc,
          assertionLevel: request.assertion_level,
          maxTs: this.concurrency.maxTs,
        },
        states.map((state, index) => ({
          mutation: mutations[index] as kvrpcpb.Mutation,
          action: request.pessimistic_actions[index] ?? "SKIP_PESSIMISTIC_CHECK",
          expectedForUpdateTs: expected?.get(index) ?? null,
          state,
        })),
        acting.changes,
      );
      // A request that is refused, or that repeats a commit, writes nothing and so has nothing to wait for.
      const blocked =
        acting.changes.writes.length === 0 ? this.#ranges.withdraw(startTs) : this.#ranges.admit(startTs, unlocked, waitOptions);
      if (blocked !== null) return nothing(acting, { answer: { errors: [blocked.error] }, waiting: blocked.waiting });
      if (done.memoryLocks.length > 0) acting.hold(done.memoryLocks);
      return { answer: { errors: done.errors, min_commit_ts: done.minCommitTs, one_pc_commit_ts: done.onePcCommitTs }, waiting: null };
    });
  }

  async commit(request: kvrpcpb.CommitRequest, context: RegionContext): Promise<Answer<kvrpcpb.CommitResponse>> {
    const { start_version: startTs, commit_version: commitTs } = request;
    if (commitTs <= startTs) return { error: abort(`the commit timestamp ${commitTs} is not after the start timestamp ${startTs}`) };
    return this.#commands.run(context, keysOf(request.keys), async (acting, states) => {
      const unlocked = states.filter(({ lock }) => lock?.startTs !== startTs);
      if (unlocked.length > 0) await loadVersionsOf(acting.reader, unlocked, startTs);
      // A duplicate key is committed once.
      let committedTs = commitTs;
      for (const state of states.length === 1 ? states : new Set(states)) {
        // It may have been committed before, at a time that the store chose.
        const before = state.lock?.startTs === startTs ? null : outcomeOf(state, startTs);
        if (before?.kind === "committed") committedTs = before.commitTs;
        const error = commitKey(state, startTs, commitTs, acting.changes);
        if (error !== null) return nothing(acting, { error });
      }
      return { commit_version: committedTs };
    });
  }

  async batchRollback(request: kvrpcpb.BatchRollbackRequest, context: RegionContext): Promise<Answer<kvrpcpb.BatchRollbackResponse>> {
    const { start_version: startTs } = request;
    return this.#commands.run(context, keysOf(request.keys), async (acting, states) => {
      await loadVersionsOf(acting.reader, states, startTs);
      for (const state of states) {
        const result = rollBackKey(state, startTs, { currentTs: 0n, protect: false }, acting.changes);
        if (result !== null) return nothing(acting, { error: rollbackError(result, startTs, state) });
      }
      return {};
    });
  }

  async cleanup(request: kvrpcpb.CleanupRequest, context: RegionContext): Promise<Answer<kvrpcpb.CleanupResponse>> {
    const { start_version: startTs } = request;
    return this.#commands.run(context, keysOf([request.key]), async (acting, [state]) => {
      await loadVersions(acting.reader, state as KeyState, startTs);
      const result = rollBackKey(state as KeyState, startTs, { currentTs: request.current_ts, protect: true }, acting.changes);
      if (result === null) return {};
      return "committed" in result ? { commit_version: result.committed } : { error: result };
    });
  }

  async checkTxnStatus(request: kvrpcpb.CheckTxnStatusRequest, context: RegionContext): Promise<Answer<kvrpcpb.CheckTxnStatusResponse>> {
    // A commit at one of these timestamps must not undo this decision.
    for (const ts of [request.lock_ts, request.caller_start_ts, request.current_ts]) {
      if (this.concurrency.isBeyond(ts)) await this.#present.learn(ts);
      if (!this.concurrency.observe(ts)) return { error: invalidTimestamp(ts) };
    }
    return this.#commands.run(context, keysOf([request.primary_key]), async (acting, [state]) => {
      await loadVersions(acting.reader, state as KeyState, request.lock_ts);
      return checkStatus(
        state as KeyState,
        {
          lockTs: request.lock_ts,
          callerStartTs: request.caller_start_ts,
          currentTs: request.current_ts,
          rollbackIfNotExist: request.rollback_if_not_exist,
          forceSyncCommit: request.force_sync_commit,
          resolvingPessimisticLock: request.resolving_pessimistic_lock,
          verifyIsPrimary: request.verify_is_primary,
        },
        acting.changes,
      );
    });
  }

  async checkSecondaryLocks(
    request: kvrpcpb.CheckSecondaryLocksRequest,
    context: RegionContext,
  ): Promise<Answer<kvrpcpb.CheckSecondaryLocksResponse>> {
    const { start_version: startTs } = request;
    if (this.concurrency.isBeyond(startTs)) await this.#present.learn(startTs);
    if (!this.concurrency.observe(startTs)) return { error: invalidTimestamp(startTs) };
    return this.#commands.run(context, keysOf(request.keys), async (acting, states) => {
      const locks: Input<kvrpcpb.LockInfo>[] = [];
      let commitTs = 0n;
      let isRolledBack = false;
      await loadVersionsOf(acting.reader, states, startTs);
      for (const state of states) {
        const status = checkSecondary(state, startTs, acting.changes);
        if (status.kind === "locked") locks.push(status.lock);
        else if (status.kind === "committed") ({ commitTs } = status);
        else isRolledBack = true;
        if (status.kind !== "locked") break; // one is enough to know
      }
      return isRolledBack || commitTs !== 0n ? { commit_ts: commitTs } : { locks };
    });
  }

  async txnHeartBeat(request: kvrpcpb.TxnHeartBeatRequest, context: RegionContext): Promise<Answer<kvrpcpb.TxnHeartBeatResponse>> {
    return this.#commands.run(context, keysOf([request.primary_lock]), (acting, [state]) => {
      const beat = heartBeat(
        state as KeyState,
        { startTs: request.start_version, ttlMs: request.advise_lock_ttl, minCommitTs: request.min_commit_ts },
        acting.changes,
      );
      return "error" in beat ? { error: beat.error } : { lock_ttl: beat.ttlMs };
    });
  }

  async scanLock(request: kvrpcpb.ScanLockRequest, context: RegionContext): Promise<Answer<kvrpcpb.ScanLockResponse>> {
    const { max_version: maxVersion } = request;
    if (this.concurrency.isBeyond(maxVersion)) await this.#present.learn(maxVersion);
    if (!this.concurrency.observe(maxVersion)) return { error: invalidTimestamp(maxVersion) };
    const range = encodedRange(request.start_key, request.end_key);
    const held = this.concurrency.firstBefore(this.#inRegion(range, context.regionId), maxVersion);
    if (held !== null) return { error: held };
    using snapshot = await this.#kv.snapshot(context);
    const locks = await scanLocks(snapshot.reader, clip(range, snapshot.region), {
      limit: request.limit === 0 ? Number.POSITIVE_INFINITY : request.limit,
      bytesMax: answerBytesMax,
      matches: (lock) => lock.startTs <= maxVersion,
      ...(context.signal === undefined ? {} : { signal: context.signal }),
    });
    // A truncated list would look complete.
    if (locks.bytes >= answerBytesMax) return { error: tooMuch().error };
    return { locks: locks.found.map(({ userKey, lock }) => lockInfoOf(userKey, lock)) };
  }

  // ── what others do ──

  resolveLock(request: kvrpcpb.ResolveLockRequest, context: RegionContext): Promise<Answer<kvrpcpb.ResolveLockResponse>> {
    return resolveLocks(this.#commands, request, context);
  }
  pessimisticLock(request: kvrpcpb.PessimisticLockRequest, context: RegionContext): Promise<Answer<kvrpcpb.PessimisticLockResponse>> {
    return this.#locks.lock(request, context);
  }
  lockRanges(request: kvrpcpb.LockRangesRequest, context: RegionContext): Promise<Answer<kvrpcpb.LockRangesResponse>> {
    return this.#ranges.lock(request, context);
  }
  pessimisticRollback(
    request: kvrpcpb.PessimisticRollbackRequest,
    context: RegionContext,
  ): Promise<Answer<kvrpcpb.PessimisticRollbackResponse>> {
    return this.#locks.rollBack(request, context);
  }
  deleteRange(request: kvrpcpb.DeleteRangeRequest, context: RegionContext): Promise<Answer<kvrpcpb.DeleteRangeResponse>> {
    return this.#removal.deleteRange(request, context);
  }
  unsafeDestroyRange(request: kvrpcpb.UnsafeDestroyRangeRequest): Promise<{ error?: string }> {
    return this.#removal.unsafeDestroyRange(request);
  }
  gcOf(request: kvrpcpb.GCRequest, context: RegionContext): Promise<Answer<kvrpcpb.GCResponse>> {
    return this.#removal.gcOf(request, context);
  }
  /** Collects one region's garbage. Returns the number of versions removed. */
  gc(safePoint: bigint, context: RegionContext): Promise<number> {
    return this.#removal.gc(safePoint, context);
  }
  /** Collects in all regions that this store leads. */
  gcLed(safePoint: bigint, signal: AbortSignal): Promise<number> {
    return this.#removal.gcLed(safePoint, signal);
  }
  mvccByKey(request: kvrpcpb.MvccGetByKeyRequest, context: RegionContext): Promise<Answer<kvrpcpb.MvccGetByKeyResponse>> {
    return mvccByKey(this.#kv, request, context);
  }

  async #syncedIn(region: RegionDescription, term: number): Promise<void> {
    const regionId = region.id;
    if (this.leads.isSynced(regionId, term)) return;
    this.leads.ensure(region, term);
    const timeout = new AbortController();
    const { clock, syncWaitMs = 2000 } = this.#options;
    await Promise.race([this.leads.synced(regionId, term), clock.sleep(syncWaitMs, timeout.signal).catch(() => {})]);
    timeout.abort();
    if (!this.leads.isSynced(regionId, term))
      throw new RegionError({ kind: "maxTimestampNotSynced" }, `region ${regionId} has no timestamp of its new term yet`);
  }
}

const isWrite = (mutation: kvrpcpb.Mutation | undefined) => mutation?.op !== "Lock" && mutation?.op !== "CheckNotExists";

const atReplica = (context: RegionContext, readTs: bigint) => (context.replicaRead ? { ...context, readTs } : context);

function readOptions(context: kvrpcpb.Context | null, ts: bigint): ReadOptions {
  return {
    ts,
    ignoreLocks: context?.isolation_level === "RC",
    mustBeNewest: context?.isolation_level === "RCCheckTS",
    bypass: context?.resolved_locks ?? [],
    committed: context?.committed_locks ?? [],
  };
}

function tooMuch(): { readonly error: KeyError; readonly pairs: KvPair[] } {
  const error = abort(`the answer would be over ${answerBytesMax} bytes: ask for fewer keys at once`);
  return { error, pairs: [{ error }] };
}
