/** How the guards wait for replication. */
import { currentPosition, logOwner, type Position } from "@skein/mysql";
import { type LogMark, markOf } from "../../compare/change-log.ts";
import type { Servers } from "../../compare/servers.ts";

const appliedPollMs = 20;

/** Waits until the target has all that the source has now. */
export async function untilCaughtUp(servers: Servers, hasApplied: (position: Position) => boolean, signal: AbortSignal): Promise<LogMark> {
  const { end, owner } = await sourceEnd(servers, signal);
  while (!hasApplied(end)) await servers.clock.sleep(appliedPollMs, signal);
  return markOf(end, owner);
}

async function sourceEnd(servers: Servers, signal: AbortSignal): Promise<{ readonly end: Position; readonly owner: string }> {
  using lease = await servers.at(0).pool.acquire(signal);
  return { owner: await logOwner(lease.connection, signal), end: await currentPosition(lease.connection, signal) };
}
