/** Merges neighbouring regions at random, to test a cluster. */

import { mergePlan } from "../builder.ts";
import { movesToMatch } from "../checkers/merge.ts";
import type { ScheduleContext } from "../context.ts";
import { defineScheduler, type Scheduler, wholeRange } from "./definition.ts";
import { draw, idle, isMovable, type ScheduleResult } from "./scheduler.ts";

export const randomMergeScheduler = defineScheduler({
  type: "random-merge",
  purpose: "merge regions randomly",
  limit: "merge",
  defaults: { ranges: [wholeRange] },
  run: randomMerge,
});

function randomMerge(context: ScheduleContext, { definition }: Scheduler): ScheduleResult {
  const stores = context.view.stores().filter((store) => store.meta.state === "up" && store.leaderCount > 0);
  if (stores.length === 0) return idle("no store leads a region");
  const region = draw(context, context.random.pick(stores).meta.id, "leader");
  if (region === null || !isMovable(context, region)) return idle("no sampled region could merge");
  const { previous, next } = context.view.neighbours(region.meta.id);
  const target = next === null || (previous !== null && context.random.chance(0.5)) ? previous : next;
  if (target === null || !isMovable(context, target)) return idle("the neighbour cannot merge");
  const [left, right] = target === previous ? [target, region] : [region, target];
  if (context.policy.borders(left.meta.startKey, right.meta.endKey) !== null) return idle("a border lies between the regions");
  const moves = movesToMatch(context, region, target);
  if (moves === null) return idle("the regions' peers do not match");
  return { operators: [mergePlan({ description: definition.type, kinds: [] }, region, target, moves)], summary: "" };
}
