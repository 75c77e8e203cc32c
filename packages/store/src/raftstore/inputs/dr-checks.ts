/** During `sync_recover`, each leader checks that both centres have its log and reports it (SPEC D2). */
import type { Region } from "../core/region.ts";
import type { Centres } from "../state/centres.ts";
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Turn } from "../turn/turn.ts";
import type { Reports } from "./reports.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly centres: Centres;
  readonly turn: Turn;
  readonly reports: Reports;
}

interface Check {
  readonly term: number;
  readonly region: Region;
  /** A round of heartbeats that began after the order. Its answers show that this peer still leads and both centres are alive. */
  readonly round: number;
  /** The end of the log at `atMs`. */
  index: number;
  atMs: number;
}

/** A region has caught up when the other centre is less than this far behind. */
const repeatMs = 2000;
/** Per call, to keep the turns of the event loop short. */
const pingsMax = 1000;

export class DrChecks {
  #checks = new WeakMap<Peer, Check>();
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  restart(): void {
    this.#checks = new WeakMap();
  }

  advance(): void {
    const { runtime, replicas, centres, turn, reports } = this.#uses;
    if (centres.order.phase !== "catch_up" && centres.order.phase !== "verify") return;
    const nowMs = runtime.world.clock.monotonicMs();
    let pings = 0;
    for (const peer of replicas.peers.values()) {
      if (!peer.isLeader || centres.isConfirmed(peer)) continue;
      const check = this.#checkOf(peer);
      const outcome = this.#outcome(peer, check);
      if (outcome === "passed") {
        centres.confirm(peer);
        reports.region(peer);
      } else if (outcome === "open" && nowMs - check.atMs >= repeatMs && pings++ < pingsMax) {
        check.atMs = nowMs;
        if (!centres.isEnforced) check.index = peer.raft.lastIndex;
        peer.raft.ping();
        turn.markDirty(peer);
      }
    }
  }

  #checkOf(peer: Peer): Check {
    const { raft, region } = peer;
    const known = this.#checks.get(peer);
    if (known?.term === raft.term && known.region === region) return known;
    const check = { term: raft.term, region, round: raft.round + 1, index: raft.lastIndex, atMs: Number.NEGATIVE_INFINITY };
    this.#checks.set(peer, check);
    return check;
  }

  #outcome(peer: Peer, { round, index }: Check): "passed" | "open" | "oneCentre" {
    const { centres } = this.#uses;
    const { raft, region, applied } = peer;
    const answered = centres.roundInBoth(peer);
    if (answered === null) return "oneCentre";
    // Applied too, because one of these entries may remove the last voter of a centre.
    if (answered < round || applied < index) return "open";
    return (centres.reachedInBoth(region, (id) => raft.progress.get(id)?.match ?? 0) ?? 0) >= index ? "passed" : "open";
  }
}
