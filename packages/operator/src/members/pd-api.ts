import { addressOf } from "../topology/instances.ts";
import type { Instance } from "../topology/types.ts";
import type { MemberHttp, MemberRequest } from "./member-http.ts";

export interface Store {
  readonly id: number;
  readonly address: string;
  /** `Up`, `Disconnected`, `Down`, `Offline` or `Tombstone` */
  readonly state: string;
  readonly labels: readonly { readonly key: string; readonly value: string }[];
  readonly leaderCount: number;
  readonly regionCount: number;
  readonly capacity: string;
  readonly available: string;
}

/** Every change can be repeated. */
export interface PdApi {
  leader(): Promise<string>;
  resignLeader(): Promise<void>;
  removeMember(name: string): Promise<void>;
  /** Includes tombstones. */
  stores(): Promise<Store[]>;
  removeStore(id: number): Promise<void>;
  removeTombstones(): Promise<void>;
  evictLeaders(storeId: number): Promise<void>;
  cancelEviction(storeId: number): Promise<void>;
  /** Writes a key in the placement drivers' etcd; null deletes it. */
  setKey(key: string, value: string | null): Promise<void>;
  replication(): Promise<{ readonly maxReplicas: number; readonly locationLabels: string }>;
  countRegions(state: "miss-peer" | "pending-peer" | "down-peer"): Promise<number>;
}

interface StoreReply {
  readonly store: { id: number; address: string; state_name: string; labels?: Store["labels"] };
  readonly status?: { leader_count?: number; region_count?: number; capacity?: string; available?: string };
}

export function pdApi(http: MemberHttp, addresses: readonly string[]): PdApi {
  const get = <T>(path: string) => http.ask(addresses, { path: `/pd/api/v1/${path}` }, (text) => JSON.parse(text) as T);
  const change = (method: "POST" | "DELETE", path: string, more: Pick<MemberRequest, "body" | "tolerate"> = {}) =>
    http.ask(addresses, { method, path: `/pd/api/v1/${path}`, ...more }, () => {});
  const remove = (path: string) => change("DELETE", path, { tolerate: /not found|has been removed/i });
  return {
    leader: () =>
      http.ask(addresses, { path: "/pd/api/v1/leader" }, (text) => {
        const name = (JSON.parse(text) as { name?: string } | null)?.name;
        if (!name) throw new Error("the placement drivers have no leader");
        return name;
      }),
    resignLeader: () => change("POST", "leader/resign"),
    removeMember: (name) => remove(`members/name/${encodeURIComponent(name)}`),
    stores: () =>
      http.ask(addresses, { path: "/pd/api/v1/stores?state=0&state=1&state=2", tolerate: /not bootstrapped/i }, (text) =>
        ((JSON.parse(text) as { stores?: StoreReply[] }).stores ?? []).map(storeOf),
      ),
    removeStore: (id) => remove(`store/${id}`),
    removeTombstones: () => change("DELETE", "stores/remove-tombstone"),
    evictLeaders: (storeId) => change("POST", "schedulers", { body: { name: "evict-leader-scheduler", store_id: storeId } }),
    cancelEviction: (storeId) => remove(`schedulers/evict-leader-scheduler-${storeId}`),
    setKey: async (key, value) => {
      // Loaded on demand, to keep the start of other commands fast.
      const { message, text } = await import("@skein/rpc");
      // A deletion has its key in the same field, and an empty second field limits it to that key.
      const request = message<{ key: string; value: string }>("PutRequest", { key: text(1), value: text(2) });
      const path = `/etcdserverpb.KV/${value === null ? "DeleteRange" : "Put"}`;
      await http.ask(addresses, { method: "POST", path, grpcMessage: request.encode({ key, value: value ?? "" }) }, () => {});
    },
    replication: async () => {
      const config = await get<{ "max-replicas": number; "location-labels": string }>("config/replicate");
      return { maxReplicas: config["max-replicas"], locationLabels: config["location-labels"] };
    },
    countRegions: async (state) => (await get<{ count: number }>(`regions/check/${state}`)).count,
  };
}

/** An address can be reused after a scale-in, so this prefers a live store, then the newest. */
export function storeAt(stores: readonly Store[], instance: Instance): Store | undefined {
  const address = storeAddressOf(instance);
  const matching = stores.filter((store) => store.address === address).toSorted((a, b) => b.id - a.id);
  return matching.find(({ state }) => state !== "Tombstone") ?? matching[0];
}

/** The address under which the placement driver knows a store. */
function storeAddressOf({ role, id, host, spec }: Instance): string {
  if (role === "tiflash") return addressOf(host, Number(spec["flash_service_port"]));
  return (spec["advertise_addr"] as string | undefined) || id;
}

function storeOf({ store, status }: StoreReply): Store {
  return {
    id: store.id,
    address: store.address,
    state: store.state_name,
    labels: store.labels ?? [],
    leaderCount: status?.leader_count ?? 0,
    regionCount: status?.region_count ?? 0,
    capacity: status?.capacity ?? "-",
    available: status?.available ?? "-",
  };
}
