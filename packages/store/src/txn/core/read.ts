/** How locks and newer versions affect a reader. */
import { type KeyError, lockInfoOf } from "./key-state.ts";
import { maxTs, sameBytes } from "./keys.ts";
import type { Lock } from "./records.ts";

export interface ReadOptions {
  readonly ts: bigint;
  /** Read committed: locks are ignored. */
  readonly ignoreLocks: boolean;
  /**
   * Read committed with a possibly stale timestamp, which is correct if no newer version exists. The client fetches a new one only on
   * rejection.
   */
  readonly mustBeNewest: boolean;
  /** Start timestamps of transactions that will be committed later than `ts`, or not at all. */
  readonly bypass: readonly bigint[];
  /** Transactions that committed before `ts` but whose locks remain. */
  readonly committed: readonly bigint[];
}

/** `blocks`: the reader must resolve the transaction. `passes`: read the previous version. `reads`: read the lock's own value. */
export function lockForReader(lock: Lock, userKey: Uint8Array, options: ReadOptions): "blocks" | "passes" | "reads" {
  if (options.ignoreLocks || lock.kind === "lock" || lock.kind === "pessimistic") return "passes";
  if (options.mustBeNewest) {
    if (options.committed.includes(lock.startTs)) return "reads";
    return options.bypass.includes(lock.startTs) ? "passes" : "blocks";
  }
  if (lock.startTs > options.ts) return "passes";
  if (options.committed.includes(lock.startTs)) return "reads";
  // A lock that cannot commit at or before the reader's timestamp is invisible to it.
  if (lock.minCommitTs > options.ts || options.bypass.includes(lock.startTs)) return "passes";
  // A read of the newest version of a primary alone: its transaction is not committed yet, and can be ordered after it.
  if (options.ts === maxTs && sameBytes(lock.primary, userKey) && lock.secondaries === null) return "passes";
  return "blocks";
}

/** The error for a blocking lock. */
export function blockedBy(lock: Lock, userKey: Uint8Array, options: ReadOptions): KeyError {
  if (!options.mustBeNewest) return { locked: lockInfoOf(userKey, lock) };
  return newerError(userKey, options.ts, { startTs: lock.startTs, commitTs: 0n, primary: lock.primary });
}

/** To a reader that must see what is newest. */
export function newerError(
  userKey: Uint8Array,
  ts: bigint,
  newer: { readonly startTs: bigint; readonly commitTs: bigint; readonly primary?: Uint8Array },
): KeyError {
  return {
    conflict: {
      start_ts: ts,
      conflict_ts: newer.startTs,
      conflict_commit_ts: newer.commitTs,
      key: userKey,
      primary: newer.primary ?? new Uint8Array(0),
      reason: "RcCheckTs",
    },
  };
}
