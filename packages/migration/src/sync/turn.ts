import type { World } from "@skein/base";

/** Yields to the event loop, so that long synchronous work does not delay heartbeats and status requests. */
export function turnOf(clock: Pick<World["clock"], "afterTurn">): Promise<void> {
  return new Promise((resolve) => clock.afterTurn(resolve));
}

/** From a socket's callback, one `turnOf` returns before any timer has run. */
export async function afterTimers(clock: Pick<World["clock"], "afterTurn">): Promise<void> {
  await turnOf(clock);
  await turnOf(clock);
}
