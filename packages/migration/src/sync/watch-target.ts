/** Looks for triggers in the target. No statement of the source announces one, and it does its harm also while replication is behind. */
import type { CodedError, Logger, World } from "@skein/base";
import { writtenTableRisks } from "../check/target-contents.ts";
import { isServerFault } from "../errors.ts";
import { textOf } from "../target/core/meta-tables.ts";
import type { Target } from "../target/target.ts";
import type { NameFolding } from "./server-defaults.ts";

export interface TargetWatch {
  readonly clock: World["clock"];
  readonly log: Logger;
  readonly target: Target;
  readonly foldName: NameFolding;
  /** Quoted names. */
  readonly written: () => ReadonlySet<string>;
  /** Gets all present warnings after each look. */
  readonly report: (warnings: readonly CodedError[]) => void;
}

const pauseMsMin = 5000;
const pauseMsMax = 300_000;
/** Listing triggers makes MariaDB look at every table it has, so this may take a hundredth of the time. */
const pauseFactor = 100;

export async function watchTarget({ clock, log, target, foldName, written, report }: TargetWatch, signal: AbortSignal): Promise<never> {
  for (let pauseMs = pauseMsMin; ; ) {
    await clock.sleep(pauseMs, signal);
    const startedMs = clock.monotonicMs();
    try {
      const { sameTables, triggers } = await writtenTableRisks(target, written(), foldName, signal, textOf);
      report([...sameTables, ...triggers]);
    } catch (error) {
      signal.throwIfAborted();
      if (!isServerFault(error)) throw error;
      log.debug("the target's tables are inspected later", { error });
    }
    pauseMs = Math.min(pauseMsMax, pauseMsMin + (clock.monotonicMs() - startedMs) * pauseFactor);
  }
}
