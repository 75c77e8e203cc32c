/** Requests for many keys: grouped by region, sent in parallel, and grouped again when a region has split, merged or moved. */
import { forEachOf } from "../concurrency.ts";
import type { CachedRegion } from "../core/region-index.ts";
import type { RetryBudget } from "../retry-budget.ts";
import type { RegionCache } from "./region-cache.ts";

export interface RegionWork<T> {
  readonly keyOf: (item: T) => Uint8Array;
  /** With it, a region's items are divided into batches of limited size. Without it, they are one batch. */
  readonly sizeOf?: (item: T) => number;
  /** Batches in flight; 2 to 16 by default. */
  readonly concurrencyMax?: number | undefined;
  /** Returns the items to send again in the next round. */
  readonly send: (region: CachedRegion, batch: readonly T[]) => Promise<readonly T[]>;
  readonly afterRound?: () => Promise<void>;
}

/** For items that are plain keys. */
export const wholeKeys = { keyOf: (key: Uint8Array) => key };
export const batchedKeys = { ...wholeKeys, sizeOf: (key: Uint8Array) => key.length };

export const batchBytesMax = 64 * 1024;
export const batchKeysMax = 1024;
const largeItemBytes = 1024 * 1024;

/** The rounds are limited by `budget`, which the requests in `send` spend. */
export async function sendByRegion<T>(regions: RegionCache, items: readonly T[], budget: RetryBudget, work: RegionWork<T>): Promise<void> {
  const { keyOf, sizeOf, concurrencyMax, send, afterRound } = work;
  let left = items;
  while (left.length > 0) {
    const again: T[] = [];
    const batches = [...(await regions.group(left, keyOf, budget))].flatMap(([region, group]) =>
      (sizeOf === undefined ? [group] : batchesOf(group, sizeOf)).map((batch) => ({ region, batch })),
    );
    await forEachOf(batches, concurrencyMax ?? batchesInFlight(left, batches.length, sizeOf), async ({ region, batch }) => {
      for (const item of await send(region, batch)) again.push(item);
    });
    if (afterRound !== undefined) await afterRound();
    left = again;
  }
}

function batchesInFlight<T>(items: readonly T[], batchCount: number, sizeOf: RegionWork<T>["sizeOf"]): number {
  // Many large values at once would all time out on a slow link, and be sent again.
  if (sizeOf !== undefined && items.some((item) => sizeOf(item) > largeItemBytes)) return 2;
  // About two thousand keys keep the stores busy. More would only wait there, long enough to burden the garbage collector.
  return Math.max(4, Math.min(16, Math.floor((2 * batchKeysMax * batchCount) / items.length)));
}

/** Cuts into batches of at most `batchKeysMax` items and about `batchBytesMax`. */
export function batchesOf<T>(items: readonly T[], sizeOf: (item: T) => number): (readonly T[])[] {
  const batches: T[][] = [];
  let batch: T[] = [];
  let size = 0;
  for (const item of items) {
    const itemSize = sizeOf(item);
    if (batch.length > 0 && (batch.length >= batchKeysMax || size + itemSize > batchBytesMax)) {
      batches.push(batch);
      batch = [];
      size = 0;
    }
    batch.push(item);
    size += itemSize;
  }
  if (batch.length > 0) batches.push(batch);
  return batches;
}
