/** What the placement driver knows of stores and regions, as values. Everything in `core/` decides on these. */
import type { DownPeer, PeerId, RegionId, RegionMeta, StoreId, StoreMeta } from "@skein/kvproto";

export type {
  DownPeer,
  Label,
  NodeState,
  Peer,
  PeerId,
  PeerRole,
  RegionEpoch,
  RegionId,
  RegionMeta,
  StoreId,
  StoreMeta,
  StoreState,
} from "@skein/kvproto";

/** A store's own view of its speed: latency (cause) and throughput (result), with their rates of change. */
export interface SlowTrend {
  readonly causeValue: number;
  readonly causeRate: number;
  readonly resultValue: number;
  readonly resultRate: number;
}

/** Figures from the last heartbeat. Sizes are in bytes. */
export interface StoreStats {
  readonly capacity: number;
  readonly available: number;
  readonly usedSize: number;
  readonly regionCount: number;
  readonly sendingSnapCount: number;
  readonly receivingSnapCount: number;
  readonly applyingSnapCount: number;
  readonly isBusy: boolean;
  readonly startTimeS: number;
  readonly bytesWritten: number;
  readonly bytesRead: number;
  readonly keysWritten: number;
  readonly keysRead: number;
  readonly intervalS: number;
  readonly slowScore: number;
  /** Null if not reported. */
  readonly slowTrend: SlowTrend | null;
  /** The store is shutting down, so its leaders should move. */
  readonly isStopping: boolean;
}

/** A store as the schedulers see it: meta, last stats, and what the regions add up to. */
export interface StoreView {
  readonly meta: StoreMeta;
  readonly stats: StoreStats | null;
  readonly leaderCount: number;
  readonly regionCount: number;
  /** MiB. */
  readonly leaderSize: number;
  readonly regionSize: number;
  readonly learnerCount: number;
  readonly pendingPeerCount: number;
  readonly leaderWeight: number;
  readonly regionWeight: number;
  /** The names of the schedulers that paused leader transfers to or from this store. */
  readonly pausedLeaderIn: readonly string[];
  readonly pausedLeaderOut: readonly string[];
}

export type RegionReplicationState = "unknown" | "simpleMajority" | "integrityOverLabel";

/** A region as of its leader's last heartbeat. */
export interface RegionView {
  readonly meta: RegionMeta;
  /** 0: no leader is known. */
  readonly leaderPeerId: PeerId;
  readonly term: number;
  /** The Raft commit index; absent or 0 if the store did not report it. */
  readonly committedIndex?: number;
  readonly downPeers: readonly DownPeer[];
  readonly pendingPeers: readonly PeerId[];
  /** MiB; 0 is unknown, 1 is the least of a region that was measured. */
  readonly approximateSize: number;
  readonly approximateKeys: number;
  /** In the last interval. */
  readonly bytesWritten: number;
  readonly bytesRead: number;
  readonly keysWritten: number;
  readonly keysRead: number;
  readonly queriesWritten: number;
  readonly queriesRead: number;
  /** Percent of one core. */
  readonly cpuUsage: number;
  readonly intervalS: number;
  readonly replicationState: RegionReplicationState;
  readonly replicationStateId: number;
}

/** The input of checkers and schedulers, backed by the live cluster or, in tests, by a plain list. */
export interface ClusterView {
  /** The wall time of this view. */
  readonly nowMs: number;
  /** By ascending id; tombstones too. */
  stores(): readonly StoreView[];
  store(id: StoreId): StoreView | null;
  region(id: RegionId): RegionView | null;
  /** The region that holds a key. */
  regionByKey(key: Uint8Array): RegionView | null;
  /** In key order from `startKey` on. */
  scanRegions(startKey: Uint8Array, endKey: Uint8Array, limit: number): readonly RegionView[];
  /** The neighbours in key order, null where there is none or a hole. */
  neighbours(id: RegionId): { readonly previous: RegionView | null; readonly next: RegionView | null };
  /** Regions with such a peer on the store; `pick` chooses one of `count` at random. */
  randomRegion(storeId: StoreId, kind: "leader" | "follower" | "learner" | "pending", pick: (count: number) => number): RegionView | null;
  readonly regionCount: number;
  /** MiB, of regions that were measured; 0 when there are none. */
  readonly averageRegionSize: number;
}
