export { kvErrors } from "./errors.ts";
export { createKvClient, type GcResult, type KvClient, type KvClientOptions, type StoreHealth, type TransactOptions } from "./kv-client.ts";
export type { KeyValue, RawClient, RawOptions, RawScanOptions, ScanRange, SwapResult } from "./raw/raw-client.ts";
export type { Mutation } from "./txn/committer.ts";
export type { Coordinator } from "./txn/coordinator.ts";
export { failedKeyOf } from "./txn/key-errors.ts";
export type { RegionSnapshot, Snapshot, SnapshotScan } from "./txn/snapshot.ts";
export type { LockOptions, Transaction, TransactionOptions } from "./txn/transaction.ts";
