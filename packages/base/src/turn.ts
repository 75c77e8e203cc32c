import type { World } from "./world/world.ts";

/** Yields to the event loop, so that long synchronous work does not delay heartbeats and other requests. */
export function turnOf(clock: Pick<World["clock"], "afterTurn">): Promise<void> {
  return new Promise((resolve) => clock.afterTurn(resolve));
}
