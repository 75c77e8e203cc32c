/**
 * One node's redo files: two alternating header blocks, then a ring of packages. A package fills whole blocks and counts entirely
 * or not at all: checksum (4 bytes), salt (4), position (6), length (4), records.
 */
import type { World } from "@skein/base";
import { pageErrors } from "../pages/errors.ts";
import { blockBytes, isSealed, type LogFile, seal } from "../pages/files.ts";

export interface LogHeader {
  /** Replay starts here. Positions grow for ever. */
  readonly checkpoint: number;
  readonly lsn: number;
  /** Each recovery draws a new one, which voids whatever lies beyond the end that it found. */
  readonly salt: number;
}

export type Archive = (seqno: number, position: number, bytes: Uint8Array) => Promise<void>;

const formatMark = 0x534b_4c31;
const ringOffset = 2 * blockBytes;
const packageHeaderBytes = 18;
const readBytes = 1024 * 1024;

export const packageBytes = (recordBytes: number): number => Math.ceil((packageHeaderBytes + recordBytes) / blockBytes) * blockBytes;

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
      .filter((block) => isSealed(block, formatMark))
      .sort((a, b) => b.readUInt32LE(4) - a.readUInt32LE(4));
    if (newest === undefined) throw pageErrors.damagedLog(seqno);
    return new LogRing(seqno, files, newest);
  }

  /** Frees the space before the new checkpoint. Both headers are written in turn, so that either may be damaged later. */
  async advance(header: LogHeader, archive: Archive | undefined): Promise<void> {
    for (let at = this.header.checkpoint; at < header.checkpoint; at += readBytes)
      await archive?.(this.seqno, at, await this.#read(at, Math.min(readBytes, header.checkpoint - at)));
    for (const generation of [++this.#generation, ++this.#generation]) {
      await this.#files[0]?.write((generation % 2) * blockBytes, encodeHeader(generation, header));
      await this.#files[0]?.sync();
    }
    this.header = header;
  }

  async write(position: number, records: readonly Uint8Array[], recordBytes: number): Promise<void> {
    const block = Buffer.concat([Buffer.alloc(packageHeaderBytes), ...records], packageBytes(recordBytes));
    block.writeUInt32LE(this.header.salt, 4);
    block.writeUIntLE(position, 8, 6);
    block.writeUInt32LE(recordBytes, 14);
    seal(block, formatMark);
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
      if (!this.#startsPackage(ahead, position)) break;
      const recordBytes = ahead.readUInt32LE(14);
      const bytes = packageBytes(recordBytes);
      if (ahead.length < bytes) ahead = await this.#read(position, bytes);
      if (!isSealed(ahead.subarray(0, bytes), formatMark)) break;
      apply(ahead.subarray(packageHeaderBytes, packageHeaderBytes + recordBytes));
      ahead = ahead.subarray(bytes);
      position += bytes;
    }
    await this.#requireEnd(position, ahead.length + readBytes);
    return position;
  }

  /** Packages are written one at a time, so only the last can be torn. */
  async #requireEnd(position: number, searchBytes: number): Promise<void> {
    const beyond = await this.#read(position, searchBytes);
    for (let at = blockBytes; at < beyond.length; at += blockBytes)
      if (this.#startsPackage(beyond.subarray(at), position + at)) throw pageErrors.damagedLog(this.seqno);
  }

  #startsPackage(block: Buffer, position: number): boolean {
    return block.readUInt32LE(4) === this.header.salt && block.readUIntLE(8, 6) === position;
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
  return seal(block, formatMark);
}
