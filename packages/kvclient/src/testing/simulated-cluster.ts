/** Stores and clients in one process without sockets, under a simulated clock: thousands of short lives of transactions in seconds. */
import type { World } from "@skein/base";
import type { tikvpb } from "@skein/kvproto";
import type { PdClient } from "@skein/kvproto/client";
import { RpcError } from "@skein/rpc";
import type { Simulation } from "@skein/sim";
import { createLocalTikv, createMemoryRegions, LeaderDetector, type MemoryRegions, type MemoryRegionsOptions } from "@skein/store/testing";
import { createRawClient, type RawClient, type RawOptions } from "../raw/raw-client.ts";
import { type KeyMode, RegionCache, type RegionDirectory } from "../regions/region-cache.ts";
import { RegionRequests } from "../regions/region-requests.ts";
import type { StoreConnection } from "../regions/store-connection.ts";
import type { CommitTools } from "../txn/committer.ts";
import { Coordinator } from "../txn/coordinator.ts";
import { LockCommits } from "../txn/lock-commits.ts";
import { LockResolver } from "../txn/lock-resolver.ts";
import { RegionSnapshot } from "../txn/snapshot.ts";
import { KvTransaction, type TransactionOptions } from "../txn/transaction.ts";
import { regionInfoOf, servingStore } from "./descriptions.ts";

const stuck = <T>(): Promise<T> => new Promise(() => {});

/** When the client crashes. None of its code runs after that. */
export type ClientDeath =
  /** At the nth request (1-based), either before it is sent or after it is executed but before the response. */
  | { readonly at: number; readonly isDone: boolean }
  /** Just before a transaction's background work. */
  | "behind the answer";

export interface SimulatedClient {
  /** Resolves when its process has ended. */
  readonly death: Promise<void>;
  /** The stores that this client cannot reach, while others can. */
  readonly cutOff: Set<number>;
  connection(storeId: number): Pick<StoreConnection, "command">;
  begin(options?: TransactionOptions): Promise<KvTransaction>;
  /** A pessimistic one. */
  coordinate(): Promise<Coordinator>;
  snapshot(): Promise<RegionSnapshot>;
  readAt(timestamp: bigint): RegionSnapshot;
  raw(options?: RawOptions): RawClient;
}

export interface SimulatedClusterOptions {
  /** Default: one store, number 1. */
  readonly regions?: MemoryRegionsOptions;
  /** Before a request arrives, and before its answer does. */
  readonly pause?: () => Promise<void>;
  /** Whether the connection breaks: asked before a request arrives, while it is done, and before its answer arrives. */
  readonly breaks?: () => boolean;
}

export interface SimulatedCluster extends Disposable {
  readonly regions: MemoryRegions;
  readonly pd: RegionDirectory & Pick<PdClient, "tso">;
  timestamp(): Promise<bigint>;
  client(death?: ClientDeath): SimulatedClient;
}

export function createSimulatedCluster(simulation: Simulation, options: SimulatedClusterOptions = {}): SimulatedCluster {
  const world = simulation.world("cluster");
  const { pause, breaks } = options;
  let last = 0n;
  const timestamp = async () => {
    const now = BigInt(Math.floor(world.clock.nowMs())) << 18n;
    return (last = now > last ? now : last + 1n);
  };
  const regions = createMemoryRegions(options.regions);
  const detector = new LeaderDetector({ clock: world.clock });
  const storeIds = options.regions?.storeIds ?? [1];
  const stores = storeIds.map((storeId) => createLocalTikv(world, { regions, storeId, timestamp, detector, waitForLockMsMax: 50 }));
  const infoOf = (region: ReturnType<MemoryRegions["regionOf"]> | undefined) =>
    region === undefined ? null : regionInfoOf(regions, region);
  const indexOf = (key: Uint8Array) => regions.regions().findLastIndex(({ startKey }) => Buffer.compare(startKey, key) <= 0);
  const pd: SimulatedCluster["pd"] = {
    tso: timestamp,
    getRegion: async (key) => infoOf(regions.regionOf(key)),
    getPrevRegion: async (key) => infoOf(regions.regions()[indexOf(key) - 1]),
    scanRegions: async (from, end, limit) =>
      regions
        .regions()
        .slice(indexOf(from))
        .filter(({ startKey }) => end.length === 0 || Buffer.compare(startKey, end) < 0)
        .slice(0, limit || undefined)
        .flatMap((region) => infoOf(region) ?? []),
    getStore: async (id) => (storeIds.includes(id) ? servingStore(id, `store-${id}`) : null),
  };

  const client: SimulatedCluster["client"] = (dies) => {
    const { promise: death, resolve: die } = Promise.withResolvers<void>();
    const cutOff = new Set<number>();
    let sent = 0;
    let isDead = false;
    const end = () => {
      isDead = true;
      die();
    };
    const connectionTo = (store: (typeof stores)[number], storeId: number) => {
      const reset = () => new RpcError("unavailable", "the connection was reset");
      const command = async (kind: tikvpb.BatchRequest["kind"], value: object): Promise<unknown> => {
        if (isDead) return stuck();
        const isLast = typeof dies === "object" && ++sent === dies.at;
        if (isLast) end();
        if (isLast && !dies.isDone) return stuck();
        await pause?.();
        if (cutOff.has(storeId) || breaks?.() === true) throw reset();
        const answer = store.command({ kind, value } as tikvpb.BatchRequest);
        // The store finishes what it has begun.
        const breaksNow = breaks?.() === true;
        if (!breaksNow) await answer;
        await pause?.();
        // Responses in flight at the time of the crash are dropped too.
        if (isDead) return stuck();
        if (breaksNow || breaks?.() === true) throw reset();
        return (await answer).value;
      };
      return { isHealthy: true, load: 0, command } as unknown as StoreConnection;
    };
    const connections = () => new Map(stores.map((store, at) => [`store-${storeIds[at]}`, connectionTo(store, storeIds[at] as number)]));
    const mortal: World = {
      ...world,
      clock: { ...world.clock, sleep: async (ms, signal) => (await world.clock.sleep(ms, signal), isDead ? stuck() : undefined) },
    };
    const requestsOf = (mode: KeyMode) => new RegionRequests(new RegionCache(mortal, pd, mode, connections()));
    const requests = requestsOf("txn");
    const { signal } = new AbortController();
    const resolver = new LockResolver(mortal, pd, requests, signal);
    const background = (work: Promise<void>) => {
      if (dies === "behind the answer") end();
      work.catch(() => {}); // readers resolve any locks that it leaves
    };
    const lockCommits = new LockCommits(mortal, requests, signal, background);
    const tools: CommitTools = { world: mortal, pd, requests, resolver, lockCommits, closing: signal, background };
    return {
      death,
      cutOff,
      connection: (storeId) => connectionTo(stores[storeIds.indexOf(storeId)] as (typeof stores)[number], storeId),
      begin: async (transaction = {}) => new KvTransaction(tools, await timestamp(), transaction),
      coordinate: async () => new Coordinator(tools, await timestamp(), { isPessimistic: true }),
      snapshot: async () => new RegionSnapshot(mortal, requests, resolver, await timestamp(), { signal }),
      readAt: (at) => new RegionSnapshot(mortal, requests, resolver, at, { signal }),
      raw: (raw = {}) => createRawClient(mortal, requestsOf("raw"), signal, raw),
    };
  };
  const close = () => {
    for (const store of stores) store[Symbol.dispose]();
  };
  return { regions, pd, timestamp, client, [Symbol.dispose]: close };
}
