/** Keeps hot regions on the given stores. */
import type { StoreId } from "../../../core/model.ts";
import { notUint } from "../../../core/value-words.ts";
import { pdErrors } from "../../../errors.ts";
import type { ScheduleContext } from "../context.ts";
import { regionTarget } from "../filters.ts";
import type { HotCache } from "../hot-cache.ts";
import { leaderStore, peerOn } from "../regions.ts";
import { type ConfigChange, type ConfigRequest, defineScheduler } from "./definition.ts";
import { hotKinds, hotPeers, regionOf } from "./hot-peers.ts";
import { idle, leaderCandidates, movePeer, one, type ScheduleResult, transfer } from "./scheduler.ts";

export const grantHotRegionScheduler = defineScheduler({
  type: "grant-hot-region",
  purpose: "grant hot region to fixed stores",
  limit: "hot-region",
  defaults: { "store-id": [], "store-leader-id": 0 },
  args: {
    fromRequest: grantHotConfig,
    parse: ([leader, peers]) =>
      peers === undefined ? null : { "store-id": peers.split(",").map(Number), "store-leader-id": Number(leader) },
    format: (config) => [String(config["store-leader-id"]), (config["store-id"] as readonly StoreId[]).join(",")],
  },
  change: grantHotConfig,
  run: (context, { config }, { hot }) =>
    grantHotRegion(context, hot, { leader: Number(config["store-leader-id"]), peers: config["store-id"] as readonly StoreId[] }),
});

interface GrantHotConfig {
  readonly leader: StoreId;
  /** The stores for the hot regions' peers, including the leader's. */
  readonly peers: readonly StoreId[];
}

/** Moves the leaders of hot regions to one store and their peers to the named stores, as far as the rules allow. */
function grantHotRegion(context: ScheduleContext, cache: HotCache, config: GrantHotConfig): ScheduleResult {
  const { view } = context;
  const kinds = context.random.chance(0.5) ? hotKinds : [...hotKinds].reverse();
  for (const kind of kinds)
    for (const peer of hotPeers(context, cache, kind, view.stores())) {
      const region = regionOf(context, peer);
      if (region === null) continue;
      const misplaced = region.meta.peers.find((each) => each.storeId === peer.storeId && !config.peers.includes(each.storeId));
      if (misplaced !== undefined) {
        const target = config.peers
          .filter((id) => peerOn(region.meta, id) === null && context.policy.isAsGood(region, misplaced.storeId, id))
          .map((id) => view.store(id))
          .filter((store) => store !== null && regionTarget(context, store) === null)
          // The leader's store comes first, since leadership needs a peer there.
          .sort((x, y) => Number(y?.meta.id === config.leader) - Number(x?.meta.id === config.leader))[0];
        if (target === undefined || target === null) continue;
        const plan = movePeer(context, region, {
          description: "grant-hot-peer",
          kinds: ["hot-region"],
          from: misplaced.storeId,
          to: target.meta.id,
        });
        if ("operator" in plan) return one(plan.operator);
        continue;
      }
      if (leaderStore(region) === config.leader || peer.storeId !== leaderStore(region)) continue;
      if (leaderCandidates(context, region).some((store) => store.meta.id === config.leader))
        return one(transfer("grant-hot-leader", ["hot-region"], region, config.leader, "high"));
    }
  return idle("no hot region is elsewhere, or the rules keep it there");
}

/** Ids come as numbers or as text. */
function wordOf(value: unknown): string {
  return typeof value === "string" ? value : typeof value === "number" ? String(value) : "";
}

/** One store leads, as many as there are replicas hold the peers. The console sends text with commas. */
function grantHotConfig({ body, view, maxReplicas }: ConfigRequest): ConfigChange {
  const listed = body["store-id"];
  const words = Array.isArray(listed) ? listed.map(wordOf) : wordOf(listed).split(",");
  const ids = words.map((word) => word.trim()).filter((word) => word !== "");
  const leaderText = wordOf(body["store-leader-id"]).trim();
  const bad = [leaderText, ...ids].find((word) => !/^\d{1,15}$/.test(word));
  if (leaderText === "") return { refusal: "store-leader-id should be given" };
  if (bad !== undefined) return { refusal: notUint(bad) };
  const leader = Number(leaderText);
  const peers = [...new Set(ids.map(Number))];
  if (peers.length !== maxReplicas)
    return { refusal: `store-id should name as many stores as there are replicas: ${maxReplicas} (max-replicas), not ${peers.length}` };
  if (!peers.includes(leader)) return { refusal: `store-id should name the leader's store ${leader} as well` };
  for (const id of peers) {
    const store = view.store(id);
    if (store === null || store.meta.state === "tombstone") return { refusal: pdErrors.storeNotFound([id]).detail, status: 500 };
  }
  return { config: { "store-id": peers, "store-leader-id": leader } };
}
