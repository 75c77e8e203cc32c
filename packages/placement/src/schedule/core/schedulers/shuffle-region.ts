/** Moves peers at random, to test a cluster. */
import type { ScheduleContext } from "../context.ts";
import { regionSource, regionTarget } from "../filters.ts";
import { peerOn } from "../regions.ts";
import { defineScheduler, type Scheduler } from "./definition.ts";
import { draw, idle, isMovable, movePeer, one, type ScheduleResult } from "./scheduler.ts";

export const shuffleRoles: readonly ("leader" | "follower" | "learner")[] = ["leader", "follower", "learner"];

export const shuffleRegionScheduler = defineScheduler({
  type: "shuffle-region",
  purpose: "shuffle regions between stores",
  limit: "region",
  defaults: { roles: shuffleRoles },
  run: shuffleRegion,
});

function shuffleRegion(context: ScheduleContext, { definition, config }: Scheduler): ScheduleResult {
  const stores = context.view.stores().filter((store) => store.meta.state === "up" && regionSource(context, store) === null);
  if (stores.length === 0) return idle("no store gives peers");
  const source = context.random.pick(stores);
  for (const role of config["roles"] as typeof shuffleRoles) {
    const region = draw(context, source.meta.id, role);
    if (region === null || !isMovable(context, region)) continue;
    const targets = context.view
      .stores()
      .filter((store) => peerOn(region.meta, store.meta.id) === null && regionTarget(context, store) === null)
      .filter((store) => context.policy.isAsGood(region, source.meta.id, store.meta.id));
    if (targets.length === 0) continue;
    const plan = movePeer(context, region, {
      description: definition.type,
      kinds: ["region"],
      from: source.meta.id,
      to: context.random.pick(targets).meta.id,
    });
    if ("operator" in plan) return one(plan.operator);
  }
  return idle("no sampled region could move");
}
