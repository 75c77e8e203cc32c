/** Acquires pessimistic locks, and waits for those of other transactions. */

import type { kvrpcpb } from "@skein/kvproto";
import type { RegionContext } from "../region-kv.ts";
import type { ConcurrencyManager } from "./concurrency.ts";
import { abort, type KeyError, type KeyState, newestChange } from "./core/key-state.ts";
import { lockKey, unlockKey } from "./core/pessimistic.ts";
import { type Answer, type KeyCommands, keysOf, nothing } from "./key-commands.ts";
import { hashOf, type LockWaits, type Tried, type WaitOptions } from "./lock-wait.ts";
import { invalidTimestamp, type Present } from "./present.ts";
import type { RangeLocking } from "./range-locking.ts";
import { after, loadVersionsOf, valueOf } from "./reader.ts";

export interface PessimisticLocksOptions {
  readonly concurrency: ConcurrencyManager;
  readonly waits: LockWaits;
  readonly present: Present;
  readonly ranges: RangeLocking;
}

type Locked = Answer<kvrpcpb.PessimisticLockResponse>;

export class PessimisticLocks {
  readonly #commands: KeyCommands;
  readonly #options: PessimisticLocksOptions;

  constructor(commands: KeyCommands, options: PessimisticLocksOptions) {
    this.#commands = commands;
    this.#options = options;
  }

  lock(request: kvrpcpb.PessimisticLockRequest, context: RegionContext): Promise<Locked> {
    const { waits } = this.#options;
    const waitOptions = waits.optionsOf(request, request.wait_timeout, context.signal);
    return waits.retry(
      (hasWaited) => this.#tryLock(request, context, hasWaited, waitOptions),
      (error) => ({ errors: [error] }),
    );
  }

  async #tryLock(
    request: kvrpcpb.PessimisticLockRequest,
    context: RegionContext,
    hasWaited: boolean,
    waitOptions: WaitOptions,
  ): Promise<Tried<Locked>> {
    const { waits, ranges } = this.#options;
    const { start_version: startTs, for_update_ts: forUpdateTs } = request;
    const isForced = request.wake_up_mode === "WakeUpModeForceLock" && request.mutations.length === 1;
    if (forUpdateTs < startTs) {
      const error = abort(`for_update_ts ${forUpdateTs} is older than start_ts ${startTs}`);
      return { answer: { errors: [error] }, waiting: null };
    }
    // Values read at this timestamp must stay valid even if the lock is removed before its transaction ends.
    if (this.#options.concurrency.isBeyond(forUpdateTs)) await this.#options.present.learn(forUpdateTs);
    if (!this.#options.concurrency.observe(forUpdateTs)) {
      return { answer: { errors: [invalidTimestamp(forUpdateTs)] }, waiting: null };
    }
    const failure = (error: KeyError): Locked =>
      isForced ? { errors: [error], results: [{ type: "LockResultFailed" }] } : { errors: [error] };
    return this.#commands.run(context, request.mutations, async (acting, states): Promise<Tried<Locked>> => {
      const isNew = ({ lock }: KeyState) => lock?.startTs !== startTs;
      const blocked = ranges.isIdle ? null : ranges.admit(startTs, states.filter(isNew), waitOptions);
      if (blocked !== null) return { answer: failure(blocked.error), waiting: blocked.waiting };
      const hint = ranges.isUsedIn(acting.region) ? { has_range_locks: true } : undefined;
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
        const tried: { answer: Locked; waiting: Tried<Locked>["waiting"] } = nothing(acting, {
          answer: failure(outcome.error),
          waiting: null,
        });
        if (outcome.lock === null) return tried;
        const awaited = { waitFor: outcome.lock.startTs, key: state.userKey, keyHash: hashOf(state.key) };
        // Join the queue before anyone can release the lock.
        acting.afterwards(() => {
          tried.waiting = waits.begin(state.key, awaited, waitOptions);
        });
        return tried;
      }
      if (request.dependents.length > 0 && states[0] !== undefined) ranges.noteDependents(startTs, states[0], request.dependents);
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
            ...hint,
          },
          waiting: null,
        };
      }
      const answer = request.return_values ? { values, not_founds: missing } : request.check_existence ? { not_founds: missing } : {};
      return { answer: { ...answer, ...hint }, waiting: null };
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
