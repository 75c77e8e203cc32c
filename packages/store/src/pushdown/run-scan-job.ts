/** Runs a scan program over the versions that are visible at a timestamp. The work per row is synchronous and copies as little as it can. */
import { causeText, copyBytes, keyText } from "@skein/base";
import { decodeScanTask, encodeScanOutput, handleColumnId, type RunningScan, type ScanTask, startScan } from "@skein/expression";
import type { EngineReader, KeyRange, Pair } from "../engine/engine.ts";
import { isFenced } from "../txn/core/key-state.ts";
import { decodeKey, encodeKey, keyOfVersion, versionKey } from "../txn/core/keys.ts";
import { lockForReader } from "../txn/core/read.ts";
import { decodeLock, decodeWrite } from "../txn/core/records.ts";
import { valueOf } from "../txn/reader.ts";
import type { ScanJob, ScanOutcome } from "./scan-job.ts";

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
    const unlocked = await rangeBeforeLock(reader, job, task.reverse);
    const walk = new VersionWalk(reader, task, job.read.ts);
    const done = (await walk.run(unlocked ?? job.range)) ?? unlocked;
    if (done !== null && walk.readBytes === 0) return { declined: "the next key is locked" };
    const output = encodeScanOutput(walk.scan.finish());
    return output.length > outputBytesMax ? { declined: "the output is too large" } : { output, done };
  } catch (error) {
    return { declined: `the scan task failed: ${causeText(error)}` };
  }
}

/** Null if no lock is in the way. */
async function rangeBeforeLock(reader: EngineReader, { range, read }: ScanJob, reverse: boolean): Promise<KeyRange | null> {
  for await (const block of reader.scan("lock", range, { reverse })) {
    const blocking = block.find(({ key, value }) => lockForReader(decodeLock(value), decodeKey(key) ?? key, read) !== "passes");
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
  /** A version of the current key. */
  #key: Uint8Array = new Uint8Array(0);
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

  /** Returns the part that was read if a limit ended the walk, otherwise null. */
  async run(range: KeyRange): Promise<KeyRange | null> {
    const { reverse } = this.#task;
    for await (const block of this.#reader.scan("write", range, { reverse })) {
      const unread = block.find((version) => !this.#visit(version));
      if (unread !== undefined) return rangeBefore(range, keyOfVersion(unread.key), reverse);
    }
    this.#finishKey();
    return null;
  }

  /** A key's versions come newest first, or oldest first in reverse. False: stop before this key. */
  #visit(version: Pair): boolean {
    if (!isSameKey(version.key, this.#key)) {
      this.#finishKey();
      if (this.#rowCount >= this.#task.rowsMax || this.readBytes >= readBytesMax || this.#keptBytes >= keptBytesMax) return false;
      this.#key = version.key;
    }
    this.readBytes += version.key.length + version.value.length;
    if ((this.#value === undefined || this.#task.reverse) && !isNewer(version.key, this.#tsBytes)) this.#read(version);
    return true;
  }

  #read({ key, value: record }: Pair): void {
    const start = plainValueStart(record);
    if (start !== null) {
      this.#value = keyText(record, start);
      return;
    }
    const write = decodeWrite(record);
    if (write.kind !== "put" && write.kind !== "delete") return;
    this.#value = write.kind === "delete" || isFenced(write, this.#ts) ? null : keyText(valueOf(this.#reader, keyOfVersion(key), write));
    this.readBytes += this.#value?.length ?? 0;
  }

  #finishKey(): void {
    const value = this.#value;
    this.#value = undefined;
    if (typeof value !== "string") return;
    const rowCount = this.scan.add(this.#needsKeys ? keyText(decodeKey(keyOfVersion(this.#key)) ?? this.#key) : "", value);
    if (rowCount > this.#rowCount) this.#keptBytes += this.#key.length + value.length;
    this.#rowCount = rowCount;
  }
}

/** Compares from the end, where neighbouring keys differ. */
function isSameKey(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let at = a.length - timestampBytes - 1; at >= 0; at--) if (a[at] !== b[at]) return false;
  return true;
}

function isNewer(version: Uint8Array, tsBytes: Uint8Array): boolean {
  const start = version.length - timestampBytes;
  for (let at = 0; at < timestampBytes; at++) {
    const difference = (version[start + at] as number) - (tsBytes[at] as number);
    if (difference !== 0) return difference < 0;
  }
  return false;
}

/** Where the value begins in the usual write record: a put, its start timestamp, a short value and nothing else. Null for other records. */
function plainValueStart(record: Uint8Array): number | null {
  if (record[0] !== putKind) return null;
  let tagAt = 2;
  while ((record[tagAt - 1] ?? 0) >= 0x80) tagAt++;
  const start = tagAt + 2;
  return record[tagAt] === shortValueTag && record[tagAt + 1] === record.length - start ? start : null;
}
