/** Memory regions and their stores, as a placement driver describes them. */
import type { StoreMeta } from "@skein/kvproto";
import type { RegionInfo } from "@skein/kvproto/client";
import type { MemoryRegions } from "@skein/store/testing";

export function regionInfoOf(regions: MemoryRegions, region: NonNullable<ReturnType<MemoryRegions["regionOf"]>>): RegionInfo {
  const peers = region.peers.map((peer) => ({ ...peer, isWitness: false }));
  const { id, startKey, endKey, confVer, version } = region;
  const { storeId } = regions.leaderOf(id);
  const meta = { id, startKey, endKey, epoch: { confVer, version }, peers };
  return { meta, leader: peers.find((peer) => peer.storeId === storeId) ?? null, downPeers: [], pendingPeers: [] };
}

export function servingStore(id: number, address: string): StoreMeta {
  return {
    id,
    address,
    peerAddress: "",
    statusAddress: "",
    state: "up",
    nodeState: "serving",
    labels: [],
    version: "7.5.6",
    gitHash: "",
    deployPath: "",
    startTimestampS: 0,
    lastHeartbeatMs: 0,
    isPhysicallyDestroyed: false,
  };
}
