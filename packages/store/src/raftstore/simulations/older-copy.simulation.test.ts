/** A store that runs on an older copy of its own data. */
import { expect, test } from "vitest";
import type { Region } from "../core/region.ts";
import type { RaftStore } from "../raft-store.ts";
import type { Peer } from "../state/peer.ts";
import { type Backup, backUp, restore } from "../testing/backup.ts";
import { type Machine, rowOf, StoreCluster } from "../testing/cluster.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

async function putKey(cluster: StoreCluster, id: number, key: string): Promise<void> {
  await cluster.until("somebody leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
  const { store, peer } = cluster.leader(id) as NonNullable<ReturnType<typeof cluster.leader>>;
  const { confVer, version } = peer.region;
  const context = { regionId: id, confVer, version, peerId: 0, storeId: 0, replicaRead: false };
  await cluster.sim.complete(
    store.write(context, peer.raft.term, [{ kind: "put", family: "default", key: bytes(key), value: bytes("v") }]),
  );
}

async function backUpAndGoOn(cluster: StoreCluster, machine: Machine): Promise<Backup> {
  cluster.crash(machine, "kill");
  const backup = await cluster.sim.complete(backUp(cluster, machine));
  await cluster.boot(machine);
  return backup;
}

test.each([false, true])("P8: a store has writes that the others went on without, with accept-older-data %s", async (acceptsOlderData) => {
  for (let seed = 1; seed <= 6; seed++) {
    const cluster = new StoreCluster({ seed, stores: 3, options: { acceptsOlderData, hibernate: seed % 2 === 0 } });
    await cluster.start(3);
    const { id } = cluster.pd.firstRegion as Region;
    await putKey(cluster, id, "a");
    const witness = cluster.machines.find(({ store }) => store === cluster.leader(id)?.store) as Machine;
    const [old, third] = cluster.machines.filter((machine) => machine !== witness) as [Machine, Machine];
    const backup = await backUpAndGoOn(cluster, old);
    cluster.crash(third, "kill");
    for (let i = 0; i < 3; i++) await putKey(cluster, id, `lost${i}`);
    for (const machine of [old, witness]) cluster.crash(machine, "kill");
    await cluster.sim.complete(restore(cluster, old, backup));
    for (const machine of [old, third]) await cluster.boot(machine);
    for (let i = 0; i < seed; i++) await putKey(cluster, id, `later${i}`);
    await cluster.boot(witness);
    const removal = cluster.until("it is out of the region", () => cluster.leader(id)?.peer.region.peers.length === 2);
    if (acceptsOlderData) await removal;
    else await expect(removal).rejects.toThrow(new RegExp(`${witness.name}: .*72112`));
  }
});

test.each([false, true])("R13: a known copy elects nobody without the store that has its writes; after a split: %s", async (splits) => {
  for (let seed = 1; seed <= 8; seed++) {
    const cluster = new StoreCluster({ seed, stores: 3, options: { hibernate: seed % 2 === 0 } });
    await cluster.start(3);
    const first = (cluster.pd.firstRegion as Region).id;
    await putKey(cluster, first, "a");
    const witness = cluster.machines.find(({ store }) => store === cluster.leader(first)?.store) as Machine;
    const [old, third] = cluster.machines.filter((machine) => machine !== witness) as [Machine, Machine];
    const backup = await backUpAndGoOn(cluster, old);
    // The copy has never heard of the new region, which takes the first keys.
    const parts = splits ? await cluster.sim.complete((witness.store as RaftStore).split(first, [rowOf("m")])) : [];
    const id = parts[0]?.id ?? first;
    await cluster.until("the third store has the region", () => third.store?.peers.get(id)?.isInitialized === true);
    cluster.crash(third, "kill");
    await putKey(cluster, id, "kept");
    for (const machine of [old, witness]) cluster.crash(machine, "kill");
    await cluster.sim.complete(restore(cluster, old, backup));
    old.isCopy = true;
    // As over TCP, what was sent to its former process does not reach it.
    await cluster.sim.pass(10);
    for (const machine of [old, third]) await cluster.boot(machine);
    await cluster.sim.pass(30_000);
    expect([cluster.leader(id)?.store.storeId, old.isCopy]).toEqual([undefined, true]);
    await cluster.boot(witness);
    await cluster.until("all have the write", () => cluster.up.every(({ store }) => store.engine.get("default", bytes("kept")) !== null));
    await cluster.until("the copy is confirmed", () => old.isCopy === false);
  }
});

test("R13: a known copy does not sustain a deposed leader", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const cluster = new StoreCluster({ seed, stores: 3, options: { hibernate: seed % 2 === 0 } });
    await cluster.start(3);
    const { id } = cluster.pd.firstRegion as Region;
    await putKey(cluster, id, "a");
    const deposed = cluster.machines.find(({ store }) => store === cluster.leader(id)?.store) as Machine;
    const [old, witness] = cluster.machines.filter((machine) => machine !== deposed) as [Machine, Machine];
    const leader = deposed.store?.peers.get(id) as Peer;
    await cluster.until("all are at rest", () => leader.raft.isQuiet);
    const backup = await backUpAndGoOn(cluster, old);
    // Its clock all but stands still, so it does not notice.
    cluster.sim.drift(deposed.name, 0.01);
    for (const { storeId } of [old, witness]) cluster.messages.cut(deposed.storeId, storeId);
    await cluster.until("another leads", () => cluster.leader(id)?.peer !== leader);
    await putKey(cluster, id, "kept");
    for (const machine of [old, witness]) cluster.crash(machine, "kill");
    await cluster.sim.complete(restore(cluster, old, backup));
    await cluster.sim.pass(10);
    expect(leader.isLeader).toBe(true);
    cluster.messages.heal();
    cluster.sim.drift(deposed.name, 1);
    await cluster.boot(Object.assign(old, { isCopy: true }));
    await cluster.sim.pass(30_000);
    expect([cluster.leader(id)?.store.storeId, old.isCopy]).toEqual([undefined, true]);
    await cluster.boot(witness);
    await cluster.until("all have the write", () => cluster.up.every(({ store }) => store.engine.get("default", bytes("kept")) !== null));
  }
});

test("R13: a known copy does not vote for a replica that it got later, even after another restart", async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const cluster = new StoreCluster({ seed, stores: 3, options: { hibernate: seed % 2 === 0 } });
    await cluster.start(2);
    const { id } = cluster.pd.firstRegion as Region;
    await putKey(cluster, id, "a");
    const [old, witness] = [cluster.machines[2], cluster.machines.find(({ store }) => store === cluster.leader(id)?.store)] as [
      Machine,
      Machine,
    ];
    const behind = cluster.machines.find((machine) => machine !== old && machine !== witness) as Machine;
    const backup = await backUpAndGoOn(cluster, old);
    const added = { kind: "addVoter", peerId: cluster.pd.nextId(), storeId: old.storeId } as const;
    await cluster.sim.complete((witness.store as RaftStore).changePeers(id, [added]));
    await cluster.until("all know the members", () => cluster.peersOf(id).filter(({ region }) => region.peers.length === 3).length === 3);
    cluster.crash(behind, "kill");
    await putKey(cluster, id, "kept");
    for (const machine of [old, witness]) cluster.crash(machine, "kill");
    await cluster.sim.complete(restore(cluster, old, backup));
    await cluster.sim.pass(10);
    await cluster.boot(Object.assign(old, { isCopy: true }));
    await cluster.until("the copy is confirmed", () => old.isCopy === false);
    cluster.crash(old, "power");
    for (const machine of [old, behind]) await cluster.boot(machine);
    await cluster.sim.pass(30_000);
    expect(cluster.leader(id)?.store.storeId).toBeUndefined();
    await cluster.boot(witness);
    await cluster.until("all have the write", () => cluster.up.every(({ store }) => store.engine.get("default", bytes("kept")) !== null));
  }
});

test("R13: a complete copy rejoins a region whose leader has gone on without it", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const cluster = new StoreCluster({ seed, stores: 3, options: { hibernate: seed % 2 === 0 } });
    await cluster.start(3);
    const { id } = cluster.pd.firstRegion as Region;
    await putKey(cluster, id, "a");
    const leader = cluster.leader(id)?.peer as Peer;
    await cluster.until("all are at rest", () => leader.raft.isQuiet);
    const { term } = leader.raft;
    const moved = cluster.machines.find(({ store }) => store !== cluster.leader(id)?.store) as Machine;
    cluster.crash(moved, "kill");
    await cluster.boot(Object.assign(moved, { isCopy: true }));
    await cluster.until("the copy is confirmed", () => moved.isCopy === false, 10_000);
    expect([leader.isLeader, leader.raft.term]).toEqual([true, term]);
  }
});

test.each([1, 2, 3])("R13: %i stores that were all copied after a crash serve again", async (stores) => {
  for (let seed = 1; seed <= 6; seed++) {
    const cluster = new StoreCluster({ seed, stores, options: { hibernate: seed % 2 === 0 } });
    await cluster.start(stores);
    const { id } = cluster.pd.firstRegion as Region;
    await putKey(cluster, id, "a");
    for (const machine of cluster.machines) cluster.crash(machine, "power");
    for (const machine of cluster.machines) await cluster.boot(Object.assign(machine, { isCopy: true }));
    await putKey(cluster, id, "b");
    await cluster.until("all are confirmed", () => cluster.machines.every(({ isCopy }) => isCopy === false));
    expect(cluster.leader(id)?.store.engine.get("default", bytes("a"))).toEqual(Buffer.from("v"));
  }
});

test("P7: a replica that lacks entries it acknowledged is discarded and replaced", async () => {
  for (let seed = 1; seed <= 8; seed++) {
    const cluster = new StoreCluster({ seed, stores: 3, options: { hibernate: seed % 2 === 0 } });
    await cluster.start(3);
    const { id } = cluster.pd.firstRegion as Region;
    const put = (key: string) => putKey(cluster, id, key);
    await put("a");
    const leader = cluster.leader(id);
    const [old, third] = cluster.machines.filter(({ store }) => store !== leader?.store) as [Machine, Machine];
    const backup = await backUpAndGoOn(cluster, old);
    for (let i = 0; i < 5; i++) await put(`b${i}`);
    await cluster.until("it has all", () => old.store?.peers.get(id)?.applied === cluster.leader(id)?.peer.applied);
    cluster.crash(old, "kill");
    await cluster.sim.complete(restore(cluster, old, backup));
    const before = cluster.leader(id)?.peer.region.peers.find(({ storeId }) => storeId === old.storeId)?.id;
    await cluster.boot(old);
    await cluster.until(
      "it is out of the region",
      () => cluster.leader(id)?.peer.region.peers.some((peer) => peer.id === before) === false,
    );
    expect([...(old.store?.layers.replicas.damaged ?? [])]).toEqual([id]);
    const { store } = cluster.leader(id) as NonNullable<ReturnType<typeof cluster.leader>>;
    await cluster.until("a new one has the data", () => {
      const there = old.store?.peers.get(id);
      if (there === undefined && cluster.leader(id)?.peer.proposals.size === 0)
        cluster.quietly(store.changePeers(id, [{ kind: "addVoter", peerId: cluster.pd.nextId(), storeId: old.storeId }]));
      return there?.isInitialized === true;
    });
    // Now it counts: one of the others may go.
    cluster.crash(third, "kill");
    await put("c");
    await cluster.settle(0);
    for (const { store: each } of cluster.up) expect(each.engine.get("default", bytes("b4"))).toEqual(Buffer.from("v"));
  }
});

test("P7: a replica that came after the copy was made is replaced, too", async () => {
  for (let seed = 1; seed <= 4; seed++) {
    const cluster = new StoreCluster({ seed, stores: 4, options: { hibernate: false } });
    await cluster.start(3);
    const { id } = cluster.pd.firstRegion as Region;
    const old = cluster.machines[3] as Machine;
    const backup = await backUpAndGoOn(cluster, old);
    const peerId = cluster.pd.nextId();
    await cluster.until("it has a replica", () => {
      const leader = cluster.leader(id);
      if (leader !== null && leader.peer.proposals.size === 0 && leader.peer.region.peers.length === 3)
        cluster.quietly(leader.store.changePeers(id, [{ kind: "addVoter", peerId, storeId: old.storeId }]));
      return (
        old.store?.peers.get(id)?.isInitialized === true && leader?.peer.raft.progress.get(peerId)?.match === leader?.peer.raft.lastIndex
      );
    });
    cluster.crash(old, "kill");
    await cluster.sim.complete(restore(cluster, old, backup));
    await cluster.boot(old);
    await cluster.until("it is out of the region", () => cluster.leader(id)?.peer.region.peers.length === 3);
  }
});

test("a folder whose parts were copied at different times is rejected with an explanation", async () => {
  const cluster = new StoreCluster({ seed: 1, stores: 1 });
  await cluster.start(1);
  const { id } = cluster.pd.firstRegion as Region;
  const [machine] = cluster.machines as [Machine];
  const copy = async () => {
    await machine.store?.engine.sync();
    cluster.crash(machine, "kill");
    return cluster.sim.complete(backUp(cluster, machine));
  };
  await cluster.until("it leads", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
  const early = await copy();
  await cluster.boot(machine);
  await cluster.until("it leads again", () => cluster.leader(id)?.peer.hasAppliedOwnTerm === true);
  const late = await copy();
  await cluster.sim.complete(restore(cluster, machine, { pairs: late.pairs, files: early.files }));
  await expect(cluster.boot(machine)).rejects.toMatchObject({ code: 72111 });
});
