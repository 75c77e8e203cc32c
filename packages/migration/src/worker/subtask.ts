/**
 * Runs a subtask's units in order, as `core/subtask.ts` allows, with at most one run active. The caller serialises commands; only `kill`
 * may arrive at any time.
 */

import { type CodedError, isAbort, type Logger, unlessAborted, type World } from "@skein/base";
import { MysqlConnectionError } from "@skein/mysql";
import { isUrl } from "../config/object-url.ts";
import type { StartOptions, SubtaskConfig } from "../config/subtask-config.ts";
import { asCodedError, dmErrors } from "../errors.ts";
import { refuseBlocking } from "../findings.ts";
import { withNextStep } from "../next-step.ts";
import type { Unit, UnitStatus } from "../unit.ts";
import type { SubTaskStatusMessage } from "../wire/messages.ts";
import { isResumable } from "./core/auto-resume.ts";
import { isIdTaken } from "./core/stream-id.ts";
import { hasEnd, nextState, type StepKind, type SubtaskEvent, type SubtaskState, stepsOf } from "./core/subtask.ts";
import { blockingIn, subtaskStatus } from "./status.ts";
import type { StreamIds } from "./stream-ids.ts";
import type { SyncControl, UnitContext, Units } from "./unit-context.ts";

/** A checkpoint that replication has had. */
export interface Reached {
  readonly position: string;
  /** The task's mode and `meta` at the time. A cutover back gives it others, and removes its progress on purpose. */
  readonly origin: string;
}

const originOf = ({ mode, meta }: SubtaskConfig): string => JSON.stringify([mode, meta]);

export interface RunConfig {
  readonly config: SubtaskConfig;
  readonly start: StartOptions;
  /** What `onReached` has kept. */
  readonly reached: Reached | null;
}

export interface SubtaskOptions {
  readonly world: World;
  readonly name: string;
  readonly source: string;
  readonly startId: number;
  readonly worker: string;
  readonly units: Units;
  /** Read on every run, so that a resume picks up changes. */
  readonly loadConfig: () => Promise<RunConfig>;
  /** Keeps the first checkpoint outside the target, so that any worker notices if the target loses it. */
  readonly onReached: (reached: Reached) => void;
  /** Whose files a load reads: taken before it starts (throws 34017 when another worker holds them), left when all is loaded. */
  readonly loadFiles: { take(): Promise<void>; leave(): Promise<void> };
  /** The last status of a task without replication, kept once it has finished so that no worker runs it again. */
  readonly finish: Finish;
  /** Forgets the flags of the command that started it. */
  readonly flagsUsed: () => Promise<void>;
  readonly streamIds: StreamIds;
  readonly instructions?: UnitContext["instructions"];
  readonly relay?: UnitContext["relay"];
  readonly subtasks?: UnitContext["subtasks"];
  readonly log: Logger;
  readonly onFailed?: (unit: string, isResumable: boolean) => void;
}

export interface Finish {
  read(): Promise<UnitStatus | null>;
  save(status: UnitStatus): Promise<void>;
}

/** The time limit for opening a unit (connections, checkpoints). */
const openUnitMsMax = 60_000;
const tooSlow = "The worker retries automatically. Please check that the source and target are responding and not overloaded.";

export class Subtask {
  readonly name: string;
  readonly #options: SubtaskOptions;
  readonly #log: Logger;
  #state: SubtaskState = { stage: "New", result: null };
  #steps: readonly StepKind[] = ["sync"];
  #step = 0;
  /** The last checkpoint that a run of replication has reported; "" if none. */
  #checkpoint = "";
  #unit: Unit | null = null;
  #lastStatus: UnitStatus | null = null;
  #config: SubtaskConfig | null = null;
  #syncControl: SyncControl | null = null;
  #waitOnStopMs = 10_000;
  #run: { readonly controller: AbortController; readonly ended: Promise<void>; isStopAsked: boolean } | null = null;

  constructor(options: SubtaskOptions) {
    this.name = options.name;
    this.#options = options;
    this.#log = options.log.with({ component: "subtask", task: options.name, source: options.source });
  }

  get state(): SubtaskState {
    return this.#state;
  }

  /** The unit that runs now, for commands to it. */
  get unit(): Unit | null {
    return this.#unit;
  }

  get config(): SubtaskConfig | null {
    return this.#config;
  }

  /** The hooks of the sync unit that runs, or that ran last: operators fix what an error has ended. Null when none ran yet. */
  get syncControl(): SyncControl | null {
    return this.#syncControl;
  }

  /** Starts or resumes; returns at once. Throws 40051 when it runs already. */
  run(): void {
    const before = this.#state;
    this.#apply({ kind: "run" });
    if (before.stage === "Finished") return;
    const controller = new AbortController();
    const run = { controller, isStopAsked: false, ended: Promise.resolve() };
    run.ended = this.#work(run, before.result?.errors ?? []);
    this.#run = run;
  }

  /** Resolves when the unit has stopped. */
  async pause(): Promise<void> {
    this.#apply({ kind: "pause" });
    await this.#endRun();
  }

  async stop(): Promise<void> {
    this.#apply({ kind: "stop" });
    await this.#endRun();
  }

  /** Ungraceful: running transactions are rolled back and nothing more is written. */
  async kill(reason: unknown): Promise<void> {
    const run = this.#run;
    if (run === null) return;
    run.isStopAsked = true;
    run.controller.abort(reason);
    await run.ended;
  }

  /** `found` are the findings of what runs beside replication. */
  status(found: readonly CodedError[] = []): SubTaskStatusMessage {
    const own = this.unitStatus();
    const unit = own?.kind === "Sync" ? { ...own, sync: { ...own.sync, warnings: [...found, ...(own.sync.warnings ?? [])] } } : own;
    const epoch = this.#unit?.epoch ?? 0;
    const step = this.#steps[this.#step] ?? "sync";
    const { until, accept } = this.#config ?? {};
    return subtaskStatus({ name: this.name, state: this.#state, step, unit, epoch, until, accept });
  }

  unitStatus(): UnitStatus | null {
    return this.#unit?.status() ?? this.#lastStatus;
  }

  #apply(event: SubtaskEvent): void {
    const before = this.#state;
    this.#state = nextState(before, event);
    if (before.stage !== this.#state.stage) this.#log.info("subtask stage changed", { from: before.stage, to: this.#state.stage });
  }

  async #endRun(): Promise<void> {
    const run = this.#run;
    if (run === null) return;
    run.isStopAsked = true;
    const unit = this.#unit;
    // A unit that is still being opened has nothing to finish.
    if (unit === null) run.controller.abort(new DOMException("the subtask is asked to stop", "AbortError"));
    else await unit.stop(this.#waitOnStopMs);
    await run.ended;
  }

  async #work(run: { readonly controller: AbortController; readonly isStopAsked: boolean }, earlier: readonly CodedError[]): Promise<void> {
    const signal = run.controller.signal;
    try {
      const { config, start, reached } = await unlessAborted(this.#options.loadConfig(), signal);
      if (this.#config !== null && originOf(this.#config) !== originOf(config)) this.#checkpoint = "";
      if (reached?.origin === originOf(config)) this.#checkpoint ||= reached.position;
      this.#config = config;
      this.#waitOnStopMs = start.waitTimeOnStopMs;
      this.#steps = stepsOf(config.mode);
      const endsByItself = this.#steps.every(hasEnd);
      const finished = endsByItself ? await unlessAborted(this.#options.finish.read(), signal) : null;
      if (finished !== null) {
        this.#lastStatus = finished;
        if (this.#steps.includes("load")) await unlessAborted(this.#options.loadFiles.leave(), signal);
        return this.#apply({ kind: "allFinished" });
      }
      // On every run, since the target may have lost the end of an earlier step.
      this.#step = await this.#options.units.firstStep(this.#steps, this.#context(config, start, signal));
      for (;;) {
        signal.throwIfAborted();
        const step = this.#steps[this.#step] as StepKind;
        if (step === "load" && !isUrl(config.loader.dir)) await unlessAborted(this.#options.loadFiles.take(), signal);
        await this.#runUnit(step, config, start, signal);
        if (run.isStopAsked) break;
        if (!hasEnd(step) && config.until === undefined)
          throw new MysqlConnectionError("CLOSED", config.from, "the source ended the stream, probably because it is shutting down");
        const isLast = this.#step + 1 >= this.#steps.length;
        if (isLast) refuseBlocking(blockingIn(this.#lastStatus, config.accept));
        if (isLast && endsByItself && this.#lastStatus !== null) await unlessAborted(this.#options.finish.save(this.#lastStatus), signal);
        if (step === "load") await unlessAborted(this.#options.loadFiles.leave(), signal);
        if (isLast) return this.#apply({ kind: "allFinished" });
        this.#step++;
        this.#lastStatus = null;
      }
      this.#apply({ kind: "unitEnded" });
    } catch (error) {
      if (run.isStopAsked && (signal.aborted || isAbort(error))) return this.#apply({ kind: "unitEnded" });
      const coded = withNextStep(asCodedError(error));
      const unit = this.#unit?.kind ?? this.#lastStatus?.kind ?? "Sync";
      this.#log.error("unit failed", { unit, error: coded });
      if (isIdTaken(coded)) this.#options.streamIds.lose(this.name);
      this.#options.onFailed?.(unit, isResumable(coded));
      this.#apply({ kind: "failed", error: coded, earlier });
    } finally {
      this.#run = null;
    }
  }

  #context(config: SubtaskConfig, start: StartOptions, signal: AbortSignal): UnitContext {
    const { world, worker, startId, flagsUsed, streamIds } = this.#options;
    return {
      world,
      config,
      start,
      startId,
      worker,
      signal,
      flagsUsed: () => unlessAborted(flagsUsed(), signal),
      formerCheckpoint: this.#checkpoint,
      onStarted: (position) => {
        if (this.#checkpoint === "") this.#options.onReached({ position, origin: originOf(config) });
        this.#checkpoint = position;
      },
      instructions: this.#options.instructions,
      relay: this.#options.relay,
      subtasks: this.#options.subtasks,
      streamId: () => streamIds.take(config, signal),
    };
  }

  async #runUnit(step: StepKind, config: SubtaskConfig, start: StartOptions, signal: AbortSignal): Promise<void> {
    const { world, units } = this.#options;
    const opening = new AbortController();
    const timer = world.clock.timer(openUnitMsMax, () =>
      opening.abort(dmErrors.notSet([`opening the ${step} unit took over ${openUnitMsMax / 1000} s`]).with({ workaround: tooSlow })),
    );
    const onAbort = () => opening.abort(signal.reason);
    signal.addEventListener("abort", onAbort, { once: true });
    let unit: Unit;
    try {
      // A unit may keep its signal for life, so it gets the long-lived one, and the timeout is raced separately.
      unit = await openedInTime(units.openUnit(step, this.#context(config, start, signal)), opening.signal);
    } finally {
      timer.cancel();
      signal.removeEventListener("abort", onAbort);
    }
    this.#unit = unit;
    this.#syncControl = "handleError" in unit ? (unit as unknown as SyncControl) : null;
    this.#log.info("unit starts", { unit: unit.kind });
    try {
      await unit.run(signal);
      this.#log.info("unit ended", { unit: unit.kind });
    } finally {
      this.#lastStatus = unit.status();
      if (this.#lastStatus.kind === "Sync") this.#checkpoint = this.#lastStatus.sync.flushedBinlog || this.#checkpoint;
      await unit[Symbol.asyncDispose]();
      this.#unit = null;
    }
  }
}

/** A unit that is opened too late is closed. */
async function openedInTime(opening: Promise<Unit>, signal: AbortSignal): Promise<Unit> {
  try {
    return await unlessAborted(opening, signal);
  } catch (error) {
    void opening.then((unit) => unit[Symbol.asyncDispose]()).catch(() => {});
    throw error;
  }
}
