/** Unsafe recovery while this member leads: checks requests, makes dry runs, and starts or resumes one run at a time. */

import { createHash } from "node:crypto";
import { timeLimit } from "@skein/base";
import type { pdpb } from "@skein/kvproto";
import type { Input } from "@skein/rpc";
import { disconnectedAfterMs, isDisconnected } from "../cluster/core/store-state.ts";
import type { StoreId, StoreMeta } from "../core/model.ts";
import type { RecoveryPoint } from "../replication/core/measurement.ts";
import type { PdServices } from "../server/services.ts";
import { type Failure, failedStoresOf, lastKnownIn, unknownStoresOf } from "./cluster-facts.ts";
import { decisionOf, drLagIn, expectedLosses, idList, type Loss } from "./core/losses.ts";
import { surveyOf } from "./core/survey.ts";
import { recoveryErrors } from "./errors.ts";
import { Exchange } from "./exchange.ts";
import { Journal, type RunRecord, type StageOutput, timeText } from "./journal.ts";
import { isTiFlash } from "./messages.ts";
import { type RecoveryHooks, Run } from "./run.ts";

export interface RecoveryRequest extends Failure {
  readonly timeoutMs: number;
  readonly planHash: string | null;
}

export interface DryRun {
  readonly hash: string;
  readonly failed_stores: readonly StoreId[];
  /** Stores that have replicas but are not registered. The plan assumes that they are alive. */
  readonly unknown_stores: readonly StoreId[];
  readonly healthy_regions: number;
  readonly dr_recovery_point: RecoveryPoint | null;
  readonly ranges: readonly Loss[];
}

/** Two store heartbeats, and less than pd-ctl waits for an answer. */
const dryRunMsMax = 25_000;

const unregistered = (id: StoreId) => `store ${id} is running but not registered; restart it so that it registers, then retry`;

export class Recoveries {
  readonly journal: Journal;
  readonly #pd: PdServices;
  readonly #lead: AbortSignal;
  readonly #hooks: RecoveryHooks;
  /** The last heartbeats of running stores that a restored placement driver has forgotten. Auto-detect must not give them up. */
  readonly #unknownStores = new Map<StoreId, number>();
  #run: Run | null = null;
  /** The exchange of the request being answered. */
  #admitted: Exchange | null = null;

  constructor(pd: PdServices, lead: AbortSignal, hooks: RecoveryHooks) {
    this.#hooks = hooks;
    this.#pd = pd;
    this.#lead = lead;
    this.journal = new Journal(pd.metadata);
  }

  get isRunning(): boolean {
    return this.#run !== null;
  }

  /** What the operator must do before the run can continue. */
  get warnings(): string[] {
    const exchange = this.#run?.exchange;
    return exchange?.disconnected.map((store) => exchange.adviceFor(store)) ?? [];
  }

  async resume(): Promise<void> {
    await this.journal.load();
    const last = this.journal.runs.at(-1);
    if (last?.state !== "running") return;
    const info = "Unsafe recovery resumes under a new placement driver leader";
    this.#launch(await this.journal.save(last, { stages: [{ info, time: timeText(this.#pd.cluster.nowMs) }] }));
  }

  dryRun(failure: Failure, signal: AbortSignal): Promise<DryRun> {
    return this.#admit(failure, (exchange) => this.#plan(exchange, failure, signal));
  }

  /** Resolves when the run is durable. */
  start(request: RecoveryRequest, signal: AbortSignal): Promise<void> {
    return this.#admit(request, async (exchange) => {
      const { planHash, failedStores, isAutoDetect } = request;
      const plan = planHash === null ? null : await this.#plan(exchange, request, signal);
      if (planHash !== null && plan?.hash !== planHash) throw recoveryErrors.planChanged([planHash]);
      const startedMs = this.#pd.cluster.nowMs;
      const id = (this.journal.runs.at(-1)?.id ?? 0) + 1;
      const pages = { stages: 0, losses: 0, expected: 0 };
      const info = `Unsafe recovery enters collect report stage: failed stores ${isAutoDetect ? "are detected automatically" : idList(failedStores)}`;
      const record = await this.journal.save(
        { ...request, id, state: "running", startedMs, endedMs: null, error: null, drRecoveryPoint: this.#recoveryPoint(exchange), pages },
        { stages: [{ info, time: timeText(startedMs) }], expected: plan?.ranges ?? [] },
      );
      this.#launch(record);
    });
  }

  async abort(): Promise<void> {
    if (this.#run === null) throw recoveryErrors.invalidInput(["no ongoing unsafe recovery"]);
    await this.#run.abort();
  }

  async show(): Promise<readonly StageOutput[]> {
    const last = this.journal.runs.at(-1);
    if (last === undefined) return [{ info: "No on-going recovery." }];
    const progress = last.state === "running" ? this.#run?.exchange.progress() : undefined;
    const stages = await this.journal.read(last, "stages");
    if (progress === undefined) return stages;
    const { info, ...rest } = progress;
    return [...stages, { info, time: timeText(this.#pd.cluster.nowMs), ...rest }];
  }

  answerHeartbeat(storeId: StoreId, report: pdpb.StoreReport | null): Input<pdpb.RecoveryPlan> | null {
    if (this.#run?.exchange.failedStores.includes(storeId)) this.#run.stop(`Receive heartbeat from failed store ${storeId}`);
    return (this.#run?.exchange ?? this.#admitted)?.answer(storeId, report) ?? null;
  }

  noteUnknownStore(storeId: StoreId): void {
    this.#expireUnknownStores();
    this.#unknownStores.set(storeId, this.#pd.cluster.nowMs);
    if (this.journal.runs.at(-1)?.isAutoDetect === true) this.#run?.stop(unregistered(storeId));
  }

  #expireUnknownStores(): void {
    const { cluster } = this.#pd;
    for (const [id, heardMs] of this.#unknownStores)
      if (cluster.store(id) !== null || cluster.nowMs - heardMs > disconnectedAfterMs) this.#unknownStores.delete(id);
  }

  async #admit<T>(failure: Failure, work: (exchange: Exchange) => Promise<T>): Promise<T> {
    if (this.#run !== null || this.#admitted !== null) throw recoveryErrors.isRunning([]);
    this.#check(failure);
    const exchange = new Exchange(this.#pd, failure.failedStores);
    if (exchange.survivors.every(isTiFlash)) throw recoveryErrors.invalidInput(["no store would be left; start a new store first"]);
    this.#admitted = exchange;
    try {
      return await work(exchange);
    } finally {
      this.#admitted = null;
    }
  }

  #check({ failedStores, isAutoDetect }: Failure): void {
    const { cluster } = this.#pd;
    if (failedStores.length === 0 && !isAutoDetect) throw recoveryErrors.invalidInput(["no store specified"]);
    this.#expireUnknownStores();
    const [running] = this.#unknownStores.keys();
    if (isAutoDetect && running !== undefined) throw recoveryErrors.invalidInput([unregistered(running)]);
    for (const id of failedStores) {
      if (this.journal.removedStores.includes(id)) continue;
      const store = cluster.store(id)?.meta;
      if (store === undefined) throw recoveryErrors.invalidInput([`store ${id} doesn't exist`]);
      if (store.state !== "tombstone" && !isDisconnected(store, cluster.nowMs))
        throw recoveryErrors.invalidInput([`store ${id} is up and connected`]);
    }
  }

  async #plan(exchange: Exchange, failure: Failure, signal: AbortSignal): Promise<DryRun> {
    const { cluster, world, clusterId } = this.#pd;
    const noReport = (stores: readonly StoreMeta[]) =>
      recoveryErrors.noReport([stores.map((store) => exchange.adviceFor(store)).join(" ")]);
    if (exchange.disconnected.length > 0) throw noReport(exchange.disconnected);
    using limit = timeLimit(world.clock, dryRunMsMax, [signal, this.#lead], () => noReport(exchange.awaited));
    const reports = await exchange.round(() => ({}), limit.signal);
    this.#check(failure); // a store may have returned meanwhile
    const failed = failedStoresOf(cluster, failure, reports);
    const isFailed = (id: StoreId) => failed.includes(id) || this.journal.removedStores.includes(id);
    const survey = surveyOf(reports, isFailed);
    const ranges = expectedLosses(survey, lastKnownIn(cluster), drLagIn(this.#hooks.drLag()));
    const digest = createHash("sha256").update(`${clusterId} ${idList(failed)}`);
    for (const loss of ranges) digest.update(`\n${decisionOf(loss)}`);
    const healthy = survey.regions.filter(({ hasQuorum }) => hasQuorum).length;
    return {
      hash: digest.digest("hex").slice(0, 16),
      failed_stores: failed,
      unknown_stores: unknownStoresOf(cluster, reports).filter((id) => !isFailed(id)),
      healthy_regions: healthy,
      dr_recovery_point: this.#recoveryPoint(exchange),
      ranges,
    };
  }

  /** Null if a store outside the DR centre survives: it may have the missing writes. */
  #recoveryPoint({ survivors }: Exchange): RecoveryPoint | null {
    const lag = this.#hooks.drLag();
    const holders = survivors.filter(({ id }) => this.#pd.cluster.store(id)?.regionCount !== 0);
    return lag !== null && holders.every(({ id }) => lag.drStores.includes(id)) ? lag.total : null;
  }

  #launch(record: RunRecord): void {
    this.#pd.log.warn("unsafe recovery is running; scheduling is paused", { run: record.id, failedStores: idList(record.failedStores) });
    this.#run = new Run(this.#pd, this.journal, record, this.#hooks);
    void this.#run.drive(this.#lead).then(() => (this.#run = null));
  }
}
