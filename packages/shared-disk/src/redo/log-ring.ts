/** One node's redo files: two alternating header blocks, then a ring of packages. */
import type { World } from "@skein/base";
import { DscError } from "../errors.ts";
import { pageErrors } from "../pages/errors.ts";
import { firstIntact, type LogFile } from "../pages/files.ts";
import { blockBytes, isSealed, seal } from "../pages/seal.ts";
import {
  blankSectors,
  encodePackage,
  headOf,
  logFormatMark,
  mend,
  packageBytes,
  recordsOf,
  sectorBytes,
  stateOf,
} from "./core/packages.ts";

export interface LogHeader {
  /** Positions start at 0 again when a node gets a new log, so this tells its logs apart. */
  readonly formattedMs?: number;
  /** Replay starts here. Positions grow for ever. */
  readonly checkpoint: number;
  readonly lsn: number;
  /** Each recovery draws a new one, which voids whatever lies beyond the end that it found. */
  readonly salt: number;
  /** The position at which the ring got its present shape, and began at the start of its first file. */
  readonly origin: number;
  /** The ring's share of each file. Files that have grown or been added since do not move its packages. */
  readonly shareBytes: readonly number[];
}

export interface RedoPart {
  readonly seqno: number;
  readonly formattedMs: number;
  readonly position: number;
  readonly bytes: Uint8Array;
}

export type Archive = (part: RedoPart) => Promise<void>;

/** `damage` is set if acknowledged commits may lie beyond the position. */
export interface LogEnd {
  readonly position: number;
  readonly damage: Error | undefined;
}

/** A node takes a checkpoint when its log holds this much, which bounds the time that a recovery takes. */
export const checkpointBytes = 16 * 1024 * 1024;
const ringOffset = 2 * blockBytes;
const readBytes = 1024 * 1024;
const blankAheadBytes = 1024 * 1024;

/** Neither header of a log is intact on any mirror. */
export class HeadlessLog extends DscError {}

export async function formatLog({ clock, random }: World, files: readonly LogFile[], lsn = 0): Promise<void> {
  const header = { formattedMs: clock.nowMs(), checkpoint: 0, lsn, salt: random.u32(), origin: 0, shareBytes: sharesOf(files) };
  await files[0]?.write(0, Buffer.concat([encodeHeader(0, header), encodeHeader(1, header), blankSectors(blockBytes)]));
  await files[0]?.sync();
}

export class LogRing {
  readonly seqno: number;
  header: LogHeader;
  #files: readonly LogFile[];
  #generation: number;
  /** In the first lap, sectors are intact only up to here. That is always beyond the end of the log. */
  #blankEnd: number;

  private constructor(seqno: number, files: readonly LogFile[], block: Buffer) {
    this.seqno = seqno;
    this.#files = files;
    this.#generation = block.readUInt32LE(4);
    this.header = decodeHeader(block);
    this.#blankEnd = this.header.checkpoint + blockBytes;
  }

  static async open(seqno: number, files: readonly LogFile[] = []): Promise<LogRing> {
    const [first] = files;
    if (first === undefined) throw pageErrors.missingLog(seqno);
    const read = (offset: number) => firstIntact(first, offset, blockBytes, (block) => (isSealed(block, logFormatMark) ? block : null));
    const [newest] = [await read(0), await read(blockBytes)]
      .flatMap((found) => found?.value ?? [])
      .sort((a, b) => b.readUInt32LE(4) - a.readUInt32LE(4));
    if (newest === undefined) throw new HeadlessLog(pageErrors.damagedLogHeader(first.path));
    const ring = new LogRing(seqno, files, newest);
    if (ring.header.shareBytes.some((bytes, index) => bytes > (sharesOf(files)[index] ?? 0))) throw pageErrors.missingLog(seqno);
    return ring;
  }

  get capacityBytes(): number {
    return this.header.shareBytes.reduce((sum, bytes) => sum + bytes, 0);
  }

  get fillsFiles(): boolean {
    return sharesOf(this.#files).join() === this.header.shareBytes.join();
  }

  /** Passes on the redo from the checkpoint to `end`. */
  async archive(end: number, archive: Archive | undefined): Promise<void> {
    const { checkpoint, formattedMs = 0 } = this.header;
    for (let at = checkpoint; at < end; at += readBytes)
      await archive?.({ seqno: this.seqno, formattedMs, position: at, bytes: await this.#read(at, Math.min(readBytes, end - at)) });
  }

  /** Frees the space before the new checkpoint. Both headers are written in turn, so that either may be damaged later. */
  async advance(change: Partial<LogHeader>): Promise<void> {
    const header = { ...this.header, ...change };
    for (const generation of [++this.#generation, ++this.#generation]) {
      await this.#files[0]?.write((generation % 2) * blockBytes, encodeHeader(generation, header));
      await this.#files[0]?.sync();
    }
    this.header = header;
  }

  /** Starts a first lap through all of these files, of which the first may be new. The log must be empty. */
  async reshape(files = this.#files): Promise<void> {
    this.#files = files;
    await files[0]?.write(ringOffset, blankSectors(blockBytes));
    await files[0]?.sync();
    await this.advance({ origin: this.header.checkpoint, shareBytes: sharesOf(files) });
    this.#blankEnd = this.header.checkpoint + blockBytes;
  }

  async write(position: number, records: readonly Uint8Array[], recordBytes: number): Promise<void> {
    const bytes = encodePackage({ salt: this.header.salt, position, recordBytes }, records);
    const lapEnd = this.header.origin + this.capacityBytes;
    if (this.#blankEnd < lapEnd && this.#blankEnd <= position + bytes.length) {
      const blankEnd = Math.min(lapEnd, position + bytes.length + blankAheadBytes);
      await this.#write(this.#blankEnd, blankSectors(blankEnd - this.#blankEnd));
      this.#blankEnd = blankEnd;
    }
    await this.#write(position, bytes);
  }

  /** Passes on the records since the checkpoint. */
  async replay(apply: (records: Buffer) => void): Promise<LogEnd> {
    const { salt } = this.header;
    let position = this.header.checkpoint;
    let ahead: Buffer = Buffer.alloc(0);
    for (;;) {
      if (ahead.length === 0) ahead = await this.#read(position, readBytes);
      const first = stateOf(ahead.subarray(0, sectorBytes), { salt, position });
      if (first !== "written") return this.#endAt(position, 0, first);
      const bytes = packageBytes(headOf(ahead).recordBytes);
      if (ahead.length < bytes) ahead = await this.#read(position, bytes);
      const records = recordsOf(ahead);
      if (records === null) return this.#endAt(position, bytes, stateOf(ahead.subarray(0, bytes), { salt, position }));
      apply(records);
      ahead = ahead.subarray(bytes);
      position += bytes;
    }
  }

  async #endAt(position: number, claimedBytes: number, state: ReturnType<typeof stateOf>): Promise<LogEnd> {
    if (state === "unwritten" && !(await this.#hasLaterPackage(position, claimedBytes))) return { position, damage: undefined };
    const [extent] = this.#extents(position, blockBytes);
    return { position, damage: pageErrors.damagedLog(extent?.file.path ?? "", extent?.offset ?? 0) };
  }

  /** Packages are written one at a time, so a later one shows that a disk has lost a write. One without a length is taken to be of a usual size. */
  async #hasLaterPackage(position: number, claimedBytes: number): Promise<boolean> {
    const searchBytes = Math.min(this.capacityBytes, claimedBytes + checkpointBytes);
    for (let start = position + blockBytes; start < position + searchBytes; start += readBytes) {
      const beyond = await this.#readCopy(start, readBytes, 0);
      for (let at = 0; at < beyond.length; at += blockBytes) {
        const head = headOf(beyond.subarray(at));
        if (head.salt === this.header.salt && head.position === start + at) return true;
      }
    }
    return false;
  }

  async #write(position: number, bytes: Uint8Array): Promise<void> {
    for (const { file, offset, from, length } of this.#extents(position, bytes.length)) {
      await file.write(offset, bytes.subarray(from, from + length));
      await file.sync();
    }
  }

  async #read(position: number, bytes: number): Promise<Buffer> {
    const all = await this.#readCopy(position, bytes, 0);
    const copyCount = Math.max(...this.#files.map((file) => file.copyCount));
    for (let copy = 1; copy < copyCount; copy++) mend(all, await this.#readCopy(position, bytes, copy));
    return all;
  }

  async #readCopy(position: number, bytes: number, copy: number): Promise<Buffer> {
    const all = Buffer.alloc(Math.min(bytes, this.capacityBytes));
    for (const { file, offset, from, length } of this.#extents(position, all.length)) all.set(await file.read(offset, length, copy), from);
    return all;
  }

  *#extents(position: number, bytes: number): Generator<{ file: LogFile; offset: number; from: number; length: number }> {
    const { origin, shareBytes } = this.header;
    let skip = (position - origin) % this.capacityBytes;
    for (let index = 0, from = 0; from < bytes; index = (index + 1) % shareBytes.length) {
      const room = shareBytes[index] as number;
      const length = Math.max(0, Math.min(room - skip, bytes - from));
      if (length > 0) yield { file: this.#files[index] as LogFile, offset: ringOffset + skip, from, length };
      from += length;
      skip = Math.max(0, skip - room);
    }
  }
}

const sharesOf = (files: readonly LogFile[]): number[] => files.map(({ sizeBytes }) => sizeBytes - ringOffset);

/** Checksum (4 bytes), generation (4), length (2), JSON. */
function encodeHeader(generation: number, header: LogHeader): Buffer {
  const block = Buffer.alloc(blockBytes);
  block.writeUInt32LE(generation, 4);
  block.writeUInt16LE(block.write(JSON.stringify(header), 10), 8);
  return seal(block, logFormatMark);
}

const decodeHeader = (block: Buffer) => JSON.parse(block.toString("utf8", 10, 10 + block.readUInt16LE(8))) as LogHeader;
