/** Writes are buffered until the commit. Timestamps are fetched only when a read or a lock needs one. */
import { assert, mergeRanges, type RangeMode, RangeSet, rangeOfKey, type World, yieldToEventLoop } from "@skein/base";
import { isIndexKey, type KeyRange, keyAfter } from "@skein/expression";
import { type Coordinator, failedKeyOf, type KvClient, kvErrors, type Mutation } from "@skein/kvclient";
import type { ByteString } from "@skein/mysql";
import { engineErrors } from "../errors.ts";
import { recordKeyOfEntry } from "../scan-pairs.ts";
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
import { firstWrite, type Write, WriteBuffer } from "../write-buffer.ts";
import { bytesOf, scanRangeOf, textOrNull } from "./bytes.ts";
import { throwAsSqlError } from "./client-errors.ts";
import { holdMsMax } from "./garbage-collector.ts";
import { RegionReader, type View } from "./region-reader.ts";

export interface TransactionTools {
  readonly world: World;
  readonly client: KvClient;
  readonly bytesMax: number;
  /** The oldest timestamp of each of this server's open transactions, which garbage collection must not pass. */
  readonly open: Map<Transaction, bigint>;
}

/** Reads the newest committed version. */
const endOfTime = 0xffff_ffff_ffff_ffffn;
const noBytes = new Uint8Array(0);
/** A large transaction lets other sessions run after so many keys. */
const keysPerTurn = 16_384;
/** So many of the largest rows fit in the answer to a lock request. */
const valuesWithLocksMax = 8;
const probedKeysMin = 256;
/** A larger statement does not name its index entries in the request for its locks. */
const namedEntriesMax = 256;
const commitMs = 60_000;

export class RegionTransaction implements Transaction {
  readonly options: TransactionOptions;
  readonly #tools: TransactionTools;
  readonly #isOptimistic: boolean;
  /** Whether plain reads use an older timestamp than writes. */
  readonly #hasOwnSnapshot: boolean;
  readonly #writes: WriteBuffer;
  readonly #lockedAtCommit = new Set<ByteString>();
  readonly #rangesLockedAtCommit: KeyRange[] = [];
  #lockedRanges: RangeSet | undefined;
  #mayReadNewest: boolean;
  #coordinator: Coordinator | undefined;
  #statement: StatementOptions = {};
  #snapshotTs: Promise<bigint> | undefined;
  /** The statement's first timestamp. */
  #statementTs: Promise<bigint> | undefined;
  /** For `latest`; dropped when a lock finds a newer version. */
  #latestTs: Promise<bigint> | undefined;
  /** Inserts before this point have been checked. */
  #checked: Savepoint = 0;
  #isOver = false;

  constructor(tools: TransactionTools, options: TransactionOptions) {
    this.options = options;
    this.#tools = tools;
    this.#isOptimistic = options.isOptimistic ?? false;
    this.#hasOwnSnapshot = !this.#isOptimistic && options.isReadCommitted !== true;
    this.#mayReadNewest = options.isSingleRead ?? false;
    this.#writes = new WriteBuffer(tools.bytesMax);
    if (options.asOf !== undefined) {
      this.#snapshotTs = Promise.resolve(options.asOf);
      tools.open.set(this, options.asOf);
    }
  }

  async takeSnapshot(): Promise<void> {
    await this.#snapshotTimestamp();
  }

  startStatement(options: StatementOptions = {}): Savepoint {
    this.#statement = options;
    if (!this.#isOptimistic) {
      this.#statementTs = undefined;
      this.#latestTs = undefined;
    }
    return this.savepoint();
  }

  async finishStatement(): Promise<void> {
    if (this.#isOptimistic || this.#checked === this.savepoint()) return;
    const writes = this.#writes.since(this.#checked);
    const keys = writes.flatMap(({ key, duplicate }) => (duplicate === null ? [] : key));
    const entries = () => writes.flatMap(({ key, isKept, duplicate }) => (isKept || duplicate !== null || !isIndexKey(key) ? [] : key));
    const staysOpen = this.options.isSingleWrite !== true;
    await this.#acquire(keys, undefined, staysOpen && keys.length > 0 && writes.length <= namedEntriesMax ? entries() : undefined);
    const existing = keys.find((key) => this.#coordinator?.held.get(key)?.exists === true);
    if (existing !== undefined) throw this.#writes.duplicateOf(existing) as Error;
    // Index entries need no locks of their own. With them, it is the statement that waits for a range lock, and not the commit.
    if (staysOpen && this.#coordinator?.isNearRangeLocks === true) await this.#acquire([...new Set(entries())]);
    this.#checked = this.savepoint();
  }

  snapshot(): Reader {
    const timestamp = this.#hasOwnSnapshot ? () => this.#snapshotTimestamp() : once(() => this.#latestTimestamp());
    return this.#reader(this.#hasOwnSnapshot && this.savepoint() > 0, (isOneKey) => {
      const needsNoSnapshot = isOneKey && this.#mayReadNewest;
      this.#mayReadNewest = false;
      return needsNoSnapshot ? endOfTime : timestamp();
    });
  }

  latest(ownWritesBefore?: Savepoint): Reader {
    return this.#reader(
      false,
      once(() => this.#latestTimestamp()),
      ownWritesBefore,
    );
  }

  async lock(keys: readonly ByteString[], options?: LockOptions): Promise<(ByteString | null)[]> {
    await this.#acquire(keys, options);
    if (this.#isOptimistic) {
      const isNew = keys.length >= probedKeysMin && (await this.#liesInGap(keys));
      return isNew ? keys.map((key) => this.#writes.get(key)?.value ?? null) : this.latest().getMany(keys);
    }
    const coordinator = this.#coordinator;
    if (coordinator !== undefined && keys.some((key) => coordinator.held.get(key)?.exists === true && this.#lockedValue(key) === null))
      return this.#reader(false, () => coordinator.newestTs).getMany(keys);
    return keys.map((key) => {
      const own = this.#writes.get(key);
      return own === undefined ? textOrNull(this.#lockedValue(key)) : own.value;
    });
  }

  lockKeys(keys: readonly ByteString[], options?: LockOptions): Promise<void> {
    return this.#acquire(keys, options);
  }

  async lockRanges(ranges: readonly KeyRange[], mode: RangeMode, options?: LockOptions): Promise<void> {
    const missing = ranges.filter(({ start, end }) => this.#coordinator?.held.has(start) !== true || end !== keyAfter(start));
    for (const { start, end } of missing) this.#writes.charge(start.length + end.length);
    if (this.#isOptimistic) for (const range of missing) this.#rangesLockedAtCommit.push(range);
    else if (missing.length > 0) {
      const rows = this.#rowsOnTheirWayInto(missing);
      if (rows.length > 0) await this.lockRanges(mergeRanges(rows.map(rangeOfKey)), mode, options);
      const coordinator = await this.#start();
      await coordinator
        .lockRanges(missing.map(scanRangeOf), { ...this.#wait(options), isExclusive: mode === "exclusive" })
        .catch(throwAsSqlError);
      (this.#lockedRanges ??= new RangeSet()).add(missing);
      this.#latestTs = Promise.resolve(coordinator.newestTs);
      this.#statementTs ??= this.#latestTs;
    }
  }

  async confirmRanges(): Promise<void> {
    await this.#coordinator?.confirmRanges().catch(throwAsSqlError);
  }

  async lockUnchanged(keys: readonly ByteString[], options?: LockOptions): Promise<void> {
    const readTs = await (this.#statementTs ?? this.#latestTimestamp());
    await this.#acquire(keys, options);
    if (keys.some((key) => (this.#coordinator?.held.get(key)?.forUpdateTs ?? 0n) > readTs)) throw engineErrors.staleRead();
  }

  put(key: ByteString, value: ByteString): void {
    this.#writes.add(key, value);
  }

  delete(key: ByteString): void {
    this.#writes.add(key, null);
  }

  insert(key: ByteString, value: ByteString, duplicate: DuplicateError): void {
    const own = this.#writes.get(key);
    if (own !== undefined && own.value !== null) throw duplicate(key, value);
    this.#writes.add(key, value, false, own === undefined ? duplicate : null);
  }

  keep(key: ByteString, value: ByteString): void {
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
    assert(!this.#isOver, "a transaction commits only once");
    try {
      this.#coordinator?.requireLocks();
      const changes = this.#writes.changes();
      if (changes.length === 0) return await this.confirmRanges();
      // That signal has ended an earlier statement.
      if (this.#statement.signal?.aborted) this.#statement = { lockWaitMs: this.#wait().waitMs };
      await this.finishStatement();
      const coordinator = await this.#start();
      // Garbage collection may have removed the deletion that this commit would conflict with.
      if (this.#isOptimistic && coordinator.ageMs() > holdMsMax) throw engineErrors.snapshotTooOld();
      const rangeWait = this.#wait();
      if (this.#rangesLockedAtCommit.length > 0) {
        const ranges = mergeRanges(this.#rangesLockedAtCommit).map(scanRangeOf);
        await coordinator.lockRanges(ranges, { ...rangeWait, isExclusive: false, unchangedSince: coordinator.startTs });
      }
      const mutations = await this.#mutations(changes, coordinator);
      this.#isOver = true;
      const patienceMs = commitMs + mutations.length;
      const isOptimistic = this.#isOptimistic;
      await coordinator.commit(mutations, { deadlineMs, patienceMs, rangeWait, trustsLocks: !isOptimistic, yieldsToLocks: isOptimistic });
    } catch (error) {
      if (this.#isOptimistic && kvErrors.rangeChanged.is(error)) throw engineErrors.writeConflict(failedKeyOf(error));
      throwAsSqlError(kvErrors.alreadyExists.is(error) ? (this.#writes.duplicateOf(failedKeyOf(error)) ?? error) : error);
    } finally {
      await this.rollback();
    }
  }

  async rollback(): Promise<void> {
    const coordinator = this.#coordinator;
    const mustRelease = !this.#isOver;
    this.#isOver = true;
    this.#tools.open.delete(this);
    if (coordinator === undefined || !mustRelease) return;
    await coordinator.release().catch((error: unknown) => this.#tools.world.log.warn("cannot release locks; they will expire", { error }));
  }

  #reader(hidesOldEntries: boolean, timestamp: View["timestamp"], savepoint = this.savepoint()): Reader {
    const { client } = this.#tools;
    const { signal } = this.#statement;
    return new RegionReader({ client, timestamp, writes: this.#writes, savepoint, hidesOldEntries, signal });
  }

  #snapshotTimestamp(): Promise<bigint> {
    this.#snapshotTs ??= this.#latestTimestamp();
    return this.#snapshotTs;
  }

  #latestTimestamp(): Promise<bigint> {
    this.#latestTs ??= this.#fetchTimestamp();
    this.#statementTs ??= this.#latestTs;
    return this.#latestTs;
  }

  async #fetchTimestamp(): Promise<bigint> {
    const { client, open } = this.#tools;
    const timestamp = await client.timestamp().catch((error: unknown) => {
      // The next statement must ask again.
      if (this.#snapshotTs === this.#latestTs) this.#snapshotTs = undefined;
      this.#latestTs = undefined;
      this.#statementTs = undefined;
      throwAsSqlError(error);
    });
    if (this.#coordinator === undefined && !this.#isOver) {
      this.#coordinator = client.coordinate(timestamp, { isPessimistic: !this.#isOptimistic });
      if (!open.has(this)) open.set(this, timestamp);
    }
    this.#coordinator?.observe(timestamp);
    return timestamp;
  }

  async #start(): Promise<Coordinator> {
    if (this.#coordinator === undefined) await this.#latestTimestamp();
    assert(this.#coordinator !== undefined, "a transaction is not used after it has ended");
    return this.#coordinator;
  }

  /** Whether the keys ascend and the stores have nothing from the first to the last. A sorted bulk load then needs no lookups. */
  async #liesInGap(keys: readonly ByteString[]): Promise<boolean> {
    if (keys.some((key, at) => at > 0 && key <= (keys[at - 1] as ByteString))) return false;
    const snapshot = this.#tools.client.readAt(await this.#latestTimestamp(), this.#statement.signal);
    const range = scanRangeOf({ start: keys[0] as ByteString, end: `${keys.at(-1)}\0` });
    const { pairs, rest } = await snapshot.page(range, 1, false, true).catch(throwAsSqlError);
    return pairs.length === 0 && rest === null;
  }

  /** The rows whose new index entries other transactions of this server have not yet sent to the stores, and which it does not stop. */
  #rowsOnTheirWayInto(ranges: readonly KeyRange[]): ByteString[] {
    const rows: ByteString[] = [];
    for (const other of isIndexKey((ranges[0] as KeyRange).start) ? this.#tools.open.keys() : []) {
      if (other === this || !(#writes in other) || other.#isOptimistic || other.savepoint() === 0) continue;
      for (const range of ranges)
        for (const { key, value, isKept } of other.#writes.scan(range, false, other.savepoint()))
          if (value !== null && !isKept && this.#lockedRanges?.meets([rangeOfKey(key)]) !== true) rows.push(recordKeyOfEntry(key, value));
    }
    return rows;
  }

  #lockedValue(key: ByteString): Uint8Array | null {
    return this.#coordinator?.held.get(key)?.value ?? null;
  }

  async #acquire(keys: readonly ByteString[], options?: LockOptions, entries?: readonly ByteString[]): Promise<void> {
    const missing = keys.filter((key) => !this.#lockedAtCommit.has(key) && this.#coordinator?.held.has(key) !== true);
    for (let at = 0; at < missing.length; at += keysPerTurn) {
      const part = missing.slice(at, at + keysPerTurn);
      if (this.#isOptimistic) for (const key of part) this.#lockedAtCommit.add(key);
      else await this.#lockInStores(part, options, entries);
      for (const key of part) this.#writes.charge(key.length + (this.#lockedValue(key)?.length ?? 0));
    }
  }

  #wait(options?: LockOptions) {
    const { lockWaitMs = defaultLockWaitMs, signal } = this.#statement;
    return { waitMs: options?.waitMs ?? lockWaitMs, signal };
  }

  async #lockInStores(keys: readonly ByteString[], options?: LockOptions, entries?: readonly ByteString[]): Promise<void> {
    const coordinator = await this.#start();
    const { newestTs } = coordinator;
    const call = { ...this.#wait(options), skipsValues: keys.length > valuesWithLocksMax, dependents: entries?.map(bytesOf) };
    await coordinator.lock(keys.map(bytesOf), call).catch(throwAsSqlError);
    if (coordinator.newestTs > newestTs) this.#latestTs = undefined;
  }

  async #mutations(changes: readonly Write[], { held }: Coordinator): Promise<Mutation[]> {
    const mutations: Mutation[] = [];
    for (const write of changes) {
      const { key, value } = write;
      const op = operationOf(write, this.#isOptimistic);
      mutations.push({ op, key: bytesOf(key), value: value === null ? noBytes : bytesOf(value), isLocked: held.has(key) });
      if (mutations.length % keysPerTurn === 0) await yieldToEventLoop(this.#tools.world.clock);
    }
    for (const key of this.#isOptimistic ? this.#lockedAtCommit : held.keys()) {
      const isWritten = this.#writes.get(key)?.isKept === false;
      if (!isWritten) mutations.push({ op: "Lock", key: bytesOf(key), value: noBytes, isLocked: !this.#isOptimistic });
    }
    return mutations;
  }
}

/** A pessimistic transaction has already checked its inserts under their locks. */
function operationOf(write: Write, isOptimistic: boolean): Mutation["op"] {
  if (isOptimistic && firstWrite(write).duplicate !== null) return write.value === null ? "CheckNotExists" : "Insert";
  return write.value === null ? "Del" : "Put";
}

function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => (made ??= make());
}
