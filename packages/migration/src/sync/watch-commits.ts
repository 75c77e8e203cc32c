/** While the source is idle, no transaction would notice that the target has lost earlier ones. */
import type { World } from "@skein/base";
import { dmErrors, isServerFault } from "../errors.ts";
import type { Target } from "../target/target.ts";

const pollMs = 1000;

export async function watchCommits(clock: World["clock"], target: Target, signal: AbortSignal): Promise<never> {
  for (;;) {
    await clock.sleep(pollMs, signal);
    try {
      await target.confirmCommits(signal);
    } catch (error) {
      signal.throwIfAborted();
      // Replication decides whether a target that does not answer is lost.
      if (dmErrors.commitsLost.is(error) || !isServerFault(error)) throw error;
    }
  }
}
