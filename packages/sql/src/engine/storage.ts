/**
 * Ordered, transactional keys. Keys and values are ByteStrings, so `<` and `Map` work on them. A key begins with the prefix of its key
 * space: `recordSpace(table)`, `indexSpace(table, index)` or `metaSpace`. Failures are SqlErrors (see errors.ts).
 */
import type { RangeMode } from "@skein/base";
import type { EvalContext, KeyRange, KeySpace, Pair, ScanProgram, Value } from "@skein/expression";
import type { ByteString } from "@skein/mysql";

export interface Storage {
  /** Costs nothing until the first read or write. Every transaction must end with `commit` or `rollback`. */
  begin(options?: TransactionOptions): Transaction;
  /** Names the data as it is now, for `asOf`. */
  currentVersion(): Promise<bigint>;
  /** Must precede the first write to a space, except for `metaSpace`. Safe to repeat. */
  createSpaces(spaces: readonly KeySpace[]): Promise<void>;
  /** The keys are removed once no older transaction can read them. A dropped space is never used again. Safe to repeat. */
  dropSpaces(spaces: readonly KeySpace[]): Promise<void>;
}

export interface TransactionOptions {
  /** Takes no locks before the commit, which fails with `writeConflict` if another transaction was first. Default false. */
  readonly isOptimistic?: boolean;
  /** Every statement gets its own snapshot. Ignored by optimistic transactions. Default false. */
  readonly isReadCommitted?: boolean;
  /** Plain reads take shared locks. That is up to the caller: an engine ignores it. Default false. */
  readonly isSerializable?: boolean;
  /** A promise that the transaction reads one key, once, and writes nothing. It then needs no snapshot. */
  readonly isSingleRead?: boolean;
  /** A promise that the transaction is one statement that returns no rows. Its locks may then read newer values than its snapshot's. */
  readonly isSingleWrite?: boolean;
  /** The version that `snapshot` reads, for a transaction that writes nothing. Reads fail once it has been garbage collected. */
  readonly asOf?: bigint;
  /** The connection that it belongs to, for an engine that lists its transactions. */
  readonly sessionId?: number;
}

export const defaultLockWaitMs = 50_000;

export interface StatementOptions {
  /** Cancels reads and lock waits, which reject with its reason. */
  readonly signal?: AbortSignal;
  readonly lockWaitMs?: number;
}

export interface LockOptions {
  /** Overrides the statement's `lockWaitMs`; 0 does not wait. */
  readonly waitMs?: number;
}

export interface CommitOptions {
  /** The commit takes effect no later than this time of `Cluster.now`, or fails with `deadlinePassed`. May be asked more than once. */
  readonly deadlineMs?: () => number;
}

/** A position in a transaction's writes. */
export type Savepoint = number;

/** Builds the error for an inserted key that exists, from the pair that was to be inserted. */
export type DuplicateError = (key: ByteString, value: ByteString) => Error;

export interface Transaction {
  readonly options: TransactionOptions;
  /** Fixes the snapshot now instead of at the first read. */
  takeSnapshot(): Promise<void>;
  /** Call before every statement and every retry of one: `latest` moves forward. Returns the point that undoes the statement. */
  startStatement(options?: StatementOptions): Savepoint;
  /** Locks and checks the keys given to `insert`. An optimistic transaction leaves that to the commit. */
  finishStatement(): Promise<void>;

  /** For plain reads: the snapshot, and the writes that this transaction made before this call. */
  snapshot(): Reader;
  /** For writes and locking reads: like `snapshot`, but as of this statement and its locks, unless the transaction is optimistic. */
  latest(ownWritesBefore?: Savepoint): Reader;

  /** Locks keys, present or not, until the transaction ends. Returns their current values in order, own writes included. */
  lock(keys: readonly ByteString[], options?: LockOptions): Promise<(ByteString | null)[]>;
  /** Like `lock`, without the values. */
  lockKeys(keys: readonly ByteString[], options?: LockOptions): Promise<void>;
  /**
   * Waits for those who have locked keys in the ranges, and keeps others from locking or writing any until the transaction ends. An
   * exclusive lock also excludes other range locks from its rows, but not from the gaps between them. The ranges are ascending, disjoint
   * and not empty. An optimistic transaction takes no lock, and its commit fails if they have changed.
   *
   * A write without a lock of its own waits in `finishStatement` or in `commit`. An engine that may lose range locks fails the holder's
   * commit with `deadlock` if somebody has written there meanwhile.
   */
  lockRanges(ranges: readonly KeyRange[], mode: RangeMode, options?: LockOptions): Promise<void>;
  /** Of such an engine: rejects with `deadlock` now if that has happened. */
  confirmRanges?(): Promise<void>;
  /**
   * Locks keys that were read through `latest`. Rejects with `staleRead` if one may have changed since; the locks are kept, and the
   * statement must be undone and run again.
   */
  lockUnchanged(keys: readonly ByteString[], options?: LockOptions): Promise<void>;

  /** A pessimistic transaction must hold the lock of the key or, for an entry of a non-unique index, of its row. */
  put(key: ByteString, value: ByteString): void;
  delete(key: ByteString): void;
  /** Writes a key that must not exist, without a round trip. This call, `finishStatement` or `commit` throws the duplicate error. */
  insert(key: ByteString, value: ByteString, duplicate: DuplicateError): void;
  /**
   * Declares an index entry that an update of its row leaves unchanged. Nothing is written. The snapshot may predate the row version that
   * was updated, so `snapshot` hides the stored entries of rows that the transaction wrote, and shows the entries put or kept instead.
   */
  keep(key: ByteString, value: ByteString): void;

  savepoint(): Savepoint;
  /** Undoes later writes. Locks are kept. */
  rollbackTo(savepoint: Savepoint): void;
  /** Durable when it returns. After any error but `resultUndetermined`, the transaction is rolled back. */
  commit(options?: CommitOptions): Promise<void>;
  /** Does nothing if the transaction has ended. */
  rollback(): Promise<void>;
}

export interface PairOptions {
  readonly reverse?: boolean;
  readonly limit?: number;
}

export interface ScanRequest {
  /** Ascending, disjoint, and in one key space. */
  readonly ranges: readonly KeyRange[];
  readonly reverse?: boolean;
  readonly program: ScanProgram;
  readonly inputs: EvalContext;
  /** The most rows to return, counted after the filter. Not for programs that aggregate. */
  readonly limit?: number;
}

/** A fixed view. Batches are never empty and are fetched on demand. */
export interface Reader {
  get(key: ByteString): Promise<ByteString | null>;
  /** In the order of the keys. */
  getMany(keys: readonly ByteString[]): Promise<(ByteString | null)[]>;
  pairs(range: KeyRange, options?: PairOptions): AsyncIterable<readonly Pair[]>;
  /** The program's output in key order. A program that aggregates may return a group many times, and none for no rows. */
  scan(request: ScanRequest): AsyncIterable<Value[][]>;
}
