/** The loss of a store, with the production timings. */
import { assert } from "@skein/base";
import { seeds } from "@skein/sim";
import { describe, expect, test } from "vitest";
import type { Region } from "../core/region.ts";
import { defaultRaftStoreOptions } from "../options.ts";
import { StoreCluster } from "../testing/cluster.ts";

const regionCount = 16;

/** One store leads all regions. */
async function started(seed: number, stores: number, storeLeaseMs = defaultRaftStoreOptions.storeLeaseMs) {
  const cluster = new StoreCluster({ seed, stores, options: { ...defaultRaftStoreOptions, storeLeaseMs } });
  await cluster.start(stores);
  const { id } = cluster.pd.firstRegion as Region;
  const leader = cluster.leader(id);
  assert(leader !== null, "somebody leads");
  await cluster.sim.complete(
    leader.store.split(
      id,
      Array.from({ length: regionCount - 1 }, (_, index) => Uint8Array.of(1 + index)),
    ),
  );
  await cluster.until("it leads all regions", () => {
    const cover = cluster.cover() ?? [];
    const elsewhere = cover.filter(({ store }) => store !== leader.store);
    for (const { store, peer } of elsewhere) store.transferLeader(peer.regionId, leader.store.peers.get(peer.regionId)?.id ?? 0);
    return cover.length === regionCount && elsewhere.length === 0;
  });
  await cluster.sim.pass(5_000 + cluster.random.below(2_000));
  const others = cluster.up.map(({ store }) => store).filter((store) => store !== leader.store);
  const successors = () => others.flatMap(({ peers }) => [...peers.values()].filter((peer) => peer.isLeader && peer.hasAppliedOwnTerm));
  const isolate = () => {
    for (const { storeId } of others) cluster.messages.mute(leader.store.storeId, storeId);
  };
  return { cluster, ...leader, others, successors, isolate };
}

/** With this seed a store votes for the new regions before it applies their split. */
const lateSplitSeed = 162006654;

describe.each([lateSplitSeed, ...seeds({ fixed: 3, fresh: 1 })])("S15, seed %i", (seed) => {
  test.each([
    [3, "awake"],
    [3, "asleep"],
    [5, "asleep"],
  ])("of %i stores one falls silent: its regions, %s, have leaders within 3.5 s", async (stores, state) => {
    const { cluster, others, successors, isolate } = await started(seed, stores);
    if (state === "asleep") await cluster.until("all sleep", () => cluster.up.every(({ store }) => store.awakeCount === 0));
    isolate();
    await cluster.sim.pass(3_500);
    expect(successors()).toHaveLength(regionCount);
    expect(others.filter(({ peers }) => [...peers.values()].some((peer) => peer.isLeader)).length).toBeGreaterThan(1);
  });

  test("the old leader serves no read once it has a successor", async () => {
    const { cluster, store, peer, successors, isolate } = await started(seed, 3);
    const read = () => store.snapshot({ ...peer.region, regionId: peer.regionId, peerId: 0, storeId: 0, replicaRead: false });
    (await cluster.sim.complete(read()))[Symbol.dispose]();
    isolate();
    await cluster.until("it has a successor", () => successors().some(({ regionId }) => regionId === peer.regionId));
    expect(peer.isLeader).toBe(true);
    await expect(cluster.sim.complete(read())).rejects.toMatchObject({ reason: { regionId: peer.regionId } });
  });

  test("a leader that only one follower has lost stays", async () => {
    const { cluster, store, others, successors } = await started(seed, 3);
    cluster.messages.mute(store.storeId, others[0]?.storeId ?? 0);
    await cluster.sim.pass(30_000);
    expect(successors()).toHaveLength(0);
  });

  test("without store leases followers wait for the election timeout", async () => {
    const { cluster, successors, isolate } = await started(seed, 3, 0);
    isolate();
    await cluster.sim.pass(6_000);
    expect(successors()).toHaveLength(0);
    await cluster.until("all have leaders", () => successors().length === regionCount);
  });
});

test("S15: steady reads renew the lease before it runs out", async () => {
  const { cluster, store, peer } = await started(1, 3);
  for (let count = 0; count < 100; count++) {
    const context = { ...peer.region, regionId: peer.regionId, peerId: 0, storeId: 0, replicaRead: false };
    (await cluster.sim.complete(store.snapshot(context)))[Symbol.dispose]();
    await cluster.sim.pass(100);
  }
  expect(store.stats.leaseReads).toBeGreaterThanOrEqual(99);
});
