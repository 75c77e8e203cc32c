/**
 * Asks the members of a region who leads it. After a restart, if nobody does, a replica need not wait for the promises that it may have
 * made in its last life to expire (SPEC S11).
 */
import type { Envelope, EnvelopeBody } from "../core/codec.ts";
import { membershipOf, peerById } from "../core/region.ts";
import type { Peer } from "../state/peer.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Outbox } from "./outbox.ts";
import type { Sleep } from "./sleep.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly outbox: Outbox;
  readonly sleep: Sleep;
}

export class RollCall {
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  /** A leader responds, and so does a store that no longer has the region. */
  ask(peer: Peer): void {
    const { runtime, outbox, sleep } = this.#uses;
    sleep.wake(peer);
    for (const other of peer.region.peers) {
      if (other.id === peer.id || peer.notLeading?.has(other.id) === true) continue;
      if (peer.notLeading === null) outbox.notify(peer, other, { kind: "wake" });
      else outbox.notify(peer, other, { kind: "began", life: runtime.life, answers: 0, term: peer.bornTerm });
    }
  }

  afterRestart(peer: Peer): void {
    if (peer.hasData && peer.raft.isSilentOfRestart) peer.notLeading = new Set();
    this.ask(peer);
  }

  /** Members that have not answered are asked again: their stores may start later. */
  tick(peer: Peer): void {
    if (peer.notLeading === null) return;
    if (peer.raft.isSilentOfRestart) this.ask(peer);
    else peer.notLeading = null;
  }

  /** A replica that knows of another membership, or of a leader outside of it, does not answer. */
  receive(peer: Peer, { from, to, epoch }: Envelope, { life, answers, term }: Extract<EnvelopeBody, { kind: "began" }>): void {
    const { runtime, outbox } = this.#uses;
    const { region, raft } = peer;
    if (to.id !== peer.id || !peer.hasData || peerById(region, from.id) === undefined) return;
    if (epoch.confVer !== region.confVer || peer.log.hasChangeAfter(peer.applied)) return;
    if (life !== 0) {
      peer.othersBegan = true;
      raft.leaderGone(from.id, term);
    }
    if (answers === runtime.life) peer.notLeading?.add(from.id);
    const asks = peer.notLeading !== null && !peer.notLeading.has(from.id) ? runtime.life : 0;
    const isLed = peer.isLeader || (raft.leader !== 0 && peerById(region, raft.leader) === undefined);
    if (life !== 0 && !isLed && peer.writesPending === 0)
      outbox.notify(peer, from, { kind: "began", life: asks, answers: life, term: peer.bornTerm });
    if (peer.notLeading === null || !region.peers.every(({ id }) => id === peer.id || peer.notLeading?.has(id) === true)) return;
    peer.notLeading = null;
    // Members that did not restart no longer take it for their leader.
    if (!peer.othersBegan) return raft.endSilence(1);
    // They campaign in an order that differs by region, which spreads the leaders and avoids split votes.
    const { voters } = membershipOf(region);
    const place = (voters.indexOf(peer.id) + region.id) % Math.max(1, voters.length);
    raft.endSilence(1 + place * 3 + runtime.world.random.below(2));
  }
}
