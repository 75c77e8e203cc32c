/** Promotion, rejoin and demotion as a component of the placement driver. The leader runs a confirmed plan, with or without pd-ctl. */

import { detailOf, pdErrors } from "../errors.ts";
import type { Recoveries } from "../recovery/recoveries.ts";
import type { Measurement } from "../replication/core/measurement.ts";
import { countText } from "../replication/core/words.ts";
import type { ReplicationMode } from "../replication/replication-mode.ts";
import type { RuleManager } from "../rules/manager.ts";
import type { PdComponent } from "../server/component.ts";
import { api, type HttpRoute, json, refusal } from "../server/http-routes.ts";
import { dataFindings, type FailoverStatus, lagFindings, otherCentre, type Plan, stepTexts } from "./core/plan.ts";
import { type Action, type FailoverRecord, type FailoverRequest, nextStep, recordKey, stateOf } from "./core/record.ts";
import { failoverErrors } from "./errors.ts";
import { currentLayout, planners, readRecord } from "./planner.ts";
import { requestOf } from "./request.ts";
import { stepRunners, type Term } from "./steps.ts";

const retryMs = 1000;

export interface FailoverComponent extends PdComponent {
  /** While a promotion runs: what the DR centre lacked before the promotion switched DR Auto-Sync off. */
  readonly lagAtPromotion: () => Measurement | null;
}

/** Must start after the components that it uses. */
export function createFailover(rules: RuleManager, recoveries: () => Recoveries, replication: ReplicationMode): FailoverComponent {
  let failover: Failover | null = null;
  const current = () => {
    if (failover === null) throw pdErrors.notLeader([]);
    return failover;
  };
  const routesOf = (action: Action): HttpRoute[] => [
    {
      method: "POST",
      path: `${api}/dr/${action}/plan`,
      handle: async (request) => json((await current().plan(action, requestOf(request))).plan),
    },
    { method: "POST", path: `${api}/dr/${action}`, handle: async (request) => json(await current().start(action, requestOf(request))) },
  ];
  return {
    name: "failover",
    lagAtPromotion: () => failover?.lagAtPromotion ?? null,
    start: async (pd, signal) => {
      failover = new Failover({ pd, rules, recoveries: recoveries(), signal }, replication);
      signal.addEventListener("abort", () => (failover = null), { once: true });
      await failover.resume();
    },
    routes: () => [
      ...(["promote", "rejoin", "demote"] as const).flatMap(routesOf),
      { method: "GET", path: `${api}/dr/failover`, handle: async () => json(await current().status()) },
    ],
  };
}

class Failover {
  readonly #term: Term;
  readonly #replication: ReplicationMode;
  #latest: FailoverRecord | null = null;
  #isStarting = false;

  constructor(term: Term, replication: ReplicationMode) {
    this.#term = term;
    this.#replication = replication;
  }

  get lagAtPromotion(): Measurement | null {
    const record = this.#latest;
    return record?.action === "promote" && stateOf(record) === "running" ? (record.evidence.lag ?? null) : null;
  }

  async resume(): Promise<void> {
    this.#latest = await readRecord<FailoverRecord>(this.#term.pd.metadata, recordKey);
    void this.#drive();
  }

  /** The record is null when there is nothing new to start. */
  async plan(action: Action, request: FailoverRequest): Promise<{ readonly plan: Plan; readonly record: FailoverRecord | null }> {
    const latest = this.#latest;
    const state = latest === null ? "failed" : stateOf(latest);
    if (latest !== null && state !== "failed") {
      const other = this.#otherCentre(latest);
      const isSame =
        latest.action === action &&
        latest.centre === request.centre &&
        latest.asPrimary === request.asPrimary &&
        request.alsoFailed.every((id) => latest.alsoFailed.includes(id));
      if (isSame && (state === "running" || this.#isInEffect(latest)))
        return { plan: { state, other_centre: other, findings: [], steps: stepTexts(latest, other) }, record: null };
      if (state === "running")
        throw failoverErrors.refused([
          `dr ${latest.action} ${latest.centre} is running; wait for it, or end its recovery with: unsafe remove-failed-stores abort`,
        ]);
    }
    return await planners[action]({ ...this.#term, state: this.#replication.state(), lag: this.#replication.lastLag(), latest }, request);
  }

  /** Resolves when the plan is durable. */
  async start(action: Action, request: FailoverRequest): Promise<Plan> {
    if (this.#isStarting) throw refusal(503, "another request is being checked");
    this.#isStarting = true;
    try {
      const { plan, record } = await this.plan(action, request);
      if (record !== null) {
        await this.#save(record);
        void this.#drive();
      }
      return plan;
    } finally {
      this.#isStarting = false;
    }
  }

  async status(): Promise<FailoverStatus | null> {
    const record = this.#latest;
    if (record === null) return null;
    const other = this.#otherCentre(record);
    return {
      action: record.action,
      centre: record.centre,
      state: stateOf(record),
      started: new Date(record.startedMs).toISOString(),
      steps: stepTexts(record, other),
      steps_done: record.stepsDone,
      error: record.error,
      findings: record.action === "promote" ? await this.#outcome(record, other) : [],
      warnings: this.#term.recoveries.warnings,
    };
  }

  /** The findings of the recovery override the promise of the replication state. */
  async #outcome(record: FailoverRecord, other: string): Promise<string[]> {
    const { journal } = this.#term.recoveries;
    const runs = stateOf(record) === "finished" ? journal.runs.filter(({ startedMs }) => startedMs >= record.evidence.takenAtMs) : [];
    const losses: string[] = [];
    for (const run of runs) {
      const count = (await journal.manifest(run, ({ outcome }) => outcome === "lost")).length;
      if (count > 0)
        losses.push(`Data: ${countText(count, "key range")} LOST ENTIRELY; see: unsafe remove-failed-stores history ${run.id}`);
    }
    return losses.length > 0 ? [...losses, ...lagFindings(record)] : dataFindings(record, other);
  }

  #otherCentre({ layout, centre }: FailoverRecord): string {
    return otherCentre((layout ?? currentLayout(this.#term)).config, centre);
  }

  #isInEffect({ action, layout }: FailoverRecord): boolean {
    const { mode, drAutoSync } = this.#term.pd.config.current.replicationMode;
    return action === "promote" ? mode === "majority" : mode !== "majority" && drAutoSync.primary === layout?.config.primary;
  }

  /** Never rejects. */
  async #drive(): Promise<void> {
    const { pd, signal } = this.#term;
    while (!signal.aborted && this.#latest !== null && stateOf(this.#latest) === "running") {
      try {
        await this.#save(await this.#advance(this.#latest));
      } catch (error) {
        if (!signal.aborted) pd.log.warn("the progress of the failover cannot be saved; retrying", { error });
        await pd.world.clock.sleep(retryMs, signal).catch(() => {}); // the loop checks the signal
      }
    }
  }

  async #advance(record: FailoverRecord): Promise<FailoverRecord> {
    const { action, centre, layout, evidence } = record;
    const step = nextStep(record);
    if (step === null) return record;
    if (layout === null) {
      // The plan was made from DR_STATE, which has only the totals.
      const saved = this.#replication.lastLag();
      const lag = evidence.lag ? { ...evidence.lag, regions: saved?.regions ?? [], regionsMeasuredAt: saved?.total.measured_at } : null;
      return { ...record, evidence: { ...evidence, lag }, layout: currentLayout(this.#term) };
    }
    this.#term.pd.log.warn(`dr ${action} starts a step`, { centre, step });
    try {
      await stepRunners[step](this.#term, record, layout);
      return { ...record, stepsDone: record.stepsDone + 1 };
    } catch (error) {
      this.#term.signal.throwIfAborted();
      this.#term.pd.log.error(`dr ${action} failed`, { centre, step, error });
      return { ...record, error: detailOf(error) };
    }
  }

  async #save(record: FailoverRecord): Promise<void> {
    this.#term.signal.throwIfAborted(); // this member may lead again by now
    await this.#term.pd.metadata.put(recordKey, JSON.stringify(record));
    this.#latest = record;
  }
}
