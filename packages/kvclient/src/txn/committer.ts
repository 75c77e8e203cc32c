/**
 * The commit of one transaction's mutations.
 *
 *   all in one region ─ prewrite that commits (1PC)
 *   few keys          ─ prewrite everywhere; committed once all is locked (async commit); the locks are settled in the background
 *   else              ─ prewrite everywhere, then the primary: committed with it (2PC); the secondaries are settled in the background
 *
 * If a store declines either of the first two, the commit falls back to 2PC.
 */
import { compareBytes, isInRange, type World } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import type { PdClient } from "@skein/kvproto/client";
import type { CachedRegion } from "../core/region-index.ts";
import { kvErrors } from "../errors.ts";
import { batchesOf, batchKeysMax, type RegionWork, sendByRegion, wholeKeys } from "../regions/by-region.ts";
import { moved, type RegionRequests } from "../regions/region-requests.ts";
import { RetryBudget } from "../retry-budget.ts";
import { aboutKey, keyError } from "./key-errors.ts";
import type { LockCommits } from "./lock-commits.ts";
import type { LockResolver } from "./lock-resolver.ts";
import { settledLockBytes, untilSettled } from "./settle-locks.ts";

export interface Mutation {
  readonly op: "Put" | "Del" | "Lock" | "Insert" | "CheckNotExists";
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The transaction holds the pessimistic lock of the key. */
  readonly isLocked: boolean;
}

export interface LockWait {
  readonly waitMs: number;
  /** Checked about once a second. */
  readonly signal: AbortSignal | undefined;
}

export interface CommitPlan {
  readonly startTs: bigint;
  /** 0 in an optimistic transaction. */
  readonly forUpdateTs: bigint;
  /** By key. */
  readonly mutations: readonly Mutation[];
  readonly primary: Uint8Array;
  /** Counts from `startTs`, so it grows while a long commit runs. */
  readonly lockTtlMs: () => number;
  /** How many locks the transaction holds. */
  readonly weight?: number;
  /** Must succeed before the transaction commits at a timestamp. The commit then takes two phases. */
  readonly confirm?: ((commitTs: bigint) => Promise<void>) | undefined;
}

export interface CommitOptions {
  /** Both default to true. */
  readonly asyncCommit?: boolean;
  readonly onePhase?: boolean;
  /** Default 60 000. */
  readonly patienceMs?: number;
  /** Replaces the client's signal. It does not cancel background work after the commit returns. */
  readonly signal?: AbortSignal;
  /** The latest physical time that the commit timestamp may have. A commit that would be later fails with `commitTooLate`. */
  readonly deadlineMs?: (() => number) | undefined;
  /** For pessimistic transactions: keys written without a lock are protected by the locks of other keys, and never conflict. */
  readonly trustsLocks?: boolean;
  /** Fails with `writeConflict` instead of waiting long for a lock. No deadlock detector sees these waits of a commit. */
  readonly yieldsToLocks?: boolean;
  /** For the range locks of others. Without it, they are awaited like other locks. */
  readonly rangeWait?: LockWait;
}

export interface CommitTools {
  readonly world: World;
  readonly pd: Pick<PdClient, "tso">;
  readonly requests: RegionRequests;
  readonly resolver: LockResolver;
  readonly lockCommits: LockCommits;
  readonly closing: AbortSignal;
  /** For work that may continue after the answer. */
  readonly background: (work: Promise<void>) => void;
}

const asyncKeysMax = 256;
const asyncKeyBytesMax = 4096;
/** Bounds the commit timestamp, so that a commit cannot take effect long after a schema change or a hung store. */
const commitWindowMs = 2000;
const physicalShift = 18n;
/** Enough for the locks of a transaction that has just committed to disappear. */
const yieldAfterMs = 250;

interface Attempt {
  readonly minCommitTs: bigint;
  /** 0 if the stores do not choose the timestamp. */
  readonly maxCommitTs: bigint;
  tryAsync: boolean;
  readonly tryOnePhase: boolean;
}

interface Prewritten {
  isAsync: boolean;
  /** For async commit: the maximum over all regions. */
  minCommitTs: bigint;
  onePhaseTs: bigint;
}

export class Committer {
  private readonly tools: CommitTools;
  private readonly plan: CommitPlan;
  private readonly options: CommitOptions;
  private readonly budget: RetryBudget;
  /** Whether a prewrite may have arrived without an answer. */
  private isUnknown = false;
  /** Whether the prewrites alone may commit the transaction. */
  private commitsByPrewrite = false;
  private lockedKeys: readonly Uint8Array[] | undefined;
  /** The errors with which stores definitively rejected the transaction; one attempt may get several. */
  private readonly verdicts = new Set<unknown>();

  constructor(tools: CommitTools, plan: CommitPlan, options: CommitOptions) {
    this.tools = tools;
    this.plan = plan;
    this.options = options;
    this.budget = new RetryBudget(tools.world, "a commit", options.patienceMs ?? 60_000, options.signal ?? tools.closing);
  }

  /**
   * Returns the commit timestamp, or null if all mutations were checks. Rejects with `writeConflict`, `alreadyExists`, `transactionLost`,
   * `resultUndetermined`, …; the transaction is then rolled back or undetermined.
   */
  async commit(): Promise<bigint | null> {
    const { plan, tools } = this;
    let state: Prewritten;
    try {
      state = await this.prewriteAll();
    } catch (error) {
      if (kvErrors.resultUndetermined.is(error)) throw error;
      const mayBeCommitted = this.isUnknown && this.commitsByPrewrite && !this.verdicts.has(error);
      if (mayBeCommitted) throw kvErrors.resultUndetermined([plan.startTs], error);
      tools.background(this.rollback());
      throw error;
    }
    if (this.keys().length === 0) return null;
    if (state.onePhaseTs > 0n) return state.onePhaseTs;
    if (state.isAsync) {
      tools.lockCommits.add({ startTs: plan.startTs, commitTs: state.minCommitTs }, this.keys());
      return state.minCommitTs;
    }
    const commitTs = await this.commitPrimary();
    const secondaries = this.keys().filter((key) => compareBytes(key, plan.primary) !== 0);
    tools.lockCommits.add({ startTs: plan.startTs, commitTs }, secondaries);
    return commitTs;
  }

  /** Releases the locks taken for the commit. */
  async rollback(): Promise<void> {
    const budget = new RetryBudget(this.tools.world, "a rollback", 20_000 + this.plan.mutations.length, this.tools.closing);
    const { startTs } = this.plan;
    await sendByRegion(this.tools.requests.regions, this.keys(), budget, {
      ...wholeKeys,
      sizeOf: settledLockBytes,
      send: async (region, keys) => {
        const send = () => this.tools.requests.command(region, "BatchRollback", { start_version: startTs, keys }, budget);
        return (await untilSettled(budget, startTs, send)) ? [] : keys;
      },
    });
  }

  /** Those that leave a lock. */
  private keys(): readonly Uint8Array[] {
    return (this.lockedKeys ??= this.plan.mutations.filter(({ op }) => op !== "CheckNotExists").map(({ key }) => key));
  }

  private async prewriteAll(): Promise<Prewritten> {
    const { plan, tools, budget } = this;
    const keyBytes = plan.mutations.reduce((sum, { key }) => sum + key.length, 0);
    const tryOnePhase = plan.confirm === undefined && this.options.onePhase !== false && (await this.fitsOneRequest());
    // Readers treat an async commit as committed once all its locks exist. A check leaves no lock, yet may have failed.
    const hasChecks = plan.mutations.some(({ op }) => op === "CheckNotExists");
    const tryAsync =
      plan.confirm === undefined &&
      this.options.asyncCommit !== false &&
      !hasChecks &&
      plan.mutations.length <= asyncKeysMax &&
      keyBytes <= asyncKeyBytesMax;
    this.commitsByPrewrite = tryAsync || tryOnePhase;
    let minCommitTs = (plan.forUpdateTs > plan.startTs ? plan.forUpdateTs : plan.startTs) + 1n;
    // Anything committed before this commit began, on any store, must have an earlier timestamp.
    if (tryAsync || tryOnePhase) minCommitTs = (await budget.race(tools.pd.tso())) + 1n;
    const maxCommitTs = this.latestCommitTs(minCommitTs);
    const state: Prewritten = { isAsync: tryAsync, minCommitTs: 0n, onePhaseTs: 0n };
    const attempt: Attempt = { minCommitTs, maxCommitTs: tryAsync || tryOnePhase ? maxCommitTs : 0n, tryAsync, tryOnePhase };
    const work: RegionWork<Mutation> = {
      keyOf: ({ key }) => key,
      sizeOf,
      send: (region, batch) => this.prewrite(region, batch, attempt, state),
    };
    for (const stage of this.stages()) await sendByRegion(tools.requests.regions, stage, budget, work);
    return state;
  }

  private async fitsOneRequest(): Promise<boolean> {
    const { mutations } = this.plan;
    if (mutations.length > batchKeysMax || batchesOf(mutations, sizeOf).length > 1) return false;
    const { startKey, endKey } = await this.tools.requests.regions.locate((mutations[0] as Mutation).key, this.budget);
    return mutations.every(({ key }) => isInRange(key, startKey, endKey));
  }

  /** A large transaction writes its primary first: until that exists, readers cannot pass its locks and no heartbeat keeps them alive. */
  private stages(): (readonly Mutation[])[] {
    const { mutations, primary } = this.plan;
    if (mutations.length <= batchKeysMax) return [mutations];
    const at = mutations.findIndex(({ key }) => compareBytes(key, primary) === 0);
    // The second stage repeats the primary, which renews its lifetime if the first was slow.
    return [mutations.slice(at, at + 1), mutations];
  }

  /** The latest timestamp that a store may choose. Throws if even the earliest one misses the deadline. */
  private latestCommitTs(earliestTs: bigint): bigint {
    const earliestMs = Number(earliestTs >> physicalShift);
    const latestMs = Math.min(earliestMs + commitWindowMs, Math.floor(this.options.deadlineMs?.() ?? Infinity));
    if (latestMs < earliestMs) throw kvErrors.commitTooLate([this.plan.startTs]);
    return (BigInt(latestMs + 1) << physicalShift) - 1n;
  }

  /** Returns the batch if its region moved. */
  private async prewrite(
    region: CachedRegion,
    batch: readonly Mutation[],
    attempt: Attempt,
    state: Prewritten,
  ): Promise<readonly Mutation[]> {
    const { plan, tools, budget } = this;
    const listsSecondaries = attempt.tryAsync && batch.some(({ key }) => compareBytes(key, plan.primary) === 0);
    const context: { is_retry_request?: boolean } = {};
    const request = {
      primary_lock: plan.primary,
      start_version: plan.startTs,
      for_update_ts: plan.forUpdateTs,
      min_commit_ts: attempt.minCommitTs,
      max_commit_ts: attempt.maxCommitTs,
      use_async_commit: attempt.tryAsync,
      // After a split, the last batch to be retried is alone in its round, but is only a part of the transaction.
      try_one_pc: attempt.tryOnePhase && batch.length === plan.mutations.length,
      mutations: batch,
      pessimistic_actions: plan.forUpdateTs === 0n ? [] : batch.map((mutation) => pessimisticAction(mutation, this.options)),
      lock_ttl: plan.lockTtlMs(),
      txn_size: batch.length,
      secondaries: listsSecondaries ? this.keys().filter((key) => compareBytes(key, plan.primary) !== 0) : [],
      wait_left_ms: 0,
      weight: Math.max(plan.weight ?? 0, plan.mutations.length),
    };
    for (let blockedAtMs: number | undefined; ;) {
      const sentAtMs = request.wait_left_ms > 0 ? budget.waitedMs : undefined;
      const answer = await tools.requests.command(region, "Prewrite", request, budget, {
        context,
        onUnknown: () => {
          this.isUnknown = true;
          context.is_retry_request = true;
        },
      });
      if (sentAtMs !== undefined) budget.extend(budget.waitedMs - sentAtMs);
      if (answer === moved) return batch;
      if (answer.errors.length === 0) {
        if (answer.one_pc_commit_ts > 0n) state.onePhaseTs = answer.one_pc_commit_ts;
        else if (answer.min_commit_ts === 0n) state.isAsync = false;
        else if (answer.min_commit_ts > state.minCommitTs) state.minCommitTs = answer.min_commit_ts;
        return [];
      }
      const { conflict, locked, deadlock } = answer.errors[0] as kvrpcpb.KeyError;
      // This is no verdict, because an earlier try whose answer was lost may still be waiting.
      if (deadlock !== null) throw kvErrors.deadlock([deadlock.lock_key, deadlock.lock_ts]);
      if (locked?.is_range === true && this.options.rangeWait !== undefined) {
        blockedAtMs ??= budget.waitedMs;
        const isWhole = batch.length === plan.mutations.length;
        request.wait_left_ms = await this.timeToWait(locked, this.options.rangeWait, isWhole, budget.waitedMs - blockedAtMs);
        request.lock_ttl = plan.lockTtlMs();
        if (isWhole || !request.use_async_commit) continue;
        await this.giveUpAsyncCommit(attempt, state);
        return this.prewrite(region, batch, attempt, state);
      }
      if (this.options.trustsLocks === true && conflict?.reason === "Optimistic" && conflict.conflict_ts !== plan.startTs) {
        // Typically the rollback record of a commit that yielded to this transaction.
        request.for_update_ts = await tools.pd.tso();
        await budget.again(kvErrors.writeConflict([conflict.key, plan.startTs, conflict.conflict_commit_ts]));
        continue;
      }
      blockedAtMs ??= budget.waitedMs;
      await this.overcome(answer.errors, budget.waitedMs - blockedAtMs);
    }
  }

  /** How long a prewrite may still wait for a range lock. */
  private async timeToWait({ key, lock_version }: kvrpcpb.LockInfo, wait: LockWait, isWhole: boolean, blockedMs: number): Promise<number> {
    const { plan, options, budget } = this;
    // Without a primary, the locks that are already written would stop readers for as long as this waits.
    const stopsReaders = options.yieldsToLocks === true && !isWhole && plan.mutations.length <= batchKeysMax;
    if (stopsReaders && !this.isUnknown) throw aboutKey(key, kvErrors.writeConflict([key, plan.startTs, lock_version]));
    const cause = kvErrors.lockWaitTimedOut([key, lock_version]);
    if (blockedMs >= wait.waitMs) throw cause;
    wait.signal?.throwIfAborted();
    await budget.again(cause);
    return Math.ceil(wait.waitMs - blockedMs);
  }

  /** Readers can pass the locks of a transaction whose primary says that it commits in two phases. */
  private async giveUpAsyncCommit(attempt: Attempt, state: Prewritten): Promise<void> {
    const { plan, tools, budget } = this;
    if (!attempt.tryAsync) return;
    attempt.tryAsync = false;
    state.isAsync = false;
    const primary = plan.mutations.filter(({ key }) => compareBytes(key, plan.primary) === 0);
    await sendByRegion(tools.requests.regions, primary, budget, {
      keyOf: ({ key }) => key,
      send: (region, batch) => this.prewrite(region, batch, attempt, state),
    });
  }

  /** Returns when a refused prewrite is worth sending again. */
  private async overcome(errors: readonly kvrpcpb.KeyError[], blockedMs: number): Promise<void> {
    const { plan, tools, budget } = this;
    const locks: kvrpcpb.LockInfo[] = [];
    let failure: Error | null = null;
    for (const error of errors) {
      // This is our own commit, from a prewrite whose response was lost.
      if (this.isUnknown && error.conflict?.conflict_ts === plan.startTs && error.conflict.reason !== "SelfRolledBack")
        throw kvErrors.resultUndetermined([plan.startTs], keyError(error, plan.startTs));
      if (error.locked !== null) {
        locks.push(error.locked);
        continue;
      }
      const refusal = this.refused(error);
      if (this.verdicts.has(refusal) || !this.isUnknown) throw refusal;
      failure = refusal;
    }
    if (failure !== null) return budget.wait("store", failure);
    const { waitMs } = await tools.resolver.resolve(locks, 0n, budget);
    const first = locks[0];
    if (waitMs === 0 || first === undefined) return;
    // After a lost answer, only a store's verdict settles the outcome.
    const mayYield = this.options.yieldsToLocks === true && !this.isUnknown;
    if (mayYield && (first.lock_version > plan.startTs || blockedMs >= yieldAfterMs))
      throw aboutKey(first.key, kvErrors.writeConflict([first.key, plan.startTs, first.lock_version]));
    await budget.wait(mayYield ? "lockFast" : "lock", kvErrors.lockWaitTimedOut([first.key, first.lock_version]));
  }

  /** The commit point of a two-phase transaction. */
  private async commitPrimary(): Promise<bigint> {
    const { plan, tools, budget } = this;
    let isUnknown = false;
    const onUnknown = () => {
      isUnknown = true;
    };
    try {
      for (let commitTs = await this.newCommitTs(); ;) {
        const region = await tools.requests.regions.locate(plan.primary, budget);
        const request = { start_version: plan.startTs, keys: [plan.primary], commit_version: commitTs };
        const answer = await tools.requests.command(region, "Commit", request, budget, { onUnknown });
        if (answer === moved) continue;
        if (answer.error === null) return answer.commit_version > 0n ? answer.commit_version : commitTs;
        if (answer.error.commit_ts_expired !== null) {
          // A reader moved the earliest time of this commit past the one that was asked for: nothing was written yet.
          isUnknown = false;
          commitTs = await this.newCommitTs();
          continue;
        }
        const error = this.refused(answer.error);
        if (!this.verdicts.has(error) && isUnknown) {
          await budget.wait("store", error);
          continue;
        }
        isUnknown = false;
        throw error;
      }
    } catch (error) {
      if (isUnknown) throw kvErrors.resultUndetermined([plan.startTs], error);
      tools.background(this.rollback());
      throw error;
    }
  }

  private async newCommitTs(): Promise<bigint> {
    const commitTs = await this.budget.race(this.tools.pd.tso());
    this.latestCommitTs(commitTs);
    await this.plan.confirm?.(commitTs);
    return commitTs;
  }

  /** A store failure looks like a rejection but decides nothing: the outcome of an earlier attempt stays unknown until a retry succeeds. */
  private refused(error: kvrpcpb.KeyError): Error {
    const refusal = keyError(error, this.plan.startTs);
    if (error.abort === "") this.verdicts.add(refusal);
    return refusal;
  }
}

/** Keys written without a lock are checked as in an optimistic transaction: they must be unchanged since the start. */
function pessimisticAction({ isLocked }: Mutation, { trustsLocks }: CommitOptions): kvrpcpb.PrewriteRequestPessimisticAction {
  if (isLocked) return "DO_PESSIMISTIC_CHECK";
  return trustsLocks === true ? "SKIP_PESSIMISTIC_CHECK" : "DO_CONSTRAINT_CHECK";
}

const sizeOf = ({ key, value }: Mutation) => key.length + value.length;
