/** The loop of the checks that look at a server beside replication. */
import type { Logger, World } from "@skein/base";
import { dmErrors, isServerFault } from "../errors.ts";

export interface Rhythm {
  readonly pauseMsMin: number;
  /** A slow look is followed by a pause this many times as long. */
  readonly pauseFactor: number;
  readonly pauseMsMax?: number;
}

export interface Looker {
  readonly clock: World["clock"];
  readonly log: Logger;
}

/** Replication decides whether a server that does not answer is lost, so such a look is only repeated. */
export async function lookRegularly(
  { clock, log }: Looker,
  { pauseMsMin, pauseFactor, pauseMsMax = 300_000 }: Rhythm,
  look: () => Promise<void>,
  signal: AbortSignal,
): Promise<never> {
  for (let pauseMs = pauseMsMin; ;) {
    await clock.sleep(pauseMs, signal);
    const startedMs = clock.monotonicMs();
    try {
      await look();
    } catch (error) {
      signal.throwIfAborted();
      if (dmErrors.commitsLost.is(error) || !isServerFault(error)) throw error;
      log.debug("a check is repeated later", { error });
    }
    pauseMs = Math.min(pauseMsMax, Math.max(pauseMsMin, (clock.monotonicMs() - startedMs) * pauseFactor));
  }
}
