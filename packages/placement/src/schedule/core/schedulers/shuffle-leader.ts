/** Moves leaders at random, to test a cluster. */
import type { ScheduleContext } from "../context.ts";
import { leaderTarget } from "../filters.ts";
import { leaderStore } from "../regions.ts";
import { defineScheduler, type Scheduler, wholeRange } from "./definition.ts";
import { draw, idle, isFree, leaderCandidates, type ScheduleResult, transfer } from "./scheduler.ts";

export const shuffleLeaderScheduler = defineScheduler({
  type: "shuffle-leader",
  purpose: "shuffle leaders between stores",
  limit: "leader",
  defaults: { ranges: [wholeRange] },
  run: shuffleLeader,
});

function shuffleLeader(context: ScheduleContext, { definition }: Scheduler): ScheduleResult {
  const stores = context.view.stores().filter((store) => leaderTarget(context, store) === null);
  if (stores.length === 0) return idle("no store takes leaders");
  const target = context.random.pick(stores);
  const region = draw(context, target.meta.id, "follower");
  if (
    region === null ||
    !isFree(context, region) ||
    !leaderCandidates(context, region).some((store) => store.meta.id === target.meta.id) ||
    leaderStore(region) === target.meta.id
  )
    return idle("the store cannot lead any sampled region");
  return { operators: [[transfer(definition.type, ["leader"], region, target.meta.id, "high")]], summary: "" };
}
