import { nodeWorld } from "@skein/base";
import { planTopology } from "@skein/cli";
import { aggregate, decodeScanOutput, encodeScanTask, type KeyRange } from "@skein/expression";
import { openMetastore } from "@skein/metastore";
import { isLong } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Engine } from "../../packages/sql/src/engine/engine.ts";
import { bytesOf, scanRangeOf } from "../../packages/sql/src/engine/regions/bytes.ts";
import { holdMsMax } from "../../packages/sql/src/engine/regions/garbage-collector.ts";
import { openRegionEngine, type RegionEngineOptions } from "../../packages/sql/src/engine/regions/region-engine.ts";
import { describeEngineContract } from "../../packages/sql/src/engine/testing/engine-contract.ts";
import { collect, plainInputs, rowOf, sampleTable } from "../../packages/sql/src/engine/testing/sample-table.ts";
import { transact } from "../../packages/sql/src/engine/transact.ts";
import { type OpenCluster, openCluster } from "../support/region-cluster.ts";

const world = nodeWorld();
const patiently = { timeout: 120_000 };
let opened: OpenCluster;

const openEngine = (options: Partial<RegionEngineOptions> = {}) =>
  openRegionEngine(world, { endpoints: opened.cluster.pdEndpoints, ...options });
const pairsIn = ({ storage }: Engine, range: KeyRange) => transact(storage, (transaction) => collect(transaction.snapshot().pairs(range)));

beforeAll(async () => {
  opened = await openCluster(world, "sql-engine", { topology: planTopology({ pds: 1, stores: 1, labels: [] }), network: "loopback" });
});
afterAll(() => opened[Symbol.asyncDispose]());

describe("the engine contract", () => {
  let engines: readonly [Engine, Engine];
  beforeAll(async () => {
    engines = [await openEngine(), await openEngine()];
  });
  afterAll(async () => {
    for (const engine of engines) await engine[Symbol.asyncDispose]();
  });
  describeEngineContract(
    () => engines,
    (keys) => opened.client.split(keys.map(bytesOf)),
  );
});

test("a store's scan thread aggregates rows that were just written, and the table's region is listed", async () => {
  await using engine = await openEngine();
  const { id, records } = await sampleTable(engine, 500);
  const program = { columns: [], aggregation: { groupBy: [], aggregates: [aggregate("count", [])] } };
  const task = encodeScanTask({ program, inputs: plainInputs, reverse: false, rowsMax: Infinity }) as Uint8Array;
  const snapshot = opened.client.readAt(await opened.client.timestamp());
  const compute = async () => {
    const page = await snapshot.compute(scanRangeOf(records), task, false);
    return page && decodeScanOutput(page.output);
  };
  await expect.poll(compute, patiently).toEqual([[500]]);
  const listedTables = async () => (await engine.extension.tables.get("TIKV_REGION_STATUS")?.rows())?.map((row) => row[3]);
  await expect.poll(listedTables, patiently).toContain(id);
});

test("rows and transactions that are too large are refused, and the transaction can continue", async () => {
  await using engine = await openEngine({ transactionBytesMax: 10_000 });
  const { key, records } = await sampleTable(engine, 0);
  await transact(engine.storage, (transaction) => {
    expect(() => transaction.put(key(0), "x".repeat(7_000_000))).toThrow(expect.objectContaining({ errno: 8025 }));
    transaction.put(key(0), "x".repeat(6000));
    expect(() => transaction.put(key(1), "x".repeat(6000))).toThrow(expect.objectContaining({ errno: 8004 }));
    transaction.rollbackTo(0);
    transaction.put(key(1), "x".repeat(6000));
  });
  expect((await pairsIn(engine, records)).map((pair) => pair.key)).toEqual([key(1)]);
});

if (isLong)
  test("rows that together exceed the size of one message are written, read and locked", async () => {
    await using engine = await openEngine();
    const { key, records } = await sampleTable(engine, 0);
    const keys = Array.from({ length: 14 }, (_, id) => key(id));
    const value = "x".repeat(5_000_000);
    const countWhole = (values: readonly (string | null)[]) => values.filter((each) => each === value).length;
    await transact(engine.storage, (transaction) => {
      for (const each of keys) transaction.put(each, value);
    });
    expect(countWhole((await pairsIn(engine, records)).map((pair) => pair.value))).toBe(keys.length);
    const transaction = engine.storage.begin();
    expect(countWhole(await transaction.snapshot().getMany(keys))).toBe(keys.length);
    expect(countWhole(await transaction.lock(keys))).toBe(keys.length);
    await transaction.rollback();
  });

test("an optimistic commit yields to a transaction that holds the row, and does not spoil its commit", async () => {
  await using engine = await openEngine();
  const { key, entry, records } = await sampleTable(engine, 1);
  await opened.client.split([bytesOf(records.start)]);
  const [holder, latecomer] = [engine.storage.begin(), engine.storage.begin({ isOptimistic: true })];
  await holder.lock([key(0)]);
  for (const transaction of [holder, latecomer]) {
    transaction.put(key(0), rowOf(transaction === holder ? 1 : 2));
    transaction.delete(entry(0, 0)[0]);
  }
  await expect(latecomer.commit()).rejects.toMatchObject({ errno: 9007 });
  await holder.commit();
  expect(await pairsIn(engine, records)).toEqual([{ key: key(0), value: rowOf(1) }]);
});

test("locking many new keys at once finds own writes, and a stored row at either end", async () => {
  await using engine = await openEngine();
  const { key } = await sampleTable(engine, 0);
  await transact(engine.storage, (transaction) => transaction.put(key(1000), "stored"));
  const transaction = engine.storage.begin({ isOptimistic: true });
  transaction.put(key(5), "own");
  const foundFrom = async (first: number) =>
    (await transaction.lock(Array.from({ length: 300 }, (_, at) => key(first + at)))).filter((value) => value !== null);
  expect([await foundFrom(0), await foundFrom(701), await foundFrom(1000)]).toEqual([["own"], ["stored"], ["stored"]]);
  await transaction.rollback();
});

test("a counter survives the loss of its copy in PD, or of its copy in the stores", async () => {
  await using engine = await openEngine();
  await using metastore = await openMetastore(world, { kind: "etcd", endpoints: opened.cluster.pdEndpoints });
  expect(await engine.cluster.allocateIds("fragile", 10)).toBe(1n);
  expect(await metastore.delete({ key: "/tidb/counters/fragile" })).toMatchObject({ deleted: 1 });
  expect(await engine.cluster.allocateIds("fragile", 10)).toBe(11n);
  await opened.client.destroyRange(scanRangeOf({ start: "m", end: "n" }));
  expect(await engine.cluster.allocateIds("fragile", 10)).toBe(21n);
});

test("an optimistic transaction cannot commit once garbage collection has stopped waiting for it", async () => {
  let skippedMs = 0;
  const clock = { ...world.clock, monotonicMs: () => world.clock.monotonicMs() + skippedMs };
  await using engine = await openRegionEngine({ ...world, clock }, { endpoints: opened.cluster.pdEndpoints });
  const table = await sampleTable(engine, 1);
  const forgotten = engine.storage.begin({ isOptimistic: true });
  await forgotten.takeSnapshot();
  forgotten.delete(table.key(0));
  skippedMs = holdMsMax + 1;
  await expect(forgotten.commit()).rejects.toMatchObject({ errno: 9006 });
  await using other = await openEngine();
  expect(await pairsIn(other, table.records)).toHaveLength(1);
});

test("garbage collection waits for an open transaction, and then removes a dropped table", async () => {
  await using cluster = await openCluster(world, "sql-gc", {
    topology: planTopology({ pds: 1, stores: 1, labels: [] }),
    network: "loopback",
  });
  await using engine = await openEngine({ endpoints: cluster.cluster.pdEndpoints, gcLifeMs: 1, gcIntervalMs: 50 });
  const [dropped, kept] = [await sampleTable(engine, 3), await sampleTable(engine, 3)];
  const beforeTs = await cluster.client.timestamp();
  const first = engine.storage.begin();
  await first.takeSnapshot();
  const asOf = await engine.storage.currentVersion();
  const old = engine.storage.begin({ asOf });
  await engine.storage.dropSpaces(dropped.spaces);
  await expect.poll(() => cluster.client.pd.gcSafePoint(), patiently).toBeGreaterThanOrEqual(beforeTs);
  expect(await collect(first.snapshot().pairs(dropped.records))).toHaveLength(3);
  await first.rollback();
  await expect.poll(() => cluster.client.pd.gcSafePoint(), patiently).toBe(asOf - 1n);
  expect(await collect(old.snapshot().pairs(dropped.records))).toHaveLength(3);
  await old.rollback();
  await expect.poll(() => pairsIn(engine, dropped.records), patiently).toEqual([]);
  expect(await pairsIn(engine, kept.records)).toHaveLength(3);
  // Stores learn the safe point only every few seconds.
  if (!isLong) return;
  const tooLate = engine.storage.begin({ asOf }).snapshot();
  await expect.poll(() => tooLate.get(kept.key(0)).catch((error: unknown) => error), patiently).toMatchObject({ errno: 9006 });
});
