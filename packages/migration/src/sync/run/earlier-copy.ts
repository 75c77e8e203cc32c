/** A task that is started again in another `task-mode` keeps its records in the target, and must not replicate as if it had none. */

import { formatPosition, type Position, quoteTable } from "@skein/mysql";
import { loadCopyState } from "../../copy/copy-store.ts";
import { isHalfLoaded } from "../../copy/dump/loaded-dump.ts";
import { dmErrors } from "../../errors.ts";
import type { TableFilter } from "../../filter/core/table-filter.ts";
import type { Target } from "../../target/target.ts";
import { isAtStartTime, type StartPointFacts, watermarksOf } from "../log/start-point.ts";
import type { CopyWatermarks } from "../tables/tables.ts";

export interface EarlierCopyFacts
  extends Pick<StartPointFacts, "config" | "order" | "flavor" | "options" | "copy" | "stored" | "warnings"> {
  readonly target: Target;
  readonly filter: TableFilter;
  readonly start: Position;
}

/** Throws 36181. Returns the copy of an earlier `full` or `load` task, if this is the first replication after it. */
export async function checkEarlierCopy(facts: EarlierCopyFacts, signal: AbortSignal): Promise<CopyWatermarks | null> {
  const { config, order, flavor, options, copy, stored, target, filter, start, warnings } = facts;
  const isAnew = isAtStartTime(options, copy);
  const hasOtherMode = copy === null && (stored?.mode ?? config.mode) !== config.mode;
  if (hasOtherMode && stored?.mode === "incremental") {
    warnings.raise("no copy", () => dmErrors.copySkipped([config.sourceId]));
    return null;
  }
  const dropsWatermarks = hasOtherMode && !isAnew;
  const warnOfGap = (known: Position) => {
    if (!order.reaches(known, start)) warnings.raise("gap", () => dmErrors.gapBeforeStart([formatPosition(known), formatPosition(start)]));
  };
  if (stored !== null && isAnew) warnOfGap(stored.position);
  if (stored !== null && !dropsWatermarks) return null;
  const state = await loadCopyState(target, config, flavor, signal);
  if (dropsWatermarks) {
    if (watermarksOf(state).every((mark) => order.reaches(start, mark))) return null;
    throw dmErrors.progressUnfit(["replication has not yet passed the changes that came with the copy"]);
  }
  const open = state?.unfinished.find(({ schema, table }) => filter.tableAllowed(schema, table));
  if (open !== undefined) throw dmErrors.progressUnfit([`the copy of ${quoteTable(open.schema, open.table)} is not finished`]);
  if (copy !== null) return null;
  if (await isHalfLoaded(target, signal)) throw dmErrors.progressUnfit(["the load of a dump is not finished"]);
  if (state !== null) warnOfGap(state.lowest);
  return state;
}
