/** Before its first row, a copy or load records which of the target's tables it fills, so that the task's other sources know. */
import type { CodedError } from "@skein/base";
import { quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import type { Route } from "../../filter/core/router.ts";
import { isIdOfAny } from "../../live/saved-scopes.ts";
import { isRemote } from "../../target/remote-tables.ts";
import { storeWarning, surplusKey } from "../../target/row-warning-store.ts";
import type { Target } from "../../target/target.ts";
import { warnOfOtherWriters } from "../checks/target-risks.ts";
import type { CopyRun } from "../copy-run.ts";
import { saveAll } from "../copy-store.ts";
import { readTargetTable, targetName } from "./structures.ts";
import { isFilled } from "./table-place.ts";

/**
 * Throws 34032 for a table that had rows before the task came to it, unless the task file says what to do with duplicates: the copy and the
 * safe mode after it would overwrite them. Warns of such rows otherwise, and of triggers. The precheck may have run long ago, or been left out.
 * `isFresh`: a plain table that this source has not written to.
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
    if (run.config.loader.onDuplicateLogical === "") throw await refusalOfFilled(target, route, signal);
    await storeWarning(run, surplusKey(name), dmErrors.targetNotEmpty([name]), signal);
  }
  await saveAll(
    target,
    [...routes.values()].map(({ schema, table }) => store.registerTarget(schema, table)),
  );
}

/** The usual advice is to empty the table. Through a view or a remote table that would delete other rows, even the source's. */
async function refusalOfFilled(target: Target, route: Route, signal: AbortSignal): Promise<CodedError> {
  const name = quoteTable(route.schema, route.table);
  const { engine = "", options = [] } = (await readTargetTable(target, route, signal))?.definition ?? {};
  if (isRemote(engine, options)) return dmErrors.remoteRows([name, engine]);
  return dmErrors.othersRows([name, "and `on-duplicate-logical` in `loaders` does not say whether they may be replaced"]);
}
