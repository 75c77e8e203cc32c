/** A source that runs without its binlog for a while leaves no trace of that in it, and the task resumes by itself afterwards. */
import type { World } from "@skein/base";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import { storeWarning } from "../../target/row-warning-store.ts";
import { openTarget, type TargetConfig } from "../../target/target.ts";
import { isWithoutBinlog } from "../../target/target-errors.ts";

/** Stores a warning if that is why replication has failed. */
export async function warnOfMissingBinlog(
  { world, config, worker }: { readonly world: World; readonly config: SubtaskConfig; readonly worker: string },
  to: TargetConfig,
  failure: unknown,
  signal: AbortSignal,
): Promise<void> {
  if (!isWithoutBinlog(failure)) return;
  try {
    await using target = await openTarget(world, to, { role: "sync", worker, signal });
    await storeWarning({ world, target, config }, "no binlog", dmErrors.ranWithoutBinlog([]), signal);
  } catch (error) {
    // The next try to resume stores it.
    if (!isServerFault(error)) throw error;
  }
}
