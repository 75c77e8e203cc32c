/**
 * What DR Auto-Sync costs and how fast it reacts. Two stores and the clients are in the east, two stores in the west, with a round
 * trip of 2 ms between them. Leaders stay in the east, the worst case for the comparison: a plain majority never waits for the link.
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
import { buildLoad, runLoad } from "./support/kvload.ts";
import { runTxnLoad } from "./support/txn-load.ts";

const roundTripMs = 2;
const timeoutS = 10;
const regionCount = 10_000;
const splitsAtOnce = 100;
const load = { clients: 64, valueBytes: 256, keys: 10_000 };

type Centres = Awaited<ReturnType<typeof startCentres>>;
type Load = (endpoints: readonly string[]) => Promise<{ readonly perSecond: number; readonly p99us: number }>;

export const benchmark: Benchmark = {
  name: "dr",
  describe: "Writes in sync beside plain majorities, the pause when the DR centre is lost, and the return to sync.",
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
    const beside = (name: string, missing: string | null, run: Load): BenchCase => ({
      name,
      metrics: [
        { name: "requests", unit: "/s", better: "higher" },
        { name: "p99", unit: "ms", better: "lower" },
      ],
      contenders: (["sync", "majority"] as const).map((state) =>
        contender(state, missing, async ({ cluster }) => {
          await switchTo(context, cluster, state);
          const { perSecond, p99us } = await run(cluster.pdEndpoints);
          return { requests: perSecond, p99: p99us / 1000 };
        }),
      ),
      goals: { majority: { must: 0.9, aim: 1 } },
      limits: { p99: { must: 1.3, aim: 1, times: "majority" } },
    });
    const seconds = 5 * scale;
    const transactions = { ...load, seconds, warmUpSeconds: 1, keysOfTxn: 1, isPessimistic: false };
    return {
      facts: { "round trip, ms": roundTripMs, "wait-store-timeout, s": timeoutS, regions: Math.round(regionCount * scale), ...load },
      cases: [
        beside("puts, 64 clients", noGo, (endpoints) => runLoad(world, { ...load, seconds, endpoints, kind: "tikv", op: "put" }, signal)),
        beside("transactions, 64 clients", noLink, (endpoints) =>
          runTxnLoad(world, { ...transactions, endpoints }, signal, async () => {}),
        ),
        {
          name: "pause of writes when the DR centre is lost",
          runsMax: 3,
          metrics: [{ name: "beyond the timeout", unit: "s", better: "lower" }],
          contenders: [contender("skein", noLink, (started) => pause(context, started))],
          limits: { "beyond the timeout": { must: 2, aim: 1 } },
        },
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

async function switchTo({ world, signal }: BenchContext, cluster: RegionCluster, state: "sync" | "majority"): Promise<void> {
  await configure(cluster, "config/replication-mode", { "replication-mode": state === "sync" ? "dr-auto-sync" : "majority" });
  await untilDrState(world, cluster, state, signal);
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
