import type { Peer } from "../state/peer.ts";
import type { Runtime } from "../state/runtime.ts";

const checkMs = 20;

/**
 * Calls `advance` for each replica until it returns true. Gives up after an election timeout in which none did: the next report shows
 * what is left, and the placement driver plans again.
 */
export async function awaitReplicas(runtime: Runtime, peers: Iterable<Peer>, advance: (peer: Peer) => boolean): Promise<void> {
  let waiting = [...peers];
  let progressTick = runtime.tick;
  for (;;) {
    const rest = waiting.filter((peer) => !peer.isDestroyed && !advance(peer));
    if (rest.length < waiting.length) progressTick = runtime.tick;
    if (rest.length === 0 || runtime.tick - progressTick > runtime.options.electionTicks) return;
    waiting = rest;
    await runtime.world.clock.sleep(checkMs, runtime.signal);
  }
}
