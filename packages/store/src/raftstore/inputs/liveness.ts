/**
 * Fast failover with one lease per store (SPEC S15). Each store announces several times per lease that it is alive, and its leaders
 * never read on the strength of a heartbeat that is older than that lease. Once a store has been silent for its whole lease, followers
 * therefore owe its leaders nothing, and campaign without waiting for an election timeout. Idle regions stay asleep until then.
 */
import type { Envelope } from "../core/codec.ts";
import { membershipOf } from "../core/region.ts";
import { StoreLeases } from "../core/store-leases.ts";
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { StoreTransport } from "../transport/transport.ts";
import type { Sleep } from "../turn/sleep.ts";
import type { Turn } from "../turn/turn.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly transport: StoreTransport;
  readonly turn: Turn;
  readonly sleep: Sleep;
}

/** A voter whose leader's store is silent. */
interface Orphan {
  readonly term: number;
  /** The voters that are left campaign in turn, one per beat, which avoids split votes. */
  readonly rivals: number;
  beatsLeft: number;
  triesLeft: number;
}

const beatsPerLease = 8;
/** Another voter may notice the silence a little later, and refuse until then. */
const triesMax = 3;
/** Until the next election after a split vote. */
const retryTicks = 3;

export class Liveness {
  readonly #leases = new StoreLeases();
  /** Stores that have spoken to this one since their connection last broke. */
  readonly #listeners = new Set<number>();
  readonly #orphans = new Map<Peer, Orphan>();
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  start(): void {
    const { runtime } = this.#uses;
    const beatMs = Math.ceil(runtime.options.storeLeaseMs / beatsPerLease);
    if (beatMs === 0) return;
    runtime.every(beatMs, () => {
      this.#announce();
      this.#campaign();
      // Counted in beats, not by the clock: a store that was frozen itself has not listened.
      for (const storeId of this.#leases.pass(beatMs)) this.#abandon(storeId);
    });
  }

  /** Must see every message before Raft does. */
  heard({ from, content }: Envelope): void {
    this.#listeners.add(from.storeId);
    this.#uses.sleep.heard(from.storeId);
    if (content.kind === "alive") this.#leases.announced(from.storeId, content.leaseMs);
    else this.#leases.heard(from.storeId);
  }

  unreachable(storeId: number): void {
    this.#listeners.delete(storeId);
  }

  #announce(): void {
    const { runtime, transport } = this.#uses;
    const from = { id: 0, storeId: runtime.storeId };
    const content = { kind: "alive", leaseMs: runtime.options.storeLeaseMs } as const;
    for (const storeId of this.#listeners)
      transport.send({ regionId: 0, from, to: { id: 0, storeId }, epoch: { confVer: 0, version: 0 }, content });
    transport.flush();
  }

  #abandon(storeId: number): void {
    const { runtime, replicas, sleep } = this.#uses;
    let regions = 0;
    for (const peer of replicas.peers.values()) {
      const { leader, term } = peer.raft;
      if (peer.isLeader || peer.storeOf.get(leader) !== storeId) continue;
      regions++;
      sleep.wake(peer);
      peer.raft.leaderGone(leader, term);
      const voters = membershipOf(peer.region).voters.filter((id) => id !== leader);
      if (!peer.hasData || !voters.includes(peer.id)) continue;
      // Region ids grow in equal steps, so they are scrambled to spread the new leaders.
      const place = (voters.indexOf(peer.id) + (Math.imul(peer.regionId, 0x9e3779b1) >>> 16)) % voters.length;
      this.#orphans.set(peer, { term, rivals: voters.length, beatsLeft: 1 + place, triesLeft: triesMax });
      peer.raft.standSoon(retryTicks + place);
    }
    if (regions > 0) runtime.world.log.warn("a store is not responding; its regions are electing new leaders", { storeId, regions });
  }

  #campaign(): void {
    for (const [peer, orphan] of this.#orphans) {
      const { raft } = peer;
      if (!peer.hasData || raft.leader !== 0 || raft.term !== orphan.term || orphan.triesLeft === 0) this.#orphans.delete(peer);
      else if (--orphan.beatsLeft === 0) {
        orphan.beatsLeft = orphan.rivals;
        orphan.triesLeft--;
        raft.campaign();
        this.#uses.turn.markDirty(peer);
      }
    }
  }
}
