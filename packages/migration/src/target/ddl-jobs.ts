/** In TiDB a schema change is a job that outlives its session. Until it ends, a table looks as if the statement had never been sent. */
import type { Logger, World } from "@skein/base";
import { dmErrors } from "../errors.ts";
import { textLiteral } from "./core/meta-tables.ts";
import type { Target } from "./target.ts";

export interface JobWaiter {
  readonly clock: Pick<World["clock"], "sleep">;
  readonly log: Logger;
  readonly target: Pick<Target, "isTiDB" | "query">;
}

const pollMs = 200;
const waitMinutesMax = 10;
const pollsMax = (waitMinutesMax * 60_000) / pollMs;

/** A job that takes long pauses the task, so that the status names it. The task resumes by itself and waits again. */
export async function untilJobsEnd(
  { clock, log, target }: JobWaiter,
  tables: readonly { readonly schema: string; readonly name: string }[],
  signal: AbortSignal,
): Promise<void> {
  if (!target.isTiDB || tables.length === 0) return;
  const named = tables.map(
    ({ schema, name }) =>
      `LOWER(DB_NAME) = ${textLiteral(schema.toLowerCase())} AND LOWER(TABLE_NAME) = ${textLiteral(name.toLowerCase())}`,
  );
  const sql = `SELECT 1 FROM information_schema.DDL_JOBS
    WHERE STATE NOT IN ('synced', 'cancelled', 'rollback done') AND (${named.join(" OR ")}) LIMIT 1`;
  const names = tables.map(({ name }) => name).join();
  for (let polls = 0; (await target.query(sql, signal)).rows.length > 0; polls++) {
    if (polls === 0) log.info("waiting for a DDL job of the target", { tables: names });
    if (polls === pollsMax) {
      const problem = `a DDL job of the target on ${names} has not ended within ${waitMinutesMax} minutes; see ADMIN SHOW DDL JOBS there`;
      throw dmErrors.databaseDriver([], new Error(problem));
    }
    await clock.sleep(pollMs, signal);
  }
}
