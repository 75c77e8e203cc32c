/** What is left of the cluster, judged only by the reports of the surviving stores. */
import type { Peer, PeerId, PeerRole, RegionEpoch, RegionId, StoreId } from "../../core/model.ts";
import { byStart, gapsOf, type KeyRange, overlapsAny, positionOf } from "./key-ranges.ts";

/** A replica with data, and its region as far as it has applied the log. */
export interface Replica extends KeyRange, RegionEpoch {
  readonly regionId: RegionId;
  readonly storeId: StoreId;
  readonly peers: readonly Peer[];
  readonly term: number;
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly commit: number;
  /** It may lack entries that it has acknowledged. */
  readonly mayBeRolledBack: boolean;
  readonly isForcedLeader: boolean;
  /** Regions that unapplied entries of its log merge into it. */
  readonly mergeSources: readonly RegionId[];
  /** The region that it waits to be merged into. */
  readonly mergeTarget: (RegionEpoch & { readonly id: RegionId }) | null;
}

export interface StoreReport {
  readonly storeId: StoreId;
  readonly isTiFlash: boolean;
  readonly replicas: readonly Replica[];
  /** By region: peers up to this id will never exist on the store again. */
  readonly retired: ReadonlyMap<RegionId, PeerId>;
}

export interface SurvivingRegion extends KeyRange {
  /** The replica with the highest epoch defines the range and the members. */
  readonly newest: Replica;
  /** The member with the most complete log, which may have applied less than `newest`. */
  readonly best: Replica;
  readonly members: readonly Replica[];
  readonly hasQuorum: boolean;
}

export interface Survey {
  readonly reports: ReadonlyMap<StoreId, StoreReport>;
  /** In key order, without overlaps. */
  readonly regions: readonly SurvivingRegion[];
  readonly byId: ReadonlyMap<RegionId, SurvivingRegion>;
  /** Replicas that were removed from their region, or whose keys belong to newer regions. */
  readonly outdated: readonly Replica[];
  /** Keys of which no current replica is left. */
  readonly gaps: readonly KeyRange[];
  /** The peer will never answer again. */
  readonly isLost: (regionId: RegionId, peer: Peer) => boolean;
}

export function surveyOf(reports: ReadonlyMap<StoreId, StoreReport>, isFailed: (storeId: StoreId) => boolean): Survey {
  // A peer that is merely missing from a report is not lost: a split or a message may create it a moment later.
  const isLost = (regionId: RegionId, { id, storeId }: Peer) =>
    isFailed(storeId) || (reports.get(storeId)?.retired.get(regionId) ?? 0) >= id;
  const rank = (a: Replica, b: Replica) =>
    b.lastTerm - a.lastTerm ||
    b.lastIndex - a.lastIndex ||
    Number(reports.get(a.storeId)?.isTiFlash) - Number(reports.get(b.storeId)?.isTiFlash) ||
    newerFirst(a, b) ||
    Number(staysVoter(b)) - Number(staysVoter(a)) ||
    a.storeId - b.storeId;

  const replicas = [...reports.values()].flatMap((report) => report.replicas);
  replicas.sort((a, b) => newerFirst(a, b) || byStart(a, b) || a.storeId - b.storeId);
  const regions: SurvivingRegion[] = [];
  const byId = new Map<RegionId, SurvivingRegion>();
  const outdated: Replica[] = [];
  // `concat` allocates the exact length, where `Map.groupBy` reserves 17 elements for every region.
  const groups = new Map<RegionId, readonly Replica[]>();
  for (const replica of replicas) groups.set(replica.regionId, groups.get(replica.regionId)?.concat(replica) ?? [replica]);
  for (const [id, group] of groups) {
    const newest = group[0] as Replica;
    const isMember = (replica: Replica) => newest.peers.some((peer) => peer.id === ownPeer(replica)?.id);
    const members = overlapsAny(regions, newest) ? [] : group.filter(isMember).toSorted(rank);
    for (const replica of group) if (!members.includes(replica)) outdated.push(replica);
    const [best] = members;
    if (best === undefined) continue;
    // What a copied replica has forgotten may have been only on a lost voter.
    const hasLostVoter = newest.peers.some((peer) => peer.role !== "learner" && isLost(id, peer));
    const isLostOrDoubtful = (_id: RegionId, peer: Peer) =>
      isLost(id, peer) || (hasLostVoter && members.some(({ storeId, mayBeRolledBack }) => mayBeRolledBack && storeId === peer.storeId));
    const region = {
      start: newest.start,
      end: newest.end,
      newest,
      best,
      members,
      hasQuorum: canElect(newest, isLostOrDoubtful) && members.some(isVoter),
    };
    regions.splice(positionOf(regions, region.start), 0, region);
    byId.set(id, region);
  }
  return { reports, regions, byId, outdated, gaps: gapsOf(regions), isLost };
}

/** A joint configuration needs a majority in both halves. */
export function canElect({ regionId, peers }: Replica, isLost: Survey["isLost"]): boolean {
  const hasMajority = (half: PeerRole) => {
    let lead = 0;
    for (const peer of peers) if (peer.role === "voter" || peer.role === half) lead += isLost(regionId, peer) ? -1 : 1;
    return lead > 0;
  };
  return hasMajority("incomingVoter") && hasMajority("demotingVoter");
}

export function newerFirst(a: RegionEpoch, b: RegionEpoch): number {
  return b.version - a.version || b.confVer - a.confVer;
}

export function ownPeer(replica: Replica): Peer | undefined {
  return replica.peers.find(({ storeId }) => storeId === replica.storeId);
}

const isVoter = (replica: Replica) => ownPeer(replica)?.role !== "learner";
const staysVoter = (replica: Replica) => isVoter(replica) && ownPeer(replica)?.role !== "demotingVoter";
