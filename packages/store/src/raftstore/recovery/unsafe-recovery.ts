/**
 * The store's part in an unsafe recovery: fetch a plan, carry it out, report, until the placement driver has none. There is one such
 * loop at a time, so a report reflects every plan before it, and forced leadership ends with the loop.
 */
import type { pdpb } from "@skein/kvproto";
import type { Input } from "@skein/rpc";
import { peerOn, type Region } from "../core/region.ts";
import type { Lifecycle } from "../data/lifecycle.ts";
import { type PdLink, regionFromWire } from "../pd-link.ts";
import { applyStateWrite, initialApplyState, regionStateWrite } from "../state/records.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";
import type { Turn } from "../turn/turn.ts";
import type { ForcedLeaders } from "./forced-leaders.ts";
import { replicaReport } from "./replica-report.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly pd: PdLink;
  readonly turn: Turn;
  readonly lifecycle: Lifecycle;
  readonly forcedLeaders: ForcedLeaders;
}

/** While other stores finish a round. */
const pollMs = 100;

export class UnsafeRecovery {
  #isActive = false;
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  /** A heartbeat has shown that a recovery or a dry run is in progress. */
  join(): void {
    if (this.#isActive) return;
    this.#isActive = true;
    this.#uses.runtime.background(this.#followPlans());
  }

  async #followPlans(): Promise<void> {
    const { runtime, replicas, forcedLeaders } = this.#uses;
    let plan = await this.#send({});
    while (plan !== null && !runtime.isClosed) {
      if (plan.step === 0) {
        await runtime.world.clock.sleep(pollMs, runtime.signal);
        plan = await this.#send({});
      } else {
        await this.#carryOut(plan);
        const step: number = plan.step;
        for (const part of await replicaReport(runtime, replicas)) if (plan !== null) plan = await this.#send({ ...part, step });
      }
    }
    runtime.guard(() => forcedLeaders.exitAll());
    this.#isActive = false;
  }

  async #send(report: Input<pdpb.StoreReport>): Promise<pdpb.RecoveryPlan | null> {
    const { runtime, pd } = this.#uses;
    try {
      return await pd.recoveryReport(runtime.storeId, report);
    } catch (error) {
      runtime.world.log.warn("unsafe recovery pauses until the placement driver answers a heartbeat", { error });
      return null;
    }
  }

  async #carryOut(plan: pdpb.RecoveryPlan): Promise<void> {
    const { runtime, replicas, lifecycle, forcedLeaders } = this.#uses;
    const counts = {
      forcedLeaders: plan.force_leader?.enter_force_leaders.length ?? 0,
      demotions: plan.demotes.length,
      removedReplicas: plan.tombstones.length,
      emptyRegions: plan.creates.length,
    };
    if (Object.values(counts).some((count) => count > 0)) runtime.world.log.warn("carrying out an unsafe recovery plan", counts);
    await runtime.removedStores.add(plan.removed_stores);
    if (plan.force_leader !== null) return forcedLeaders.enter(plan.force_leader);
    await Promise.all(plan.tombstones.flatMap((id) => replicas.peers.get(id) ?? []).map((peer) => lifecycle.destroy(peer)));
    await Promise.all(plan.creates.map((region) => this.#createEmpty(regionFromWire(region))));
    await forcedLeaders.demote(plan.demotes);
    forcedLeaders.exitAll();
  }

  /** Does nothing when the range is taken: the plan is a repetition, or the next report shows the obstacle. */
  async #createEmpty(region: Region): Promise<void> {
    const { runtime, replicas, turn } = this.#uses;
    const own = peerOn(region, runtime.storeId);
    if (own === undefined || !replicas.mayCreate(region.id, own.id)) return;
    if (replicas.ranges.overlapping(region).length > 0 || replicas.reservedIn(region) !== undefined) return;
    const release = replicas.reserve(region);
    const state = regionStateWrite({ kind: "normal", region, peerId: own.id, merge: null, snapshot: null });
    await runtime.engine.write([state, applyStateWrite(region.id, initialApplyState)], { sync: true });
    release();
    const peer = replicas.add({ id: own.id, region, phase: { kind: "normal" }, applyState: initialApplyState, isRestarted: false });
    peer.raft.campaign();
    turn.markDirty(peer);
  }
}
