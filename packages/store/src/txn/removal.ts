/** Non-transactional deletes: key ranges and obsolete versions. */
import { compareBytes, copyBytes } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import { decodeKey } from "@skein/kvproto/keys";
import type { KeyRange, Pair } from "../engine/engine.ts";
import { type RegionContext, RegionError, type RegionKv } from "../region-kv.ts";
import type { Leads } from "./concurrency.ts";
import { garbageWalk, stepGarbage } from "./core/gc.ts";
import { abort } from "./core/key-state.ts";
import { behind, isEncodedKey, isVersionKey, keyOfVersion, sameBytes, timestampOf, versionKey } from "./core/keys.ts";
import { decodeLock, decodeWrite, hasLongValue, type Lock, type Write } from "./core/records.ts";
import { collectKey, type GarbagePlace } from "./garbage.ts";
import { type Answer, type KeyCommands, keysOf } from "./key-commands.ts";
import { clip, type Deletion, deleteBatch, encodedRange, endsBeyond, removeRange } from "./ranges.ts";
import type { RecentWrites } from "./recent-writes.ts";
import { checkInRegion } from "./scheduler.ts";

const gcBatch = 128;
/** Limits the writes of one garbage collection step. */
const gcPieceBytes = 512 * 1024;

/** Reads below it could miss what was collected. It only grows. */
export class SafePoint {
  now = 0n;
  learn(safePoint: bigint): void {
    if (safePoint > this.now) this.now = safePoint;
  }
}

export interface RemovalOptions {
  readonly kv: RegionKv;
  readonly leads: Leads;
  readonly recent: RecentWrites;
  readonly safePoint: SafePoint;
  readonly signal: AbortSignal;
}

export class Removal {
  readonly #commands: KeyCommands;
  readonly #options: RemovalOptions;

  constructor(commands: KeyCommands, options: RemovalOptions) {
    this.#commands = commands;
    this.#options = options;
  }

  /**
   * All versions of a range of the region, without regard to transactions. As in upstream TiKV, an empty end is the smallest key and
   * not the region's: a request whose bounds were forgotten must not take everything. (An empty end of `RawDeleteRange` is the
   * end of all keys, and only the last region takes it.)
   */
  async deleteRange(request: kvrpcpb.DeleteRangeRequest, context: RegionContext): Promise<Answer<kvrpcpb.DeleteRangeResponse>> {
    if (compareBytes(request.start_key, request.end_key) >= 0) {
      const isEmpty = request.end_key.length > 0 && sameBytes(request.start_key, request.end_key);
      return isEmpty ? {} : { error: "invalid delete range command: the end key is required and must be after the start key" };
    }
    if (request.notify_only) return {};
    const wanted = encodedRange(request.start_key, request.end_key);
    let range: KeyRange;
    {
      using snapshot = await this.#options.kv.snapshot(context);
      const { region } = snapshot;
      checkInRegion(wanted.start, region);
      if (endsBeyond(wanted, region))
        throw new RegionError({ kind: "keyNotInRegion", key: request.end_key, region }, "the range ends beyond the region");
      range = clip(wanted, region);
    }
    await this.#removeVersions(context, range);
    return {};
  }

  /** A long value is deleted with the record that refers to it. Everything else in its family is raw, and stays. */
  async #removeVersions(context: RegionContext, range: KeyRange): Promise<void> {
    const { kv, recent } = this.#options;
    try {
      await removeRange(kv, context, { family: "lock", range, keysOnly: false, deletionsOf: deletionsOfLock });
      await removeRange(kv, context, { family: "write", range, keysOnly: false, deletionsOf: deletionsOfVersion });
    } finally {
      recent.forgetAll();
    }
  }

  /**
   * Deletes the range from the regions that this store leads; clients call every store. Regions that move meanwhile are left for the next
   * call. No epoch validates the request, and an empty or garbled one would cover everything, so a range without an end is an error.
   * (Upstream TiKV treats it as empty.)
   */
  async unsafeDestroyRange(request: kvrpcpb.UnsafeDestroyRangeRequest): Promise<{ error?: string }> {
    if (request.end_key.length === 0) return { error: "cannot destroy a range without an end" };
    const wanted = encodedRange(request.start_key, request.end_key);
    for (const region of this.#options.leads.regions()) {
      const range = clip(wanted, region);
      if (range.end.length > 0 && compareBytes(range.start, range.end) >= 0) continue;
      await this.#onLed(region.id, (context) => this.#removeVersions(context, range));
    }
    return {};
  }

  /** A client's request. The placement driver limits the safe point, or one client could invalidate everyone else's reads. */
  async gcOf({ safe_point: safePoint }: kvrpcpb.GCRequest, context: RegionContext): Promise<Answer<kvrpcpb.GCResponse>> {
    if (safePoint > this.#options.safePoint.now)
      return {
        error: abort(
          `the safe point ${safePoint} is beyond ${this.#options.safePoint.now}, the placement driver's safe point; advance that first`,
        ),
      };
    await this.gc(safePoint, context);
    return {};
  }

  /** Collects one region's garbage in batches that fit a log entry. Returns the number of versions removed. */
  async gc(safePoint: bigint, context: RegionContext): Promise<number> {
    this.#options.safePoint.learn(safePoint);
    let removed = 0;
    let from: Uint8Array | null = null;
    let isNoted = false;
    for (;;) {
      const found = await this.#garbageIn(context, from, safePoint);
      if (found.keys.length > 0 && !isNoted) {
        await this.#options.kv.noteSafePoint(context, safePoint);
        isNoted = true;
      }
      let place: GarbagePlace | null = null;
      for (let at = 0; at < found.keys.length;) {
        context.signal?.throwIfAborted();
        const begin: GarbagePlace | null = place;
        const piece = await this.#commands.run(context, keysOf(found.keys.slice(at)), async ({ reader, changes }, states) => {
          let count = 0;
          for (const [index, state] of states.entries()) {
            const done = await collectKey(reader, state, { safePoint, place: index === 0 ? begin : null, changes, bytesMax: gcPieceBytes });
            count += done.removed;
            if (done.place !== null) return { count, whole: index, place: done.place };
          }
          return { count, whole: states.length, place: null };
        });
        removed += piece.count;
        at += piece.whole;
        ({ place } = piece);
      }
      if (found.next === null) return removed;
      from = found.next;
    }
  }

  /** Keys with collectable versions, starting at a given position. */
  async #garbageIn(context: RegionContext, from: Uint8Array | null, safePoint: bigint) {
    using snapshot = await this.#options.kv.snapshot(context);
    const { startKey, endKey } = snapshot.region;
    const keys: Uint8Array[] = [];
    const start = from !== null && compareBytes(from, startKey) > 0 ? from : startKey;
    let seen = 0;
    let key: Uint8Array | null = null;
    let walk = garbageWalk;
    let isNoted = false;
    for await (const block of snapshot.reader.scan("write", { start, end: endKey }))
      for (const pair of block) {
        const next = keyOfVersion(pair.key);
        if (key === null || !sameBytes(key, next)) {
          if (decodeKey(next) === null) continue; // raw: it has no versions
          if (keys.length >= gcBatch || seen >= 64 * deleteBatch) return { keys, next: copyBytes(next) };
          context.signal?.throwIfAborted();
          key = copyBytes(next);
          walk = garbageWalk;
          isNoted = false;
        }
        seen++;
        if (isNoted) {
          // For a key with very many versions, the rest are found during collection.
          if (seen >= 64 * deleteBatch) return { keys, next: behind(key) };
          continue;
        }
        const step = stepGarbage(walk, { commitTs: timestampOf(pair.key), write: decodeWrite(pair.value) }, safePoint);
        ({ walk } = step);
        if (!step.goes && walk.last === null) continue;
        keys.push(decodeKey(key) as Uint8Array);
        isNoted = true;
      }
    return { keys, next: null };
  }

  /** Collects in all regions that this store leads. */
  async gcLed(safePoint: bigint, signal: AbortSignal): Promise<number> {
    // This also covers regions that move here later, which their previous leader has collected.
    this.#options.safePoint.learn(safePoint);
    let removed = 0;
    for (const { id } of this.#options.leads.regions()) {
      signal.throwIfAborted();
      await this.#onLed(id, async (context) => {
        removed += await this.gc(safePoint, context);
      });
    }
    return removed;
  }

  /** Runs with the region as it is now; a region that is no longer led here is left to its leader. */
  async #onLed(regionId: number, run: (context: RegionContext) => Promise<void>): Promise<void> {
    for (let tries = 0; tries < 3; tries++) {
      const region = this.#options.leads.region(regionId);
      if (region === null) return;
      try {
        await run({
          regionId,
          confVer: region.confVer,
          version: region.version,
          peerId: 0,
          storeId: 0,
          replicaRead: false,
          signal: this.#options.signal,
        });
        return;
      } catch (error) {
        if (!(error instanceof RegionError)) throw error;
        const { reason } = error;
        if (reason.kind === "epochNotMatch") {
          const current = reason.current.find(({ id }) => id === regionId);
          if (current !== undefined) {
            this.#options.leads.update(current);
            continue;
          }
        }
        if (reason.kind === "notLeader" || reason.kind === "regionNotFound") this.#options.leads.lost(regionId);
        else if (reason.kind !== "staleCommand" && reason.kind !== "serverIsBusy") return;
      }
    }
  }
}

function deletionsOfLock({ key, value }: Pair): Deletion[] {
  return isEncodedKey(key) ? [{ kind: "delete", family: "lock", key }, ...deletionOfValue(key, decodeLock(value))] : [];
}

function deletionsOfVersion({ key, value }: Pair): Deletion[] {
  return isVersionKey(key) ? [{ kind: "delete", family: "write", key }, ...deletionOfValue(keyOfVersion(key), decodeWrite(value))] : [];
}

function deletionOfValue(key: Uint8Array, record: Lock | Write): Deletion[] {
  return hasLongValue(record) ? [{ kind: "delete", family: "default", key: versionKey(key, record.startTs) }] : [];
}
