/** Retry backoff. Each delay depends on the cause; the caller's budget limits the total. */
import type { World } from "@skein/base";
import { kvErrors } from "./errors.ts";

interface Curve {
  readonly firstMs: number;
  readonly longestMs: number;
}

const curves = {
  /** A region is elsewhere, was split, or has no leader yet. */
  region: { firstMs: 2, longestMs: 500 },
  /** A store does not answer. */
  store: { firstMs: 20, longestMs: 1500 },
  /** A store reports that it is busy. */
  busy: { firstMs: 50, longestMs: 3000 },
  /** The placement driver had no answer. */
  placement: { firstMs: 50, longestMs: 2000 },
  /** Another transaction's lock is blocking a read. */
  lockFast: { firstMs: 2, longestMs: 1000 },
  /** Another transaction's lock is blocking a write. */
  lock: { firstMs: 10, longestMs: 2000 },
} satisfies Readonly<Record<string, Curve>>;
export type BackoffKind = keyof typeof curves;

/** One call over many regions may meet as many splits. */
const immediateMax = 64;

export class RetryBudget {
  private readonly world: World;
  private readonly what: string;
  private budgetMs: number;
  private readonly signal: AbortSignal;
  private readonly interrupt: AbortSignal | undefined;
  private readonly startMs: number;
  private readonly tries = new Map<BackoffKind, number>();
  private count = 0;
  private immediate = 0;

  /** `interrupt` is only checked between tries, so it costs a request that succeeds nothing. */
  constructor(world: World, what: string, budgetMs: number, signal: AbortSignal, interrupt?: AbortSignal) {
    this.interrupt = interrupt;
    this.world = world;
    this.what = what;
    this.budgetMs = budgetMs;
    this.signal = signal;
    this.startMs = world.clock.monotonicMs();
  }

  /** Whether its signal has aborted: nothing more is to be sent. */
  get isAborted(): boolean {
    return this.signal.aborted;
  }

  /** Throws the signal's reason when that has aborted. */
  throwIfAborted(): void {
    this.signal.throwIfAborted();
  }

  /** Rejects with the signal's reason as soon as it aborts; the outcome of the work is then unknown. */
  race<T>(work: Promise<T>): Promise<T> {
    // Closing the client closes its connections, which rejects all pending requests.
    return ofCallers.has(this.signal) ? this.untilAborted(work) : work;
  }

  private async untilAborted<T>(work: Promise<T>): Promise<T> {
    const { signal } = this;
    const { promise, reject } = Promise.withResolvers<never>();
    const stop = () => reject(signal.reason as Error);
    if (signal.aborted) stop();
    signal.addEventListener("abort", stop, { once: true });
    try {
      return await Promise.race([work, promise]);
    } finally {
      signal.removeEventListener("abort", stop);
    }
  }

  get waitedMs(): number {
    return Math.round(this.world.clock.monotonicMs() - this.startMs);
  }

  /** For a wait that has a limit of its own. */
  extend(ms: number): void {
    this.budgetMs += ms;
  }

  /** For immediate retries: backs off when they keep repeating, as when stores and the placement driver never agree. */
  async again(cause: unknown): Promise<void> {
    if (++this.immediate % immediateMax === 0) await this.wait("region", cause);
    else this.signal.throwIfAborted();
  }

  /** Rejects with `timedOut` when the budget is spent, `cause` being the last reason; with the signal's reason when it aborts. */
  async wait(kind: BackoffKind, cause: unknown, atLeastMs = 0): Promise<void> {
    this.signal.throwIfAborted();
    this.interrupt?.throwIfAborted();
    const tries = this.tries.get(kind) ?? 0;
    this.tries.set(kind, tries + 1);
    this.count++;
    const { firstMs, longestMs } = curves[kind];
    const fullMs = Math.min(firstMs * 2 ** Math.min(tries, 20), longestMs);
    const waitMs = Math.max(atLeastMs, fullMs / 2 + this.world.random.float() * (fullMs / 2));
    if (this.waitedMs + waitMs > this.budgetMs) throw kvErrors.timedOut([this.what, this.waitedMs, this.count], cause);
    await this.world.clock.sleep(waitMs, this.signal);
  }
}

/** Signals that include a caller's signal. */
const ofCallers = new WeakSet<AbortSignal>();

/** Aborts with the first of them. */
export function eitherOf(closing: AbortSignal, caller: AbortSignal | undefined): AbortSignal {
  if (caller === undefined) return closing;
  const either = AbortSignal.any([closing, caller]);
  ofCallers.add(either);
  return either;
}
