/** The usual layout for DR Auto-Sync: two voters in the east, one voter and one learner in the west. */
import type { World } from "@skein/base";
import type { DrStatus } from "@skein/placement";
import { planTopology, type Topology } from "./core/topology.ts";
import type { RegionCluster } from "./region-cluster.ts";

export const eastStores: readonly string[] = ["store-1", "store-2"];
export const westStores: readonly string[] = ["store-3", "store-4"];

export function twoCentresTopology(pds: number): Topology {
  const labels = [
    "store-1=zone=east,rack=east-1,host=30",
    "store-2=zone=east,rack=east-2,host=31",
    "store-3=zone=west,rack=west-1,host=32",
    "store-4=zone=west,rack=west-2,host=33",
  ];
  return planTopology({ pds, stores: 4, labels });
}

/** Sets the placement rules and switches DR Auto-Sync on. The cluster reaches `sync` once the replicas have moved. */
export async function enableDrAutoSync(
  cluster: RegionCluster,
  waitStoreTimeout: string,
  westRole: "voter" | "follower" = "voter",
): Promise<void> {
  const rules = [rule("east", "voter", 2), rule("west", westRole, 1), rule("west", "learner", 1)];
  await configure(cluster, "config/placement-rule", [{ group_id: "pd", rules }]);
  await configure(cluster, "config/replication-mode", {
    "replication-mode": "dr-auto-sync",
    "dr-auto-sync": { "label-key": "zone", primary: "east", dr: "west", "wait-store-timeout": waitStoreTimeout },
  });
}

/** Posts to a path under `/pd/api/v1/`; throws when the request is refused. */
export async function configure(cluster: RegionCluster, path: string, body: unknown): Promise<void> {
  const { status, text } = await cluster.post(`/pd/api/v1/${path}`, body);
  if (status !== 200) throw new Error(`${path}: ${status} ${text}`);
}

const stateTimeoutMs = 180_000;

/** Waits until the cluster is in this state, and every store that is up follows it. */
export async function untilDrState(
  world: World,
  cluster: RegionCluster,
  state: DrStatus["state"],
  signal?: AbortSignal,
): Promise<DrStatus> {
  for (const endMs = world.clock.monotonicMs() + stateTimeoutMs; ; await world.clock.sleep(100, signal)) {
    const status = (await cluster.ask("/pd/api/v1/dr/status", signal)) as DrStatus | null;
    if (status?.state === state && status.stores.every(({ health, state_id }) => health !== "up" || state_id === status.state_id))
      return status;
    if (world.clock.monotonicMs() > endMs)
      throw new Error(`not in ${state} after ${stateTimeoutMs / 1000} s: ${JSON.stringify(status)}\n${await cluster.logs()}`);
  }
}

function rule(zone: string, role: string, count: number) {
  return {
    group_id: "pd",
    id: `${zone}-${role}s`,
    role,
    count,
    label_constraints: [{ key: "zone", op: "in", values: [zone] }],
    location_labels: ["zone", "rack", "host"],
  };
}
