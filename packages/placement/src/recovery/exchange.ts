/** The conversation with the surviving stores: a plan goes out in the answer to a heartbeat, and a report comes back in another. */
import { unlessAborted } from "@skein/base";
import type { pdpb } from "@skein/kvproto";
import type { Input } from "@skein/rpc";
import { isDisconnected } from "../cluster/core/store-state.ts";
import type { StoreId, StoreMeta } from "../core/model.ts";
import type { PdServices } from "../server/services.ts";
import { idList } from "./core/losses.ts";
import type { StoreReport } from "./core/survey.ts";
import { partOf, type ReportPart, reportOf } from "./messages.ts";

type Plan = Input<pdpb.RecoveryPlan>;

interface OpenRound {
  readonly step: number;
  readonly planOf: (storeId: StoreId) => Plan;
  readonly dispatched: Set<StoreId>;
  readonly reports: Map<StoreId, StoreReport>;
  readonly parts: Map<StoreId, ReportPart[]>;
  readonly complete: () => void;
}

/** Stores send a heartbeat as soon as they find a new leader. Until then it cannot tell live stores from dead ones. */
export const reconnectMs = 5_000;

export class Exchange {
  readonly failedStores: readonly StoreId[];
  readonly #pd: PdServices;
  /** Stays after an interrupted round, to explain who was missing. */
  #round: OpenRound | null = null;

  constructor(pd: PdServices, failedStores: readonly StoreId[]) {
    this.#pd = pd;
    this.failedStores = failedStores;
  }

  get survivors(): StoreMeta[] {
    const stores = this.#pd.cluster.stores().map(({ meta }) => meta);
    return stores.filter(
      ({ id, state, isPhysicallyDestroyed }) => state !== "tombstone" && !isPhysicallyDestroyed && !this.failedStores.includes(id),
    );
  }

  /** Survivors that send no heartbeats either. */
  get disconnected(): StoreMeta[] {
    const { nowMs } = this.#pd.cluster;
    return nowMs - this.#pd.leaderSinceMs < reconnectMs ? [] : this.awaited.filter((store) => isDisconnected(store, nowMs));
  }

  get awaited(): StoreMeta[] {
    return this.survivors.filter(({ id }) => this.#round?.reports.has(id) !== true);
  }

  /** Resolves when every survivor has carried out its plan and reported. */
  async round(planOf: OpenRound["planOf"], signal: AbortSignal): Promise<ReadonlyMap<StoreId, StoreReport>> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const reports = new Map<StoreId, StoreReport>();
    // An id is unique across runs and leaders, so a late report is never taken for a current one.
    const step = await this.#pd.ids.alloc();
    signal.throwIfAborted();
    this.#round = { step, planOf, dispatched: new Set(), reports, parts: new Map(), complete: resolve };
    await unlessAborted(promise, signal);
    this.#round = null;
    return reports;
  }

  /** The plan is repeated until the store reports. Step 0 asks it to check again shortly. */
  answer(storeId: StoreId, report: pdpb.StoreReport | null): Plan | null {
    const store = this.survivors.find(({ id }) => id === storeId);
    if (store === undefined) return null;
    const round = this.#round;
    if (round === null) return { step: 0 };
    if (report?.step === round.step) takePart(round, store, report);
    if (this.awaited.length === 0) round.complete();
    if (round.reports.has(storeId) || report?.has_more === true) return { step: 0 };
    round.dispatched.add(storeId);
    return { ...round.planOf(storeId), step: round.step };
  }

  progress(): { readonly info: string; readonly details?: readonly string[] } {
    const round = this.#round;
    const count = this.survivors.length;
    if (round === null) return { info: `Collected reports from all ${count} alive stores` };
    const awaited = this.awaited.map(({ id }) => id);
    return {
      info: `Collecting reports from alive stores(${round.reports.size}/${count})`,
      details: [
        `Stores that have not dispatched plan: ${idList(awaited.filter((id) => !round.dispatched.has(id)))}`,
        `Stores that have reported to PD: ${idList(round.reports.keys())}`,
        `Stores that have not reported to PD: ${idList(awaited.filter((id) => round.dispatched.has(id)))}`,
        ...this.disconnected.map((store) => this.adviceFor(store)),
      ],
    };
  }

  adviceFor(store: StoreMeta): string {
    const name = `Store ${store.id} (${store.address})`;
    return isDisconnected(store, this.#pd.cluster.nowMs)
      ? `${name} is disconnected. Start it; if it is lost too, abort any running recovery and add it to the failed stores by id, without --auto-detect (with dr promote: --also-failed ${store.id}).`
      : `${name} has not reported. Check its log, and that it runs the same release as the placement driver.`;
  }
}

/** A report with a part missing never counts: its regions would look lost. */
function takePart(round: OpenRound, store: StoreMeta, report: pdpb.StoreReport): void {
  const earlier = round.parts.get(store.id) ?? [];
  if (report.part > earlier.length) return;
  const parts = [...earlier.slice(0, report.part), partOf(store.id, report)];
  round.parts.set(store.id, report.has_more ? parts : []);
  if (!report.has_more) round.reports.set(store.id, reportOf(store, parts));
}
