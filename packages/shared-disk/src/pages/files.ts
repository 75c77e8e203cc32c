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
