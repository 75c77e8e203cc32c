/** The parts of a running store that its background jobs, metrics and status pages work with. */
import type { PdClient } from "@skein/kvproto/client";
import type { RaftStore } from "../raftstore/raft-store.ts";
import type { RawKv } from "../raw/raw-kv.ts";
import type { ConcurrencyManager } from "../txn/concurrency.ts";
import type { LeaderDetector } from "../txn/deadlock.ts";
import type { Transactions } from "../txn/transactions.ts";
import type { ServerConfig } from "./config.ts";
import type { DataDir } from "./data-dir.ts";

export interface StoreParts {
  readonly config: ServerConfig;
  readonly folder: DataDir;
  readonly pd: PdClient;
  readonly store: RaftStore;
  readonly concurrency: ConcurrencyManager;
  readonly detector: LeaderDetector;
  readonly transactions: Transactions;
  readonly raw: RawKv;
  /** Why the store does not serve, or null when it does. */
  readonly notServing: () => string | null;
  /** Stops the store with a fatal error. */
  readonly end: (error: Error) => void;
}
