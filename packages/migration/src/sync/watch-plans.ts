/**
 * Rows are written by plans that were made for the target's tables as they were. Asking before each write would cost a round trip, so an
 * ALTER that somebody runs there is found afterwards.
 */
import type { Logger, World } from "@skein/base";
import { isServerFault } from "../errors.ts";
import type { Tables } from "./tables.ts";
import type { OutdatedTable, TargetDefinitions } from "./target-definitions.ts";

export interface PlanWatch {
  readonly clock: World["clock"];
  readonly log: Logger;
  readonly tables: Pick<Tables, "markWritten" | "forgetWritten">;
  readonly targets: Pick<TargetDefinitions, "outdated">;
  /** Every row that was read is in the target. */
  readonly isQuiet: () => boolean;
  /** Gets the target's tables whose plans are out of date, after each look that finds some. */
  readonly report: (tables: readonly OutdatedTable[]) => void;
}

const pauseMsMin = 1000;
const pauseMsMax = 300_000;
/** Looking may take a fiftieth of the time. */
const pauseFactor = 50;

export async function watchPlans({ clock, log, tables, targets, isQuiet, report }: PlanWatch, signal: AbortSignal): Promise<never> {
  for (let pauseMs = pauseMsMin; ; ) {
    await clock.sleep(pauseMs, signal);
    const startedMs = clock.monotonicMs();
    const mark = isQuiet() ? tables.markWritten() : null;
    try {
      const outdated = await targets.outdated(signal);
      if (outdated.length > 0) report(outdated);
      else if (mark !== null) tables.forgetWritten(mark);
    } catch (error) {
      signal.throwIfAborted();
      if (!isServerFault(error)) throw error;
      log.debug("the target's definitions are read later", { error });
    }
    pauseMs = Math.min(pauseMsMax, Math.max(pauseMsMin, (clock.monotonicMs() - startedMs) * pauseFactor));
  }
}
