/** Decisions about merging a region, the source, into its neighbour, the target. */
import { compareBytes } from "@skein/base";
import { type Epoch, isJointRegion, type Region } from "./region.ts";

function isRightBefore(left: Region, right: Region): boolean {
  return left.endKey.length > 0 && compareBytes(left.endKey, right.startKey) === 0;
}

function placesOf({ peers }: Region): string {
  return peers
    .map(({ storeId, role }) => `${storeId}:${role}`)
    .sort()
    .join();
}

/** Null when their ranges and members allow a merge. */
export function whyUnmergeable(source: Region, target: Region): string | null {
  if (!isRightBefore(source, target) && !isRightBefore(target, source)) return "the regions are not neighbours";
  if (placesOf(source) !== placesOf(target) || isJointRegion(source)) return "the regions are not on the same stores";
  return null;
}

export function mergedRegion(source: Region, target: Region): Region {
  const version = Math.max(source.version, target.version) + 1;
  return isRightBefore(source, target) ? { ...target, startKey: source.startKey, version } : { ...target, endKey: source.endKey, version };
}

/** A target that has left the epoch that the source prepared for can never absorb it (SPEC M1). */
export function hasMovedOn(target: Epoch, prepared: Epoch): boolean {
  return target.version > prepared.version || target.confVer > prepared.confVer;
}
