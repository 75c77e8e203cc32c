/** Keeps leaders off a store while it reports a high slow score. */
import type { StoreId } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import { defineScheduler } from "./definition.ts";
import { evictFound } from "./evict-leader.ts";

export const evictSlowStoreScheduler = defineScheduler({
  type: "evict-slow-store",
  purpose: "detect and evict slow stores",
  limit: "leader",
  defaults: { "evict-stores": [] },
  evicts: {
    item: "evict-stores",
    createFinder:
      () =>
      (context, { evicted }) =>
        slowStores(context, evicted),
  },
  run: evictFound("no single store is slow"),
});

/** Slow scores go from 1 (healthy) to 100. */
const slowFrom = 80;
const wellAgainAt = 1;

const none: ReadonlySet<StoreId> = new Set();

/** Only a single slow store is evicted: if two are slow, the load is to blame. */
export function slowStores(context: ScheduleContext, evicted: ReadonlySet<StoreId>): ReadonlySet<StoreId> {
  const [before] = evicted;
  if (before !== undefined) {
    const store = context.view.store(before);
    return store === null || store.meta.state !== "up" || (store.stats?.slowScore ?? 1) <= wellAgainAt ? none : evicted;
  }
  const slow = context.view.stores().filter((store) => store.meta.state === "up" && (store.stats?.slowScore ?? 1) >= slowFrom);
  const [only] = slow;
  return slow.length === 1 && only !== undefined ? new Set([only.meta.id]) : none;
}
