/** Acquires pessimistic locks, and waits for those of other transactions. */
import type { Clock } from "@skein/base";
import type { RegionContext } from "../region-kv.ts";
import type { kvrpcpb } from "../wire/index.ts";
import type { ConcurrencyManager } from "./concurrency.ts";
import { abort, type KeyError, newestChange } from "./core/key-state.ts";
import { lockKey, unlockKey } from "./core/pessimistic.ts";
import type { Deadlock, WaitEdge } from "./core/wait-graph.ts";
import { type Answer, type KeyCommands, keysOf, nothing } from "./key-commands.ts";
import { hashOf, type LockWaits, type WaitEnd } from "./lock-wait.ts";
import { invalidTimestamp, type Present } from "./present.ts";
import { after, loadVersionsOf, valueOf } from "./reader.ts";

export interface PessimisticLocksOptions {
  readonly clock: Clock;
  readonly concurrency: ConcurrencyManager;
  readonly waits: LockWaits;
  readonly present: Present;
  readonly waitForLockMsMax?: number;
}

export class PessimisticLocks {
  readonly #commands: KeyCommands;
  readonly #options: PessimisticLocksOptions;

  constructor(commands: KeyCommands, options: PessimisticLocksOptions) {
    this.#commands = commands;
    this.#options = options;
  }

  async lock(request: kvrpcpb.PessimisticLockRequest, context: RegionContext): Promise<Answer<kvrpcpb.PessimisticLockResponse>> {
    const deadlineMs = this.#options.clock.monotonicMs() + this.#waitMs(request.wait_timeout);
    let hasWaited = false;
    for (;;) {
      const tried = await this.#tryLock(request, context, hasWaited, deadlineMs);
      if (tried.waiting === null) return tried.answer;
      const end = await tried.waiting;
      if (end.kind === "timeout") return tried.answer;
      if (end.kind === "deadlock") return { errors: [deadlockError(tried.edge as WaitEdge, end.deadlock)] };
      hasWaited = true;
    }
  }

  /** 0 and the maximum value wait as long as the store allows; a negative value does not wait. */
  #waitMs(asked: number): number {
    const max = this.#options.waitForLockMsMax ?? 1000;
    if (asked < 0) return 0;
    return asked === 0 ? max : Math.min(asked, max);
  }

  async #tryLock(request: kvrpcpb.PessimisticLockRequest, context: RegionContext, hasWaited: boolean, deadlineMs: number) {
    type Tried = { answer: Answer<kvrpcpb.PessimisticLockResponse>; waiting: Promise<WaitEnd> | null; edge: WaitEdge | null };
    const { start_version: startTs, for_update_ts: forUpdateTs } = request;
    const isForced = request.wake_up_mode === "WakeUpModeForceLock" && request.mutations.length === 1;
    if (forUpdateTs < startTs) {
      const error = abort(`for_update_ts ${forUpdateTs} is older than start_ts ${startTs}`);
      return Promise.resolve<Tried>({ answer: { errors: [error] }, waiting: null, edge: null });
    }
    // Values read at this timestamp must stay valid even if the lock is removed before its transaction ends.
    if (this.#options.concurrency.isBeyond(forUpdateTs)) await this.#options.present.learn(forUpdateTs);
    if (!this.#options.concurrency.observe(forUpdateTs)) {
      return Promise.resolve<Tried>({ answer: { errors: [invalidTimestamp(forUpdateTs)] }, waiting: null, edge: null });
    }
    return this.#commands.run(context, request.mutations, async (acting, states): Promise<Tried> => {
      const { reader } = acting;
      const values: Uint8Array[] = [];
      const missing: boolean[] = [];
      let conflictTs = 0n;
      const asked = states.filter(
        (state) => (state.lock === null || state.lock.startTs === startTs) && !this.#commands.knowsVersions(acting, state, startTs, true),
      );
      if (asked.length > 0) await loadVersionsOf(reader, asked, startTs);
      for (const [index, state] of states.entries()) {
        const mutation = request.mutations[index] as kvrpcpb.Mutation;
        const outcome = lockKey(
          state,
          mutation.assertion === "NotExist",
          {
            primary: request.primary_lock,
            startTs,
            forUpdateTs,
            ttlMs: request.lock_ttl,
            minCommitTs: request.min_commit_ts,
            lockOnlyIfExists: request.lock_only_if_exists,
            isForced,
            allowConflict: isForced && hasWaited,
          },
          acting.changes,
        );
        if (outcome.kind === "locked") {
          const newest = newestChange(state);
          values.push(outcome.exists && newest !== null ? valueOf(reader, state.key, newest.write) : new Uint8Array(0));
          missing.push(!outcome.exists);
          if (outcome.conflictTs !== 0n) conflictTs = outcome.conflictTs;
          continue;
        }
        const tried: Tried = nothing(acting, {
          answer: isForced ? { errors: [outcome.error], results: [{ type: "LockResultFailed" as const }] } : { errors: [outcome.error] },
          waiting: null,
          edge: null,
        });
        const waitMs = deadlineMs - this.#options.clock.monotonicMs();
        if (outcome.lock === null || waitMs <= 0) return tried;
        const edge: WaitEdge = { txn: startTs, waitFor: outcome.lock.startTs, key: state.userKey, keyHash: hashOf(state.key) };
        // Join the queue before anyone can release the lock.
        acting.afterwards(() => {
          tried.waiting = this.#options.waits.wait(state.key, edge, waitMs, context.signal);
          tried.edge = edge;
        });
        return tried;
      }
      if (isForced) {
        const type = conflictTs === 0n ? ("LockResultNormal" as const) : ("LockResultLockedWithConflict" as const);
        const tellsValue = request.return_values || conflictTs !== 0n;
        return {
          answer: {
            results: [
              {
                type,
                value: tellsValue ? (values[0] ?? new Uint8Array(0)) : new Uint8Array(0),
                existence: (tellsValue || request.check_existence) && missing[0] === false,
                locked_with_conflict_ts: conflictTs,
              },
            ],
          },
          waiting: null,
          edge: null,
        };
      }
      const answer = request.return_values ? { values, not_founds: missing } : request.check_existence ? { not_founds: missing } : {};
      return { answer, waiting: null, edge: null };
    });
  }

  async rollBack(
    request: kvrpcpb.PessimisticRollbackRequest,
    context: RegionContext,
  ): Promise<Answer<kvrpcpb.PessimisticRollbackResponse>> {
    const { start_version: startTs, for_update_ts: forUpdateTs } = request;
    const unlock = (keys: readonly Uint8Array[]) =>
      this.#commands.run(context, keysOf(keys), (acting, states) => {
        for (const state of states) unlockKey(state, startTs, forUpdateTs, acting.changes);
        return {};
      });
    if (request.keys.length > 0) return unlock(request.keys);
    // Without keys: all that the transaction holds in the region.
    let from: Uint8Array | null = null;
    for (;;) {
      const found = await this.#commands.locksIn(
        context,
        from,
        (lock) => lock.startTs === startTs && lock.kind === "pessimistic" && lock.forUpdateTs <= forUpdateTs,
      );
      if (found.length === 0) return {};
      await unlock(found.map(({ userKey }) => userKey));
      from = after((found.at(-1) as { key: Uint8Array }).key);
    }
  }
}

function deadlockError(edge: WaitEdge, deadlock: Deadlock): KeyError {
  return {
    deadlock: {
      lock_ts: edge.waitFor,
      lock_key: edge.key,
      deadlock_key_hash: deadlock.keyHash,
      deadlock_key: deadlock.key,
      wait_chain: deadlock.chain.map(({ txn, waitFor, keyHash, key }) => ({ txn, wait_for_txn: waitFor, key_hash: keyHash, key })),
    },
  };
}
