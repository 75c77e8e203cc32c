/** Finds the versions of a key that can no longer be read. */
import { isFenced, type Version } from "./key-state.ts";

/** The progress of collecting one key, as a value so that another command can resume it. */
export interface GarbageWalk {
  /** The newest change at or before the safe point was met: everything older goes. */
  readonly isDecided: boolean;
  /** The delete marker. It hides older versions, so it is removed after them. */
  readonly last: Version | null;
}

export const garbageWalk: GarbageWalk = { isDecided: false, last: null };

/**
 * One step through a key's versions, newest first, starting at the safe point. Only the newest put committed by then is kept, or nothing if
 * the key had been deleted.
 */
export function stepGarbage(
  walk: GarbageWalk,
  version: Version,
  safePoint: bigint,
): { readonly goes: boolean; readonly walk: GarbageWalk } {
  const { commitTs, write } = version;
  if (commitTs > safePoint) return { goes: false, walk };
  const isChange = write.kind === "put" || write.kind === "delete";
  if (walk.isDecided || !isChange) return { goes: true, walk };
  const isThere = write.kind === "put" && !isFenced(write, safePoint);
  return { goes: false, walk: { isDecided: true, last: isThere ? null : version } };
}
