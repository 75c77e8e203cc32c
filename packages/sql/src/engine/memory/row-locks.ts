import { type Clock, unlessAborted } from "@skein/base";
import type { ByteString } from "@skein/mysql";
import { engineErrors } from "../errors.ts";

/** The locks of one transaction. */
export class RowLocks {
  readonly #clock: Clock;
  readonly #holders: Map<ByteString, RowLocks>;
  readonly #keys: ByteString[] = [];
  readonly #waiters = new Set<() => void>();
  #waitsFor: RowLocks | null = null;

  /** `holders` is shared by all transactions. */
  constructor(clock: Clock, holders: Map<ByteString, RowLocks>) {
    this.#clock = clock;
    this.#holders = holders;
  }

  async acquire(keys: Iterable<ByteString>, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    const deadlineMs = this.#clock.monotonicMs() + waitMs;
    for (const key of keys) {
      if (this.#holders.get(key) === this) continue;
      for (let holder = this.#holders.get(key); holder !== undefined && holder !== this; holder = this.#holders.get(key))
        await this.#waitFor(holder, deadlineMs - this.#clock.monotonicMs(), signal);
      this.#holders.set(key, this);
      this.#keys.push(key);
    }
  }

  release(): void {
    for (const key of this.#keys.splice(0)) this.#holders.delete(key);
    for (const wake of this.#waiters) wake();
  }

  async #waitFor(holder: RowLocks, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (waitMs <= 0) throw engineErrors.lockWaitTimeout();
    for (let next: RowLocks | null = holder; next !== null; next = next.#waitsFor) if (next === this) throw engineErrors.deadlock();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const timer = this.#clock.timer(Math.min(waitMs, 2 ** 31 - 1), () => reject(engineErrors.lockWaitTimeout()), { keepAlive: true });
    holder.#waiters.add(resolve);
    this.#waitsFor = holder;
    try {
      await (signal === undefined ? promise : unlessAborted(promise, signal));
    } finally {
      timer.cancel();
      holder.#waiters.delete(resolve);
      this.#waitsFor = null;
    }
  }
}
