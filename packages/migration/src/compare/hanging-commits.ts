/**
 * A server logs a transaction before it waits for a semi-synchronous replica, and may show its rows only afterwards. Replication has applied
 * it by then, so the target looks wrong, and a repair would undo the transaction for good.
 */
import type { Clock } from "@skein/base";
import type { Server } from "./servers.ts";

const waitMsMax = 1000;
const pollMs = 10;
/** A group of commits passes three stages, so no more than that can be ahead of one that is logged. */
const groupsInFlightMax = 3;

/** False once everything that the server has logged so far is visible. True if that takes too long to wait for. */
export async function hasHangingCommits(clock: Clock, server: Server, signal: AbortSignal): Promise<boolean> {
  const startedMs = clock.monotonicMs();
  const first = await acknowledgements(server, signal);
  for (
    let now = first;
    now.awaited > 0 && now.received < first.received + groupsInFlightMax;
    now = await acknowledgements(server, signal)
  ) {
    if (clock.monotonicMs() - startedMs > waitMsMax) return true;
    await clock.sleep(pollMs, signal);
  }
  return false;
}

/** The names have `master` or `source` in the middle, and are missing without the plugin. */
async function acknowledgements({ pool }: Server, signal: AbortSignal): Promise<{ readonly awaited: number; readonly received: number }> {
  const { rows } = await pool.query("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%'", signal);
  const value = (ending: string) => Number(rows.find(([name]) => name?.toLowerCase().endsWith(ending))?.[1] ?? 0);
  return { awaited: value("_wait_sessions"), received: value("_tx_waits") };
}
