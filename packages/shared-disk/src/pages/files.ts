import { bufferOf } from "./page.ts";

/** A file on the shared disks. Offsets and lengths are multiples of `blockBytes`. The caller guards writes with its lease. */
export interface BlockFile {
  readonly path: string;
  /** More than one with mirrors. A write goes to all of them. */
  readonly copyCount: number;
  read(offset: number, length: number, copy?: number): Promise<Uint8Array>;
  write(offset: number, data: Uint8Array): Promise<void>;
  /** Makes durable what this node has written or read, whoever wrote it. */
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

const transfersMax = 32;

/** Tries one mirror after another, until `decode` accepts one. */
export async function firstIntact<Value>(
  file: BlockFile,
  offset: number,
  length: number,
  decode: (bytes: Buffer) => Value | null,
): Promise<{ readonly value: Value; readonly copy: number } | null> {
  for (let copy = 0; copy < file.copyCount; copy++) {
    const value = decode(bufferOf(await file.read(offset, length, copy)));
    if (value !== null) return { value, copy };
  }
  return null;
}

/** Runs a few at a time. Nothing is in flight when it ends, even after a failure. */
export async function inParallel<T>(items: readonly T[], run: (item: T) => Promise<unknown>): Promise<void> {
  const queue = items.values();
  const workers = items.slice(0, transfersMax).map(async () => {
    for (const item of queue) await run(item);
  });
  await Promise.allSettled(workers);
  await Promise.all(workers);
}
