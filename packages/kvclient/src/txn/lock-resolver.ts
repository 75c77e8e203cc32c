/**
 * Resolves other transactions' locks by looking up each transaction's outcome at its primary.
 *
 *   lock ─ CheckTxnStatus(primary) ─┬─ committed, rolled back ─ ResolveLock: the lock is gone
 *                                   ├─ alive ─ readers before its commit pass it; others wait
 *                                   └─ async commit, expired ─ CheckSecondaryLocks decides ─ ResolveLock
 */
import { keyText, type World } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import type { PdClient } from "@skein/kvproto/client";
import { kvErrors } from "../errors.ts";
import { batchedKeys, type RegionWork, sendByRegion } from "../regions/by-region.ts";
import { moved, type RegionRequests } from "../regions/region-requests.ts";
import { RetryBudget } from "../retry-budget.ts";

/** A transaction's status. `alive` holds the milliseconds until others may roll it back. */
export type TxnFate =
  | { readonly kind: "committed"; readonly commitTs: bigint }
  | { readonly kind: "rolledBack" }
  | { readonly kind: "alive"; readonly leftMs: number; readonly isPassable: boolean };

export interface ResolveResult {
  /** Time until the first remaining lock expires; 0 if none remains. */
  readonly waitMs: number;
  /** Transactions whose locks a reader at its timestamp may pass. */
  readonly passable: readonly bigint[];
}

const scanMax = 1024;
const fatesMax = 4096;
const physicalShift = 18n;
/** A timestamp at which every lock has expired. */
const endOfTime = 0xffff_ffff_ffff_ffffn;

export class LockResolver {
  private readonly world: World;
  private readonly pd: Pick<PdClient, "tso">;
  private readonly requests: RegionRequests;
  private readonly closing: AbortSignal;
  /**
   * Caches final outcomes, evicting the oldest. Keyed by start timestamp and primary, because a pessimistic transaction whose first locks
   * failed may have chosen a new primary with a different outcome.
   */
  private readonly fates = new Map<string, TxnFate>();

  constructor(world: World, pd: Pick<PdClient, "tso">, requests: RegionRequests, closing: AbortSignal) {
    this.world = world;
    this.pd = pd;
    this.requests = requests;
    this.closing = closing;
  }

  /**
   * Resolves blocking locks and removes the dead ones. `readTs` is the reader's timestamp, or 0 for a writer, which any live lock blocks.
   */
  async resolve(locks: readonly kvrpcpb.LockInfo[], readTs: bigint, budget: RetryBudget): Promise<ResolveResult> {
    const passable: bigint[] = [];
    let waitMs = 0;
    for (const group of byTransaction(locks)) {
      const first = group[0] as kvrpcpb.LockInfo;
      const fate = await this.fateOf(first, readTs, budget);
      if (fate.kind !== "alive") await this.settle(group, fate, budget);
      else if (fate.isPassable) passable.push(first.lock_version);
      else waitMs = waitMs === 0 ? fate.leftMs : Math.min(waitMs, fate.leftMs);
    }
    return { waitMs, passable };
  }

  /**
   * Resolves the next locks of a transaction that has ended. A lock request reports only the first lock in its way, after waiting for it,
   * so each row of a dead transaction would cost a wait of its own.
   */
  async resolveFollowing({ key, lock_version: startTs }: kvrpcpb.LockInfo, budget: RetryBudget): Promise<void> {
    const region = await this.requests.regions.locate(key, budget);
    const request = { max_version: startTs, start_key: key, end_key: region.endKey, limit: scanMax };
    const answer = await this.requests.command(region, "ScanLock", request, budget);
    // The caller meets any locks that are missed here, and comes back.
    if (answer === moved) return;
    const locks = answer.locks.filter((lock) => lock.lock_version === startTs);
    await this.resolve(locks, 0n, budget);
  }

  /**
   * With `endsAtTs`, a transaction that has expired by then is rolled back permanently. By default, expiry is judged now and is not final.
   */
  private async fateOf(lock: kvrpcpb.LockInfo, readTs: bigint, budget: RetryBudget, endsAtTs?: bigint): Promise<TxnFate> {
    const startTs = lock.lock_version;
    const known = this.fates.get(nameOf(lock));
    if (known !== undefined) return known;
    const currentTs = endsAtTs ?? (await this.pd.tso());
    const mayLockAgain = endsAtTs === undefined && lock.lock_type === "PessimisticLock";
    let isForced = false;
    for (;;) {
      const isExpired = leftMs(lock, currentTs) <= 0;
      const status = await this.status(lock, readTs, currentTs, { isExpired, isForced, mayLockAgain }, budget);
      if (status === null) {
        // The primary is not written yet: its client is still working, or has died.
        if (isExpired) continue;
        return { kind: "alive", leftMs: Math.min(leftMs(lock, currentTs), 100), isPassable: false };
      }
      if (status.commit_version > 0n) return this.remember(lock, { kind: "committed", commitTs: status.commit_version });
      const primary = status.lock_info;
      if (status.lock_ttl === 0) {
        // Pessimistic locks may be taken away without a record: their transaction may lock again.
        const isRecorded = status.action !== "LockNotExistDoNothing" && status.action !== "TTLExpirePessimisticRollback";
        return isRecorded ? this.remember(lock, { kind: "rolledBack" }) : { kind: "rolledBack" };
      }
      const left = physicalOf(startTs) + status.lock_ttl - physicalOf(currentTs);
      if (primary !== null && primary.use_async_commit && !isForced && left <= 0) {
        const fate = await this.fateOfAsyncCommit(primary, budget);
        if (fate !== null) return this.remember(lock, fate);
        // Some of it was written in two phases after all: the primary decides.
        isForced = true;
        continue;
      }
      const isPassable = readTs > 0n && (status.action === "MinCommitTSPushed" || (primary !== null && primary.min_commit_ts > readTs));
      return { kind: "alive", leftMs: Math.max(left, 1), isPassable };
    }
  }

  /** Null if neither the lock nor a record of the transaction is at its primary. */
  private async status(
    lock: kvrpcpb.LockInfo,
    readTs: bigint,
    currentTs: bigint,
    options: { readonly isExpired: boolean; readonly isForced: boolean; readonly mayLockAgain: boolean },
    budget: RetryBudget,
  ): Promise<kvrpcpb.CheckTxnStatusResponse | null> {
    const request = {
      primary_key: lock.primary_lock,
      lock_ts: lock.lock_version,
      caller_start_ts: readTs,
      current_ts: currentTs,
      rollback_if_not_exist: options.isExpired,
      force_sync_commit: options.isForced,
      resolving_pessimistic_lock: options.mayLockAgain,
      verify_is_primary: true,
    };
    for (;;) {
      const region = await this.requests.regions.locate(lock.primary_lock, budget);
      const answer = await this.requests.command(region, "CheckTxnStatus", request, budget);
      if (answer === moved) continue;
      if (answer.error === null) return answer;
      if (answer.error.txn_not_found !== null) return null;
      if (answer.error.locked !== null) {
        await budget.wait("lock", kvErrors.refused(["a transaction status check", "its primary is locked by another"]));
        continue;
      }
      // The lock names a key that is not its transaction's primary, so it is stale.
      if (answer.error.primary_mismatch !== null)
        return { ...answer, error: null, lock_ttl: 0, commit_version: 0n, action: "LockNotExistDoNothing" };
      throw kvErrors.refused(["a transaction status check", answer.error.abort || answer.error.retryable || "no reason given"]);
    }
  }

  /** Decides the outcome from the secondaries. Null if one of them was not locked for an async commit. */
  private async fateOfAsyncCommit(primary: kvrpcpb.LockInfo, budget: RetryBudget): Promise<TxnFate | null> {
    let commitTs = primary.min_commit_ts;
    let isMissing = false;
    let recordedTs = 0n;
    let isMixed = false;
    await this.inRegions(primary.secondaries, budget, async (region, keys) => {
      const request = { keys, start_version: primary.lock_version };
      const answer = await this.requests.command(region, "CheckSecondaryLocks", request, budget);
      if (answer === moved) return keys;
      if (answer.error !== null) throw kvErrors.refused(["a secondary lock check", answer.error.abort || answer.error.retryable]);
      for (const lock of answer.locks) {
        if (!lock.use_async_commit) isMixed = true;
        if (lock.min_commit_ts > commitTs) commitTs = lock.min_commit_ts;
      }
      if (answer.commit_ts > 0n) recordedTs = answer.commit_ts;
      else if (answer.locks.length < keys.length) isMissing = true;
      return [];
    });
    if (recordedTs > 0n) return { kind: "committed", commitTs: recordedTs };
    if (isMissing) {
      // The store wrote a rollback at the missing secondary; the primary must follow.
      return { kind: "rolledBack" };
    }
    return isMixed ? null : { kind: "committed", commitTs };
  }

  /** Commits or rolls back locks of one transaction; its primary too when that waits for the decision. */
  private async settle(locks: readonly kvrpcpb.LockInfo[], fate: TxnFate, budget: RetryBudget): Promise<void> {
    const [first] = locks;
    if (first === undefined) return;
    const pessimistic = locks.filter(({ lock_type }) => lock_type === "PessimisticLock");
    const others = locks.filter(({ lock_type }) => lock_type !== "PessimisticLock");
    const keys = new Map<string, Uint8Array>();
    for (const lock of others)
      for (const key of lock.use_async_commit ? [lock.primary_lock, ...lock.secondaries, lock.key] : [lock.key])
        keys.set(keyText(key), key);
    await this.inRegions([...keys.values()], budget, async (region, group) => {
      const answer = await this.requests.command(
        region,
        "ResolveLock",
        {
          start_version: first.lock_version,
          commit_version: fate.kind === "committed" ? fate.commitTs : 0n,
          // Only the locks that were met: resolving a whole region of a bulk load would take longer than a read may wait.
          keys: group,
        },
        budget,
      );
      if (answer === moved) return group;
      if (answer.error !== null) throw kvErrors.refused(["the end of a transaction", answer.error.abort || answer.error.retryable]);
      return [];
    });
    const forUpdateTs = pessimistic.reduce((latest, lock) => (lock.lock_for_update_ts > latest ? lock.lock_for_update_ts : latest), 0n);
    await this.inRegions(
      pessimistic.map(({ key }) => key),
      budget,
      async (region, group) => {
        const request = { start_version: first.lock_version, for_update_ts: forUpdateTs, keys: group };
        return (await this.requests.command(region, "PessimisticRollback", request, budget)) === moved ? group : [];
      },
    );
  }

  private inRegions(keys: readonly Uint8Array[], budget: RetryBudget, send: RegionWork<Uint8Array>["send"]): Promise<void> {
    return sendByRegion(this.requests.regions, keys, budget, { ...batchedKeys, concurrencyMax: 8, send });
  }

  /** For garbage collection: settles all locks that are older than `safePoint`. Counts them. */
  async resolveAllBefore(safePoint: bigint): Promise<number> {
    let count = 0;
    const budget = () => new RetryBudget(this.world, "resolving old locks", 120_000, this.closing);
    let waiting = budget();
    for (let from = new Uint8Array(0); ;) {
      const region = await this.requests.regions.locate(from, budget());
      const request = { max_version: safePoint, start_key: from, end_key: region.endKey, limit: scanMax };
      const answer = await this.requests.command(region, "ScanLock", request, budget());
      if (answer === moved) continue;
      const held = answer.error?.locked ?? null;
      if (held !== null) {
        // It is about to be written, and is not in the region yet.
        await waiting.wait("lockFast", kvErrors.lockWaitTimedOut([held.key, held.lock_version]));
        continue;
      }
      if (answer.error !== null) throw kvErrors.refused(["a scan of locks", answer.error.abort || answer.error.retryable]);
      waiting = budget();
      for (const group of byTransaction(answer.locks))
        await this.settle(group, await this.fateBefore(group[0] as kvrpcpb.LockInfo, budget()), budget());
      count += answer.locks.length;
      if (answer.locks.length >= scanMax) continue;
      if (region.endKey.length === 0) return count;
      from = region.endKey as Uint8Array<ArrayBuffer>;
    }
  }

  /**
   * Roll back even a live transaction, and record that. If only its lock were removed, it could lock again and write a result based on a
   * value that has since changed.
   */
  private async fateBefore(lock: kvrpcpb.LockInfo, budget: RetryBudget): Promise<TxnFate> {
    for (;;) {
      const fate = await this.fateOf(lock, 0n, budget, endOfTime);
      if (fate.kind !== "alive") return fate;
      await budget.wait("lock", kvErrors.lockWaitTimedOut([lock.key, lock.lock_version]), Math.min(fate.leftMs, 1000));
    }
  }

  private remember(lock: kvrpcpb.LockInfo, fate: TxnFate): TxnFate {
    this.fates.set(nameOf(lock), fate);
    if (this.fates.size > fatesMax) {
      const oldest = this.fates.keys().next();
      if (oldest.done !== true) this.fates.delete(oldest.value);
    }
    return fate;
  }
}

const nameOf = (lock: kvrpcpb.LockInfo) => `${lock.lock_version} ${keyText(lock.primary_lock)}`;

/** Pessimistic locks are kept apart, because they need a different status check. */
const byTransaction = (locks: readonly kvrpcpb.LockInfo[]) =>
  Map.groupBy(locks, (lock) => `${lock.lock_type === "PessimisticLock"} ${nameOf(lock)}`).values();

function physicalOf(timestamp: bigint): number {
  return Number(timestamp >> physicalShift);
}

function leftMs(lock: kvrpcpb.LockInfo, currentTs: bigint): number {
  return physicalOf(lock.lock_version) + lock.lock_ttl - physicalOf(currentTs);
}
