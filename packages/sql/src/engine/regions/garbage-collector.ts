/**
 * Every server tells PD the oldest timestamp that it may still read. One of them advances the safe point up to the lowest of these, after
 * which the stores discard older versions, and removes the key spaces that were dropped before it.
 */
import { TaskGroup, type World } from "@skein/base";
import { type KeySpace, prefixRange } from "@skein/expression";
import type { KvClient } from "@skein/kvclient";
import type { Cluster } from "../cluster.ts";
import type { Storage, Transaction } from "../storage.ts";
import { transact } from "../transact.ts";
import { enginePrefix, scanRangeOf } from "./bytes.ts";
import { repeat } from "./repeat.ts";
import { timeOf, timestampAt } from "./timestamps.ts";

interface Parts {
  readonly world: World;
  readonly client: KvClient;
  readonly storage: Storage;
  readonly cluster: Cluster;
  readonly open: ReadonlyMap<Transaction, bigint>;
  readonly lifeMs: number;
  readonly intervalMs: number;
}

/** Followed by the space; the value is the timestamp of the drop. */
const droppedPrefix = `${enginePrefix}dropped/`;
const reportMsMax = 60_000;
/** How long a server that died holds the safe point back. */
const reportTtlSeconds = 600;
/** A forgotten transaction must not keep old versions for ever. */
export const holdMsMax = 24 * 3_600_000;
const withdrawMs = 500;

export function scheduleRemoval(storage: Storage, spaces: readonly KeySpace[], droppedTs: bigint): Promise<void> {
  return transact(storage, (transaction) => {
    for (const space of spaces) transaction.put(droppedPrefix + space, String(droppedTs));
  });
}

export class GarbageCollector implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #serviceId: string;
  readonly #tasks = new TaskGroup();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#serviceId = `tidb-server-${parts.cluster.serverId}`;
  }

  async start(): Promise<void> {
    const { world, intervalMs } = this.#parts;
    await this.#report();
    const reportMs = Math.min(intervalMs, reportMsMax);
    this.#tasks.spawn((signal) => repeat(world, "reporting the oldest transaction", reportMs, signal, () => this.#report()));
    this.#tasks.spawn((signal) => repeat(world, "garbage collection", reportMs, signal, () => this.#lead(signal)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { world, client } = this.#parts;
    await this.#tasks[Symbol.asyncDispose]();
    // The report expires anyway, so an unreachable PD must not delay a shutdown.
    await using waiting = new TaskGroup();
    await Promise.any([client.pd.updateServiceGcSafePoint(this.#serviceId, 0, 0n), world.clock.sleep(withdrawMs, waiting.signal)]);
  }

  async #report(): Promise<void> {
    const { client, cluster, open, lifeMs } = this.#parts;
    const nowMs = await cluster.now();
    // PD ignores a report below its lowest one, and transactions older than that are beyond help.
    const { safePoint: lowest } = await client.pd.updateServiceGcSafePoint(this.#serviceId, reportTtlSeconds, 0n);
    let oldest = timestampAt(nowMs - lifeMs);
    for (const startTs of open.values())
      if (startTs <= oldest && startTs > lowest && timeOf(startTs) > nowMs - holdMsMax) oldest = startTs - 1n;
    await client.pd.updateServiceGcSafePoint(this.#serviceId, reportTtlSeconds, oldest > lowest ? oldest : lowest);
  }

  async #lead(signal: AbortSignal): Promise<void> {
    const { world, cluster, intervalMs } = this.#parts;
    await using ownership = await cluster.campaign("gc", signal);
    for (;;) {
      await world.clock.sleep(intervalMs, signal);
      if (ownership.lost.aborted) return;
      await this.#collect();
    }
  }

  /** Safe even if two servers believe that they lead. */
  async #collect(): Promise<void> {
    const { world, client, cluster, lifeMs } = this.#parts;
    const wanted = timestampAt((await cluster.now()) - lifeMs);
    const lowest = await client.pd.updateServiceGcSafePoint("gc_worker", Number.MAX_SAFE_INTEGER, wanted);
    const { safePoint, locksSettled } = await client.gc(lowest.safePoint < wanted ? lowest.safePoint : wanted);
    const spacesRemoved = await this.#removeDropped(safePoint);
    world.log.info("garbage collection finished", { safePoint, limitedBy: lowest.serviceId, locksSettled, spacesRemoved });
  }

  async #removeDropped(safePoint: bigint): Promise<number> {
    const { client, storage } = this.#parts;
    const due = await transact(storage, async (transaction) => {
      const keys: string[] = [];
      for await (const pairs of transaction.snapshot().pairs(prefixRange(droppedPrefix)))
        for (const { key, value } of pairs) if (BigInt(value) < safePoint) keys.push(key);
      return keys;
    });
    for (const key of due) {
      await client.destroyRange(scanRangeOf(prefixRange(key.slice(droppedPrefix.length))));
      await transact(storage, (transaction) => transaction.delete(key));
    }
    return due.length;
  }
}
