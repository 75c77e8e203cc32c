/** The region store's client: raw keys, transactions, snapshots and garbage collection. */
import { CodedError, isAbort, type TlsFiles, type World } from "@skein/base";
import { tikvpb } from "@skein/kvproto";
import { createPdClient, type PdClient } from "@skein/kvproto/client";
import { requireBytes } from "./core/require-bytes.ts";
import { kvErrors } from "./errors.ts";
import { createRawClient, type RawClient, type RawOptions, type ScanRange } from "./raw/raw-client.ts";
import { sendByRegion, wholeKeys } from "./regions/by-region.ts";
import { RegionCache } from "./regions/region-cache.ts";
import { moved, RegionRequests } from "./regions/region-requests.ts";
import type { StoreConnection } from "./regions/store-connection.ts";
import { eitherOf, RetryBudget } from "./retry-budget.ts";
import type { CommitTools } from "./txn/committer.ts";
import { Coordinator, type CoordinatorOptions } from "./txn/coordinator.ts";
import { destroyRange } from "./txn/destroy-range.ts";
import { LockCommits } from "./txn/lock-commits.ts";
import { LockResolver } from "./txn/lock-resolver.ts";
import { RegionSnapshot, type Snapshot } from "./txn/snapshot.ts";
import { KvTransaction, type Transaction, type TransactionOptions } from "./txn/transaction.ts";

export interface KvClientOptions {
  /** `host:port` of placement drivers. */
  readonly endpoints: readonly string[];
  readonly tls?: TlsFiles;
  /** Used instead of one that the client would open and close itself. */
  readonly pd?: PdClient;
}

export interface TransactOptions extends TransactionOptions {
  /** How often a transaction is retried after a conflict. Default 30. */
  readonly repeatsMax?: number;
}

export interface SnapshotOptions {
  /** Cancels its reads, which reject with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Reads from any replica, not just leaders. Equally consistent, but adds a hop between stores. Default false. */
  readonly byReplica?: boolean;
}

export interface GcResult {
  /** The safe point that the placement driver accepted. Other services may hold it back, and it never decreases. */
  readonly safePoint: bigint;
  readonly locksSettled: number;
}

/** A store as this client sees it. */
export interface StoreHealth {
  readonly address: string;
  /** Whether the last contact succeeded. */
  readonly isHealthy: boolean;
  /** Requests that wait for answers. */
  readonly load: number;
}

/**
 * A client for one cluster. Keys and values are bytes. Timestamps come from the placement driver: Unix milliseconds, shifted left by 18
 * bits. Calls follow leader, region and store changes and retry until their timeout, then reject with `timedOut`, whose cause is the last
 * error. Errors are `kvErrors`, `pdClientErrors`, a signal's reason, or a TypeError or RangeError for an invalid argument.
 */
export interface KvStoreClient extends AsyncDisposable {
  /** Non-transactional keys. They and the keys of transactions do not see each other. */
  raw(options?: RawOptions): RawClient;
  /** Begins a transaction at the current timestamp. The caller must `commit` or `rollback`. */
  begin(options?: TransactionOptions): Promise<Transaction>;
  /** Runs a function in a transaction: commits if it returns, rolls back if it throws, and retries after a conflict. */
  transact<T>(run: (transaction: Transaction) => Promise<T>, options?: TransactOptions): Promise<T>;
  /** At a timestamp; default: now. Rejects with `tooOld` for one before the safe point. */
  snapshot(timestamp?: bigint, options?: SnapshotOptions): Promise<Snapshot>;
  /** A timestamp greater than any issued to any client before the call. */
  timestamp(): Promise<bigint>;
  /** Splits regions at the keys; resolves when the stores have done it. */
  split(keys: readonly Uint8Array[], options?: { readonly isRaw?: boolean }): Promise<void>;
  /** Resolves all locks before `safePoint`, then tells the placement driver that older versions may be removed. */
  gc(safePoint: bigint): Promise<GcResult>;
  /** The stores that it has talked to. */
  stores(): readonly StoreHealth[];
  /** Waits for the background work of calls that have returned. */
  settled(): Promise<void>;
  /** Waits like `settled`; outstanding calls reject with `closed`. */
  close(): Promise<void>;
}

/** Also exposes the placement driver's client, and the parts from which the SQL server builds its transactions. */
export interface KvClient extends KvStoreClient {
  readonly pd: PdClient;
  /** `interrupt` ends reads between their tries. */
  readAt(timestamp: bigint, interrupt?: AbortSignal): RegionSnapshot;
  coordinate(startTs: bigint, options: CoordinatorOptions): Coordinator;
  /** Removes all versions and locks of a bounded range, regardless of transactions. */
  destroyRange(range: ScanRange): Promise<void>;
}

/**
 * The placement driver allocates no ids for a region until it is reported, which takes a second or two. Longer failures have another cause.
 */
const splitRefusalsMax = 6;

/** Opens no connection before the first call, so that call reports an unreachable cluster. */
export function createKvClient(world: World, options: KvClientOptions): KvClient {
  const controller = new AbortController();
  const { tls } = options;
  const pd = options.pd ?? createPdClient(world, { endpoints: options.endpoints, ...(tls === undefined ? {} : { tls }) });
  const connections = new Map<string, StoreConnection>();
  const rawRequests = new RegionRequests(new RegionCache(world, pd, "raw", connections, tls));
  const requests = new RegionRequests(new RegionCache(world, pd, "txn", connections, tls));
  const resolver = new LockResolver(world, pd, requests, controller.signal);
  const background = new Set<Promise<void>>();
  const inBackground = (work: Promise<void>) => {
    const watched = work
      .catch((error: unknown) => {
        // The next transaction to meet these locks resolves them.
        if (!isAbort(error) && !kvErrors.closed.is(error))
          world.log.warn("a transaction's locks were left behind", { error: error instanceof CodedError ? error.detail : String(error) });
      })
      .finally(() => background.delete(watched));
    background.add(watched);
  };
  const lockCommits = new LockCommits(world, requests, controller.signal, inBackground);
  const tools: CommitTools = { world, pd, requests, resolver, lockCommits, closing: controller.signal, background: inBackground };

  const settled = async () => {
    while (background.size > 0) await Promise.all(background);
  };
  const timestamp = async () => {
    controller.signal.throwIfAborted();
    return await pd.tso();
  };
  const begin = async (transaction: TransactionOptions = {}) => new KvTransaction(tools, await timestamp(), transaction);
  const close = async () => {
    await settled();
    controller.abort(kvErrors.closed([]));
    for (const connection of connections.values()) connection[Symbol.dispose]();
    connections.clear();
    if (options.pd === undefined) pd.close();
  };

  return {
    pd,
    readAt: (at, interrupt) => new RegionSnapshot(world, requests, resolver, at, { signal: controller.signal, interrupt }),
    coordinate: (startTs, coordination) => new Coordinator(tools, startTs, coordination),
    destroyRange: (range) => destroyRange(tools, range),
    raw: (raw = {}) => createRawClient(world, rawRequests, controller.signal, raw),
    begin,
    transact: async (run, transact = {}) => {
      const repeatsMax = transact.repeatsMax ?? 30;
      const budget = new RetryBudget(world, "a transaction", 120_000, eitherOf(controller.signal, transact.signal));
      for (let repeat = 0; ; repeat++) {
        const transaction = await begin(transact);
        try {
          const result = await run(transaction);
          await transaction.commit();
          return result;
        } catch (error) {
          await transaction.rollback();
          const isLost = [kvErrors.writeConflict, kvErrors.deadlock, kvErrors.transactionLost].some(({ is }) => is(error));
          if (!isLost || repeat >= repeatsMax) throw error;
          await budget.wait("lockFast", error);
        }
      }
    },
    snapshot: async (wanted, { signal, byReplica = false } = {}) => {
      controller.signal.throwIfAborted();
      const at = wanted ?? (await pd.tso());
      if (wanted !== undefined) {
        const safePoint = await pd.gcSafePoint();
        if (wanted < safePoint) throw kvErrors.tooOld([wanted, safePoint]);
      }
      return new RegionSnapshot(world, requests, resolver, at, { signal: eitherOf(controller.signal, signal), byReplica });
    },
    timestamp,
    split: async (keys, { isRaw = false } = {}) => {
      for (const key of keys) requireBytes(key);
      const { regions } = isRaw ? rawRequests : requests;
      const budget = new RetryBudget(world, "a split", 30_000, controller.signal);
      let refusals = 0;
      let refused: Error | null = null;
      await sendByRegion(regions, keys, budget, {
        ...wholeKeys,
        concurrencyMax: 1,
        send: async (region, group) => {
          const inside = group.filter((key) => Buffer.compare(key, region.startKey) !== 0);
          if (inside.length === 0) return [];
          const request = { split_keys: inside, is_raw_kv: isRaw };
          const answer = await (isRaw ? rawRequests : requests).call(region, tikvpb.tikv.methods.SplitRegion, request, budget);
          if (answer === moved) return group;
          if (answer.errors.length > 0) {
            refused = kvErrors.refused(["a split", answer.errors[0]?.abort || "no reason given"]);
            return group;
          }
          regions.learn(answer.regions, region.replicas[region.leader]?.storeId ?? 0);
          return [];
        },
        afterRound: async () => {
          if (refused === null) return;
          if (++refusals > splitRefusalsMax) throw refused;
          await budget.wait("placement", refused);
          refused = null;
        },
      });
    },
    gc: async (safePoint) => {
      const locksSettled = await resolver.resolveAllBefore(safePoint);
      return { safePoint: await pd.updateGcSafePoint(safePoint), locksSettled };
    },
    stores: () => [...connections.values()].map(({ address, isHealthy, load }) => ({ address, isHealthy, load })),
    settled,
    close,
    [Symbol.asyncDispose]: close,
  };
}
