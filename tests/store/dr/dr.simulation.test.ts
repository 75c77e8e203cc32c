/** Whenever time passes here, both centres are checked against the state that the placement driver reports. */

import { isLong, seeds } from "@skein/sim";
import { expect, test } from "vitest";
import { containsKey } from "../../../packages/store/src/raftstore/core/region.ts";
import { type Machine, rowOf } from "../../../packages/store/src/raftstore/testing/cluster.ts";
import { type CentresOptions, contentOf, type SimulatedCentres, startCentres, timeoutMs, valueBytes } from "./simulated-centres.ts";
import { recoveryRoute } from "./simulated-cluster.ts";

/** The long run multiplies this by 20, in each of two tests. */
const freshSeeds = isLong ? 50 : 8;
const regionChanges = { split: 0.02, merge: 0.03, transfer: 0.1, member: 0.05 };

async function storm({ cluster, driver, machinesIn, pass, cutLink, repair }: SimulatedCentres): Promise<void> {
  const { random } = cluster;
  const crash = (machines: readonly Machine[]) => {
    for (const machine of machines) if (machine.store !== null) cluster.crash(machine);
  };
  const faults: readonly (() => unknown)[] = [
    () => cutLink(),
    () => cutLink({ reachesPd: true }),
    () => cutLink({ stray: random.pick(machinesIn("east")) }),
    () => crash(machinesIn(random.chance(0.7) ? "west" : "east")),
    () => crash([random.pick(cluster.machines)]),
    () => driver.cutOff.add(random.pick(cluster.machines).name),
    () => cluster.sim.complete(driver.start()),
  ];
  cluster.messages.faults = { loss: random.pick([0, 0.02]), duplication: 0.01, delayMsMax: random.pick([2, 30]) };
  for (let round = 0; round < 6; round++) {
    if (random.chance(0.7)) await repair();
    if (random.chance(0.65)) await random.pick(faults)();
    await pass(random.between(300, 2 * timeoutMs), regionChanges);
  }
}

test.each(seeds({ fixed: 4, fresh: freshSeeds }))(
  "D1, D2, D3: the state is true throughout a storm, and returns to sync, seed %i",
  async (seed) => {
    const centres = await startCentres({ seed, isLarge: seed % 4 === 0 });
    await storm(centres);
    await centres.repair();
    await centres.until("sync");
    const before = centres.chains.acknowledged;
    await centres.cluster.until("writes continue", () => centres.chains.acknowledged > before + 5);
    await centres.until("sync");
  },
);

test.each(seeds({ fixed: 4, fresh: freshSeeds }))(
  "the west recovers what the state promised when the east is lost, seed %i",
  async (seed) => {
    const centres = await startCentres({ seed, isLarge: seed % 4 === 0 });
    const { cluster, chains, machinesIn } = centres;
    await storm(centres);
    const { state, acid_consistent } = await centres.status();
    void chains.stop();
    // The west loses power too, so only what it made durable counts.
    for (const machine of cluster.machines) if (machine.store !== null) cluster.crash(machine);
    await centres.repair(machinesIn("west"));
    await centres.recover(machinesIn("east").map(({ storeId }) => storeId));
    await cluster.until("the west leads all regions", () => cluster.cover() !== null);
    const leaders = cluster.cover() ?? [];
    const has = (key: string) =>
      leaders.some(({ store, peer }) => containsKey(peer.region, rowOf(key)) && store.engine.get("default", rowOf(key)) !== null);
    if (state === "sync" || state === "async_wait") expect(chains.missing(has)).toEqual([]);
    if (acid_consistent) expect(chains.gaps(has)).toEqual([]);
    await centres.until("sync_recover");
  },
);

async function loseOneWestStore(options: CentresOptions): Promise<void> {
  const centres = await startCentres(options);
  const { cluster, driver, machinesIn, pass, until } = centres;
  const [lost, kept] = machinesIn("west") as [Machine, Machine];
  await centres.configure({ "replica-schedule-limit": 0, "region-schedule-limit": 0 });
  // Without learners, each west store has some of the regions.
  for (const [at, { store, peer }] of (cluster.cover() ?? []).entries()) {
    const [stays, goes] = (at === 0 ? [lost, kept] : [kept, lost]).map(({ storeId }) =>
      peer.region.peers.find((each) => each.storeId === storeId),
    );
    if (stays === undefined || goes === undefined) throw new Error("a region lacks a replica in the west");
    if (stays.role === "learner")
      await cluster.sim.complete(store.changePeers(peer.regionId, [{ kind: "addVoter", peerId: stays.id, storeId: stays.storeId }]));
    await cluster.sim.complete(store.changePeers(peer.regionId, [{ kind: "remove", peerId: goes.id, storeId: goes.storeId }]));
  }
  driver.cutOff.add(lost.name);
  for (const { storeId } of cluster.machines) cluster.messages.cut(storeId, lost.storeId);
  await until("async");
  await pass(3000);
}

test("D3: async freezes the whole DR centre, and the checks notice when stores ignore their orders", async () => {
  await loseOneWestStore({ seed: 1 });
  await expect(loseOneWestStore({ seed: 1, mutate: (order) => ({ ...order, paused_stores: [] }) })).rejects.toThrow(
    "in async the west lacks",
  );
  const mutate: CentresOptions["mutate"] = (order) => (order.phase === "sync" ? { ...order, phase: "async" } : order);
  await expect(loseOneWestStore({ seed: 1, mutate })).rejects.toThrow("in sync the west lacks");
});

test("D3: a store that missed the end of async cannot commit without the DR centre", async () => {
  const centres = await startCentres({ seed: 2 });
  const { driver, machinesIn, cutLink, pass, until, repair, status } = centres;
  const [, outdated] = machinesIn("east") as [Machine, Machine];
  cutLink();
  await until("async");
  await pass(1000);
  await repair();
  driver.cutOff.add(outdated.name);
  await until("sync");
  expect((await status()).stores.filter(({ paused }) => paused)).toMatchObject([{ id: outdated.storeId }]);
  await pass(3000, { transfer: 1 });
  await repair();
  await pass(2000);
  expect((await status()).stores.filter(({ paused }) => paused)).toEqual([]);
});

test("D4: a west leader that is paused without knowing it adds no write to the frozen copy", async () => {
  const centres = await startCentres({ seed: 1 });
  const { cluster, driver, chains, machinesIn, pass, until } = centres;
  const west = machinesIn("west");
  await centres.configure({ "leader-schedule-limit": 0 });
  const isWest = ({ storeId }: { readonly storeId: number }) => west.some((machine) => machine.storeId === storeId);
  const [first] = cluster.cover() ?? [];
  first?.store.transferLeader(first.peer.regionId, first.peer.region.peers.find((each) => each.role === "voter" && isWest(each))?.id ?? 0);
  await cluster.until("the west leads a region", () => cluster.cover()?.some(({ store }) => isWest(store)) === true);
  for (const { name } of west) driver.cutOff.add(name);
  // Writes do not depend on the placement driver.
  await pass(1500);
  const before = chains.acknowledged;
  await pass(1000);
  expect(chains.acknowledged).toBeGreaterThan(before + 9);
  await until("async");
  void centres.put("k000/late");
  await pass(1000);
  expect(contentOf(west)?.("k000/late")).toBe(false);
});

test("D4: nor does one with a majority in the west, before or after it learns of the pause", async () => {
  const centres = await startCentres({ seed: 1 });
  const { cluster, machinesIn, cutLink, pass, until } = centres;
  const west = machinesIn("west");
  const isWest = ({ storeId }: { readonly storeId: number }) => west.some((machine) => machine.storeId === storeId);
  await centres.configure({ "halt-scheduling": "true" });
  const { store, peer } = cluster.cover()?.[0] ?? expect.unreachable();
  const { regionId, region } = peer;
  const learner = region.peers.find(({ role }) => role === "learner") ?? expect.unreachable();
  const follower = region.peers.find((each) => !isWest(each) && each.id !== peer.id) ?? expect.unreachable();
  await cluster.sim.complete(store.changePeers(regionId, [{ kind: "addVoter", peerId: learner.id, storeId: learner.storeId }]));
  await cluster.sim.complete(store.changePeers(regionId, [{ kind: "addLearner", peerId: follower.id, storeId: follower.storeId }]));
  store.transferLeader(regionId, learner.id);
  await cluster.until("the west leads the region", () => cluster.leader(regionId)?.peer.id === learner.id);
  const leader = cluster.leader(regionId) ?? expect.unreachable();
  cutLink();
  await until("async");
  void centres.put("k000/late");
  await pass(1000);
  expect(leader.peer.queued.length).toBeGreaterThan(0);
  expect(contentOf(west)?.("k000/late")).toBe(false);

  // Delivered by hand: a placement driver that hears from the store again would end the pause.
  const { centres: known } = leader.store.layers;
  known.follow(machinesIn("east")[0]?.store?.layers.centres.order ?? expect.unreachable(), learner.storeId, 0);
  expect(known.isPaused(learner.storeId)).toBe(true);
  leader.store.layers.turn.markDirty(leader.peer);
  await pass(1000);
  expect(contentOf(west)?.("k000/late")).toBe(false);
});

test("D1, D3: the DR voter can be removed neither in sync nor in async", async () => {
  const centres = await startCentres({ seed: 1 });
  const west = centres.machinesIn("west").map(({ storeId }) => storeId);
  const [first] = centres.cluster.cover() ?? [];
  const voters = first?.peer.region.peers.filter(({ storeId, role }) => role === "voter" && west.includes(storeId)) ?? [];
  const removal = voters.map(({ id, storeId }) => ({ kind: "remove" as const, peerId: id, storeId }));
  await expect(first?.store.changePeers(first.peer.regionId, removal)).rejects.toThrow("needs a voter in each data centre");
  centres.cutLink();
  await centres.until("async");
  await centres.pass(1000);
  const leader = centres.cluster.leader(first?.peer.regionId ?? 0);
  await expect(leader?.store.changePeers(leader.peer.regionId, removal)).rejects.toThrow("keeps the replicas of the DR centre");
});

test("the recovery point counts what the west lacks, across log compaction and changes of leader", async () => {
  const centres = await startCentres({ seed: 3 });
  const { cluster, chains, machinesIn, cutLink, pass, until, repair, status } = centres;
  cutLink();
  expect(await until("async")).toBeLessThan(timeoutMs + 1000);
  await pass(10_000, { transfer: 0.1 });
  await cluster.sim.complete(chains.stop());
  await pass(2000);
  const missing = chains.missing(contentOf(machinesIn("west")) ?? (() => true)).length;
  const { recovery_point: point, regions } = await status();
  expect(missing).toBeGreaterThan(100);
  // Writes of one turn share an entry, and a write in flight at the cut may have arrived without its acknowledgement.
  expect(Math.abs(point.entries - missing)).toBeLessThanOrEqual(3);
  expect(point.bytes / missing).toSatisfy((bytes: number) => bytes > valueBytes && bytes < valueBytes + 50);
  expect(point.seconds).toSatisfy((seconds: number) => seconds > 10 && seconds < 14);
  expect(point).toMatchObject({ partial: false, regions_behind: 3, entries: regions.reduce((sum, { entries }) => sum + entries, 0) });
  await repair();
  await until("sync");
});

test("the recovery point is not exact while the DR centre has no voters", async () => {
  const { cluster, chains, configure, pass, status } = await startCentres({ seed: 1 });
  await cluster.sim.complete(chains.stop());
  await configure({ "replication-mode.dr-auto-sync.dr": "wset" });
  await pass(3000);
  expect((await status()).recovery_point).toMatchObject({ entries: 0, regions_unmeasured: 0, partial: true });
});

test("writes resume when only the link between the stores is cut", async () => {
  const centres = await startCentres({ seed: 1 });
  centres.cutLink({ reachesPd: true });
  await centres.until("sync_recover");
  const before = centres.chains.acknowledged;
  await centres.pass(3000);
  expect(centres.chains.acknowledged).toBeGreaterThan(before + 10);
  expect((await centres.status()).state).toBe("sync_recover");
});

test("a restart of the placement driver does not restart wait-store-timeout", async () => {
  const centres = await startCentres({ seed: 1 });
  const { cluster, driver, cutLink, pass, until } = centres;
  await centres.configure({ "replication-mode.dr-auto-sync.wait-store-timeout": "20s" });
  cutLink();
  await pass(15_000);
  await cluster.sim.complete(driver.start());
  expect(await until("async")).toSatisfy((ms: number) => ms > 4000 && ms < 6000);
});

test("D2: sleeping regions confirm a state without waking", async () => {
  const centres = await startCentres({ seed: 1 });
  const { cluster, chains, pass, until } = centres;
  const setMode = (mode: string) => centres.configure({ "replication-mode.replication-mode": mode });
  const isAsleep = () => cluster.up.every(({ store }) => store.awakeCount === 0);
  await cluster.sim.complete(chains.stop());
  await setMode("majority");
  await pass(1000);
  await cluster.until("all regions sleep", isAsleep);
  await setMode("dr-auto-sync");
  await until("sync");
  expect(isAsleep()).toBe(true);
});

test("the recovery point outlives the east and the placement driver, and ends up in the manifest", async () => {
  const { cluster, driver, chains, machinesIn, cutLink, pass, until, repair, status, recover } = await startCentres({ seed: 3 });
  cutLink();
  await until("async");
  await pass(5000);
  await cluster.sim.complete(chains.stop());
  await pass(2000);
  const {
    recovery_point: { entries, bytes },
    regions,
  } = await status();
  expect(regions).toHaveLength(3);
  for (const machine of machinesIn("east")) {
    cluster.crash(machine);
    await cluster.sim.pass(6000);
  }
  await repair(machinesIn("west"));
  await cluster.sim.complete(driver.start());
  await cluster.sim.pass(80_000);
  const after = await status();
  expect(after).toMatchObject({ acid_consistent: true, recovery_point: { entries, bytes, measured_at: expect.any(String) } });
  expect(after.failures[0]).toEqual({ of: "centre east", writes: "stop (no majority)", may_lose_data: true });
  const manifest = await recover(machinesIn("east").map(({ storeId }) => storeId));
  for (const region of regions)
    expect(manifest.find(({ region_id }) => region_id === region.id)).toHaveProperty("dr_lag", {
      entries: region.entries,
      bytes: region.bytes,
      measured_at: after.recovery_point.measured_at,
    });
  expect(await driver.http(`${recoveryRoute}/status`)).toMatchObject({ dr_recovery_point: { entries, bytes } });
});

test("in async, a region that needs a DR voter gets it even if a new placement driver has never heard of the region", async () => {
  const { cluster, driver, chains, configure, cutLink, repair, until, status, put } = await startCentres({ seed: 1 });
  await cluster.sim.complete(chains.stop());
  await configure({ "halt-scheduling": "true", "replication-mode.dr-auto-sync.wait-recover-timeout": "1h" });
  // With two voters in each centre the east has no majority, although the rules say that it has.
  const [first] = cluster.cover() ?? [];
  const learner = first?.peer.region.peers.find(({ role }) => role === "learner");
  if (first === undefined || learner === undefined) throw new Error("the first region has no learner");
  await cluster.sim.complete(
    first.store.changePeers(first.peer.regionId, [{ kind: "addVoter", peerId: learner.id, storeId: learner.storeId }]),
  );
  cutLink();
  await until("async");
  const restartAll = async () => {
    for (const machine of cluster.machines) cluster.crash(machine);
    await cluster.sim.complete(driver.start());
    await repair();
  };
  await restartAll();
  await cluster.sim.pass(60_000);
  expect(await status()).toMatchObject({ state: "async", acid_consistent: true });
  await cluster.sim.pass(30_000);
  expect(await cluster.sim.complete(put("k000/first"))).toBe(true);
  expect(await status()).toMatchObject({ state: "async", acid_consistent: false });

  // The next one does not pause the west while it waits for reports.
  await restartAll();
  await cluster.sim.pass(20_000);
  expect(await cluster.sim.complete(put("k000/second"))).toBe(true);
});
