export { type GroupType, groupTypes, nodesMax } from "./dcr/core/cluster-config.ts";
export { Ledger } from "./local/ledger.ts";
export { LocalCluster, type LocalClusterOptions, monitorLine, startLocalCluster } from "./local/local-cluster.ts";
export type { LocalNode } from "./local/local-node.ts";
export type { LocalProcess } from "./local/local-process.ts";
