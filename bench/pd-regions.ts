/**
 * Regions that send heartbeats to a placement driver in a process of its own: 10 stores with a stream each, 3 replicas, keys of 56 bytes.
 * The first round makes the regions known; later ones change the leader of 6 %, the epoch of 4 %, the size of 15 % and the flow of 35 %.
 * They are encoded before the clock starts: stores do that on machines of their own, here it would take half of what there is. Then what
 * the process holds, and how long it takes until it answers again after it was killed. The limits come from what upstream PD achieved on a
 * machine of this kind, with client and server on the same two cores.
 */
import type { BenchCase, BenchContext, Benchmark } from "@skein/cli";
import { pdpb } from "@skein/kvproto";
import { createPdClient } from "@skein/kvproto/client";
import { createRpcClient, duplex, type RpcClient, rawBytes, service } from "@skein/rpc";
import { type PlacementDriver, startPlacementDriver } from "./support/placement-driver.ts";

const stores = 10;
const replicas = 3;
const keyBytes = 56;
const roundsMore = 3;
const mib = 1024 * 1024;
const received = 'pd_scheduler_region_heartbeat{status="ok"}';
const refused = 'pd_scheduler_region_heartbeat{status="err"}';

export const benchmark: Benchmark = {
  name: "pd-regions",
  describe:
    "Region heartbeats, memory and restart of a placement driver with 100 000 and a million regions, compared with upstream PD's recorded figures.",
  async prepare(context) {
    return {
      facts: {
        stores,
        replicas,
        "bytes per key": keyBytes,
        "PD, 100 000 regions": "44 600/s new, 51 100 – 62 200/s later, 920 MB, restart 4.5 s",
      },
      cases: [caseOf(100_000, 250), caseOf(1_000_000, 1200)],
      [Symbol.asyncDispose]: async () => context.signal.throwIfAborted(),
    };
  },
};

function caseOf(regionCount: number, rssMaxMib: number): BenchCase {
  return {
    name: `${regionCount / 1000} thousand regions`,
    runsMax: 3,
    metrics: [
      { name: "later rounds", unit: "/s", better: "higher" },
      { name: "first round", unit: "/s", better: "higher" },
      { name: "rss", unit: "MiB", better: "lower" },
      { name: "restart", unit: "ms", better: "lower" },
    ],
    contenders: [{ name: "skein", isOurs: true, run: (context) => run(context, Math.round(regionCount * context.scale)) }],
    limits: {
      "later rounds": { must: 30_000, aim: 60_000 },
      "first round": { must: 30_000, aim: 45_000 },
      ...(regionCount === 100_000 ? { restart: { must: 4500, aim: 1000 } } : {}),
      rss: { must: rssMaxMib },
    },
  };
}

async function run(context: BenchContext, regionCount: number): Promise<Record<string, number>> {
  const folder = `${context.folder}/${regionCount}`;
  // Each run starts empty, or its heartbeats would be stale next to those of the previous run.
  await context.world.disk.remove(folder, { recursive: true });
  await context.world.disk.makeFolder(folder);
  const own = { ...context, folder };
  await using driver = await startPlacementDriver(own);
  const clusterId = await bootstrap(own, driver);
  const heartbeats = (round: number) => sendRound(own, driver, clusterId, regionCount, round);
  context.say(`${regionCount} regions: the first round`);
  const first = await heartbeats(0);
  let later = 0;
  for (let round = 1; round <= roundsMore; round++) later += (await heartbeats(round)) / roundsMore;
  const rss = (await driver.metric("process_resident_memory_bytes")) / mib;
  // Buffered regions are flushed within a second.
  await context.world.clock.sleep(2000, context.signal);
  const restart = await driver.restart();
  const known = await driver.metric('pd_cluster_status{type="region_count",namespace="global"}');
  if (known !== regionCount) throw new Error(`${known} of ${regionCount} regions are known after the restart`);
  return { "later rounds": later, "first round": first, rss, restart };
}

async function bootstrap({ world }: BenchContext, driver: PlacementDriver): Promise<bigint> {
  using client = createPdClient(world, { endpoints: [driver.url] });
  const store = (id: number) => ({
    id,
    address: `127.0.0.1:${30_000 + id}`,
    peerAddress: "",
    statusAddress: "",
    state: "up" as const,
    nodeState: "serving" as const,
    labels: [],
    version: "8.5.0",
    gitHash: "",
    deployPath: "",
    startTimestampS: Math.floor(world.clock.nowMs() / 1000),
    lastHeartbeatMs: 0,
    isPhysicallyDestroyed: false,
  });
  const none = new Uint8Array(0);
  await client.bootstrap(store(1), {
    id: 2,
    startKey: none,
    endKey: none,
    epoch: { confVer: 1, version: 1 },
    peers: [{ id: 3, storeId: 1, role: "voter", isWitness: false }],
  });
  for (let id = 1; id <= stores; id++) {
    await client.putStore(store(id));
    await client.storeHeartbeat({ stats: { store_id: id, capacity: 1 << 30, available: 1 << 29 } });
  }
  // Only heartbeats are measured, so nothing may move.
  const answer = await fetch(`${driver.url}/pd/api/v1/config`, { method: "POST", body: '{"halt-scheduling":"true"}' });
  if (!answer.ok) throw new Error(await answer.text());
  return await client.clusterId();
}

/** Heartbeats a second, from the first one that is sent to the last one that was taken. */
async function sendRound(
  { world, signal }: BenchContext,
  driver: PlacementDriver,
  clusterId: bigint,
  regionCount: number,
  round: number,
): Promise<number> {
  const before = await driver.metric(received);
  using client = createRpcClient(world, driver.url);
  const encoded = Array.from({ length: stores }, (_, store) => {
    const messages: Uint8Array[] = [];
    for (let index = store; index < regionCount; index += stores) messages.push(heartbeat(clusterId, regionCount, round, index));
    return messages;
  });
  const startedMs = world.clock.monotonicMs();
  await Promise.all(encoded.map((messages) => sendStore(client, messages)));
  while ((await driver.metric(received)) - before < regionCount) {
    const errors = await driver.metric(refused);
    if (errors > 0) throw new Error(`${errors} heartbeats were refused`);
    await world.clock.sleep(20, signal);
  }
  return (regionCount / (world.clock.monotonicMs() - startedMs)) * 1000;
}

const encodedPd = service(pdpb.pd.name, { RegionHeartbeat: duplex(rawBytes, rawBytes) });

/** Sends the heartbeats of one store's leaders as fast as they are accepted. */
async function sendStore(client: RpcClient, messages: readonly Uint8Array[]): Promise<void> {
  const state = { drained: Promise.withResolvers<void>() };
  const over = Promise.withResolvers<void>();
  const stream = client.open(encodedPd.methods.RegionHeartbeat, {
    message: () => {},
    drained: () => {
      state.drained.resolve();
      state.drained = Promise.withResolvers<void>();
    },
    over: (error) => (error === null ? over.resolve() : over.reject(error)),
  });
  for (const message of messages) {
    if (stream.send(message)) continue;
    await Promise.race([state.drained.promise, over.promise]);
  }
  stream.end();
  await over.promise;
}

const none = new Uint8Array(0);

function keyOf(index: number): Uint8Array {
  const key = new Uint8Array(keyBytes).fill(0x78);
  key.set(new TextEncoder().encode(String(index).padStart(12, "0")));
  return key;
}

function heartbeat(clusterId: bigint, regionCount: number, round: number, index: number): Uint8Array {
  const ids = Array.from({ length: replicas }, (_, at) => ({
    id: 10_000_000 + index * replicas + at,
    store_id: ((index + at * 3) % stores) + 1,
  }));
  const changes = (percent: number) => round > 0 && (index * 7919 + round * 104_729) % 100 < percent;
  // Regions whose epoch has changed keep the new one.
  const moved = index % 25 < round ? (index % 25) + 1 : 0;
  return pdpb.RegionHeartbeatRequest.encode({
    header: { cluster_id: clusterId },
    region: {
      id: 1000 + index,
      start_key: index === 0 ? none : keyOf(index),
      end_key: index === regionCount - 1 ? none : keyOf(index + 1),
      region_epoch: { conf_ver: 5 + moved, version: 10 },
      peers: ids,
    },
    leader: ids[changes(6) ? 1 : 0] ?? null,
    term: 6 + round,
    approximate_size: (20 + (changes(15) ? round : 0)) * mib,
    approximate_keys: 200_000,
    bytes_written: 10_000 + (changes(35) ? round : 0),
    keys_written: 100,
    bytes_read: 5000,
    keys_read: 50,
    interval: { start_timestamp: 1_700_000_000 + round * 60, end_timestamp: 1_700_000_060 + round * 60 },
  });
}
