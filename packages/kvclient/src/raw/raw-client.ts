/**
 * Raw keys and values, without transactions. Each key is linearizable; calls over several keys are not atomic, and when one fails
 * part of it may have been done.
 */
import { compareBytes, keyText, type World } from "@skein/base";
import { type kvrpcpb, tikvpb } from "@skein/kvproto";
import { earlierEnd, laterKey, nextKey } from "../core/keys.ts";
import type { CachedRegion } from "../core/region-index.ts";
import { requireBytes } from "../core/require-bytes.ts";
import { kvErrors } from "../errors.ts";
import { batchBytesMax, batchKeysMax, sendByRegion } from "../regions/by-region.ts";
import { moved, type RegionRequests, type SendOptions } from "../regions/region-requests.ts";
import { RetryBudget } from "../retry-budget.ts";

export interface RawOptions {
  /** A key space of its own: "default" (also ""), "write" or "lock". */
  readonly columnFamily?: string;
  /** Makes puts atomic with respect to compare-and-swap. Required if both are used on one key. */
  readonly forCas?: boolean;
  /**
   * Whether a write whose answer was lost is sent again. Default true, as standard TiKV clients do: it may then take effect twice, the
   * second time after writes of others. False: it rejects with `writeUndetermined`. A compare and swap is never sent again.
   */
  readonly repeatLostWrites?: boolean;
  /** The timeout of one call, including retries. Default 40 000, which outlasts an election. */
  readonly patienceMs?: number;
}

export interface KeyValue {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface ScanRange {
  /** Inclusive. */
  readonly start: Uint8Array;
  /** Exclusive; empty means unbounded. */
  readonly end: Uint8Array;
}

export interface RawScanOptions extends ScanRange {
  /** The maximum number of pairs. */
  readonly limit: number;
  /** From the end of the range to its start. */
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
}

/** The result of a compare-and-swap. */
export interface SwapResult {
  readonly isSwapped: boolean;
  /** The previous value; null if there was none. */
  readonly previous: Uint8Array | null;
}

/**
 * Non-transactional keys. Each key is linearizable; batches are applied key by key, in any order. Rejects with `timedOut`, or with
 * `writeUndetermined` for a write that may have taken effect and must not be retried (`repeatLostWrites`).
 */
export interface RawClient {
  /** Null if the key does not exist. */
  get(key: Uint8Array): Promise<Uint8Array | null>;
  /** Only those that exist, in the order asked. */
  batchGet(keys: readonly Uint8Array[]): Promise<readonly KeyValue[]>;
  /** A `ttlS` of 0 never expires. */
  put(key: Uint8Array, value: Uint8Array, ttlS?: number): Promise<void>;
  /** For duplicate keys, the last value wins. A failed batch may be partly written. */
  batchPut(pairs: readonly KeyValue[], ttlS?: number): Promise<void>;
  delete(key: Uint8Array): Promise<void>;
  batchDelete(keys: readonly Uint8Array[]): Promise<void>;
  /** Deletes region by region, so a failed call may have deleted part of the range. */
  deleteRange(range: ScanRange): Promise<void>;
  /** In ascending or descending key order. Each region is read at a different point in time. */
  scan(options: RawScanOptions): Promise<readonly KeyValue[]>;
  /** Up to `eachLimit` of each range, one range after the other. */
  batchScan(
    ranges: readonly ScanRange[],
    eachLimit: number,
    options?: Pick<RawScanOptions, "keysOnly" | "reverse">,
  ): Promise<readonly KeyValue[]>;
  /** If `expected` is null, swaps only if the key does not exist. */
  compareAndSwap(key: Uint8Array, expected: Uint8Array | null, value: Uint8Array, ttlS?: number): Promise<SwapResult>;
  /** Seconds left: 0 if the key never expires, null if it does not exist. */
  ttl(key: Uint8Array): Promise<number | null>;
  /** The XOR of the CRC-64 of every pair in the range (key, then value), with their count and size. */
  checksum(range: ScanRange): Promise<{ readonly crc64Xor: bigint; readonly keys: number; readonly bytes: number }>;
}

const scanPageMax = 1024;

export function createRawClient(world: World, requests: RegionRequests, closing: AbortSignal, options: RawOptions = {}): RawClient {
  const { regions } = requests;
  const cf = options.columnFamily ?? "";
  const budgetFor = (what: string) => new RetryBudget(world, what, options.patienceMs ?? 40_000, closing);
  const { methods } = tikvpb.tikv;

  /** Tries until the region that holds the key has answered. */
  const atKey = async <A>(
    what: string,
    key: Uint8Array,
    run: (region: CachedRegion, budget: RetryBudget) => Promise<A | typeof moved>,
  ): Promise<A> => {
    requireBytes(key);
    const budget = budgetFor(what);
    for (;;) {
      const answer = await run(await regions.locate(key, budget), budget);
      if (answer !== moved) return answer;
    }
  };
  /** Sends the items in batches by region, and regroups those whose region has moved. */
  const inRegions = async <T>(
    what: string,
    items: readonly T[],
    keyOf: (item: T) => Uint8Array,
    sizeOf: (item: T) => number,
    run: (region: CachedRegion, batch: readonly T[], budget: RetryBudget) => Promise<boolean>,
  ): Promise<void> => {
    for (const item of items) requireBytes(keyOf(item));
    const budget = budgetFor(what);
    await sendByRegion(regions, items, budget, {
      keyOf,
      sizeOf,
      send: async (region, batch) => ((await run(region, batch, budget)) ? [] : batch),
    });
  };
  const lost = (what: string) => (error: unknown) => {
    throw kvErrors.writeUndetermined([what], error);
  };
  const sendWrite = (what: string): SendOptions => ((options.repeatLostWrites ?? true) ? {} : { onUnknown: lost(what) });
  const ok = (what: string, { error }: { readonly error: string }) => {
    if (error !== "") throw kvErrors.refused([what, error]);
  };
  const okPair = (pair: kvrpcpb.KvPair): KeyValue => {
    if (pair.error !== null) throw kvErrors.refused(["a read", pair.error.abort || pair.error.retryable]);
    return { key: pair.key, value: pair.value };
  };

  async function scan({ start, end, limit, reverse = false, keysOnly = false }: RawScanOptions): Promise<readonly KeyValue[]> {
    requireBytes(start, end);
    const budget = budgetFor("a raw scan");
    const found: KeyValue[] = [];
    // Forward: keys at or after `from`. Reverse: keys before `to`, where empty means unbounded.
    let from = start;
    let to = end;
    while (found.length < limit && (to.length === 0 || compareBytes(from, to) < 0)) {
      const region = reverse ? await regions.locateBefore(to, budget) : await regions.locate(from, budget);
      const lower = laterKey(from, region.startKey);
      const upper = earlierEnd(to, region.endKey);
      const pageLimit = Math.min(limit - found.length, scanPageMax);
      const answer = await requests.command(
        region,
        "RawScan",
        reverse
          ? { start_key: upper, end_key: lower, limit: pageLimit, reverse, key_only: keysOnly, cf }
          : { start_key: lower, end_key: upper, limit: pageLimit, key_only: keysOnly, cf },
        budget,
      );
      if (answer === moved) continue;
      for (const pair of answer.kvs) found.push(okPair(pair));
      const last = answer.kvs.at(-1);
      if (answer.kvs.length >= pageLimit && last !== undefined) {
        if (reverse) to = last.key;
        else from = nextKey(last.key);
        continue;
      }
      if (reverse) {
        if (region.startKey.length === 0 || compareBytes(region.startKey, start) <= 0) break;
        to = region.startKey;
      } else {
        if (region.endKey.length === 0) break;
        from = region.endKey;
      }
    }
    return found;
  }

  return {
    get: async (key) => {
      const answer = await atKey("a raw get", key, (region, budget) => requests.command(region, "RawGet", { key, cf }, budget));
      ok("a raw get", answer);
      return answer.not_found ? null : answer.value;
    },
    batchGet: async (keys) => {
      const found = new Map<string, KeyValue>();
      await inRegions("a raw batch get", keys, same, lengthOf, async (region, batch, budget) => {
        const answer = await requests.command(region, "RawBatchGet", { keys: batch, cf }, budget);
        if (answer === moved) return false;
        for (const pair of answer.pairs) found.set(keyText(pair.key), okPair(pair));
        return true;
      });
      return keys.flatMap((key) => found.get(keyText(key)) ?? []);
    },
    put: async (key, value, ttlS = 0) => {
      requireBytes(value);
      const request = { key, value, cf, ttl: ttlS, for_cas: options.forCas ?? false };
      ok(
        "a raw put",
        await atKey("a raw put", key, (region, budget) => requests.command(region, "RawPut", request, budget, sendWrite("a raw put"))),
      );
    },
    batchPut: async (pairs, ttlS = 0) => {
      for (const { key, value } of pairs) requireBytes(key, value);
      await inRegions("a raw batch put", lastOfEach(pairs), keyOfPair, sizeOfPair, async (region, batch, budget) => {
        const ttls = ttlS === 0 ? [] : [ttlS];
        const request = { pairs: batch, cf, ttls, for_cas: options.forCas ?? false };
        const answer = await requests.command(region, "RawBatchPut", request, budget, sendWrite("a raw batch put"));
        if (answer === moved) return false;
        ok("a raw batch put", answer);
        return true;
      });
    },
    delete: async (key) => {
      const request = { key, cf, for_cas: options.forCas ?? false };
      ok(
        "a raw delete",
        await atKey("a raw delete", key, (region, budget) =>
          requests.command(region, "RawDelete", request, budget, sendWrite("a raw delete")),
        ),
      );
    },
    batchDelete: (keys) =>
      inRegions("a raw batch delete", keys, same, lengthOf, async (region, batch, budget) => {
        const request = { keys: batch, cf, for_cas: options.forCas ?? false };
        const answer = await requests.command(region, "RawBatchDelete", request, budget, sendWrite("a raw batch delete"));
        if (answer === moved) return false;
        ok("a raw batch delete", answer);
        return true;
      }),
    deleteRange: async ({ start, end }) => {
      requireBytes(start, end);
      const budget = budgetFor("a raw delete of a range");
      for (let from = start; end.length === 0 || compareBytes(from, end) < 0;) {
        const region = await regions.locate(from, budget);
        const request = { start_key: from, end_key: earlierEnd(end, region.endKey), cf };
        const answer = await requests.command(region, "RawDeleteRange", request, budget, sendWrite("a raw delete of a range"));
        if (answer === moved) continue;
        ok("a raw delete of a range", answer);
        if (region.endKey.length === 0) return;
        from = region.endKey;
      }
    },
    scan,
    batchScan: async (ranges, eachLimit, scanOptions = {}) => {
      const found: KeyValue[] = [];
      for (const range of ranges) found.push(...(await scan({ ...range, ...scanOptions, limit: eachLimit })));
      return found;
    },
    compareAndSwap: async (key, expected, value, ttlS = 0) => {
      requireBytes(value);
      if (expected !== null) requireBytes(expected);
      const request = {
        key,
        value,
        cf,
        ttl: ttlS,
        previous_not_exist: expected === null,
        ...(expected === null ? {} : { previous_value: expected }),
      };
      const answer = await atKey("a compare and swap", key, (region, budget) =>
        requests.call(region, methods.RawCompareAndSwap, request, budget, {
          // Repeating it could find its own value and say that it was not swapped.
          onUnknown: lost("a compare and swap"),
        }),
      );
      ok("a compare and swap", answer);
      return { isSwapped: answer.succeed, previous: answer.previous_not_exist ? null : answer.previous_value };
    },
    ttl: async (key) => {
      const answer = await atKey("a raw ttl", key, (region, budget) => requests.call(region, methods.RawGetKeyTTL, { key, cf }, budget));
      ok("a raw ttl", answer);
      return answer.not_found ? null : answer.ttl;
    },
    checksum: async ({ start, end }) => {
      requireBytes(start, end);
      const budget = budgetFor("a raw checksum");
      let [crc64Xor, keys, bytes] = [0n, 0, 0];
      for (let from = start; end.length === 0 || compareBytes(from, end) < 0;) {
        const region = await regions.locate(from, budget);
        const range = { start_key: from, end_key: earlierEnd(end, region.endKey) };
        const answer = await requests.call(region, methods.RawChecksum, { algorithm: "Crc64_Xor", ranges: [range] }, budget);
        if (answer === moved) continue;
        ok("a raw checksum", answer);
        crc64Xor ^= answer.checksum;
        keys += answer.total_kvs;
        bytes += answer.total_bytes;
        if (region.endKey.length === 0) break;
        from = region.endKey;
      }
      return { crc64Xor, keys, bytes };
    },
  };
}

const same = (key: Uint8Array) => key;
const lengthOf = (key: Uint8Array) => key.length;
const keyOfPair = (pair: KeyValue) => pair.key;
const sizeOfPair = (pair: KeyValue) => pair.key.length + pair.value.length;

/** Batches are written in any order, so a key must not appear in two of them. */
function lastOfEach(pairs: readonly KeyValue[]): readonly KeyValue[] {
  let bytes = 0;
  for (const pair of pairs) bytes += sizeOfPair(pair);
  if (pairs.length <= batchKeysMax && bytes <= batchBytesMax) return pairs;
  return [...new Map(pairs.map((pair) => [keyText(pair.key), pair])).values()];
}
