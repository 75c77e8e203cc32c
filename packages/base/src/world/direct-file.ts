/** Unbuffered I/O for devices that several hosts share: through the page cache, one host would not see another's writes. */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { assert } from "../core/assert.ts";
import { Semaphore } from "../limits.ts";
import type { DiskFile } from "./world.ts";

declare const WebAssembly: { Memory: new (pages: { initial: number; maximum: number }) => { readonly buffer: ArrayBuffer } };

const blockBytes = 4096;
const wasmPageBytes = 64 * 1024;
const bufferBytes = 256 * 1024;
const bufferCount = 16;
/** Those of closed files. Each takes gigabytes of address space until it is collected, and scans open every device once a second. */
const spareBuffers: AlignedBuffers[] = [];

export async function openDirectFile(path: string, isReadOnly: boolean): Promise<DiskFile> {
  const handle = await open(path, constants.O_DIRECT | (isReadOnly ? constants.O_RDONLY : constants.O_RDWR));
  const buffers = spareBuffers.pop() ?? new AlignedBuffers();
  let closed: Promise<void> | undefined;
  const close = () => (closed ??= handle.close().finally(() => spareBuffers.push(buffers)));
  return {
    read: (offset, length) => buffers.lend((buffer) => read(handle, buffer, offset, length)),
    write: (offset, data) => buffers.lend((buffer) => write(handle, buffer, offset, data)),
    sync: () => handle.datasync(),
    truncate: (length) => handle.truncate(length),
    size: () => buffers.lend((buffer) => sizeOf(handle, buffer)),
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** O_DIRECT needs aligned memory, and a WebAssembly memory is the only kind that Node aligns. */
class AlignedBuffers {
  readonly #permits = new Semaphore(bufferCount);
  readonly #free: Uint8Array[];

  constructor() {
    const pages = (bufferCount * bufferBytes) / wasmPageBytes;
    const { buffer } = new WebAssembly.Memory({ initial: pages, maximum: pages });
    this.#free = Array.from({ length: bufferCount }, (_, index) => new Uint8Array(buffer, index * bufferBytes, bufferBytes));
  }

  async lend<Result>(use: (buffer: Uint8Array) => Promise<Result>): Promise<Result> {
    using _permit = await this.#permits.acquire();
    const buffer = this.#free.pop();
    assert(buffer !== undefined, "there is a buffer for every permit");
    return await use(buffer).finally(() => this.#free.push(buffer));
  }
}

async function read(handle: FileHandle, buffer: Uint8Array, offset: number, length: number): Promise<Uint8Array> {
  const data = new Uint8Array(length);
  for (let done = 0; done < length;) {
    const { bytesRead } = await handle.read(buffer, 0, Math.min(length - done, buffer.length), offset + done);
    if (bytesRead === 0) return data.subarray(0, done);
    data.set(buffer.subarray(0, bytesRead), done);
    done += bytesRead;
  }
  return data;
}

async function write(handle: FileHandle, buffer: Uint8Array, offset: number, data: Uint8Array): Promise<void> {
  for (let done = 0; done < data.length;) {
    const part = data.subarray(done, done + buffer.length);
    buffer.set(part);
    done += (await handle.write(buffer, 0, part.length, offset + done)).bytesWritten;
  }
}

/** `stat` gives 0 for a device, so this searches for the last block that can be read. */
async function sizeOf(handle: FileHandle, buffer: Uint8Array): Promise<number> {
  const facts = await handle.stat();
  if (facts.isFile()) return facts.size;
  let blocks = 0;
  for (let step = 2 ** 39; step >= 1; step /= 2) {
    const { bytesRead } = await handle.read(buffer, 0, blockBytes, (blocks + step - 1) * blockBytes);
    if (bytesRead === blockBytes) blocks += step;
  }
  return blocks * blockBytes;
}
