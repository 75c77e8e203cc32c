/** Before its first row, a copy or load records which of the target's tables it fills, so that the task's other sources know. */
import { quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import type { Route } from "../../filter/core/router.ts";
import { isIdOfAny } from "../../live/saved-scopes.ts";
import { storeWarning, surplusKey } from "../../target/row-warning-store.ts";
import { warnOfOtherWriters } from "../checks/target-risks.ts";
import type { CopyRun } from "../copy-run.ts";
import { saveAll } from "../copy-store.ts";
import { targetName } from "./structures.ts";
import { isFilled } from "./table-place.ts";

/**
 * Warns of the tables' triggers, and of rows that they had before the task came to them. The precheck does too, but it may have run long ago,
 * or through a route that shows no warnings. `isFresh`: a plain table that this source has not written to.
 */
export async function registerTargets(
  run: Pick<CopyRun, "world" | "config" | "target" | "store" | "subtasks">,
  tables: readonly { readonly route: Route; readonly isFresh: boolean }[],
  signal: AbortSignal,
): Promise<void> {
  const { target, store } = run;
  await warnOfOtherWriters(run, tables, signal);
  const routes = new Map(tables.map(({ route }) => [targetName(route), route]));
  const begun = new Set(tables.flatMap(({ route, isFresh }) => (isFresh ? [] : targetName(route))));
  let subtasks: readonly SubtaskConfig[] | undefined;
  for (const [place, route] of routes) {
    if (begun.has(place) || !(await isFilled(run, { route }, signal))) continue;
    const { schema, table } = route;
    // The source that came first has looked, and the rows may be its own. One that has left the task may be this one under another id.
    const writers = await store.otherSources(schema, table, signal);
    if (writers.length > 0) subtasks ??= await run.subtasks(signal);
    if (writers.some((id) => isIdOfAny(subtasks ?? [], id))) continue;
    const name = quoteTable(schema, table);
    await storeWarning(run, surplusKey(name), dmErrors.targetNotEmpty([name]), signal);
  }
  await saveAll(
    target,
    [...routes.values()].map(({ schema, table }) => store.registerTarget(schema, table)),
  );
}
