/** Small maps that are stored in the meta key space, and that every server keeps in memory. */
import { isDeepStrictEqual } from "node:util";
import { Semaphore, TaskGroup, type World } from "@skein/base";
import { decodeUtf8, encodeUtf8, metaSpace, prefixRange } from "@skein/expression";
import type { Engine } from "../engine/engine.ts";
import type { Transaction } from "../engine/storage.ts";
import { transact } from "../engine/transact.ts";

export interface SharedRecords<T> extends AsyncDisposable {
  /** The same object until a record changes. */
  current(): ReadonlyMap<string, T>;
  reload(): Promise<void>;
  /** Applies all of `change` or nothing. It may be called again after a conflict, and must replace records instead of modifying them. */
  update(change: (records: Map<string, T>) => void | Promise<void>): Promise<void>;
}

/** A server can die between its commit and its notification. */
const reloadIntervalMs = 10_000;

export async function openSharedRecords<T>(world: World, { storage, cluster }: Engine, name: string): Promise<SharedRecords<T>> {
  const guardKey = `${metaSpace}~${name}`;
  const prefix = `${guardKey}/`;
  const read = (transaction: Transaction) => readRecords<T>(transaction, prefix);
  let current = await transact(storage, read);

  const reloading = new Semaphore(1);
  const reload = async () => {
    using _turn = await reloading.acquire();
    const stored = await transact(storage, read);
    if (!isDeepStrictEqual(stored, current)) current = stored;
  };
  const reportDelay = (error: unknown) => world.log.warn(`changes to the ${name} are delayed until the next reload`, { error });
  const subscription = cluster.subscribe(name, reload);
  const tasks = new TaskGroup();
  tasks.spawn(async (signal) => {
    for (;;) {
      await world.clock.sleep(reloadIntervalMs, signal);
      await reload().catch(reportDelay);
    }
  });

  return {
    current: () => current,
    reload,
    update: async (change) => {
      await transact(storage, async (transaction) => {
        const before = await read(transaction);
        const after = new Map(before);
        await change(after);
        for (const key of before.keys()) if (!after.has(key)) transaction.delete(prefix + encodeUtf8(key));
        for (const [key, record] of after)
          if (record !== before.get(key)) transaction.put(prefix + encodeUtf8(key), encodeUtf8(JSON.stringify(record)));
        // Every update writes this key, so concurrent ones conflict even if they change different records.
        transaction.put(guardKey, name);
      });
      await Promise.all([reload(), cluster.notify(name)]).catch(reportDelay);
    },
    [Symbol.asyncDispose]: async () => {
      subscription[Symbol.dispose]();
      await tasks[Symbol.asyncDispose]();
    },
  };
}

async function readRecords<T>(transaction: Transaction, prefix: string): Promise<Map<string, T>> {
  const records = new Map<string, T>();
  for await (const pairs of transaction.snapshot().pairs(prefixRange(prefix)))
    for (const { key, value } of pairs) records.set(decodeUtf8(key.slice(prefix.length)), JSON.parse(decodeUtf8(value)) as T);
  return records;
}
