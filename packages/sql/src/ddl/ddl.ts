/** Schema changes. Each statement becomes a job that its server runs; jobs on different tables run at the same time. */
import { TaskGroup, type World } from "@skein/base";
import { SqlError } from "@skein/expression";
import { Bell } from "../catalog/bell.ts";
import { type Catalog, catalogTopic, reportTopic } from "../catalog/catalog.ts";
import type { SessionContext } from "../context/context.ts";
import { type OkResult, ok } from "../context/result.ts";
import type { Engine } from "../engine/engine.ts";
import { transact } from "../engine/transact.ts";
import { ddlErrors } from "./errors.ts";
import { jobIn } from "./job.ts";
import { type JobSummary, readFinishedJob } from "./job-records.ts";
import type { DdlAst } from "./plan/plan-ddl.ts";
import { rolledBack } from "./run/job-run.ts";
import { adoptOrphanedJobs, runOwnJobs } from "./run/run-jobs.ts";
import { submitJob } from "./submit-job.ts";

export interface DdlOptions {
  readonly world: World;
  readonly engine: Engine;
  readonly catalog: Catalog;
  readonly spillFolder: string;
}

export interface Ddl extends AsyncDisposable {
  readonly catalog: Catalog;
  /** Returns when every server uses the new schema. The session must have no open transaction. */
  run(ast: DdlAst, context: SessionContext): Promise<OkResult>;
  /** False if the job has finished or can no longer be rolled back. */
  cancel(jobId: number): Promise<boolean>;
}

const queryInterrupted = 1317;

export function startDdl(options: DdlOptions): Ddl {
  const { world, engine, catalog } = options;
  const tools = { ...options, reports: new Bell(world.clock) };
  const subscription = engine.cluster.subscribe(reportTopic, async () => tools.reports.ring());
  const tasks = new TaskGroup();
  tasks.spawn((signal) => runOwnJobs(tools, signal));
  tasks.spawn((signal) => adoptOrphanedJobs(tools, signal));
  return {
    catalog,
    run: (ast, context) => runStatement(ast, context, options),
    cancel: (jobId) => cancelJob(jobId, options),
    async [Symbol.asyncDispose]() {
      subscription[Symbol.dispose]();
      await tasks[Symbol.asyncDispose]();
    },
  };
}

async function runStatement(ast: DdlAst, context: SessionContext, options: DdlOptions): Promise<OkResult> {
  const id = await submitJob(ast, context, options.catalog);
  if (id === undefined) return ok;
  const outcome = await awaitOutcome(id, context, options.catalog).catch(async (error: unknown) => {
    // KILL QUERY cancels the job. When the client or the server goes away, the job continues.
    const isKilled = error instanceof SqlError && error.errno === queryInterrupted;
    if (!isKilled || (await cancelJob(id, options))) throw error;
    context.evaluation.warn(ddlErrors.stillFinishing(id));
    return undefined;
  });
  const failure = outcome?.error;
  if (failure !== undefined) throw new SqlError(failure.errno, failure.sqlState, failure.message);
  return outcome?.subject?.type === "create table" ? { ...ok, affectedRows: outcome.rowCount ?? 0 } : ok;
}

async function awaitOutcome(id: number, context: SessionContext, catalog: Catalog): Promise<Partial<JobSummary>> {
  const { world, engine, settings, signal } = context;
  let decidedAtMs: number | undefined;
  for (let job = jobIn(catalog.state, id); job !== undefined; job = jobIn(catalog.state, id)) {
    // The rest of such a rollback may wait for the very transaction that held up the job.
    const wasHeldUp = job.error?.errno === ddlErrors.waitTimeout.errno || job.error?.errno === ddlErrors.cancelled.errno;
    if (wasHeldUp && job.position > 0) return job;
    if (job.phase !== "prepare") decidedAtMs ??= world.clock.monotonicMs();
    if (decidedAtMs !== undefined && world.clock.monotonicMs() - decidedAtMs > settings.schemaLockWaitMs) {
      if (job.error === undefined) context.evaluation.warn(ddlErrors.stillFinishing(id));
      return job;
    }
    await catalog.changed(signal);
  }
  const finished = await transact(engine.storage, (transaction) => readFinishedJob(transaction.snapshot(), id));
  return finished ?? { error: ddlErrors.jobFailed("its record was lost; check the table with SHOW CREATE TABLE") };
}

async function cancelJob(id: number, { engine, catalog }: DdlOptions): Promise<boolean> {
  let isRollingBack = false;
  await catalog.change((state) => {
    const job = jobIn(state, id);
    isRollingBack = job !== undefined && job.phase !== "commit";
    return job?.phase === "prepare" ? { put: [rolledBack(job, ddlErrors.cancelled())], remove: [] } : undefined;
  });
  await engine.cluster.notify(catalogTopic);
  return isRollingBack;
}
