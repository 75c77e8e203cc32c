/** Idle regions stop ticking and send nothing until they are needed. */
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Outbox } from "./outbox.ts";
import type { Turn } from "./turn.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly outbox: Outbox;
  readonly turn: Turn;
}

export class Sleep {
  /**
   * The tick of each store's last message. `StoreLeases` cannot tell this: it knows only stores that announce a lease, and forgets
   * one when its lease runs out, long before its peers count as down.
   */
  readonly #storeHeardAt = new Map<number, number>();
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  wake(peer: Peer): void {
    const { runtime, replicas, outbox, turn } = this.#uses;
    peer.quietTicks = 0;
    peer.wantsSleep = false;
    peer.sleepers = null;
    if (!peer.isAsleep) return;
    peer.isAsleep = false;
    replicas.awake.add(peer);
    if (peer.isLeader) {
      peer.heardAt = new Map(peer.region.peers.map(({ id }) => [id, runtime.tick]));
      peer.raft.ping();
      turn.markDirty(peer);
    } else {
      const leader = peer.raft.leader;
      const storeId = peer.storeOf.get(leader);
      if (leader !== 0 && storeId !== undefined) outbox.notify(peer, { id: leader, storeId }, { kind: "wake" });
    }
  }

  heard(storeId: number): void {
    this.#storeHeardAt.set(storeId, this.#uses.runtime.tick);
  }

  /** A sleeping leader would never miss a follower, and the placement driver replaces only those that are reported as down. */
  checkFollowers(leader: Peer): void {
    if (!leader.isAsleep) return;
    const { tick, options } = this.#uses.runtime;
    for (const { id, storeId } of leader.region.peers) {
      const heardAt = this.#storeHeardAt.get(storeId) ?? 0;
      // Early enough for a live one to answer before it counts as down.
      if (id === leader.id || tick - heardAt < options.peerDownTicks / 2) continue;
      if (leader.isAsleep) this.wake(leader);
      leader.heardAt?.set(id, heardAt);
    }
  }

  /** A leader whose peers have everything asks them to sleep; when all do, it sleeps, too. */
  mayBegin(peer: Peer): void {
    if (peer.phase.kind !== "normal" || !peer.raft.isQuiet || peer.proposals.size > 0 || peer.queued.length > 0) {
      peer.quietTicks = 0;
      peer.wantsSleep = false;
      return;
    }
    if (++peer.quietTicks < this.#uses.runtime.options.hibernateTicks) return;
    const others = peer.region.peers.filter(({ id }) => id !== peer.id).length;
    if (others === 0) return this.#sleep(peer);
    peer.sleepers ??= new Set();
    peer.wantsSleep = true;
  }

  answered(peer: Peer, from: number): void {
    if (peer.sleepers === null || peer.isAsleep) return;
    peer.sleepers.add(from);
    if (peer.sleepers.size < peer.region.peers.length - 1 || !peer.raft.isQuiet) return;
    peer.wantsSleep = false;
    peer.sleepers = null;
    this.#sleep(peer);
  }

  /** A follower that has everything, asked to sleep by its leader. */
  follow(peer: Peer): void {
    const { raft } = peer;
    if (
      peer.isLeader ||
      raft.leader === 0 ||
      raft.mayBeRolledBack ||
      raft.committed !== raft.lastIndex ||
      peer.applied !== raft.committed ||
      peer.phase.kind !== "normal"
    )
      return;
    this.#sleep(peer);
  }

  #sleep(peer: Peer): void {
    peer.isAsleep = true;
    this.#uses.replicas.awake.delete(peer);
    // Frees working state, which adds up over many regions. These rounds are too old for a lease, so the next read starts a new one.
    peer.rounds = [];
    peer.heardAt = null;
  }
}
