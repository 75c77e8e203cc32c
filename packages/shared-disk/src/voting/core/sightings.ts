/** Heartbeats as one reader has seen them change. Clocks of different hosts are never compared. */
import type { Heartbeat } from "./heartbeat.ts";

export interface Sighting<Beat extends Heartbeat = Heartbeat> {
  readonly beat: Beat;
  readonly stillSeconds: number;
  /** False for a heartbeat that may be left over from an earlier run. */
  readonly hasMoved: boolean;
}

/** By seqno. Null for a region that was read and is empty. */
export type Sightings<Beat extends Heartbeat = Heartbeat> = Readonly<Record<number, Sighting<Beat> | null>>;

export function observe<Beat extends Heartbeat>(
  before: Sightings<Beat>,
  beats: ReadonlyMap<number, Beat | null>,
  elapsedSeconds: number,
): Sightings<Beat> {
  const next = (last: Sighting<Beat> | null | undefined, beat: Beat | null): Sighting<Beat> | null => {
    const isNew = beat !== null && (beat.guid !== last?.beat.guid || beat.count > last.beat.count);
    if (isNew) return { beat, stillSeconds: 0, hasMoved: last !== undefined };
    return last ? { ...last, stillSeconds: last.stillSeconds + elapsedSeconds } : null;
  };
  return Object.fromEntries([...beats].map(([seqno, beat]) => [seqno, next(before[seqno], beat)]));
}
