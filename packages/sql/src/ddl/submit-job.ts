import { decodeUtf8 } from "@skein/expression";
import { tableOf } from "../catalog/build-schema.ts";
import type { Catalog } from "../catalog/catalog.ts";
import { allocateEntryIds } from "../catalog/catalog-store.ts";
import type { CatalogState } from "../catalog/entry.ts";
import { catalogErrors } from "../catalog/errors.ts";
import { type TableLock, tableUses } from "../catalog/table-locks.ts";
import type { SessionContext } from "../context/context.ts";
import { ddlErrors } from "./errors.ts";
import { claimsOverlap, type Job, type JobPlan, jobsIn } from "./job.ts";
import { Draft } from "./plan/draft.ts";
import { type DdlAst, planDdl } from "./plan/plan-ddl.ts";

const sqlBytesMax = 2048;

interface Attempt {
  readonly draft: Draft;
  readonly plan?: JobPlan | undefined;
  /** A running job that touches the same names, and may change the statement's outcome. */
  readonly rival?: Job | undefined;
}

/** Stores the statement as a job of this server and returns its id, or undefined if there is nothing to do. */
export async function submitJob(ast: DdlAst, context: SessionContext, catalog: Catalog): Promise<number | undefined> {
  const { world, engine, settings, signal } = context;
  const giveUpAtMs = world.clock.monotonicMs() + settings.schemaLockWaitMs;
  let id: number | undefined;
  for (;;) {
    let attempt: Attempt | undefined;
    let lock: TableLock | undefined;
    await catalog.change(async (state) => {
      // A statement that fails or does nothing should not use up ids.
      if (id === undefined) attempt = tryPlan(ast, state, context, 0);
      if (id === undefined && attempt?.plan === undefined) return undefined;
      id ??= await allocateEntryIds(engine, state, 2);
      attempt = tryPlan(ast, state, context, id + 1);
      lock =
        attempt.plan &&
        catalog.tableLocks.obstacle(context.evaluation.session.connectionId(), tableUses([], attempt.draft.touchedTables.map(tableOf)));
      if (lock !== undefined) return undefined;
      return attempt.plan && { put: [newJob(id, attempt.plan, attempt.draft, catalog.lease.id)], remove: [] };
    });
    if (lock !== undefined) {
      if (world.clock.monotonicMs() > giveUpAtMs) throw catalogErrors.tableLockTimeout(lock.session);
      await catalog.changed(signal);
      continue;
    }
    const rival = attempt?.rival;
    if (rival === undefined) {
      for (const note of attempt?.draft.notes ?? []) context.evaluation.warn(note, "Note");
      return attempt?.plan && id;
    }
    while (catalog.state.entries.has(rival.id)) {
      if (world.clock.monotonicMs() > giveUpAtMs) throw ddlErrors.waitTimeout(`DDL job ${rival.id}`);
      await catalog.changed(signal);
    }
  }
}

function tryPlan(ast: DdlAst, state: CatalogState, context: SessionContext, newId: number): Attempt {
  const draft = new Draft(state, context, newId);
  const findRival = () => jobsIn(state).find(({ claims }) => claimsOverlap(claims, draft.claims));
  try {
    const plan = planDdl(ast, draft);
    // A job that is still preparing has changed nothing, so CREATE TABLE IF NOT EXISTS need not wait for an index build.
    if (findRival() === undefined || (plan === undefined && findRival()?.phase === "prepare")) return { draft, plan };
  } catch (error) {
    if (findRival() === undefined) throw error;
  }
  return { draft, rival: findRival() };
}

function newJob(id: number, plan: JobPlan, { claims, context }: Draft, owner: number): Job {
  return {
    ...plan,
    kind: "job",
    id,
    claims,
    sql: decodeUtf8(context.text.slice(0, sqlBytesMax)),
    settings: { ...context.settings, sqlMode: [...context.settings.sqlMode] },
    startedAtMs: context.world.clock.nowMs(),
    nowMicros: context.evaluation.nowMicros,
    owner,
    phase: "prepare",
    position: 0,
  };
}
