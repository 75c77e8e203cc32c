import { crc32 } from "@skein/base";

/** A file on the shared disks. Offsets and lengths are multiples of `blockBytes`. The caller guards writes with its lease. */
export interface BlockFile {
  read(offset: number, length: number): Promise<Uint8Array>;
  write(offset: number, data: Uint8Array): Promise<void>;
  sync(): Promise<void>;
}

/** Reads and writes must also reach the parts that another node has added. */
export interface DataFile extends BlockFile {
  /** Makes the file at least this long. Several nodes may call it at once. */
  grow(bytes: number): Promise<void>;
}

export interface LogFile extends BlockFile {
  readonly sizeBytes: number;
}

export const blockBytes = 4096;

/** Puts the checksum of the rest into the first four bytes. The salt tells this use of the space from earlier ones. */
export function seal(block: Buffer, salt: number): Buffer {
  block.writeInt32LE(crc32(block.subarray(4)) ^ salt);
  return block;
}

export const isSealed = (block: Buffer, salt: number): boolean =>
  block.length > 4 && block.readInt32LE() === (crc32(block.subarray(4)) ^ salt);

const transfersMax = 32;

/** Runs a few at a time. Nothing is in flight when it ends, even after a failure. */
export async function inParallel<T>(items: readonly T[], run: (item: T) => Promise<unknown>): Promise<void> {
  const queue = items.values();
  const workers = items.slice(0, transfersMax).map(async () => {
    for (const item of queue) await run(item);
  });
  await Promise.allSettled(workers);
  await Promise.all(workers);
}
