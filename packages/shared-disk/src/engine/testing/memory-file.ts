import type { World } from "@skein/base";
import type { DataFile, LogFile } from "../../pages/files.ts";

const sectorBytes = 512;

/** A shared file. A write lands in two parts with pauses around them, so the crash of its node can tear it. */
export class MemoryFile {
  bytes: Buffer;

  constructor(sizeBytes: number) {
    this.bytes = Buffer.alloc(sizeBytes);
  }

  open({ clock, random }: World, delayMsMax: number): DataFile & LogFile {
    const pause = async () => (delayMsMax === 0 ? undefined : clock.sleep(random.between(0, delayMsMax)));
    return {
      sizeBytes: this.bytes.length,
      read: async (offset, length) => {
        await pause();
        return Buffer.from(this.bytes.subarray(offset, offset + length));
      },
      write: async (offset, data) => {
        const cut = random.below(data.length / sectorBytes) * sectorBytes;
        await pause();
        this.bytes.set(data.subarray(cut), offset + cut);
        await pause();
        this.bytes.set(data.subarray(0, cut), offset);
      },
      sync: pause,
      grow: async (bytes) => {
        if (bytes > this.bytes.length) this.bytes = Buffer.concat([this.bytes], bytes);
      },
    };
  }
}
