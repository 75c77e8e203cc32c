/** Keeps leaders off stores that report that they are about to stop. */
import type { StoreId } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import { defineScheduler } from "./definition.ts";
import { evictFound } from "./evict-leader.ts";

export const evictStoppingStoreScheduler = defineScheduler({
  type: "evict-stopping-store",
  purpose: "evict leaders from stores that stop",
  limit: "leader",
  defaults: { "evict-stores": [] },
  evicts: { item: "evict-stores", createFinder: () => stoppingStores },
  run: evictFound("no store is stopping"),
});

export function stoppingStores(context: ScheduleContext): ReadonlySet<StoreId> {
  const stopping = context.view.stores().filter((store) => store.meta.state === "up" && store.stats?.isStopping === true);
  return new Set(stopping.map((store) => store.meta.id));
}
