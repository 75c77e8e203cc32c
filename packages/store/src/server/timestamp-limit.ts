/** How far ahead of the placement driver's clock a client's timestamp may be. */
import type { World } from "@skein/base";
import type { ConcurrencyManager } from "../txn/concurrency.ts";

export const timestampDriftMs = 3_600_000;
const pollMs = 10_000;

/**
 * Polls the time, because the placement driver's clock may be advanced, and a suspended machine's clock stops. While there is no response,
 * the local clock stands in, so only far-off timestamps are refused. Runs until the signal aborts.
 */
export async function keepTimestampLimit(
  { clock }: Pick<World, "clock">,
  timestamp: () => Promise<bigint>,
  concurrency: Pick<ConcurrencyManager, "setLimit">,
  signal: AbortSignal,
): Promise<void> {
  let known: { readonly ms: number; readonly atMs: number } | null = null;
  for (;;) {
    try {
      known = { ms: Number((await timestamp()) >> 18n), atMs: clock.monotonicMs() };
    } catch {
      signal.throwIfAborted(); // otherwise retry
    }
    if (known !== null) concurrency.setLimit(BigInt(Math.floor(known.ms + (clock.monotonicMs() - known.atMs) + timestampDriftMs)) << 18n);
    await clock.sleep(known === null ? pollMs / 50 : pollMs, signal);
  }
}
