/** Raw keys and the keys of transactions in one cluster, in the same ranges. */
import { nodeWorld } from "@skein/base";
import { encodeKey } from "@skein/kvproto/keys";
import { describe, expect, test } from "vitest";
import { startTestCluster, type TestCluster } from "../testing/cluster.ts";

const world = nodeWorld();
const bytes = (text: string) => new Uint8Array(Buffer.from(text, "latin1"));
const text = (value: Uint8Array | null) => (value === null ? null : Buffer.from(value).toString("latin1"));
const all = { start: bytes(""), end: bytes("") };
const items = { start: bytes("item"), end: bytes("iten") };
/** Too long to be stored in its commit record. */
const long = "v".repeat(700);
const families = ["default", "lock", "write"] as const;

const commit = ({ client }: TestCluster, keys: readonly string[]) =>
  client.transact(async (transaction) => {
    for (const key of keys) transaction.put(bytes(key), bytes(long));
  });
const committed = async ({ client }: TestCluster, reverse = false) => {
  const pairs = await Array.fromAsync((await client.snapshot()).scan({ ...all, reverse }));
  return pairs.map(({ key, value }) => (text(value) === long ? text(key) : `${text(key)} is damaged`));
};
const stored = async ({ regions }: TestCluster, family: (typeof families)[number]) =>
  (await Array.fromAsync(regions.engine.scan(family, all))).flat().map(({ key }) => key);

describe.each(families)("raw keys in the family %s", (columnFamily) => {
  test("neither see nor change the keys of transactions", async () => {
    await using it = await startTestCluster(world, { stores: 1 });
    const raw = it.client.raw({ columnFamily });
    await commit(it, ["item1", "item2", "item3"]);
    const open = await it.client.begin({ isPessimistic: true });
    await open.lock([bytes("item1")]);
    await it.client.settled();
    const [internal] = (await stored(it, columnFamily)) as [Uint8Array];
    for (const key of ["item", "item4"]) await raw.put(bytes(key), bytes("raw"));
    const scanned = async (reverse: boolean) => (await raw.scan({ ...items, limit: 2, reverse })).map(({ key }) => text(key));
    expect([await scanned(false), await scanned(true)]).toEqual([
      ["item", "item4"],
      ["item4", "item"],
    ]);
    expect(await raw.get(internal)).toBeNull();
    await expect(raw.put(internal, bytes("raw"))).rejects.toThrow("72203");
    await expect(raw.compareAndSwap(internal, null, bytes("raw"))).rejects.toThrow("72203");
    expect(await committed(it)).toEqual(["item1", "item2", "item3"]);
    await raw.delete(internal);
    await raw.deleteRange(all);
    expect(await scanned(false)).toEqual([]);
    expect((await stored(it, columnFamily))[0]).toEqual(internal);
    await open.rollback();
    expect(await committed(it)).toEqual(["item1", "item2", "item3"]);
  });

  test("stay when a range of transactions is destroyed", async () => {
    await using it = await startTestCluster(world, { stores: 1 });
    const raw = it.client.raw({ columnFamily });
    await commit(it, ["item1", "item3"]);
    await raw.put(bytes("item2"), bytes("raw"));
    await it.client.settled();
    await it.client.destroyRange(items);
    const left = await Promise.all(families.map((family) => stored(it, family)));
    expect(left.flat().map(text)).toEqual(["item2"]);
  });
});

test("a raw key that only looks like the value of a transaction stays a raw key", async () => {
  await using it = await startTestCluster(world, { stores: 1 });
  const raw = it.client.raw();
  const key = Uint8Array.of(...encodeKey(bytes("item1")), ...bytes("12345678"));
  await commit(it, ["item1"]);
  await raw.put(key, bytes("raw"));
  expect(text(await raw.get(key))).toBe("raw");
  await it.client.destroyRange(items);
  expect(text(await raw.get(key))).toBe("raw");
  await raw.deleteRange(items);
  expect(await raw.get(key)).toBeNull();
});

test("transactions work in regions whose boundaries are raw keys", async () => {
  await using it = await startTestCluster(world, { stores: 1 });
  // No key of a transaction lies before the first boundary, or between the long ones.
  await it.split(["\0", "item2", "item4567-a", "item4567-b", "item4567-c"], true);
  const keys = ["a", "item1", "item2", "item4566z", "item4567", "item4567-b", "z"];
  await commit(it, keys);
  const fresh = () => ({ ...it, client: it.newClient() });
  expect(await committed(fresh())).toEqual(keys);
  expect(await committed(fresh(), true)).toEqual(keys.toReversed());
  expect(await committed(it, true)).toEqual(keys.toReversed());
  await it.client.destroyRange(items);
  expect(await committed(it)).toEqual(["a", "z"]);
});

test("a missing value is an error", async () => {
  await using it = await startTestCluster(world, { stores: 1 });
  await commit(it, ["item1"]);
  await it.regions.engine.clear("default", all);
  await expect((await it.client.snapshot()).get(bytes("item1"))).rejects.toThrow("72202");
  await expect(committed(it)).rejects.toThrow("72202");
  await commit(it, ["item1"]);
  expect(await committed(it)).toEqual(["item1"]);
});
