/** Moves all leaders onto the given stores. */

import { isInRange } from "@skein/base";
import type { StoreId } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import { peerOn } from "../regions.ts";
import { defineScheduler } from "./definition.ts";
import { draw, drawsMax, idle, isFree, type ScheduleResult, transfer } from "./scheduler.ts";
import { forStores, type KeyRange, storesOf } from "./store-ranges.ts";

export const grantLeaderScheduler = defineScheduler({
  type: "grant-leader",
  purpose: "grant leader to a store",
  limit: "leader",
  ...forStores,
  pausesLeaders: "out",
  run: (context, scheduler) => grantLeaders(context, scheduler.definition.type, storesOf(scheduler)),
});

function grantLeaders(context: ScheduleContext, description: string, stores: ReadonlyMap<StoreId, readonly KeyRange[]>): ScheduleResult {
  for (const [storeId, ranges] of stores) {
    for (let tries = 0; tries < drawsMax; tries++) {
      const region = draw(context, storeId, "follower");
      if (region === null) break;
      if (!isFree(context, region) || !ranges.some((range) => isInRange(region.meta.startKey, range.startKey, range.endKey))) continue;
      const peer = peerOn(region.meta, storeId);
      if (peer?.role !== "voter" || region.pendingPeers.includes(peer.id)) continue;
      if (!context.policy.mayLead(region, storeId)) continue;
      return { operators: [[transfer(description, ["leader"], region, storeId, "high")]], summary: "" };
    }
  }
  return idle("the store cannot lead any sampled region");
}
