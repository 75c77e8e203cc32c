/** In TiDB a schema change is a job that outlives its session. Until it ends, a table looks as if the statement had never been sent. */
import type { Logger, World } from "@skein/base";
import { textLiteral } from "./core/meta-tables.ts";
import type { Target } from "./target.ts";
import { isMissingTable, refusalIn } from "./target-errors.ts";

export interface JobWaiter {
  readonly clock: Pick<World["clock"], "sleep">;
  readonly log: Logger;
  readonly target: Target;
}

const pollMs = 200;
const unknownSystemTable = 1109;

/** Takes as long as the statement would have. */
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
  try {
    for (let polls = 0; (await target.query(sql, signal)).rows.length > 0; polls++) {
      if (polls === 0) log.info("waiting for a DDL job of the target", { tables: tables.map(({ name }) => name).join() });
      await clock.sleep(pollMs, signal);
    }
  } catch (error) {
    // Older servers do not list their jobs.
    if (!isMissingTable(error) && refusalIn(error)?.errno !== unknownSystemTable) throw error;
  }
}
