/** Peers from the stores with the highest score to those with the lowest, where rules allow it as well. */
import type { RegionView, StoreView } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import { regionSource, regionTarget } from "../filters.ts";
import { influenceOn } from "../influence.ts";
import { isEmptyRegion, peerOn } from "../regions.ts";
import { peerCost, smallPeerCost, smallRegionMib } from "../store-limits.ts";
import { defineScheduler, wholeRange } from "./definition.ts";
import { draw, drawsMax, idle, isMovable, movePeer, one, type ScheduleResult } from "./scheduler.ts";
import { scoreOf, staysMoreLoaded } from "./store-load.ts";

/**
 * The weight of moves in progress. They count only against a further move: departures from the source and arrivals at the target. Counted
 * both ways, they would make stores look full enough to give or empty enough to take, and balancing would oscillate.
 */
const influenceFactor = 5;

export const balanceRegionScheduler = defineScheduler({
  type: "balance-region",
  purpose: "balance regions between stores",
  limit: "region",
  defaults: { ranges: [wholeRange] },
  run: (context, { definition }) => balanceRegion(context, definition.type),
});

export function balanceRegion(context: ScheduleContext, description: string): ScheduleResult {
  const { view, schedule } = context;
  if (context.operators.count("region") >= schedule.regionScheduleLimit) return idle("region-schedule-limit is reached");
  const influence = context.operators.influence();
  const delta = (store: StoreView) => influenceOn(influence, store.meta.id).regionSize;
  const sources = view
    .stores()
    .filter((store) => store.regionCount > 0 && regionSource(context, store, smallPeerCost) === null && store.meta.state === "up")
    .sort((a, b) => scoreOf(context, b, delta(b)) - scoreOf(context, a, delta(a)) || a.meta.id - b.meta.id);
  if (sources.length === 0) return idle("no store may give a peer");
  const tolerant = tolerantMib(context);
  let why = "regions are balanced";
  for (const source of sources) {
    for (let tries = 0; tries < drawsMax; tries++) {
      const region = pick(context, source);
      if (region === null) break;
      if (!isMovable(context, region)) continue;
      // New tables leave many empty regions, and moving those does not balance data.
      if (isEmptyRegion(region) && view.averageRegionSize > 10) continue;
      const cost = region.approximateSize <= smallRegionMib ? smallPeerCost : peerCost;
      if (regionSource(context, source, cost) !== null) continue;
      const targets = view
        .stores()
        .filter((store) => peerOn(region.meta, store.meta.id) === null && regionTarget(context, store, cost) === null)
        .filter((store) => context.policy.isAsGood(region, source.meta.id, store.meta.id))
        .sort((a, b) => scoreOf(context, a, delta(a)) - scoreOf(context, b, delta(b)) || a.meta.id - b.meta.id);
      if (targets.length === 0) {
        why = "no store may take a peer of the sampled regions";
        continue;
      }
      const movedMib = Math.max(tolerant, region.approximateSize);
      const from = { store: source, deltaMib: influenceFactor * Math.min(0, delta(source)) - movedMib };
      const target = targets.find((store) =>
        staysMoreLoaded(context, from, { store, deltaMib: influenceFactor * Math.max(0, delta(store)) + movedMib }),
      );
      if (target === undefined) continue;
      const plan = movePeer(context, region, { description, kinds: ["region"], from: source.meta.id, to: target.meta.id });
      if ("operator" in plan) return one(plan.operator);
      why = plan.refusal;
    }
  }
  return idle(why);
}

/** Stores that differ by less than about twice this are balanced. */
function tolerantMib(context: ScheduleContext): number {
  const { view, schedule } = context;
  const average = Math.max(1, view.averageRegionSize);
  if (schedule.tolerantSizeRatio > 0) return average * schedule.tolerantSizeRatio;
  const most = Math.max(0, ...view.stores().map((store) => store.regionCount));
  return average * Math.max(1, 0.005 * most);
}

function pick(context: ScheduleContext, source: StoreView): RegionView | null {
  for (const kind of ["pending", "follower", "leader", "learner"] as const) {
    const region = draw(context, source.meta.id, kind);
    if (region !== null && isMovable(context, region)) return region;
  }
  return draw(context, source.meta.id, "follower") ?? draw(context, source.meta.id, "leader");
}
