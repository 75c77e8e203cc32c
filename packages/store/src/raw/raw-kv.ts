/** The raw requests of `tikvpb.Tikv`, whose region errors are thrown as `RegionError`. */

import { type Clock, compareBytes, copyBytes, crc64, keyText } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import type { Input } from "@skein/rpc";
import type { EngineReader, KeyRange } from "../engine/engine.ts";
import { storeErrors } from "../errors.ts";
import { type RegionContext, type RegionDescription, RegionError, type RegionKv, type RegionWrite } from "../region-kv.ts";
import type { Leads } from "../txn/concurrency.ts";
import { sameBytes } from "../txn/core/keys.ts";
import { removeRange } from "../txn/ranges.ts";
import { after } from "../txn/reader.ts";
import { type CommandContext, checkInRegion, checkWanted } from "../txn/scheduler.ts";
import { answerBytesMax } from "../txn/transactions.ts";
import { type RawValue, readExpiry, withExpiry } from "./core/expiry.ts";
import { isTransactional, mayBeTransactional, type RawFamily } from "./ownership.ts";
import { RawLatches } from "./raw-latches.ts";

type Answer<T extends { readonly region_error: unknown }> = Omit<Input<T>, "region_error">;
type KeyWrite = Exclude<RegionWrite, { kind: "deleteRange" }>;
type KvPair = Input<kvrpcpb.KvPair>;

export interface RawKvOptions {
  readonly kv: RegionKv;
  readonly leads: Leads;
  readonly clock: Clock;
  /** Values carry their expiry. The same for all stores of a cluster, and for its whole life. */
  readonly enableTtl: boolean;
  /** Concurrent writes; more are refused as busy. */
  readonly writesMax?: number;
}

const noValue = new Uint8Array(0);
const ttlOff = "ttl is not enabled, but get put request with ttl";
const keyBytesMax = 8 * 1024;
const valueBytesMax = 8 * 1024 * 1024;
/** The number of expired keys removed per cleanup step. */
const cleanBatch = 256;
/** The most keys that a short scan reads at once while it skips hidden ones. */
const scanBatch = 4096;

export class RawKv {
  readonly #kv: RegionKv;
  readonly #leads: Leads;
  readonly #clock: Clock;
  readonly #nowMs = () => this.#clock.monotonicMs();
  readonly #enableTtl: boolean;
  readonly #writesMax: number;
  readonly #latches = new RawLatches();
  #writes = 0;

  constructor(options: RawKvOptions) {
    this.#kv = options.kv;
    this.#leads = options.leads;
    this.#clock = options.clock;
    this.#enableTtl = options.enableTtl;
    this.#writesMax = options.writesMax ?? 50_000;
  }

  async get(request: kvrpcpb.RawGetRequest, context: RegionContext): Promise<Answer<kvrpcpb.RawGetResponse>> {
    const family = familyOf(request.cf);
    if (family === null) return { error: unknownFamily(request.cf) };
    using snapshot = await this.#kv.snapshot(context);
    checkInRegion(request.key, snapshot.region);
    const found = await this.#read(snapshot.reader, family, request.key);
    return found === null ? { not_found: true } : { value: found.value };
  }

  async batchGet(request: kvrpcpb.RawBatchGetRequest, context: RegionContext): Promise<Answer<kvrpcpb.RawBatchGetResponse>> {
    const family = familyOf(request.cf);
    if (family === null) return { pairs: [failedPair(unknownFamily(request.cf))] };
    using snapshot = await this.#kv.snapshot(context);
    const pairs: KvPair[] = [];
    let bytes = 0;
    for (const key of request.keys) {
      checkInRegion(key, snapshot.region);
      const found = await this.#read(snapshot.reader, family, key);
      if (found === null) continue;
      pairs.push({ key, value: found.value });
      if ((bytes += key.length + found.value.length) > answerBytesMax) return { pairs: [failedPair(tooMuch)] };
    }
    return { pairs };
  }

  async getKeyTtl(request: kvrpcpb.RawGetKeyTTLRequest, context: RegionContext): Promise<Answer<kvrpcpb.RawGetKeyTTLResponse>> {
    const family = familyOf(request.cf);
    if (family === null) return { error: unknownFamily(request.cf) };
    using snapshot = await this.#kv.snapshot(context);
    checkInRegion(request.key, snapshot.region);
    const found = await this.#read(snapshot.reader, family, request.key);
    if (found === null) return { not_found: true };
    // Rounded up, so that 0 only ever means "never expires".
    return { ttl: found.endsAt === 0 ? 0 : Math.max(1, found.endsAt - Math.floor(this.#clock.nowMs() / 1000)) };
  }

  put(request: kvrpcpb.RawPutRequest, context: RegionContext): Promise<{ readonly error?: string }> {
    const family = familyOf(request.cf);
    const { key, value, ttl } = request;
    const refused = family === null ? unknownFamily(request.cf) : this.#refusal(key, value, ttl);
    if (refused !== null) return Promise.resolve({ error: refused });
    const write = { kind: "put" as const, family: family as RawFamily, key, value: this.#stored(value, ttl) };
    return this.#write(context, [write], request.for_cas);
  }

  async batchPut(request: kvrpcpb.RawBatchPutRequest, context: RegionContext): Promise<{ readonly error?: string }> {
    const family = familyOf(request.cf);
    if (family === null) return { error: unknownFamily(request.cf) };
    const { pairs, ttls } = request;
    if (ttls.length > 1 && ttls.length !== pairs.length) return { error: `got ${ttls.length} ttls for ${pairs.length} pairs` };
    const writes: KeyWrite[] = [];
    for (const [index, { key, value }] of pairs.entries()) {
      const ttl = ttls.length > 1 ? (ttls[index] as number) : (ttls[0] ?? request.ttl);
      const refused = this.#refusal(key, value, ttl);
      if (refused !== null) return { error: refused };
      writes.push({ kind: "put", family, key, value: this.#stored(value, ttl) });
    }
    return this.#write(context, writes, request.for_cas);
  }

  async delete(request: kvrpcpb.RawDeleteRequest, context: RegionContext): Promise<{ readonly error?: string }> {
    const family = familyOf(request.cf);
    if (family === null) return { error: unknownFamily(request.cf) };
    return this.#write(context, [{ kind: "delete", family, key: request.key }], request.for_cas);
  }

  async batchDelete(request: kvrpcpb.RawBatchDeleteRequest, context: RegionContext): Promise<{ readonly error?: string }> {
    const family = familyOf(request.cf);
    if (family === null) return { error: unknownFamily(request.cf) };
    return this.#write(
      context,
      request.keys.map((key) => ({ kind: "delete", family, key })),
      request.for_cas,
    );
  }

  async deleteRange(request: kvrpcpb.RawDeleteRangeRequest, context: RegionContext): Promise<{ readonly error?: string }> {
    const family = familyOf(request.cf);
    if (family === null) return { error: unknownFamily(request.cf) };
    const { start_key: start, end_key: end } = request;
    if (end.length > 0 && compareBytes(start, end) >= 0)
      return compareBytes(start, end) === 0 ? {} : { error: "the range's end is before its start" };
    {
      using snapshot = await this.#kv.snapshot(context);
      checkInRegion(start, snapshot.region);
      const { endKey } = snapshot.region;
      if (endKey.length > 0 && (end.length === 0 || compareBytes(end, endKey) > 0))
        throw new RegionError({ kind: "keyNotInRegion", key: end, region: snapshot.region }, "the range ends beyond the region");
    }
    await removeRange(this.#kv, context, {
      family,
      range: { start, end },
      keysOnly: true,
      deletionsOf: async ({ key }, reader) => ((await isTransactional(reader, family, key)) ? [] : [{ kind: "delete", family, key }]),
    });
    return {};
  }

  async scan(request: kvrpcpb.RawScanRequest, context: RegionContext): Promise<Answer<kvrpcpb.RawScanResponse>> {
    const family = familyOf(request.cf);
    if (family === null) return { kvs: [failedPair(unknownFamily(request.cf))] };
    using snapshot = await this.#kv.snapshot(context);
    const { reverse } = request;
    const range = reverse ? { start: request.end_key, end: request.start_key } : { start: request.start_key, end: request.end_key };
    const kvs = await this.#scan(snapshot.reader, snapshot.region, { ...request, family, range, context });
    return { kvs: kvs ?? [failedPair(tooMuch)] };
  }

  async batchScan(request: kvrpcpb.RawBatchScanRequest, context: RegionContext): Promise<Answer<kvrpcpb.RawBatchScanResponse>> {
    const family = familyOf(request.cf);
    if (family === null) return { kvs: [failedPair(unknownFamily(request.cf))] };
    using snapshot = await this.#kv.snapshot(context);
    const all: KvPair[] = [];
    let bytes = 0;
    for (const [index, asked] of request.ranges.entries()) {
      // A range without an end goes up to the next one.
      const next = request.ranges[index + 1]?.start_key ?? noValue;
      const end = asked.end_key.length === 0 && !request.reverse ? next : asked.end_key;
      const range = request.reverse ? { start: end, end: asked.start_key } : { start: asked.start_key, end };
      const kvs = await this.#scan(snapshot.reader, snapshot.region, { ...request, limit: request.each_limit, family, range, context });
      if (kvs === null || (bytes += bytesOf(kvs)) > answerBytesMax) return { kvs: [failedPair(tooMuch)] };
      for (const pair of kvs) all.push(pair);
    }
    return { kvs: all };
  }

  /** Null when the answer would be too large. */
  async #scan(
    reader: EngineReader,
    region: RegionDescription,
    request: {
      readonly family: RawFamily;
      readonly range: KeyRange;
      readonly limit: number;
      readonly key_only: boolean;
      readonly reverse: boolean;
      readonly context: RegionContext;
    },
  ): Promise<KvPair[] | null> {
    const { family, range, limit, reverse } = request;
    if (!reverse) checkInRegion(range.start, region);
    else if (region.endKey.length > 0 && (range.end.length === 0 || compareBytes(range.end, region.endKey) > 0))
      throw new RegionError({ kind: "keyNotInRegion", key: range.end, region }, "the scan starts beyond the region");
    const start = compareBytes(range.start, region.startKey) < 0 ? region.startKey : range.start;
    const end =
      region.endKey.length > 0 && (range.end.length === 0 || compareBytes(range.end, region.endKey) > 0) ? region.endKey : range.end;
    const kvs: KvPair[] = [];
    if (limit === 0 || (end.length > 0 && compareBytes(start, end) >= 0)) return kvs;
    const keysOnly = request.key_only && !this.#enableTtl;
    let bytes = 0;
    // Expired and transactional keys do not count towards the limit, so the engine may have to be asked again.
    for (let rest = { start, end }, asked = limit; ; asked = Math.min(4 * asked, Math.max(limit, scanBatch))) {
      let count = 0;
      let last: Uint8Array = noValue;
      for await (const block of reader.scan(family, rest, { reverse, keysOnly, limit: asked })) {
        request.context.signal?.throwIfAborted();
        count += block.length;
        for (const { key, value: stored } of block) {
          last = key;
          const found = this.#live(stored);
          if (found === null || (mayBeTransactional(family, key) && (await isTransactional(reader, family, key)))) continue;
          const value = request.key_only ? noValue : found.value;
          kvs.push({ key, value });
          if ((bytes += pairBytes + key.length + value.length) > answerBytesMax) return null;
          if (kvs.length === limit) return kvs;
        }
      }
      // Nothing is before the empty key, and as an end it would mean no bound.
      if (count < asked || (reverse && last.length === 0)) return kvs;
      rest = reverse ? { start, end: last } : { start: after(last), end };
    }
  }

  async compareAndSwap(request: kvrpcpb.RawCASRequest, context: RegionContext): Promise<Answer<kvrpcpb.RawCASResponse>> {
    const family = familyOf(request.cf);
    const { key, value, ttl } = request;
    const refused = family === null ? unknownFamily(request.cf) : this.#refusal(key, value, ttl);
    if (refused !== null) return { error: refused };
    return this.#alone(context, family as RawFamily, key, async () => {
      let previous: RawValue | null;
      let term: number;
      {
        using snapshot = await this.#kv.snapshot(context);
        checkInRegion(key, snapshot.region);
        ({ term } = snapshot);
        if (await isReserved(snapshot.reader, family as RawFamily, key)) return { error: reserved(key) };
        previous = await this.#read(snapshot.reader, family as RawFamily, key);
      }
      const is =
        previous === null ? request.previous_not_exist : !request.previous_not_exist && sameBytes(previous.value, request.previous_value);
      const before = previous === null ? { previous_not_exist: true } : { previous_value: previous.value };
      if (!is) return { succeed: false, ...before };
      try {
        await this.#kv.write(context, term, [{ kind: "put", family: family as RawFamily, key, value: this.#stored(value, ttl) }]);
      } catch (error) {
        // A client that simply repeats it could take its own first try for another's.
        if (error instanceof RegionError && error.reason.kind === "undetermined")
          return { error: `it is not known whether the value was swapped: ${error.reason.message}` };
        throw error;
      }
      return { succeed: true, ...before };
    });
  }

  async checksum(request: kvrpcpb.RawChecksumRequest, context: RegionContext): Promise<Answer<kvrpcpb.RawChecksumResponse>> {
    if (request.algorithm !== "Crc64_Xor") return { error: `the checksum algorithm ${request.algorithm} is not known` };
    using snapshot = await this.#kv.snapshot(context);
    let checksum = 0n;
    let count = 0;
    let bytes = 0;
    for (const { start_key: start, end_key: end } of request.ranges) {
      checkInRegion(start, snapshot.region);
      const { endKey } = snapshot.region;
      const until = endKey.length > 0 && (end.length === 0 || compareBytes(end, endKey) > 0) ? endKey : end;
      for await (const block of snapshot.reader.scan("default", { start, end: until })) {
        context.signal?.throwIfAborted();
        for (const pair of block) {
          const found = this.#live(pair.value);
          if (found === null) continue;
          if (mayBeTransactional("default", pair.key) && (await isTransactional(snapshot.reader, "default", pair.key))) continue;
          checksum ^= crc64(pair.key, found.value);
          count++;
          bytes += pair.key.length + found.value.length;
        }
      }
    }
    return { checksum, total_kvs: count, total_bytes: bytes };
  }

  /** Deletes a region's expired keys and returns their count. */
  async clean(context: RegionContext): Promise<number> {
    if (!this.#enableTtl) return 0;
    let removed = 0;
    for (const family of ["default", "write"] as const) {
      let from: Uint8Array | null = null;
      for (;;) {
        const { keys, next } = await this.#expiredIn(context, family, from);
        for (const key of keys) if (await this.#removeExpired(context, family, key)) removed++;
        if (next === null) break;
        from = next;
      }
    }
    return removed;
  }

  async #expiredIn(context: RegionContext, family: RawFamily, from: Uint8Array | null) {
    using snapshot = await this.#kv.snapshot(context);
    const { reader, region } = snapshot;
    const start = from !== null && compareBytes(from, region.startKey) > 0 ? from : region.startKey;
    const keys: Uint8Array[] = [];
    for await (const block of reader.scan(family, { start, end: region.endKey })) {
      context.signal?.throwIfAborted();
      for (const pair of block) {
        if (this.#live(pair.value) !== null || (await isTransactional(reader, family, pair.key))) continue;
        keys.push(copyBytes(pair.key));
        if (keys.length === cleanBatch) return { keys, next: after(pair.key) };
      }
    }
    return { keys, next: null };
  }

  #removeExpired(context: RegionContext, family: RawFamily, key: Uint8Array): Promise<boolean> {
    return this.#alone(context, family, key, async () => {
      let term: number;
      {
        using snapshot = await this.#kv.snapshot(context);
        ({ term } = snapshot);
        const stored = snapshot.reader.get(family, key);
        if (stored === null || this.#live(stored) !== null) return false;
      }
      await this.#kv.write(context, term, [{ kind: "delete", family, key }]);
      return true;
    });
  }

  #read(reader: EngineReader, family: RawFamily, key: Uint8Array): Promise<RawValue | null> | RawValue | null {
    const stored = reader.get(family, key);
    if (stored === null) return null;
    if (!mayBeTransactional(family, key)) return this.#live(stored);
    return isTransactional(reader, family, key).then((isHidden) => (isHidden ? null : this.#live(stored)));
  }
  #live(stored: Uint8Array): RawValue | null {
    return this.#enableTtl ? readExpiry(stored, this.#clock.nowMs()) : { value: stored, endsAt: 0 };
  }
  #stored(value: Uint8Array, ttl: number): Uint8Array {
    return this.#enableTtl ? withExpiry(value, ttl, this.#clock.nowMs()) : value;
  }
  #refusal(key: Uint8Array, value: Uint8Array, ttl: number): string | null {
    if (ttl !== 0 && !this.#enableTtl) return ttlOff;
    if (key.length > keyBytesMax) return `the key has ${key.length} bytes, over the limit of ${keyBytesMax}`;
    if (value.length > valueBytesMax) return `the value has ${value.length} bytes, over the limit of ${valueBytesMax}`;
    return null;
  }

  async #alone<T>(context: CommandContext, family: RawFamily, key: Uint8Array, run: () => Promise<T>): Promise<T> {
    const name = family + keyText(key);
    const ready = this.#latches.acquire(name, true);
    if (ready !== null) await ready;
    try {
      checkWanted(context, this.#nowMs);
      return await run();
    } finally {
      this.#latches.release(name, true);
    }
  }

  async #termNow(context: RegionContext): Promise<number> {
    using snapshot = await this.#kv.snapshot(context);
    return snapshot.term;
  }

  /** Refuses a put to a key of transactions, and leaves out a deletion of one, since no raw key of that name exists. */
  async #allowed(context: RegionContext, writes: readonly KeyWrite[]): Promise<KeyWrite[] | { readonly error: string }> {
    using snapshot = await this.#kv.snapshot(context);
    const allowed: KeyWrite[] = [];
    for (const write of writes) {
      const { kind, family, key } = write;
      checkInRegion(key, snapshot.region);
      if (kind === "put" && (await isReserved(snapshot.reader, family, key))) return { error: reserved(key) };
      if (kind === "put" || !(await isTransactional(snapshot.reader, family, key))) allowed.push(write);
    }
    return allowed;
  }

  async #write(context: CommandContext, writes: readonly KeyWrite[], alone: boolean): Promise<{ readonly error?: string }> {
    if (writes.length === 0) return {};
    if (this.#writes >= this.#writesMax)
      throw new RegionError({ kind: "serverIsBusy", reason: "too many raw writes are in progress", backoffMs: 0 }, "busy");
    const names = writes.map((write) => write.family + keyText(write.key));
    // Always acquired in the same order, to avoid deadlock.
    const unique = names.length === 1 ? names : [...new Set(names)].sort();
    this.#writes++;
    let held = 0;
    try {
      // Captured before any wait: in a later term, the client may have written newer values through another store.
      const term = this.#leads.termOf(context.regionId) ?? (await this.#termNow(context));
      for (const name of unique) {
        const ready = this.#latches.acquire(name, alone);
        if (ready !== null) await ready;
        held++;
      }
      const allowed = writes.some(({ family, key }) => mayBeTransactional(family, key)) ? await this.#allowed(context, writes) : writes;
      if ("error" in allowed) return allowed;
      checkWanted(context, this.#nowMs);
      try {
        if (allowed.length > 0) await this.#kv.write(context, term, allowed);
        return {};
      } catch (error) {
        // Only the client may retry: it may have given up and written something newer.
        if (error instanceof RegionError && error.reason.kind === "staleCommand") this.#leads.ended(context.regionId, term);
        throw error;
      }
    } finally {
      this.#writes--;
      for (let at = 0; at < held; at++) this.#latches.release(unique[at] as string, alone);
    }
  }
}

/** Outside of `default`, transactions read whatever lies where their records can be, so those keys are reserved in advance. */
async function isReserved(reader: EngineReader, family: RawFamily, key: Uint8Array): Promise<boolean> {
  return family === "default" ? isTransactional(reader, family, key) : mayBeTransactional(family, key);
}
const reserved = (key: Uint8Array): string => storeErrors.reservedKey([key.toHex()]).message;

function familyOf(cf: string): RawFamily | null {
  if (cf === "" || cf === "default") return "default";
  return cf === "write" || cf === "lock" ? cf : null;
}
const unknownFamily = (cf: string): string => `cf ${cf} is unknown; expected default, write or lock`;
/** The memory overhead of a pair waiting to be sent. */
const pairBytes = 64;
const tooMuch = `the answer would be over ${answerBytesMax} bytes: ask for fewer keys at once`;
const failedPair = (text: string): KvPair => ({ error: { abort: text } });

function bytesOf(kvs: readonly KvPair[]): number {
  let bytes = 0;
  for (const { key, value } of kvs) bytes += pairBytes + (key?.length ?? 0) + (value?.length ?? 0);
  return bytes;
}
