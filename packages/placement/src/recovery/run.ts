/**
 * One recovery, from its record to its end. Each round is journaled before it is sent to any store.
 *
 *   collect ─▶ bury the failed stores ─▶ (plan ─▶ journal ─▶ stores act and report)* ─▶ finished
 *        timeout, abort, a failed store's heartbeat ─▶ exit force leader ─▶ failed
 */

import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { timeLimit } from "@skein/base";
import type { RegionId, RegionMeta, StoreId } from "../core/model.ts";
import { detailOf, pdErrors } from "../errors.ts";
import type { Measurement } from "../replication/core/measurement.ts";
import type { PdServices } from "../server/services.ts";
import { failedStoresOf, lastKnownIn, recordsAhead } from "./cluster-facts.ts";
import { beyondPlan, drLagIn, expectedGaps, idList, isInSummary, type Loss, lossSummary, lostRange, rewoundRange } from "./core/losses.ts";
import { collectAgain, nextRound, type Round, type Stage } from "./core/planner.ts";
import { emptyPlan, planLines, type StorePlan, storePlans } from "./core/store-plans.ts";
import { type StoreReport, type Survey, surveyOf } from "./core/survey.ts";
import { recoveryErrors } from "./errors.ts";
import { Exchange, reconnectMs } from "./exchange.ts";
import { type Journal, type RunRecord, type StageOutput, timeText } from "./journal.ts";
import { planMessage } from "./messages.ts";

type Reports = ReadonlyMap<StoreId, StoreReport>;

const retryMs = 500;
/** Stores also end forced leadership when they find that no recovery runs, so this wait need not succeed. */
const exitMsMax = 15_000;
const namedRegionsMax = 100;

/** What a recovery needs besides the placement driver's services. */
export interface RecoveryHooks {
  readonly drLag: () => Measurement | null;
  /** Starts a garbage collection without waiting for it. */
  readonly collectGarbage: () => void;
}

export class Run {
  readonly exchange: Exchange;
  readonly #pd: PdServices;
  readonly #journal: Journal;
  readonly #hooks: RecoveryHooks;
  readonly #stop = new AbortController();
  readonly #stopSaved = Promise.withResolvers<void>();
  /** Regions in the manifest. */
  readonly #recovered = new Set<RegionId | null>();
  /** Hashes of the rounds in the journal: a retry adds nothing to it. */
  readonly #journaled = new Set<string>();
  #record: RunRecord;
  #stage: Stage = "collect report";
  #plans: ReadonlyMap<StoreId, StorePlan> = new Map();
  #gaps: Survey["gaps"] = [];
  #withoutQuorum: readonly RegionId[] = [];

  constructor(pd: PdServices, journal: Journal, record: RunRecord, hooks: RecoveryHooks) {
    this.#hooks = hooks;
    this.#pd = pd;
    this.#journal = journal;
    this.#record = record;
    this.exchange = new Exchange(pd, record.failedStores);
  }

  /** Resolves when the next leader would not resume the run either. */
  async abort(): Promise<void> {
    this.stop("aborted by the operator");
    await this.#stopSaved.promise;
    if (this.#record.state === "running" && this.#record.error === null) throw pdErrors.notLeader([]);
  }

  stop(why: string): void {
    this.#stop.abort(recoveryErrors.stopped([why]));
  }

  /** Returns when the run has ended or `lead` aborts. */
  async drive(lead: AbortSignal): Promise<void> {
    const { world, log } = this.#pd;
    // Each leader grants the whole timeout: the time without a placement driver is not the stores' fault.
    const timer = world.clock.timer(this.#record.timeoutMs, () => this.stop(`Exceeds timeout of ${this.#record.timeoutMs / 1000}s`));
    let { error } = this.#record;
    try {
      if (error === null) await this.#repair(AbortSignal.any([lead, this.#stop.signal]));
    } catch (cause) {
      error = detailOf(cause);
    }
    timer.cancel();
    while (!lead.aborted && this.#record.state === "running") {
      try {
        await this.#end(error, lead);
      } catch (cause) {
        if (!lead.aborted) log.warn("the end of the unsafe recovery cannot be saved; retrying", { error: cause });
        await world.clock.sleep(retryMs, lead).catch(() => {}); // the loop checks the signal
      }
    }
    this.#stopSaved.resolve();
  }

  async #repair(signal: AbortSignal): Promise<void> {
    for (const { region_id } of await this.#journal.read(this.#record, "losses")) this.#recovered.add(region_id);
    while (await this.#advance(signal));
  }

  /** False when nothing is left to do. */
  async #advance(signal: AbortSignal): Promise<boolean> {
    const { cluster, regions, world } = this.#pd;
    const reports = await this.#exchangeRound(signal);
    const failed = new Set([...this.#journal.removedStores, ...failedStoresOf(cluster, this.#record, reports)]);
    const survey = surveyOf(reports, (id) => failed.has(id));
    // Even with nothing to repair, one more round must make the survivors shut out the failed stores.
    const areShutOut = failed.size === this.#journal.removedStores.length;
    const round = nextRound(survey, this.#stage) ?? (areShutOut ? null : collectAgain);
    // Stores report at different moments, so a region that moved between two of them looks lost for one round.
    const areGapsConfirmed = isDeepStrictEqual(survey.gaps, this.#gaps);
    this.#gaps = survey.gaps;
    if (round?.stage === "create empty region" && !areGapsConfirmed) {
      this.#stage = "collect report";
      this.#plans = new Map();
      return true;
    }
    const broken = survey.regions.filter(({ hasQuorum }) => !hasQuorum);
    this.#withoutQuorum = broken.slice(0, namedRegionsMax).map(({ best }) => best.regionId);
    const drLag = drLagIn(this.#hooks.drLag());
    const losses: Loss[] = broken
      .filter(({ best }) => !this.#recovered.has(best.regionId))
      .map((region) => rewoundRange(region, lastKnownIn(cluster), drLag));
    const plans = await this.#plansOf(survey, round, losses);
    await this.#checkApproved(losses);
    await this.#noteGaps(survey);
    await this.#bury(failed, signal);
    if (round !== null && !(await this.#journalRound(round.stage, plans, losses))) await world.clock.sleep(retryMs, signal);
    regions.drop(recordsAhead(cluster, survey, (id) => this.#recovered.has(id)));
    if (round === null) return false;
    this.#stage = round.stage;
    this.#plans = plans;
    return true;
  }

  #exchangeRound(signal: AbortSignal): Promise<Reports> {
    // The reports of earlier rounds are in the old generation, where they would pile up until the heap has doubled.
    this.#hooks.collectGarbage();
    return this.exchange.round((id) => planMessage(this.#stage, this.#plans.get(id) ?? emptyPlan(), this.#journal.removedStores), signal);
  }

  /** Adds the ranges of new empty regions to `losses`. */
  async #plansOf(survey: Survey, round: Round | null, losses: Loss[]): Promise<Map<StoreId, StorePlan>> {
    const lastKnown = lastKnownIn(this.#pd.cluster);
    const idCount = round?.stage === "create empty region" ? 2 * round.actions.length : 0;
    let nextId = idCount === 0 ? 0 : (await this.#pd.ids.allocMany(idCount)) - idCount + 1;
    const surviving = survey.regions.reduce((highest, { newest }) => Math.max(highest, newest.version), 0);
    return storePlans(round?.actions ?? [], (range, storeId): RegionMeta => {
      const id = nextId++;
      losses.push({ ...lostRange(range, storeId, lastKnown), region_id: id });
      // Clients replace a cached region only by one with a higher version.
      const version = 1 + lastKnown(range).reduce((highest, { meta }) => Math.max(highest, meta.epoch.version), surviving);
      return {
        id,
        startKey: Buffer.from(range.start, "hex"),
        endKey: Buffer.from(range.end, "hex"),
        epoch: { confVer: 1, version },
        peers: [{ id: nextId++, storeId, role: "voter", isWitness: false }],
      };
    });
  }

  async #checkApproved(losses: readonly Loss[]): Promise<void> {
    const { planHash } = this.#record;
    if (planHash === null || losses.length === 0) return;
    const extra = beyondPlan(await this.#journal.read(this.#record, "expected"), losses);
    if (extra !== undefined)
      throw recoveryErrors.stopped([
        `keys ["${extra.start_key}", "${extra.end_key}") would lose more than plan ${planHash} allows; repeat the dry run`,
      ]);
  }

  /** Gaps are filled last, and by then their sizes may be forgotten. */
  async #noteGaps(survey: Survey): Promise<void> {
    const { planHash, pages } = this.#record;
    if (planHash !== null || pages.expected > 0 || survey.gaps.length === 0) return;
    this.#record = await this.#journal.save(this.#record, { expected: expectedGaps(survey, lastKnownIn(this.#pd.cluster)) });
  }

  /** The point of no return. */
  async #bury(failed: ReadonlySet<StoreId>, signal: AbortSignal): Promise<void> {
    const { cluster, stores, world, leaderSinceMs } = this.#pd;
    const waitMs = Math.min(reconnectMs, leaderSinceMs + reconnectMs - cluster.nowMs);
    if (failed.size > this.#journal.removedStores.length && waitMs > 0) await world.clock.sleep(waitMs, signal);
    // The history must name the stores that auto-detect gave up.
    const { failedStores } = this.#record;
    const detected = [...failed].filter((id) => !failedStores.includes(id) && !this.#journal.removedStores.includes(id));
    if (this.#record.isAutoDetect && detected.length > 0)
      this.#record = await this.#journal.save({ ...this.#record, failedStores: [...failedStores, ...detected] }, {});
    signal.throwIfAborted();
    for (const id of failed) if (cluster.store(id) !== null) await stores.bury(id, true);
    await this.#journal.addRemovedStores(failed);
  }

  /** False when the round only waits or repeats an earlier one. */
  async #journalRound(stage: Stage, plans: ReadonlyMap<StoreId, StorePlan>, losses: readonly Loss[]): Promise<boolean> {
    const actions = Object.fromEntries([...plans].map(([id, plan]) => [`store ${id}`, planLines(plan)]));
    const digest = hash("sha256", JSON.stringify([stage, actions]));
    const isNew = stage !== "collect report" && !this.#journaled.has(digest);
    const stages = isNew ? [this.#announce(`enters ${stage} stage`, plans.size === 0 ? {} : { actions })] : [];
    if (isNew || losses.length > 0) this.#record = await this.#journal.save(this.#record, { stages, losses });
    this.#journaled.add(digest);
    for (const { region_id } of losses) this.#recovered.add(region_id);
    return isNew;
  }

  async #end(error: string | null, lead: AbortSignal): Promise<void> {
    const details = lossSummary(await this.#journal.manifest(this.#record, isInSummary));
    if (this.#record.pages.losses > 0)
      details.push(`Writes may be lost. To list the key ranges: pd-ctl unsafe remove-failed-stores history ${this.#record.id}`);
    if (error !== null) {
      details.push(...(this.exchange.progress().details ?? []));
      if (this.#withoutQuorum.length > 0) details.push(`Regions still without a quorum include: ${idList(this.#withoutQuorum)}`);
      if (this.#record.pages.losses > 0) await this.#exitForcedLeaders(error, lead);
    }
    lead.throwIfAborted();
    this.#record = await this.#journal.save(
      { ...this.#record, error, state: error === null ? "finished" : "failed", endedMs: this.#pd.cluster.nowMs },
      { stages: [this.#announce(error === null ? "finished" : `failed: ${error}`, { details })] },
    );
  }

  async #exitForcedLeaders(error: string, lead: AbortSignal): Promise<void> {
    this.#stage = "exit force leader";
    this.#plans = new Map();
    if (this.#record.error === null) {
      const stages = [this.#announce("enters exit force leader stage", { details: [`triggered by error: ${error}`] })];
      this.#record = await this.#journal.save({ ...this.#record, error }, { stages });
    }
    this.#stopSaved.resolve();
    using limit = timeLimit(this.#pd.world.clock, exitMsMax, [lead]);
    try {
      await this.#exchangeRound(limit.signal);
    } catch (cause) {
      if (!limit.isOver) throw cause;
    }
  }

  #announce(event: string, rest: Pick<StageOutput, "actions" | "details">): StageOutput {
    this.#pd.log.warn(`unsafe recovery ${event}`, { run: this.#record.id });
    return { info: `Unsafe recovery ${event}`, time: timeText(this.#pd.cluster.nowMs), ...rest };
  }
}
