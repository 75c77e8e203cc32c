/** Writes that arrive during a leader transfer. */
import { expect, test } from "vitest";
import { RegionError } from "../../region-kv.ts";
import type { Region } from "../core/region.ts";
import { StoreCluster } from "../testing/cluster.ts";

type Leader = NonNullable<ReturnType<StoreCluster["leader"]>>;

async function started(seed: number) {
  const cluster = new StoreCluster({ seed, stores: 3, options: { hibernate: false } });
  await cluster.start(3);
  const { id } = cluster.pd.firstRegion as Region;
  await cluster.until("somebody leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
  const { store, peer } = cluster.leader(id) as Leader;
  const to = peer.region.peers.find((each) => each.id !== peer.id) as Region["peers"][number];
  const { confVer, version } = peer.region;
  const context = { regionId: id, confVer, version, peerId: 0, storeId: 0, replicaRead: false };
  const key = new Uint8Array([seed]);
  const write = () =>
    store.write(context, peer.raft.term, [{ kind: "put", family: "default", key, value: key }]).then(
      () => "written",
      (error: unknown) => (error instanceof RegionError ? error.reason : String(error)),
    );
  return { cluster, store, peer, id, to, write };
}

test("they wait for the next leader and are redirected to it", async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { cluster, store, id, to, write } = await started(seed);
    // A write in flight that the other voter lacks.
    const before = write();
    await cluster.sim.pass(seed % 3);
    expect(store.transferLeader(id, to.id)).toBe(true);
    const during = Promise.all([write(), write()]);
    expect(await cluster.sim.complete(before)).toBe("written");
    const told = { kind: "notLeader", regionId: id, leader: { id: to.id, storeId: to.storeId } };
    expect(await cluster.sim.complete(during)).toEqual([told, told]);
  }
});

test("they are accepted if it fails", async () => {
  const { cluster, store, peer, id, to, write } = await started(1);
  cluster.messages.cut(store.storeId, to.storeId);
  expect(store.transferLeader(id, to.id)).toBe(true);
  expect(await cluster.sim.complete(write())).toBe("written");
  expect(peer.isLeader).toBe(true);
});
