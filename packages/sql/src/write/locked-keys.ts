import { assert } from "@skein/base";
import type { ByteString } from "@skein/mysql";
import type { Transaction } from "../engine/storage.ts";

/**
 * The current values of the keys that one batch of rows depends on. They are locked in one round trip and follow the batch's own writes,
 * so each row sees the effects of the rows before it without a further read.
 */
export class LockedKeys {
  readonly #transaction: Transaction;
  readonly #values = new Map<ByteString, ByteString | null>();
  /** The keys written since the last `mark`. */
  #written: ByteString[] = [];

  constructor(transaction: Transaction) {
    this.#transaction = transaction;
  }

  async lock(keys: readonly ByteString[]): Promise<void> {
    const missing = keys.filter((key) => !this.#values.has(key));
    if (missing.length === 0) return;
    const distinct = [...new Set(missing)];
    const values = await this.#transaction.lock(distinct);
    for (const [at, key] of distinct.entries()) this.#values.set(key, values[at] ?? null);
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
}
