import type { Clock } from "@skein/base";

/** Wakes waiters. Read `rings` before checking a condition and pass it to `wait`, so that a ring in between is not missed. */
export class Bell {
  rings = 0;
  readonly #clock: Clock;
  readonly #waiters = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  ring(): void {
    this.rings += 1;
    for (const wake of this.#waiters) wake();
  }

  /** Returns after a ring or after `waitMsMax`, whichever comes first. */
  async wait(seenRings: number, waitMsMax: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    if (this.rings !== seenRings) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = () => resolve();
    const timer = this.#clock.timer(waitMsMax, wake, { keepAlive: true });
    this.#waiters.add(wake);
    signal.addEventListener("abort", wake);
    await promise;
    timer.cancel();
    this.#waiters.delete(wake);
    signal.removeEventListener("abort", wake);
    signal.throwIfAborted();
  }
}
