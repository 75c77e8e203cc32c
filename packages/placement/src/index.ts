export type {
  ClusterView,
  RegionReplicationState,
  RegionView,
  StoreStats,
  StoreView,
} from "./core/model.ts";
export type { PeerChange, PeerChangeType, RegionAction } from "./core/region-action.ts";
export { detailOf, pdErrors } from "./errors.ts";
export type { Loss } from "./recovery/core/losses.ts";
export type { DrStateFile, DrStatus } from "./replication/core/reports.ts";
export { unsupportedSecurityKeys } from "./server/config/security-keys.ts";
