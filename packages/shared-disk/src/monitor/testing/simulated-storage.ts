import { posix } from "node:path";
import type { Disk, DiskFile, Random, World } from "@skein/base";
import { blockBytes, wholeBlocks } from "../../dcr/checked-record.ts";

export interface Attachment {
  /** The host's own files. */
  readonly local: Disk;
  /** Files under /proc and /etc. */
  readonly systemFile: (path: string) => string | undefined;
  /** Called as a write reaches the disk. False if the writer died, which tears the write. */
  readonly survivesWrite: (path: string) => boolean;
  readonly isHidden: (path: string) => boolean;
}

const folder = "/dev/raw";
const sectorBytes = 512;
const emptyBlock = new Uint8Array(blockBytes);
/** The example keeps its redo logs on raw3, and their mirrors on raw6. */
const bytesOf = (path: string) => (/raw[36]$/.test(path) ? 512 : 64) * 1024 * 1024;

/** The disks that all simulated hosts share. I/O waits on the caller's clock, so the write of a frozen process arrives late. */
export class SimulatedStorage {
  /** Blocks by offset, by path. */
  readonly disks = new Map<string, Map<number, Uint8Array>>();
  /** The paths whose reads and writes never end, and how many of them are waiting. */
  readonly hung = new Map<string, number>();
  /** The durable content of the blocks that were written since the disk's last sync. */
  readonly #unsynced = new Map<string, Map<number, Uint8Array>>();

  /** Each block that was not synced may return to its earlier content. */
  cutPower(random: Random): void {
    for (const [path, blocks] of this.#unsynced)
      for (const [offset, block] of blocks) if (random.chance(0.5)) this.disks.get(path)?.set(offset, block);
    this.#unsynced.clear();
  }

  attach(world: World, { local, systemFile, survivesWrite, isHidden }: Attachment): Disk {
    const overrides: Partial<Disk> = {
      open: async (path, options) => {
        if (!path.startsWith(folder)) return local.open(path, options);
        if (options?.create && !this.disks.has(path)) this.disks.set(path, new Map());
        this.#blocksOf(path);
        return this.#open(world, path, survivesWrite, options?.readOnly === true);
      },
      list: async (path) =>
        path === folder ? [...this.disks.keys()].filter((each) => !isHidden(each)).map((each) => posix.basename(each)) : local.list(path),
      stat: async (path) => {
        if (path !== folder && !this.disks.has(path)) return local.stat(path);
        return { kind: path === folder ? "folder" : "file", sizeBytes: bytesOf(path), modifiedMs: 0 };
      },
      readFile: async (path, options) => {
        const content = systemFile(path);
        return content === undefined ? local.readFile(path, options) : new TextEncoder().encode(content);
      },
    };
    return new Proxy(local, { get: (_, name: keyof Disk) => overrides[name] ?? local[name].bind(local) });
  }

  #open({ clock, random }: World, path: string, survivesWrite: Attachment["survivesWrite"], isReadOnly: boolean): DiskFile {
    let isClosed = false;
    const close = async () => {
      isClosed = true;
    };
    const refuseIf = (isRefused: boolean) => {
      if (isRefused) throw Object.assign(new Error(`bad file descriptor: ${path}`), { code: "EBADF" });
    };
    const travel = () => {
      const waiting = this.hung.get(path);
      if (waiting === undefined) return clock.sleep(random.float());
      this.hung.set(path, waiting + 1);
      return new Promise(() => {});
    };
    return {
      read: async (offset, length) => {
        refuseIf(isClosed);
        await travel();
        return this.#read(path, offset, Math.max(0, Math.min(length, bytesOf(path) - offset)));
      },
      write: async (offset, data) => {
        refuseIf(isClosed || isReadOnly);
        await travel();
        const isWhole = survivesWrite(path);
        this.#write(path, offset, isWhole ? data : data.subarray(0, sectorBytes * random.below(Math.ceil(data.length / sectorBytes))));
        if (!isWhole) await new Promise(() => {});
      },
      size: async () => bytesOf(path),
      sync: async () => {
        refuseIf(isClosed);
        this.#blocksOf(path);
        this.#unsynced.delete(path);
      },
      truncate: async () => {},
      close,
      [Symbol.asyncDispose]: close,
    };
  }

  #read(path: string, offset: number, length: number): Uint8Array {
    const skipped = offset % blockBytes;
    const bytes = new Uint8Array(wholeBlocks(skipped + length));
    const blocks = this.#blocksOf(path);
    for (let at = 0; at < bytes.length; at += blockBytes) {
      const block = blocks.get(offset - skipped + at);
      if (block !== undefined) bytes.set(block, at);
    }
    return bytes.subarray(skipped, skipped + length);
  }

  #write(path: string, offset: number, data: Uint8Array): void {
    const start = offset - (offset % blockBytes);
    const bytes = this.#read(path, start, wholeBlocks(offset - start + data.length));
    bytes.set(data, offset - start);
    const blocks = this.#blocksOf(path);
    const unsynced = this.#unsynced.get(path) ?? new Map<number, Uint8Array>();
    this.#unsynced.set(path, unsynced);
    for (let at = 0; at < bytes.length; at += blockBytes) {
      if (!unsynced.has(start + at)) unsynced.set(start + at, blocks.get(start + at) ?? emptyBlock);
      blocks.set(start + at, bytes.subarray(at, at + blockBytes));
    }
  }

  #blocksOf(path: string): Map<number, Uint8Array> {
    const blocks = this.disks.get(path);
    if (blocks === undefined) throw new Error("input/output error");
    return blocks;
  }
}
