/** A merged table that the user drops or empties for the sake of one source also loses the rows of those that are done with it. */
import { quoteTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { Route } from "../../filter/core/router.ts";
import { isIdOfAny } from "../../live/saved-scopes.ts";
import { rowsIfThere } from "../../live/servers.ts";
import { textLiteral } from "../../target/core/meta-tables.ts";
import { storeWarning } from "../../target/row-warning-store.ts";
import type { Target } from "../../target/target.ts";
import { type PlannedTable, readPlans } from "../copy-plans.ts";
import type { CopyRun } from "../copy-run.ts";
import { isFilled } from "../tables/table-place.ts";

/**
 * Call before the first row goes to these tables. Throws 34031 if one lacks rows that another source has copied. It is only a warning if
 * that source replicates, and so may have deleted them, or has loaded files, which may have had none.
 */
export async function checkOtherShards(
  run: Pick<CopyRun, "world" | "config" | "target" | "subtasks">,
  tables: readonly Omit<PlannedTable, "hasRows">[],
  signal: AbortSignal,
): Promise<void> {
  const { config, target } = run;
  const places = new Map(tables.map(({ route }) => [quoteTable(route.schema, route.table), route]));
  const shards = (await readPlans(target, `id <> ${textLiteral(config.sourceId)}`, signal)).filter(({ plan }) => places.has(plan.place));
  const subtasks = shards.length === 0 ? [] : await run.subtasks(signal);
  const own = new Set(tables.map(({ schema, table }) => quoteTable(schema, table)));
  const isOther = ({ id, schema, table }: (typeof shards)[number]) => {
    const member = subtasks.find(({ sourceId }) => sourceId === id);
    // A table that comes back into the task is copied again under an id of its own.
    return member !== undefined && !(isIdOfAny([member], config.sourceId) && own.has(quoteTable(schema, table)));
  };
  for (const [place, others] of Map.groupBy(shards.filter(isOther), ({ plan }) => plan.place)) {
    const table = { route: places.get(place) as Route };
    if (await isFilled(run, table, signal)) continue;
    for (const { id, schema, table: name } of others) {
      const records = `id = ${textLiteral(id)} AND cp_schema = ${textLiteral(schema)} AND cp_table = ${textLiteral(name)}`;
      const hasCopied = await hasRecord(target, "copy_chunk", `${records} AND row_count > 0`, signal);
      if (!hasCopied && !(await hasRecord(target, "loader_checkpoint", `${records} AND \`offset\` > 0`, signal))) continue;
      // Its first rows may have arrived just now.
      if (await isFilled(run, table, signal)) break;
      if (hasCopied && !(await hasRecord(target, "syncer_checkpoint", `id = ${textLiteral(id)}`, signal)))
        throw dmErrors.mergedTableEmptied([place]);
      const reason = `it was empty or missing when another shard began, although source ${id} had written to it`;
      await storeWarning(run, `${place} lost ${id}`, dmErrors.rowsInDoubt([place, reason]), signal);
    }
  }
}

async function hasRecord(target: Target, records: string, condition: string, signal: AbortSignal): Promise<boolean> {
  return ((await rowsIfThere(target, `SELECT 1 FROM ${target.metaTable(records)} WHERE ${condition} LIMIT 1`, signal)) ?? []).length > 0;
}
