import type { World } from "@skein/base";
import { describe, expect, test } from "vitest";
import { RegionError } from "../../region-kv.ts";
import type { Region } from "../core/region.ts";
import { rowOf, StoreCluster, storm } from "../testing/cluster.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

async function started(
  seed: number,
  config: Partial<ConstructorParameters<typeof StoreCluster>[0]> = {},
  replicas = 3,
): Promise<StoreCluster> {
  const cluster = new StoreCluster({ seed, stores: 3, ...config });
  await cluster.start(replicas);
  return cluster;
}

const first = (cluster: StoreCluster): number => (cluster.pd.firstRegion as Region).id;

async function put(cluster: StoreCluster, key: string, value: string): Promise<void> {
  let isDone = false;
  const before = cluster.acknowledged;
  await cluster.until(`${key} is put`, () => {
    void cluster.put(0, key, value, cluster.random).then(() => {
      isDone = cluster.acknowledged > before;
    });
    return isDone;
  });
}

describe("data ownership", () => {
  test("a store refuses another cluster's data, and data without a name", async () => {
    const cluster = await started(1);
    const machine = cluster.machines[0] as (typeof cluster.machines)[number];
    cluster.crash(machine, "kill");
    const other = new StoreCluster({ seed: 2, stores: 1 });
    const foreign = other.machines[0] as typeof machine;
    Object.assign(foreign, { platter: machine.platter });
    Object.assign(other, { pd: new (cluster.pd.constructor as new (id: bigint) => typeof cluster.pd)(99n) });
    await expect(other.boot(foreign)).rejects.toMatchObject({ code: 72103 });
    const bare = new StoreCluster({ seed: 3, stores: 1 });
    const nameless = bare.machines[0] as typeof machine;
    await nameless.platter.open().write([{ kind: "put", family: "write", key: bytes("k"), value: bytes("v") }], { sync: true });
    await expect(bare.boot(nameless)).rejects.toMatchObject({ code: 72105 });
  });

  test("stores that start at once make one first region; one that died while creating it resumes or abandons it", async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const cluster = new StoreCluster({ seed, stores: 3 });
      const boots = cluster.machines.map((machine) => cluster.bootSoon(machine));
      if (seed % 2 === 0) {
        for (let i = cluster.random.below(30); i > 0; i--) await Promise.resolve();
        cluster.crash(cluster.machines[0] as (typeof cluster.machines)[number]);
        void cluster.bootSoon(cluster.machines[0] as (typeof cluster.machines)[number]);
      }
      for (const boot of boots) boot.catch(() => {});
      await cluster.until("all are up and somebody leads", () => cluster.up.length === 3 && cluster.cover() !== null);
      expect(new Set(cluster.up.flatMap(({ store }) => store.regions().map(({ id }) => id))).size).toBe(1);
      expect(cluster.up.flatMap(({ store }) => store.regions())).toHaveLength(1);
    }
  });
});

describe("idle regions", () => {
  test("sleep, and wake for a request", async () => {
    const cluster = await started(4);
    const asleep = () => cluster.peersOf(first(cluster)).every(({ isAsleep }) => isAsleep);
    await cluster.until("all sleep", asleep);
    const sent = cluster.messages.sent;
    await cluster.sim.pass(60_000);
    expect(cluster.messages.sent).toBe(sent);
    expect(asleep()).toBe(true);
    await put(cluster, "k001", "a");
    expect(asleep()).toBe(false);
    await cluster.until("all sleep again", asleep);
  });

  test("elect a new leader when their leader's store is gone", async () => {
    const cluster = await started(5);
    await cluster.until("all sleep", () => cluster.peersOf(first(cluster)).every(({ isAsleep }) => isAsleep));
    const leader = cluster.leader(first(cluster));
    const machine = cluster.up.find(({ store }) => store === leader?.store)?.machine as (typeof cluster.machines)[number];
    cluster.crash(machine);
    await cluster.until("another one leads", () => cluster.leader(first(cluster)) !== null);
    await put(cluster, "k001", "a");
  });
});

describe("logs", () => {
  test("stay short: what everyone has is compacted, segments go, and a peer that was away gets a snapshot", async () => {
    const cluster = await started(6);
    const away = cluster.machines[2] as (typeof cluster.machines)[number];
    cluster.crash(away);
    for (let i = 0; i < 4; i++) cluster.client(i, 10);
    await cluster.sim.pass(20_000);
    cluster.throwFailures();
    const leader = cluster.leader(first(cluster));
    expect(leader?.peer.applied).toBeGreaterThan(200);
    cluster.isOver = true;
    await cluster.settle(10);
    await cluster.until("logs are short", () =>
      cluster.up.every(({ store }) => [...store.peers.values()].every((peer) => peer.applied - peer.truncated.index < 30)),
    );
    for (const { store } of cluster.up) expect(store.log.segmentCount).toBeLessThan(8);
  });

  test("that are over the limit are compacted although a peer is behind: it gets a snapshot", async () => {
    const cluster = await started(7, { options: { logGcCountMax: 50 } });
    const away = cluster.machines[2] as (typeof cluster.machines)[number];
    cluster.crash(away);
    for (let i = 0; i < 4; i++) cluster.client(i, 10);
    await cluster.sim.pass(20_000);
    cluster.isOver = true;
    await cluster.settle(10);
    expect(cluster.up.reduce((sum, { store }) => sum + store.stats.snapshotsInstalled, 0)).toBeGreaterThan(0);
  });
});

describe("a damaged log", () => {
  test("is rejected; with repair enabled, its replicas are discarded and replaced", async () => {
    const cluster = await started(8, { store: { segmentBytes: 1 << 17 } });
    for (let i = 0; i < 4; i++) cluster.client(i, 10);
    await cluster.sim.pass(5_000);
    const machine = cluster.machines[1] as (typeof cluster.machines)[number];
    const offset = Math.floor((machine.store?.log.stats.bytes ?? 0) / 2);
    cluster.crash(machine, "kill");
    const { disk } = cluster.sim.node(machine.name);
    disk.corrupt("/data/log/0000000001.rlog", offset);
    await expect(cluster.boot(machine)).rejects.toMatchObject({ code: 72101 });
    cluster.repair = true;
    await cluster.boot(machine);
    const region = first(cluster);
    await cluster.until("the replica is taken out", () => {
      const leader = cluster.leader(region);
      return leader !== null && !leader.peer.region.peers.some(({ storeId }) => storeId === machine.storeId);
    });
    await cluster.until(
      "the placement driver hears of it",
      () => cluster.pd.stores.get(machine.storeId)?.damagedRegionIds.includes(region) === true,
    );
    await cluster.until("a new one is there", () => {
      const leader = cluster.leader(region);
      if (leader === null) return false;
      const there = leader.peer.region.peers.some(({ storeId }) => storeId === machine.storeId);
      if (!there)
        cluster.quietly(leader.store.changePeers(region, [{ kind: "addVoter", peerId: cluster.pd.nextId(), storeId: machine.storeId }]));
      return there;
    });
    await cluster.settle(10);
  });
});

describe("replicas are compared", () => {
  test("one that differs ends its store with a coded error", async () => {
    const cluster = await started(9);
    await put(cluster, "k001", "a");
    const follower = cluster.up.find(({ store }) => store.peers.get(first(cluster))?.isLeader === false);
    await follower?.store.engine.write([{ kind: "put", family: "default", key: rowOf("k002"), value: bytes("odd") }]);
    const check = cluster.leader(first(cluster))?.store.checkConsistency(first(cluster));
    await expect(
      (async () => {
        cluster.quietly(check ?? Promise.resolve());
        await cluster.until("the check is through", () => false, 5_000);
      })(),
    ).rejects.toThrow("[code=72107");
  });
});

describe("errors returned to clients", () => {
  test("a leader whose store is gone is not named; the next one is", async () => {
    const cluster = await started(11);
    await put(cluster, "k001", "a");
    const leads = () => cluster.leader(first(cluster))?.store;
    const led = leads();
    const up = cluster.up.find(({ store }) => store === led);
    const followers = cluster.up.map(({ store }) => store).filter((store) => store !== led);
    if (led === undefined || up === undefined) throw new Error("no leader");
    const told = () => followers.map((store) => store.peers.get(first(cluster))?.notLeader().reason);
    const naming = (storeId: number) => ({ kind: "notLeader", leader: { storeId } });
    expect(told()).toMatchObject([naming(led.storeId), naming(led.storeId)]);
    cluster.crash(up.machine, "kill");
    expect(told()).toMatchObject([{ leader: null }, { leader: null }]);
    await cluster.until("another one leads", () => leads() !== undefined && leads() !== led);
    const next = leads()?.storeId ?? 0;
    await cluster.until("it is named", () => JSON.stringify(told()).includes(`"storeId":${next}`));
  });

  test("each kind of mismatched request is reported", async () => {
    const cluster = await started(10);
    await put(cluster, "k001", "a");
    const leader = cluster.leader(first(cluster));
    const follower = cluster.up.find(({ store }) => store.peers.get(first(cluster))?.isLeader === false)?.store;
    if (leader === null || follower === undefined) throw new Error("no leader");
    const { region } = leader.peer;
    const context = { regionId: region.id, confVer: region.confVer, version: region.version, peerId: 0, storeId: 0, replicaRead: false };
    const reason = async (work: Promise<unknown>) =>
      cluster.sim.complete(
        work.then(
          () => null,
          (error: unknown) => (error instanceof RegionError ? error.reason : error),
        ),
      );
    const write = [{ kind: "put", family: "default", key: bytes("k"), value: bytes("v") }] as const;
    const { term } = leader.peer.raft;
    expect(await reason(follower.snapshot(context))).toEqual({
      kind: "notLeader",
      regionId: region.id,
      leader: { id: leader.peer.id, storeId: leader.store.storeId },
    });
    // A client with a newer epoch gets the leader rather than the stale epoch, which some clients treat as an error.
    const ahead = { ...context, version: region.version + 1 };
    for (const work of [() => follower.snapshot(ahead), () => follower.write(ahead, term, write)])
      expect(await reason(work())).toMatchObject({ kind: "notLeader", leader: { id: leader.peer.id } });
    expect(await reason(leader.store.snapshot(ahead))).toMatchObject({ kind: "epochNotMatch" });
    expect(await reason(leader.store.snapshot({ ...context, regionId: 999 }))).toEqual({ kind: "regionNotFound", regionId: 999 });
    expect(await reason(leader.store.snapshot({ ...context, version: 7 }))).toMatchObject({
      kind: "epochNotMatch",
      current: [{ id: region.id }],
    });
    expect(await reason(leader.store.snapshot({ ...context, storeId: 99 }))).toMatchObject({ kind: "storeNotMatch", requestStoreId: 99 });
    expect(await reason(leader.store.snapshot({ ...context, peerId: 99 }))).toMatchObject({ kind: "mismatchPeerId", requestPeerId: 99 });
    expect(await reason(leader.store.write(context, term - 1, write))).toEqual({ kind: "staleCommand" });
    expect(await reason(leader.store.write({ ...context, version: 7 }, term, write))).toMatchObject({ kind: "epochNotMatch" });
    const huge = [{ kind: "put", family: "default", key: bytes("k"), value: new Uint8Array(9 << 20) }] as const;
    expect(await reason(leader.store.write(context, term, huge))).toMatchObject({ kind: "raftEntryTooLarge", regionId: region.id });
    expect(await reason(leader.store.split(region.id, [bytes("")]))).toMatchObject({ kind: "keyNotInRegion" });
    expect(
      await reason(leader.store.changePeers(region.id, [{ kind: "remove", peerId: leader.peer.id, storeId: leader.store.storeId }])),
    ).toEqual({
      kind: "staleCommand",
    });
    expect(await reason(follower.snapshot({ ...context, replicaRead: true }))).toBeNull();
  });

  test("an oversized region splits automatically, at keys that it contains", async () => {
    const cluster = await started(11, { options: { splitBytes: 400, maxBytes: 600, splitCheckDiffBytes: 100, splitCheckTicks: 5 } });
    for (let i = 0; i < 4; i++) cluster.client(i, 100);
    await cluster.until("there are regions", () => (cluster.cover()?.length ?? 0) >= 3);
    await cluster.settle(100);
  });
});

/** Counts the seeds that fail with a rule disabled. */
async function redRuns(run: (seed: number) => Promise<unknown>, seedsMax: number): Promise<string> {
  for (let seed = 1; seed <= seedsMax; seed++) {
    try {
      await run(seed);
    } catch (error) {
      return String(error);
    }
  }
  return "";
}

describe("disabling a rule makes the simulation fail", () => {
  const bad = { loss: 0.03, duplication: 0.03, delayMsMax: 15 };

  test("S1: the log is synced before any message is sent", async () => {
    const world = (plain: World): World => {
      const open: World["disk"]["open"] = async (path, options) => withoutSync(await plain.disk.open(path, options));
      return { ...plain, disk: bound(plain.disk, { open }) };
    };
    const text = await redRuns((seed) => storm({ seed, stores: 3, faults: bad, harm: { crash: 0.15 }, mutate: { world } }), 30);
    expect(text).toMatch(/code=72101|ends before the last applied entry|not linearizable/);
  });

  test("S2: the engine is synced before any of the log is discarded", async () => {
    const text = await redRuns(
      (seed) =>
        storm({
          seed,
          stores: 3,
          faults: bad,
          harm: { crash: 0.1 },
          store: { segmentBytes: 2048, segmentsMax: 2 },
          mutate: { engine: (engine) => bound(engine, { sync: () => Promise.resolve() }) },
        }),
      30,
    );
    expect(text).toMatch(/code=72101|ends before the last applied entry|not linearizable/);
  });

  /** A leader is cut off while clients read from it; another one is elected and takes a write. Says what the old one answers. */
  async function readAtOldLeader(seed: number, leaseMs: number): Promise<"stale" | "fresh" | "refused" | "no two leaders"> {
    const cluster = await started(seed, { options: { leaseMs, storeLeaseMs: 0, hibernate: false } });
    await put(cluster, "k001", "old");
    await cluster.sim.pass(cluster.random.below(2_000));
    const old = cluster.leader(first(cluster));
    if (old === null) return "no two leaders";
    for (const { storeId } of cluster.machines) if (storeId !== old.store.storeId) cluster.messages.cut(old.store.storeId, storeId);
    await cluster.until("another one leads", () => cluster.leader(first(cluster))?.store !== old.store);
    const next = cluster.leader(first(cluster));
    if (next === null || !old.peer.isLeader) return "no two leaders";
    const { region } = next.peer;
    const context = { regionId: region.id, confVer: region.confVer, version: region.version, peerId: 0, storeId: 0, replicaRead: false };
    const value = bytes("new");
    await cluster.sim.complete(
      next.store.write(context, next.peer.raft.term, [{ kind: "put", family: "default", key: bytes("k001"), value }]),
    );
    if (!old.peer.isLeader) return "no two leaders";
    const answer = old.store.snapshot(context).then(
      (snapshot) => new TextDecoder().decode(snapshot.reader.get("default", bytes("k001")) ?? new Uint8Array(0)),
      () => null,
    );
    const text = await cluster.sim.complete(answer);
    return text === null ? "refused" : text === "new" ? "fresh" : "stale";
  }

  test("R9: a lease ends before another one can lead", async () => {
    const outcomes = { within: new Map<string, number>(), beyond: new Map<string, number>() };
    const count = (map: Map<string, number>, what: string) => map.set(what, (map.get(what) ?? 0) + 1);
    for (let seed = 1; seed <= 30; seed++) {
      count(outcomes.within, await readAtOldLeader(seed, 900));
      count(outcomes.beyond, await readAtOldLeader(seed, 20_000));
    }
    expect(outcomes.within.get("stale")).toBeUndefined();
    expect(outcomes.within.get("refused")).toBeGreaterThan(0);
    expect(outcomes.beyond.get("stale")).toBeGreaterThan(0); // the rule taken out
  });
});

function withoutSync<T extends { sync(): Promise<void> }>(file: T): T {
  return bound(file, { sync: () => Promise.resolve() } as Partial<T>);
}

/** The same, with some methods replaced. */
function bound<T extends object>(target: T, replaced: Partial<T>): T {
  return new Proxy(target, {
    get: (_target, key) => {
      const member = replaced[key as keyof T] ?? target[key as keyof T];
      return typeof member === "function" ? (member.bind(target) as unknown) : member;
    },
  });
}
