/**
 * Stores fail for good while regions split, merge and move. After the recovery:
 *
 * - every key has a region that takes writes, the placement driver knows it and replaces its failed peers, and its replicas are equal;
 * - keys outside the manifest are linearizable across the failure;
 * - whatever a survivor had applied is still there, unless the manifest reports its range as lost.
 */

import { seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { hexOfKey } from "../../../packages/placement/src/core/keys.ts";
import type { Loss } from "../../../packages/placement/src/recovery/core/losses.ts";
import { type Machine, rowOf, type StoreCluster } from "../../../packages/store/src/raftstore/testing/cluster.ts";
import { type SimulatedCluster, startSimulated } from "./simulated-cluster.ts";

const keys = Array.from({ length: 100 }, (_, at) => `k${String(at).padStart(3, "0")}`);
const holds = (loss: Loss, key: string) => loss.start_key <= key && (loss.end_key === "" || key < loss.end_key);

async function started(seed: number, stores: number, replicas: number): Promise<SimulatedCluster> {
  const setting = await startSimulated({ seed, stores, pdConfig: "[schedule]\nleader-schedule-limit = 0" });
  await setting.cluster.sim.complete(setting.driver.http("stores/limit", { rate: 6000 }));
  await replicate(setting, replicas);
  return setting;
}

/** Lets the placement driver give each region this many voters on live stores and no other peers, then halts it. */
async function replicate(setting: SimulatedCluster, replicas: number): Promise<void> {
  const { cluster, driver } = setting;
  await setting.configure({ "max-replicas": replicas, "halt-scheduling": "false", "region-schedule-limit": 0 });
  const live = cluster.machines.map(({ storeId }) => storeId);
  await cluster.until(
    "all regions are replicated",
    () =>
      cluster
        .cover()
        ?.every(
          ({ peer: { region } }) =>
            region.peers.length === replicas &&
            region.peers.every(({ role, storeId }) => role === "voter" && live.includes(storeId)) &&
            driver.pd.cluster.regionByKey(region.startKey)?.meta.id === region.id &&
            driver.pd.cluster.region(region.id)?.meta.epoch.version === region.version,
        ) === true,
  );
  await setting.configure({ "halt-scheduling": "true" });
}

/** Stores that are only cut off keep running, and are heard again when the network heals. */
function fail({ cluster, driver }: SimulatedCluster, victims: readonly Machine[], how: "crash" | "cut"): number[] {
  const ids = victims.map(({ storeId }) => storeId);
  for (const victim of victims) cluster.machines.splice(cluster.machines.indexOf(victim), 1);
  for (const victim of victims) {
    driver.cutOff.add(victim.name);
    if (how === "crash") cluster.crash(victim);
    else for (const { storeId } of cluster.machines) cluster.messages.cut(storeId, victim.storeId);
  }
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

async function check(setting: SimulatedCluster, manifest: readonly Loss[], before: ReadonlySet<string>) {
  const { cluster } = setting;
  cluster.isOver = true;
  cluster.messages.faults = { loss: 0, duplication: 0, delayMsMax: 2 };
  cluster.messages.heal();
  await cluster.sim.pass(5_000);
  await replicate(setting, Math.min(3, cluster.machines.length));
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

test.each(seeds({ fixed: 12, fresh: 4 }))("recovery after a storm, seed %i", async (seed) => {
  const setting = await started(seed, 6, seed % 3 === 0 ? 5 : 3);
  const { cluster, driver } = setting;
  const { random, sim, machines, messages } = cluster;
  messages.faults = { loss: 0.02, duplication: 0.02, delayMsMax: random.pick([3, 30]) };
  for (const id of [0, 1]) cluster.client(id, keys.length);
  const member = random.pick([0, 0.1, 0.6]);
  await setting.configure({ "halt-scheduling": "false", "region-schedule-limit": 4 });
  if (random.chance(0.5)) await sim.complete(driver.http("schedulers", { name: "shuffle-region-scheduler" }));
  for (let round = random.between(40, 120); round > 0; round--) {
    await setting.disturb({ split: 0.3, merge: 0.5, transfer: 0.05, member });
    if (random.chance(0.05)) messages.cut(random.pick(machines).storeId, random.pick(machines).storeId);
    await sim.pass(random.below(80));
  }
  messages.heal();
  const spared = random.pick(machines);
  const others = machines.filter((machine) => machine !== spared);
  const victims = [...new Set(Array.from({ length: random.between(2, 7) }, () => random.pick(others)))];
  const failed = fail(setting, victims, random.pick(["crash", "cut"]));
  await sim.pass(3_000);
  const before = await versionsOn(cluster);

  let crashes = 4;
  const manifest = await setting.recover(failed, async () => {
    if (!random.chance(0.1) || crashes-- <= 0) return;
    if (random.chance(0.5)) return sim.complete(driver.start());
    const survivor = random.pick(machines);
    cluster.crash(survivor);
    await cluster.boot(survivor);
  });
  await check(setting, manifest, before);
});

/** Two regions on three stores, led by the first one. The third store will survive. */
async function twoRegions() {
  const setting = await started(1, 3, 3);
  const { cluster } = setting;
  const [first, , last] = cluster.up;
  const id = first?.store.regions()[0]?.id ?? 0;
  const [left] = await cluster.sim.complete(first?.store.split(id, [rowOf("k050")]) ?? Promise.resolve([]));
  if (first === undefined || last === undefined || left === undefined) throw new Error("the cluster did not start");
  await cluster.sim.pass(500);
  await cluster.sim.complete(Promise.all(keys.map((key) => cluster.put(0, key, "before", cluster.random))));
  await cluster.sim.pass(100);
  const peers = left.peers.toSorted((a, b) => a.storeId - b.storeId);
  return { ...setting, id, left: { ...left, peers }, leader: first.store, survivor: last.store };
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
  const { cluster, survivor } = setting;
  const before = await versionsOn(cluster);
  const logLength = () => [...survivor.peers.values()].reduce((sum, { raft }) => sum + raft.lastIndex, 0);
  const wanted = logLength() + entries;
  const { inbox } = survivor.layers;
  const deliver = inbox.deliver.bind(inbox);
  inbox.deliver = (envelope) => void (logLength() < wanted && deliver(envelope));
  setting.leader.layers.pd.regionHeartbeat = () => true; // the placement driver does not learn the outcome either
  cluster.quietly(changes[name]?.(setting) ?? Promise.resolve());
  await cluster.until("the entry has arrived", () => logLength() >= wanted);
  expect([...survivor.peers.values()].some(({ raft }) => raft.committed < raft.lastIndex)).toBe(true);
  const failed = fail(setting, cluster.machines.slice(0, 2), "crash");
  const manifest = await setting.recover(failed);
  expect(new Set(manifest.map(({ outcome }) => outcome))).toEqual(new Set(["may lose writes"]));
  await check(setting, [], before);
});

test("removed stores that kept a quorum among themselves cannot overwrite a survivor, even after its restart", async () => {
  const setting = await twoRegions();
  const { cluster, id, leader } = setting;
  const failed = fail(setting, cluster.machines.slice(0, 2), "cut");
  const pair = leader.peers.get(id);
  await setting.recover(failed);
  // They reach a term that the survivor would have to follow.
  pair?.raft.step({ kind: "heartbeatAnswer", from: 0, to: pair.id, term: 100, context: 0 });
  if (pair !== undefined) leader.layers.sleep.wake(pair);
  for (const machine of cluster.machines) {
    cluster.crash(machine);
    await cluster.boot(machine);
  }
  await check(setting, [], await versionsOn(cluster));
  expect(pair?.raft.term).toBeGreaterThan(100);
  expect(cluster.leader(id)?.peer.raft.term).toBeLessThan(100);
});

test("a peer whose removal the survivor missed is removed again", async () => {
  const setting = await twoRegions();
  const { cluster, leader, survivor, left } = setting;
  const before = await versionsOn(cluster);
  for (const { storeId } of cluster.machines) cluster.messages.cut(survivor.storeId, storeId);
  const second = left.peers.slice(1, 2).map(({ id, storeId }) => ({ kind: "remove" as const, peerId: id, storeId }));
  await cluster.sim.complete(leader.changePeers(left.id, second));
  await cluster.until("its replica is destroyed", () => cluster.peersOf(left.id).length === 2);
  const failed = fail(setting, cluster.machines.slice(0, 1), "crash");
  cluster.messages.heal();
  expect(await setting.recover(failed)).toMatchObject([{ region_id: left.id, store_id: survivor.storeId }]);
  await check(setting, [], before);
});

test("the placement driver forgets splits that only the failed stores had", async () => {
  const setting = await twoRegions();
  const { cluster, driver, leader, survivor, id } = setting;
  const before = await versionsOn(cluster);
  for (const { storeId } of cluster.machines) cluster.messages.cut(survivor.storeId, storeId);
  await cluster.sim.complete(leader.split(id, [rowOf("k060"), rowOf("k070")]));
  await cluster.until("the new regions have reported", () => driver.pd.cluster.regionCount === 4);
  const manifest = await setting.recover(fail(setting, cluster.machines.slice(0, 2), "crash"));
  expect(manifest).toMatchObject([{ missing_entries: null }, { region_id: id, missing_entries: expect.toSatisfy((count) => count > 0) }]);
  await check(setting, [], before);
  expect(driver.pd.cluster.regionCount).toBe(2);
});

test("a survivor on a copy of its folder makes no quorum beside a failed store, and serves after the recovery", async () => {
  const setting = await twoRegions();
  const { cluster } = setting;
  const before = await versionsOn(cluster);
  const copied = cluster.machines[2] as Machine;
  cluster.crash(copied, "kill");
  const failed = fail(setting, cluster.machines.slice(0, 1), "crash");
  await cluster.boot(Object.assign(copied, { isCopy: true }));
  await cluster.sim.pass(10_000);
  expect(cluster.cover()).toBeNull();
  const manifest = await setting.recover(failed);
  expect(manifest.map(({ outcome }) => outcome)).toEqual(["may lose writes", "may lose writes"]);
  await check(setting, [], before);
  expect(copied.isCopy).toBe(false);
});
