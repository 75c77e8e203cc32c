/**
 * How the parts of the placement driver (rules, schedulers, replication mode …) plug in.
 *
 *   lead won, cluster bootstrapped ─▶ component.start(services, signal) for each, in order ─▶ requests are answered
 *   lead lost                     ─▶ the signal aborts, components are forgotten; the next term starts new ones
 */

import type { dr, metapb, pdpb, replication_modepb } from "@skein/kvproto";
import type { Input } from "@skein/rpc";
import type { Counter, Gauge } from "prom-client";
import type { RegionId, RegionView, StoreId, StoreView } from "../core/model.ts";
import type { RegionAction } from "../core/region-action.ts";
import type { HttpRoute } from "./http-routes.ts";
import type { PdServices } from "./services.ts";

export interface PdComponent {
  readonly name: string;
  /** Loads its state and starts. Requests are served once all components have started. Its tasks end with the signal. */
  start(services: PdServices, signal: AbortSignal): Promise<void>;
  /** Its HTTP routes; asked once, when the process starts. */
  routes?(): readonly HttpRoute[];
  /** After a heartbeat was accepted. The first component that answers with an action decides. Must not wait. */
  onRegionHeartbeat?(region: RegionView): RegionAction | null;
  /** After the stats of a store's heartbeat were taken; `stats` as they came, with the peers' reads. */
  onStoreHeartbeat?(store: StoreView, stats: pdpb.StoreStats): void;
  /** Before the heartbeat of a store without a record is refused. */
  onUnknownStoreHeartbeat?(id: StoreId): void;
  /** May change the answer to a store's heartbeat (replication mode, recovery plans); called for those with a report, too. */
  answerStoreHeartbeat?(request: pdpb.StoreHeartbeatRequest, answer: StoreHeartbeatAnswer): void;
  /** True for a store that must be treated as a tombstone even after its record is gone. */
  isStoreBanned?(id: StoreId): boolean;
  /** Throws `HeaderRefusal` to forbid a split. */
  refuseSplit?(region: metapb.Region): string | null;
  /** Receives a store's statistics for parts of a region. */
  onBuckets?(buckets: metapb.Buckets): void;
  /** New regions of a split that was granted. */
  onSplitAsked?(ask: SplitAsk): void;
  /** Throws when it cannot be done: the text becomes the status's. */
  scatter?(
    request: pdpb.ScatterRegionRequest,
  ): Promise<{ readonly finishedPercentage: number; readonly failedRegionIds: readonly number[] }>;
  /** Null when there is none for the region. */
  operatorOf?(
    regionId: RegionId,
  ): { readonly description: string; readonly kind: string; readonly status: Exclude<pdpb.OperatorStatus, "unrecognized"> } | null;
  splitRegions?(
    keys: readonly Uint8Array[],
    retriesMax: number,
  ): Promise<{ readonly finishedPercentage: number; readonly regionIds: readonly number[] }>;
  /** The replication mode as it is sent to stores. */
  replicationStatus?(): replication_modepb.ReplicationStatus | null;
  /** Takes a store's DR Auto-Sync report and returns the order that it must follow. */
  exchangeReplication?(report: dr.Report): dr.Order;
  /** Called for each request of `/metrics`. */
  addMetrics?(page: MetricsPage): void;
}

/** Creates the metrics of one answer to Prometheus. */
export interface MetricsPage {
  gauge(name: string, help: string, ...labelNames: string[]): Gauge;
  counter(name: string, help: string, ...labelNames: string[]): Counter;
}

export interface SplitAsk {
  readonly regionId: RegionId;
  readonly newRegionIds: readonly RegionId[];
}

export interface StoreHeartbeatAnswer {
  replicationStatus: replication_modepb.ReplicationStatus | null;
  recoveryPlan: Input<pdpb.RecoveryPlan> | null;
}
