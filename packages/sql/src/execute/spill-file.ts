import { join } from "node:path";
import { deserialize, serialize } from "node:v8";
import { causeText, type DiskFile, formatSize } from "@skein/base";
import type { Value } from "@skein/expression";
import type { Batch } from "./batches.ts";
import { executeErrors } from "./errors.ts";
import { rowBytes, type Workspace } from "./workspace.ts";

export interface Segment {
  readonly offset: number;
  readonly length: number;
}

const segmentBytesMax = 128 * 1024;
const fileBytesMax = 32 * 1024 ** 3;
let fileCount = 0;

/** Rows on disk. The file is created by the first write and unlinked at once, so a killed server leaves no data behind. */
export class SpillFile implements AsyncDisposable {
  readonly #workspace: Workspace;
  #file: DiskFile | undefined;
  #size = 0;

  constructor(workspace: Workspace) {
    this.#workspace = workspace;
  }

  /** Appends the places of the rows to `segments`. */
  async write(rows: Iterable<Value[]>, segments: Segment[] = []): Promise<Segment[]> {
    let batch: Batch = [];
    let bytes = 0;
    for (const row of rows) {
      batch.push(row);
      bytes += rowBytes(row);
      if (bytes < segmentBytesMax) continue;
      segments.push(await this.#append(batch));
      [batch, bytes] = [[], 0];
    }
    if (batch.length > 0) segments.push(await this.#append(batch));
    return segments;
  }

  async *read(segments: readonly Segment[]): AsyncGenerator<Batch> {
    for (const { offset, length } of segments) yield deserialize(await this.#use((file) => file.read(offset, length))) as Batch;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }

  async #append(batch: Batch): Promise<Segment> {
    const data = serialize(batch);
    const offset = this.#size;
    this.#size += data.length;
    this.#workspace.spilledBytes += data.length;
    if (this.#size > fileBytesMax)
      throw executeErrors.spillFailed(this.#workspace.context.spillFolder, `it would exceed ${formatSize(fileBytesMax)}`);
    await this.#use((file) => file.write(offset, data));
    return { offset, length: data.length };
  }

  async #use<Result>(action: (file: DiskFile) => Promise<Result>): Promise<Result> {
    const { world, spillFolder, signal } = this.#workspace.context;
    signal.throwIfAborted();
    try {
      if (this.#file === undefined) {
        const path = join(spillFolder, `rows-${fileCount++}`);
        await world.disk.makeFolder(spillFolder, { mode: 0o700 });
        this.#file = await world.disk.open(path, { create: true });
        await world.disk.remove(path);
      }
      return await action(this.#file);
    } catch (error) {
      throw executeErrors.spillFailed(spillFolder, causeText(error));
    }
  }
}
