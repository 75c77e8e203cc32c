import type { Clock } from "@skein/base";

/** Counts since the server started, for SHOW STATUS and /metrics. */
export class Statistics {
  connections = 0;
  failedConnections = 0;
  statements = 0;
  slowStatements = 0;
  planCacheHits = 0;
  planCacheMisses = 0;
  retries = 0;
  /** Those that are open now. */
  preparedStatements = 0;
  readonly errorsByNumber = new Map<number, number>();
  readonly #clock: Clock;
  readonly #startedMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startedMs = clock.monotonicMs();
  }

  get uptimeSeconds(): number {
    return Math.floor((this.#clock.monotonicMs() - this.#startedMs) / 1000);
  }
}
