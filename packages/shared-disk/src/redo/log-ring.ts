/** One node's redo files: two alternating header blocks, then a ring of packages. */
import type { World } from "@skein/base";
import { pageErrors } from "../pages/errors.ts";
import type { LogFile } from "../pages/files.ts";
import { blockBytes, isSealed, seal } from "../pages/seal.ts";
import { encodePackage, headOf, logFormatMark, packageBytes, recordsOf } from "./core/packages.ts";

export interface LogHeader {
  /** Replay starts here. Positions grow for ever. */
  readonly checkpoint: number;
  readonly lsn: number;
  /** Each recovery draws a new one, which voids whatever lies beyond the end that it found. */
  readonly salt: number;
}

export type Archive = (seqno: number, position: number, bytes: Uint8Array) => Promise<void>;

/** A node takes a checkpoint when its log holds this much, which bounds the time that a recovery takes. */
export const checkpointBytes = 16 * 1024 * 1024;
const ringOffset = 2 * blockBytes;
const readBytes = 1024 * 1024;

export async function formatLog({ random }: World, files: readonly LogFile[]): Promise<void> {
  const header = { checkpoint: 0, lsn: 0, salt: random.u32() };
  await files[0]?.write(0, Buffer.concat([encodeHeader(0, header), encodeHeader(1, header)]));
  await files[0]?.sync();
}

export class LogRing {
  readonly seqno: number;
  readonly capacityBytes: number;
  header: LogHeader;
  readonly #files: readonly LogFile[];
  #generation: number;

  private constructor(seqno: number, files: readonly LogFile[], block: Buffer) {
    this.seqno = seqno;
    this.#files = files;
    this.capacityBytes = files.reduce((sum, file) => sum + file.sizeBytes - ringOffset, 0);
    this.#generation = block.readUInt32LE(4);
    this.header = { salt: block.readUInt32LE(8), checkpoint: block.readUIntLE(12, 6), lsn: block.readUIntLE(18, 6) };
  }

  static async open(seqno: number, files: readonly LogFile[] = []): Promise<LogRing> {
    const both = Buffer.from((await files[0]?.read(0, ringOffset)) ?? []);
    const [newest] = [both.subarray(0, blockBytes), both.subarray(blockBytes)]
      .filter((block) => isSealed(block, logFormatMark))
      .sort((a, b) => b.readUInt32LE(4) - a.readUInt32LE(4));
    if (newest === undefined) throw pageErrors.damagedLog(seqno);
    return new LogRing(seqno, files, newest);
  }

  /** Passes on the redo from the checkpoint to `end`. */
  async archive(end: number, archive: Archive | undefined): Promise<void> {
    for (let at = this.header.checkpoint; at < end; at += readBytes)
      await archive?.(this.seqno, at, await this.#read(at, Math.min(readBytes, end - at)));
  }

  /** Frees the space before the new checkpoint. Both headers are written in turn, so that either may be damaged later. */
  async advance(header: LogHeader): Promise<void> {
    for (const generation of [++this.#generation, ++this.#generation]) {
      await this.#files[0]?.write((generation % 2) * blockBytes, encodeHeader(generation, header));
      await this.#files[0]?.sync();
    }
    this.header = header;
  }

  async write(position: number, records: readonly Uint8Array[], recordBytes: number): Promise<void> {
    const block = encodePackage({ salt: this.header.salt, position, recordBytes }, records);
    for (const { file, offset, from, length } of this.#extents(position, block.length)) {
      await file.write(offset, block.subarray(from, from + length));
      await file.sync();
    }
  }

  /** Passes on the records since the checkpoint, and returns the end of the log. */
  async replay(apply: (records: Buffer) => void): Promise<number> {
    let position = this.header.checkpoint;
    let ahead: Buffer = Buffer.alloc(0);
    for (;;) {
      if (ahead.length === 0) ahead = await this.#read(position, readBytes);
      if (!this.#startsPackage(ahead, position)) return this.#requireEnd(position, 0);
      const bytes = packageBytes(headOf(ahead).recordBytes);
      if (ahead.length < bytes) ahead = await this.#read(position, bytes);
      const records = recordsOf(ahead);
      if (records === null) return this.#requireEnd(position, bytes);
      apply(records);
      ahead = ahead.subarray(bytes);
      position += bytes;
    }
  }

  /** Packages are written one at a time, so only the last can be torn. One whose length is lost is taken to be of a usual size. */
  async #requireEnd(position: number, claimedBytes: number): Promise<number> {
    const searchBytes = Math.min(this.capacityBytes, claimedBytes + checkpointBytes);
    for (let start = position + blockBytes; start < position + searchBytes; start += readBytes) {
      const beyond = await this.#read(start, readBytes);
      for (let at = 0; at < beyond.length; at += blockBytes)
        if (this.#startsPackage(beyond.subarray(at), start + at)) throw pageErrors.damagedLog(this.seqno);
    }
    return position;
  }

  #startsPackage(block: Buffer, position: number): boolean {
    const head = headOf(block);
    return head.salt === this.header.salt && head.position === position;
  }

  async #read(position: number, bytes: number): Promise<Buffer> {
    const all = Buffer.alloc(Math.min(bytes, this.capacityBytes));
    for (const { file, offset, from, length } of this.#extents(position, all.length)) all.set(await file.read(offset, length), from);
    return all;
  }

  *#extents(position: number, bytes: number): Generator<{ file: LogFile; offset: number; from: number; length: number }> {
    let skip = position % this.capacityBytes;
    for (let index = 0, from = 0; from < bytes; index++) {
      const file = this.#files[index % this.#files.length] as LogFile;
      const room = file.sizeBytes - ringOffset;
      const length = Math.max(0, Math.min(room - skip, bytes - from));
      if (length > 0) yield { file, offset: ringOffset + skip, from, length };
      from += length;
      skip = Math.max(0, skip - room);
    }
  }
}

function encodeHeader(generation: number, { salt, checkpoint, lsn }: LogHeader): Buffer {
  const block = Buffer.alloc(blockBytes);
  block.writeUInt32LE(generation, 4);
  block.writeUInt32LE(salt, 8);
  block.writeUIntLE(checkpoint, 12, 6);
  block.writeUIntLE(lsn, 18, 6);
  return seal(block, logFormatMark);
}
