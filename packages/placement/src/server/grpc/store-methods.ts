/** Stores: registration, lookup and heartbeats. */

import { nodeStateNames, pdpb, storeMessage } from "@skein/kvproto";
import { RpcError } from "@skein/rpc";
import { statsMessage } from "../convert.ts";
import type { Pd } from "../pd.ts";
import { HeaderRefusal } from "../services.ts";
import type { Calls, PdHandlers } from "./calls.ts";

const m = pdpb.pd.methods;

export function storeMethods(pd: Pd, { header, unary }: Calls): PdHandlers {
  return {
    GetStore: unary(m.GetStore, ({ store_id }, context) => {
      const store = pd.cluster.store(store_id);
      if (store === null) {
        const text = `invalid store ID ${store_id}, not found`; // clients match on these words
        // Stores of Skein 0.1.0, which send no name of their own, register again only on a gRPC error status.
        throw context.metadata("user-agent")?.startsWith("grpc-node-js/") === true
          ? new RpcError("unknown", text)
          : new HeaderRefusal("UNKNOWN", text);
      }
      return { header, store: storeMessage(store.meta), stats: store.stats === null ? null : statsMessage(store_id, store.stats) };
    }),
    PutStore: unary(m.PutStore, async ({ store }) => {
      if (store === null) throw new HeaderRefusal("UNKNOWN", "invalid put store request, missing store");
      await pd.stores.register(store);
      return { header, replication_status: pd.replicationStatus() };
    }),
    GetAllStores: unary(m.GetAllStores, ({ exclude_tombstone_stores: isShort }) => ({
      header,
      stores: pd.cluster
        .stores()
        .filter(({ meta }) => !(isShort && meta.state === "tombstone"))
        .map(({ meta }) => storeMessage(meta)),
    })),
    StoreHeartbeat: unary(m.StoreHeartbeat, (request) => {
      const { replicationStatus, recoveryPlan } = pd.storeHeartbeat(request);
      const meta = pd.cluster.storeMeta(request.stats?.store_id ?? 0);
      return {
        header,
        replication_status: replicationStatus,
        recovery_plan: recoveryPlan,
        cluster_version: pd.config.current.clusterVersion,
        state: meta === null ? "Preparing" : nodeStateNames[meta.nodeState],
      };
    }),
  };
}
