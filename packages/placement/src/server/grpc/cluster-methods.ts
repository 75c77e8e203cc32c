/** Members, bootstrap, ids and cluster-wide settings. */
import { pdpb } from "@skein/kvproto";
import type { Members } from "../members.ts";
import type { Pd } from "../pd.ts";
import { HeaderRefusal } from "../services.ts";
import type { Calls, PdHandlers } from "./calls.ts";

const m = pdpb.pd.methods;

export function clusterMethods(pd: Pd, { header, unary }: Calls, members: Members): PdHandlers {
  return {
    GetMembers: async () => {
      const list = await members.list();
      const leader = members.leader;
      const full = list.find(({ member_id }) => member_id === leader?.member_id) ?? leader;
      return { header, members: list, leader: full, etcd_leader: full };
    },
    GetClusterInfo: () => ({ header, serviceModes: ["PD_SVC_MODE"] }),
    Bootstrap: unary(
      m.Bootstrap,
      async ({ store, region }) => {
        await pd.bootstrap(store, region);
        return { header, replication_status: pd.replicationStatus() };
      },
      true,
    ),
    IsBootstrapped: unary(m.IsBootstrapped, () => ({ header, bootstrapped: pd.isServing }), true),
    AllocID: unary(m.AllocID, async () => ({ header, id: await pd.ids.alloc() }), true),
    GetClusterConfig: unary(m.GetClusterConfig, () => ({
      header,
      cluster: { id: pd.clusterId, max_peer_count: pd.config.current.replication.maxReplicas },
    })),
    PutClusterConfig: unary(m.PutClusterConfig, async ({ cluster }) => {
      if (cluster === null) throw new HeaderRefusal("UNKNOWN", "the request has no cluster");
      if (cluster.id !== pd.clusterId) throw new HeaderRefusal("UNKNOWN", `invalid cluster ${cluster.id}, this is cluster ${pd.clusterId}`);
      if (cluster.max_peer_count > 0) await pd.config.update({ "max-replicas": cluster.max_peer_count });
      return { header };
    }),
    IsSnapshotRecovering: unary(m.IsSnapshotRecovering, async () => ({ header, marked: await pd.isSnapshotRecovering() }), true),
  };
}
