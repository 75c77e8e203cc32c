/** The state of every replica on this store, from which the placement driver plans an unsafe recovery. */
import type { pdpb } from "@skein/kvproto";
import type { Input } from "@skein/rpc";
import { decodeCommand, decodeRegionState, isAdministrative, regionStates } from "../core/codec.ts";
import { regionToWire } from "../pd-link.ts";
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import { awaitReplicas } from "./await-replicas.ts";
import { isForcedLeader } from "./forced-leaders.ts";

/** Small messages keep the placement driver responsive and its memory low. */
const peersPerPart = 512;

/** In parts, which all describe the same moment. */
export async function replicaReport(runtime: Runtime, { peers }: Replicas): Promise<Input<pdpb.StoreReport>[]> {
  // Committed splits, merges and membership changes must show. Later commits are not awaited: healthy regions never stop.
  const committed = new Map([...peers.values()].map((peer) => [peer, peer.raft.committed]));
  await awaitReplicas(runtime, committed.keys(), (peer) => !peer.isInstalling && peer.applied >= (committed.get(peer) ?? 0));
  const retired: pdpb.RetiredPeer[] = [];
  for await (const block of runtime.engine.scan("local", regionStates))
    for (const { value } of block) {
      const { kind, region, peerId } = decodeRegionState(value);
      if (kind === "tombstone") retired.push({ region_id: region.id, peer_id: peerId });
    }
  // Such a replica may have had data, so it votes for nobody.
  for (const { regionId, id, isInitialized, raft } of peers.values())
    if (!isInitialized && raft.mayBeRolledBack) retired.push({ region_id: regionId, peer_id: id });
  const reports = [...peers.values()].filter((peer) => peer.isInitialized).map(peerReport);
  const count = Math.ceil(Math.max(1, reports.length, retired.length) / peersPerPart);
  return Array.from({ length: count }, (_, part) => {
    const [from, to] = [part * peersPerPart, (part + 1) * peersPerPart];
    return { part, has_more: part < count - 1, peer_reports: reports.slice(from, to), retired_peers: retired.slice(from, to) };
  });
}

function peerReport(peer: Peer): Input<pdpb.PeerReport> {
  const { raft, phase } = peer;
  const mergeSources = peer.log.entries(peer.applied + 1, peer.log.lastIndex + 1, Number.POSITIVE_INFINITY).flatMap(({ data }) => {
    const command = isAdministrative(data) ? decodeCommand(data) : null;
    return command?.kind === "commitMerge" ? command.source.id : [];
  });
  const region = regionToWire(peer.region);
  return {
    raft_state: { hard_state: { term: raft.term, commit: raft.committed }, last_index: raft.lastIndex },
    region_state:
      phase.kind === "merging" ? { region, state: "Merging", merge_state: { target: regionToWire(phase.merge.target) } } : { region },
    is_force_leader: isForcedLeader(peer),
    has_commit_merge: mergeSources.length > 0,
    applied_index: peer.applied,
    last_term: raft.lastTerm,
    merge_sources: mergeSources,
    may_be_rolled_back: raft.mayBeRolledBack,
  };
}
