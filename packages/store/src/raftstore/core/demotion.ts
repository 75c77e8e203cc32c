/** The entries with which a forced leader gives its region a quorum again, one at a time. */
import type { AdminCommand } from "./codec.ts";
import type { Phase } from "./phase.ts";
import { epochOf, isJointRegion, type PeerChange, peerById, type Region } from "./region.ts";

interface Leader {
  readonly id: number;
  readonly region: Region;
  readonly phase: Phase;
}

/** Null when the leader is a voter and no failed peer is one. */
export function nextDemotionStep(
  { id, region, phase }: Leader,
  storeId: number,
  isFailed: (peerId: number) => boolean,
): AdminCommand | null {
  const epoch = epochOf(region);
  if (phase.kind === "merging") return { kind: "rollbackMerge", epoch, commit: phase.merge.commit };
  // No leader is named: leaving may demote this one, which leads regardless and promotes itself next.
  if (isJointRegion(region)) return { kind: "changePeers", epoch, changes: [], leaderId: 0 };
  const changes = region.peers
    .filter((peer) => peer.role === "voter" && isFailed(peer.id))
    .map((peer): PeerChange => ({ kind: "addLearner", peerId: peer.id, storeId: peer.storeId }));
  if (peerById(region, id)?.role !== "voter") changes.push({ kind: "addVoter", peerId: id, storeId });
  return changes.length === 0 ? null : { kind: "changePeers", epoch, changes, leaderId: id };
}
