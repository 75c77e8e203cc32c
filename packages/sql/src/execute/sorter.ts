import type { Row, Value } from "@skein/expression";
import { type Batch, inBatches, type Rows } from "./batches.ts";
import { type Segment, SpillFile } from "./spill-file.ts";
import { batchBytes, Reservation, type Workspace } from "./workspace.ts";

export type CompareRows = (left: Row, right: Row) => number;

/** Rows are sorted in pieces of this size, so that no single step holds up other sessions. */
const pieceRowsMax = 16_384;
const runsMergedMax = 64;

/** A stable merge sort of any number of rows. */
export class Sorter implements AsyncDisposable {
  readonly #workspace: Workspace;
  readonly #compare: CompareRows;
  readonly #rowsNeeded: number;
  readonly #memory: Reservation;
  readonly #file: SpillFile;
  #unsorted: Batch = [];
  #pieces: Batch[] = [];
  #runs: Segment[][] = [];
  /** Enough rows up to this one are held already. */
  #cutoff: Row | undefined;

  /** Rows after the first `rowsNeeded` may be dropped. */
  constructor(workspace: Workspace, compare: CompareRows, rowsNeeded = Number.POSITIVE_INFINITY) {
    this.#workspace = workspace;
    this.#compare = compare;
    this.#rowsNeeded = rowsNeeded;
    this.#memory = new Reservation(workspace);
    this.#file = new SpillFile(workspace);
  }

  async add(batch: Batch): Promise<void> {
    const cutoff = this.#cutoff;
    const rows = cutoff === undefined ? batch : batch.filter((row) => this.#compare(row, cutoff) < 0);
    for (const row of rows) this.#unsorted.push(row);
    this.#memory.add(batchBytes(rows));
    if (this.#unsorted.length > 2 * this.#rowsNeeded) {
      this.#memory.add(-batchBytes(this.#unsorted.sort(this.#compare).splice(this.#rowsNeeded)));
      this.#cutoff = this.#unsorted.at(-1);
    }
    if (this.#unsorted.length >= pieceRowsMax) this.#endPiece();
    if (this.#memory.isFull) await this.spill();
    await this.#workspace.pause();
  }

  async spill(): Promise<void> {
    this.#runs.push(await this.#writeRun(this.#takePieces()));
    this.#memory.release();
  }

  async *sorted(): AsyncGenerator<Batch> {
    const read = (runs: Segment[][]) => runs.map((run) => this.#file.read(run));
    while (this.#runs.length > runsMergedMax) {
      const longer: Segment[][] = [];
      for (const runs of inBatches(this.#runs, runsMergedMax)) longer.push(await this.#writeRun(read(runs)));
      this.#runs = longer;
    }
    for await (const batch of mergeAll([...read(this.#runs), ...this.#takePieces()], this.#compare)) {
      await this.#workspace.pause();
      yield batch;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#memory.release();
    await this.#file[Symbol.asyncDispose]();
  }

  #endPiece(): void {
    this.#pieces.push(this.#unsorted.sort(this.#compare));
    this.#unsorted = [];
  }

  #takePieces(): Rows[] {
    this.#endPiece();
    return this.#pieces.splice(0).map((piece) => inBatches(piece));
  }

  async #writeRun(sources: readonly Rows[]): Promise<Segment[]> {
    const run: Segment[] = [];
    for await (const batch of mergeAll(sources, this.#compare)) await this.#file.write(batch, run);
    return run;
  }
}

function mergeAll(sources: readonly Rows[], compare: CompareRows): Rows {
  if (sources.length < 2) return sources[0] ?? [];
  const middle = sources.length >> 1;
  return mergeTwo(mergeAll(sources.slice(0, middle), compare), mergeAll(sources.slice(middle), compare), compare);
}

class Cursor {
  readonly #batches: AsyncIterator<Batch> | Iterator<Batch>;
  #batch: Batch = [];
  #at = 0;

  constructor(rows: Rows) {
    this.#batches = Symbol.asyncIterator in rows ? rows[Symbol.asyncIterator]() : rows[Symbol.iterator]();
  }

  /** Undefined at the end of a batch. */
  get row(): Value[] | undefined {
    return this.#batch[this.#at];
  }

  take(): Value[] {
    return this.#batch[this.#at++] as Value[];
  }

  takeBatch(): Batch {
    return this.#batch.splice(this.#at);
  }

  /** False at the end of the rows. */
  async refill(): Promise<boolean> {
    if (this.row === undefined) [this.#batch, this.#at] = [(await this.#batches.next()).value ?? [], 0];
    return this.row !== undefined;
  }
}

async function* mergeTwo(earlier: Rows, later: Rows, compare: CompareRows): AsyncGenerator<Batch> {
  const [left, right] = [new Cursor(earlier), new Cursor(later)];
  while ((await left.refill()) && (await right.refill())) {
    const merged: Batch = [];
    while (left.row !== undefined && right.row !== undefined) merged.push((compare(left.row, right.row) <= 0 ? left : right).take());
    yield* inBatches(merged);
  }
  for (const rest of [left, right]) while (await rest.refill()) yield rest.takeBatch();
}
