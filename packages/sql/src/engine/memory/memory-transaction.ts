/** Writes go straight to their keys' slots, and an undo log takes them back. */
import { assert, type RangeMode } from "@skein/base";
import { isIndexKey, type KeyRange, type Pair } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import { engineErrors } from "../errors.ts";
import { limitPairs, recordKeyOfEntry, scanPairs } from "../scan-pairs.ts";
import {
  type CommitOptions,
  type DuplicateError,
  defaultLockWaitMs,
  type LockOptions,
  type Reader,
  type Savepoint,
  type StatementOptions,
  type Transaction,
  type TransactionOptions,
} from "../storage.ts";
import type { Change, MemoryData } from "./memory-data.ts";
import { RowLocks, type Wait } from "./row-locks.ts";

interface View {
  /** A function, because a snapshot is taken at its first read. */
  readonly commitNumber: () => number;
  readonly savepoint: Savepoint;
  /** See `Transaction.keep`. */
  readonly hidesOldEntries: boolean;
}

export class MemoryTransaction implements Transaction {
  readonly options: TransactionOptions;
  readonly #data: MemoryData;
  readonly #isOptimistic: boolean;
  readonly #isReadCommitted: boolean;
  readonly #locks: RowLocks;
  readonly #undoLog: Change[] = [];
  readonly #lockedAtCommit = new Set<ByteString>();
  readonly #rangesLockedAtCommit: KeyRange[] = [];
  #statement: StatementOptions = {};
  #startNumber: number | undefined;
  #statementNumber: number | undefined;
  /** Writes before this point have been locked and checked. */
  #checked: Savepoint = 0;
  #isOver = false;

  constructor(data: MemoryData, options: TransactionOptions) {
    this.options = options;
    this.#data = data;
    this.#isOptimistic = options.isOptimistic ?? false;
    this.#isReadCommitted = options.isReadCommitted ?? false;
    this.#locks = new RowLocks(data.clock, data.locks);
    if (options.asOf !== undefined) this.#startNumber = Number(options.asOf);
  }

  async takeSnapshot(): Promise<void> {
    this.#start();
  }

  startStatement(options: StatementOptions = {}): Savepoint {
    this.#statement = options;
    this.#statementNumber = undefined;
    return this.savepoint();
  }

  async finishStatement(): Promise<void> {
    if (!this.#isOptimistic) await this.#checkInserts();
  }

  snapshot(): Reader {
    if (this.#isOptimistic || this.#isReadCommitted) return this.latest();
    return this.#reader({ commitNumber: () => this.#start(), savepoint: this.savepoint(), hidesOldEntries: this.savepoint() > 0 });
  }

  latest(savepoint = this.savepoint()): Reader {
    let commitNumber: number | undefined;
    return this.#reader({ commitNumber: () => (commitNumber ??= this.#latest()), savepoint, hidesOldEntries: false });
  }

  async lock(keys: readonly ByteString[], options?: LockOptions): Promise<(ByteString | null)[]> {
    await this.lockKeys(keys, options);
    const commitNumber = this.#isOptimistic ? this.#start() : Infinity;
    const view = { commitNumber: () => commitNumber, savepoint: this.savepoint(), hidesOldEntries: false };
    return keys.map((key) => this.#read(key, view));
  }

  async lockKeys(keys: readonly ByteString[], options?: LockOptions): Promise<void> {
    if (!this.#isOptimistic) await this.#acquire(keys, options);
    for (const key of keys) this.#lockedAtCommit.add(key);
  }

  async lockRanges(ranges: readonly KeyRange[], mode: RangeMode, options?: LockOptions): Promise<void> {
    if (!this.#isOptimistic) return this.#acquireRanges(ranges, mode, options);
    for (const range of ranges) this.#rangesLockedAtCommit.push(range);
  }

  async lockUnchanged(keys: readonly ByteString[], options?: LockOptions): Promise<void> {
    const readAt = this.#statementNumber ?? this.#latest();
    await this.lockKeys(keys, options);
    if (!this.#isOptimistic && keys.some((key) => this.#hasChangedSince(key, readAt))) throw engineErrors.staleRead();
  }

  put(key: ByteString, value: ByteString): void {
    this.#write(key, value, false);
  }

  delete(key: ByteString): void {
    this.#write(key, null, false);
  }

  insert(key: ByteString, value: ByteString, duplicate: DuplicateError): void {
    const own = this.#ownChange(key, Infinity);
    if (own !== undefined && own.value !== null) throw duplicate(key, value);
    this.#write(key, value, false, own === undefined ? () => duplicate(key, value) : undefined);
  }

  keep(key: ByteString, value: ByteString): void {
    if (this.#ownChange(key, Infinity) === undefined) this.#write(key, value, true);
  }

  savepoint(): Savepoint {
    return this.#undoLog.length;
  }

  rollbackTo(savepoint: Savepoint): void {
    for (const change of this.#undoLog.splice(savepoint).reverse()) change.slot.changes.splice(change.slot.changes.lastIndexOf(change), 1);
    this.#checked = Math.min(this.#checked, savepoint);
  }

  async commit({ deadlineMs }: CommitOptions = {}): Promise<void> {
    try {
      const changes = this.#undoLog.filter(({ isKept }) => !isKept);
      if (changes.length === 0) return;
      if (this.#isOptimistic) await this.#checkConflicts([...this.#lockedAtCommit, ...changes.map(({ slot }) => slot.key)]);
      await this.#checkInserts();
      if (deadlineMs !== undefined && this.#data.nowMs() > deadlineMs()) throw engineErrors.deadlinePassed();
      const commitNumber = ++this.#data.commitNumber;
      // A lock counts as a write for later optimistic commits.
      for (const key of this.#lockedAtCommit) this.#data.findOrAdd(key).versions.push({ commitNumber, value: this.#committedValue(key) });
      for (const { slot, value } of changes) slot.versions.push({ commitNumber, value });
    } finally {
      await this.rollback();
    }
  }

  async rollback(): Promise<void> {
    this.#isOver = true;
    this.rollbackTo(0);
    this.#locks.release();
  }

  #start(): number {
    this.#startNumber ??= this.#data.commitNumber;
    return this.#startNumber;
  }

  #latest(): number {
    this.#statementNumber ??= this.#data.commitNumber;
    return this.#isOptimistic ? this.#start() : this.#data.commitNumber;
  }

  #acquire(keys: readonly ByteString[], options?: LockOptions): Promise<void> {
    return this.#locks.acquire(keys.toSorted(), this.#wait(options));
  }

  #acquireRanges(ranges: readonly KeyRange[], mode: RangeMode, options?: LockOptions): Promise<void> {
    const hasRow = (range: KeyRange) => this.#keysIn(range).some((key) => this.#committedValue(key) !== null);
    return this.#locks.acquireRanges(ranges, mode, hasRow, this.#wait(options));
  }

  #wait(options: LockOptions | undefined): Wait {
    assert(!this.#isOver, "a transaction takes no locks after it has ended");
    return { waitMs: options?.waitMs ?? this.#statement.lockWaitMs ?? defaultLockWaitMs, signal: this.#statement.signal };
  }

  *#keysIn(range: KeyRange): Generator<ByteString> {
    for (const keys of this.#data.keysIn(range, false)) yield* keys;
  }

  async #checkConflicts(keys: readonly ByteString[]): Promise<void> {
    const startNumber = this.#start();
    await this.#acquire(keys);
    const ranges = this.#rangesLockedAtCommit;
    if (ranges.length > 0) await this.#acquireRanges(ranges, "shared");
    const changed = [...keys, ...ranges.flatMap((range) => this.#keysIn(range).toArray())].find((key) =>
      this.#hasChangedSince(key, startNumber),
    );
    if (changed !== undefined) throw engineErrors.writeConflict(changed);
  }

  async #checkInserts(): Promise<void> {
    const changes = this.#undoLog.slice(this.#checked).filter(({ isKept }) => !isKept);
    if (changes.length > 0) await this.#acquire(changes.map(({ slot }) => slot.key));
    for (const { slot, duplicate } of changes) if (duplicate !== undefined && this.#committedValue(slot.key) !== null) throw duplicate();
    this.#checked = this.savepoint();
  }

  #committedValue(key: ByteString): ByteString | null {
    return this.#data.find(key)?.versions.at(-1)?.value ?? null;
  }

  #hasChangedSince(key: ByteString, commitNumber: number): boolean {
    return (this.#data.find(key)?.versions.at(-1)?.commitNumber ?? 0) > commitNumber;
  }

  #write(key: ByteString, value: ByteString | null, isKept: boolean, duplicate?: () => Error): void {
    assert(!this.#isOver, "a transaction writes nothing after it has ended");
    const change = { slot: this.#data.findOrAdd(key), writer: this, sequence: this.savepoint(), value, isKept, duplicate };
    change.slot.changes.push(change);
    this.#undoLog.push(change);
  }

  #ownChange(key: ByteString, before: Savepoint): Change | undefined {
    return before === 0
      ? undefined
      : this.#data.find(key)?.changes.findLast(({ writer, sequence }) => writer === this && sequence < before);
  }

  #read(key: ByteString, view: View): ByteString | null {
    const readAt = view.commitNumber();
    const own = this.#ownChange(key, view.savepoint);
    if (own !== undefined) return own.value;
    const value = this.#data.find(key)?.versions.findLast(({ commitNumber }) => commitNumber <= readAt)?.value ?? null;
    if (value === null || !view.hidesOldEntries || !isIndexKey(key)) return value;
    return this.#ownChange(recordKeyOfEntry(key, value), view.savepoint) === undefined ? value : null;
  }

  *#pairs(ranges: readonly KeyRange[], reverse: boolean, view: View): Generator<Pair[]> {
    view.commitNumber(); // reading an empty range takes the snapshot too
    for (const range of reverse ? ranges.toReversed() : ranges) {
      for (const keys of this.#data.keysIn(range, reverse)) {
        this.#statement.signal?.throwIfAborted();
        yield keys.map((key) => ({ key, value: this.#read(key, view) })).filter((pair): pair is Pair => pair.value !== null);
      }
    }
  }

  #reader(view: View): Reader {
    return {
      get: async (key) => this.#read(key, view),
      getMany: async (keys) => keys.map((key) => this.#read(key, view)),
      pairs: (range, { reverse = false, limit } = {}) => limitPairs(this.#pairs([range], reverse, view), limit),
      scan: (request) => scanPairs(this.#pairs(request.ranges, request.reverse ?? false, view), request),
    };
  }
}
