/**
 * A package of redo fills whole blocks and counts entirely or not at all. Its length (4 bytes) and its records are spread over sectors:
 *
 *   checksum (4 bytes) · salt (4) · the package's position (6) · content (498)
 *
 * A disk writes a sector entirely or not at all, and a package only replaces intact sectors. So a torn write leaves some sectors of an
 * earlier use, and only damage leaves one with a wrong checksum.
 */
import { blockBytes, isSealed, seal } from "../../pages/seal.ts";

export interface Place {
  readonly salt: number;
  readonly position: number;
}

export interface PackageHead extends Place {
  readonly recordBytes: number;
}

export const logFormatMark = 0x534b_4c32;
export const sectorBytes = 512;
const headBytes = 14;
const contentBytes = sectorBytes - headBytes;
const lengthBytes = 4;
const blankSector = seal(Buffer.alloc(sectorBytes, 0xff), logFormatMark);

export const packageBytes = (recordBytes: number): number =>
  Math.ceil((lengthBytes + recordBytes) / ((blockBytes / sectorBytes) * contentBytes)) * blockBytes;

/** For space that has never been used, since zeros are also what a wiped disk returns. */
export const blankSectors = (bytes: number): Buffer => Buffer.alloc(bytes, blankSector);

export function encodePackage({ salt, position, recordBytes }: PackageHead, records: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(lengthBytes), ...records], packageBytes(recordBytes));
  bytes.writeUInt32LE(recordBytes);
  for (let index = bytes.length / sectorBytes - 1; index >= 0; index--) {
    const at = index * sectorBytes;
    bytes.copyWithin(at + headBytes, index * contentBytes, (index + 1) * contentBytes);
    bytes.writeUInt32LE(salt, at + 4);
    bytes.writeUIntLE(position, at + 8, 6);
    seal(bytes.subarray(at, at + sectorBytes), logFormatMark);
  }
  return bytes;
}

/** What a sector claims. The length means something only in the first of a package. */
export function headOf(sector: Buffer): PackageHead {
  return { salt: sector.readUInt32LE(4), position: sector.readUIntLE(8, 6), recordBytes: sector.readUInt32LE(headBytes) };
}

/** Whether all these sectors were written for this place. One from an earlier use shows that the write never ended. */
export function stateOf(bytes: Buffer, { salt, position }: Place): "written" | "unwritten" | "damaged" {
  let isDamaged = false;
  for (const [, sector] of sectorsOf(bytes)) {
    const head = headOf(sector);
    if (!isSealed(sector, logFormatMark)) isDamaged = true;
    else if (head.salt !== salt || head.position !== position) return "unwritten";
  }
  return isDamaged ? "damaged" : "written";
}

/** The records of the package at the start of `bytes`; null if it is torn or damaged. */
export function recordsOf(bytes: Buffer): Buffer | null {
  const head = headOf(bytes);
  const whole = bytes.subarray(0, packageBytes(head.recordBytes));
  if (whole.length < packageBytes(head.recordBytes) || stateOf(whole, head) !== "written") return null;
  const contents = Array.from(sectorsOf(whole), ([, sector]) => sector.subarray(headBytes));
  return Buffer.concat(contents).subarray(lengthBytes, lengthBytes + head.recordBytes);
}

/** Replaces the damaged sectors with those of a mirror. */
export function mend(bytes: Buffer, mirror: Uint8Array): void {
  for (const [at, sector] of sectorsOf(bytes)) if (!isSealed(sector, logFormatMark)) sector.set(mirror.subarray(at, at + sectorBytes));
}

function* sectorsOf(bytes: Buffer): Generator<[at: number, sector: Buffer]> {
  for (let at = 0; at < bytes.length; at += sectorBytes) yield [at, bytes.subarray(at, at + sectorBytes)];
}
