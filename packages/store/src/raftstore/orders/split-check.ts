/** How large a region is, and where it would be split. */

import { compareBytes, copyBytes } from "@skein/base";
import { encodedLength, encodeKey, userKeyFrom } from "@skein/kvproto/keys";
import type { EngineReader, Family } from "../../engine/engine.ts";
import { isEncodedKey, isVersionKey } from "../../txn/core/keys.ts";
import { after } from "../../txn/reader.ts";
import { containsKey, type Region } from "../core/region.ts";

export interface Measure {
  readonly bytes: number;
  readonly keys: number;
  /** Ascending, inside of the region: about a step apart. */
  readonly boundaries: readonly Uint8Array[];
  /** The remainder of a step after the last of them. */
  readonly rest: number;
}

/** Whichever is reached first. */
export interface Step {
  readonly bytes: number;
  readonly keys: number;
}

export async function measureRegion(reader: EngineReader, region: Region, steps: Step): Promise<Measure> {
  const range = { start: region.startKey, end: region.endKey };
  const sizes = new Map<Family, number>();
  const counts = new Map<Family, number>();
  let bytes = 0;
  for (const family of ["default", "lock", "write"] as const) {
    let [size, count] = [0, 0];
    for await (const block of reader.scan(family, range)) {
      for (const { key, value } of block) size += key.length + value.length;
      count += block.length;
    }
    sizes.set(family, size);
    counts.set(family, count);
    bytes += size;
  }
  // A row's long value is in another family than its record of the commit.
  const keys = Math.max(counts.get("write") ?? 0, counts.get("default") ?? 0);
  if (bytes <= steps.bytes && keys <= steps.keys) return { bytes, keys, boundaries: [], rest: 0 };
  // Split points come from one family: that of the committed writes if it has any, since every row has a record there.
  const family: Family = (sizes.get("write") ?? 0) > 0 ? "write" : "default";
  const stepBytes = steps.bytes * ((sizes.get(family) ?? 0) / bytes);
  const boundaries: Uint8Array[] = [];
  let since = 0;
  let keysSince = 0;
  for await (const block of reader.scan(family, range))
    for (const { key, value } of block) {
      since += key.length + value.length;
      keysSince++;
      if (since < stepBytes && keysSince < steps.keys) continue;
      const boundary = boundaryOf(key);
      const last = boundaries.at(-1) ?? region.startKey;
      if (compareBytes(boundary, last) <= 0) continue; // still the versions of one row
      boundaries.push(copyBytes(boundary));
      since = 0;
      keysSince = 0;
    }
  // A single row at the start of a region must not keep the raw keys behind it from being split.
  if (boundaries.length === 0 && family === "write" && isEncodedKey(region.startKey) && (sizes.get("default") ?? 0) > bytes / 2) {
    const behindRow = encodeKey(after(userKeyFrom(region.startKey)));
    if (containsKey(region, behindRow)) boundaries.push(behindRow);
  }
  return { bytes, keys, boundaries, rest: Math.max(since / stepBytes, keysSince / steps.keys) };
}

/** A key without what follows an encoded key: the lock and the versions of a row stay together. Other keys stay as they are. */
function boundaryOf(key: Uint8Array): Uint8Array {
  return key.subarray(0, encodedLength(key) || key.length);
}

/**
 * The boundaries for a split at `keys`, ascending and inside of the region. The standard transactional clients cannot use a region whose
 * boundary is no encoded key, so in a region with their data, a raw key is replaced by the next encoded one.
 */
export async function boundariesAt(reader: EngineReader, region: Region, keys: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const asked = keys.map(boundaryOf);
  const mustEncode = !asked.every(isEncodedKey) && (await hasTransactions(reader, region));
  // Those clients would take an encoded empty key for the end of all keys.
  const userKeys = asked.map(userKeyFrom).filter((key) => key.length > 0);
  return (mustEncode ? userKeys.map(encodeKey) : asked)
    .sort(compareBytes)
    .filter((key, i, all) => compareBytes(all[i - 1] ?? region.startKey, key) < 0 && compareBytes(region.startKey, key) < 0)
    .filter((key) => containsKey(region, key));
}

async function hasTransactions(reader: EngineReader, { startKey: start, endKey: end }: Region): Promise<boolean> {
  for (const family of ["write", "lock"] as const)
    for await (const block of reader.scan(family, { start, end }, { keysOnly: true }))
      if (block.some(({ key }) => (family === "lock" ? isEncodedKey(key) : isVersionKey(key)))) return true;
  return false;
}
