/** Limits the average number of bytes per second. */
import type { Clock } from "@skein/base";

/** The burst allowed after a pause. */
const burstMs = 50;

export class Pace {
  readonly #clock: Pick<Clock, "monotonicMs" | "sleep">;
  readonly #bytesPerMs: number;
  /** When the bytes granted so far will have been paid for. */
  #busyUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs" | "sleep">, bytesPerSecond: number) {
    this.#clock = clock;
    this.#bytesPerMs = bytesPerSecond / 1000;
  }

  /** Resolves when these bytes may be transferred. First come, first served. */
  async take(bytes: number): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const fromMs = Math.max(this.#busyUntilMs, nowMs - burstMs);
    this.#busyUntilMs = fromMs + bytes / this.#bytesPerMs;
    if (fromMs > nowMs) await this.#clock.sleep(fromMs - nowMs);
  }
}
