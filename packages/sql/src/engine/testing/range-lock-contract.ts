import { rangeOfKey } from "@skein/base";
import { expect, onTestFinished, test } from "vitest";
import type { Engine } from "../engine.ts";
import type { Transaction, TransactionOptions } from "../storage.ts";
import { transact } from "../transact.ts";
import { collect, type EnginePair, rowOf, sampleTable } from "./sample-table.ts";

const atOnce = { waitMs: 0 };
const timedOut = { errno: 1205 };
const duplicate = () => new Error("duplicate");
/** The error number, or 0. */
const outcomeOf = (work: Promise<unknown>) =>
  work.then(
    () => 0,
    (error: unknown) => (error as { errno: number }).errno,
  );

function begin({ storage }: Engine, options?: TransactionOptions): Transaction {
  const transaction = storage.begin(options);
  onTestFinished(() => transaction.rollback());
  return transaction;
}

/** Waits until a request that was started elsewhere has its place in the queue, where it stops a new transaction. */
async function untilQueued(engine: Engine, lock: (transaction: Transaction) => Promise<unknown>): Promise<void> {
  const attempt = async () => {
    const transaction = engine.storage.begin();
    const outcome = await outcomeOf(lock(transaction));
    await transaction.rollback();
    return outcome;
  };
  await expect.poll(attempt, { interval: 5, timeout: 30_000 }).toBe(timedOut.errno);
}

export function testRangeLocks(engines: EnginePair, split?: (keys: readonly string[]) => Promise<void>): void {
  /** The rows are 0, 1 and 2. */
  const setUp = async () => {
    const [here, there] = engines();
    const table = await sampleTable(here, 3);
    return { here, there, ...table, ids: (from: number, to: number) => [{ start: table.key(from), end: table.key(to) }] };
  };

  test.each(["shared", "exclusive"] as const)("a %s range stops the writers of its rows and gaps, and no others", async (mode) => {
    const { here, there, key, ids } = await setUp();
    const [holder, writer, optimist] = [begin(here), begin(there), begin(there, { isOptimistic: true })];
    await holder.lockRanges(ids(1, 9), mode);
    const outcomes = [];
    for (const id of [0, 1, 5, 9]) outcomes.push(await outcomeOf(writer.lock([key(id)], atOnce)));
    expect(outcomes).toEqual([0, 1205, 1205, 0]);
    optimist.startStatement({ lockWaitMs: 20 });
    optimist.insert(key(6), "phantom", duplicate);
    await expect(optimist.commit()).rejects.toMatchObject(timedOut);

    const waiting = transact(there.storage, (transaction) => transaction.insert(key(7), "later", duplicate));
    await holder.lockKeys([key(5)]);
    holder.put(key(5), "own");
    expect((await collect(holder.latest().pairs({ start: key(3), end: key(9) }))).map(({ value }) => value)).toEqual(["own"]);
    await holder.commit();
    await waiting;
    expect(await writer.lock([key(5), key(6), key(7)])).toEqual(["own", null, "later"]);
  });

  test.each([
    { first: "shared", second: "shared", from: 0, outcome: 0 },
    { first: "shared", second: "exclusive", from: 0, outcome: 1205 },
    { first: "exclusive", second: "shared", from: 2, outcome: 1205 },
    { first: "exclusive", second: "exclusive", from: 2, outcome: 1205 },
    { first: "exclusive", second: "exclusive", from: 3, outcome: 0 },
  ] as const)("$second after $first from key $from on: $outcome", async ({ first, second, from, outcome }) => {
    const { here, there, ids } = await setUp();
    await begin(here).lockRanges(ids(0, 9), first);
    expect(await outcomeOf(begin(there).lockRanges(ids(from, 20), second, atOnce))).toBe(outcome);
  });

  test("a range waits for an insert that is not committed, then sees it, and stops later writers meanwhile", async () => {
    const { here, there, key, ids } = await setUp();
    const [writer, reader] = [begin(there), begin(here)];
    writer.insert(key(5), "new", duplicate);
    await writer.finishStatement();
    expect(await reader.latest().get(key(5))).toBeNull();
    await expect(reader.lockRanges(ids(0, 9), "shared", atOnce)).rejects.toMatchObject(timedOut);
    const locked = reader.lockRanges(ids(0, 9), "shared");
    await untilQueued(there, (later) => later.lock([key(1)], atOnce));
    // The transaction that is waited for can go on.
    await writer.lock([key(2)]);
    await writer.commit();
    await locked;
    expect(await reader.latest().get(key(5))).toBe("new");
  });

  test("a writer that waits for a shared range goes before later readers", async () => {
    const { here, there, key, ids } = await setUp();
    const [reader, writer] = [begin(here), begin(there)];
    await reader.lockRanges(ids(0, 9), "shared");
    const locked = writer.lock([key(1)]);
    await untilQueued(here, (later) => later.lockRanges([rangeOfKey(key(1))], "shared", atOnce));
    await reader.commit();
    expect(await locked).toEqual([rowOf(1)]);
  });

  test.each([false, true])("an index entry waits for a range of the index (in a region of its own: %s)", async (isApart) => {
    const { here, there, key, entry, entries } = await setUp();
    if (isApart) await split?.([entries.start]);
    const [holder, impatient, writer] = [begin(here), begin(there), begin(there, { isSingleWrite: true })];
    const change = async (transaction: Transaction, id: number) => {
      await transaction.lock([key(id)]);
      transaction.put(key(id), rowOf(7));
      transaction.put(...entry(id, 7));
      await transaction.finishStatement();
      await transaction.commit();
    };
    await holder.lockRanges([entries], "shared");
    impatient.startStatement({ lockWaitMs: 20 });
    await expect(change(impatient, 0)).rejects.toMatchObject(timedOut);
    await impatient.rollback();
    const changed = change(writer, 1);
    await untilQueued(here, (later) => later.lockRanges([rangeOfKey(entry(1, 7)[0])], "shared", atOnce));
    // A commit that waits does not hold up plain reads.
    expect(
      await begin(here)
        .snapshot()
        .getMany([key(0), key(1)]),
    ).toEqual([rowOf(0), rowOf(1)]);
    await holder.commit();
    await changed;
    expect(await collect(begin(here).snapshot().pairs(entries))).toHaveLength(1);
  });

  test("of two that insert into a gap which both have locked, one gives way", async () => {
    const { key, ids } = await setUp();
    const transactions = engines().map((engine) => begin(engine));
    for (const transaction of transactions) await transaction.lockRanges(ids(3, 9), "exclusive");
    const insert = async (transaction: Transaction, at: number) => {
      transaction.insert(key(5 + at), "new", duplicate);
      const outcome = await outcomeOf(transaction.finishStatement().then(() => transaction.commit()));
      await transaction.rollback();
      return outcome;
    };
    expect((await Promise.all(transactions.map(insert))).toSorted((a, b) => a - b)).toEqual([0, 1213]);
  });

  test("the transaction with fewer locks gives way, although the other closes the cycle", async () => {
    const { here, there, key, ids } = await setUp();
    const [light, heavy] = [begin(there), begin(here)];
    await light.lock([key(0)]);
    await heavy.lockRanges(
      [10, 11, 12, 13, 14].map((id) => rangeOfKey(key(id))),
      "shared",
    );
    const failed = outcomeOf(light.lock([key(10)])).finally(() => light.rollback());
    await untilQueued(here, (later) => later.lockRanges(ids(10, 11), "shared", atOnce));
    await heavy.lockRanges(ids(0, 1), "shared");
    expect(await failed).toBe(1213);
  });

  test.each([
    { changed: 5, outcome: 9007 },
    { changed: 9, outcome: 0 },
  ])("an optimistic commit after a write to key $changed: $outcome", async ({ changed, outcome }) => {
    const { here, there, key, ids } = await setUp();
    const optimist = begin(here, { isOptimistic: true });
    await optimist.lockRanges(ids(3, 9), "shared");
    expect(await collect(optimist.latest().pairs({ start: key(3), end: key(9) }))).toEqual([]);
    optimist.put(key(0), "the range is empty");
    await transact(there.storage, (other) => other.put(key(changed), "new"));
    expect(await outcomeOf(optimist.commit())).toBe(outcome);
  });

  test("a range lock outlives a split, and ends with its transaction", async () => {
    const { here, there, key, ids } = await setUp();
    const [holder, writer] = [begin(here), begin(there)];
    await split?.([key(2)]);
    await holder.lockRanges(ids(0, 9), "exclusive");
    await split?.([key(1), key(4)]);
    for (const id of [0, 1, 3, 5]) await expect(writer.lock([key(id)], atOnce)).rejects.toMatchObject(timedOut);
    await holder.lockKeys([key(5)]);
    holder.put(key(5), "own");
    await holder.commit();
    expect(await writer.lock([key(0), key(1), key(3)], atOnce)).toEqual([rowOf(0), rowOf(1), null]);
  });
}
