/** Server ids of a source's streams, one per task. They are kept in the metadata store, so that the next worker reuses them. */
import type { World } from "@skein/base";
import { decodeHexKey, type KeyValue, textOf } from "@skein/metastore";
import { listReplicas, openConnection, replicaHost } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { prefixes } from "../wire/keys.ts";
import { chooseStreamId } from "./core/stream-id.ts";

export interface StreamIds {
  /** The stored ids of this source. */
  learn(items: readonly KeyValue[]): void;
  /** The task's id, checked against the source's replicas. Throws 10001 when the source cannot be asked. Needs no metadata store. */
  take(config: SubtaskConfig, signal: AbortSignal): Promise<number>;
  /** Another replica is using the task's id, so the next `take` picks a new one. */
  lose(task: string): void;
}

/** `save` puts a new id into the store, whenever that answers. */
export function createStreamIds(world: World, save: (task: string, id: number) => Promise<void>): StreamIds {
  let kept: ReadonlyMap<string, number> = new Map();
  const unsaved = new Map<string, number>();
  const lost = new Map<string, number>();

  const choose = (config: SubtaskConfig, { ownId, replicas }: Awaited<ReturnType<typeof askSource>>): number => {
    const { name: task, sourceId, serverId: configured } = config;
    const idsOf = (isOurs: boolean) => replicas.filter(({ host }) => (host === replicaHost) === isOurs).map(({ serverId }) => serverId);
    const lostId = lost.get(task);
    const id = chooseStreamId({
      own: kept.get(task) ?? null,
      configured,
      others: new Set([...kept].filter(([other]) => other !== task).map(([, otherId]) => otherId)),
      strangers: new Set([ownId, ...idsOf(false), ...(lostId === undefined ? [] : [lostId])]),
      listed: new Set(idsOf(true)),
      draw: world.random.float(),
    });
    if (id === null) throw dmErrors.notSet([`no server id is free for task ${task} at source ${sourceId}`]);
    return id;
  };

  return {
    learn: (items) => {
      const stored = items.map((item) => [decodeHexKey(prefixes.streamId, item.key)?.[1] ?? "", Number(textOf(item))] as const);
      kept = new Map([...stored, ...unsaved]);
    },
    take: async (config, signal) => {
      const facts = await askSource(world, config, signal);
      // No awaits from here on, so tasks that start together see each other's choice.
      const task = config.name;
      const id = choose(config, facts);
      if (id !== kept.get(task)) {
        kept = new Map([...kept, [task, id]]);
        unsaved.set(task, id);
        void save(task, id).then(() => {
          if (unsaved.get(task) === id) unsaved.delete(task);
        });
      }
      return id;
    },
    lose: (task) => {
      const id = kept.get(task);
      if (id !== undefined) lost.set(task, id);
    },
  };
}

async function askSource(world: World, config: SubtaskConfig, signal: AbortSignal) {
  try {
    await using connection = await openConnection(world, endpointOf(config.from), { mode: "text", signal });
    const [row] = await connection.queryObjects("SELECT @@server_id AS id", signal);
    return { ownId: Number(row?.["id"]), replicas: (await listReplicas(connection, signal)) ?? [] };
  } catch (error) {
    signal.throwIfAborted();
    throw dmErrors.databaseDriver([], error).with({ scope: "upstream" });
  }
}
