/**
 * Orders readers against commits that choose their own timestamp (async commit, 1PC):
 *
 *   reader   1. observe(ts)               2. meets a memory lock? wait    3. takes its snapshot
 *   writer   a. reads maxTs, holds locks in memory (one step)             b. writes, is applied     c. lets go
 *
 * A reader whose 1 came before a is older than the writer's timestamp. One whose 1 came after a meets the lock in 2, or what c
 * left behind in 3. So nobody reads at a timestamp twice and sees two states.
 */
import { compareBytes, isInRange, keyText, TransientMap } from "@skein/base";
import { decodeKey } from "@skein/kvproto/keys";
import type { KeyRange } from "../engine/engine.ts";
import type { RegionDescription } from "../region-kv.ts";
import { type KeyError, lockInfoOf } from "./core/key-state.ts";
import { maxTs } from "./core/keys.ts";
import type { MemoryLock } from "./core/prewrite.ts";
import { blockedBy, lockForReader, type ReadOptions } from "./core/read.ts";
import type { LedTerm } from "./recent-writes.ts";

interface Held extends MemoryLock {
  /** Notified when the command's locks are released. */
  readonly waiters: (() => void)[];
}

export class ConcurrencyManager {
  #maxTs = 0n;
  readonly #locks = new TransientMap<string, Held>();
  /** The greatest timestamp that a correct client can have; null if unknown. */
  #limit: bigint | null = null;

  get maxTs(): bigint {
    return this.#maxTs;
  }
  get heldLocks(): number {
    return this.#locks.size;
  }

  /** A wrong timestamp from the future would push every later commit there. */
  setLimit(ts: bigint): void {
    if (this.#limit === null || ts > this.#limit) this.#limit = ts;
  }

  /** Whether `observe` would refuse it. */
  isBeyond(ts: bigint): boolean {
    return ts !== maxTs && ts > this.#maxTs && this.#limit !== null && ts > this.#limit;
  }

  /** False if the timestamp cannot have come from the placement driver. A read at the end of time waits for locks instead. */
  observe(ts: bigint): boolean {
    if (this.isBeyond(ts)) return false;
    if (ts !== maxTs && ts > this.#maxTs) this.#maxTs = ts;
    return true;
  }

  /** In the same synchronous step as the decision that read `maxTs`. */
  hold(locks: readonly MemoryLock[]): Disposable {
    const waiters: (() => void)[] = [];
    const held = locks.map(({ name, key, lock }) => ({ name, key, lock, waiters }));
    for (const each of held) this.#locks.set(each.name, each);
    return {
      [Symbol.dispose]: () => {
        for (const each of held) if (this.#locks.get(each.name) === each) this.#locks.delete(each.name);
        for (const each of waiters.splice(0)) each();
      },
    };
  }

  /** The lock that is in a reader's way. */
  check(userKey: Uint8Array, key: Uint8Array, options: ReadOptions): KeyError | null {
    if (this.#locks.size === 0) return null;
    const held = this.#locks.get(keyText(key));
    return held !== undefined && lockForReader(held.lock, userKey, options) === "blocks" ? blockedBy(held.lock, userKey, options) : null;
  }

  /** Resolves when all locks that may commit at or before `ts` are released; null if there are none. */
  whenReleased(range: KeyRange, ts: bigint): Promise<void> | null {
    const commands = new Set<(() => void)[]>();
    for (const { key, lock, waiters } of this.#locks.values())
      if (lock.minCommitTs <= ts && isInRange(key, range.start, range.end)) commands.add(waiters);
    if (commands.size === 0) return null;
    return Promise.all([...commands].map((waiters) => new Promise<void>((resolve) => waiters.push(resolve)))).then(() => {});
  }

  /** The first lock, in key order, that is in a reader's way. */
  checkRange(range: KeyRange, options: ReadOptions): KeyError | null {
    const found = this.#first(range, (held, userKey) => lockForReader(held.lock, userKey, options) === "blocks");
    return found === null ? null : blockedBy(found.lock, found.userKey, options);
  }

  /** The first lock of a transaction that began at or before `startTs`. */
  firstBefore(range: KeyRange, startTs: bigint): KeyError | null {
    const found = this.#first(range, ({ lock }) => lock.startTs <= startTs);
    return found === null ? null : { locked: lockInfoOf(found.userKey, found.lock) };
  }

  #first(range: KeyRange, matches: (held: MemoryLock, userKey: Uint8Array) => boolean) {
    let first: { held: MemoryLock; userKey: Uint8Array } | null = null;
    for (const held of this.#locks.values()) {
      const { key } = held;
      if (!isInRange(key, range.start, range.end)) continue;
      if (first !== null && compareBytes(first.held.key, key) < 0) continue;
      const userKey = decodeKey(key) ?? key;
      if (matches(held, userKey)) first = { held, userKey };
    }
    return first === null ? null : { lock: first.held.lock, userKey: first.userKey };
  }
}

export interface LeadsOptions {
  /** Gets a new timestamp from the placement driver, retrying until it succeeds or the signal aborts. */
  readonly timestamp: (signal: AbortSignal) => Promise<bigint>;
  readonly signal: AbortSignal;
}

interface Lead extends LedTerm {
  region: RegionDescription;
  floorTs: bigint | null;
  isSynced: boolean;
  /** The store leads in a later term, or not at all. */
  isOver: boolean;
  readonly synced: Promise<void>;
}

/**
 * Regions that this store has begun to lead. The previous leader's read timestamps are unknown, so no commit may choose its own timestamp
 * until one from the placement driver has been observed in the term.
 */
export class Leads {
  readonly #leads = new Map<number, Lead>();
  readonly #concurrency: ConcurrencyManager;
  readonly #options: LeadsOptions;

  constructor(concurrency: ConcurrencyManager, options: LeadsOptions) {
    this.#concurrency = concurrency;
    this.#options = options;
  }

  /** For `RegionKv.onLead`. */
  readonly began = (region: RegionDescription, term: number): void => {
    const { promise, resolve } = Promise.withResolvers<void>();
    const lead: Lead = { region, term, floorTs: null, isSynced: false, isOver: false, synced: promise };
    this.#leads.set(region.id, lead);
    this.#options.timestamp(this.#options.signal).then(
      (ts) => {
        this.#concurrency.observe(ts);
        lead.floorTs = ts;
        lead.isSynced = true;
        resolve();
      },
      () => resolve(), // ends with the store
    );
  };

  /** For a term that was never announced: a region that was led before anyone listened. */
  ensure(region: RegionDescription, term: number): void {
    const lead = this.#leads.get(region.id);
    if (lead === undefined || lead.term < term) this.began(region, term);
  }

  isSynced(regionId: number, term: number): boolean {
    const lead = this.#leads.get(regionId);
    return lead !== undefined && lead.term === term && lead.isSynced;
  }
  /** Null if the region is not known to be led in the term. */
  led(regionId: number, term: number): LedTerm | null {
    const lead = this.#leads.get(regionId);
    return lead !== undefined && lead.term === term ? lead : null;
  }
  /** The region as last seen. */
  region(regionId: number): RegionDescription | null {
    return this.#leads.get(regionId)?.region ?? null;
  }
  /** The newest term in which this store led a region; null if it is unknown or has ended. */
  termOf(regionId: number): number | null {
    const lead = this.#leads.get(regionId);
    return lead === undefined || lead.isOver ? null : lead.term;
  }
  ended(regionId: number, term: number): void {
    const lead = this.#leads.get(regionId);
    if (lead?.term === term) lead.isOver = true;
  }
  /** Resolves when the running sync ends. */
  async synced(regionId: number, term: number): Promise<void> {
    const lead = this.#leads.get(regionId);
    if (lead !== undefined && lead.term === term) await lead.synced;
  }
  /** Regions that were led the last time that anyone looked. */
  regions(): RegionDescription[] {
    return [...this.#leads.values()].map(({ region }) => region);
  }
  update(region: RegionDescription): void {
    const lead = this.#leads.get(region.id);
    if (lead !== undefined) lead.region = region;
  }
  lost(regionId: number): void {
    this.#leads.delete(regionId);
  }
}
