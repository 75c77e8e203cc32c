/** Facts derived from a store's state and last heartbeat, and its scores. */

import { disconnectedAfterMs } from "../../cluster/core/store-state.ts";
import type { StoreView } from "../../core/model.ts";
import { labelValue } from "../../rules/core/store-labels.ts";

/** A store that has been silent for longer is given no important work. */
export const unhealthyAfterMs = 600_000;

/** Time since the last heartbeat, or since 1970 if there was none. */
export function silentMs(store: StoreView, nowMs: number): number {
  return Math.max(0, nowMs - store.meta.lastHeartbeatMs);
}

export function isDisconnected(store: StoreView, nowMs: number): boolean {
  return silentMs(store, nowMs) > disconnectedAfterMs;
}

export function isStoreDown(store: StoreView | null, nowMs: number, storeDownMs: number): boolean {
  return store === null || silentMs(store, nowMs) > storeDownMs;
}

const gib = 1024 ** 3;

/** Too little room for more peers. New clusters, with few regions and 8 GiB free, are not held to the ratio. */
export function isLowSpace(store: StoreView, lowSpaceRatio: number): boolean {
  const stats = store.stats;
  if (stats === null || stats.capacity === 0) return false;
  if (store.regionCount < 100 && stats.available > 8 * gib) return false;
  return stats.available / stats.capacity < 1 - lowSpaceRatio;
}

export function leaderScore(store: StoreView, policy: string, delta = 0): number {
  const sum = policy === "size" ? store.leaderSize : store.leaderCount;
  return (sum + delta) / Math.max(store.leaderWeight, 1e-6);
}

export interface ScoreOptions {
  readonly version: string;
  readonly highSpaceRatio: number;
  readonly lowSpaceRatio: number;
}

/** A store's region score by formula v1 or v2. Sizes are in MiB. */
export function regionScore(store: StoreView, options: ScoreOptions, deltaMib = 0): number {
  const weight = Math.max(store.regionWeight, 1e-6);
  const size = store.regionSize + deltaMib;
  if (options.version === "v1") return scoreV1(store, options, size) / weight;
  const { factor, shortage } = termsV2(store, options);
  return (factor * size + shortage) / weight;
}

/** The region score without the penalty for scarce space, which outweighs every size. */
export function sizeScore(store: StoreView, options: ScoreOptions, deltaMib: number): number {
  const factor = options.version === "v1" ? 1 : termsV2(store, options).factor;
  return (factor * (store.regionSize + deltaMib)) / Math.max(store.regionWeight, 1e-6);
}

function termsV2(store: StoreView, options: ScoreOptions): { readonly factor: number; readonly shortage: number } {
  const capacity = (store.stats?.capacity ?? 0) / gib;
  const available = (store.stats?.available ?? 0) / gib;
  const floor = Math.max(50, capacity * (1 - options.lowSpaceRatio));
  if (available >= capacity || capacity < 1) return { factor: 1, shortage: 0 };
  if (available <= floor) return { factor: 1 + (256 * Math.log(capacity)) / capacity, shortage: (1e10 * (floor - available)) / floor };
  return { factor: 1 + (256 * (Math.log(capacity) - Math.log(available - floor + 1))) / (capacity - available + floor - 1), shortage: 0 };
}

/** Scores by size while space is plentiful and by free space when it is scarce, interpolating in between. */
function scoreV1(store: StoreView, ratios: { readonly highSpaceRatio: number; readonly lowSpaceRatio: number }, size: number): number {
  const stats = store.stats;
  if (stats === null || stats.capacity === 0) return size;
  const mib = 1024 ** 2;
  const [capacity, available] = [stats.capacity / mib, stats.available / mib];
  const amplification = stats.usedSize === 0 || store.regionSize === 0 ? 1 : store.regionSize / (stats.usedSize / mib);
  const used = (capacity - available) * amplification;
  const high = (1 - ratios.highSpaceRatio) * capacity;
  const low = (1 - ratios.lowSpaceRatio) * capacity;
  const left = available - (size - store.regionSize) / amplification;
  const scoreMax = 1024 * 1024 * 1024;
  if (left >= high) return size;
  if (left <= low) return scoreMax - left;
  const [x1, y1] = [used + (available - high) * amplification, used + (available - high) * amplification];
  const [x2, y2] = [used + (available - low) * amplification, scoreMax - low];
  return x1 === x2 ? y2 : y1 + ((y2 - y1) / (x2 - x1)) * (size - x1);
}

export type ShownState = "Up" | "Offline" | "Tombstone" | "Disconnected" | "Down";

export function shownState(store: StoreView, nowMs: number, storeDownMs: number): ShownState {
  if (store.meta.state === "offline") return "Offline";
  if (store.meta.state === "tombstone") return "Tombstone";
  if (isStoreDown(store, nowMs, storeDownMs)) return "Down";
  return isDisconnected(store, nowMs) ? "Disconnected" : "Up";
}

export function isTiFlash(store: StoreView): boolean {
  return labelValue(store, "engine").toLowerCase().startsWith("tiflash");
}
