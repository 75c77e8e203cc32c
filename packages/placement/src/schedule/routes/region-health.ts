/** `GET /regions/health`: every region in one of four classes. Not in upstream PD. */
import type { Peer, RegionView } from "../../core/model.ts";
import { api, type HttpRoute, json } from "../../server/http-routes.ts";
import { isDisconnected } from "../core/store-facts.ts";
import { regionsOf } from "./regions.ts";
import type { StateOf } from "./state-of.ts";

const examplesMax = 5;

export function regionHealthRoute(state: StateOf): HttpRoute {
  return {
    method: "GET",
    path: `${api}/regions/health`,
    handle: ({ pd }) => {
      const { nowMs } = pd.cluster;
      const live = new Set(pd.cluster.stores().flatMap((store) => (isDisconnected(store, nowMs) ? [] : [store.meta.id])));
      const policy = state().policy();
      const none = () => ({ count: 0, examples: [] as number[] });
      const classes = { healthy: none(), catching_up: none(), short_of_replicas: none(), no_quorum: none() };
      for (const region of regionsOf(pd)) {
        const own = classes[healthOf(region, live, policy.wantedPeers(region))];
        if (own.count++ < examplesMax) own.examples.push(region.meta.id);
      }
      return json(classes);
    },
  };
}

/** A region without a quorum has no leader to report that, so the stores' heartbeats decide. */
function healthOf({ meta: { peers }, downPeers, pendingPeers }: RegionView, live: ReadonlySet<number>, wanted: number) {
  const isLive = ({ storeId }: Peer) => live.has(storeId);
  const hasMajority = (joint: Peer["role"]) => {
    const voters = peers.filter(({ role }) => role === "voter" || role === joint);
    return 2 * voters.filter(isLive).length > voters.length;
  };
  if (!hasMajority("incomingVoter") || !hasMajority("demotingVoter")) return "no_quorum";
  if (downPeers.length > 0 || peers.filter(isLive).length < wanted) return "short_of_replicas";
  return pendingPeers.length > 0 ? "catching_up" : "healthy";
}
