/** The only input of checkers and schedulers: the cluster, configuration, rules and operators in progress. */

import type { Random } from "@skein/base";
import type { ClusterView, PeerId, RegionId, RegionView, StoreId, StoreView } from "../../core/model.ts";
import { labelValue } from "../../rules/core/store-labels.ts";
import type { LabelProperty, ReplicationConfig, ScheduleConfig } from "../../server/config/core/items.ts";
import type { TargetRole } from "./builder.ts";
import type { OperatorController } from "./controller.ts";
import type { ScoreOptions } from "./store-facts.ts";
import type { StoreLimits } from "./store-limits.ts";

/** A change of a region that its rules ask for. */
export interface PlacementChange {
  /** `add-rule-peer`, `fix-demote-voter` … */
  readonly description: string;
  readonly isReplica: boolean;
  readonly priority: "medium" | "high" | "urgent";
  /** Where the peers should be in the end. */
  readonly target: ReadonlyMap<StoreId, TargetRole>;
  readonly leader: StoreId | null;
}

/** Decides where peers belong: by placement rules or, when they are off, by replica count and location labels. */
export interface PlacementPolicy {
  /** The next step towards the desired placement; null if none is needed or possible. */
  suggest(region: RegionView): PlacementChange | null;
  /** The region has exactly the desired peers, on the right stores. */
  isSatisfied(region: RegionView): boolean;
  /** How many peers the region should have, learners too. */
  wantedPeers(region: RegionView): number;
  /** By rules alone. */
  mayLead(region: RegionView, storeId: StoreId): boolean;
  /** Whether a peer on `to` would satisfy the same rules as the one on `from`, and be as well isolated. */
  isAsGood(region: RegionView, from: StoreId, to: StoreId): boolean;
  /** Keys inside of the range (its borders excluded) at which regions must end. */
  borders(startKey: Uint8Array, endKey: Uint8Array): { readonly keys: readonly Uint8Array[]; readonly description: string } | null;
  /** A label on the region's range forbids scheduling it. */
  isDenied(region: RegionView): boolean;
  /** A label on the region's range forbids merging it. */
  isMergeDenied?(region: RegionView): boolean;
}

export interface ScheduleContext {
  readonly view: ClusterView;
  readonly nowMs: number;
  readonly schedule: ScheduleConfig;
  readonly replication: ReplicationConfig;
  readonly labelProperty: Readonly<Record<string, readonly LabelProperty[]>>;
  readonly policy: PlacementPolicy;
  readonly limits: StoreLimits;
  readonly operators: Pick<OperatorController, "get" | "count" | "influence">;
  readonly random: Random;
  readonly newPeerId: () => PeerId;
  /** Regions that carry much load: not moved by the others. */
  readonly isHot: (regionId: RegionId) => boolean;
}

/** A label property says that leaders are not wanted on such stores. */
export function rejectsLeaders(context: Pick<ScheduleContext, "labelProperty">, store: StoreView): boolean {
  return (context.labelProperty["reject-leader"] ?? []).some(({ key, value }) => labelValue(store, key) === value);
}

export function formulaOf({ schedule }: ScheduleContext): ScoreOptions {
  return { version: schedule.regionScoreFormulaVersion, highSpaceRatio: schedule.highSpaceRatio, lowSpaceRatio: schedule.lowSpaceRatio };
}
