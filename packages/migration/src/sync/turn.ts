import type { World } from "@skein/base";

/** Yields to the event loop, so that long synchronous work does not delay heartbeats and status requests. */
export function turnOf(clock: Pick<World["clock"], "afterTurn">): Promise<void> {
  return new Promise((resolve) => clock.afterTurn(resolve));
}
