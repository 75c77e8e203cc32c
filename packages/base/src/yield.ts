import type { World } from "./world/world.ts";

/** Yields to the event loop, so that long synchronous work does not delay heartbeats and other requests. */
export function yieldToEventLoop(clock: Pick<World["clock"], "afterTurn">): Promise<void> {
  return new Promise((resolve) => clock.afterTurn(resolve));
}

const lastTurns = new WeakMap<object, Promise<void>>();

/** Like `yieldToEventLoop`, but callers get a turn each, in order. The slices of several busy tasks would otherwise add up in one turn. */
export function yieldInOrder(clock: Pick<World["clock"], "afterTurn">): Promise<void> {
  const turn = (lastTurns.get(clock) ?? Promise.resolve()).then(() => yieldToEventLoop(clock));
  lastTurns.set(clock, turn);
  return turn;
}
