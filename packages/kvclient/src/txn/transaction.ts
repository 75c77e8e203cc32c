/**
 * A transaction reads one snapshot plus its own writes, and commits atomically.
 *
 * Optimistic: whoever commits first wins, others get `writeConflict`. Pessimistic: `lock` and `getForUpdate` wait for other
 * transactions, and read the latest values.
 */
import { compareBytes, copyBytes, isInRange, keyText } from "@skein/base";
import { type BufferLimits, defaultLimits, MemoryBuffer } from "../core/memory-buffer.ts";
import { requireBytes } from "../core/require-bytes.ts";
import { kvErrors } from "../errors.ts";
import type { KeyValue } from "../raw/raw-client.ts";
import { eitherOf, RetryBudget } from "../retry-budget.ts";
import type { CommitTools, Mutation } from "./committer.ts";
import { Coordinator, type HeldLock } from "./coordinator.ts";
import { RegionSnapshot, type SnapshotScan } from "./snapshot.ts";

/** How a transaction locks, commits and waits. */
export interface TransactionOptions {
  /** Locks keys as it goes (`lock`, `getForUpdate`), rather than all at its commit. Default false. */
  readonly isPessimistic?: boolean;
  /** Commits as soon as all locks are written; commit records follow in the background. Default true. */
  readonly asyncCommit?: boolean;
  /** One request, when all its keys are in one region. Default true. */
  readonly onePhase?: boolean;
  /** The timeout of the whole commit. Default 60 000. */
  readonly patienceMs?: number;
  readonly limits?: Partial<BufferLimits>;
  /** Serves non-locking reads from any replica, not just leaders. Default false. */
  readonly byReplica?: boolean;
  /** How long locks are kept alive for it. Default one hour; then others may end it. */
  readonly lifeMsMax?: number;
  /**
   * Cancels pending calls with the signal's reason, or with `resultUndetermined` for a commit that may have succeeded. Locks are released
   * in the background.
   */
  readonly signal?: AbortSignal;
}

export interface LockOptions {
  /** How long to wait for other transactions' locks; 0 does not wait. Default 50 000. */
  readonly waitMs?: number;
}

/**
 * Snapshot isolation: it reads the state at `startTs` and its own writes, which others see after the commit, all at once. Two that write
 * one key do not both commit; two that only read what the other writes may (write skew). Writes are kept in memory until the commit.
 */
export interface Transaction {
  readonly startTs: bigint;
  /** Null if the key does not exist. */
  get(key: Uint8Array): Promise<Uint8Array | null>;
  batchGet(keys: readonly Uint8Array[]): Promise<readonly KeyValue[]>;
  scan(scan: SnapshotScan): AsyncIterable<KeyValue>;
  put(key: Uint8Array, value: Uint8Array): void;
  /** Like `put`, but the commit rejects with `alreadyExists` if the key exists in the store or in the transaction's earlier writes. */
  insert(key: Uint8Array, value: Uint8Array): void;
  delete(key: Uint8Array): void;
  /** Pessimistic only. Waits for whoever holds the keys. Rejects with `deadlock`, `lockWaitTimedOut`, … */
  lock(keys: readonly Uint8Array[], options?: LockOptions): Promise<void>;
  /** Locks the key and reads its newest value. */
  getForUpdate(key: Uint8Array, options?: LockOptions): Promise<Uint8Array | null>;
  /**
   * Returns the commit timestamp, or null if there was nothing to write. After `writeConflict`, `alreadyExists` or `transactionLost`,
   * nothing was or will be written. After `resultUndetermined`, the outcome is unknown.
   */
  commit(): Promise<bigint | null>;
  /** Discards all writes. Does nothing after a commit. */
  rollback(): Promise<void>;
}

const noBytes = new Uint8Array(0);

/** Copies a buffered value, so that a reader who modifies it cannot change what is committed or read later. */
const handedOut = (value: Uint8Array | null) => (value === null ? null : copyBytes(value));

export class KvTransaction implements Transaction {
  readonly startTs: bigint;
  private readonly tools: CommitTools;
  private readonly options: TransactionOptions;
  private readonly snapshot: RegionSnapshot;
  private readonly buffer: MemoryBuffer;
  private readonly coordinator: Coordinator;
  private isOpen = true;
  private readonly signal: AbortSignal;

  constructor(tools: CommitTools, startTs: bigint, options: TransactionOptions) {
    this.tools = tools;
    this.startTs = startTs;
    this.options = options;
    this.signal = eitherOf(tools.closing, options.signal);
    this.snapshot = new RegionSnapshot(tools.world, tools.requests, tools.resolver, startTs, {
      signal: this.signal,
      byReplica: options.byReplica ?? false,
    });
    this.buffer = new MemoryBuffer({ ...defaultLimits, ...options.limits });
    this.coordinator = new Coordinator(tools, startTs, options);
  }

  async get(key: Uint8Array): Promise<Uint8Array | null> {
    requireBytes(key);
    this.mustBeOpen();
    const own = this.buffer.get(key) ?? this.coordinator.held.get(keyText(key));
    return own === undefined ? this.snapshot.get(key) : handedOut(own.value);
  }

  async batchGet(keys: readonly Uint8Array[]): Promise<readonly KeyValue[]> {
    for (const key of keys) requireBytes(key);
    this.mustBeOpen();
    const known = new Map<string, Uint8Array | null>();
    const others: Uint8Array[] = [];
    for (const key of keys) {
      const name = keyText(key);
      const own = this.buffer.get(key) ?? this.coordinator.held.get(name);
      if (own === undefined) others.push(key);
      else known.set(name, handedOut(own.value));
    }
    for (const { key, value } of await this.snapshot.batchGet(others)) known.set(keyText(key), value);
    return keys.flatMap((key) => {
      const value = known.get(keyText(key));
      return value === undefined || value === null ? [] : [{ key, value }];
    });
  }

  async *scan(scan: SnapshotScan): AsyncGenerator<KeyValue> {
    requireBytes(scan.start, scan.end);
    this.mustBeOpen();
    const reverse = scan.reverse ?? false;
    const own = this.ownIn(scan.start, scan.end, reverse);
    const isBefore = (a: Uint8Array, b: Uint8Array) => (reverse ? compareBytes(a, b) > 0 : compareBytes(a, b) < 0);
    const pair = (key: Uint8Array, value: Uint8Array): KeyValue => ({ key, value: scan.keysOnly === true ? noBytes : value });
    let left = scan.limit ?? Number.MAX_SAFE_INTEGER;
    let at = 0;
    // Each delete hides one stored pair, each put hides at most one: so many more may be needed.
    const limit = Math.min(left + own.length, Number.MAX_SAFE_INTEGER);
    for await (const stored of this.snapshot.scan({ ...scan, limit })) {
      for (let next = own[at]; next !== undefined && isBefore(next.key, stored.key); next = own[++at]) {
        if (next.value === null) continue;
        if (left-- <= 0) return;
        yield pair(copyBytes(next.key), copyBytes(next.value));
      }
      const same = own[at];
      const isOwn = same !== undefined && compareBytes(same.key, stored.key) === 0;
      if (isOwn) at++;
      const value = isOwn ? same.value : stored.value;
      if (value === null) continue;
      if (left-- <= 0) return;
      yield pair(stored.key, isOwn ? copyBytes(value) : value);
    }
    for (let next = own[at]; next !== undefined; next = own[++at]) {
      if (next.value === null) continue;
      if (left-- <= 0) return;
      yield pair(copyBytes(next.key), copyBytes(next.value));
    }
  }

  /** Buffered writes and locked reads in scan order; both override the snapshot. */
  private ownIn(start: Uint8Array, end: Uint8Array, reverse: boolean): readonly Pick<HeldLock, "key" | "value">[] {
    const written = this.buffer.range(start, end, reverse);
    const held = [...this.coordinator.held.values()].filter(({ key }) => isInRange(key, start, end) && this.buffer.get(key) === undefined);
    if (held.length === 0) return written;
    return [...written, ...held].sort((a, b) => (reverse ? compareBytes(b.key, a.key) : compareBytes(a.key, b.key)));
  }

  put(key: Uint8Array, value: Uint8Array): void {
    requireBytes(value);
    this.write(key, value, false);
  }

  insert(key: Uint8Array, value: Uint8Array): void {
    requireBytes(value);
    this.write(key, value, true);
  }

  delete(key: Uint8Array): void {
    this.write(key, null, false);
  }

  async lock(keys: readonly Uint8Array[], options: LockOptions = {}): Promise<void> {
    for (const key of keys) requireBytes(key);
    this.mustBeOpen();
    if (this.options.isPessimistic !== true) throw new TypeError("only a pessimistic transaction locks keys before its commit");
    const run = this.coordinator.lock(keys, { waitMs: options.waitMs ?? 50_000, signal: this.signal });
    if (this.options.signal === undefined) return run;
    try {
      await new RetryBudget(this.tools.world, "a lock", 0, this.signal).race(run);
    } catch (error) {
      // A request waiting in a store may still get its lock, so release it in the background.
      if (this.signal.aborted) this.tools.background(run.catch(() => {}));
      throw error;
    }
  }

  async getForUpdate(key: Uint8Array, options: LockOptions = {}): Promise<Uint8Array | null> {
    await this.lock([key], options);
    return this.get(key);
  }

  async commit(): Promise<bigint | null> {
    this.mustBeOpen();
    let mutations: readonly Mutation[] = [];
    try {
      this.coordinator.requireLocks();
      if (this.buffer.size > 0) mutations = this.mutations();
    } finally {
      if (mutations.length === 0) await this.rollback();
    }
    this.isOpen = false;
    return mutations.length === 0 ? null : this.coordinator.commit(mutations, { ...this.options, signal: this.signal });
  }

  async rollback(): Promise<void> {
    if (!this.isOpen) return;
    this.isOpen = false;
    await this.coordinator.release();
  }

  private write(key: Uint8Array, value: Uint8Array | null, isInsert: boolean): void {
    requireBytes(key);
    this.mustBeOpen();
    if (key.length === 0) throw new RangeError("a key must not be empty");
    const excess = this.buffer.put(key, value, isInsert);
    if (excess !== null) throw kvErrors.tooLarge([excess.what, excess.size, excess.sizeMax]);
  }

  private mustBeOpen(): void {
    if (!this.isOpen) throw kvErrors.transactionOver([this.startTs]);
    this.signal.throwIfAborted();
  }

  /** By key. A key that was locked but not written keeps its lock until the commit, and leaves a record of it. */
  private mutations(): readonly Mutation[] {
    const written = this.buffer.sorted().map(({ key, value, isInsert, isRefused }): Mutation => {
      const held = this.coordinator.held.size === 0 ? undefined : this.coordinator.held.get(keyText(key));
      if (isRefused || (isInsert && (held?.value ?? null) !== null)) throw kvErrors.alreadyExists([key]);
      const op = value !== null ? (isInsert ? "Insert" : "Put") : !isInsert ? "Del" : held === undefined ? "CheckNotExists" : "Lock";
      return { op, key, value: value ?? noBytes, isLocked: held !== undefined };
    });
    const onlyLocked = [...this.coordinator.held.values()]
      .filter(({ key }) => this.buffer.get(key) === undefined)
      .map(({ key }): Mutation => ({ op: "Lock", key, value: noBytes, isLocked: true }));
    return onlyLocked.length === 0 ? written : [...written, ...onlyLocked].sort((a, b) => compareBytes(a.key, b.key));
  }
}
