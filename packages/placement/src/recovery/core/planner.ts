/**
 * Decides the next round of a recovery from the latest reports. Nothing else is remembered but the previous stage, so a new placement
 * driver can resume anywhere, and regions that appear when a recovered log is applied are handled like the others.
 */
import type { Peer, PeerId, RegionId, StoreId } from "../../core/model.ts";
import { type KeyRange, overlapsAny, positionOf } from "./key-ranges.ts";
import { canElect, newerFirst, type Replica, type Survey, type SurvivingRegion } from "./survey.ts";

export type Action = { readonly storeId: StoreId } & (
  | { readonly kind: "force"; readonly regionId: RegionId; readonly lostPeerIds: readonly PeerId[] }
  | { readonly kind: "demote"; readonly regionId: RegionId; readonly peers: readonly Peer[] }
  | { readonly kind: "tombstone"; readonly regionId: RegionId }
  | { readonly kind: "create"; readonly range: KeyRange }
);

export type Stage = (typeof repairs)[number]["stage"] | "collect report" | "create empty region" | "exit force leader";

export interface Round {
  readonly stage: Stage;
  readonly actions: readonly Action[];
}

export const collectAgain: Round = { stage: "collect report", actions: [] };

const repairs = [
  { stage: "tombstone TiFlash learner", plan: tiFlashTombstones },
  { stage: "force leader for commit merge", plan: (survey: Survey) => forcedLeaders(survey, true) },
  { stage: "force leader", plan: (survey: Survey) => forcedLeaders(survey, false) },
  { stage: "demote failed voter", plan: (survey: Survey) => [...demotions(survey), ...tombstones(survey)] },
] as const;

/** Null if every key has a region that can elect a leader. A round without actions waits for replicas to catch up. */
export function nextRound(survey: Survey, previous: Stage): Round | null {
  // The stages take turns, so that a region that is stuck in one does not hold up the others.
  const first = repairs.findIndex(({ stage }) => stage === previous) + 1;
  for (const { stage, plan } of [...repairs.slice(first), ...repairs.slice(0, first)]) {
    const actions = plan(survey);
    if (actions.length > 0) return { stage, actions };
  }
  const replicas = [...survey.reports.values()].flatMap((report) => report.replicas);
  if (replicas.some(({ isForcedLeader }) => isForcedLeader)) return { stage: "exit force leader", actions: [] };
  // A lagging replica that reaches into a gap may still fill it by applying a split.
  if (survey.regions.some(({ hasQuorum }) => !hasQuorum) || replicas.some((replica) => overlapsAny(survey.gaps, replica)))
    return collectAgain;
  if (survey.gaps.length === 0) return null;
  return {
    stage: "create empty region",
    actions: survey.gaps.map((range) => ({ kind: "create", storeId: storeForGap(survey, range), range })),
  };
}

/** The lowest store of a neighbour: the choice must not depend on log positions, which change between a dry run and the run. */
export function storeForGap(survey: Survey, gap: KeyRange): StoreId {
  const neighbour = survey.regions[positionOf(survey.regions, gap.start)] ?? survey.regions.at(-1);
  const usable = [...survey.reports.keys()].filter((id) => !isTiFlash(survey, id));
  const near = usable.filter((id) => neighbour?.members.some(({ storeId }) => storeId === id));
  return Math.min(...(near.length > 0 ? near : usable));
}

const isTiFlash = (survey: Survey, storeId: StoreId) => survey.reports.get(storeId)?.isTiFlash === true;
const forcedLeaderOf = ({ members }: SurvivingRegion) => members.find(({ isForcedLeader }) => isForcedLeader);
const tombstoneOf = ({ storeId, regionId }: Replica): Action => ({ kind: "tombstone", storeId, regionId });

/** TiFlash cannot lead, and must not be ahead of the replica that will. */
function tiFlashTombstones(survey: Survey): Action[] {
  return survey.regions.filter(({ hasQuorum, best }) => !hasQuorum && isTiFlash(survey, best.storeId)).map(({ best }) => tombstoneOf(best));
}

function forcedLeaders(survey: Survey, isForMerge: boolean): Action[] {
  // A merge carries the end of its source's log, so the source must not write a different end first.
  const sources = new Set(survey.regions.flatMap(({ best }) => best.mergeSources));
  return survey.regions.flatMap((region): Action[] => {
    const { best, newest } = region;
    const { regionId, storeId } = best;
    if (region.hasQuorum || forcedLeaderOf(region) !== undefined || isTiFlash(survey, storeId)) return [];
    if (best.mergeSources.length > 0 !== isForMerge || sources.has(regionId) || mayStillMerge(survey, newest)) return [];
    const removed = best.peers.filter(({ id }) => !newest.peers.some((peer) => peer.id === id));
    const lost = newest.peers.filter((peer) => survey.reports.has(peer.storeId) && survey.isLost(regionId, peer));
    return [{ kind: "force", storeId, regionId, lostPeerIds: [...removed, ...lost].map(({ id }) => id) }];
  });
}

function demotions(survey: Survey): Action[] {
  return survey.regions.flatMap((region): Action[] => {
    const leader = forcedLeaderOf(region);
    if (region.hasQuorum || leader === undefined || mayStillMerge(survey, leader)) return [];
    const { regionId, storeId } = leader;
    const peers = leader.peers.filter((peer) => peer.role !== "learner" && survey.isLost(regionId, peer));
    return [{ kind: "demote", storeId, regionId, peers: [...peers] }]; // the copy has no spare capacity
  });
}

/** A demotion rolls back a prepared merge, so it waits until the target can no longer commit that merge. */
function mayStillMerge(survey: Survey, { mergeTarget }: Replica): boolean {
  const target = mergeTarget === null ? undefined : survey.byId.get(mergeTarget.id);
  if (mergeTarget === null || target === undefined) return false;
  const { newest } = target;
  if (newest.version > mergeTarget.version || newest.confVer > mergeTarget.confVer) return false;
  return !target.hasQuorum || newerFirst(newest, mergeTarget) === 0;
}

function tombstones(survey: Survey): Action[] {
  // A replica that has yet to apply a merge needs the source on its store, however outdated the source looks.
  const catchingUp = new Set<StoreId>();
  for (const { members, newest, best } of survey.regions)
    for (const { version, storeId } of members) if (version < newest.version || best.mergeSources.length > 0) catchingUp.add(storeId);
  return survey.outdated
    .filter((replica) => !catchingUp.has(replica.storeId) && (survey.byId.has(replica.regionId) || !canElect(replica, survey.isLost)))
    .map(tombstoneOf);
}
