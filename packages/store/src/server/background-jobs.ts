/** Background jobs of a store: garbage collection, expiry, and checks of its data and disk. */
import { isAbort, type TaskGroup, type World } from "@skein/base";
import type { PdClient } from "@skein/kvproto/client";
import { findDamage, isOfStoreItself } from "../engine/check-files.ts";
import { storeErrors } from "../errors.ts";
import type { RaftStore } from "../raftstore/raft-store.ts";
import type { RawKv } from "../raw/raw-kv.ts";
import { RegionError } from "../region-kv.ts";
import type { Transactions } from "../txn/transactions.ts";
import { watchRoom } from "./disk-room.ts";
import { handOver, leadersOf } from "./leaders.ts";
import { lookAfterSpareRoom, missingSpareRoom } from "./spare-room.ts";
import type { StoreParts } from "./store-parts.ts";
import { keepTimestampLimit } from "./timestamp-limit.ts";

const checkedBytesPerSecond = 16 * 1024 * 1024;

export function startBackgroundJobs(world: World, parts: StoreParts, background: TaskGroup): void {
  const { config, folder, pd, store, concurrency, transactions, raw, end } = parts;
  const { log } = world;
  background.spawn((signal) => keepTimestampLimit(world, () => pd.tso(), concurrency, signal));
  background.spawn((signal) => collectGarbage(world, pd, transactions, config.integer("gc.poll-interval"), signal));
  background.spawn((signal) => checkData(world, folder.engineFolder, config.integer("storage.check-data-interval"), end, signal));
  const room = {
    path: config.dataDir,
    reserveBytes: config.integer("storage.reserve-space"),
    owedBytes: () => missingSpareRoom(world, config.dataDir),
    onLook: (hasRoom: boolean, reservedBytes: number) => lookAfterSpareRoom(world, config.dataDir, hasRoom, reservedBytes),
    onChange: (hasRoom: boolean, availableBytes: number) => {
      store.hasRoom = hasRoom;
      if (hasRoom) return log.info("the disk has free space again", { availableBytes });
      log.error("the disk is full: rejecting writes and transferring leaders", { availableBytes });
      background.spawn(() => handOver(world, store));
    },
  };
  background.spawn((signal) => watchRoom(world, room, signal));
  if (config.enableTtl)
    background.spawn((signal) => cleanExpired(world, store, raw, config.integer("storage.ttl-check-poll-interval"), signal));
}

/** Periodically verifies all engine files, using a few percent of a core. Damage stops the store. */
async function checkData(
  world: World,
  folder: string,
  intervalMs: number,
  end: (error: Error) => void,
  signal: AbortSignal,
): Promise<void> {
  if (intervalMs === 0) return;
  const pause = (bytes: number) => world.clock.sleep((bytes / checkedBytesPerSecond) * 1000, signal);
  for (;;) {
    const [damage] = await findDamage(world, folder, { isAtRest: false, pause, signal });
    if (damage !== undefined)
      return end(storeErrors.dataDamaged([damage.file, damage.offset, !isOfStoreItself(damage) && damage.patch !== null]));
    await world.clock.sleep(intervalMs, signal);
  }
}

async function collectGarbage(world: World, pd: PdClient, transactions: Transactions, pollMs: number, signal: AbortSignal): Promise<void> {
  let last = 0n;
  // Runs right after the start, so that reads of collected versions are refused.
  for (;;) {
    try {
      const safePoint = await pd.gcSafePoint();
      if (safePoint > last) {
        const removed = await transactions.gcLed(safePoint, signal);
        last = safePoint;
        world.log.info("garbage was collected", { "safe-point": safePoint, versions: removed });
      }
    } catch (error) {
      if (isAbort(error, signal)) throw error;
      world.log.warn("garbage collection failed; retrying", { error });
    }
    await world.clock.sleep(pollMs, signal);
  }
}

async function cleanExpired(world: World, store: RaftStore, raw: RawKv, pollMs: number, signal: AbortSignal): Promise<void> {
  for (;;) {
    await world.clock.sleep(pollMs, signal);
    for (const { region } of leadersOf(store)) {
      try {
        const { id, confVer, version } = region;
        await raw.clean({ regionId: id, confVer, version, peerId: 0, storeId: 0, replicaRead: false, signal });
      } catch (error) {
        if (isAbort(error, signal)) throw error;
        // A region that moved or split is left to its next leader, or to the next round.
        if (!(error instanceof RegionError)) world.log.warn("expired keys could not be removed", { region: region.id, error });
      }
    }
  }
}
