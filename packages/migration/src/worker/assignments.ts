/** What the leader has told one worker to do. */
import { Channel, TaskGroup, unlessAborted, type World } from "@skein/base";
import { follow, type Metastore, metastoreErrors, textOf } from "@skein/metastore";
import { type BoundValue, keys, prefixes, type StageValue } from "../wire/keys.ts";
import { stageNumbers } from "../wire/messages.ts";

export interface Assignment {
  /** The source's configuration. */
  readonly toml: string;
  /** The worker runs the source's tasks. */
  readonly isBound: boolean;
  /** The worker was named in `start-relay`. */
  readonly isRelayWorker: boolean;
  readonly isRelayPaused: boolean;
}

/** By source. */
export type Assignments = ReadonlyMap<string, Assignment>;

const retryPauseMs = 1000;

/** Calls `apply` after every change, one call at a time. Throws once the worker's keepalive key is not under `lease`. */
export async function followAssignments(
  { world, store, worker, lease }: { readonly world: World; readonly store: Metastore; readonly worker: string; readonly lease: bigint },
  apply: (assignments: Assignments) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const changes = new Channel<true>(1);
  await using group = new TaskGroup(signal);
  group.signal.addEventListener("abort", () => changes.close(), { once: true });
  for (const select of [...ownKeys(worker), { prefix: prefixes.source }, { prefix: prefixes.relayStage }])
    group.spawn(async (own) => {
      for await (const _ of follow(world, store, select, { signal: own })) changes.trySend(true);
    });
  group.spawn(async (own) => {
    for await (const _ of changes) {
      try {
        await apply(await unlessAborted(readAssignments(store, worker, lease), own));
      } catch (error) {
        // Work continues without a master.
        if (!metastoreErrors.unavailable.is(error)) throw error;
        await world.clock.sleep(retryPauseMs, own);
        changes.trySend(true);
      }
    }
  });
  await group.join();
}

function ownKeys(worker: string) {
  return [{ key: keys.bound(worker) }, { prefix: keys.extraBoundsOf(worker) }, { key: keys.relayWorker(worker) }];
}

async function readAssignments(store: Metastore, worker: string, lease: bigint): Promise<Assignments> {
  // A leader that takes this worker for dead deletes this key along with the bindings. Then even a graceful stop must not write.
  const { items, revision } = await store.range({ key: keys.keepalive(worker) });
  if (items[0]?.lease !== lease) throw metastoreErrors.leaseNotFound([lease]);
  const texts = async (select: Parameters<Metastore["range"]>[0]) => (await store.range(select, { revision })).items.map(textOf);
  const [first = [], extra = [], relayed = []] = await Promise.all(ownKeys(worker).map(texts));
  const bound = [...first, ...extra].map((text) => (JSON.parse(text) as BoundValue).source);
  const assignments = new Map<string, Assignment>();
  for (const source of new Set([...bound, ...relayed])) {
    const [[toml], [stage]] = await Promise.all([texts({ key: keys.source(source) }), texts({ key: keys.relayStage(source) })]);
    if (toml === undefined) continue;
    const isRelayPaused = stage !== undefined && (JSON.parse(stage) as StageValue).expect === stageNumbers.Paused;
    assignments.set(source, { toml, isBound: bound.includes(source), isRelayWorker: relayed.includes(source), isRelayPaused });
  }
  return assignments;
}
