/** `skein/kvclient`: the entry point of the npm package, which supplies Node's World. */
import { nodeWorld, type TlsFiles } from "@skein/base";
import { createKvClient, type KvStoreClient } from "./kv-client.ts";

export { pdClientErrors } from "@skein/kvproto/client";
export { kvErrors } from "./errors.ts";
export type { GcResult, KvStoreClient, SnapshotOptions, StoreHealth, TransactOptions } from "./kv-client.ts";
export type { KeyValue, RawClient, RawOptions, RawScanOptions, ScanRange, SwapResult } from "./raw/raw-client.ts";
export type { Snapshot, SnapshotScan } from "./txn/snapshot.ts";
export type { LockOptions, Transaction, TransactionOptions } from "./txn/transaction.ts";

export interface KvStoreOptions {
  /** `host:port` of placement drivers. */
  readonly endpoints: readonly string[];
  /** Contents of PEM files, for a cluster that takes encrypted connections only. */
  readonly tls?: TlsFiles;
}

/** Opens no connection before the first call, so that call reports an unreachable cluster. */
export function openKvClient(options: KvStoreOptions): KvStoreClient {
  if (!Array.isArray(options?.endpoints))
    throw new TypeError('endpoints must be an array of addresses: openKvClient({ endpoints: ["127.0.0.1:2379"] })');
  return createKvClient(nodeWorld(), options);
}
