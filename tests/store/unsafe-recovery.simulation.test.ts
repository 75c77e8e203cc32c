/**
 * Stores fail for good while regions split, merge and move. After the recovery:
 *
 * - every key has a region that takes writes, and its replicas are equal;
 * - keys outside the manifest are linearizable across the failure;
 * - whatever a survivor had applied is still there, unless the manifest reports its range as lost.
 */
import { seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { hexOfKey } from "../../packages/placement/src/core/keys.ts";
import type { Loss } from "../../packages/placement/src/recovery/core/losses.ts";
import { isJointRegion, peerById } from "../../packages/store/src/raftstore/core/region.ts";
import { type Machine, rowOf, StoreCluster } from "../../packages/store/src/raftstore/testing/cluster.ts";
import { SimulatedRecovery } from "./recovery-simulation.ts";

const keys = Array.from({ length: 100 }, (_, at) => `k${String(at).padStart(3, "0")}`);
const holds = (loss: Loss, key: string) => loss.start_key <= key && (loss.end_key === "" || key < loss.end_key);

async function started(seed: number, stores: number, replicas: number) {
  const cluster = new StoreCluster({ seed, stores });
  const recovery = new SimulatedRecovery(cluster);
  await cluster.start(replicas);
  return { cluster, recovery };
}

/** Stores that are only cut off keep running, and are heard again when the network heals. */
function fail(cluster: StoreCluster, victims: readonly Machine[], how: "crash" | "cut"): number[] {
  const ids = victims.map(({ storeId }) => storeId);
  for (const victim of victims) cluster.machines.splice(cluster.machines.indexOf(victim), 1);
  for (const victim of victims) {
    if (how === "crash") cluster.crash(victim);
    else for (const { storeId } of cluster.machines) cluster.messages.cut(storeId, victim.storeId);
  }
  cluster.pd.takes = ({ region, leaderPeerId }) => !ids.includes(peerById(region, leaderPeerId)?.storeId ?? 0);
  cluster.pd.regions.clear();
  return ids;
}

/** Each write leaves a version under a key of its own. */
async function versionsOn(cluster: StoreCluster): Promise<Set<string>> {
  const versions = new Set<string>();
  for (const { store } of cluster.up)
    for (const { region, hasData } of store.peers.values()) {
      if (!hasData) continue;
      for await (const block of store.engine.scan("write", { start: region.startKey, end: region.endKey }))
        for (const { key } of block) versions.add(hexOfKey(key));
    }
  return versions;
}

/** What the placement driver's checkers do after a recovery. */
async function removeFailedPeers(cluster: StoreCluster, failed: readonly number[]): Promise<void> {
  await cluster.until("no region has a peer on a failed store", () => {
    let isDone = cluster.cover() !== null;
    for (const { store, peer } of cluster.cover() ?? []) {
      const { peers } = peer.region;
      const dead = peers.find(({ storeId }) => failed.includes(storeId));
      if (dead === undefined) continue;
      isDone = false;
      const heir = peers.find(({ role, storeId }) => (role === "voter" || role === "incomingVoter") && !failed.includes(storeId));
      if (peerById(peer.region, peer.id)?.role === "demotingVoter") store.transferLeader(peer.regionId, heir?.id ?? 0);
      else
        cluster.quietly(
          store.changePeers(peer.regionId, isJointRegion(peer.region) ? [] : [{ kind: "remove", peerId: dead.id, storeId: dead.storeId }]),
        );
    }
    return isDone;
  });
}

async function check(cluster: StoreCluster, failed: readonly number[], manifest: readonly Loss[], before: ReadonlySet<string>) {
  cluster.isOver = true;
  cluster.messages.faults = { loss: 0, duplication: 0, delayMsMax: 2 };
  cluster.messages.heal();
  await cluster.sim.pass(5_000);
  await removeFailedPeers(cluster, failed);
  const affected = keys.filter((key) => manifest.some((loss) => holds(loss, hexOfKey(rowOf(key)))));
  for (const operation of cluster.history.operations.filter(({ key }) => affected.includes(key))) cluster.history.drop(operation);
  await cluster.settle(0);
  const acknowledged = cluster.acknowledged + affected.length;
  await cluster.sim.complete(Promise.all(affected.map((key) => cluster.put(99, key, "after", cluster.random))));
  expect(cluster.acknowledged).toBe(acknowledged);
  await cluster.settle(keys.length);
  const after = await versionsOn(cluster);
  const lost = manifest.filter(({ outcome }) => outcome === "lost");
  expect([...before].filter((version) => !after.has(version) && !lost.some((loss) => holds(loss, version)))).toEqual([]);
}

test.each(seeds({ fixed: 20, fresh: 4 }))("recovery after a storm, seed %i", async (seed) => {
  const { cluster, recovery } = await started(seed, 6, seed % 3 === 0 ? 5 : 3);
  const { random, sim, machines, messages } = cluster;
  messages.faults = { loss: 0.02, duplication: 0.02, delayMsMax: random.pick([3, 30]) };
  for (const id of [0, 1]) cluster.client(id, keys.length);
  const moves = random.pick([0, 0.15, 0.6]);
  for (let round = random.between(40, 120); round > 0; round--) {
    cluster.harm({ split: 0.3, merge: 0.5, transfer: 0.05, member: moves / 2, move: moves });
    if (random.chance(0.05)) messages.cut(random.pick(machines).storeId, random.pick(machines).storeId);
    await sim.pass(random.below(80));
  }
  messages.heal();
  const spared = random.pick(machines);
  const others = machines.filter((machine) => machine !== spared);
  const victims = [...new Set(Array.from({ length: random.between(2, 7) }, () => random.pick(others)))];
  const failed = fail(cluster, victims, random.pick(["crash", "cut"]));
  await sim.pass(3_000);
  const before = await versionsOn(cluster);

  recovery.loss = 0.02;
  let crashes = 4;
  const manifest = await recovery.recover(failed, async () => {
    if (!recovery.hasBegun || !random.chance(0.1) || crashes-- <= 0) return;
    if (random.chance(0.5)) return recovery.restartDriver();
    const survivor = random.pick(machines);
    cluster.crash(survivor);
    await cluster.boot(survivor);
  });
  await check(cluster, failed, manifest, before);
});

/** Two regions on three stores, led by the first one. The third store will survive. */
async function twoRegions() {
  const { cluster, recovery } = await started(1, 3, 3);
  const [first, , last] = cluster.up;
  const id = cluster.pd.firstRegion?.id ?? 0;
  const [left] = await cluster.sim.complete(first?.store.split(id, [rowOf("k050")]) ?? Promise.resolve([]));
  if (first === undefined || last === undefined || left === undefined) throw new Error("the cluster did not start");
  await cluster.sim.pass(500);
  await cluster.sim.complete(Promise.all(keys.map((key) => cluster.put(0, key, "before", cluster.random))));
  await cluster.sim.pass(100);
  return { cluster, recovery, id, left, leader: first.store, survivor: last.store };
}

const changes: Record<string, (setting: Awaited<ReturnType<typeof twoRegions>>) => Promise<unknown>> = {
  "a split": ({ leader, id }) => leader.split(id, [rowOf("k070")]),
  "a merge": ({ leader, id, left }) => leader.merge(id, left),
  "the survivor's demotion": ({ leader, left }) =>
    leader.changePeers(
      left.id,
      left.peers.slice(1).map(({ id, storeId }) => ({ kind: "addLearner", peerId: id, storeId })),
    ),
  "the survivor's removal": ({ leader, left }) =>
    leader.changePeers(
      left.id,
      left.peers.slice(2).map(({ id, storeId }) => ({ kind: "remove", peerId: id, storeId })),
    ),
};

test.each([
  ["a split", 1],
  ["a merge", 1],
  ["a merge", 2],
  ["the survivor's demotion", 1],
  ["the survivor's removal", 1],
])("nothing is lost when the last survivor holds %s up to its uncommitted entry %i", async (name, entries) => {
  const setting = await twoRegions();
  const { cluster, recovery, survivor } = setting;
  const before = await versionsOn(cluster);
  const logLength = () => [...survivor.peers.values()].reduce((sum, { raft }) => sum + raft.lastIndex, 0);
  const wanted = logLength() + entries;
  const { inbox } = survivor.layers;
  const deliver = inbox.deliver.bind(inbox);
  inbox.deliver = (envelope) => void (logLength() < wanted && deliver(envelope));
  cluster.quietly(changes[name]?.(setting) ?? Promise.resolve());
  await cluster.until("the entry has arrived", () => logLength() >= wanted);
  expect([...survivor.peers.values()].some(({ raft }) => raft.committed < raft.lastIndex)).toBe(true);
  const failed = fail(cluster, cluster.machines.slice(0, 2), "crash");
  const manifest = await recovery.recover(failed);
  expect(new Set(manifest.map(({ outcome }) => outcome))).toEqual(new Set(["may lose writes"]));
  await check(cluster, failed, [], before);
});

test("removed stores that kept a quorum among themselves cannot overwrite a survivor, even after its restart", async () => {
  const { cluster, recovery, id, leader } = await twoRegions();
  const failed = fail(cluster, cluster.machines.slice(0, 2), "cut");
  const pair = leader.peers.get(id);
  await recovery.recover(failed);
  // They reach a term that the survivor would have to follow.
  pair?.raft.step({ kind: "heartbeatAnswer", from: 0, to: pair.id, term: 100, context: 0 });
  if (pair !== undefined) leader.layers.sleep.wake(pair);
  for (const machine of cluster.machines) {
    cluster.crash(machine);
    await cluster.boot(machine);
  }
  await check(cluster, failed, [], await versionsOn(cluster));
  expect(pair?.raft.term).toBeGreaterThan(100);
  expect(cluster.leader(id)?.peer.raft.term).toBeLessThan(100);
});

test("a peer whose removal the survivor missed is removed again", async () => {
  const { cluster, recovery, leader, survivor, left } = await twoRegions();
  const before = await versionsOn(cluster);
  for (const { storeId } of cluster.machines) cluster.messages.cut(survivor.storeId, storeId);
  const second = left.peers.slice(1, 2).map(({ id, storeId }) => ({ kind: "remove" as const, peerId: id, storeId }));
  await cluster.sim.complete(leader.changePeers(left.id, second));
  await cluster.until("its replica is destroyed", () => cluster.peersOf(left.id).length === 2);
  const failed = fail(cluster, cluster.machines.slice(0, 1), "crash");
  cluster.messages.heal();
  expect(await recovery.recover(failed)).toMatchObject([{ region_id: left.id, store_id: survivor.storeId }]);
  await check(cluster, failed, [], before);
  expect(cluster.leader(left.id)?.peer.region.peers).toHaveLength(1);
});
