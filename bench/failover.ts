/**
 * How long a region is unavailable when the store that leads it fails: three tikv-servers with their defaults. From the failure on, a new
 * process of the standard Go client starts every 200 ms and puts one key; the time ends with the first that succeeds.
 */
import { join } from "node:path";
import { type BenchContext, type Benchmark, type NetworkKind, type RegionCluster, whyNoNamespaces } from "@skein/cli";
import { createKvClient } from "@skein/kvclient";
import { buildLoad, putOnce } from "./support/kvload.ts";
import { startRegionStore } from "./support/region-store.ts";

interface Failure {
  readonly network: NetworkKind;
  readonly cause: (cluster: RegionCluster, store: string) => Promise<void>;
}

const failures: Readonly<Record<string, Failure>> = {
  killed: { network: "loopback", cause: (cluster, store) => cluster.find(store).kill("SIGKILL") },
  frozen: { network: "loopback", cause: (cluster, store) => cluster.find(store).kill("SIGSTOP") },
  "cut off": { network: "namespaces", cause: (cluster, store) => cluster.network.partition([store]) },
};
const clientEveryMs = 200;
/** Clients that pile up would slow the servers down. */
const clientMsMax = 1_000;
const clientsMax = 200;
/** Stores may refuse votes during their first election timeout. */
const settleMs = 11_000;

export const benchmark: Benchmark = {
  name: "failover",
  describe: "Time until a new client can write again after the leading store of three was killed, frozen or cut off.",
  async prepare({ world }) {
    const noClient = await buildLoad(world);
    const noCut = noClient ?? (await whyNoNamespaces(world));
    const contender = (name: string, failure: Failure, config: string) => {
      const missing = failure.network === "loopback" ? noClient : noCut;
      return {
        name,
        isOurs: name === "skein",
        ...(missing === null ? {} : { missing }),
        run: (context: BenchContext) => measure(context, failure, config),
      };
    };
    return {
      facts: { stores: 3, replicas: 3 },
      cases: Object.entries(failures).map(([name, failure]) => ({
        name: `the leading store is ${name}`,
        runsMax: 3,
        metrics: [{ name: "unavailable", unit: "s", better: "lower" }],
        contenders: [
          contender("skein", failure, ""),
          contender("election timeout only", failure, '[raftstore]\nstore-liveness-lease = "0s"\n'),
        ],
        limits: { unavailable: { must: 5, aim: 3 } },
      })),
      [Symbol.asyncDispose]: async () => {},
    };
  },
};

async function measure(context: BenchContext, failure: Failure, config: string): Promise<Record<string, number>> {
  const { world, signal } = context;
  await world.disk.remove(join(context.folder, "failover"), { recursive: true });
  await using cluster = await startRegionStore(context, "failover", config, failure.network);
  await world.clock.sleep(settleMs, signal);
  await using client = createKvClient(world, { endpoints: cluster.pdEndpoints });
  const region = await client.pd.getRegion(new Uint8Array(0));
  const store = await client.pd.getStore(region?.leader?.storeId ?? 0);
  const leader = cluster.stores.find(({ address }) => address === store?.address);
  if (leader === undefined) throw new Error("the region has no leader");
  const failedMs = world.clock.monotonicMs();
  await failure.cause(cluster, leader.name);
  const servedMs = await firstPut(context, cluster.pdEndpoints);
  await leader.kill("SIGKILL");
  return { unavailable: (servedMs - failedMs) / 1000 };
}

/** The monotonic time of the first success. */
async function firstPut({ world, signal }: BenchContext, endpoints: readonly string[]): Promise<number> {
  const enough = new AbortController();
  const successes: number[] = [];
  const clients: Promise<unknown>[] = [];
  try {
    while (successes.length === 0 && clients.length < clientsMax) {
      const put = putOnce(world, endpoints, AbortSignal.any([enough.signal, AbortSignal.timeout(clientMsMax)]));
      clients.push(Promise.allSettled([put.then(() => successes.push(world.clock.monotonicMs()))]));
      await world.clock.sleep(clientEveryMs, signal);
    }
  } finally {
    enough.abort();
    await Promise.all(clients);
  }
  if (successes[0] === undefined) throw new Error(`no put succeeded within ${(clientsMax * clientEveryMs) / 1000} s`);
  return successes[0];
}
