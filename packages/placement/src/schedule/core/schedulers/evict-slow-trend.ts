/** Keeps leaders off a store that has become slow and holds the others back. */
import type { SlowTrend, StoreId, StoreView } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import { defineScheduler, wholeNumberItems } from "./definition.ts";
import { evictFound } from "./evict-leader.ts";

export const evictSlowTrendScheduler = defineScheduler({
  type: "evict-slow-trend",
  purpose: "detect and evict slow stores by trend",
  limit: "leader",
  defaults: { "recovery-duration": 600, "evict-by-trend-stores": [] },
  change: wholeNumberItems({ "recovery-duration": 0 }),
  evicts: {
    item: "evict-by-trend-stores",
    createFinder: ([evicted], nowMs) => {
      // The time of an eviction is not stored: the wait for recovery restarts under a new leader.
      let trend: TrendState = evicted === undefined ? noTrend : { evicted, evictedMs: nowMs, candidate: null };
      return (context, { config }) => {
        trend = slowTrend(context, trend, Number(config["recovery-duration"]));
        return new Set(trend.evicted === null ? [] : [trend.evicted]);
      };
    },
  },
  run: evictFound("no single store is slow"),
});

export interface TrendState {
  readonly evicted: StoreId | null;
  /** Since when, wall time; 0: never. */
  readonly evictedMs: number;
  /** A store that seems slow. It is rechecked once every store has reported again. */
  readonly candidate: { readonly storeId: StoreId; readonly sinceMs: number } | null;
}

export const noTrend: TrendState = { evicted: null, evictedMs: 0, candidate: null };

/** Smaller rates do not count as a trend. */
const epsilon = 1e-9;
/** A store may be this much slower than most and still count as healthy. */
const wellRatio = 1.1;

/**
 * A store is evicted when its latency grows (cause) while its throughput falls (result), no other store is like that, enough stores feel
 * it (`slow-store-evicting-affected-store-ratio-threshold`), and two thirds of the stores are faster, still so after a round of
 * heartbeats. It takes leaders again after `recoveryS` at the earliest, once it is about as fast as half of them.
 */
export function slowTrend(context: ScheduleContext, before: TrendState, recoveryS: number): TrendState {
  const stores = context.view.stores().filter((store) => store.meta.state === "up");
  if (before.evicted !== null) {
    const store = stores.find((each) => each.meta.id === before.evicted);
    if (store === undefined) return noTrend;
    const isDue = context.nowMs - before.evictedMs >= recoveryS * 1000;
    return isDue && isWellAgain(store, stores) ? noTrend : before;
  }
  const { candidate } = before;
  if (candidate !== null) {
    const store = stores.find((each) => each.meta.id === candidate.storeId);
    if (store === undefined || !isSlowerThanOthers(store, stores)) return noTrend;
    if (stores.some((each) => each.meta.lastHeartbeatMs <= candidate.sinceMs)) return before;
    return { evicted: candidate.storeId, evictedMs: context.nowMs, candidate: null };
  }
  const affected = stores.filter((store) => trendOf(store) !== null && (trendOf(store) as SlowTrend).resultRate < -epsilon);
  const slow = affected.filter((store) => (trendOf(store) as SlowTrend).causeRate > epsilon);
  const [only] = slow;
  if (slow.length !== 1 || only === undefined) return noTrend;
  if (affected.length < Math.floor(stores.length * context.schedule.slowStoreEvictingAffectedStoreRatioThreshold)) return noTrend;
  if (!isSlowerThanOthers(only, stores)) return noTrend;
  return { ...noTrend, candidate: { storeId: only.meta.id, sinceMs: context.nowMs } };
}

function trendOf(store: StoreView): SlowTrend | null {
  return store.stats?.slowTrend ?? null;
}

function isSlowerThanOthers(store: StoreView, stores: readonly StoreView[]): boolean {
  const own = trendOf(store);
  if (own === null) return false;
  const faster = stores.filter((other) => other !== store && own.causeValue - (trendOf(other)?.causeValue ?? Infinity) > epsilon);
  return faster.length > 0 && faster.length >= Math.floor((stores.length * 2 + 1) / 3);
}

/** A store that reports no trend (an older version, or just restarted) does not stay evicted. */
function isWellAgain(store: StoreView, stores: readonly StoreView[]): boolean {
  const own = trendOf(store);
  if (own === null) return true;
  const asSlow = stores.filter((other) => other !== store && (trendOf(other)?.causeValue ?? 0) * wellRatio > own.causeValue);
  return asSlow.length >= Math.floor((stores.length + 1) / 2) || stores.length === 1;
}
