/**
 * What DR Auto-Sync costs and how fast it reacts. Two stores and the clients are in the east, two stores in the west, with a round
 * trip of 2 ms between them. The usual rules let all three voters lead. Leaders that stay in the east are the worst case for the
 * comparison, because a plain majority then never waits for the link.
 */
import { join } from "node:path";
import {
  type BenchCase,
  type BenchContext,
  type Benchmark,
  type Contender,
  configure,
  enableDrAutoSync,
  type RegionCluster,
  startRegionCluster,
  twoCentresTopology,
  untilDrState,
  westStores,
  whyNoNamespaces,
  whyNoSlowLink,
} from "@skein/cli";
import { createKvClient } from "@skein/kvclient";
import { median } from "../packages/cli/src/bench/core/summary.ts";
import { buildLoad, loadKey, runLoad } from "./support/kvload.ts";
import { once } from "./support/once.ts";
import { runTxnLoad, txnKey } from "./support/txn-load.ts";

const roundTripMs = 2;
const closedPort = 9;
const timeoutS = 10;
const regionCount = 10_000;
const splitsAtOnce = 100;
const load = { clients: 64, valueBytes: 256, keys: 10_000 };
const states = ["sync", "majority"] as const;

type Centres = Awaited<ReturnType<typeof startCentres>>;
type Leaders = "in the east" | "on all voters";
type Load = (endpoints: readonly string[]) => Promise<{ readonly perSecond: number; readonly p99us: number }>;

interface ListedRegion {
  readonly id: number;
  readonly peers: readonly { readonly store_id: number; readonly role_name: string }[];
  readonly leader?: { readonly store_id: number };
}

export const benchmark: Benchmark = {
  name: "dr",
  describe: "Writes in sync compared with plain majorities, the pause when the DR centre is lost, and the return to sync.",
  async prepare(context) {
    const { world, scale, signal } = context;
    const noLink = (await whyNoNamespaces(world)) ?? (await whyNoSlowLink(world));
    const noGo = noLink ?? (await buildLoad(world));
    const centres = noLink === null ? await startCentres(context) : null;
    const contender = (name: string, missing: string | null, run: (started: Centres) => Promise<Record<string, number>>): Contender => ({
      name,
      isOurs: name !== "majority",
      ...(missing === null ? {} : { missing }),
      run: async () => (centres === null ? {} : await run(centres)),
    });
    const spread = once(async () => centres !== null && (await spreadLeaders(context, centres)));
    const beside = (work: string, leaders: Leaders, missing: string | null, run: Load): BenchCase => {
      // Both contenders use the same processes. Whichever ran first would otherwise pay for compiling the code of both.
      const warmUp = once(async () => {
        if (centres === null) return;
        if (leaders === "on all voters") await spread();
        for (const state of states) {
          await switchTo(context, centres.cluster, state);
          await run(centres.cluster.pdEndpoints);
        }
      });
      return {
        name: `${work}, 64 clients, leaders ${leaders}`,
        metrics: [
          { name: "requests", unit: "/s", better: "higher" },
          { name: "p99", unit: "ms", better: "lower" },
          { name: "round trip", unit: "ms", better: "lower" },
        ],
        contenders: states.map((state) =>
          contender(state, missing, async ({ cluster }) => {
            await warmUp();
            await switchTo(context, cluster, state);
            const [{ perSecond, p99us }, roundTrip] = await Promise.all([run(cluster.pdEndpoints), timeLink(context, cluster, seconds)]);
            return { requests: perSecond, p99: p99us / 1000, "round trip": roundTrip };
          }),
        ),
        goals: { majority: { must: 0.9, aim: 1 } },
        limits: { p99: { must: 1.3, aim: 1, times: "majority" } },
      };
    };
    const seconds = 5 * scale;
    const transactions = { ...load, seconds, warmUpSeconds: 1, keysOfTxn: 1, isPessimistic: false };
    const writes = (leaders: Leaders) => [
      beside("puts", leaders, noGo, (endpoints) => runLoad(world, { ...load, seconds, endpoints, kind: "tikv", op: "put" }, signal)),
      beside("transactions", leaders, noLink, (endpoints) => runTxnLoad(world, { ...transactions, endpoints }, signal, async () => {})),
    ];
    return {
      facts: { "round trip, ms": roundTripMs, "wait-store-timeout, s": timeoutS, regions: Math.round(regionCount * scale), ...load },
      cases: [
        ...writes("in the east"),
        {
          name: "pause of writes when the DR centre is lost",
          runsMax: 3,
          metrics: [{ name: "beyond the timeout", unit: "s", better: "lower" }],
          contenders: [contender("skein", noLink, (started) => pause(context, started))],
          limits: { "beyond the timeout": { must: 2, aim: 1 } },
        },
        ...writes("on all voters"),
        {
          name: "sync_recover to sync, nothing to copy",
          runsMax: 3,
          metrics: [{ name: "recovery", unit: "s", better: "lower" }],
          contenders: [contender("skein", noLink, (started) => recovery(context, started))],
          limits: { recovery: { must: 30, aim: 10 } },
        },
      ],
      [Symbol.asyncDispose]: async () => await centres?.[Symbol.asyncDispose](),
    };
  },
};

async function startCentres({ world, folder: parent, signal }: BenchContext) {
  await using stack = new AsyncDisposableStack();
  const folder = join(parent, "centres");
  await world.disk.makeFolder(folder);
  const pdConfig = "[schedule]\nleader-schedule-limit = 0\nregion-schedule-limit = 0\nhot-region-schedule-limit = 0\n";
  const cluster = stack.use(
    await startRegionCluster(world, folder, { topology: twoCentresTopology(1), network: "namespaces", pdConfig, signal }),
  );
  await cluster.untilReady(signal);
  const link = stack.use(await cluster.network.slowLink({ roundTripMs, folder }));
  await cluster.network.partition(westStores);
  await enableDrAutoSync(cluster, `${timeoutS}s`, "follower");
  const client = stack.use(createKvClient(world, { endpoints: cluster.pdEndpoints }));
  const { stores } = await untilDrState(world, cluster, "sync", signal);
  const isEast = (storeId?: number) => stores.some(({ id, centre }) => id === storeId && centre === "primary");
  for (let tries = 0; ; tries++) {
    const region = await client.pd.getRegion(new Uint8Array());
    const roles = region?.meta.peers.map(({ storeId, role }) => `${isEast(storeId) ? "east" : "west"} ${role}`).sort();
    if (roles?.join() === "east voter,east voter,west learner,west voter" && isEast(region?.leader?.storeId)) break;
    if (tries === 600) throw new Error(`the replicas did not move within two minutes: ${roles?.join()}`);
    await world.clock.sleep(200, signal);
  }
  const owned = stack.move();
  return { cluster, link, client, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

/** Each voter leads a third of the keys of each workload. */
async function spreadLeaders({ world, signal }: BenchContext, { cluster, client }: Centres): Promise<void> {
  await enableDrAutoSync(cluster, `${timeoutS}s`);
  const thirds = [0, 1, 2].map((third) => Math.floor((load.keys * third) / 3));
  await client.split(thirds.map(txnKey));
  await client.split(thirds.map(loadKey), { isRaw: true });
  for (let tries = 0; ; tries++) {
    const { regions } = (await cluster.ask("/pd/api/v1/regions/key?key=", signal)) as { readonly regions: readonly ListedRegion[] };
    const moves = regions.flatMap(({ id, peers, leader }, at) => {
      const voters = peers.filter(({ role_name }) => role_name === "Voter").map(({ store_id }) => store_id);
      const wanted = voters.sort((a, b) => a - b)[at % 3];
      return leader?.store_id === wanted ? [] : [{ name: "transfer-leader", region_id: id, to_store_id: wanted }];
    });
    if (regions.length === 1 + 2 * thirds.length && moves.length === 0) return;
    if (tries === 300) throw new Error(`the leaders did not move within a minute: ${JSON.stringify(regions)}`);
    for (const move of moves) await cluster.post("/pd/api/v1/operators", move);
    await world.clock.sleep(200, signal);
  }
}

async function switchTo({ world, signal }: BenchContext, cluster: RegionCluster, state: "sync" | "majority"): Promise<void> {
  await configure(cluster, "config/replication-mode", { "replication-mode": state === "sync" ? "dr-auto-sync" : "majority" });
  await untilDrState(world, cluster, state, signal);
}

/** The median time that a host in the west takes to refuse a connection: what the link really delays under this load. */
async function timeLink({ world, signal }: BenchContext, cluster: RegionCluster, seconds: number): Promise<number> {
  const { clock, network } = world;
  const host = cluster.stores.find(({ name }) => name === westStores[0])?.address.split(":")[0] ?? "";
  const timesMs: number[] = [];
  for (const endMs = clock.monotonicMs() + seconds * 1000; clock.monotonicMs() < endMs; await clock.sleep(100, signal)) {
    const startedMs = clock.monotonicMs();
    await network.connect({ host, port: closedPort }).catch(() => timesMs.push(clock.monotonicMs() - startedMs));
  }
  return median(timesMs);
}

/** From the cut until a put that was sent right after it is acknowledged. */
async function pause(context: BenchContext, { cluster, link, client }: Centres): Promise<Record<string, number>> {
  const { clock } = context.world;
  const put = () => client.raw({ repeatLostWrites: true }).put(Buffer.from("pause"), Buffer.from("1"));
  await switchTo(context, cluster, "sync");
  await put();
  const startedMs = clock.monotonicMs();
  await link.cut();
  await put();
  const seconds = (clock.monotonicMs() - startedMs) / 1000;
  await link.restore();
  return { "beyond the timeout": seconds - timeoutS };
}

/** After an outage of the link without writes, from the start of `sync_recover` to that of `sync`. */
async function recovery(context: BenchContext, { cluster, link, client }: Centres): Promise<Record<string, number>> {
  const { world, scale, signal } = context;
  await switchTo(context, cluster, "sync");
  const wanted = Math.round(regionCount * scale);
  const { count } = (await cluster.ask("/pd/api/v1/stats/region", signal)) as { readonly count: number };
  for (let from = count; from < wanted; from += splitsAtOnce) {
    signal.throwIfAborted();
    const keys = Array.from({ length: Math.min(splitsAtOnce, wanted - from) }, (_, at) => `z${String(from + at).padStart(8, "0")}`);
    await client.split(keys.map((key) => Buffer.from(key)));
  }
  await link.cut();
  await untilDrState(world, cluster, "async", signal);
  await link.restore();
  const began = await untilDrState(world, cluster, "sync_recover", signal);
  const ended = await untilDrState(world, cluster, "sync", signal);
  return { recovery: (Date.parse(ended.since) - Date.parse(began.since)) / 1000 };
}
