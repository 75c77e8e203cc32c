import { assert, mergeRanges, type RangeMode } from "@skein/base";
import { prefixRange } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Transaction } from "../engine/storage.ts";
import { LockingReads, sharedLock } from "../execute/locking-reads.ts";

/**
 * The current values of the keys that one batch of rows depends on. They are locked in one round trip and follow the batch's own writes,
 * so each row sees the effects of the rows before it without a further read.
 */
export class LockedKeys {
  readonly #transaction: Transaction;
  readonly #values = new Map<ByteString, ByteString | null>();
  /** Those of `#values` that others may have locked too. */
  readonly #shared = new Set<ByteString>();
  readonly #prefixes: Record<RangeMode, Set<ByteString>> = { shared: new Set(), exclusive: new Set() };
  /** The keys written since the last `mark`. */
  #written: ByteString[] = [];

  constructor(transaction: Transaction) {
    this.#transaction = transaction;
  }

  /** `sharedKeys` are only read. */
  async lock(keys: readonly ByteString[], sharedKeys: readonly ByteString[] = []): Promise<void> {
    const transaction = this.#transaction;
    const all = transaction.options.isOptimistic === true && sharedKeys.length > 0 ? [...keys, ...sharedKeys] : keys;
    const missing = all.filter((key) => !this.#values.has(key) || this.#shared.has(key));
    if (missing.length > 0) {
      const distinct = [...new Set(missing)];
      this.#note(distinct, await transaction.lock(distinct));
      for (const key of distinct) this.#shared.delete(key);
    }
    const shared = sharedKeys.filter((key) => !this.#values.has(key));
    if (shared.length === 0) return;
    const distinct = [...new Set(shared)];
    this.#note(distinct, await new LockingReads(transaction).getMany(distinct, sharedLock));
    for (const key of distinct) this.#shared.add(key);
  }

  /** Locks the keys that begin with any of the prefixes, which are in one key space. */
  async lockPrefixes(prefixes: readonly ByteString[], mode: RangeMode): Promise<void> {
    const missing = prefixes.filter((prefix) => !this.holdsPrefix(prefix, mode));
    if (missing.length === 0) return;
    await new LockingReads(this.#transaction).lockRanges(mergeRanges(missing.map(prefixRange)), { mode, wait: "wait" });
    for (const prefix of missing) this.#prefixes[mode].add(prefix);
  }

  holdsPrefix(prefix: ByteString, mode: RangeMode): boolean {
    return this.#prefixes[mode].has(prefix);
  }

  get(key: ByteString): ByteString | null {
    const value = this.#values.get(key);
    assert(value !== undefined, "a key is locked before it is read");
    return value;
  }

  async lockAndGet(key: ByteString): Promise<ByteString | null> {
    await this.lock([key]);
    return this.get(key);
  }

  /** Null deletes the key. */
  write(key: ByteString, value: ByteString | null): void {
    if (value === null) this.#transaction.delete(key);
    else this.#transaction.put(key, value);
    if (this.#values.has(key)) this.#values.set(key, value);
    this.#written.push(key);
  }

  /** Returns a function that undoes the writes from now on. It is valid until the next call. */
  mark(): () => void {
    const savepoint = this.#transaction.savepoint();
    this.#written = [];
    return () => {
      this.#transaction.rollbackTo(savepoint);
      for (const key of this.#written) this.#values.delete(key);
    };
  }

  #note(keys: readonly ByteString[], values: readonly (ByteString | null)[]): void {
    for (const [at, key] of keys.entries()) this.#values.set(key, values[at] ?? null);
  }
}
