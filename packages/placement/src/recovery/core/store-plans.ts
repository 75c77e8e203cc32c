/** A round as the stores receive it and as `show` prints it. */
import { hexOfKey } from "../../core/keys.ts";
import type { Peer, PeerId, RegionId, RegionMeta, StoreId } from "../../core/model.ts";
import type { KeyRange } from "./key-ranges.ts";
import { idList } from "./losses.ts";
import type { Action } from "./planner.ts";

export interface StorePlan {
  readonly forces: RegionId[];
  /** Peers on surviving stores that forced leaders must not wait for. */
  readonly lostPeerIds: PeerId[];
  readonly demotes: { readonly regionId: RegionId; readonly peers: readonly Peer[] }[];
  readonly tombstones: RegionId[];
  readonly creates: RegionMeta[];
}

export const emptyPlan = (): StorePlan => ({ forces: [], lostPeerIds: [], demotes: [], tombstones: [], creates: [] });

export function storePlans(
  actions: readonly Action[],
  newRegion: (range: KeyRange, storeId: StoreId) => RegionMeta,
): Map<StoreId, StorePlan> {
  const plans = new Map<StoreId, StorePlan>();
  for (const action of actions.toSorted((a, b) => a.storeId - b.storeId)) {
    const plan = plans.get(action.storeId) ?? emptyPlan();
    plans.set(action.storeId, plan);
    if (action.kind === "force") {
      plan.forces.push(action.regionId);
      plan.lostPeerIds.push(...action.lostPeerIds);
    } else if (action.kind === "demote") plan.demotes.push(action);
    else if (action.kind === "tombstone") plan.tombstones.push(action.regionId);
    else plan.creates.push(newRegion(action.range, action.storeId));
  }
  return plans;
}

export function planLines({ forces, demotes, tombstones, creates }: StorePlan): string[] {
  return [
    ...(forces.length === 0 ? [] : [`force leader on regions: ${idList(forces)}`]),
    ...demotes.map(({ regionId, peers }) => `region ${regionId} demotes peers ${peersText(peers)}`),
    ...tombstones.map((regionId) => `tombstone the peer of region ${regionId}`),
    ...creates.map(
      ({ id, startKey, endKey, epoch, peers }) =>
        `create region ${id}: id:${id} start_key:"${hexOfKey(startKey)}" end_key:"${hexOfKey(endKey)}" ` +
        `region_epoch:{ conf_ver:${epoch.confVer} version:${epoch.version} } peers:${peersText(peers)}`,
    ),
  ];
}

const roleTexts = {
  voter: "",
  learner: "role:Learner ",
  incomingVoter: "role:IncomingVoter ",
  demotingVoter: "role:DemotingVoter ",
} as const;

function peersText(peers: readonly Peer[]): string {
  return peers.map(({ id, storeId, role }) => `{ id:${id} store_id:${storeId} ${roleTexts[role]}}`).join(", ");
}
