/** An engine in this process, for tests of the SQL layer. It passes the same contract suite as the region engine. */
import { Semaphore, type World } from "@skein/base";
import type { Cluster, Ownership, ServerInfo } from "../cluster.ts";
import type { Engine } from "../engine.ts";
import type { Storage } from "../storage.ts";
import { Subscriptions } from "../subscriptions.ts";
import { MemoryData } from "./memory-data.ts";
import { MemoryTransaction } from "./memory-transaction.ts";

export interface MemoryDatabase {
  /** The engine of one more SQL server. */
  connect(): Engine;
}

interface Shared {
  readonly data: MemoryData;
  readonly servers: Set<Server>;
  readonly counters: Map<string, bigint>;
  readonly roles: Map<string, Semaphore>;
}

interface Server {
  readonly id: number;
  readonly subscriptions: Subscriptions;
  readonly closed: AbortSignal;
  info?: ServerInfo;
}

export const createMemoryEngine = (world: World): Engine => createMemoryDatabase(world).connect();

export function createMemoryDatabase(world: World): MemoryDatabase {
  const shared: Shared = { data: new MemoryData(world.clock), servers: new Set(), counters: new Map(), roles: new Map() };
  let serverCount = 0;
  return {
    connect: () => {
      const closing = new AbortController();
      const server = { id: ++serverCount, subscriptions: new Subscriptions(world), closed: closing.signal };
      shared.servers.add(server);
      return {
        storage: memoryStorage(shared.data),
        cluster: memoryCluster(shared, server),
        extension: { tables: new Map(), statement: () => null },
        [Symbol.asyncDispose]: async () => {
          shared.servers.delete(server);
          closing.abort();
          await server.subscriptions[Symbol.asyncDispose]();
        },
      };
    },
  };
}

function memoryStorage(data: MemoryData): Storage {
  return {
    begin: (options = {}) => new MemoryTransaction(data, options),
    currentVersion: async () => BigInt(data.commitNumber),
    createSpaces: async (spaces) => {
      for (const space of spaces) data.createSpace(space);
    },
    dropSpaces: async (spaces) => {
      for (const space of spaces) data.dropSpace(space);
    },
  };
}

function memoryCluster({ data, servers, counters, roles }: Shared, server: Server): Cluster {
  return {
    serverId: server.id,
    register: async (info) => {
      server.info = info;
    },
    servers: async () => [...servers].flatMap(({ info }) => info ?? []),
    allocateIds: async (counter, count, above = 0n) => {
      const reserved = counters.get(counter) ?? 0n;
      const last = reserved > above ? reserved : above;
      counters.set(counter, last + BigInt(count));
      return last + 1n;
    },
    dropCounter: async (counter) => void counters.delete(counter),
    notify: async (topic) => {
      for (const { subscriptions } of servers) subscriptions.wake(topic);
    },
    subscribe: (topic, refresh) => server.subscriptions.add(topic, refresh),
    now: async () => data.nowMs(),
    hasOwner: async (role) => (roles.get(role)?.held ?? 0) > 0,
    campaign: async (role, signal) => {
      const seat = roles.get(role) ?? new Semaphore(1);
      roles.set(role, seat);
      return ownershipOf(await seat.acquire(AbortSignal.any([signal, server.closed])), server.closed);
    },
  };
}

function ownershipOf(seat: Disposable, serverClosed: AbortSignal): Ownership {
  const lost = new AbortController();
  const resign = () => {
    lost.abort();
    seat[Symbol.dispose]();
  };
  serverClosed.addEventListener("abort", resign, { signal: lost.signal });
  return { lost: lost.signal, [Symbol.asyncDispose]: async () => resign() };
}
