import { keyText } from "@skein/base";
import { encodeKey } from "@skein/kvproto/keys";
import { Simulation, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { kvErrors } from "../errors.ts";
import { createSimulatedCluster } from "../testing/simulated-cluster.ts";

test("a one-phase commit stays atomic when its region splits twice", async () => {
  const simulation = new Simulation({ seed: 1 });
  // One step for each message: the first request meets a split, and one of its two successors meets another.
  const splits = ["m", null, "n"];
  using cluster = createSimulatedCluster(simulation, {
    pause: async () => {
      const key = splits.shift();
      if (typeof key === "string") await cluster.regions.split([encodeKey(Buffer.from(key))]);
      await simulation.world("network").clock.sleep(1);
    },
  });
  const keys = [Buffer.from("a"), Buffer.from("z")];
  const writeAndRead = async () => {
    const transaction = await cluster.client().begin({ asyncCommit: false });
    for (const key of keys) transaction.put(key, key);
    await transaction.commit();
    const snapshot = await cluster.client().snapshot();
    return (await snapshot.batchGet(keys)).map(({ value }) => keyText(value));
  };
  expect(await simulation.complete(writeAndRead())).toEqual(["a", "z"]);
});

const manyKeys = Array.from({ length: 1100 }, (_, id) => Buffer.from(`key ${1000 + id}`));

test("a reader does not roll back a large commit whose primary was slow to be written", async () => {
  const simulation = new Simulation({ seed: 1 });
  const { clock } = simulation.world("network");
  const delaysMs = [25_000];
  using cluster = createSimulatedCluster(simulation, { pause: () => clock.sleep(delaysMs.shift() ?? 100) });
  const write = async () => {
    const transaction = await cluster.client().begin();
    for (const key of manyKeys) transaction.put(key, key);
    return transaction.commit();
  };
  const read = async () => {
    await clock.sleep(22_000);
    return (await cluster.client().snapshot()).get(manyKeys.at(-1) as Buffer);
  };
  expect(await simulation.complete(Promise.all([write(), read()]))).toEqual([expect.any(BigInt), null]);
});

test.each(seeds({ fixed: 10, fresh: 3 }))("readers let a large commit live while it cannot reach its primary, seed %i", async (seed) => {
  const simulation = new Simulation({ seed });
  const random = simulation.random.fork("workload");
  const { clock } = simulation.world("network");
  const storeIds = [1, 2, 3];
  using cluster = createSimulatedCluster(simulation, { regions: { storeIds }, pause: () => clock.sleep(random.between(1, 20)) });
  // Large by its bytes: the locks live for 20 s, and the primary is written together with the other keys, not before them.
  const keys = ["a", "b", "c", "d", "e", "f"].map((key) => Buffer.from(key));
  const value = new Uint8Array(200_000);
  const commit = { isOver: false };
  const write = async () => {
    const client = cluster.client();
    const transaction = await client.begin({ asyncCommit: random.chance(0.5) });
    for (const key of keys) transaction.put(key, value);
    client.cutOff.add(cluster.regions.leaderOf(cluster.regions.regionOf(encodeKey(Buffer.from("a"))).id).storeId);
    // With the pause before its next try, that is still less than the life of its locks.
    clock.timer(random.between(1000, 17_000), () => client.cutOff.clear());
    await transaction.commit().finally(() => (commit.isOver = true));
  };
  const countKeys = async () => (await (await cluster.client().snapshot()).batchGet(keys)).length;
  const read = async () => {
    while (!commit.isOver) {
      await clock.sleep(random.below(4000));
      expect([0, keys.length]).toContain(await countKeys());
    }
  };
  const run = async () => {
    await cluster.regions.split(["c", "e"].map((key) => encodeKey(Buffer.from(key))));
    for (const [at, { id }] of cluster.regions.regions().entries()) await cluster.regions.transferLeader(id, storeIds[at] as number);
    await Promise.all([write(), read(), read()]);
    return countKeys();
  };
  expect(await simulation.complete(run())).toBe(keys.length);
});

test("a two-phase commit that loses its store while prewriting has certainly failed", async () => {
  const simulation = new Simulation({ seed: 1 });
  using cluster = createSimulatedCluster(simulation, { breaks: () => true });
  const write = async () => {
    const transaction = await cluster.client().begin();
    for (const key of manyKeys) transaction.put(key, key);
    return transaction.commit().catch((error: unknown) => error);
  };
  expect(await simulation.complete(write())).toMatchObject({ code: kvErrors.timedOut.code });
});

test("the lifetime of locks counts from the first lock, and heartbeats keep others out meanwhile", async () => {
  const simulation = new Simulation({ seed: 1 });
  const { clock } = simulation.world("client");
  using cluster = createSimulatedCluster(simulation);
  const key = Buffer.from("a");
  const write = async () => {
    const holder = await cluster.client().begin({ isPessimistic: true, lifeMsMax: 100_000 });
    await clock.sleep(200_000);
    await holder.lock([key]);
    await clock.sleep(90_000);
    const rival = await cluster.client().begin({ isPessimistic: true });
    await expect(rival.lock([key], { waitMs: 0 })).rejects.toMatchObject({ code: kvErrors.lockWaitTimedOut.code });
    holder.put(key, key);
    return holder.commit();
  };
  expect(await simulation.complete(write())).toEqual(expect.any(BigInt));
});

test.each(["locking", "committing"])("the many locks of a client that died after %s are removed in a few requests", async (step) => {
  const simulation = new Simulation({ seed: 1 });
  let messages = 0;
  using cluster = createSimulatedCluster(simulation, { pause: async () => void messages++ });
  const takeOver = async () => {
    const dead = await cluster.client("behind the answer").begin({ isPessimistic: true });
    await dead.lock(manyKeys);
    for (const key of manyKeys) dead.put(key, key);
    if (step === "committing") await dead.commit();
    await simulation.world("client").clock.sleep(60_000);
    messages = 0;
    await (await cluster.client().begin({ isPessimistic: true })).lock(manyKeys);
  };
  await simulation.complete(takeOver());
  expect(messages).toBeLessThan(100);
});

test("transactions that commit together share one request per region for their locks, also across a split", async () => {
  const simulation = new Simulation({ seed: 1 });
  const { clock } = simulation.world("network");
  let messageCount = 0;
  using cluster = createSimulatedCluster(simulation, { pause: async () => void messageCount++ });
  const keysOf = (id: number) => ["a", "n", "z"].map((letter) => Buffer.from(`${letter}${id}`));
  const ids = [1, 2, 3, 4, 5];
  const writeAndRead = async () => {
    await cluster.regions.split([encodeKey(Buffer.from("m"))]);
    const client = cluster.client();
    const write = async (id: number) => {
      const transaction = await client.begin();
      for (const key of keysOf(id)) transaction.put(key, key);
      await transaction.commit();
    };
    await Promise.all(ids.map(write));
    await cluster.regions.split([encodeKey(Buffer.from("x"))]);
    await clock.sleep(100);
    const requestCount = messageCount / 2;
    const values = await (await client.snapshot()).batchGet(ids.flatMap(keysOf));
    return { requestCount, readCount: messageCount / 2 - requestCount, valueCount: values.length };
  };
  // Ten prewrites; two requests for the locks, of which one is refused and sent again in halves; a read per region that meets no lock.
  expect(await simulation.complete(writeAndRead())).toEqual({ requestCount: 14, readCount: 3, valueCount: 15 });
});
