/** Looks for triggers and events in the target, and for another server at its address. They do harm also while replication is behind. */
import { type WrittenTableRisks, writtenTableRisks } from "../../check/target-contents.ts";
import { textOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import type { NameFolding } from "../ddl/server-defaults.ts";
import { type Looker, lookRegularly } from "../look-regularly.ts";

export interface TargetWatch extends Looker {
  readonly target: Target;
  readonly foldName: NameFolding;
  /** Quoted names. */
  readonly written: () => ReadonlySet<string>;
  /** Gets all present warnings after each look. */
  readonly report: (risks: WrittenTableRisks) => void;
}

/** Listing triggers makes MariaDB look at every table it has, so this may take a hundredth of the time. */
const rhythm = { pauseMsMin: 5000, pauseFactor: 100 };

export function watchTarget(watch: TargetWatch, signal: AbortSignal): Promise<never> {
  const { target, foldName, written, report } = watch;
  const look = async () => {
    await target.confirmAddress(signal);
    report(await writtenTableRisks(target, written(), foldName, signal, textOf));
  };
  return lookRegularly(watch, rhythm, look, signal);
}
