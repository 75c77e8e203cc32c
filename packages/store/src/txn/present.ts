/** The upper bound on valid timestamps, based on the placement driver's current time. */
import { type Clock, timeLimit } from "@skein/base";
import type { ConcurrencyManager } from "./concurrency.ts";
import { abort, type KeyError } from "./core/key-state.ts";

/** How long a fetched timestamp is reused; well below how far ahead clients may be. */
const presentMs = 60_000;

export interface PresentOptions {
  readonly clock: Clock;
  readonly timestamp: (signal: AbortSignal) => Promise<bigint>;
  readonly signal: AbortSignal;
  readonly syncWaitMs?: number;
}

export class Present {
  readonly #concurrency: ConcurrencyManager;
  readonly #options: PresentOptions;
  #learning: Promise<void> | null = null;

  constructor(concurrency: ConcurrencyManager, options: PresentOptions) {
    this.#concurrency = concurrency;
    this.#options = options;
  }

  /**
   * Call before rejecting a timestamp as too far ahead, since the placement driver's clock may just have been advanced. Every timestamp it
   * has issued is older than a fresh one.
   */
  async learn(ts: bigint): Promise<void> {
    if (this.#learning !== null) await this.#learning; // asked for before this timestamp came: it may be older
    if (!this.#concurrency.isBeyond(ts)) return;
    this.#learning ??= this.#ask().finally(() => {
      this.#learning = null;
    });
    await this.#learning;
  }
  async #ask(): Promise<void> {
    const { clock, timestamp, signal, syncWaitMs = 2000 } = this.#options;
    using limit = timeLimit(clock, syncWaitMs, [signal]);
    try {
      const present = await timestamp(limit.signal);
      this.#concurrency.setLimit(present + (BigInt(presentMs) << 18n));
    } catch {
      // Without a response, keep the last known value.
    }
  }
}

export function invalidTimestamp(ts: bigint): KeyError {
  return abort(`the timestamp ${ts} is far ahead of the placement driver's`);
}
