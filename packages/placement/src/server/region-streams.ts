/** The open region heartbeat streams. They carry actions to leaders, and a broken one is the first sign that a store is gone. */

import { type pdpb, peerMessage } from "@skein/kvproto";
import type { Input } from "@skein/rpc";
import type { Peer, RegionView, StoreId } from "../core/model.ts";
import type { RegionAction } from "../core/region-action.ts";
import { leaderOf } from "../schedule/core/regions.ts";
import { actionMessage } from "./convert.ts";
import type { OperatorSink } from "./services.ts";

/** The answering side of a store's heartbeat stream. */
export type RegionStream = (answer: Input<pdpb.RegionHeartbeatResponse>) => void;

export class RegionStreams implements OperatorSink {
  readonly #clusterId: bigint;
  /** Newest last: a store that was cut off may reconnect before its old stream ends. */
  readonly #streams = new Map<StoreId, Set<RegionStream>>();
  /** Stores that have sent nothing since their stream broke. */
  readonly #silent = new Set<StoreId>();

  constructor(clusterId: bigint) {
    this.#clusterId = clusterId;
  }

  get openStreams(): number {
    let sum = 0;
    for (const streams of this.#streams.values()) sum += streams.size;
    return sum;
  }

  clear(): void {
    this.#streams.clear();
    this.#silent.clear();
  }

  heard(storeId: StoreId): void {
    this.#silent.delete(storeId);
  }

  bindStream(storeId: StoreId, stream: RegionStream): void {
    const streams = this.#streams.get(storeId);
    if (streams === undefined) this.#streams.set(storeId, new Set([stream]));
    else streams.add(stream);
    this.#silent.delete(storeId);
  }

  unbindStream(storeId: StoreId, stream: RegionStream): void {
    const streams = this.#streams.get(storeId);
    if (streams?.delete(stream) !== true || streams.size > 0) return;
    this.#streams.delete(storeId);
    this.#silent.add(storeId);
  }

  /**
   * Whom clients ask for a region: its leader; when the leader's store has just gone, another voter, which says who leads as soon as it
   * knows. Clients refuse a region without a leader; Python's (0.0.4) drops those parts of a transaction whose leader it cannot connect
   * to, and commits the others.
   */
  firstPeerOf(region: RegionView): Peer | null {
    const leader = leaderOf(region);
    if (leader !== null && !this.#silent.has(leader.storeId)) return leader;
    const { peers } = region.meta;
    return peers.find(({ role, storeId }) => role !== "learner" && !this.#silent.has(storeId)) ?? leader ?? peers[0] ?? null;
  }

  push(region: RegionView, action: RegionAction): boolean {
    const leader = leaderOf(region);
    const stream = leader === null ? undefined : [...(this.#streams.get(leader.storeId) ?? [])].at(-1);
    if (stream === undefined) return false;
    stream(this.actionFor(region, action));
    return true;
  }

  actionFor(region: RegionView, action: RegionAction): Input<pdpb.RegionHeartbeatResponse> {
    const leader = leaderOf(region);
    return {
      header: { cluster_id: this.#clusterId },
      region_id: region.meta.id,
      region_epoch: { conf_ver: region.meta.epoch.confVer, version: region.meta.epoch.version },
      target_peer: leader === null ? null : peerMessage(leader),
      ...actionMessage(action),
    };
  }
}
