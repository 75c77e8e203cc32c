/** Carries out the steps that the placement driver sends in answer to region heartbeats. */
import { sameEpoch } from "../core/region.ts";
import type { Orders } from "../orders/orders.ts";
import type { RegionChecks } from "../orders/region-checks.ts";
import type { RegionAction } from "../pd-link.ts";
import type { Replicas } from "../state/replicas.ts";
import type { Runtime } from "../state/runtime.ts";

interface Uses {
  readonly runtime: Runtime;
  readonly replicas: Replicas;
  readonly orders: Orders;
  readonly regionChecks: RegionChecks;
}

export class PdActions {
  readonly #uses: Uses;

  constructor(uses: Uses) {
    this.#uses = uses;
  }

  carryOut(action: RegionAction): void {
    const { runtime, replicas, orders, regionChecks } = this.#uses;
    const peer = replicas.peers.get(action.regionId);
    if (peer === undefined || !peer.isLeader) return;
    if (!sameEpoch(action.epoch, peer.region)) return;
    const work = async (): Promise<void> => {
      switch (action.kind) {
        case "changePeers":
          return orders.changePeers(action.regionId, action.changes);
        case "transferLeader":
          orders.transferLeader(action.regionId, action.peerId);
          return;
        case "split":
          if (action.keys.length > 0) await orders.split(action.regionId, action.keys);
          else await regionChecks.splitInMiddle(peer);
          return;
        case "merge":
          return orders.merge(action.regionId, action.target);
      }
    };
    runtime.background(
      work().catch((error: unknown) => {
        // The placement driver will see that nothing changed, and decide again.
        runtime.world.log.info("a region action was not carried out", {
          regionId: action.regionId,
          action: action.kind,
          reason: String(error),
        });
      }),
    );
  }
}
