/** Runs one job on the server that owns it. Every write is fenced: by the owner in the job's entry, or by the deadline of the owner's lease. */

import { assert, causeText, type World } from "@skein/base";
import { SqlError } from "@skein/expression";
import type { Bell } from "../../catalog/bell.ts";
import { tableOf } from "../../catalog/build-schema.ts";
import { type Catalog, catalogTopic } from "../../catalog/catalog.ts";
import { type CatalogChange, type CatalogState, type Entry, type Stored, tableEntry } from "../../catalog/entry.ts";
import { evictExpired, type Lease } from "../../catalog/leases.ts";
import type { Table } from "../../catalog/table.ts";
import type { Engine } from "../../engine/engine.ts";
import { engineErrors } from "../../engine/errors.ts";
import type { Transaction } from "../../engine/storage.ts";
import { ddlErrors } from "../errors.ts";
import { type Job, jobIn, type Step, storedError } from "../job.ts";
import { moveToHistory, progressKey } from "../job-records.ts";
import { blockersOf } from "./blockers.ts";
import { copyRows, discard, fillIndexes, raiseCounter, spacesOf, validate } from "./data-steps.ts";
import { jobContext } from "./job-context.ts";
import { storeSelected } from "./store-selected.ts";

export interface JobTools {
  readonly world: World;
  readonly engine: Engine;
  readonly catalog: Catalog;
  readonly spillFolder: string;
  /** Rings when a server has reported a new version. */
  readonly reports: Bell;
}

type CatalogStep = Extract<Step, { kind: "publish" | "gate" }>;

const pollMs = 250;
const retryMs = 500;
const { placementUnavailable, regionUnavailable, resultUndetermined, deadlinePassed, transactionLost, writeConflict } = engineErrors;
const passingErrors = [placementUnavailable, regionUnavailable, resultUndetermined, deadlinePassed, transactionLost, writeConflict];

export const rolledBack = (job: Job, error: SqlError): Job => ({ ...job, phase: "undo", position: 0, error: storedError(error) });

/** Takes a job from one stored position to the next. The caller aborts `signal` when the job's entry changes under it. */
export class JobRun {
  readonly #job: Stored<Job>;
  readonly #lease: Lease;
  readonly #tools: JobTools;
  readonly #signal: AbortSignal;

  constructor(job: Stored<Job>, lease: Lease, tools: JobTools, signal: AbortSignal) {
    this.#job = job;
    this.#lease = lease;
    this.#tools = tools;
    this.#signal = signal;
  }

  /** Never rejects. If the entry is unchanged afterwards, the caller tries again. */
  async advance(): Promise<void> {
    const { world } = this.#tools;
    try {
      await this.#runSteps().catch((error: unknown) => this.#rollBackAfter(error));
    } catch (error) {
      if (this.#signal.aborted) return;
      world.log.warn("a step of a DDL job failed; retrying", { job: this.#job.id, error: causeText(error) });
      await world.clock.sleep(retryMs, this.#signal).catch(() => {});
    }
  }

  async #runSteps(): Promise<void> {
    const { world } = this.#tools;
    for (const { step, ...after } of remainingSteps(this.#job)) {
      await world.faults.at(`ddl:${step.kind}`);
      this.#signal.throwIfAborted();
      if (step.kind === "publish" || step.kind === "gate") {
        return this.#record((state) => {
          const { put, remove } = changeOf(step, this.#job, state);
          return { put: [...put, { ...this.#job, ...after }], remove };
        });
      }
      await this.#perform(step);
    }
    await this.#record(async (_, transaction) => {
      await moveToHistory(transaction, this.#job, world.clock.nowMs());
      return { put: [], remove: [this.#job.id] };
    });
  }

  async #rollBackAfter(error: unknown): Promise<void> {
    if (this.#signal.aborted || this.#job.phase !== "prepare" || passingErrors.some((passing) => passing.is(error))) throw error;
    const job = rolledBack(this.#job, error instanceof SqlError ? error : ddlErrors.jobFailed(causeText(error)));
    await this.#record(() => ({ put: [job], remove: [] }));
  }

  /** Does nothing if the job was cancelled or taken over meanwhile. */
  #record(decide: (state: CatalogState, transaction: Transaction) => CatalogChange | Promise<CatalogChange>): Promise<void> {
    const { id, version } = this.#job;
    return this.#tools.catalog.change((state, transaction) =>
      jobIn(state, id)?.version === version ? decide(state, transaction) : undefined,
    );
  }

  #perform(step: Exclude<Step, CatalogStep>): Promise<void> {
    const { world, engine, catalog, spillFolder } = this.#tools;
    const [job, signal] = [this.#job, this.#signal];
    const context = () => jobContext(job, { world, engine, signal, spillFolder, schema: catalog.schema });
    const deadlineMs = () => this.#lease.deadlineMs;
    const batches = { world, engine, signal, deadlineMs, lockWaitMs: job.settings.schemaLockWaitMs, progressKey: progressKey(job.id) };
    switch (step.kind) {
      case "sync":
        return this.#awaitServers();
      case "allocate":
        return engine.storage.createSpaces(step.tables.flatMap(spacesOf));
      case "discard":
        return discard(step.tables, engine);
      case "raiseCounter":
        return raiseCounter(step, context());
      case "fill":
        return fillIndexes(this.#table(step.tableId), step.indexIds, batches);
      case "copy":
        return copyRows(this.#table(step.tableId), tableOf(step.target), context(), batches);
      case "select":
        return storeSelected(step, context(), batches);
      case "validate":
        return validate(step, context());
    }
  }

  #table(id: number): Table {
    const entry = tableEntry(this.#tools.catalog.state, id);
    assert(entry !== undefined, "a job's table exists");
    return tableOf(entry);
  }

  async #awaitServers(): Promise<void> {
    const { world, engine, reports } = this.#tools;
    const giveUpAtMs = world.clock.monotonicMs() + this.#job.settings.schemaLockWaitMs;
    await engine.cluster.notify(catalogTopic);
    for (;;) {
      const { rings } = reports;
      const leases = await evictExpired(engine, (lease) => blockersOf(this.#job, [lease]).length > 0);
      const blockers = blockersOf(this.#job, leases);
      if (blockers.length === 0) return;
      const transaction = blockers.find(({ isTransaction }) => isTransaction);
      if (transaction !== undefined && this.#job.phase === "prepare" && world.clock.monotonicMs() > giveUpAtMs)
        throw ddlErrors.waitTimeout(transaction.description);
      await reports.wait(rings, pollMs, this.#signal);
    }
  }
}

/** Each step with the position that follows it. */
function remainingSteps(job: Job): (Pick<Job, "phase" | "position"> & { readonly step: Step })[] {
  const stepsOf = (phase: Job["phase"]) => job.phases[phase].map((step, at) => ({ step, phase, position: at + 1 }));
  return [...stepsOf(job.phase).slice(job.position), ...(job.phase === "prepare" ? stepsOf("commit") : [])];
}

function changeOf(step: CatalogStep, job: Stored<Job>, state: CatalogState): CatalogChange {
  if (step.kind === "gate") {
    const tables = job.tableIds.flatMap((id) => tableEntry(state, id) ?? []);
    return { put: tables.map((table) => ({ ...table, gate: step.gate })), remove: [] };
  }
  const others = job.tableIds.filter((id) => !step.remove.includes(id) && !step.put.some((entry) => entry.id === id));
  const put = [...step.put, ...others.flatMap((id) => tableEntry(state, id) ?? [])].map((entry): Entry => {
    if (entry.kind !== "table") return entry;
    // The job was last written after the data was complete.
    const readableFrom = entry.id === step.filledTable ? job.version : (tableEntry(state, entry.id)?.readableFrom ?? 0);
    return { ...entry, gate: "open", readableFrom };
  });
  return { put, remove: step.remove };
}
