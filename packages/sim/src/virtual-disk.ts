import { posix } from "node:path";
import { copyBytes, type Disk, type DiskFile, type Random } from "@skein/base";

/**
 * A disk that keeps what was synced and may lose, tear or keep the rest when its node crashes.
 *
 *   write ──▶ page cache (`content`) ──sync──▶ platter (`durable`)
 *   names: create, rename, remove are a list of changes that a folder's sync makes durable; a crash keeps a prefix of it
 *
 * A failed sync may drop the pages it could not write, as Linux does: later syncs succeed without them, unless they are written
 * again. Reads may go on seeing such a page until the crash, so reading a file back does not prove that it is durable.
 */
export interface DiskFaults {
  /** Chance that one sync fails with EIO. */
  readonly syncFails?: number;
  /** Chance that one write fails with EIO before anything is written. */
  readonly writeFails?: number;
  /** Bytes the disk holds; writes over it fail with ENOSPC. */
  readonly capacityBytes?: number;
}

const sectorBytes = 512;
const pageBytes = 4096;

interface Inode {
  content: Uint8Array;
  durable: Uint8Array;
  unsynced: { readonly offset: number; readonly data: Uint8Array }[];
  /** The offsets of the pages that count as clean although a failed sync did not write them. */
  readonly dropped: Set<number>;
  modifiedMs: number;
}

type NameChange = { readonly folder: string; readonly apply: (names: Map<string, Inode | "folder">) => void };

export class VirtualDisk implements Disk {
  readonly #random: Random;
  readonly #nowMs: () => number;
  #names = new Map<string, Inode | "folder">([["/", "folder"]]);
  #durableNames = new Map<string, Inode | "folder">([["/", "folder"]]);
  #changes: NameChange[] = [];
  #temporaryCount = 0;
  faults: DiskFaults = {};

  constructor(random: Random, nowMs: () => number) {
    this.#random = random;
    this.#nowMs = nowMs;
  }

  /** A power failure. Depending on the seed, unsynced data survives, is torn at a sector, or is lost. */
  crash(): void {
    const kept = this.#random.below(this.#changes.length + 1);
    for (const change of this.#changes.slice(0, kept)) change.apply(this.#durableNames);
    this.#changes = [];
    for (const inode of new Set(this.#durableNames.values())) {
      if (inode === "folder") continue;
      for (const { offset, data } of inode.unsynced) {
        const fate = this.#random.float();
        if (fate < 0.4) continue;
        const sectors = Math.ceil(data.length / sectorBytes);
        const length = fate < 0.7 ? data.length : Math.min(data.length, this.#random.below(sectors + 1) * sectorBytes);
        inode.durable = overwrite(inode.durable, offset, data.subarray(0, length));
      }
      inode.unsynced = [];
      inode.dropped.clear();
      inode.content = copyBytes(inode.durable);
    }
    this.#names = new Map(this.#durableNames);
  }

  /** The disk for one life of a node. After a crash, its calls have no effect and never return. */
  forLife(isDead: () => boolean): Disk {
    const disk: Disk = whileAlive<Disk>(this, isDead, {
      open: async (...args) => whileAlive(await this.open(...args), isDead),
      writeFileAtomic: (path, data) => this.#writeAtomically(disk, path, data), // step by step, so that it can die in between
    });
    return disk;
  }

  /** Flips one bit of what is durable: what a damaged disk does. */
  corrupt(path: string, offset: number): void {
    const inode = this.#file(path);
    inode.content[offset] = (inode.content[offset] ?? 0) ^ (1 << this.#random.below(8));
    writeBack(inode);
  }

  async open(path: string, options: { create?: boolean; readOnly?: boolean; direct?: boolean } = {}): Promise<DiskFile> {
    const name = nameOf(path);
    if (!this.#names.has(name)) {
      if (options.create !== true || options.readOnly === true || options.direct === true) throw this.#missing(name);
      this.#requireFolder(posix.dirname(name));
      const inode: Inode = {
        content: new Uint8Array(0),
        durable: new Uint8Array(0),
        unsynced: [],
        dropped: new Set(),
        modifiedMs: this.#nowMs(),
      };
      this.#change(posix.dirname(name), (names) => names.set(name, inode));
    }
    const inode = this.#file(name);
    let isClosed = false;
    const requireOpen = () => {
      if (isClosed) throw systemError("EBADF", `closed '${path}'`);
    };
    const close = async () => {
      isClosed = true;
    };
    const file: DiskFile = {
      read: async (offset, length) => {
        requireOpen();
        return copyBytes(inode.content, offset, offset + length);
      },
      write: async (offset, data) => {
        if (data.length === 0) return;
        requireOpen();
        if (options.readOnly === true) throw systemError("EBADF", `write '${path}'`);
        if (this.#random.chance(this.faults.writeFails ?? 0)) throw systemError("EIO", `write '${path}'`);
        const growth = Math.max(0, offset + data.length - inode.content.length);
        if (this.#usedBytes() + growth > (this.faults.capacityBytes ?? Number.POSITIVE_INFINITY))
          throw systemError("ENOSPC", `write '${path}'`);
        inode.unsynced.push({ offset, data: copyBytes(data) });
        for (const page of pagesOf(offset, data)) inode.dropped.delete(page);
        inode.content = overwrite(inode.content, offset, data);
        inode.modifiedMs = this.#nowMs();
      },
      sync: async () => {
        requireOpen();
        const fails = this.#random.chance(this.faults.syncFails ?? 0);
        if (fails) this.#dropPages(inode);
        writeBack(inode);
        inode.unsynced = [];
        if (fails) throw systemError("EIO", `fsync '${path}'`);
      },
      truncate: async (length) => {
        requireOpen();
        if (options.readOnly === true) throw systemError("EINVAL", `ftruncate '${path}'`);
        inode.content = resize(inode.content, length);
        inode.durable = resize(inode.durable, Math.min(length, inode.durable.length));
      },
      size: async () => {
        requireOpen();
        return inode.content.length;
      },
      close,
      [Symbol.asyncDispose]: close,
    };
    return file;
  }

  async readFile(path: string, options: { limitBytes?: number } = {}): Promise<Uint8Array> {
    const { content } = this.#file(path);
    const limitBytes = options.limitBytes ?? 64 * 1024 * 1024;
    if (content.length > limitBytes) throw new RangeError(`${path} has ${content.length} bytes, over the limit of ${limitBytes}`);
    return copyBytes(content);
  }

  writeFileAtomic(path: string, data: Uint8Array | string): Promise<void> {
    return this.#writeAtomically(this, path, data);
  }

  async list(path: string): Promise<string[]> {
    const folder = nameOf(path);
    this.#requireFolder(folder);
    const prefix = folder === "/" ? "/" : `${folder}/`;
    const inside = [...this.#names.keys()].filter((name) => name.startsWith(prefix) && name !== folder);
    return [...new Set(inside.map((name) => name.slice(prefix.length).split("/")[0] as string))].sort();
  }

  async stat(path: string) {
    const entry = this.#names.get(nameOf(path));
    if (entry === undefined) return null;
    return entry === "folder"
      ? ({ kind: "folder", sizeBytes: 0, modifiedMs: 0 } as const)
      : ({ kind: "file", sizeBytes: entry.content.length, modifiedMs: entry.modifiedMs } as const);
  }

  async makeFolder(path: string): Promise<void> {
    const name = nameOf(path);
    if (this.#names.get(name) === "folder") return;
    if (this.#names.has(name)) throw systemError("EEXIST", `mkdir '${path}'`);
    if (!this.#names.has(posix.dirname(name))) await this.makeFolder(posix.dirname(name));
    this.#requireFolder(posix.dirname(name));
    this.#change(posix.dirname(name), (names) => names.set(name, "folder"));
  }

  async rename(from: string, to: string): Promise<void> {
    const [source, target] = [nameOf(from), nameOf(to)];
    const entry = this.#entry(source);
    this.#requireFolder(posix.dirname(target));
    if (source === target) return;
    const refusal = (code: string) => systemError(code, `rename '${from}' -> '${to}'`);
    const replaced = this.#names.get(target);
    if (entry !== "folder" && replaced === "folder") throw refusal("EISDIR");
    if (entry === "folder") {
      if (target.startsWith(`${source}/`)) throw refusal("EINVAL");
      if (replaced !== undefined && replaced !== "folder") throw refusal("ENOTDIR");
      if (this.#names.keys().some((name) => name.startsWith(`${target}/`))) throw refusal("ENOTEMPTY");
    }
    const moved = [...this.#names].filter(([name]) => name === source || name.startsWith(`${source}/`));
    this.#change(posix.dirname(target), (names) => {
      for (const [name, each] of moved) {
        names.delete(name);
        names.set(target + name.slice(source.length), each);
      }
    });
  }

  async remove(path: string, options: { recursive?: boolean } = {}): Promise<void> {
    const name = nameOf(path);
    if (!this.#names.has(name)) return;
    if (this.#names.get(name) === "folder" && options.recursive !== true) throw systemError("ERR_FS_EISDIR", `rm '${path}'`);
    this.#change(posix.dirname(name), (names) => {
      names.delete(name);
      if (options.recursive === true) for (const other of names.keys()) if (other.startsWith(`${name}/`)) names.delete(other);
    });
  }

  async syncFolder(path: string): Promise<void> {
    const folder = nameOf(path);
    this.#entry(folder);
    const upTo = this.#changes.findLastIndex((change) => change.folder === folder);
    for (const change of this.#changes.splice(0, upTo + 1)) change.apply(this.#durableNames); // in order: a journal commits what came before too
  }

  async freeSpace(path = "/") {
    this.#entry(nameOf(path));
    const totalBytes = this.faults.capacityBytes ?? 2 ** 40;
    return { totalBytes, availableBytes: Math.max(0, totalBytes - this.#usedBytes()) };
  }

  /** Each changed page reaches the platter after all, or stays only in the cache, or is evicted from there too. */
  #dropPages(inode: Inode): void {
    for (const page of new Set(inode.unsynced.flatMap(({ offset, data }) => pagesOf(offset, data)))) {
      const fate = this.#random.pick(["written", "cached", "evicted"]);
      if (fate === "cached") inode.dropped.add(page);
      if (fate === "evicted") copyPage(inode.durable, inode.content, page);
    }
  }

  #change(folder: string, apply: NameChange["apply"]): void {
    apply(this.#names);
    this.#changes.push({ folder, apply });
  }

  async #writeAtomically(disk: Disk, path: string, data: Uint8Array | string): Promise<void> {
    // A name of its own, as on a real disk: writers do not meet, and what a crash leaves behind stays.
    const temporary = `${path}.${(this.#temporaryCount++).toString(16).padStart(12, "0")}.tmp`;
    try {
      await using file = await disk.open(temporary, { create: true });
      await file.write(0, typeof data === "string" ? new TextEncoder().encode(data) : data);
      await file.sync();
      await disk.rename(temporary, path);
    } catch (error) {
      await disk.remove(temporary);
      throw error;
    }
    await disk.syncFolder(posix.dirname(path));
  }

  #entry(name: string): Inode | "folder" {
    const entry = this.#names.get(name);
    if (entry === undefined) throw this.#missing(name);
    return entry;
  }

  /** The code depends on the nearest name above that exists. */
  #missing(name: string): Error {
    let above = name;
    while (!this.#names.has(above)) above = posix.dirname(above);
    return systemError(this.#names.get(above) === "folder" ? "ENOENT" : "ENOTDIR", `open '${name}'`);
  }

  #file(path: string): Inode {
    const entry = this.#entry(nameOf(path));
    if (entry === "folder") throw systemError("EISDIR", `open '${path}'`);
    return entry;
  }

  #requireFolder(name: string): void {
    if (this.#entry(name) !== "folder") throw systemError("ENOTDIR", `folder '${name}'`);
  }

  #usedBytes(): number {
    let bytes = 0;
    for (const entry of this.#names.values()) if (entry !== "folder") bytes += entry.content.length;
    return bytes;
  }
}

/** One spelling for each path. Relative ones start at the root. */
function nameOf(path: string): string {
  return posix.resolve("/", path);
}

/** `target` with every method guarded; `special` ones are guarded too, in place of the target's own. */
function whileAlive<T extends object>(target: T, isDead: () => boolean, special: Partial<T> = {}): T {
  return new Proxy(target, {
    get: (_target, key) => {
      const member = (special[key as keyof T] ?? target[key as keyof T]) as unknown;
      if (typeof member !== "function") return member;
      return (...args: unknown[]) => (isDead() ? new Promise(() => {}) : (member.apply(target, args) as unknown));
    },
  });
}

function writeBack(inode: Inode): void {
  const durable = copyBytes(inode.content);
  for (const page of inode.dropped) copyPage(inode.durable, durable, page);
  inode.durable = durable;
}

/** The offsets of the pages that a write touches. */
function pagesOf(offset: number, data: Uint8Array): number[] {
  const first = offset - (offset % pageBytes);
  return Array.from({ length: Math.ceil((offset + data.length - first) / pageBytes) }, (_, index) => first + index * pageBytes);
}

/** What lies beyond the end of `from` counts as zeros. */
function copyPage(from: Uint8Array, to: Uint8Array, page: number): void {
  const target = to.subarray(page, page + pageBytes);
  target.fill(0).set(from.subarray(page, page + target.length));
}

function overwrite(content: Uint8Array, offset: number, data: Uint8Array): Uint8Array {
  const out = content.length >= offset + data.length ? copyBytes(content) : resize(content, offset + data.length);
  out.set(data, offset);
  return out;
}

function resize(content: Uint8Array, length: number): Uint8Array {
  const out = new Uint8Array(length);
  out.set(content.subarray(0, length));
  return out;
}

export function systemError(code: string, what: string): Error {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}
