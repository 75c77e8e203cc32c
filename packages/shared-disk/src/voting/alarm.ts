import type { Clock } from "@skein/base";

/** Lets loops sleep until something happens. Reading `rings` before the work ensures that no ring during it is missed. */
export class Alarm {
  readonly #clock: Clock;
  readonly #sleepers = new Set<() => void>();
  #rings = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get rings(): number {
    return this.#rings;
  }

  ring(): void {
    this.#rings++;
    for (const wake of this.#sleepers) wake();
  }

  /** Resolves after `ms`, or as soon as the count of rings differs from `heard`. */
  async sleep(ms: number, heard = this.#rings): Promise<void> {
    if (heard !== this.#rings) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#clock.timer(ms, resolve, { keepAlive: true });
    this.#sleepers.add(resolve);
    await promise;
    this.#sleepers.delete(resolve);
    timer.cancel();
  }
}
