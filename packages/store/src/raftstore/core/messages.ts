/** Decisions about messages from or for peers that are no longer members of their region. */
import type { Envelope, RegionState } from "./codec.ts";
import { epochOf, peerById, type Region } from "./region.ts";

/** The sender was removed from the region and does not know it. */
export function isFromRemovedPeer(region: Region, { from, epoch }: Envelope): boolean {
  return epoch.confVer < region.confVer && peerById(region, from.id) === undefined;
}

function isFromLeader({ content }: Envelope): boolean {
  return content.kind === "raft" && (content.body.kind === "heartbeat" || content.body.kind === "append");
}

/** A leader or a candidate counts on the addressee, so a store that lacks it creates it. */
export function needsReplica(envelope: Envelope): boolean {
  const { content } = envelope;
  return isFromLeader(envelope) || (content.kind === "raft" && (content.body.kind === "vote" || content.body.kind === "preVote"));
}

/** The replies of a store that has only a tombstone of the region. */
export function repliesOfTombstone({ region, merge, peerId }: RegionState, envelope: Envelope): Envelope[] {
  const { regionId, from, to, epoch } = envelope;
  const back = { regionId, from: to, to: from, epoch: epochOf(region) };
  const replies: Envelope[] = [];
  if (merge !== null && peerById(region, from.id) !== undefined)
    replies.push({ ...back, content: { kind: "merged", targetId: merge.target.id } });
  // A sender without data has no epoch, and may have been added since.
  if (epoch.confVer !== 0 && isFromRemovedPeer(region, envelope)) replies.push({ ...back, content: { kind: "removed" } });
  if (merge === null && to.id <= peerId) replies.push(...repliesOfRetiredPeer(envelope));
  return replies;
}

/** A leader counts on a peer that will never exist again: it was given up, or an unsafe recovery lost the entry that removed it. */
export function repliesOfRetiredPeer(envelope: Envelope): Envelope[] {
  const { regionId, from, to, epoch } = envelope;
  return isFromLeader(envelope) ? [{ regionId, from: to, to: from, epoch, content: { kind: "gone" } }] : [];
}
