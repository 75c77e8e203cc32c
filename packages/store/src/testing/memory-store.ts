/** A store's whole service over regions in memory, for tests of clients: on a port, or called from the same process. */
import type { World } from "@skein/base";
import { tikvpb } from "@skein/kvproto";
import { createServer, type Input, type RpcServer } from "@skein/rpc";
import { RawKv } from "../raw/raw-kv.ts";
import { createCommands } from "../service/commands.ts";
import { limitLargeReads } from "../service/large-reads.ts";
import { createTikvServices, type TikvServiceOptions } from "../service/tikv-service.ts";
import { LeaderDetector } from "../txn/deadlock.ts";
import { Transactions } from "../txn/transactions.ts";
import { createMemoryRegions, type MemoryRegions } from "./memory-region-kv.ts";

export interface MemoryTikvOptions {
  readonly regions?: MemoryRegions;
  readonly storeId?: number;
  readonly enableTtl?: boolean;
  /** A new timestamp; without it the clock's. */
  readonly timestamp?: () => Promise<bigint>;
  readonly waitForLockMsMax?: number;
  /** Stores of one test share one. */
  readonly detector?: LeaderDetector;
}

interface Store {
  readonly regions: MemoryRegions;
  readonly transactions: Transactions;
  readonly raw: RawKv;
}

export interface MemoryTikv extends Store, AsyncDisposable {
  readonly port: number;
  readonly server: RpcServer;
}

/** A store without a port. */
export interface LocalTikv extends Store, Disposable {
  /** Runs one member of BatchCommands, passing request and response through their encoding. */
  command(request: Input<tikvpb.BatchRequest>): Promise<tikvpb.BatchResponse>;
}

function createStore(world: World, options: MemoryTikvOptions): Store & Disposable & { readonly services: TikvServiceOptions } {
  const regions = options.regions ?? createMemoryRegions();
  const storeId = options.storeId ?? 1;
  const store = regions.store(storeId);
  const kv = limitLargeReads(store);
  const ending = new AbortController();
  const detector = options.detector ?? new LeaderDetector({ clock: world.clock });
  let last = 0n;
  const timestamp =
    options.timestamp ??
    (async () => {
      const now = BigInt(world.clock.nowMs()) << 18n;
      return (last = now > last ? now : last + 1n);
    });
  const transactions = new Transactions({
    kv,
    clock: world.clock,
    detector,
    timestamp,
    signal: ending.signal,
    ...(options.waitForLockMsMax === undefined ? {} : { waitForLockMsMax: options.waitForLockMsMax }),
  });
  const raw = new RawKv({ kv, leads: transactions.leads, clock: world.clock, enableTtl: options.enableTtl ?? false });
  return {
    regions,
    transactions,
    raw,
    services: {
      kv,
      transactions,
      raw,
      log: world.log,
      clock: world.clock,
      storeId: () => storeId,
      split: (_regionId, keys, context) => store.split(context, keys),
      detector,
      isServing: () => true,
    },
    [Symbol.dispose]: () => {
      ending.abort();
      detector.close();
    },
  };
}

export async function startMemoryTikv(world: World, options: MemoryTikvOptions = {}): Promise<MemoryTikv> {
  const { services, regions, transactions, raw, ...store } = createStore(world, options);
  const server = await createServer(world, { host: "127.0.0.1", port: 0, services: createTikvServices(world, services) });
  return {
    port: server.port,
    regions,
    transactions,
    raw,
    server,
    [Symbol.asyncDispose]: async () => {
      store[Symbol.dispose]();
      await server.close();
    },
  };
}

export function createLocalTikv(world: World, options: MemoryTikvOptions = {}): LocalTikv {
  const { services, ...store } = createStore(world, options);
  const { batch } = createCommands(services);
  const { signal } = new AbortController();
  return {
    ...store,
    command: async (request) => {
      const { kind, value } = tikvpb.BatchRequest.decode(tikvpb.BatchRequest.encode(request)) as tikvpb.BatchRequest;
      const command = batch.get(kind);
      if (command === undefined) throw new RangeError(`the store has no command ${kind}`);
      const answer = { kind, value: await command(value as Parameters<typeof command>[0], () => signal) } as Input<tikvpb.BatchResponse>;
      return tikvpb.BatchResponse.decode(tikvpb.BatchResponse.encode(answer)) as tikvpb.BatchResponse;
    },
  };
}
