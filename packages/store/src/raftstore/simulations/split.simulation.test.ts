/** Regions created by a split elect leaders without waiting for an election timeout. */
import { expect, test } from "vitest";
import { versionKey } from "../../txn/core/keys.ts";
import type { Region } from "../core/region.ts";
import type { RaftStore } from "../raft-store.ts";
import { rowOf, StoreCluster } from "../testing/cluster.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const tickMs = 100;
const electionTicks = 10;

test("they have leaders within half an election timeout, even if leadership moves during the split", async () => {
  let moved = 0;
  for (let seed = 1; seed <= 200; seed++) {
    const cluster = new StoreCluster({ seed, stores: 3, options: { hibernate: false, tickMs, electionTicks } });
    await cluster.start(3);
    const parent = (cluster.pd.firstRegion as Region).id;
    await cluster.until("somebody leads", () => cluster.leader(parent)?.peer.hasAppliedOwnTerm === true);
    const leading = cluster.leader(parent)?.store as RaftStore;
    const other = cluster.up.map(({ store }) => store).find((store) => store !== leading);
    const split = leading.split(parent, [bytes("k050")]).catch(() => []); // whoever asked is told to ask again when the leader goes
    const { clock } = cluster.sim;
    const moveMs = clock.nowMs + (seed % 40);
    await cluster.until("the time has come", () => clock.nowMs >= moveMs);
    if (leading.peers.get(parent)?.isLeader) leading.transferLeader(parent, other?.peers.get(parent)?.id ?? 0);
    await cluster.sim.complete(split);
    const madeMs = clock.nowMs;
    await cluster.until("all keys have a leader", () => cluster.cover() !== null);
    expect(clock.nowMs - madeMs, `seed ${seed}`).toBeLessThan((electionTicks / 2) * tickMs);
    await cluster.sim.pass(tickMs); // the last follower may not have applied the split yet
    if (cluster.up.every(({ store }) => store.peers.size === 2) && cluster.leader(parent)?.store === other) moved++;
  }
  expect(moved).toBeGreaterThan(20);
});

test("S10: a split requested between versions of a key is moved before them", async () => {
  const cluster = new StoreCluster({ seed: 1, stores: 1 });
  await cluster.start(1);
  const { id } = cluster.pd.firstRegion as Region;
  await cluster.until("it leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
  const store = cluster.leader(id)?.store as RaftStore;
  const regions = await cluster.sim.complete(store.split(id, [versionKey(rowOf("k"), 77n), bytes("p")]));
  expect(regions.map(({ startKey }) => Buffer.from(startKey).toString("hex"))).toEqual(
    [bytes(""), rowOf("k"), bytes("p")].map((key) => Buffer.from(key).toString("hex")),
  );
  // Where a region begins with the key there is nothing to split off.
  const ofKey = regions[1]?.id ?? 0;
  await cluster.until("it is led", () => cluster.leader(ofKey)?.peer.hasAppliedOwnTerm === true);
  expect(await cluster.sim.complete(store.split(ofKey, [versionKey(rowOf("k"), 7n)]))).toMatchObject([{ id: ofKey }]);
});

test("a region with the data of transactions is split only at keys that their clients can decode", async () => {
  const cluster = new StoreCluster({ seed: 1, stores: 1 });
  await cluster.start(1);
  const { id } = cluster.pd.firstRegion as Region;
  await cluster.until("it leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
  const store = cluster.leader(id)?.store as RaftStore;
  const context = { regionId: id, confVer: 0, version: 0, peerId: 0, storeId: 0, replicaRead: false, ...store.peers.get(id)?.region };
  using snapshot = await cluster.sim.complete(store.snapshot(context));
  const version = { kind: "put", family: "write", key: versionKey(rowOf("k"), 6n), value: bytes("D\x05") } as const;
  await cluster.sim.complete(store.write(context, snapshot.term, [version]));
  const starts = async (key: string) => (await cluster.sim.complete(store.split(id, [bytes(key)]))).map(({ startKey }) => startKey.toHex());
  expect(await starts("p")).toEqual(["", rowOf("p").toHex()]);
  // The right part has no such data.
  expect(await starts("q")).toEqual([rowOf("p").toHex(), bytes("q").toHex()]);
});
