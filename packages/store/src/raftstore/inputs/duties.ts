/** The periodic work of a store. */
import type { Applier } from "../data/applier.ts";
import type { Lifecycle } from "../data/lifecycle.ts";
import type { Reads } from "../data/reads.ts";
import type { Writes } from "../data/writes.ts";
import type { LogGc } from "../orders/log-gc.ts";
import type { Merging } from "../orders/merging.ts";
import type { RegionChecks } from "../orders/region-checks.ts";
import type { PdLink } from "../pd-link.ts";
import type { Centres } from "../state/centres.ts";
import type { CopiedReplicas } from "../state/copied-replicas.ts";
import type { Peer } from "../state/peer.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { RollCall } from "../turn/roll-call.ts";
import type { Sleep } from "../turn/sleep.ts";
import type { Turn } from "../turn/turn.ts";
import type { Reports } from "./reports.ts";
import { askWhatBecame } from "./what-became.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly centres: Centres;
  readonly copied: CopiedReplicas;
  readonly pd: PdLink;
  readonly turn: Turn;
  readonly sleep: Sleep;
  readonly rollCall: RollCall;
  readonly writes: Writes;
  readonly reads: Reads;
  readonly applier: Applier;
  readonly lifecycle: Lifecycle;
  readonly merging: Merging;
  readonly logGc: LogGc;
  readonly regionChecks: RegionChecks;
  readonly reports: Reports;
}

export class Duties {
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  tick(): void {
    const { runtime, replicas, copied, turn, applier, logGc, reports } = this.#uses;
    const tick = ++runtime.tick;
    for (const peer of replicas.awake) this.#tickPeer(peer);
    if (applier.hasWork) turn.runSoon();
    if (tick % runtime.options.logGcTicks === 0) logGc.collect();
    copied.tick();
    reports.tick();
    if (tick % runtime.options.storeHeartbeatTicks === 0 || tick === 1) runtime.background(reports.store());
  }

  #tickPeer(peer: Peer): void {
    const { runtime, turn, sleep, rollCall, writes, reads, merging, logGc, regionChecks } = this.#uses;
    const { tick, options } = runtime;
    peer.raft.tick();
    // Even replicas that were removed are part of a frozen DR copy.
    if (peer.raft.leader !== 0 || !peer.isInitialized || this.#uses.centres.isFrozen(runtime.storeId)) peer.leaderlessTicks = 0;
    else if (++peer.leaderlessTicks % options.staleCheckTicks === 0) runtime.background(askWhatBecame(this.#uses, peer));
    reads.tick(peer);
    rollCall.tick(peer);
    writes.tick(peer);
    merging.tick(peer);
    if (peer.isLeader) {
      if (tick % options.logGcTicks === 0) logGc.propose(peer);
      regionChecks.tick(peer);
      if (options.hibernate) sleep.mayBegin(peer);
    }
    turn.markDirty(peer);
  }
}
