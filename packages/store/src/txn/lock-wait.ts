/** Lock requests wait here until the lock is released, they time out, or a deadlock is detected. */
import { type Clock, keyText, type Timer } from "@skein/base";
import type { KeyError } from "./core/key-state.ts";
import { type Deadlock, entryOf, type WaitEdge } from "./core/wait-graph.ts";

export interface DeadlockDetector {
  /** `found` may be called once, at any time until `leave`. */
  enter(edge: WaitEdge, found: (deadlock: Deadlock) => void): void;
  leave(edge: WaitEdge): void;
}

export type WaitEnd =
  { readonly kind: "released" } | { readonly kind: "timeout" } | { readonly kind: "deadlock"; readonly deadlock: Deadlock };

/** Who waits, and until when by the monotonic clock. */
export interface WaitOptions {
  readonly txn: bigint;
  readonly weight: number;
  /** Of this call. */
  readonly deadlineMs: number;
  /** Until then, the client calls again. */
  readonly clientDeadlineMs: number;
  readonly signal: AbortSignal | undefined;
}

/** Null if there is no time left to wait. */
type Waiting = Promise<WaitEnd> | null;

export interface Blocked {
  readonly error: KeyError;
  readonly waiting: Waiting;
}

/** The answer stands unless `waiting` ends with a release or a deadlock. */
export interface Tried<Answer> {
  readonly answer: Answer;
  readonly waiting: Waiting;
}

interface Waiter {
  readonly edge: WaitEdge;
  readonly sinceMs: number;
  readonly end: (how: WaitEnd) => void;
  /** Set if the lock was released and an older transaction went first. */
  later: Timer | null;
}

export class LockWaits {
  readonly #waiters = new Map<string, Waiter[]>();
  readonly #clock: Clock;
  readonly #detector: DeadlockDetector;
  readonly #waitersMax: number;
  readonly #wakeDelayMs: number;
  readonly #waitMsMax: number;
  #count = 0;

  constructor(options: {
    readonly clock: Clock;
    readonly detector: DeadlockDetector;
    readonly waitersMax?: number;
    readonly wakeDelayMs?: number;
    readonly waitForLockMsMax?: number;
  }) {
    this.#clock = options.clock;
    this.#detector = options.detector;
    this.#waitersMax = options.waitersMax ?? 10_000;
    this.#wakeDelayMs = options.wakeDelayMs ?? 20;
    this.#waitMsMax = options.waitForLockMsMax ?? 1000;
  }

  get count(): number {
    return this.#count;
  }

  /** A call that asks for 0 waits as long as the store allows, and one that asks for less does not wait. */
  optionsOf(request: { start_version: bigint; weight: number; wait_left_ms: number }, askedMs: number, signal?: AbortSignal): WaitOptions {
    const nowMs = this.#clock.monotonicMs();
    const deadlineMs = nowMs + Math.min(askedMs || Infinity, this.#waitMsMax);
    return { txn: request.start_version, weight: request.weight, deadlineMs, clientDeadlineMs: nowMs + request.wait_left_ms, signal };
  }

  /** Joins the queue of a key. */
  begin(key: Uint8Array, awaited: Omit<WaitEdge, "txn" | "weight">, { txn, weight, deadlineMs, signal }: WaitOptions): Waiting {
    const waitMs = deadlineMs - this.#clock.monotonicMs();
    return waitMs > 0 ? this.wait(key, { ...awaited, txn, weight }, waitMs, signal) : null;
  }

  /** Tries again whenever what was in the way has been released. */
  async retry<Answer>(attempt: (hasWaited: boolean) => Promise<Tried<Answer>>, failure: (error: KeyError) => Answer): Promise<Answer> {
    for (let hasWaited = false; ; hasWaited = true) {
      const { answer, waiting } = await attempt(hasWaited);
      if (waiting === null) return answer;
      const end = await waiting;
      if (end.kind === "timeout") return answer;
      if (end.kind === "deadlock") return failure(deadlockError(end.deadlock));
    }
  }

  /** Waits for the key's lock to be released. If the queue is full, times out immediately. */
  async wait(key: Uint8Array, edge: WaitEdge, waitMs: number, signal?: AbortSignal): Promise<WaitEnd> {
    if (this.#count >= this.#waitersMax || waitMs <= 0 || signal?.aborted === true) return { kind: "timeout" };
    const { promise, resolve } = Promise.withResolvers<WaitEnd>();
    const waiter: Waiter = { edge, sinceMs: this.#clock.monotonicMs(), end: resolve, later: null };
    const name = keyText(key);
    const line = this.#waiters.get(name) ?? [];
    line.push(waiter);
    this.#waiters.set(name, line);
    this.#count++;
    const timer: Timer = this.#clock.timer(waitMs, () => resolve({ kind: "timeout" }), { keepAlive: true });
    const onAbort = () => resolve({ kind: "timeout" });
    signal?.addEventListener("abort", onAbort, { once: true });
    this.#detector.enter(edge, (deadlock) => resolve({ kind: "deadlock", deadlock }));
    try {
      return await promise;
    } finally {
      timer.cancel();
      waiter.later?.cancel();
      signal?.removeEventListener("abort", onAbort);
      this.#detector.leave(edge);
      this.#count--;
      const rest = (this.#waiters.get(name) ?? []).filter((other) => other !== waiter);
      if (rest.length === 0) this.#waiters.delete(name);
      else this.#waiters.set(name, rest);
    }
  }

  /**
   * Wakes the waiters on these keys. The oldest transaction goes first; the others follow shortly, when it has taken the lock or given up.
   */
  released(keys: readonly Uint8Array[]): void {
    if (this.#count === 0) return;
    for (const key of keys) {
      const line = this.#waiters.get(keyText(key));
      if (line === undefined) continue;
      const [first, ...others] = [...line].sort((a, b) => (a.edge.txn < b.edge.txn ? -1 : 1));
      first?.end({ kind: "released" });
      for (const waiter of others)
        waiter.later ??= this.#clock.timer(this.#wakeDelayMs, () => waiter.end({ kind: "released" }), { keepAlive: true });
    }
  }

  /** For diagnosis. */
  edges(): (WaitEdge & { readonly waitedMs: number })[] {
    const now = this.#clock.monotonicMs();
    return [...this.#waiters.values()].flat().map(({ edge, sinceMs }) => ({ ...edge, waitedMs: now - sinceMs }));
  }
}

function deadlockError({ keyHash, key, chain }: Deadlock): KeyError {
  const own = chain.at(-1);
  return {
    deadlock: {
      lock_ts: own?.waitFor ?? 0n,
      lock_key: own?.key ?? key,
      deadlock_key_hash: keyHash,
      deadlock_key: key,
      wait_chain: chain.map(entryOf),
    },
  };
}

/** 64 bits of a key (FNV-1a). Only equality counts. */
export function hashOf(key: Uint8Array): bigint {
  let high = 0xcbf29ce4;
  let low = 0x84222325;
  for (const byte of key) {
    low ^= byte;
    // × 0x100000001b3 in two halves of 32 bits
    const lowProduct = (low >>> 0) * 0x1b3;
    high = (Math.imul(high, 0x1b3) + Math.floor(lowProduct / 0x1_0000_0000) + ((low << 8) >>> 0)) >>> 0;
    low = lowProduct >>> 0;
  }
  return (BigInt(high) << 32n) | BigInt(low >>> 0);
}
