/** The schemas of the TiKV protocol: a namespace for each of its packages, with its own names. */
export { nodeStateNames, peerMessage, peerOf, regionMessage, regionOf, storeMessage, storeOf } from "./convert.ts";
export type {
  DownPeer,
  Label,
  NodeState,
  Peer,
  PeerId,
  PeerRole,
  RegionEpoch,
  RegionId,
  RegionMeta,
  StoreId,
  StoreMeta,
  StoreState,
} from "./model.ts";
export * as coprocessor from "./wire/coprocessor.ts";
export * as deadlock from "./wire/deadlock.ts";
export * as dr from "./wire/dr.ts";
export * as eraftpb from "./wire/eraftpb.ts";
export * as errorpb from "./wire/errorpb.ts";
export * as keyspacepb from "./wire/keyspacepb.ts";
export * as kvrpcpb from "./wire/kvrpcpb.ts";
export * as meta_storagepb from "./wire/meta_storagepb.ts";
export * as metapb from "./wire/metapb.ts";
export * as pdpb from "./wire/pdpb.ts";
export * as raft_serverpb from "./wire/raft_serverpb.ts";
export * as replication_modepb from "./wire/replication_modepb.ts";
export * as resource_manager from "./wire/resource_manager.ts";
export * as tikvpb from "./wire/tikvpb.ts";
