import type { Batch } from "./batches.ts";
import { type Segment, SpillFile } from "./spill-file.ts";
import { batchBytes, Reservation, type Workspace } from "./workspace.ts";

interface Partition {
  readonly segments: Segment[];
  batches: Batch[];
}

/** Holds any number of rows in order, on disk if necessary. It can keep several lists apart, by number. */
export class RowBuffer implements AsyncDisposable {
  readonly #memory: Reservation;
  readonly #file: SpillFile;
  readonly #partitions = new Map<number, Partition>();

  constructor(workspace: Workspace) {
    this.#memory = new Reservation(workspace);
    this.#file = new SpillFile(workspace);
  }

  async add(batch: Batch, number = 0): Promise<void> {
    const partition = this.#partitions.get(number) ?? { segments: [], batches: [] };
    this.#partitions.set(number, partition);
    partition.batches.push(batch);
    this.#memory.add(batchBytes(batch));
    if (this.#memory.isFull) await this.spill();
  }

  has(number: number): boolean {
    return this.#partitions.has(number);
  }

  /** Returns the rows that were added before the reading started. */
  async *read(number = 0): AsyncGenerator<Batch> {
    const { segments = [], batches = [] } = this.#partitions.get(number) ?? {};
    const held = [...batches];
    yield* this.#file.read([...segments]);
    yield* held;
  }

  drop(number: number): void {
    for (const batch of this.#partitions.get(number)?.batches ?? []) this.#memory.add(-batchBytes(batch));
    this.#partitions.delete(number);
  }

  async spill(): Promise<void> {
    for (const partition of this.#partitions.values()) {
      await this.#file.write(partition.batches.flat(), partition.segments);
      partition.batches = [];
    }
    this.#memory.release();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#memory.release();
    await this.#file[Symbol.asyncDispose]();
  }
}
