import { assert, type Clock, type Random } from "@skein/base";
import { asmErrors } from "../../asm/errors.ts";
import { errors } from "../../errors.ts";
import type { DataFile, LogFile } from "../../pages/files.ts";
import { blockBytes } from "../../pages/seal.ts";

const sectorBytes = 512;

/** How one process reaches the disks. */
export interface Attachment {
  readonly random: Random;
  /** The process's, which stops when it is frozen or killed. */
  readonly clock: Pick<Clock, "sleep">;
  /** The disk's: what it has accepted may land after the process has died. */
  readonly diskClock: Pick<Clock, "sleep">;
  readonly delayMsMax: number;
  /** The disks take nothing more from this process. */
  readonly isFenced: () => boolean;
  /** Whether this write or sync fails. */
  readonly fails: () => boolean;
}

/** A shared file with a volatile write cache. A write lands in two parts, in either order, and may be torn between them. */
export class MemoryFile {
  readonly path: string;
  readonly mirror: MemoryFile | undefined;
  /** What reads see. */
  bytes: Buffer;
  /** What is sure to survive a power cut. */
  durable: Buffer;
  sizeBytesMax = Infinity;
  /** Called before each part of a write lands. */
  onWrite: (offset: number, data: Uint8Array, writer: Attachment) => void = () => {};
  onSync: (offsets: readonly number[]) => void = () => {};
  readonly #unsynced = new Set<number>();

  constructor(path: string, sizeBytes: number, mirror?: MemoryFile) {
    this.path = path;
    this.mirror = mirror;
    this.bytes = Buffer.alloc(sizeBytes);
    this.durable = Buffer.alloc(sizeBytes);
  }

  open(attachment: Attachment): DataFile & LogFile {
    const { random, clock, diskClock, delayMsMax, isFenced, fails } = attachment;
    const pause = async (on: Attachment["clock"], isChange: boolean) => {
      if (delayMsMax > 0) await on.sleep(random.float() * delayMsMax);
      if (isFenced() || (isChange && fails())) throw errors.cannotOpen("DATA0", "input/output error");
    };
    const write = async (offset: number, data: Uint8Array) => {
      const cut = random.below(data.length / sectorBytes) * sectorBytes;
      const parts = [[0, cut] as const, [cut, data.length] as const];
      for (const [from, to] of random.chance(0.5) ? parts : parts.toReversed()) {
        await pause(diskClock, true);
        this.onWrite(offset, data, attachment);
        this.bytes.set(data.subarray(from, to), offset + from);
        for (let at = from; at < to; at += sectorBytes) this.#unsynced.add(offset + at);
      }
    };
    const mirror = this.mirror?.open(attachment);
    return {
      path: this.path,
      copyCount: mirror ? 2 : 1,
      sizeBytes: this.bytes.length,
      read: async (offset, length, copy) => {
        if (mirror && copy === 1) return mirror.read(offset, length);
        await pause(clock, false);
        this.#requireWithin(offset + length);
        return Buffer.from(this.bytes.subarray(offset, offset + length));
      },
      write: async (offset, data) => {
        assert(offset % blockBytes === 0 && data.length % blockBytes === 0, "files are written in whole blocks");
        this.#requireWithin(offset + data.length);
        await mirror?.write(offset, data);
        await pause(clock, false);
        try {
          await write(offset, data);
        } finally {
          // Only a process that runs learns the result.
          if (delayMsMax > 0) await clock.sleep(0);
        }
      },
      sync: async () => {
        await mirror?.sync();
        await pause(clock, true);
        this.#flush([...this.#unsynced]);
      },
      grow: async (sizeBytes) => {
        if (sizeBytes <= this.sizeBytesMax) await mirror?.grow(sizeBytes);
        await pause(clock, false);
        if (sizeBytes <= this.bytes.length) return;
        if (sizeBytes > this.sizeBytesMax) throw asmErrors.noSpace("DMDATA", 1);
        this.bytes = Buffer.concat([this.bytes], sizeBytes);
        this.durable = Buffer.concat([this.durable], sizeBytes);
      },
    };
  }

  /** Keeps all of the unsynced sectors, none, or some. */
  cutPower(random: Random): void {
    this.mirror?.cutPower(random);
    const chance = random.pick([0, 0.5, 0.9, 1]);
    const lost = [...this.#unsynced].filter(() => !random.chance(chance));
    for (const at of lost) this.durable.copy(this.bytes, at, at, at + sectorBytes);
    this.#flush([...this.#unsynced]);
  }

  flipByte(offset: number): void {
    for (const bytes of [this.bytes, this.durable]) bytes.writeUInt8(bytes.readUInt8(offset) ^ 0xff, offset);
  }

  wipe(offset: number, length: number): void {
    for (const bytes of [this.bytes, this.durable]) bytes.fill(0, offset, offset + length);
  }

  #requireWithin(end: number): void {
    if (end > this.bytes.length) throw asmErrors.pastEnd(this.path);
  }

  #flush(offsets: readonly number[]): void {
    for (const at of offsets) this.bytes.copy(this.durable, at, at, at + sectorBytes);
    this.#unsynced.clear();
    this.onSync(offsets);
  }
}
