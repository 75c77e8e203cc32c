/** Reads a snapshot of the stores with a transaction's buffered writes laid over it. */
import { keyText } from "@skein/base";
import { isIndexKey, type KeyRange, type Pair, prefixRange, recordSpaceOfKey, type Value } from "@skein/expression";
import type { KvClient } from "@skein/kvclient";
import type { ByteString } from "@skein/mysql";
import { type Overlay, overlaid, unlessHidden } from "../overlay.ts";
import { limitPairs, scanPairs } from "../scan-pairs.ts";
import type { PairOptions, Reader, ScanRequest } from "../storage.ts";
import { bytesOf, textOrNull } from "./bytes.ts";
import { throwAsSqlError } from "./client-errors.ts";
import { openRanges, type StoredScan, storedPairs, storedRows } from "./stored-scans.ts";

export interface View extends Overlay {
  readonly client: KvClient;
  /** Called at each read, because a snapshot is taken at its first one. */
  readonly timestamp: (isOneKey: boolean) => Promise<bigint> | bigint;
  readonly signal: AbortSignal | undefined;
}

export class RegionReader implements Reader {
  readonly #view: View;

  constructor(view: View) {
    this.#view = view;
  }

  async get(key: ByteString): Promise<ByteString | null> {
    const { client, timestamp, writes, savepoint, signal } = this.#view;
    const snapshot = client.readAt(await timestamp(true), signal);
    const own = writes.get(key, savepoint);
    if (own !== undefined) return own.value;
    return unlessHidden(this.#view, key, textOrNull(await snapshot.get(bytesOf(key)).catch(throwAsSqlError)));
  }

  async getMany(keys: readonly ByteString[]): Promise<(ByteString | null)[]> {
    if (keys.length === 0) return [];
    if (keys.length === 1) return [await this.get(keys[0] as ByteString)];
    const { client, timestamp, writes, savepoint, signal } = this.#view;
    signal?.throwIfAborted();
    const snapshot = client.readAt(await timestamp(false), signal);
    const unwritten = keys.filter((key) => writes.get(key, savepoint) === undefined);
    const found = await snapshot.batchGet(unwritten.map(bytesOf)).catch(throwAsSqlError);
    const stored = new Map(found.map(({ key, value }) => [keyText(key), keyText(value)]));
    return keys.map((key) => writes.get(key, savepoint)?.value ?? unlessHidden(this.#view, key, stored.get(key) ?? null));
  }

  async *pairs(range: KeyRange, { reverse = false, limit = Infinity }: PairOptions = {}): AsyncGenerator<readonly Pair[]> {
    if (limit <= 0) return;
    const scan = await this.#startScan(reverse);
    for await (const [, first] of openRanges(scan, [range], limit))
      yield* limitPairs(overlaid(this.#view, storedPairs(scan, first), range, scan.reverse), limit);
  }

  async *scan(request: ScanRequest): AsyncGenerator<Value[][]> {
    let left = request.limit ?? Infinity;
    if (left <= 0) return;
    const scan = await this.#startScan(request.reverse ?? false);
    for await (const [range, first] of openRanges(scan, request.ranges, request.program.filter === undefined ? left : Infinity)) {
      const batches = this.#isChanged(range)
        ? scanPairs(overlaid(this.#view, storedPairs(scan, first), range, scan.reverse), { ...request, limit: left })
        : storedRows(scan, first, request, left);
      for await (const rows of batches) {
        left -= rows.length;
        if (rows.length > 0) yield rows;
      }
      if (left <= 0) return;
    }
  }

  async #startScan(reverse: boolean): Promise<StoredScan> {
    const { client, timestamp, signal } = this.#view;
    return { snapshot: client.readAt(await timestamp(false), signal), reverse, signal };
  }

  #isChanged(range: KeyRange): boolean {
    const { writes, savepoint, hidesOldEntries } = this.#view;
    if (writes.touches(range, savepoint)) return true;
    return hidesOldEntries && isIndexKey(range.start) && writes.touches(prefixRange(recordSpaceOfKey(range.start)), savepoint);
  }
}
