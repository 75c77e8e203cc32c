/** Walks a plan in either direction. It decides what runs when; `perform` knows what a step does. */
import { type Clock, Semaphore } from "@skein/base";
import { hostErrors } from "../errors/host-errors.ts";
import { operationErrors } from "../errors/operation-errors.ts";
import { hostKeyOf, type Job, type Plan, type Stage, undoOf } from "../plan/plan.ts";
import { asCoded, reasonOf } from "./failure.ts";
import { beginning, type Position } from "./journal.ts";
import type { Progress, Report } from "./progress.ts";

export interface Runner {
  readonly clock: Clock;
  readonly progress: Progress;
  readonly concurrency: number;
  /** Running jobs are completed; no new ones begin. */
  readonly signal: AbortSignal;
  readonly perform: (job: Job, report: Report) => Promise<void>;
}

const attemptCountMax = 3;
const retryMs = 500;

/** `save` gets the position before each stage begins, and when the walk stops early. */
export function runPlan(runner: Runner, plan: Plan, from = beginning, save = async (_position: Position) => {}): Promise<void> {
  return new Walk(runner, from, save).through(plan);
}

class Walk {
  readonly #runner: Runner;
  readonly #save: (position: Position) => Promise<void>;
  /** Each costs its connection timeouts only once. */
  readonly #deadHosts = new Map<string, unknown>();
  readonly #warnings = new Set<string>();
  #position: Position;

  constructor(runner: Runner, from: Position, save: (position: Position) => Promise<void>) {
    this.#runner = runner;
    this.#position = from;
    this.#save = save;
  }

  async through(plan: Plan): Promise<void> {
    const route = routeOf(plan, this.#position);
    const postponed: unknown[] = [];
    try {
      for (const [at, { index, stage }] of route.entries()) {
        this.#stopIfInterrupted(stage);
        this.#runner.progress.stage(stage.title, at + 1, route.length);
        await this.#enter(stage, index);
        const failures = await this.#runJobs(stage);
        const fatal = failures.find((failure) => !isTolerated(stage, failure));
        for (const failure of failures) if (failure !== fatal && !operationErrors.interrupted.is(failure)) this.#warnOnce(failure);
        if (fatal !== undefined) throw fatal;
        if (stage.tolerates === "dead-hosts") postponed.push(...failures);
      }
    } catch (error) {
      await this.#save(this.#position);
      throw error;
    }
    if (postponed.length > 0) throw postponed[0];
  }

  async #enter(stage: Stage, index: number): Promise<void> {
    if (stage.guard !== undefined) await this.#runJob({ label: "availability check", steps: [stage.guard] });
    this.#stopIfInterrupted(stage);
    const position = index === this.#position.stage ? this.#position : { ...this.#position, stage: index, done: [] };
    await this.#save(position);
    this.#position = position;
  }

  /** Returns the failures. */
  async #runJobs(stage: Stage): Promise<unknown[]> {
    const slots = new Semaphore(this.#runner.concurrency);
    const done = new Set(this.#position.done);
    const outcomes = await Promise.allSettled(
      stage.jobs.map(async (job, index) => {
        if (done.has(index)) return;
        using _slot = await slots.acquire();
        this.#stopIfInterrupted(stage);
        await this.#runJob(job);
        done.add(index);
      }),
    );
    this.#position = { ...this.#position, done: [...done] };
    return outcomes.flatMap((outcome) => (outcome.status === "rejected" ? [outcome.reason as unknown] : []));
  }

  #runJob(job: Job): Promise<void> {
    const { clock, perform, progress } = this.#runner;
    const host = job.target && hostKeyOf(job.target);
    return progress.job(job.label, async (report) => {
      for (let attempt = 1; ; attempt++) {
        if (host !== undefined && this.#deadHosts.has(host)) throw this.#deadHosts.get(host);
        try {
          return await perform(job, report);
        } catch (error) {
          if (host === undefined || !isHostDown(error)) throw asCoded(error);
          report(reasonOf(error));
          if (attempt < attemptCountMax) await clock.sleep(retryMs);
          else this.#deadHosts.set(host, error);
        }
      }
    });
  }

  /** A dead host fails every one of its jobs for the same reason. */
  #warnOnce(failure: unknown): void {
    const warning = `Warning: ${reasonOf(failure)}`;
    if (!this.#warnings.has(warning)) this.#runner.progress.warn(warning);
    this.#warnings.add(warning);
  }

  #stopIfInterrupted(stage: Stage): void {
    if (this.#runner.signal.aborted && !stage.followsAtOnce) throw operationErrors.interrupted([]);
  }
}

/** The stages that remain, in the order in which they run, each with its index in the plan. */
export function routeOf(plan: Plan, from: Position): { readonly index: number; readonly stage: Stage }[] {
  const isForward = from.direction === "forward";
  const all = plan.map((stage, index) => ({ index, stage: isForward ? stage : undoOf(stage) }));
  const ahead = isForward ? all.slice(Math.max(0, from.stage)) : all.slice(0, from.stage + 1).reverse();
  return ahead.filter(({ index, stage }) => stage.jobs.length > (index === from.stage ? from.done.length : 0));
}

function isTolerated({ tolerates }: Stage, error: unknown): boolean {
  if (operationErrors.interrupted.is(error)) return false;
  return tolerates === "failures" || (tolerates === "dead-hosts" && isHostDown(error));
}

function isHostDown(error: unknown): boolean {
  return hostErrors.unreachable.is(error) || hostErrors.connectionLost.is(error);
}
