/** The hot peers that a scheduler can move. */
import type { RegionView, StoreView } from "../../../core/model.ts";
import type { ScheduleContext } from "../context.ts";
import type { HotCache, HotKind, HotPeer } from "../hot-cache.ts";
import { isHealthy } from "../regions.ts";
import { isFree } from "./scheduler.ts";

export const hotKinds: readonly HotKind[] = ["read", "write"];

/** The peers of a kind that are hot, the hottest first. */
export function hotPeers(context: ScheduleContext, cache: HotCache, kind: HotKind, stores: readonly StoreView[]): readonly HotPeer[] {
  return stores
    .flatMap((store) => cache.peers(kind, store.meta.id))
    .filter((peer) => peer.degree >= context.schedule.hotRegionCacheHitsThreshold)
    .sort((x, y) => y.load[0] - x.load[0] || x.regionId - y.regionId);
}

export function regionOf(context: ScheduleContext, peer: HotPeer): RegionView | null {
  const region = context.view.region(peer.regionId);
  return region === null || !isFree(context, region) || !isHealthy(region) ? null : region;
}
