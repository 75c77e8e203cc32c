/** The cluster, its masters and its workers. */
import { textOf } from "@skein/metastore";
import type { Message } from "@skein/rpc";
import { prefixes } from "../wire/keys.ts";
import { type ApiContext, type ApiHandler, ask, list, param, textField } from "./ask-master.ts";

const topologyKey = "/dm-cluster/topology";

export const clusterHandlers: Readonly<Record<string, ApiHandler>> = {
  getClusterInfo: (_request, context) => clusterInfo(context),
  updateClusterInfo: async ({ body }, context) => {
    await context.store.put(topologyKey, JSON.stringify(body));
    return clusterInfo(context);
  },
  getClusterMasters: async ({ signal }, context) => {
    const leader = textField(await members(context, "leader", signal), "name");
    const masters = ((await members(context, "master", signal))["masters"] ?? []) as readonly Message[];
    return list(
      masters.map((each) => ({
        name: each["name"],
        alive: each["alive"] === true,
        leader: each["name"] === leader,
        addr: ((each["peerURLs"] ?? []) as readonly string[])[0] ?? "",
      })),
    );
  },
  offlineMaster: async (request, context) =>
    void (await ask(context, "OfflineMember", { type: "master", name: param(request, "master-name") }, request.signal)),
  getClusterWorkers: async ({ signal }, context) => {
    const workers = ((await members(context, "worker", signal))["workers"] ?? []) as readonly Message[];
    return list(
      workers.map((each) => ({
        name: each["name"],
        addr: each["addr"],
        bound_stage: each["stage"],
        bound_source_name: each["source"] ?? "",
      })),
    );
  },
  offlineWorker: async (request, context) =>
    void (await ask(context, "OfflineMember", { type: "worker", name: param(request, "worker-name") }, request.signal)),
};

async function members(context: ApiContext, kind: "leader" | "master" | "worker", signal: AbortSignal): Promise<Message> {
  const answer = await ask(context, "ListMember", { [kind]: true }, signal);
  const found = (answer["members"] as readonly Message[]).find((each) => each[kind] !== undefined);
  return (found?.[kind] ?? {}) as Message;
}

async function clusterInfo(context: ApiContext): Promise<object> {
  const [id, topology] = await Promise.all([clusterId(context), context.store.get(topologyKey)]);
  return {
    // JSON has no 64-bit integers: written as it is, by `jsonText`.
    cluster_id: JSON.rawJSON(id.toString()),
    ...(topology === null ? {} : { topology: JSON.parse(textOf(topology)) as unknown }),
  };
}

/** Generated on first use: 8 big-endian bytes, with Unix seconds in the upper half and random bits in the lower. */
async function clusterId({ store, world }: ApiContext): Promise<bigint> {
  const made = Buffer.alloc(8);
  made.writeUInt32BE(Math.floor(world.clock.nowMs() / 1000), 0);
  made.writeUInt32BE(world.random.u32(), 4);
  const key = prefixes.clusterId;
  const { results } = await store.txn({
    compare: [{ key, target: "createRevision", is: "=", value: 0 }],
    success: [{ op: "put", key, value: made }],
    failure: [{ op: "range", select: { key } }],
  });
  const [present] = results;
  const bytes = present?.op === "range" ? present.items[0]?.value : made;
  return bytes?.length === 8 ? Buffer.from(bytes).readBigUInt64BE() : 0n;
}
