import type { Clock } from "@skein/base";
import { memberErrors } from "./errors.ts";

/** A member's permission to write to the shared disks. Every write goes through `guard`, so that `revoke` can wait for the last. */
export class WriteLease {
  readonly #clock: Clock;
  readonly #writes = new Set<Promise<unknown>>();
  #changed = Promise.withResolvers<void>();
  #untilMs = Number.NEGATIVE_INFINITY;
  #isRevoked = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Waits while the lease has run out: the member's next heartbeat renews or revokes it. */
  async guard<Result>(write: () => Promise<Result>): Promise<Result> {
    while (!this.#isRevoked && this.#clock.monotonicMs() >= this.#untilMs) await this.#changed.promise;
    if (this.#isRevoked) throw memberErrors.leaseRevoked();
    const running = write();
    this.#writes.add(running);
    return running.finally(() => this.#writes.delete(running));
  }

  renew(untilMs: number): void {
    this.#untilMs = untilMs;
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  async revoke(): Promise<void> {
    this.#isRevoked = true;
    this.#changed.resolve();
    await Promise.allSettled(this.#writes);
  }
}
