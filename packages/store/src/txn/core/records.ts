/**
 * The records of the families `lock` and `write`, byte for byte as TiKV's tools read them.
 *
 *   lock   type  compact(primary)  varint start_ts  varint ttl  then, each with its letter and only when it says something:
 *          v short value (u8 length)   f for_update_ts   t txn_size   c min_commit_ts   a secondaries (varint count, compact each)
 *          r rolled back start_ts's (varint count, u64 each)   l last change (u64 ts, varint versions)   s source (varint)
 *          F locked with conflict   g generation (u64)
 *   write  type  varint start_ts  v short value   R overlapped rollback   F gc fence (u64)   l last change   S source
 *
 * varint: 7 bits a byte, least first. compact: zigzag varint of the length, then the bytes. u64: big endian.
 */
import { ShortInputError } from "@skein/base";
import { storeErrors } from "../../errors.ts";

export type LockKind = "put" | "delete" | "lock" | "pessimistic";

export interface LastChange {
  readonly ts: bigint;
  readonly versions: bigint;
}

export interface Lock {
  readonly kind: LockKind;
  readonly primary: Uint8Array;
  readonly startTs: bigint;
  readonly ttlMs: number;
  /** At most 255 bytes; longer values are in `default`. */
  readonly shortValue: Uint8Array | null;
  /** Not 0 in pessimistic transactions. */
  readonly forUpdateTs: bigint;
  readonly txnSize: number;
  readonly minCommitTs: bigint;
  /** Null unless it is the lock of an async commit; empty in those that are not its primary. */
  readonly secondaries: readonly Uint8Array[] | null;
  /** Start timestamps of other transactions that were rolled back while this lock was in their way. */
  readonly rollbackTs: readonly bigint[];
  readonly lastChange: LastChange | null;
  readonly source: bigint;
  readonly lockedWithConflict: boolean;
  readonly generation: bigint;
}

export type WriteKind = "put" | "delete" | "lock" | "rollback";

export interface Write {
  readonly kind: WriteKind;
  readonly startTs: bigint;
  readonly shortValue: Uint8Array | null;
  /** A protected rollback of the transaction that began at this record's commit timestamp. */
  readonly overlappedRollback: boolean;
  /** Read as absent at and after this timestamp; 0 only marks the record as rewritten. */
  readonly gcFence: bigint | null;
  readonly lastChange: LastChange | null;
  readonly source: bigint;
}

export const shortValueBytesMax = 255;

const lockLetters: Readonly<Record<LockKind, number>> = { put: 0x50, delete: 0x44, lock: 0x4c, pessimistic: 0x53 };
const writeLetters: Readonly<Record<WriteKind, number>> = { put: 0x50, delete: 0x44, lock: 0x4c, rollback: 0x52 };
const lockKinds = new Map(Object.entries(lockLetters).map(([kind, letter]) => [letter, kind as LockKind]));
const writeKinds = new Map(Object.entries(writeLetters).map(([kind, letter]) => [letter, kind as WriteKind]));
const protectedMark = 0x70; // "p"

/** Letters of the optional parts. */
const v = 0x76;
const f = 0x66;
const t = 0x74;
const c = 0x63;
const a = 0x61;
const r = 0x72;
const l = 0x6c;
const s = 0x73;
const g = 0x67;
const F = 0x46;
const R = 0x52;
const S = 0x53;

/** Records are cut from slabs, as memory of their own would cost more than encoding them. */
const slabBytes = 32 * 1024;
/** Splits and joins 64-bit numbers: arithmetic on bigints allocates at every step. */
const halves = new DataView(new ArrayBuffer(8));

/** The encoding shared by locks and writes. */
class RecordWriter {
  #bytes = new Uint8Array(slabBytes);
  #view = new DataView(this.#bytes.buffer);
  #start = 0;
  #length = 0;

  #room(count: number): void {
    if (this.#length + count <= this.#bytes.length) return;
    const begun = this.#bytes.subarray(this.#start, this.#length);
    this.#bytes = new Uint8Array(Math.max(slabBytes, 2 * begun.length + count));
    this.#bytes.set(begun);
    this.#view = new DataView(this.#bytes.buffer);
    this.#start = 0;
    this.#length = begun.length;
  }
  u8(value: number): void {
    this.#room(1);
    this.#bytes[this.#length++] = value;
  }
  u64(value: bigint): void {
    this.#room(8);
    this.#view.setBigUint64(this.#length, value);
    this.#length += 8;
  }
  varint(value: bigint): void {
    this.#room(10);
    halves.setBigUint64(0, value);
    let high = halves.getUint32(0);
    let low = halves.getUint32(4);
    while (high > 0 || low >= 0x80) {
      this.#bytes[this.#length++] = (low & 0x7f) | 0x80;
      low = ((low >>> 7) | (high << 25)) >>> 0;
      high >>>= 7;
    }
    this.#bytes[this.#length++] = low;
  }
  raw(data: Uint8Array): void {
    this.#room(data.length);
    this.#bytes.set(data, this.#length);
    this.#length += data.length;
  }
  compact(data: Uint8Array): void {
    this.varint(BigInt(data.length) * 2n);
    this.raw(data);
  }
  shortValue(value: Uint8Array): void {
    this.u8(v);
    this.u8(value.length);
    this.raw(value);
  }
  tagged(tag: number, value: bigint): void {
    this.u8(tag);
    this.u64(value);
  }
  lastChange({ ts, versions }: LastChange): void {
    this.tagged(l, ts);
    this.varint(versions);
  }
  /** Returns the record and resets the writer. */
  take(): Uint8Array {
    const record = this.#bytes.subarray(this.#start, this.#length);
    this.#start = this.#length;
    return record;
  }
}

/** One writer is shared, since each record is finished before the next begins. */
const out = new RecordWriter();

export function encodeLock(lock: Lock): Uint8Array {
  out.u8(lockLetters[lock.kind]);
  out.compact(lock.primary);
  out.varint(lock.startTs);
  out.varint(BigInt(lock.ttlMs));
  if (lock.shortValue !== null) out.shortValue(lock.shortValue);
  if (lock.forUpdateTs !== 0n) out.tagged(f, lock.forUpdateTs);
  if (lock.txnSize > 0) out.tagged(t, BigInt(lock.txnSize));
  if (lock.minCommitTs !== 0n) out.tagged(c, lock.minCommitTs);
  if (lock.secondaries !== null) {
    out.u8(a);
    out.varint(BigInt(lock.secondaries.length));
    for (const key of lock.secondaries) out.compact(key);
  }
  if (lock.rollbackTs.length > 0) {
    out.u8(r);
    out.varint(BigInt(lock.rollbackTs.length));
    for (const ts of lock.rollbackTs) out.u64(ts);
  }
  if (lock.lastChange !== null) out.lastChange(lock.lastChange);
  if (lock.source !== 0n) {
    out.u8(s);
    out.varint(lock.source);
  }
  if (lock.lockedWithConflict) out.u8(F);
  if (lock.generation !== 0n) out.tagged(g, lock.generation);
  return out.take();
}

export function encodeWrite(write: Write): Uint8Array {
  out.u8(writeLetters[write.kind]);
  out.varint(write.startTs);
  if (write.shortValue !== null) out.shortValue(write.shortValue);
  if (write.overlappedRollback) out.u8(R);
  if (write.gcFence !== null) out.tagged(F, write.gcFence);
  if (write.lastChange !== null) out.lastChange(write.lastChange);
  if (write.source !== 0n) {
    out.u8(S);
    out.varint(write.source);
  }
  return out.take();
}

/** Not a `ByteReader`, whose DataView would cost more than reading the record. */
class RecordReader {
  readonly #record: Uint8Array;
  #offset = 0;

  constructor(record: Uint8Array) {
    this.#record = record;
  }
  get left(): number {
    return this.#record.length - this.#offset;
  }
  u8(): number {
    if (this.left < 1) throw new ShortInputError(1, 0);
    return this.#record[this.#offset++] as number;
  }
  u64Be(): bigint {
    for (let i = 0; i < 8; i++) halves.setUint8(i, this.u8());
    return halves.getBigUint64(0);
  }
  uvarint(): bigint {
    this.#readHalves();
    return halves.getBigUint64(0);
  }
  /** Up to 2^53 − 1. */
  count(): number {
    this.#readHalves();
    return Math.min(halves.getUint32(0) * 2 ** 32 + halves.getUint32(4), Number.MAX_SAFE_INTEGER);
  }
  #readHalves(): void {
    let high = 0;
    let low = 0;
    for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      if (shift >= 70) throw new RangeError("a number has more than 10 bytes");
      byte = this.u8();
      const bits = byte & 0x7f;
      if (shift < 32) low |= bits << shift;
      if (shift >= 28) high |= shift < 32 ? bits >>> (32 - shift) : bits << (shift - 32);
    }
    halves.setInt32(0, high);
    halves.setInt32(4, low);
  }
  data(length: number): Uint8Array {
    if (length > this.left) throw new ShortInputError(length, this.left);
    this.#offset += length;
    return this.#record.subarray(this.#offset - length, this.#offset);
  }
  compact(): Uint8Array {
    const zigzag = this.count();
    if (zigzag % 2 !== 0) throw new RangeError("a length is negative");
    return this.data(zigzag / 2);
  }
  lastChange(): LastChange {
    const ts = this.u64Be();
    return { ts, versions: this.uvarint() };
  }
}

/** Keys and values are views of the record. Throws `storeErrors.damagedRecord`. */
export function decodeLock(record: Uint8Array): Lock {
  return read("lock", record, (reader) => {
    const kind = lockKinds.get(reader.u8());
    if (kind === undefined) throw new RangeError("its type is not known");
    const primary = reader.compact();
    const startTs = reader.uvarint();
    const ttlMs = reader.left === 0 ? 0 : reader.count();
    const lock = {
      kind,
      primary,
      startTs,
      ttlMs,
      shortValue: null as Uint8Array | null,
      forUpdateTs: 0n,
      txnSize: 0,
      minCommitTs: 0n,
      secondaries: null as Uint8Array[] | null,
      rollbackTs: [] as bigint[],
      lastChange: null as LastChange | null,
      source: 0n,
      lockedWithConflict: false,
      generation: 0n,
    };
    while (reader.left > 0) {
      const tag = reader.u8();
      if (tag === v) lock.shortValue = reader.data(reader.u8());
      else if (tag === f) lock.forUpdateTs = reader.u64Be();
      else if (tag === t) lock.txnSize = Number(reader.u64Be());
      else if (tag === c) lock.minCommitTs = reader.u64Be();
      else if (tag === a) {
        lock.secondaries = [];
        for (let left = reader.count(); left > 0; left--) lock.secondaries.push(reader.compact());
      } else if (tag === r) for (let left = reader.count(); left > 0; left--) lock.rollbackTs.push(reader.u64Be());
      else if (tag === l) lock.lastChange = reader.lastChange();
      else if (tag === s) lock.source = reader.uvarint();
      else if (tag === F) lock.lockedWithConflict = true;
      else if (tag === g) lock.generation = reader.u64Be();
      else throw new RangeError(`the part 0x${tag.toString(16)} is not known`);
    }
    return lock;
  });
}

export function decodeWrite(record: Uint8Array): Write {
  return read("write", record, (reader) => {
    const kind = writeKinds.get(reader.u8());
    if (kind === undefined) throw new RangeError("its type is not known");
    const write = {
      kind,
      startTs: reader.uvarint(),
      shortValue: null as Uint8Array | null,
      overlappedRollback: false,
      gcFence: null as bigint | null,
      lastChange: null as LastChange | null,
      source: 0n,
    };
    while (reader.left > 0) {
      const tag = reader.u8();
      if (tag === v) write.shortValue = reader.data(reader.u8());
      else if (tag === R) write.overlappedRollback = true;
      else if (tag === F) write.gcFence = reader.u64Be();
      else if (tag === l) write.lastChange = reader.lastChange();
      else if (tag === S) write.source = reader.uvarint();
      else break; // fields added by later versions follow the known ones
    }
    return write;
  });
}

function read<T>(family: string, record: Uint8Array, run: (reader: RecordReader) => T): T {
  try {
    return run(new RecordReader(record));
  } catch (error) {
    throw storeErrors.damagedRecord([family, error instanceof Error ? error.message : String(error)]);
  }
}

export function rollbackRecord(startTs: bigint, isProtected: boolean): Write {
  return {
    kind: "rollback",
    startTs,
    shortValue: isProtected ? Uint8Array.of(protectedMark) : null,
    overlappedRollback: false,
    gcFence: null,
    lastChange: null,
    source: 0n,
  };
}

/** Later rollbacks never remove a protected one, because it records the decision on the transaction's primary. */
export function isProtected(write: Write): boolean {
  return write.kind === "rollback" && write.shortValue?.length === 1 && write.shortValue[0] === protectedMark;
}

/** Whether the record's value is in the family `default`, under the key's version at `startTs`. */
export function hasLongValue({ kind, shortValue }: Lock | Write): boolean {
  return kind === "put" && shortValue === null;
}
