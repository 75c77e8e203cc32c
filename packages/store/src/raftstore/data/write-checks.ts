/** Checks that a write must pass before a region accepts it. */
import { compareBytes } from "@skein/base";
import { type RegionDescription, RegionError, type RegionWrite } from "../../region-kv.ts";
import { containsKey } from "../core/region.ts";

/** Its size in a log entry, in bytes. */
export function bytesOf(writes: readonly RegionWrite[]): number {
  let bytes = 16;
  for (const write of writes)
    bytes +=
      write.kind === "put"
        ? write.key.length + write.value.length + 12
        : write.kind === "delete"
          ? write.key.length + 6
          : write.start.length + write.end.length + 11;
  return bytes;
}

/**
 * Throws `keyNotInRegion`. The engine would accept any key, but the region that owns it would never see the write. The range cannot change
 * before the write is applied, because the version is checked again then. A timestamp suffix never moves a key across a boundary.
 */
export function checkKeys(writes: readonly RegionWrite[], region: RegionDescription): void {
  for (const write of writes) {
    const key = write.kind === "deleteRange" ? write.start : write.key;
    if (!containsKey(region, key)) throw notInRegion(key, region);
    if (write.kind !== "deleteRange" || region.endKey.length === 0) continue;
    if (write.end.length === 0 || compareBytes(write.end, region.endKey) > 0) throw notInRegion(write.end, region);
  }
}

function notInRegion(key: Uint8Array, region: RegionDescription): RegionError {
  return new RegionError({ kind: "keyNotInRegion", key, region }, `a key of the write is not in region ${region.id}`);
}
