/** The order of DR Auto-Sync that this store follows, and what it means for each replica (SPEC D1). */
import type { Clock } from "@skein/base";
import { dr } from "@skein/kvproto";
import { type CommitGroups, groupCommit, type Membership } from "@skein/raft";
import { decodeCommand } from "../core/codec.ts";
import { changePeers, membershipOf, peerById, type Region, sameEpoch } from "../core/region.ts";
import type { RegionReport } from "../pd-link.ts";
import type { Peer } from "./peer.ts";

const primaryGroup = 1;
const drGroup = 2;

export class Centres {
  #order = dr.majorityOrder;
  #groups = new Map<number, number>();
  #paused = new Set<number>();
  #isSelfPaused = false;
  #leaseEndMs = 0;
  /** The last order under which a message came from the primary centre. */
  #primaryHeardUnder = 0;
  /** Leaders that found both centres up to date under this order, with their term and region at the time. */
  #confirmed = new WeakMap<Peer, { readonly term: number; readonly region: Region }>();

  get order(): dr.Order {
    return this.#order;
  }

  /**
   * Every leader commits in both centres. A phase that this version does not know counts as the strictest. So does being paused: the
   * answers that a leader collected before must not let it go on alone.
   */
  get isEnforced(): boolean {
    const { phase } = this.#order;
    return this.#isSelfPaused || (phase !== "majority" && phase !== "async" && phase !== "catch_up");
  }

  follow(order: dr.Order, ownStoreId: number, askedAtMs: number): void {
    this.#leaseEndMs = askedAtMs + dr.orderLeaseMs;
    if (order.state_id !== this.#order.state_id) this.#confirmed = new WeakMap();
    this.#order = order;
    this.#groups = new Map(order.primary_stores.map((id) => [id, primaryGroup]));
    for (const id of order.dr_stores) this.#groups.set(id, drGroup);
    this.#paused = new Set(order.paused_stores);
    this.#isSelfPaused = this.#paused.has(ownStoreId);
  }

  /** No messages go to this store or are accepted from it. */
  isPaused(storeId: number): boolean {
    return this.#isSelfPaused || this.#paused.has(storeId);
  }

  /** The other stores may have paused this one, and may commit without it by now. */
  mayBePaused(clock: Clock): boolean {
    return this.#order.phase !== "majority" && (this.#isSelfPaused || clock.monotonicMs() >= this.#leaseEndMs);
  }

  heard(storeId: number): void {
    if (this.#groups.get(storeId) === primaryGroup) this.#primaryHeardUnder = this.#order.state_id;
  }

  /** The DR copy stays as it is until catching up really begins: the primary centre may have been lost just before it was ordered. */
  isFrozen(ownStoreId: number): boolean {
    const { phase, state_id } = this.#order;
    return this.#isSelfPaused || (phase === "catch_up" && this.isDr(ownStoreId) && this.#primaryHeardUnder !== state_id);
  }

  isDr(storeId: number): boolean {
    return this.#groups.get(storeId) === drGroup;
  }

  /** Null if a plain majority commits. */
  commitGroups(peer: Peer): CommitGroups | null {
    if (!this.isEnforced && !(this.#order.phase === "catch_up" && this.isConfirmed(peer))) return null;
    return { groupOf: (id) => this.#groupOf(peer.region, id), membershipAfter: (change) => membershipAfter(peer.region, change) };
  }

  /** The highest value that a majority and both centres have reached; null when the voters are not in both centres. */
  reachedInBoth(region: Region, valueOf: (peerId: number) => number): number | null {
    const { index, spansGroups } = groupCommit(membershipOf(region), valueOf, (id) => this.#groupOf(region, id));
    return spansGroups ? index : null;
  }

  /** The last round of heartbeats that a majority and both centres answered; null when the voters are not in both centres. */
  roundInBoth({ id: ownId, raft, region }: Peer): number | null {
    return this.reachedInBoth(region, (id) => (id === ownId ? raft.round : (raft.progress.get(id)?.heardRound ?? 0)));
  }

  /** Whether the leader's commits may have to wait for this peer. In `sync`, two of three voters are the leader and the remote one. */
  isAwaited({ id, region }: Pick<Peer, "id" | "region">, peerId: number): boolean {
    if (peerById(region, peerId)?.role === "learner") return false;
    if (this.#order.phase !== "sync") return true;
    const group = this.#groupOf(region, id);
    if (this.#groupOf(region, peerId) !== group) return true;
    return this.reachedInBoth(region, (each) => Number(each === id || this.#groupOf(region, each) !== group)) !== 1;
  }

  /** Why a membership change is not allowed now; null when it is. */
  whyRefused(region: Region, next: Region): string | null {
    const removed = region.peers.filter(({ id }) => peerById(next, id) === undefined);
    if (this.#order.phase === "async" && removed.some(({ storeId }) => this.isDr(storeId) && this.isPaused(storeId)))
      return "dr-auto-sync keeps the replicas of the DR centre while it is paused";
    const spansBoth = (each: Region) => this.reachedInBoth(each, () => 0) !== null;
    return this.isEnforced && spansBoth(region) && !spansBoth(next) ? "dr-auto-sync needs a voter in each data centre" : null;
  }

  confirm(peer: Peer): void {
    this.#confirmed.set(peer, { term: peer.raft.term, region: peer.region });
  }

  isConfirmed(peer: Peer): boolean {
    const confirmed = this.#confirmed.get(peer);
    return confirmed?.term === peer.raft.term && sameEpoch(confirmed.region, peer.region);
  }

  statusOf(peer: Peer): RegionReport["replication"] {
    const { phase, state_id } = this.#order;
    if (phase === "majority") return null;
    const isInBoth =
      phase === "sync" || phase === "async_wait" ? this.reachedInBoth(peer.region, () => 0) !== null : this.isConfirmed(peer);
    return { state: isInBoth ? "INTEGRITY_OVER_LABEL" : "SIMPLE_MAJORITY", state_id };
  }

  #groupOf(region: Region, peerId: number): number {
    return this.#groups.get(peerById(region, peerId)?.storeId ?? 0) ?? 0;
  }
}

function membershipAfter(region: Region, change: Uint8Array): Membership | null {
  const command = decodeCommand(change);
  if (command?.kind !== "changePeers" || command.epoch.confVer !== region.confVer) return null;
  const result = changePeers(region, command.changes, command.leaderId);
  return "refused" in result ? null : membershipOf(result.region);
}
