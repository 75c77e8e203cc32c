/** A package of redo fills whole blocks and counts entirely or not at all: checksum (4 bytes), salt (4), position (6), length (4), records. */
import { blockBytes, isSealed, seal } from "../../pages/seal.ts";

export interface PackageHead {
  readonly salt: number;
  readonly position: number;
  readonly recordBytes: number;
}

export const logFormatMark = 0x534b_4c31;
const headBytes = 18;

export const packageBytes = (recordBytes: number): number => Math.ceil((headBytes + recordBytes) / blockBytes) * blockBytes;

export function encodePackage({ salt, position, recordBytes }: PackageHead, records: readonly Uint8Array[]): Buffer {
  const block = Buffer.concat([Buffer.alloc(headBytes), ...records], packageBytes(recordBytes));
  block.writeUInt32LE(salt, 4);
  block.writeUIntLE(position, 8, 6);
  block.writeUInt32LE(recordBytes, 14);
  return seal(block, logFormatMark);
}

/** What a block claims, if it begins a package. */
export function headOf(block: Buffer): PackageHead {
  return { salt: block.readUInt32LE(4), position: block.readUIntLE(8, 6), recordBytes: block.readUInt32LE(14) };
}

/** The records of the package at the start of `bytes`; null if it is torn or damaged. */
export function recordsOf(bytes: Buffer): Buffer | null {
  const { recordBytes } = headOf(bytes);
  return isSealed(bytes.subarray(0, packageBytes(recordBytes)), logFormatMark) ? bytes.subarray(headBytes, headBytes + recordBytes) : null;
}
