/** Replicas that lead without a quorum. They serve no client, and propose only what restores the quorum. */
import type { pdpb } from "@skein/kvproto";
import { nextDemotionStep } from "../core/demotion.ts";
import { peerById } from "../core/region.ts";
import type { Lifecycle } from "../data/lifecycle.ts";
import type { Orders } from "../orders/orders.ts";
import type { CopiedReplicas } from "../state/copied-replicas.ts";
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Sleep } from "../turn/sleep.ts";
import type { Turn } from "../turn/turn.ts";
import { awaitReplicas } from "./await-replicas.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly copied: CopiedReplicas;
  readonly turn: Turn;
  readonly sleep: Sleep;
  readonly lifecycle: Lifecycle;
  readonly orders: Orders;
}

interface Events {
  /** A forced leader continues as an ordinary one. */
  readonly onRecovered: (leader: Peer) => void;
}

/** It leads by force and has applied its whole log. */
export function isForcedLeader({ raft, isLeader }: Peer): boolean {
  return raft.isForced && isLeader && raft.applied === raft.lastIndex;
}

const isMember = (peer: Peer) => peerById(peer.region, peer.id) !== undefined;

export class ForcedLeaders {
  readonly #forced = new Set<Peer>();
  /** Failed peers whose stores survive. */
  readonly #lostPeers = new Set<number>();
  readonly #uses: Uses;
  readonly #events: Events;

  constructor(uses: Uses, events: Events) {
    this.#uses = uses;
    this.#events = events;
  }

  async enter({ enter_force_leaders: regionIds, lost_peers: lostPeers }: pdpb.ForceLeader): Promise<void> {
    const { runtime, replicas, turn, sleep } = this.#uses;
    for (const id of lostPeers) this.#lostPeers.add(id);
    this.#endDoubts();
    const peers = regionIds.flatMap((id) => replicas.peers.get(id) ?? []).filter((peer) => peer.hasData);
    for (const peer of peers) {
      sleep.wake(peer);
      if (peer.raft.force((id) => this.#isFailed(peer, id))) {
        this.#forced.add(peer);
        peer.failQueued(peer.inRecovery());
        peer.failReads(peer.inRecovery());
        peer.raft.standSoon(2); // a voter with a higher term refuses the first attempt
      }
      turn.markDirty(peer);
    }
    await awaitReplicas(runtime, peers, (peer) => {
      if (!isForcedLeader(peer)) return !peer.raft.isForced;
      // The end of its log held its own removal. It may have the only copy of the data, so it rejoins.
      return isMember(peer) || this.#proposeNext(peer, () => false);
    });
  }

  async demote(demotes: readonly pdpb.DemoteFailedVoters[]): Promise<void> {
    const { runtime, replicas } = this.#uses;
    for (const { failed_voters } of demotes) for (const { id } of failed_voters) this.#lostPeers.add(id);
    const peers = demotes.flatMap(({ region_id }) => replicas.peers.get(region_id) ?? []).filter((peer) => this.#forced.has(peer));
    await awaitReplicas(runtime, peers, (peer) => isForcedLeader(peer) && this.#proposeNext(peer, (id) => this.#isFailed(peer, id)));
  }

  exitAll(): void {
    const { turn, lifecycle } = this.#uses;
    for (const peer of this.#forced) {
      if (peer.isDestroyed) continue;
      peer.raft.endForce();
      turn.markDirty(peer);
      if (!isMember(peer)) lifecycle.destroySoon(peer);
      else if (peer.isLeader) this.#events.onRecovered(peer);
    }
    this.#forced.clear();
    this.#lostPeers.clear();
  }

  /** A copied replica would wait for failed voters for ever. Its report has made the recovery list what that may cost. */
  #endDoubts(): void {
    for (const peer of this.#uses.copied.unconfirmed) {
      if (!peer.region.peers.some(({ id, role }) => role !== "learner" && this.#isFailed(peer, id))) continue;
      peer.raft.endDoubt();
      peer.raft.standSoon(2);
    }
  }

  /** True when nothing is left to propose. */
  #proposeNext(peer: Peer, isFailed: (peerId: number) => boolean): boolean {
    const { runtime, orders } = this.#uses;
    const command = nextDemotionStep(peer, runtime.storeId, isFailed);
    if (command !== null) orders.proposeForced(peer, command);
    return command === null;
  }

  #isFailed(peer: Peer, id: number): boolean {
    return this.#lostPeers.has(id) || this.#uses.runtime.removedStores.has(peer.storeOf.get(id) ?? 0);
  }
}
