/**
 * Unsafe recovery of 10 000 regions after three of six stores are killed, all processes with their defaults. Every region loses two of its
 * three replicas, which is the most work. The time runs from the request until the recovery has finished and a write to each survivor
 * has succeeded. Memory is the growth of the placement driver's resident set.
 */
import { join } from "node:path";
import { type BenchContext, type Benchmark, planTopology, type RegionCluster, startRegionCluster } from "@skein/cli";
import { createKvClient, type KvClient } from "@skein/kvclient";
import { cpuSecondsOf, memoryOf } from "@skein/servers";

const regionCount = 10_000;
const splitsAtOnce = 100;
const waitMsMax = 300_000;
const api = "/pd/api/v1";
const recovery = `${api}/admin/unsafe/remove-failed-stores`;
/** Thirds of the key space and their stores. Stores 4, 5 and 6 fail. */
const thirds = [
  { start: "", end: "62", prefix: "a", hosts: ["1", "4", "5"] },
  { start: "62", end: "63", prefix: "b", hosts: ["2", "5", "6"] },
  { start: "63", end: "", prefix: "c", hosts: ["3", "4", "6"] },
];

export const benchmark: Benchmark = {
  name: "unsafe-recovery",
  describe: "Time and placement driver memory to recover 10 000 regions after three of six stores are lost.",
  prepare: async ({ scale }) => ({
    facts: { stores: 6, "failed stores": 3, regions: Math.round(regionCount * scale) },
    cases: [
      {
        name: "every region loses its quorum",
        runsMax: 3,
        metrics: [
          { name: "time", unit: "s", better: "lower" },
          { name: "cpu", unit: "s", better: "lower" },
          { name: "added rss", unit: "MiB", better: "lower" },
        ],
        contenders: [{ name: "skein", isOurs: true, run }],
        limits: { time: { must: 30, aim: 10 }, "added rss": { must: 20 } },
      },
    ],
    [Symbol.asyncDispose]: async () => {},
  }),
};

async function run(context: BenchContext): Promise<Record<string, number>> {
  const { world, signal } = context;
  const folder = join(context.folder, "cluster");
  await world.disk.remove(folder, { recursive: true });
  await world.disk.makeFolder(folder);
  const topology = planTopology({ pds: 1, stores: 6, labels: [1, 2, 3, 4, 5, 6].map((n) => `store-${n}=host=${n}`) });
  await using cluster = await startRegionCluster(world, folder, {
    topology,
    network: "loopback",
    pdConfig: '[pd-server]\nkey-type = "raw"\n',
  });
  await cluster.untilReady(signal);
  await using client = createKvClient(world, { endpoints: cluster.pdEndpoints });
  await placeThirds(context, cluster, client);
  await splitThirds(context, cluster, client);

  const victims = cluster.stores.slice(3);
  const stores = (await client.pd.getStores())
    .filter((store) => victims.some(({ address }) => address === store.address))
    .map(({ id }) => id);
  await Promise.all(victims.map((victim) => victim.kill("SIGKILL")));
  await until(
    context,
    "the killed stores are disconnected",
    async () => JSON.stringify(await cluster.ask(`${api}/stores`)).match(/Disconnected/g)?.length === 3,
  );

  const pids = [...cluster.pds, ...cluster.stores.slice(0, 3)].map(({ pid }) => pid);
  const rss = async () => (await memoryOf(world, pids[0] ?? 0)).nowMib;
  const before = { rss: await rss(), cpu: await cpuSecondsOf(world, pids), ms: world.clock.monotonicMs() };
  let peak = before.rss;
  await post(cluster, recovery, { stores });
  await until(context, "the recovery has finished", async () => {
    const status = (await cluster.ask(`${recovery}/status`)) as { state: string; error: string } | null;
    peak = Math.max(peak, await rss());
    if (status?.state === "failed") throw new Error(`the recovery failed: ${status.error}`);
    return status?.state === "finished";
  });
  await Promise.all(thirds.map(({ prefix }) => client.raw().put(Buffer.from(prefix), Buffer.from("recovered"))));
  const time = (world.clock.monotonicMs() - before.ms) / 1000;
  const cpu = (await cpuSecondsOf(world, pids)) - before.cpu;
  for (const stage of ((await cluster.ask(`${recovery}/show`)) ?? []) as { time: string; info: string }[])
    context.say(`${stage.time} ${stage.info}`);
  return { time, cpu, "added rss": peak - before.rss };
}

/** Moving three regions and splitting them is much quicker than moving thousands. */
async function placeThirds(context: BenchContext, cluster: RegionCluster, client: KvClient): Promise<void> {
  await client.split([Buffer.from("b"), Buffer.from("c")], { isRaw: true });
  const rules = thirds.map(({ start, end, prefix, hosts }) => ({
    group_id: "pd",
    id: prefix,
    start_key: start,
    end_key: end,
    role: "voter",
    count: 3,
    label_constraints: [{ key: "host", op: "in", values: hosts }],
  }));
  await post(cluster, `${api}/config/placement-rule`, [{ group_id: "pd", rules }]);
  const hostOf = new Map((await client.pd.getStores()).map(({ id, labels }) => [id, labels[0]?.value ?? ""]));
  for (const { prefix, hosts } of thirds)
    await until(context, "the regions follow their rules", async () => {
      const peers = (await client.pd.getRegion(Buffer.from(prefix)))?.meta.peers ?? [];
      return peers.length === 3 && peers.every(({ storeId, role }) => role === "voter" && hosts.includes(hostOf.get(storeId) ?? ""));
    });
}

async function splitThirds(context: BenchContext, cluster: RegionCluster, client: KvClient): Promise<void> {
  const each = Math.ceil((regionCount * context.scale) / thirds.length);
  for (const { prefix } of thirds)
    for (let from = 1; from < each; from += splitsAtOnce) {
      context.signal.throwIfAborted();
      const keyOf = (_: unknown, at: number) => Buffer.from(`${prefix}${String(from + at).padStart(8, "0")}`);
      await client.split(Array.from({ length: Math.min(splitsAtOnce, each - from) }, keyOf), { isRaw: true });
    }
  await until(context, "all regions have reported", async () => {
    const regions = (await cluster.ask(`${api}/regions/count`)) as { count: number } | null;
    return regions?.count === each * thirds.length;
  });
}

async function post(cluster: RegionCluster, path: string, body: unknown): Promise<void> {
  const { status, text } = await cluster.post(path, body);
  if (status !== 200) throw new Error(`${path}: ${status} ${text}`);
}

async function until({ world, signal }: BenchContext, what: string, holds: () => Promise<boolean>): Promise<void> {
  const endMs = world.clock.monotonicMs() + waitMsMax;
  while (!(await holds())) {
    if (world.clock.monotonicMs() > endMs) throw new Error(`timed out waiting until ${what}`);
    await world.clock.sleep(50, signal);
  }
}
