/** Scans of a snapshot: they walk the versions and the locks of a range side by side. */
import { compareBytes, copyBytes } from "@skein/base";
import { decodeKey } from "@skein/kvproto/keys";
import type { EngineReader, KeyRange, Pair } from "../engine/engine.ts";
import { isFenced, type KeyError, type LockInfo, lockInfoOf, type Version } from "./core/key-state.ts";
import { behind, isEncodedKey, isSameKey, isVersionKey, keyOfVersion, timestampOf, versionKey } from "./core/keys.ts";
import { blockedBy, lockForReader, newerError, type ReadOptions } from "./core/read.ts";
import { decodeLock, decodeWrite, type Lock } from "./core/records.ts";
import { type KvPair, newestTs, valueOf } from "./reader.ts";

export interface ScanRequest extends ReadOptions {
  /** Encoded, and within the region. The lower bound is inclusive and the upper exclusive, in either direction. */
  readonly range: KeyRange;
  readonly limit: number;
  readonly keysOnly: boolean;
  readonly reverse: boolean;
  readonly signal?: AbortSignal;
}

/**
 * Pairs in scan order; a key blocked by a lock yields a pair with an error. Returns null if the result exceeds `bytesMax`, and an error if
 * the scan met a newer version when that is not allowed.
 */
export async function scan(
  reader: EngineReader,
  request: ScanRequest & { readonly bytesMax: number },
): Promise<KvPair[] | { readonly error: KeyError } | null> {
  const pairs: KvPair[] = [];
  let bytes = 0;
  const take = (pair: KvPair) => {
    pairs.push(pair);
    bytes += pairBytes + (pair.key?.length ?? 0) + (pair.value?.length ?? 0) + bytesOfLock(pair.error?.locked ?? null);
  };
  if (request.limit === 0) return pairs;
  const locks = request.ignoreLocks ? null : new LockCursor(reader, request);
  const writes = new WriteCursor(reader, request);
  try {
    let lock = locks === null ? null : await locks.next();
    let write = await writes.next();
    while ((lock !== null || write !== null) && pairs.length < request.limit) {
      request.signal?.throwIfAborted();
      const order = lock === null ? 1 : write === null ? -1 : compareBytes(lock.key, write.key) * (request.reverse ? -1 : 1);
      const found: KvPair | null = order <= 0 ? pairOfLock(reader, lock as HeldLock, request) : null;
      const isHidden = order <= 0 && (lock as HeldLock).verdict !== "passes";
      if (found?.error?.conflict) return { error: found.error };
      if (found !== null) take(found);
      if (order >= 0 && !isHidden) {
        const visible = write as HeldWrite;
        if (visible.commitTs > request.ts) {
          const newer = { startTs: visible.write.startTs, commitTs: visible.commitTs };
          return { error: newerError(userKeyOf(visible.key), request.ts, newer) };
        }
        if (visible.write.kind === "put")
          take({
            key: userKeyOf(visible.key),
            value: request.keysOnly ? new Uint8Array(0) : valueOf(reader, visible.key, visible.write),
          });
      }
      if (bytes > request.bytesMax) return null;
      if (order <= 0 && locks !== null) lock = await locks.next();
      if (order >= 0) write = writes.nextIfReady() ?? (await writes.next());
    }
  } finally {
    await locks?.close();
    await writes.close();
  }
  return pairs;
}

/** The memory overhead of a pair waiting to be sent. */
const pairBytes = 64;

/** The approximate size of a lock in a response. */
export function bytesOfLock(lock: LockInfo | null): number {
  if (lock === null) return 0;
  let bytes = pairBytes + (lock.key?.length ?? 0) + (lock.primary_lock?.length ?? 0);
  for (const secondary of lock.secondaries ?? []) bytes += 8 + secondary.length;
  return bytes;
}

function pairOfLock(reader: EngineReader, { key, lock, verdict }: HeldLock, request: ScanRequest): KvPair | null {
  const userKey = userKeyOf(key);
  if (verdict === "blocks") return { key: userKey, error: blockedBy(lock, userKey, request) };
  if (verdict === "reads" && lock.kind === "put")
    return { key: userKey, value: request.keysOnly ? new Uint8Array(0) : valueOf(reader, key, lock) };
  return null;
}

interface HeldLock {
  readonly key: Uint8Array;
  readonly lock: Lock;
  readonly verdict: "blocks" | "passes" | "reads";
}
interface HeldWrite extends Version {
  readonly key: Uint8Array;
}

/** The records of transactions, one by one out of blocks. Raw keys between them are skipped. */
class PairCursor {
  readonly #blocks: AsyncIterator<readonly Pair[]>;
  readonly #isRecord: (key: Uint8Array) => boolean;
  #block: readonly Pair[] = [];
  #at = 0;

  constructor(blocks: AsyncIterable<readonly Pair[]>, isRecord: (key: Uint8Array) => boolean) {
    this.#isRecord = isRecord;
    this.#blocks = blocks[Symbol.asyncIterator]();
  }
  /** Undefined when the next block has to be fetched. */
  ready(): Pair | undefined {
    return this.#block[this.#at++];
  }
  peek(distance: number): Pair | undefined {
    return this.#block[this.#at + distance];
  }
  skip(count: number): void {
    this.#at += count;
  }
  async fetch(): Promise<boolean> {
    const next = await this.#blocks.next();
    if (next.done === true) return false;
    this.#block = next.value.filter(({ key }) => this.#isRecord(key));
    this.#at = 0;
    return true;
  }
  async close(): Promise<void> {
    await this.#blocks.return?.();
  }
}

class LockCursor {
  readonly #pairs: PairCursor;
  readonly #options: ReadOptions;
  constructor(reader: EngineReader, request: ScanRequest) {
    this.#pairs = new PairCursor(reader.scan("lock", request.range, { reverse: request.reverse }), isEncodedKey);
    this.#options = request;
  }
  async next(): Promise<HeldLock | null> {
    for (;;) {
      const pair = this.#pairs.ready();
      if (pair === undefined) {
        if (await this.#pairs.fetch()) continue;
        return null;
      }
      const lock = decodeLock(pair.value);
      const verdict = lockForReader(lock, userKeyOf(pair.key), this.#options);
      if (verdict !== "passes") return { key: pair.key, lock, verdict };
    }
  }
  close(): Promise<void> {
    return this.#pairs.close();
  }
}

/** If a key has more older versions than this, the scan seeks past them. */
const versionsMax = 64;

/** For each key the put or delete that is visible. */
class WriteCursor {
  readonly #reader: EngineReader;
  readonly #request: ScanRequest;
  #pairs: PairCursor;
  /** Belongs to the next key; read while finishing the previous one. */
  #ahead: Pair | null = null;

  constructor(reader: EngineReader, request: ScanRequest) {
    this.#reader = reader;
    this.#request = request;
    this.#pairs = this.#open(request.range);
  }

  #open(range: KeyRange): PairCursor {
    return new PairCursor(this.#reader.scan("write", range, { reverse: this.#request.reverse }), isVersionKey);
  }
  async #pair(): Promise<Pair | null> {
    if (this.#ahead !== null) {
      const pair = this.#ahead;
      this.#ahead = null;
      return pair;
    }
    for (;;) {
      const pair = this.#pairs.ready();
      if (pair !== undefined) return pair;
      if (!(await this.#pairs.fetch())) return null;
    }
  }

  /** The common case without waiting: all versions of the next key are fetched, and one of them is visible. */
  nextIfReady(): HeldWrite | null {
    const pair = this.#ahead;
    if (pair === null) return null;
    let found = this.#better(null, pair);
    let count = 0;
    for (; ; count++) {
      const following = this.#pairs.peek(count);
      if (following === undefined) return null;
      if (!isSameKey(pair.key, following.key)) break;
      found = this.#better(found, following);
    }
    if (found === null) return null;
    this.#pairs.skip(count);
    this.#ahead = this.#pairs.ready() ?? null;
    return { key: keyOfVersion(pair.key), commitTs: found.commitTs, write: found.write };
  }

  async next(): Promise<HeldWrite | null> {
    for (;;) {
      const first = await this.#pair();
      if (first === null) return null;
      const key = keyOfVersion(first.key);
      const found = await this.#visible(key, first);
      if (found !== null) return { key, commitTs: found.commitTs, write: found.write };
    }
  }

  /** Walks over all versions of a key: newest first going forward, oldest first going backward. */
  async #visible(key: Uint8Array, first: Pair): Promise<Version | null> {
    const { reverse } = this.#request;
    let found: Version | null = null;
    let count = 0;
    for (let pair: Pair | null = first; pair !== null; pair = await this.#pair()) {
      if (!isSameKey(pair.key, first.key)) {
        this.#ahead = pair;
        break;
      }
      found = this.#better(found, pair);
      if (++count >= versionsMax) {
        // Going backward the rest is newer, so the answer is found from the other end.
        if (reverse || found === null) found = await this.#newest(key);
        await this.#jump(key);
        break;
      }
    }
    return found;
  }

  /** The visible version of a key, after the walk has passed one more. */
  #better(found: Version | null, pair: Pair): Version | null {
    if (found !== null && !this.#request.reverse) return found;
    const change = this.#change(pair);
    return change !== null && change.commitTs <= newestTs(this.#request) ? change : found;
  }

  async #newest(key: Uint8Array): Promise<Version | null> {
    for await (const block of this.#reader.scan("write", { start: versionKey(key, newestTs(this.#request)), end: behind(key) }))
      for (const pair of block) {
        const found = this.#change(pair);
        if (found !== null) return found;
      }
    return null;
  }

  /** Null if the record is neither a put nor a delete. */
  #change({ key, value }: Pair): Version | null {
    const write = decodeWrite(value);
    if (write.kind !== "put" && write.kind !== "delete") return null;
    return { commitTs: timestampOf(key), write: isFenced(write, this.#request.ts) ? { ...write, kind: "delete" } : write };
  }

  async #jump(key: Uint8Array): Promise<void> {
    const { range, reverse } = this.#request;
    await this.#pairs.close();
    this.#pairs = this.#open(reverse ? { start: range.start, end: key } : { start: behind(key), end: range.end });
  }

  close(): Promise<void> {
    return this.#pairs.close();
  }
}

export interface FoundLock {
  readonly key: Uint8Array;
  readonly userKey: Uint8Array;
  readonly lock: Lock;
}

/** Locks with `startTs` up to `maxVersion`, in key order. */
export async function scanLocks(
  reader: EngineReader,
  range: KeyRange,
  options: {
    readonly limit: number;
    /** Stops once the results reach this size. */
    readonly bytesMax: number;
    readonly matches: (lock: Lock) => boolean;
    readonly signal?: AbortSignal;
  },
): Promise<{ readonly found: readonly FoundLock[]; readonly bytes: number }> {
  const found: FoundLock[] = [];
  let bytes = 0;
  for await (const block of reader.scan("lock", range)) {
    options.signal?.throwIfAborted();
    for (const pair of block) {
      const userKey = decodeKey(pair.key);
      if (userKey === null) continue; // a raw value, not a lock
      const lock = decodeLock(pair.value);
      if (!options.matches(lock)) continue;
      found.push({ key: copyBytes(pair.key), userKey, lock });
      bytes += pair.key.length + bytesOfLock(lockInfoOf(userKey, lock));
      if (found.length === options.limit || bytes >= options.bytesMax) return { found, bytes };
    }
  }
  return { found, bytes };
}

function userKeyOf(key: Uint8Array): Uint8Array {
  return decodeKey(key) ?? key;
}
