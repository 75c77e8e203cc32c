/** Runs the jobs that this server owns, and takes over those whose owner's lease has ended. */
import { causeText, TaskGroup, unlessAborted } from "@skein/base";
import { evictExpired } from "../../catalog/leases.ts";
import { jobIn, jobsIn } from "../job.ts";
import { JobRun, type JobTools } from "./job-run.ts";

const adoptionIntervalMs = 250;

export async function runOwnJobs(tools: JobTools, signal: AbortSignal): Promise<void> {
  const { catalog } = tools;
  const running = new Set<number>();
  await using tasks = new TaskGroup(signal);
  for (;;) {
    for (const { id, owner } of jobsIn(catalog.state)) {
      if (owner !== catalog.lease.id || running.has(id)) continue;
      running.add(id);
      tasks.spawn((stopping) => runJob(id, tools, stopping).finally(() => running.delete(id)));
    }
    await catalog.changed(signal);
  }
}

async function runJob(id: number, tools: JobTools, signal: AbortSignal): Promise<void> {
  const { catalog } = tools;
  const { lease } = catalog;
  for (let job = jobIn(catalog.state, id); job?.owner === lease.id && !lease.isLost; job = jobIn(catalog.state, id)) {
    const { version } = job;
    await using run = new TaskGroup(signal);
    run.spawn(async (watching) => {
      while (jobIn(catalog.state, id)?.version === version && !lease.isLost) await catalog.changed(watching);
      run.abort(new Error("the job has moved on"));
    });
    // If the server stops mid-step, the unreleased hold makes it keep its lease until its last commit can no longer take effect.
    const hold = catalog.hold();
    await unlessAborted(
      new JobRun(job, lease, tools, run.signal).advance().finally(() => hold.release()),
      signal,
    );
  }
}

export async function adoptOrphanedJobs(tools: JobTools, signal: AbortSignal): Promise<void> {
  for (;;) {
    await tools.world.clock.sleep(adoptionIntervalMs, signal);
    try {
      await unlessAborted(adopt(tools), signal);
    } catch (error) {
      signal.throwIfAborted();
      tools.world.log.warn("cannot check the owners of DDL jobs; retrying", { error: causeText(error) });
    }
  }
}

async function adopt({ world, engine, catalog }: JobTools): Promise<void> {
  const { lease } = catalog;
  const foreign = jobsIn(catalog.state).filter(({ owner }) => owner !== lease.id);
  if (foreign.length === 0 || !lease.isValid) return;
  const leases = await evictExpired(engine, ({ id }) => foreign.some(({ owner }) => owner === id));
  const alive = new Set(leases.map(({ id }) => id));
  for (const job of foreign.filter(({ owner }) => !alive.has(owner))) {
    const adopted = { ...job, owner: lease.id };
    await catalog.change((state) => (jobIn(state, job.id)?.version === job.version ? { put: [adopted], remove: [] } : undefined));
    if (jobIn(catalog.state, job.id)?.owner === lease.id) world.log.info("took over a DDL job", { job: job.id, ...job.subject });
  }
}
