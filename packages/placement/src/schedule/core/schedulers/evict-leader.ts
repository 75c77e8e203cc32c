/** Moves all leaders off the given stores. */

import { isInRange } from "@skein/base";
import type { StoreId } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import type { Operator } from "../operator.ts";
import { defineScheduler, type SchedulerDefinition } from "./definition.ts";
import { draw, drawsMax, idle, isFree, leaderCandidates, type ScheduleResult, transfer } from "./scheduler.ts";
import { forStores, type KeyRange, storesOf } from "./store-ranges.ts";

export const evictLeaderScheduler = defineScheduler({
  type: "evict-leader",
  purpose: "evict leader from a store",
  limit: "leader",
  ...forStores,
  pausesLeaders: "in",
  run: (context, scheduler) => evictLeaders(context, scheduler.definition.type, storesOf(scheduler)),
});

const evictBatch = 3;
const allKeys: KeyRange = { startKey: new Uint8Array(), endKey: new Uint8Array() };

/** The `run` of schedulers that detect which stores to evict. */
export function evictFound(whenNone: string): SchedulerDefinition["run"] {
  return (context, { evicted, definition }) =>
    evicted.size === 0 ? idle(whenNone) : evictLeaders(context, definition.type, new Map([...evicted].map((id) => [id, [allKeys]])));
}

function evictLeaders(context: ScheduleContext, description: string, stores: ReadonlyMap<StoreId, readonly KeyRange[]>): ScheduleResult {
  const operators: (readonly Operator[])[] = [];
  const taken = new Set<number>();
  for (const [storeId, ranges] of stores) {
    for (let tries = 0; tries < drawsMax && operators.length < evictBatch; tries++) {
      const region = draw(context, storeId, "leader");
      if (region === null) break;
      if (taken.has(region.meta.id) || !isFree(context, region)) continue;
      if (!ranges.some((range) => isInRange(region.meta.startKey, range.startKey, range.endKey))) continue;
      const [target] = leaderCandidates(context, region).filter((store) => !stores.has(store.meta.id));
      if (target === undefined) continue;
      taken.add(region.meta.id);
      operators.push([transfer(description, ["leader"], region, target.meta.id, "urgent")]);
    }
  }
  return operators.length === 0 ? idle("no leader is left that another store may take") : { operators, summary: "" };
}
