import { keyText } from "@skein/base";
import { encodeKey } from "@skein/kvproto/keys";
import { Simulation, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { kvErrors } from "../errors.ts";
import { createSimulatedCluster, type SimulatedClient, type SimulatedCluster } from "../testing/simulated-cluster.ts";
import type { Coordinator } from "./coordinator.ts";

const storeIds = [1, 2, 3];
const range = { start: Buffer.from("b"), end: Buffer.from("y") };
const wait = { waitMs: 50_000, signal: undefined };

const commitPut = (coordinator: Coordinator, key: string, value = key) =>
  coordinator.commit([{ op: "Put", key: Buffer.from(key), value: Buffer.from(value), isLocked: false }], {
    trustsLocks: true,
    rangeWait: wait,
  });

/** As a client that does not know of range locks. */
async function put(client: SimulatedClient, key: string): Promise<void> {
  const transaction = await client.begin();
  transaction.put(Buffer.from(key), Buffer.from(key));
  await transaction.commit();
}

async function moveLeader({ regions }: SimulatedCluster, key: string): Promise<void> {
  const { id } = regions.regionOf(encodeKey(Buffer.from(key)));
  await regions.transferLeader(id, (regions.leaderOf(id).storeId % storeIds.length) + 1);
}

test.each([
  { moves: 1, written: "z", isLost: false },
  { moves: 1, written: "m", isLost: true },
  { moves: 3, written: "m", isLost: true },
])("the lead moves $moves times, and $written is written after the first", async ({ moves, written, isLost }) => {
  const simulation = new Simulation({ seed: 1 });
  using cluster = createSimulatedCluster(simulation, { regions: { storeIds } });
  const run = async () => {
    const holder = await cluster.client().coordinate();
    await holder.lockRanges([range], { ...wait, isExclusive: false });
    await moveLeader(cluster, "m");
    await put(cluster.client(), written);
    for (let left = moves - 1; left > 0; left--) await moveLeader(cluster, "m");
    const hasFailed = await commitPut(holder, "a").then(() => false, kvErrors.rangeChanged.is);
    return { hasFailed, isWritten: (await (await cluster.client().snapshot()).get(Buffer.from("a"))) !== null };
  };
  expect(await simulation.complete(run())).toEqual({ hasFailed: isLost, isWritten: !isLost });
});

test("a range lock follows the lead, and holds for as long as its client lives", async () => {
  const simulation = new Simulation({ seed: 1 });
  const { clock } = simulation.world("test");
  using cluster = createSimulatedCluster(simulation, { regions: { storeIds } });
  const run = async () => {
    const client = cluster.client();
    await (await client.coordinate()).lockRanges([range], { ...wait, isExclusive: false });
    await moveLeader(cluster, "m");
    await clock.sleep(60_000);
    const startMs = clock.monotonicMs();
    for (const storeId of storeIds) client.cutOff.add(storeId);
    await put(cluster.client(), "m");
    return clock.monotonicMs() - startMs;
  };
  const waitedMs = await simulation.complete(run());
  expect(waitedMs).toBeGreaterThan(15_000);
  expect(waitedMs).toBeLessThan(25_000);
});

test.each(seeds({ fixed: 8, fresh: 2 }))("counts of a range are serializable while regions move and split, seed %i", async (seed) => {
  const simulation = new Simulation({ seed });
  const random = simulation.random.fork("workload");
  const { clock } = simulation.world("network");
  const pause = () => clock.sleep(random.between(0, 5));
  using cluster = createSimulatedCluster(simulation, { regions: { storeIds }, pause, breaks: () => random.chance(0.005) });
  const letter = () => String.fromCharCode(random.between(98, 119));
  const counts: { readonly commitTs: bigint; readonly count: number }[] = [];
  const keysAt = (client: SimulatedClient, timestamp: bigint) => Array.fromAsync(client.readAt(timestamp).scan(range));
  const expected = [kvErrors.rangeChanged, kvErrors.deadlock, kvErrors.resultUndetermined, kvErrors.transactionLost];
  const work = async (name: number) => {
    const client = cluster.client();
    for (let round = 0; counts.length < 30; round++) {
      const key = `${letter()} ${name} ${round}`;
      const holder = await client.coordinate();
      try {
        if (random.chance(0.4)) await commitPut(holder, key);
        else {
          const { length: count } = await keysAt(client, await holder.lockRanges([range], { ...wait, isExclusive: random.chance(0.7) }));
          counts.push({ commitTs: (await commitPut(holder, key)) as bigint, count });
        }
      } catch (error) {
        if (!expected.some((each) => each.is(error))) throw error;
        await holder.release();
      }
    }
  };
  const disturb = async () => {
    while (counts.length < 30) {
      await clock.sleep(random.between(20, 400));
      await moveLeader(cluster, letter());
      const key = encodeKey(Buffer.from(letter()));
      const isBoundary = cluster.regions.regions().some(({ startKey }) => keyText(startKey) === keyText(key));
      if (!isBoundary && cluster.regions.regions().length < 4) await cluster.regions.split([key]);
    }
  };
  const run = async () => {
    await Promise.all([disturb(), ...[1, 2, 3, 4].map(work)]);
    return Promise.all(counts.map(async ({ commitTs }) => (await keysAt(cluster.client(), commitTs - 1n)).length));
  };
  expect(await simulation.complete(run())).toEqual(counts.map(({ count }) => count));
});
