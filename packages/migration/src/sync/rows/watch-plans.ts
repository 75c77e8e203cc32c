/**
 * Rows are written by plans that were made for the target's tables as they were. Asking before each write would cost a round trip, so an
 * ALTER that somebody runs there is found afterwards.
 */
import { type Looker, lookRegularly } from "../look-regularly.ts";
import type { Tables } from "../tables/tables.ts";
import type { OutdatedTable, TargetDefinitions } from "../tables/target-definitions.ts";

export interface PlanWatch extends Looker {
  readonly tables: Pick<Tables, "markWritten" | "forgetWritten">;
  readonly targets: Pick<TargetDefinitions, "outdated">;
  /** Every row that was read is in the target. */
  readonly isQuiet: () => boolean;
  /** Gets the target's tables whose plans are out of date, after each look that finds some. */
  readonly report: (tables: readonly OutdatedTable[]) => void;
}

/** Looking may take a fiftieth of the time. */
const rhythm = { pauseMsMin: 1000, pauseFactor: 50 };

export function watchPlans(watch: PlanWatch, signal: AbortSignal): Promise<never> {
  const { tables, targets, isQuiet, report } = watch;
  const look = async () => {
    const mark = isQuiet() ? tables.markWritten() : null;
    const outdated = await targets.outdated(signal);
    if (outdated.length > 0) report(outdated);
    else if (mark !== null) tables.forgetWritten(mark);
  };
  return lookRegularly(watch, rhythm, look, signal);
}
