import { unlessAborted, type World } from "@skein/base";

/** Runs a background duty again and again until the signal aborts. A round that fails is logged, and the next one makes up for it. */
export async function repeat(world: World, duty: string, pauseMs: number, signal: AbortSignal, round: () => Promise<void>): Promise<never> {
  for (;;) {
    try {
      await unlessAborted(round(), signal);
    } catch (error) {
      signal.throwIfAborted();
      world.log.warn(`${duty} failed and will be retried`, { error });
    }
    await world.clock.sleep(pauseMs, signal);
  }
}
