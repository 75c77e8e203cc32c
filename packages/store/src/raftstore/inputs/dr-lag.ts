/** Measures what the DR centre lacks, and how long commits have been waiting for it. */
import { dr } from "@skein/kvproto";
import { committedIndex, type Entry } from "@skein/raft";
import { Backlog } from "../core/backlog.ts";
import { isAdministrative } from "../core/codec.ts";
import type { Centres } from "../state/centres.ts";
import type { Peer } from "../state/peer.ts";
import { initialApplyState } from "../state/records.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly centres: Centres;
}

const regionsReportedMax = 1000;

export class DrLag {
  /** Followers count too, because they may lead later. Null while there is nothing to count. */
  #backlogs: WeakMap<Peer, Backlog> | null = null;
  #stalls = new Map<Peer, { readonly committed: number; readonly sinceMs: number }>();
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  orderChanged(before: dr.Order): void {
    const { replicas, centres } = this.#uses;
    const { phase } = centres.order;
    if (phase === "majority" || phase === "sync") this.#backlogs = null;
    else if (phase === "async_wait" || before.phase === "sync")
      this.#backlogs = new WeakMap([...replicas.peers.values()].map((peer) => [peer, new Backlog(peer.raft.committed)]));
    else this.#backlogs ??= new WeakMap();
  }

  committed(peer: Peer, entries: readonly Entry[]): void {
    if (this.#backlogs === null) return;
    const backlog = backlogOf(this.#backlogs, peer);
    const nowMs = this.#uses.runtime.world.clock.monotonicMs();
    for (const { index, data } of entries) backlog.add(index, isAdministrative(data) ? 0 : data.length, nowMs);
  }

  measure(): dr.StoreLag | null {
    const { runtime, replicas, centres } = this.#uses;
    if (this.#backlogs === null) return null;
    const nowMs = runtime.world.clock.monotonicMs();
    const lags: dr.Lag[] = [];
    for (const peer of replicas.peers.values()) {
      // A paused store may not have noticed that others lead its regions now.
      if (!peer.isLeader || centres.isPaused(runtime.storeId)) continue;
      const backlog = backlogOf(this.#backlogs, peer);
      backlog.skipTo(peer.applied);
      const drVoters = peer.region.peers.filter(({ storeId, role }) => role !== "learner" && centres.isDr(storeId));
      for (const { id } of drVoters) backlog.acknowledge(peer.raft.progress.get(id)?.match ?? 0);
      const lag = backlog.lag(peer.regionId, nowMs);
      // Without a voter there, the DR centre may lack the whole region, not just what was counted.
      lags.push(drVoters.length === 0 ? { ...lag, is_partial: true } : lag);
    }
    const behind = lags.filter(({ entries }) => entries > 0).sort((a, b) => b.bytes - a.bytes);
    return {
      regions_measured: lags.length,
      regions_behind: behind.length,
      total: dr.sumOfLags(lags),
      regions: behind.slice(0, regionsReportedMax),
    };
  }

  /** The longest time for which a leader has committed nothing although a majority has more. */
  stalledMs(): number {
    const { runtime, replicas, centres } = this.#uses;
    const before = this.#stalls;
    this.#stalls = new Map();
    if (centres.order.phase === "majority") return 0;
    const nowMs = runtime.world.clock.monotonicMs();
    let earliestMs = nowMs;
    for (const peer of replicas.awake) {
      const { committed, lastIndex, membership, progress } = peer.raft;
      if (!peer.isLeader || committed === lastIndex || centres.commitGroups(peer) === null) continue;
      if (committedIndex(membership, (id) => progress.get(id)?.match ?? 0) <= committed) continue;
      const known = before.get(peer);
      const stall = known?.committed === committed ? known : { committed, sinceMs: nowMs };
      this.#stalls.set(peer, stall);
      earliestMs = Math.min(earliestMs, stall.sinceMs);
    }
    return Math.round(nowMs - earliestMs);
  }
}

/** A region that a split creates starts with an empty backlog: earlier writes are in its parent's. */
function backlogOf(backlogs: WeakMap<Peer, Backlog>, peer: Peer): Backlog {
  const backlog = backlogs.get(peer) ?? new Backlog(initialApplyState.applied);
  backlogs.set(peer, backlog);
  return backlog;
}
