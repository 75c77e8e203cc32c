import { crc32 } from "@skein/base";

export const blockBytes = 4096;

/** Puts the checksum of the rest into the first four bytes. The salt tells this use of the space from earlier ones. */
export function seal(block: Buffer, salt: number): Buffer {
  block.writeInt32LE(crc32(block.subarray(4)) ^ salt);
  return block;
}

export const isSealed = (block: Buffer, salt: number): boolean =>
  block.length > 4 && block.readInt32LE() === (crc32(block.subarray(4)) ^ salt);
