/** The engine on the region store. */
import type { TlsFiles, World } from "@skein/base";
import { type KeySpace, recordSpaceOfKey, tablePrefixOfKey } from "@skein/expression";
import { createKvClient, kvErrors } from "@skein/kvclient";
import { openMetastore } from "@skein/metastore";
import type { Engine } from "../engine.ts";
import type { Storage, Transaction } from "../storage.ts";
import { bytesOf } from "./bytes.ts";
import { throwAsSqlError } from "./client-errors.ts";
import { GarbageCollector, scheduleRemoval } from "./garbage-collector.ts";
import { PdCluster } from "./pd-cluster.ts";
import { RegionTransaction, type TransactionTools } from "./region-transaction.ts";
import { statusTables } from "./status-tables.ts";

export interface RegionEngineOptions {
  /** `host:port` of the PD servers. */
  readonly endpoints: readonly string[];
  readonly tls?: TlsFiles | undefined;
  /** How long old versions are kept at least. Default ten minutes. */
  readonly gcLifeMs?: number;
  /** Default ten minutes. */
  readonly gcIntervalMs?: number;
  /** The memory that one transaction's writes and locks may take. Default 1 GiB. */
  readonly transactionBytesMax?: number;
}

/** Rejects with `placementUnavailable` if PD does not answer or no store has joined yet. */
export async function openRegionEngine(world: World, options: RegionEngineOptions): Promise<Engine> {
  const { endpoints, tls, gcLifeMs = 600_000, gcIntervalMs = 600_000, transactionBytesMax = 1024 ** 3 } = options;
  const connection = tls === undefined ? { endpoints } : { endpoints, tls };
  await using stack = new AsyncDisposableStack();
  const client = stack.use(createKvClient(world, connection));
  const metastore = stack.use(await openMetastore(world, { kind: "etcd", ...connection }));
  const { pd } = client;
  const open = new Map<Transaction, bigint>();
  const storage = regionStorage({ world, client, open, bytesMax: transactionBytesMax });
  const cluster = stack.use(new PdCluster({ world, pd, metastore, storage }, await pd.allocId().catch(throwAsSqlError)));
  const collector = stack.use(new GarbageCollector({ world, client, storage, cluster, open, lifeMs: gcLifeMs, intervalMs: gcIntervalMs }));
  await collector.start().catch(throwAsSqlError);
  const owned = stack.move();
  return {
    storage,
    cluster,
    extension: { tables: statusTables(pd), statement: () => null },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}

function regionStorage(tools: TransactionTools): Storage {
  const storage: Storage = {
    begin: (options = {}) => new RegionTransaction(tools, options),
    currentVersion: () => tools.client.timestamp().catch(throwAsSqlError),
    createSpaces: (spaces) => splitOffTables(tools, spaces),
    dropSpaces: async (spaces) => scheduleRemoval(storage, spaces, await tools.client.timestamp().catch(throwAsSqlError)),
  };
  return storage;
}

/** A table starts in a region of its own, together with its indexes, so that a small transaction on it commits in one request. */
async function splitOffTables({ world, client }: TransactionTools, spaces: readonly KeySpace[]): Promise<void> {
  const starts = spaces.filter((space) => space === recordSpaceOfKey(space)).map((space) => bytesOf(tablePrefixOfKey(space)));
  try {
    await client.split(starts);
  } catch (error) {
    if (!kvErrors.refused.is(error)) throwAsSqlError(error);
    world.log.warn("a new table shares a region with its neighbour, because the split was refused", { error });
  }
}
