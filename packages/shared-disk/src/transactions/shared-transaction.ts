/** Writes are buffered, and the commit puts them into the pages in one atomic step. So a crash leaves nothing to roll back. */
import { assert, mergeRanges, type RangeMode, Semaphore, unlessAborted } from "@skein/base";
import { type KeyRange, metaSpace } from "@skein/expression";
import {
  type CommitOptions,
  type DuplicateError,
  defaultLockWaitMs,
  engineErrors,
  type LockOptions,
  type Reader,
  type Savepoint,
  type StatementOptions,
  type Transaction,
  type TransactionOptions,
  WriteBuffer,
} from "@skein/sql";
import type { Draft } from "../latches/draft.ts";
import { keepReserve, load } from "../tree/space.ts";
import { firstCells, seek } from "../tree/tree.ts";
import { valueAt, writeVersion } from "../tree/versions.ts";
import type { Owner, Wait } from "./row-locks.ts";
import type { Tools } from "./tools.ts";
import { type ReadView, TreeReader } from "./tree-reader.ts";

interface Newest {
  readonly key: string;
  readonly value: string | null;
  readonly stamp: number;
}

const transactionBytesMax = 100 * 1024 * 1024;
const keysPerStep = 1024;

export class SharedTransaction implements Transaction {
  readonly options: TransactionOptions;
  readonly #tools: Tools;
  readonly #isOptimistic: boolean;
  /** Whether plain reads use an older snapshot than writes. */
  readonly #hasOwnSnapshot: boolean;
  readonly #owner: Owner;
  readonly #writes = new WriteBuffer(transactionBytesMax);
  /** An optimistic transaction takes these locks at its commit. */
  readonly #locked = new Set<string>();
  readonly #lockedRanges: KeyRange[] = [];
  /** Subqueries run at the same time, but a transaction waits for one lock at a time. */
  #rangeTurns: Semaphore | undefined;
  /** The stamps of the keys that were read before there was a snapshot, and the redo that they wait for. */
  readonly #peeked = new Map<string, number>();
  #peekedLogged: Promise<void> | undefined;
  #statement: StatementOptions = {};
  #snapshotLsn: Promise<number> | undefined;
  /** The statement's first snapshot. */
  #statementLsn: Promise<number> | undefined;
  /** For `latest`; dropped when a lock finds a newer version. */
  #latestLsn: Promise<number> | undefined;
  /** Inserts before this point have been checked. */
  #checked: Savepoint = 0;

  constructor(tools: Tools, options: TransactionOptions) {
    this.#tools = tools;
    this.options = options;
    this.#isOptimistic = options.isOptimistic ?? false;
    this.#hasOwnSnapshot = !this.#isOptimistic && options.isReadCommitted !== true;
    this.#owner = tools.locks.newOwner();
    this.#owner.sessionId = options.sessionId;
  }

  async takeSnapshot(): Promise<void> {
    await this.#snapshot();
  }

  startStatement(options: StatementOptions = {}): Savepoint {
    this.#statement = options;
    if (!this.#isOptimistic) {
      this.#statementLsn = undefined;
      this.#latestLsn = undefined;
    }
    return this.savepoint();
  }

  async finishStatement(): Promise<void> {
    if (this.#isOptimistic) return;
    const { locks, ranges } = this.#tools;
    const owner = this.#owner;
    const writes = this.#writes.since(this.#checked);
    const keys = writes.filter(({ duplicate }) => duplicate !== null).map(({ key }) => key);
    if (keys.length > 0) this.#refuseDuplicates(await this.#acquire(keys));
    const entries = writes.filter(({ key, isKept }) => !isKept && !locks.holds(owner, key)).map(({ key }) => key);
    if (entries.length > 0) {
      locks.enlist(owner, entries.length);
      using places = new DisposableStack();
      for (const wait = this.#wait(); ranges.blockerOf(owner, entries) !== undefined;) places.use(await ranges.queue(owner, entries, wait));
      for (const key of entries) owner.entries.push(key);
    }
    this.#checked = this.savepoint();
  }

  snapshot(): Reader {
    const snapshot = this.#hasOwnSnapshot ? () => this.#snapshot() : this.#fixedLatest();
    const hidesOldEntries = this.#hasOwnSnapshot && this.savepoint() > 0;
    return this.#reader(hidesOldEntries, (isOneKey) => (isOneKey && this.options.isSingleRead ? Infinity : snapshot()));
  }

  latest(ownWritesBefore?: Savepoint): Reader {
    return this.#reader(false, this.#fixedLatest(), ownWritesBefore);
  }

  async lock(keys: readonly string[], options?: LockOptions): Promise<(string | null)[]> {
    this.#noteLocks(keys);
    const canPeek = this.options.isSingleWrite === true && this.#latestLsn === undefined && keys.length <= keysPerStep;
    if (this.#isOptimistic && !canPeek) return this.latest().getMany(keys);
    const found = await (this.#isOptimistic ? this.#peek(keys) : this.#acquire(keys, options));
    return found.map((newest) => (this.#writes.get(newest.key) ?? newest).value);
  }

  async lockKeys(keys: readonly string[], options?: LockOptions): Promise<void> {
    this.#noteLocks(keys);
    if (!this.#isOptimistic) await this.#acquire(keys, options);
  }

  async lockRanges(ranges: readonly KeyRange[], mode: RangeMode, options?: LockOptions): Promise<void> {
    for (const { start, end } of ranges) this.#writes.charge(start.length + end.length);
    if (this.#isOptimistic) for (const range of ranges) this.#lockedRanges.push(range);
    else {
      await this.#acquireRanges(ranges, mode, options);
      this.#latestLsn = undefined;
    }
  }

  async lockUnchanged(keys: readonly string[], options?: LockOptions): Promise<void> {
    const readLsn = await unlessAborted(this.#statementLsn ?? this.#latest(), this.#statement.signal);
    this.#noteLocks(keys);
    if (this.#isOptimistic) return;
    if ((await this.#acquire(keys, options)).some(({ stamp }) => stamp > readLsn)) throw engineErrors.staleRead();
  }

  put(key: string, value: string): void {
    this.#writes.add(key, value);
  }

  delete(key: string): void {
    this.#writes.add(key, null);
  }

  insert(key: string, value: string, duplicate: DuplicateError): void {
    const own = this.#writes.get(key);
    if (own !== undefined && own.value !== null) throw duplicate(key, value);
    this.#writes.add(key, value, false, own === undefined ? duplicate : null);
  }

  keep(key: string, value: string): void {
    if (this.#hasOwnSnapshot && this.#writes.get(key) === undefined) this.#writes.add(key, value, true);
  }

  savepoint(): Savepoint {
    return this.#writes.savepoint;
  }

  rollbackTo(savepoint: Savepoint): void {
    this.#writes.rollbackTo(savepoint);
    this.#checked = Math.min(this.#checked, savepoint);
  }

  async commit({ deadlineMs }: CommitOptions = {}): Promise<void> {
    assert(!this.#owner.isOver, "a transaction commits only once");
    // That signal has ended an earlier statement.
    if (this.#statement.signal?.aborted) this.#statement = { lockWaitMs: this.#statement.lockWaitMs ?? defaultLockWaitMs };
    try {
      const changes = this.#writes.changes();
      const written = changes.map(({ key }) => key);
      if (written.length === 0) return await this.#peekedLogged?.catch(throwLogFailure);
      await (this.#isOptimistic ? this.#checkConflicts(written) : this.finishStatement());
      // A lock counts as a write for later optimistic commits.
      const keys = [...written, ...this.#owner.keys.filter((key) => this.#writes.get(key)?.isKept !== false)];
      const step = (draft: Draft) => {
        this.#install(draft, keys);
        if (changes.some(({ key, value }) => value !== null && !key.startsWith(metaSpace))) keepReserve(draft);
        if (deadlineMs !== undefined && this.#tools.nowMs() > deadlineMs()) throw engineErrors.deadlinePassed();
      };
      await this.#tools.pages.run(step, this.#statement);
    } finally {
      await this.rollback();
    }
  }

  async rollback(): Promise<void> {
    this.#tools.ranges.release(this.#owner);
    this.#tools.locks.release(this.#owner);
    this.#tools.snapshots.release(this);
    // Not even an error may tell of a change that is not durable.
    if (this.#peekedLogged !== undefined) await Promise.allSettled([this.#peekedLogged]);
  }

  #install(draft: Draft, keys: readonly string[]): void {
    if (this.#owner.isOver) throw engineErrors.transactionLost("it has ended");
    if (keys.length > 1) draft.map(keys, (key) => seek(draft, key, "write"));
    for (const key of keys) {
      const write = this.#writes.get(key);
      writeVersion(draft, this.#tools.mesh.seqno, key, write?.isKept === false ? write.value : newestOf(draft, key).value);
    }
  }

  #reader(hidesOldEntries: boolean, take: ReadView["snapshot"], savepoint = this.savepoint()): Reader {
    const { signal } = this.#statement;
    let taken: number | undefined;
    const wait = async (lsn: Promise<number>) => (taken = await unlessAborted(lsn, signal));
    const snapshot = (isOneKey: boolean) => {
      const lsn = take(isOneKey);
      return typeof lsn === "number" ? lsn : (taken ?? wait(lsn));
    };
    return new TreeReader(this.#tools, { snapshot, writes: this.#writes, savepoint, hidesOldEntries, signal });
  }

  #snapshot(): Promise<number> {
    this.#snapshotLsn ??= this.#latest();
    return this.#snapshotLsn;
  }

  #latest(): Promise<number> {
    this.#latestLsn ??= this.#newSnapshot();
    this.#statementLsn ??= this.#latestLsn;
    return this.#latestLsn;
  }

  #fixedLatest(): () => Promise<number> {
    let snapshot: Promise<number> | undefined;
    return () => (snapshot ??= this.#latest());
  }

  async #newSnapshot(): Promise<number> {
    const { snapshots } = this.#tools;
    const { asOf } = this.options;
    if (asOf !== undefined) {
      snapshots.hold(this, Number(asOf));
      return Number(asOf);
    }
    if (this.#owner.isOver) throw engineErrors.transactionLost("it has ended");
    return snapshots.take(this);
  }

  #noteLocks(keys: readonly string[]): void {
    for (const key of keys) {
      if (!this.#locked.has(key)) this.#writes.charge(key.length);
      this.#locked.add(key);
    }
  }

  /** Saves the round trip for a snapshot, and fetches the latches that the commit needs. The commit's redo follows that of what was read. */
  async #peek(keys: readonly string[]): Promise<Newest[]> {
    const step = (draft: Draft) => ({ found: draft.map(keys, (key) => newestOf(draft, key)), logged: draft.logged });
    const { found, logged } = await this.#tools.pages.run(step, { isPeek: true, signal: this.#statement.signal });
    for (const { key, stamp } of found) if (!this.#peeked.has(key)) this.#peeked.set(key, stamp);
    if (logged !== undefined) {
      await this.#peekedLogged?.catch(throwLogFailure);
      this.#peekedLogged = logged;
    }
    return found;
  }

  async #checkConflicts(written: readonly string[]): Promise<void> {
    const startLsn = (await this.#statementLsn) ?? Infinity;
    const found = await this.#acquire([...new Set([...written, ...this.#locked])]);
    const changed = found.find(({ key, stamp }) => stamp > startLsn || stamp !== (this.#peeked.get(key) ?? stamp));
    if (changed !== undefined) throw engineErrors.writeConflict(changed.key);
    this.#refuseDuplicates(found);
    if (this.#lockedRanges.length > 0) await this.#checkRanges(mergeRanges(this.#lockedRanges), startLsn);
  }

  async #checkRanges(ranges: readonly KeyRange[], startLsn: number): Promise<void> {
    await this.#acquireRanges(ranges, "shared");
    const checkLeaf = (draft: Draft, range: KeyRange) => {
      const { cells, rest } = firstCells(draft, range, false);
      const changed = cells.find(({ stamp }) => stamp > startLsn);
      if (changed !== undefined) throw engineErrors.writeConflict(load(draft, changed.key));
      return rest;
    };
    for (const whole of ranges) {
      for (let rest: KeyRange | null = whole; rest !== null;) {
        const range: KeyRange = rest;
        rest = await this.#tools.pages.run((draft) => checkLeaf(draft, range), this.#statement);
      }
    }
  }

  async #acquireRanges(ranges: readonly KeyRange[], mode: RangeMode, options?: LockOptions): Promise<void> {
    using _turn = await (this.#rangeTurns ??= new Semaphore(1)).acquire();
    const stored = this.#reader(false, () => Infinity, 0);
    const hasRow = async (range: KeyRange) => (await Array.fromAsync(stored.pairs(range, { limit: 1 }))).length > 0;
    await this.#tools.ranges.lock(this.#owner, mode, ranges, hasRow, this.#wait(options));
  }

  #wait(options?: LockOptions): Wait {
    const { lockWaitMs = defaultLockWaitMs, signal } = this.#statement;
    return { deadlineMs: this.#tools.world.clock.monotonicMs() + (options?.waitMs ?? lockWaitMs), signal };
  }

  #refuseDuplicates(found: readonly Newest[]): void {
    for (const { key, value } of found) {
      const duplicate = value === null ? null : this.#writes.duplicateOf(key);
      if (duplicate !== null) throw duplicate;
    }
  }

  /** A lock is held until its commit is durable, so what is read under one needs no wait for the log. */
  async #acquire(keys: readonly string[], options?: LockOptions): Promise<Newest[]> {
    const { pages, locks, ranges } = this.#tools;
    const owner = this.#owner;
    const found: Newest[] = [];
    let wait: Wait | undefined;
    let place: Disposable | undefined;
    locks.enlist(owner, keys.length);
    try {
      while (found.length < keys.length) {
        const part = keys.slice(found.length, found.length + keysPerStep);
        const step = (draft: Draft) => ({
          newest: draft.map(part, (key) => newestOf(draft, key)),
          holder: ranges.blockerOf(owner, part) ?? locks.take(owner, part.toSorted()),
        });
        const { newest, holder } = await pages.run(step, { isPeek: true, signal: this.#statement.signal });
        if (holder === undefined) found.push(...newest);
        else if (typeof holder === "number") place = await ranges.queue(owner, part, (wait ??= this.#wait(options)));
        else await locks.waitFor(owner, holder.id, () => locks.isHolding(holder), (wait ??= this.#wait(options)));
      }
    } finally {
      place?.[Symbol.dispose]();
    }
    const latestLsn = (await this.#latestLsn) ?? Infinity;
    if (found.some(({ stamp }) => stamp > latestLsn)) this.#latestLsn = undefined;
    return found;
  }
}

function newestOf(draft: Draft, key: string): Newest {
  const { cell } = seek(draft, key, "write");
  return { key, value: valueAt(draft, cell), stamp: cell?.stamp ?? 0 };
}

function throwLogFailure(): never {
  throw engineErrors.transactionLost("the redo log cannot be written");
}
