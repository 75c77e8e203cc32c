/** The regions that a store leads, and handing them over to other stores. */
import type { World } from "@skein/base";
import type { RaftStore } from "../raftstore/raft-store.ts";

/** How long to wait for the leaders to move. */
const handOverMsMax = 5_000;
const handOverStepMs = 200;
/** Without progress the wait ends early: the other stores may be stopping too. */
const handOverStallMsMax = 1_000;

export function leadersOf(store: RaftStore) {
  return [...store.peers.values()].filter((peer) => peer.isLeader);
}

/** Spares clients the wait for elections. A leader that cannot be moved stays. */
export async function handOver(world: World, store: RaftStore): Promise<void> {
  const untilMs = world.clock.monotonicMs() + handOverMsMax;
  let targetAt = 0;
  let fewest = Number.POSITIVE_INFINITY;
  let stalledAtMs = 0;
  for (;;) {
    const leaders = leadersOf(store).filter(({ region }) => region.peers.length > 1);
    const nowMs = world.clock.monotonicMs();
    if (leaders.length < fewest) {
      fewest = leaders.length;
      stalledAtMs = nowMs + handOverStallMsMax;
    }
    if (leaders.length === 0 || nowMs >= Math.min(untilMs, stalledAtMs)) return;
    for (const peer of leaders) {
      const others = peer.region.peers.filter(({ id, role }) => id !== peer.id && role === "voter");
      const target = others[targetAt % Math.max(1, others.length)];
      if (target !== undefined) store.transferLeader(peer.regionId, target.id);
    }
    targetAt++;
    await world.clock.sleep(handOverStepMs);
  }
}
