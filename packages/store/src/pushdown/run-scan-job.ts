/** Runs a scan program over the versions that are visible at a timestamp. The work per row is synchronous and copies as little as it can. */
import { causeText, compareBytes, copyBytes, keyText } from "@skein/base";
import { decodeScanTask, encodeScanOutput, handleColumnId, type RunningScan, type ScanTask, startScan } from "@skein/expression";
import { decodeKey, encodedLength, encodeKey } from "@skein/kvproto/keys";
import { type PackedPairs, pairAt, pairCount } from "../engine/cached/page.ts";
import type { EngineReader, KeyRange, Pair } from "../engine/engine.ts";
import { isFenced } from "../txn/core/key-state.ts";
import { isEncodedKey, keyOfVersion, versionKey } from "../txn/core/keys.ts";
import { lockForReader } from "../txn/core/read.ts";
import { decodeLock, decodeWrite } from "../txn/core/records.ts";
import { valueOf } from "../txn/reader.ts";
import type { ScanJob, ScanOutcome } from "./scan-job.ts";
import { VersionBlocks } from "./version-blocks.ts";

/** A job ends after so much input or output, so that jobs take turns and the client can cancel. */
const readBytesMax = 16 * 1024 * 1024;
const keptBytesMax = 1024 * 1024;
const outputBytesMax = 32 * 1024 * 1024;
const timestampBytes = 8;
const putKind = "P".charCodeAt(0);
const shortValueTag = "v".charCodeAt(0);

/** Never rejects. An error or a warning declines the job, and the SQL server reports it when it meets the same row. */
export async function runScanJob(reader: EngineReader, job: ScanJob): Promise<ScanOutcome> {
  try {
    const task = decodeScanTask(job.task);
    const share = task.reverse ? null : rangeOfPages(job);
    const part = (await rangeBeforeLock(reader, { ...job, range: share ?? job.range }, task.reverse)) ?? share;
    const range = part ?? job.range;
    const blocks = new VersionBlocks(reader, job.cached?.pages ?? []);
    const walk = new VersionWalk(reader, task, job.read.ts);
    const unread = await walk.run(task.reverse ? blocks.backward(range) : blocks.forward(range));
    const done = unread === null ? part : rangeBefore(range, unread, task.reverse);
    if (done !== null && walk.readBytes === 0) return { declined: "the next key is locked" };
    const output = encodeScanOutput(walk.scan.finish());
    return output.length > outputBytesMax ? { declined: "the output is too large" } : { output, done, loaded: blocks.loaded };
  } catch (error) {
    return { declined: `the scan task failed: ${causeText(error)}` };
  }
}

/** If the cache has more pages than the job was given, the job ends with them, and the next one gets the rest. */
function rangeOfPages({ range, cached }: ScanJob): KeyRange | null {
  const page = cached?.hasMore === true ? cached.pages.findLast((each) => pairCount(each) > 0) : undefined;
  if (page === undefined) return null;
  const key = keyOfVersion(pairAt(page, pairCount(page) - 1).key);
  return isEncodedKey(key) && compareBytes(key, range.start) > 0 ? rangeBefore(range, key, false) : null;
}

/** A raw key in the family of locks blocks nobody. */
export function isBlockingLock({ key, value }: Pair, read: ScanJob["read"]): boolean {
  const userKey = decodeKey(key);
  return userKey !== null && lockForReader(decodeLock(value), userKey, read) !== "passes";
}

/** Null if no lock is in the way. */
async function rangeBeforeLock(reader: EngineReader, { range, read, isUnlocked }: ScanJob, reverse: boolean): Promise<KeyRange | null> {
  if (isUnlocked === true) return null;
  for await (const block of reader.scan("lock", range, { reverse })) {
    const blocking = block.find((pair) => isBlockingLock(pair, read));
    if (blocking !== undefined) return rangeBefore(range, blocking.key, reverse);
  }
  return null;
}

/** The part of a range that a scan covers before it reaches `key`. */
function rangeBefore({ start, end }: KeyRange, key: Uint8Array, reverse: boolean): KeyRange {
  if (!reverse) return { start, end: copyBytes(key) };
  return { start: encodeKey(Buffer.concat([decodeKey(key) ?? key, Uint8Array.of(0)])), end };
}

class VersionWalk {
  readonly scan: RunningScan;
  readBytes = 0;
  readonly #reader: EngineReader;
  readonly #task: ScanTask;
  readonly #ts: bigint;
  /** The timestamp as version keys end with it: inverted, so newer ones sort lower. */
  readonly #tsBytes: Uint8Array;
  readonly #needsKeys: boolean;
  #keptBytes = 0;
  #rowCount = 0;
  /** Where the current key's first version is. */
  #keyBlock = new Uint8Array(0);
  #keyStart = 0;
  #keyLength = -1;
  /** The current key's visible value so far: null if it is deleted, undefined if none was found. */
  #value: string | null | undefined;

  constructor(reader: EngineReader, task: ScanTask, ts: bigint) {
    this.#reader = reader;
    this.#task = task;
    this.#ts = ts;
    this.#tsBytes = versionKey(new Uint8Array(0), ts);
    this.#needsKeys = task.program.columns.some(({ id }) => id === handleColumnId);
    this.scan = startScan(task.program, {
      ...task.inputs,
      warn: (warning) => {
        throw warning;
      },
    });
  }

  /** Returns the first unread key if a limit ended the walk, otherwise null. */
  async run(blocks: AsyncIterable<PackedPairs>): Promise<Uint8Array | null> {
    for await (const block of blocks) {
      const unread = this.#visit(block);
      if (unread !== null) return unread;
    }
    this.#finishKey();
    return null;
  }

  /** A key's versions come newest first, or oldest first in reverse. Values are slices of one string, which saves a native call each. */
  #visit(block: PackedPairs): Uint8Array | null {
    const { bytes, offsets } = block;
    const text = keyText(bytes);
    for (let index = 0; index < pairCount(block); index++) {
      const keyAt = offsets[2 * index] as number;
      const recordAt = offsets[2 * index + 1] as number;
      const end = offsets[2 * index + 2] as number;
      const keyLength = recordAt - timestampBytes - keyAt;
      if (!this.#isCurrentKey(bytes, keyAt, keyLength)) {
        // Other keys are raw.
        if (keyLength <= 0 || encodedLength(bytes, keyAt, recordAt) !== keyLength) continue;
        this.#finishKey();
        if (this.#isFull()) return bytes.subarray(keyAt, keyAt + keyLength);
        this.#keyBlock = bytes;
        this.#keyStart = keyAt;
        this.#keyLength = keyLength;
      }
      this.readBytes += end - keyAt;
      if ((this.#value !== undefined && !this.#task.reverse) || isNewer(bytes, keyAt + keyLength, this.#tsBytes)) continue;
      const valueAt = plainValueStart(bytes, recordAt, end);
      if (valueAt === null) this.#decode(block, index);
      else this.#value = text.slice(valueAt, end);
    }
    return null;
  }

  #isFull(): boolean {
    return this.#rowCount >= this.#task.rowsMax || this.readBytes >= readBytesMax || this.#keptBytes >= keptBytesMax;
  }

  /** Compares from the end, where neighbouring keys differ. */
  #isCurrentKey(bytes: Uint8Array, start: number, length: number): boolean {
    if (length !== this.#keyLength) return false;
    for (let at = length - 1; at >= 0; at--) if (bytes[start + at] !== this.#keyBlock[this.#keyStart + at]) return false;
    return true;
  }

  #decode(block: PackedPairs, index: number): void {
    const { key, value: record } = pairAt(block, index);
    const write = decodeWrite(record);
    if (write.kind !== "put" && write.kind !== "delete") return;
    this.#value = write.kind === "delete" || isFenced(write, this.#ts) ? null : keyText(valueOf(this.#reader, keyOfVersion(key), write));
    this.readBytes += this.#value?.length ?? 0;
  }

  #finishKey(): void {
    const value = this.#value;
    this.#value = undefined;
    if (typeof value !== "string") return;
    const rowCount = this.scan.add(this.#needsKeys ? this.#userKey() : "", value);
    if (rowCount > this.#rowCount) this.#keptBytes += this.#keyLength + value.length;
    this.#rowCount = rowCount;
  }

  #userKey(): string {
    const key = this.#keyBlock.subarray(this.#keyStart, this.#keyStart + this.#keyLength);
    return keyText(decodeKey(key) ?? key);
  }
}

function isNewer(bytes: Uint8Array, start: number, tsBytes: Uint8Array): boolean {
  for (let at = 0; at < timestampBytes; at++) {
    const difference = (bytes[start + at] as number) - (tsBytes[at] as number);
    if (difference !== 0) return difference < 0;
  }
  return false;
}

/** Where the value begins in the usual write record: a put, its start timestamp, a short value and nothing else. Null for other records. */
function plainValueStart(bytes: Uint8Array, recordAt: number, end: number): number | null {
  if (bytes[recordAt] !== putKind) return null;
  let tagAt = recordAt + 2;
  while ((bytes[tagAt - 1] ?? 0) >= 0x80) tagAt++;
  const start = tagAt + 2;
  return bytes[tagAt] === shortValueTag && bytes[tagAt + 1] === end - start ? start : null;
}
