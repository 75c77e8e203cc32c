/** Moves hot regions at random, to test a cluster. */
import { numberOf } from "../../../core/value-words.ts";
import type { ScheduleContext } from "../context.ts";
import { leaderTarget, regionTarget } from "../filters.ts";
import type { HotCache } from "../hot-cache.ts";
import { leaderStore, peerOn } from "../regions.ts";
import { defineScheduler, wholeNumberItems } from "./definition.ts";
import { hotKinds, hotPeers, regionOf } from "./hot-peers.ts";
import { idle, leaderCandidates, movePeer, one, type ScheduleResult, transfer } from "./scheduler.ts";

export const shuffleHotRegionScheduler = defineScheduler({
  type: "shuffle-hot-region",
  purpose: "shuffle hot regions",
  defaults: { limit: 1 },
  args: {
    fromRequest: ({ body }) => {
      if (body["limit"] === undefined) return { config: {} };
      const limit = numberOf(body["limit"]);
      return limit === null || !Number.isSafeInteger(limit) || limit < 1
        ? { refusal: "limit should be a positive integer" }
        : { config: { limit } };
    },
    parse: ([limit]) => (limit === undefined ? null : { limit: Number(limit) }),
    format: (config) => [String(config["limit"])],
  },
  change: wholeNumberItems({ limit: 1 }),
  run: (context, { config }, { hot }) =>
    context.operators.count("hot-region") >= Number(config["limit"]) ? idle("its limit is reached") : shuffleHotRegion(context, hot),
});

/** Moves a hot region's leader to another store, along with its peer if that store has none. */
function shuffleHotRegion(context: ScheduleContext, cache: HotCache): ScheduleResult {
  const { view, random } = context;
  const kind = random.pick(hotKinds);
  const leaders = hotPeers(context, cache, kind, view.stores()).filter((peer) => peer.isLeader);
  if (leaders.length === 0) return idle(`no region is hot by ${kind}s`);
  const peer = random.pick(leaders);
  const region = regionOf(context, peer);
  const from = peer.storeId;
  if (region === null || leaderStore(region) !== from) return idle("the sampled region is busy or not fully replicated");
  const voters = leaderCandidates(context, region).map((store) => store.meta.id);
  const others = view
    .stores()
    .filter((store) => peerOn(region.meta, store.meta.id) === null)
    .filter((store) => regionTarget(context, store) === null && leaderTarget(context, store) === null)
    .filter((store) => context.policy.isAsGood(region, from, store.meta.id))
    .map((store) => store.meta.id);
  const targets = [...voters, ...others];
  if (targets.length === 0) return idle("no other store may lead the sampled region");
  const to = random.pick(targets);
  if (voters.includes(to)) return one(transfer("random-move-hot-leader", ["hot-region"], region, to, "low"));
  const plan = movePeer(context, region, { description: "random-move-hot-leader", kinds: ["hot-region"], from, to, leader: to });
  return "operator" in plan ? one(plan.operator) : idle(plan.refusal);
}
