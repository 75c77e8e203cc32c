/** Ends the wait of a merge's source: the target's leader absorbs it, or the source rolls back (SPEC M1, M2). */
import type { MergeState } from "../core/codec.ts";
import { hasMovedOn } from "../core/merge.ts";
import { epochOf, membershipOf, sameEpoch } from "../core/region.ts";
import type { Peer } from "../state/peer.ts";
import { regionStateIn } from "../state/records.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Orders } from "./orders.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly orders: Orders;
}

export class Merging {
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  tick(peer: Peer): void {
    if (peer.phase.kind === "merging" && ++peer.phase.ticks % this.#uses.runtime.options.mergeCheckTicks === 0) this.check(peer);
  }

  check(source: Peer): void {
    const { runtime, replicas, orders } = this.#uses;
    if (source.phase.kind !== "merging") return;
    const { merge, ticks } = source.phase;
    const target = replicas.peers.get(merge.target.id);
    if (source.applied < merge.commit || target?.isInitialized === false) return;
    if (target !== undefined && sameEpoch(target.region, merge.target)) return this.#commit(source, target, merge);
    if (!source.isLeader) return;
    // Had the target absorbed the source before it moved on, this replica would be gone. A target that was destroyed here at the
    // prepared epoch may have absorbed it elsewhere.
    const last = target?.region ?? regionStateIn(runtime.engine, merge.target.id)?.region;
    if (last !== undefined && hasMovedOn(last, merge.target))
      orders.attempt(source, { kind: "rollbackMerge", epoch: epochOf(source.region), commit: merge.commit });
    else if (target === undefined) this.#handOver(source, ticks);
  }

  #commit(source: Peer, target: Peer, { minIndex, commit }: MergeState): void {
    if (!target.isLeader || target.phase.kind !== "normal" || !target.hasAppliedOwnTerm) return;
    const entries = source.log.entries(Math.max(minIndex, source.log.firstIndex), commit + 1, Number.POSITIVE_INFINITY);
    if (entries.at(-1)?.index !== commit) return;
    this.#uses.orders.attempt(target, { kind: "commitMerge", epoch: epochOf(target.region), source: source.region, commit, entries });
  }

  /** A store without a peer of the target cannot see its state, so another store must lead and decide. */
  #handOver(source: Peer, ticks: number): void {
    const { runtime, orders } = this.#uses;
    const others = membershipOf(source.region).voters.filter((id) => id !== source.id);
    const round = Math.floor(ticks / runtime.options.electionTicks);
    const next = others[round % Math.max(1, others.length)];
    if (round > 0 && next !== undefined && !source.raft.isTransferring) orders.transferLeader(source.regionId, next);
  }
}
