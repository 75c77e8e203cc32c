/** The locks of GET_LOCK. A lock is a role in the cluster, so it excludes the sessions of all servers. */
import type { Clock } from "@skein/base";
import type { LockFunction } from "../context/context.ts";
import type { Cluster, Ownership } from "../engine/cluster.ts";
import { sessionErrors } from "./errors.ts";

const nameLengthMax = 64;
const locksMax = 100;
const waitMsMax = 2 ** 31 - 1;
/** Taking a free lock needs some round trips, even with a timeout of 0. */
const freeLockWaitMs = 5000;

export class NamedLocks {
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #onLost: () => void;
  readonly #held = new Map<string, { readonly ownership: Ownership; count: number }>();

  /** `onLost` must end the session: its client has no other way to learn that a lock is gone. */
  constructor(cluster: Cluster, clock: Clock, onLost: () => void) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#onLost = onLost;
  }

  async call(name: LockFunction, [lock, seconds]: readonly unknown[], signal: AbortSignal): Promise<number | null> {
    if (name === "release_all_locks") return this.releaseAll();
    if (typeof lock !== "string" || lock === "" || lock.length > nameLengthMax) throw sessionErrors.badLockName(nameLengthMax);
    const role = `named-lock-${Buffer.from(lock.toLowerCase()).toString("hex")}`;
    if (name === "release_lock") return this.#release(role);
    if (name === "is_free_lock") return Number(!(await this.#cluster.hasOwner(role)));
    return Number(await this.#acquire(role, Number(seconds) < 0 ? waitMsMax : Math.min(Number(seconds) * 1000, waitMsMax), signal));
  }

  async releaseAll(): Promise<number> {
    const locks = [...this.#held.values()];
    this.#held.clear();
    await Promise.all(locks.map(({ ownership }) => this.#resign(ownership)));
    return locks.reduce((sum, { count }) => sum + count, 0);
  }

  async #acquire(role: string, waitMs: number, signal: AbortSignal): Promise<boolean> {
    const held = this.#held.get(role);
    if (held !== undefined) {
      held.count++;
      return true;
    }
    if (this.#held.size >= locksMax) throw sessionErrors.limitReached("named locks", locksMax);
    const isTaken = await this.#cluster.hasOwner(role);
    if (isTaken && waitMs === 0) return false;
    const ownership = await this.#campaign(role, isTaken ? waitMs : Math.max(waitMs, freeLockWaitMs), signal);
    if (ownership === null || ownership.lost.aborted) return false;
    ownership.lost.addEventListener("abort", this.#onLost);
    this.#held.set(role, { ownership, count: 1 });
    return true;
  }

  /** The campaign has its own signal, so that a later KILL QUERY cannot affect the lock. */
  async #campaign(role: string, waitMs: number, signal: AbortSignal): Promise<Ownership | null> {
    signal.throwIfAborted();
    const waiting = new AbortController();
    const giveUp = () => waiting.abort();
    const timer = this.#clock.timer(waitMs, giveUp);
    signal.addEventListener("abort", giveUp);
    try {
      return await this.#cluster.campaign(role, waiting.signal);
    } catch (error) {
      signal.throwIfAborted();
      if (waiting.signal.aborted) return null;
      throw error;
    } finally {
      timer.cancel();
      signal.removeEventListener("abort", giveUp);
    }
  }

  async #release(role: string): Promise<number | null> {
    const held = this.#held.get(role);
    if (held === undefined) return (await this.#cluster.hasOwner(role)) ? 0 : null;
    if (--held.count > 0) return 1;
    this.#held.delete(role);
    await this.#resign(held.ownership);
    return 1;
  }

  async #resign(ownership: Ownership): Promise<void> {
    ownership.lost.removeEventListener("abort", this.#onLost);
    await ownership[Symbol.asyncDispose]();
  }
}
