/** Id counters are kept both in PD and in the stores, so no id is issued twice when one of the two loses data in a recovery. */
import { encodeUtf8 } from "@skein/expression";
import { type Metastore, metastoreErrors, textOf } from "@skein/metastore";
import { engineErrors } from "../errors.ts";
import type { Storage, Transaction } from "../storage.ts";
import { transact } from "../transact.ts";
import { enginePrefix } from "./bytes.ts";

const triesMax = 100;

const pdKey = (counter: string) => `/tidb/counters/${counter}`;
const copyKey = (counter: string) => `${enginePrefix}counters/${encodeUtf8(counter)}`;
const greater = (a: bigint, b: bigint) => (a > b ? a : b);
const readCopy = async (transaction: Transaction, counter: string) => BigInt((await transaction.snapshot().get(copyKey(counter))) ?? 0);

export class Counters {
  readonly #metastore: Metastore;
  readonly #storage: Storage;

  constructor(metastore: Metastore, storage: Storage) {
    this.#metastore = metastore;
    this.#storage = storage;
  }

  async allocate(counter: string, count: number, above: bigint): Promise<bigint> {
    let last: bigint | undefined;
    return transact(this.#storage, async (transaction) => {
      const copy = await readCopy(transaction, counter);
      last ??= await this.#advance(pdKey(counter), BigInt(count), greater(copy, above));
      if (last > copy) transaction.put(copyKey(counter), String(last));
      return last - BigInt(count) + 1n;
    });
  }

  async drop(counter: string): Promise<void> {
    await transact(this.#storage, (transaction) => transaction.delete(copyKey(counter)));
    await this.#metastore.delete({ key: pdKey(counter) });
  }

  /** Returns the last id reserved. */
  async #advance(key: string, count: bigint, above: bigint): Promise<bigint> {
    for (let tries = 0; tries < triesMax; tries++) {
      const item = await this.#metastore.get(key);
      const reserved = item === null ? 0n : BigInt(textOf(item));
      const last = greater(reserved, above) + count;
      if (last === reserved || (await this.#replace(key, item?.modRevision ?? 0, String(last)))) return last;
    }
    throw engineErrors.placementUnavailable(`${key} could not be updated in ${triesMax} tries`);
  }

  async #replace(key: string, revision: number, value: string): Promise<boolean> {
    try {
      const compare = [{ key, target: "modRevision", is: "=", value: revision } as const];
      return (await this.#metastore.txn({ compare, success: [{ op: "put", key, value }] })).succeeded;
    } catch (error) {
      if (metastoreErrors.outcomeUnknown.is(error)) return false; // at worst, some ids go unused
      throw error;
    }
  }
}
