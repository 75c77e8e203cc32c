import { expect, test } from "vitest";
import type { Engine } from "../engine.ts";
import { transact } from "../transact.ts";
import { collect, type EnginePair, plainInputs, rowOf, sampleTable } from "./sample-table.ts";

const duplicate = (_key: string, value: string) => new Error(`duplicate ${value}`);
const read = ({ storage }: Engine, keys: string[]) => transact(storage, (transaction) => transaction.snapshot().getMany(keys));
const write = ({ storage }: Engine, key: string, value: string) => transact(storage, (transaction) => transaction.put(key, value));

export function testTransactions(engines: EnginePair): void {
  const setUp = async () => {
    const [here, there] = engines();
    return { here, there, ...(await sampleTable(here, 3)) };
  };

  test.each([
    { options: {}, snapshot: "first", latest: "second" },
    { options: { isReadCommitted: true }, snapshot: "second", latest: "second" },
    { options: { isOptimistic: true }, snapshot: "first", latest: "first" },
  ])("what a later statement reads with $options", async ({ options, snapshot, latest }) => {
    const { here, there, key } = await setUp();
    const transaction = here.storage.begin(options);
    await write(there, key(0), "first");
    expect(await transaction.snapshot().get(key(0))).toBe("first");
    await write(there, key(0), "second");
    transaction.startStatement();
    expect([await transaction.snapshot().get(key(0)), await transaction.latest().get(key(0))]).toEqual([snapshot, latest]);
    await transaction.commit();
  });

  test("readers see earlier own writes only, savepoints undo later ones, and others see the commit", async () => {
    const { here, there, key } = await setUp();
    const keys = [key(0), key(1), key(9)];
    const transaction = here.storage.begin();
    await transaction.lock(keys);
    transaction.put(key(0), "kept");
    const earlier = transaction.snapshot();
    const savepoint = transaction.savepoint();
    transaction.put(key(0), "undone");
    transaction.delete(key(1));
    transaction.put(key(9), "");
    expect(await earlier.getMany(keys)).toEqual(["kept", rowOf(1), null]);
    expect(await transaction.snapshot().getMany(keys)).toEqual(["undone", null, ""]);
    expect(await transaction.lock(keys)).toEqual(["undone", null, ""]);
    expect(await read(there, keys)).toEqual([rowOf(0), rowOf(1), null]);
    transaction.rollbackTo(savepoint);
    await transaction.commit();
    const single = there.storage.begin({ isSingleRead: true });
    expect(await single.snapshot().get(key(0))).toBe("kept");
    await single.commit();
    expect(await read(there, keys)).toEqual(["kept", rowOf(1), null]);
  });

  test("a lock waits for its holder, and later reads see what the holder committed", async () => {
    const { here, there, key } = await setUp();
    const [holder, waiter] = [there.storage.begin(), here.storage.begin()];
    await holder.lock([key(0), key(1)]);
    await expect(waiter.lock([key(0)], { waitMs: 0 })).rejects.toMatchObject({ errno: 1205 });
    await expect(waiter.lock([key(0)], { waitMs: 20 })).rejects.toMatchObject({ errno: 1205 });
    expect(await waiter.latest().get(key(1))).toBe(rowOf(1));
    const locked = waiter.lock([key(0)]);
    holder.put(key(1), "child");
    await holder.commit();
    expect(await locked).toEqual([rowOf(0)]);
    expect(await waiter.latest().get(key(1))).toBe("child");
    await waiter.rollback();
  });

  test("the statement's signal ends a lock wait", async () => {
    const { here, there, key } = await setUp();
    const [holder, waiter] = [there.storage.begin(), here.storage.begin()];
    const killing = new AbortController();
    await holder.lock([key(9)]);
    waiter.startStatement({ signal: killing.signal });
    const locked = waiter.lock([key(9)]);
    killing.abort(new Error("killed"));
    await expect(locked).rejects.toThrow("killed");
    await Promise.all([holder.rollback(), waiter.rollback()]);
  });

  test("a deadlock is reported", async () => {
    const { key } = await setUp();
    const transactions = engines().map(({ storage }) => storage.begin());
    await Promise.all(transactions.map((transaction, at) => transaction.lock([key(at)])));
    const outcomes = await Promise.allSettled(
      transactions.map(async (each, at) => {
        try {
          await each.lock([key(1 - at)]);
        } finally {
          await each.rollback();
        }
      }),
    );
    expect(outcomes.find(({ status }) => status === "rejected")).toMatchObject({ reason: { errno: 1213 } });
  });

  test("locking a row that changed since it was read asks for a retry, which succeeds", async () => {
    const { here, there, key } = await setUp();
    const transaction = here.storage.begin();
    await transaction.latest().get(key(0));
    await write(there, key(0), "changed");
    await expect(transaction.lockUnchanged([key(0), key(1)])).rejects.toMatchObject({ errno: 1020 });
    transaction.startStatement();
    expect(await transaction.latest().get(key(0))).toBe("changed");
    await transaction.lockUnchanged([key(0), key(1)]);
    await transaction.rollback();
  });

  test.each([0, 1])("an optimistic commit fails if a key that it wrote or locked has changed (%i)", async (changed) => {
    const { here, there, key } = await setUp();
    const transaction = here.storage.begin({ isOptimistic: true });
    await transaction.lock([key(0)]);
    transaction.put(key(1), "lost");
    transaction.put(key(2), "lost");
    await write(there, key(changed), "won");
    await expect(transaction.commit()).rejects.toMatchObject({ errno: 9007 });
    expect(await read(here, [key(changed), key(2)])).toEqual(["won", rowOf(2)]);
  });

  test.each([false, true])("inserts find duplicates (optimistic: %s)", async (isOptimistic) => {
    const { here, key } = await setUp();
    const failing = here.storage.begin({ isOptimistic });
    failing.insert(key(8), "new", duplicate);
    expect(() => failing.insert(key(8), "own", duplicate)).toThrow("duplicate own");
    failing.insert(key(1), "stored", duplicate);
    failing.delete(key(1));
    await expect(isOptimistic ? failing.commit() : failing.finishStatement()).rejects.toThrow("duplicate stored");
    await failing.rollback();
    const replacing = here.storage.begin({ isOptimistic });
    await replacing.lock([key(0)]);
    replacing.delete(key(0));
    replacing.insert(key(0), "again", duplicate);
    await replacing.commit();
    expect(await read(here, [key(0), key(1), key(8)])).toEqual(["again", rowOf(1), null]);
  });

  test("an index shows an updated row once, even if the snapshot has an older entry for it", async () => {
    const { here, there, key, entry, entries } = await setUp();
    await write(there, ...entry(0, 0));
    const transaction = here.storage.begin();
    await transaction.takeSnapshot();
    await transact(there.storage, (other) => {
      other.put(key(0), rowOf(5));
      other.delete(entry(0, 0)[0]);
      other.put(...entry(0, 5));
    });
    await transaction.lock([key(0)]);
    transaction.put(key(0), rowOf(5));
    transaction.keep(...entry(0, 5));
    expect(
      await collect(transaction.snapshot().scan({ ranges: [entries], program: { columns: [{ id: 1 }] }, inputs: plainInputs })),
    ).toEqual([[5]]);
    expect(await transaction.snapshot().get(entry(0, 0)[0])).toBeNull();
    await transaction.commit();
  });

  test("an index entry written under its row's lock does not conflict", async () => {
    const { here, there, key, entry } = await setUp();
    const transaction = here.storage.begin();
    await transaction.lock([key(0)]);
    await write(there, ...entry(0, 0));
    transaction.delete(entry(0, 0)[0]);
    await transaction.commit();
    expect(await read(there, [entry(0, 0)[0]])).toEqual([null]);
  });

  test.each([1, 1100])("a commit of %i keys after its deadline is rolled back", async (count) => {
    const { here, key } = await setUp();
    const nowMs = await here.cluster.now();
    const commitBy = (deadlineMs: number) => {
      const transaction = here.storage.begin();
      for (let id = 0; id < count; id++) transaction.put(key(id), "new");
      return transaction.commit({ deadlineMs: () => deadlineMs });
    };
    await expect(commitBy(nowMs - 1)).rejects.toMatchObject({ errno: 8028 });
    expect(await read(here, [key(0)])).toEqual([rowOf(0)]);
    await commitBy(nowMs + 3_600_000);
    expect(await read(here, [key(0)])).toEqual(["new"]);
  });
}
