import { readCatalog } from "../catalog/catalog-store.ts";
import type { CatalogState } from "../catalog/entry.ts";
import { readLeases } from "../catalog/leases.ts";
import type { VirtualTable } from "../context/context.ts";
import { ddlErrors } from "../ddl/errors.ts";
import { jobsIn } from "../ddl/job.ts";
import { type JobSummary, readHistory, summarize } from "../ddl/job-records.ts";
import { blockersOf } from "../ddl/run/blockers.ts";
import type { Engine } from "../engine/engine.ts";
import { transact } from "../engine/transact.ts";
import { columnsOf, type Fields, integer, listing, text, time } from "../introspection/fields.ts";

interface ListedJob extends JobSummary {
  readonly state: string;
  readonly detail: string;
}

const finishedListedMax = 10;

export const jobFields: Fields<ListedJob> = {
  JOB_ID: integer((job) => job.id),
  DB_NAME: text((job) => job.subject.database),
  TABLE_NAME: text((job) => job.subject.table),
  JOB_TYPE: text((job) => job.subject.type),
  STATE: text((job) => job.state),
  ROW_COUNT: integer((job) => job.rowCount),
  START_TIME: time((job) => job.startedAtMs),
  END_TIME: time((job) => job.endedAtMs),
  DETAIL: text((job) => job.detail),
  QUERY: text((job) => job.sql),
};

/** All unfinished jobs, then the latest finished ones. */
export function listJobs(engine: Engine, known: CatalogState, finishedMax: number): Promise<ListedJob[]> {
  return transact(engine.storage, async (transaction) => {
    const reader = transaction.snapshot();
    const leases = await readLeases(reader);
    const listed: ListedJob[] = [];
    for (const job of jobsIn(await readCatalog(reader, known)).sort((left, right) => right.id - left.id)) {
      const blockers = blockersOf(job, leases).map(({ description }) => description);
      const owner = leases.find(({ id }) => id === job.owner);
      if (owner === undefined) blockers.push("a server to take it over");
      const detail = blockers.length > 0 ? `waiting for ${blockers.join("; ")}` : `working on ${owner?.server}`;
      listed.push({ ...(await summarize(reader, job)), state: job.phase === "undo" ? "rollingback" : "running", detail });
    }
    for (const job of await readHistory(reader, finishedMax))
      listed.push({ ...job, state: finalState(job), detail: job.error?.message ?? "" });
    return listed;
  });
}

/** `information_schema.DDL_JOBS`: the same for the tables that the account may see, without their statements' text unless it has SUPER. */
export function jobsTable(known: CatalogState): VirtualTable {
  return {
    columns: columnsOf(jobFields),
    async *rows({ engine, access }) {
      const jobs = (await listJobs(engine, known, finishedListedMax))
        .filter(({ subject }) => access.canSee(subject.database, subject.table || undefined))
        .map((job) => (access.has("SUPER") ? job : { ...job, sql: "", detail: "" }));
      yield* listing(jobs, jobFields).batches;
    },
  };
}

function finalState({ error }: JobSummary): string {
  if (error === undefined) return "synced";
  return error.errno === ddlErrors.cancelled.errno ? "cancelled" : "rollback done";
}
