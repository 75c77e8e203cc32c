/** Replicas that were taken out of their regions while their stores were away. */
import { expect, test } from "vitest";
import type { PeerChange, Region } from "../core/region.ts";
import type { RaftStore } from "../raft-store.ts";
import { StoreCluster } from "../testing/cluster.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
type Machine = StoreCluster["machines"][number];

/** Changes members of a region one by one, each as soon as it is taken. */
async function change(cluster: StoreCluster, regionId: number, storeId: number, kind: PeerChange["kind"], peerId: number): Promise<void> {
  await cluster.until(`${kind} of store ${storeId}`, () => {
    const leader = cluster.leader(regionId);
    if (leader === null) return false;
    const there = leader.peer.region.peers.find((peer) => peer.storeId === storeId);
    const isDone = kind === "remove" ? there === undefined : there?.role === (kind === "addVoter" ? "voter" : "learner");
    if (!isDone && leader.peer.proposals.size === 0)
      cluster.quietly(leader.store.changePeers(regionId, [{ kind, peerId: there?.id ?? peerId, storeId }]));
    return isDone;
  });
}

test.each([
  ["and hears it from former members", false],
  ["and hears it from the placement driver, when no former member can be asked", true],
])("S10: a replica that was removed while its store was away makes room once its region was merged, %s", async (_how, isAlone) => {
  for (let seed = 1; seed <= 6; seed++) {
    const cluster = new StoreCluster({ seed, stores: 4 });
    await cluster.start(3);
    const { id } = cluster.pd.firstRegion as Region;
    await cluster.until("it is split", () => {
      const leader = cluster.leader(id);
      if (leader !== null && leader.peer.proposals.size === 0 && leader.peer.region.startKey.length === 0)
        cluster.quietly(leader.store.split(id, [bytes("m")]));
      return cluster.cover()?.length === 2;
    });
    const [away, spare] = [cluster.machines[2], cluster.machines[3]] as [Machine, Machine];
    const source = (cluster.cover() ?? []).map(({ peer }) => peer.regionId).find((each) => each !== id) as number;
    await cluster.until(
      "all have both",
      () => cluster.peersOf(source).length === 3 && cluster.peersOf(source).every((p) => p.isInitialized),
    );
    const awayId = away.storeId;
    cluster.crash(away, "kill");
    for (const regionId of [id, source]) {
      await change(cluster, regionId, spare.storeId, "addVoter", cluster.pd.nextId());
      await change(cluster, regionId, awayId, "remove", 0);
    }
    await cluster.until("they are merged", () => {
      const from = cluster.leader(source);
      const target = from?.store.peers.get(id);
      if (from !== null && from.peer.phase.kind === "normal" && from.peer.proposals.size === 0 && target !== undefined)
        cluster.quietly(from.store.merge(source, target.region));
      return cluster.cover()?.length === 1;
    });
    // Its removal was announced while it was away, and no running store remembers it.
    for (const machine of cluster.machines) {
      if (machine === away) continue;
      cluster.crash(machine, "kill");
      await cluster.boot(machine);
      await cluster.until("somebody leads", () => cluster.cover() !== null);
    }
    if (isAlone) {
      // It is reached only by a leader on a store that it does not know.
      await cluster.until("the spare one leads", () => {
        const leader = cluster.leader(id);
        const there = leader?.peer.region.peers.find(({ storeId }) => storeId === spare.storeId);
        if (leader !== null && leader.store !== spare.store && there !== undefined) leader.store.transferLeader(id, there.id);
        return leader?.store === spare.store && leader.peer.hasAppliedOwnTerm;
      });
      for (const { storeId } of cluster.machines.slice(0, 2)) cluster.messages.cut(awayId, storeId);
    }
    await cluster.boot(away);
    await change(cluster, id, awayId, "addLearner", cluster.pd.nextId());
    await cluster.until("the new replica has its data", () => away.store?.peers.get(id)?.isInitialized === true, 30_000);
    await cluster.until("the old one is gone", () => away.store?.peers.has(source) === false, 5_000);
    await cluster.settle(0);
    expect(away.store?.peers.size).toBe(1);
  }
});

test("S10: a replica is not assumed merged while some of its keys have no known region", async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const cluster = new StoreCluster({ seed, stores: 3, options: { hibernate: false } });
    await cluster.start(3);
    const splitFirst = (regionId: number, key: string) => {
      const leader = cluster.leader(regionId);
      if (leader !== null && leader.peer.proposals.size === 0 && leader.peer.region.startKey.length === 0)
        cluster.quietly(leader.store.split(regionId, [bytes(key)]));
      return leader !== null && leader.peer.region.startKey.length > 0;
    };
    const { id: last } = cluster.pd.firstRegion as Region;
    await cluster.until("it is split", () => splitFirst(last, "m") && cluster.cover()?.length === 2);
    const id = cluster.cover()?.[0]?.peer.regionId as number;
    await cluster.until("all have it", () => cluster.peersOf(id).length === 3 && cluster.peersOf(id).every((p) => p.isInitialized));
    await cluster.until("somebody leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
    const behind = cluster.machines.find(({ store }) => store !== cluster.leader(id)?.store) as Machine;
    const others = cluster.machines.filter((machine) => machine !== behind);
    for (const { storeId } of others) cluster.messages.cut(behind.storeId, storeId);
    await cluster.until("it is split again", () => splitFirst(id, "f") && cluster.pd.regions.size === 3);
    for (const machine of others) cluster.crash(machine, "kill");
    // The report of one half takes away what was known of both, and that of the other may never have come.
    cluster.pd.regions.delete(id);
    const store = behind.store as RaftStore;
    const replica = store.peers.get(id);
    await cluster.until("it has asked", () => (replica?.leaderlessTicks ?? 0) > 2 * store.layers.runtime.options.staleCheckTicks);
    expect([seed, replica?.isDestroyed, replica?.mergedInto]).toEqual([seed, false, 0]);
  }
});
