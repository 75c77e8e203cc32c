/** Reports and plans on the wire. */

import { type pdpb, peerMessage, peerOf, regionMessage } from "@skein/kvproto";
import type { Input } from "@skein/rpc";
import { labelOf } from "../cluster/core/store-state.ts";
import type { RegionId, StoreId, StoreMeta } from "../core/model.ts";
import type { Stage } from "./core/planner.ts";
import type { StorePlan } from "./core/store-plans.ts";
import type { Replica, StoreReport } from "./core/survey.ts";

export const isTiFlash = (store: StoreMeta): boolean => labelOf(store, "engine").startsWith("tiflash");

const noRegions: readonly RegionId[] = [];
const hexOf = (key: Uint8Array) => Buffer.from(key).toString("hex").toUpperCase();

export interface ReportPart {
  readonly replicas: readonly Replica[];
  readonly retired: readonly pdpb.RetiredPeer[];
}

export function partOf(storeId: StoreId, report: pdpb.StoreReport): ReportPart {
  return { replicas: report.peer_reports.flatMap((peer) => replicaOf(storeId, peer) ?? []), retired: report.retired_peers };
}

export function reportOf(store: StoreMeta, parts: readonly ReportPart[]): StoreReport {
  return {
    storeId: store.id,
    isTiFlash: isTiFlash(store),
    replicas: parts.flatMap(({ replicas }) => replicas),
    retired: new Map(parts.flatMap(({ retired }) => retired).map(({ region_id, peer_id }) => [region_id, peer_id])),
  };
}

/** Null for a replica without data. */
function replicaOf(storeId: StoreId, report: pdpb.PeerReport): Replica | null {
  const { raft_state: raft, region_state: state } = report;
  const region = state?.region ?? null;
  if (region === null || region.peers.length === 0) return null;
  const target = state?.merge_state?.target ?? null;
  return {
    regionId: region.id,
    storeId,
    start: hexOf(region.start_key),
    end: hexOf(region.end_key),
    version: region.region_epoch?.version ?? 0,
    confVer: region.region_epoch?.conf_ver ?? 0,
    peers: region.peers.map(peerOf),
    term: raft?.hard_state?.term ?? 0,
    lastTerm: report.last_term,
    lastIndex: raft?.last_index ?? 0,
    commit: raft?.hard_state?.commit ?? 0,
    mayBeRolledBack: report.may_be_rolled_back,
    isForcedLeader: report.is_force_leader,
    mergeSources: report.merge_sources.length === 0 ? noRegions : report.merge_sources,
    mergeTarget: target && { id: target.id, version: target.region_epoch?.version ?? 0, confVer: target.region_epoch?.conf_ver ?? 0 },
  };
}

export function planMessage(stage: Stage, plan: StorePlan, removedStores: readonly StoreId[]): Input<pdpb.RecoveryPlan> {
  // Stores end forced leadership after any plan without this part, so every store gets it while leaders are being forced.
  const isForcing = stage === "force leader" || stage === "force leader for commit merge";
  return {
    force_leader: isForcing ? { failed_stores: removedStores, enter_force_leaders: plan.forces, lost_peers: plan.lostPeerIds } : null,
    demotes: plan.demotes.map(({ regionId, peers }) => ({ region_id: regionId, failed_voters: peers.map(peerMessage) })),
    tombstones: plan.tombstones,
    creates: plan.creates.map(regionMessage),
    removed_stores: removedStores,
  };
}
