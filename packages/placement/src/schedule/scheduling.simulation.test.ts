/** The real scheduling loop over model stores: whatever happens to stores, the cluster comes to rest in a good state and stays there. */
import { createLogger } from "@skein/base";
import { Simulation, seeds } from "@skein/sim";
import { afterEach, describe, expect, test } from "vitest";
import { leaderScore, regionScore } from "./core/store-facts.ts";
import { type ModelCluster, startModel } from "./testing/model-cluster.ts";

const score = { version: "v2", highSpaceRatio: 0.7, lowSpaceRatio: 0.8 };
const key = (index: number) => `k${String(index).padStart(5, "0")}`;
const unlimited = Object.fromEntries(Array.from({ length: 12 }, (_, index) => [String(index + 1), { addPeer: 6000, removePeer: 6000 }]));

let model: ModelCluster | null = null;
afterEach(() => model?.stop());

function fill(cluster: ModelCluster, count: number, stores: readonly number[], size: number): void {
  for (let index = 0; index < count; index++)
    cluster.addRegion(index === 0 ? "" : key(index), index === count - 1 ? "" : key(index + 1), stores, size);
}

/** Everything has the peers it should have, on stores that live and stay. */
function isWhole(cluster: ModelCluster): boolean {
  return [...cluster.regions.values()].every(
    ({ meta, pending }) =>
      pending.size === 0 &&
      meta.peers.filter((peer) => peer.role === "voter").length === 3 &&
      meta.peers.length === 3 &&
      meta.peers.every((peer) => cluster.storeView(peer.storeId).meta.state === "up"),
  );
}

const isIdle = (cluster: ModelCluster) => cluster.scheduling.state?.controller.list().length === 0;

async function rest(sim: Simulation, cluster: ModelCluster, timeMaxMs = 3_600_000): Promise<void> {
  // Idle for a while: schedulers look every five seconds at least.
  let since = -1;
  await sim.run({
    timeMaxMs,
    until: () => {
      if (!isIdle(cluster) || !isWhole(cluster)) since = -1;
      else if (since < 0) since = sim.clock.nowMs;
      return since >= 0 && sim.clock.nowMs - since > 20_000;
    },
  });
}

describe("stores join, die and leave", () => {
  test("a new replica has a higher id than those that its region had, also when the region is younger than the last replica", async () => {
    const sim = new Simulation({ seed: 1 });
    model = await startModel(sim, { schedule: { storeLimit: unlimited } });
    for (const id of [1, 2, 3]) model.addStore(id);
    // Ids for some replicas are taken, of which the first region needs one.
    for (const start of ["", key(1)]) {
      const regionId = model.addRegion(start, start === "" ? key(1) : "", [1, 2], 96);
      await rest(sim, model);
      const peers = model.regions.get(regionId)?.meta.peers ?? [];
      expect(peers.find(({ storeId }) => storeId === 3)?.id).toBeGreaterThan(regionId + 2);
    }
  });

  test("an operator that runs out of time is logged, and its learner votes only once it has caught up", async () => {
    const lines: string[] = [];
    const log = createLogger({ level: "info", format: "text", sink: { write: (line) => lines.push(line) }, nowMs: () => 0 });
    const sim = new Simulation({ seed: 1, log });
    model = await startModel(sim, { snapshotMs: 600_000 });
    for (const id of [1, 2, 3]) model.addStore(id);
    const regionId = model.addRegion("", "", [1, 2], 96);
    await sim.pass(15 * 60_000);
    const said = lines.filter((line) => line.includes("an operator"));
    expect(said).toHaveLength(1);
    expect(said[0]).toMatch(/\[WARN\].*did not finish.*add peer: store \[3\].*reason=timeout.*add learner peer \d+ on store 3/);
    expect(said[0]).toContain(`[region=${regionId}]`);
    expect(model.regions.get(regionId)?.meta.peers.map(({ role }) => role)).toEqual(["voter", "voter", "learner"]);
    await rest(sim, model);
  });

  test.each(seeds({ fixed: 3, fresh: 1 }))("leaders and regions are balanced when stores join, and stay so, seed %i", async (seed) => {
    const sim = new Simulation({ seed });
    model = await startModel(sim, { schedule: { storeLimit: unlimited } });
    for (const id of [1, 2, 3]) model.addStore(id);
    fill(model, 60, [1, 2, 3], 96);
    await sim.pass(30_000);
    for (const id of [4, 5, 6]) model.addStore(id);
    await rest(sim, model);
    const stores = [1, 2, 3, 4, 5, 6].map((id) => model?.storeView(id)).filter((store) => store !== undefined);
    const leaders = stores.map((store) => leaderScore(store, "count"));
    const regions = stores.map((store) => regionScore(store, score));
    // Two stores are even when they differ by twice what is tolerated: 5 leaders, a region's size.
    expect(Math.max(...leaders) - Math.min(...leaders)).toBeLessThanOrEqual(10);
    expect(Math.max(...regions) - Math.min(...regions)).toBeLessThanOrEqual(2 * 96 * 1.2);
    // 90 of 180 peers belong elsewhere; balance may cost few more moves than that.
    expect(model.done.moves).toBeLessThanOrEqual(100);
    const before = { ...model.done };
    await sim.pass(600_000);
    expect(model.done).toEqual(before);
  });

  test.each(seeds({ fixed: 3, fresh: 1 }))("a store that is removed is emptied and becomes a tombstone, seed %i", async (seed) => {
    const sim = new Simulation({ seed });
    model = await startModel(sim, { schedule: { storeLimit: unlimited } });
    for (const id of [1, 2, 3, 4, 5]) model.addStore(id);
    fill(model, 40, [1, 2, 3], 50);
    await rest(sim, model);
    model.removeStore(2);
    const drained = () => model?.storeView(2).meta.state === "tombstone";
    await sim.run({ until: drained, timeMaxMs: 1_800_000 });
    await rest(sim, model);
    expect(model.storeView(2).regionCount).toBe(0);
    for (const { meta } of model.regions.values()) expect(meta.peers.map((peer) => peer.storeId)).not.toContain(2);
  });

  test.each(seeds({ fixed: 3, fresh: 1 }))(
    "a store that died is replaced after max-store-down-time, and comes back to no harm, seed %i",
    async (seed) => {
      const sim = new Simulation({ seed });
      model = await startModel(sim, { schedule: { storeLimit: unlimited, maxStoreDownTimeMs: 900_000 } });
      for (const id of [1, 2, 3, 4, 5]) model.addStore(id);
      fill(model, 30, [1, 2, 3], 50);
      await rest(sim, model);
      model.kill(1);
      await sim.pass(890_000);
      const lead = [...model.regions.values()].map(
        ({ meta, leaderPeerId }) => meta.peers.find((peer) => peer.id === leaderPeerId)?.storeId,
      );
      expect(lead).not.toContain(1);
      await sim.run({ until: () => model?.storeView(1).regionCount === 0, timeMaxMs: 1_800_000 });
      await rest(sim, model);
      model.revive(1);
      await rest(sim, model);
      expect(model.storeView(1).regionCount).toBeGreaterThan(10);
    },
  );

  test.each(seeds({ fixed: 10, fresh: 1 }))("any course of events ends whole and at rest, seed %i", async (seed) => {
    const sim = new Simulation({ seed });
    const random = sim.random.fork("events");
    model = await startModel(sim, { schedule: { storeLimit: unlimited, maxStoreDownTimeMs: 660_000 } });
    const cluster = model;
    let storeCount = random.between(4, 6);
    for (let id = 1; id <= storeCount; id++) cluster.addStore(id);
    fill(cluster, random.between(10, 40), [1, 2, 3], random.between(1, 90));
    let down = 0;
    for (let event = 0; event < 12; event++) {
      await sim.pass(random.between(1000, 120_000));
      const up = Array.from({ length: storeCount }, (_, index) => index + 1).filter(
        (id) => cluster.cluster.store(id)?.meta.state === "up" && id !== down,
      );
      const draw = random.below(5);
      if (draw === 0 && storeCount < 9) cluster.addStore(++storeCount);
      else if (draw === 1 && down === 0 && up.length > 4) cluster.kill((down = random.pick(up)));
      else if (draw === 2 && down !== 0) {
        cluster.revive(down);
        down = 0;
      } else if (draw === 3 && up.length > 4) cluster.removeStore(random.pick(up));
      else for (const id of [...cluster.regions.keys()].slice(0, 5)) cluster.setSize(id, random.between(1, 200));
    }
    if (down !== 0) cluster.revive(down);
    await rest(sim, cluster);
    const moves = cluster.done.moves;
    await sim.pass(900_000);
    expect(cluster.done.moves - moves).toBeLessThanOrEqual(2);
    expect(isWhole(cluster)).toBe(true);
  });
});

test("store limits hold: peers arrive no faster than configured", async () => {
  const sim = new Simulation({ seed: 1 });
  model = await startModel(sim);
  for (const id of [1, 2, 3]) model.addStore(id);
  fill(model, 200, [1, 2, 3], 96);
  await sim.pass(10_000);
  model.addStore(4);
  const startMs = sim.clock.nowMs;
  await sim.pass(600_000);
  const minutes = (sim.clock.nowMs - startMs) / 60_000;
  // 15 a minute, and one that a full bucket holds.
  expect(model.done.moves).toBeGreaterThan(minutes * 10);
  expect(model.done.moves).toBeLessThanOrEqual(minutes * 15 + 1);
});

test("small neighbours merge once the interval is over, and not what is hot or on other stores' sides", async () => {
  const sim = new Simulation({ seed: 3 });
  model = await startModel(sim, { schedule: { storeLimit: unlimited, splitMergeIntervalMs: 60_000 } });
  for (const id of [1, 2, 3]) model.addStore(id);
  fill(model, 16, [1, 2, 3], 1);
  await sim.pass(50_000);
  expect(model.done.merges).toBe(0);
  await sim.run({ until: () => model?.regions.size === 1, timeMaxMs: 600_000 });
  expect(model.done.merges).toBe(15);
});

test.each(seeds({ fixed: 3, fresh: 1 }))("only small regions are merged away while leaders change, seed %i", async (seed) => {
  const sim = new Simulation({ seed });
  const random = sim.random.fork("events");
  const cluster = await startModel(sim, { schedule: { storeLimit: unlimited, splitMergeIntervalMs: 10_000 } });
  model = cluster;
  const stores = [1, 2, 3];
  for (const id of stores) cluster.addStore(id);
  fill(cluster, 24, stores, 96);
  const ids = [...cluster.regions.keys()];
  const big = ids.filter(() => random.chance(0.7));
  // All the small ones together stay under max-merge-region-size.
  for (const id of ids) cluster.setSize(id, big.includes(id) ? random.between(60, 120) : random.between(1, 2));
  const passKeepingSizes = async (ms: number) => {
    for (let left = ms; left > 0; left -= 500) {
      await sim.pass(Math.min(left, 500));
      const forgotten = big.filter((id) => (cluster.cluster.region(id)?.approximateSize ?? 0) < 60);
      expect(forgotten, "a new leader that has not measured yet leaves the known size").toEqual([]);
    }
  };
  // Leaders change by election when a store dies, and by transfer when it is back.
  for (let restart = 0; restart < 4; restart++) {
    await passKeepingSizes(random.between(10_000, 60_000));
    const id = random.pick(stores);
    cluster.kill(id);
    await passKeepingSizes(random.between(5000, 30_000));
    cluster.revive(id);
  }
  await rest(sim, cluster);
  expect([...cluster.regions.keys()], "the regions that are left are the big ones").toEqual(big);
});

test("unmeasured regions are balanced by count", async () => {
  const sim = new Simulation({ seed: 2 });
  model = await startModel(sim, { schedule: { storeLimit: unlimited, mergeScheduleLimit: 0 } });
  for (const id of [1, 2, 3]) model.addStore(id);
  fill(model, 12, [1, 2, 3], 0);
  await sim.pass(10_000);
  model.addStore(4);
  await rest(sim, model);
  const counts = [1, 2, 3, 4].map((id) => model?.storeView(id).regionCount ?? 0);
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(2);
});

test("nothing moves while scheduling is halted", async () => {
  const sim = new Simulation({ seed: 4 });
  model = await startModel(sim, { schedule: { storeLimit: unlimited, haltScheduling: true } });
  for (const id of [1, 2, 3, 4]) model.addStore(id);
  fill(model, 40, [1, 2, 3], 96);
  model.removeStore(2);
  await sim.pass(300_000);
  expect(model.done).toEqual({ moves: 0, transfers: 0, splits: 0, merges: 0 });
  model.configure({ schedule: { haltScheduling: false } });
  await sim.run({ until: () => model?.storeView(2).meta.state === "tombstone", timeMaxMs: 1_800_000 });
});

test("hot writes are spread by moving leaders and peers", async () => {
  const sim = new Simulation({ seed: 5 });
  model = await startModel(sim, { schedule: { storeLimit: unlimited }, heartbeatMs: 10_000 });
  for (const id of [1, 2, 3, 4, 5, 6]) model.addStore(id);
  const ids: number[] = [];
  for (let index = 0; index < 12; index++)
    ids.push(model.addRegion(index === 0 ? "" : key(index), index === 11 ? "" : key(index + 1), [1, 2, 3], 20, 1));
  for (const id of ids) model.setWrites(id, 60 * 1024 * 1024);
  await sim.pass(1_200_000);
  const leads = [1, 2, 3, 4, 5, 6].map((id) => model?.storeView(id).leaderCount ?? 0);
  const peers = [1, 2, 3, 4, 5, 6].map((id) => model?.storeView(id).regionCount ?? 0);
  expect(Math.max(...leads)).toBeLessThanOrEqual(5);
  expect(Math.max(...peers)).toBeLessThanOrEqual(9);
});

describe("disks with less than 50 GiB free", () => {
  const gib = 1024 ** 3;
  const counts = (cluster: ModelCluster, ids: readonly number[]) => ids.map((id) => cluster.storeView(id).regionCount);

  test.each(["v2", "v1"])("stores that share a busy disk are balanced by size, and stay so, formula %s", async (version) => {
    const sim = new Simulation({ seed: 1 });
    const cluster = await startModel(sim, { schedule: { storeLimit: unlimited, regionScoreFormulaVersion: version } });
    model = cluster;
    const ids = [1, 2, 3, 4];
    const random = sim.random.fork("other writers");
    const pass = async (seconds: number) => {
      for (let second = 0; second < seconds; second += 5) {
        for (const id of ids) cluster.setStats(id, { available: 45 * gib + random.below(500) * 1024 ** 2 });
        await sim.pass(5000);
      }
    };
    for (const id of ids) cluster.addStore(id, [], 200);
    fill(cluster, 20, [1, 2, 3], 1);
    await pass(300);
    expect(Math.max(...counts(cluster, ids)) - Math.min(...counts(cluster, ids))).toBeLessThanOrEqual(2);
    const { moves } = cluster.done;
    await pass(300);
    expect(cluster.done.moves).toBe(moves);
  });

  test.each([
    { disks: [40, 40, 40, 40], least: [28, 28, 28, 28] },
    { disks: [20, 40, 40, 40], least: [0, 40, 40, 40] },
    { disks: [37, 40, 40, 40], least: [1, 30, 30, 30] },
  ])("disks of $disks GiB are filled by their free space, and then nothing moves", async ({ disks, least }) => {
    const sim = new Simulation({ seed: 1 });
    model = await startModel(sim, { schedule: { storeLimit: unlimited } });
    for (const [index, capacityGib] of disks.entries()) model.addStore(index + 1, [], capacityGib);
    fill(model, 40, [1, 2, 3], 96);
    await rest(sim, model, 900_000);
    for (const [index, count] of counts(model, [1, 2, 3, 4]).entries()) expect(count).toBeGreaterThanOrEqual(least[index] as number);
    const { moves } = model.done;
    await sim.pass(300_000);
    expect(model.done.moves).toBe(moves);
  });
});
