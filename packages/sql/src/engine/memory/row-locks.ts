import {
  type Clock,
  type QueuedRequest,
  RangeLocks,
  type RangeMode,
  type RangeRequest,
  RangeSet,
  rangeOfKey,
  Semaphore,
  unlessAborted,
} from "@skein/base";
import type { KeyRange } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import { engineErrors } from "../errors.ts";

/** Shared by all transactions. */
export class LockTable {
  readonly keys = new Map<ByteString, RowLocks>();
  readonly ranges = new RangeLocks<RowLocks>();
  /** Those that hold keys. */
  readonly owners = new Set<RowLocks>();
  transactionCount = 0;
}

export interface Wait {
  readonly waitMs: number;
  readonly signal: AbortSignal | undefined;
}

/** The locks of one transaction. */
export class RowLocks {
  readonly #clock: Clock;
  readonly #table: LockTable;
  readonly #number: number;
  readonly #keys: ByteString[] = [];
  /** Brought up to date by the range locks of others. */
  readonly #sortedKeys = new RangeSet();
  #sortedCount = 0;
  /** The locks that it holds or wants. In a deadlock, the one with the fewest gives way. */
  #weight = 0;
  readonly #oneAtATime = new Semaphore(1);
  readonly #waiters = new Set<RowLocks>();
  #waiting: { readonly holder: RowLocks; readonly end: PromiseWithResolvers<void> } | undefined;

  constructor(clock: Clock, table: LockTable) {
    this.#clock = clock;
    this.#table = table;
    this.#number = ++table.transactionCount;
  }

  async acquire(keys: readonly ByteString[], { waitMs, signal }: Wait): Promise<void> {
    const { keys: holders, ranges, owners } = this.#table;
    const deadlineMs = this.#clock.monotonicMs() + waitMs;
    const missing = keys.filter((key) => holders.get(key) !== this);
    this.#weight += missing.length;
    for (const key of missing) {
      const request = { owner: this, mode: "write", ranges: [rangeOfKey(key)] } as const;
      const blocker = () => holders.get(key) ?? (ranges.rivals(request).next().value ?? ranges.ahead(request))?.owner;
      const take = () => {
        holders.set(key, this);
        owners.add(this);
        this.#keys.push(key);
      };
      const holder = blocker();
      if (holder === undefined) take();
      else if (holder !== this) await this.#queue(request, blocker, take, deadlineMs, signal);
    }
  }

  async acquireRanges(wanted: readonly KeyRange[], mode: RangeMode, hasRow: (range: KeyRange) => boolean, wait: Wait): Promise<void> {
    using _turn = await this.#oneAtATime.acquire();
    const { ranges, owners } = this.#table;
    const request = { owner: this, mode, ranges: wanted };
    const blocker = () =>
      (ranges.ahead(request) ?? ranges.rivals(request).find(({ overlap }) => hasRow(overlap)))?.owner ??
      owners.values().find((other) => other !== this && other.#holdsKeyIn(wanted));
    this.#weight += wanted.length;
    await this.#queue(request, blocker, () => ranges.hold(this, mode, wanted), this.#clock.monotonicMs() + wait.waitMs, wait.signal);
  }

  release(): void {
    const { keys, ranges, owners } = this.#table;
    for (const key of this.#keys.splice(0)) keys.delete(key);
    ranges.release(this);
    owners.delete(this);
    this.#wakeWaiters();
  }

  #holdsKeyIn(ranges: readonly KeyRange[]): boolean {
    this.#sortedKeys.add(this.#keys.slice(this.#sortedCount).map(rangeOfKey));
    this.#sortedCount = this.#keys.length;
    return this.#sortedKeys.meets(ranges);
  }

  async #queue(
    request: RangeRequest<RowLocks>,
    blocker: () => RowLocks | undefined,
    take: () => void,
    deadlineMs: number,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { ranges, transactionCount } = this.#table;
    const queued: QueuedRequest<RowLocks> = { ...request, precedes: (other) => other.#number > transactionCount };
    ranges.enqueue(queued);
    try {
      for (let holder = blocker(); holder !== undefined; holder = blocker())
        await this.#waitFor(holder, deadlineMs - this.#clock.monotonicMs(), signal);
      take();
    } finally {
      ranges.dequeue(queued);
      this.#wakeWaiters();
    }
  }

  async #waitFor(holder: RowLocks, waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (waitMs <= 0) throw engineErrors.lockWaitTimeout();
    const end = Promise.withResolvers<void>();
    const timer = this.#clock.timer(Math.min(waitMs, 2 ** 31 - 1), () => end.reject(engineErrors.lockWaitTimeout()), { keepAlive: true });
    holder.#waiters.add(this);
    this.#waiting = { holder, end };
    this.#breakCycle();
    try {
      await (signal === undefined ? end.promise : unlessAborted(end.promise, signal));
    } finally {
      timer.cancel();
      holder.#waiters.delete(this);
      this.#waiting = undefined;
    }
  }

  #breakCycle(): void {
    const chain: RowLocks[] = [this];
    for (let next = this.#waiting?.holder; next !== this; next = next.#waiting?.holder) {
      if (next === undefined) return;
      chain.push(next);
    }
    const victim = chain.reduce((lightest, each) => (each.#weight < lightest.#weight ? each : lightest));
    victim.#waiting?.end.reject(engineErrors.deadlock());
    victim.#waiting = undefined;
  }

  #wakeWaiters(): void {
    for (const waiter of this.#waiters) {
      waiter.#waiting?.end.resolve();
      waiter.#waiting = undefined;
    }
  }
}
