import type { Accumulator, Row, Value } from "@skein/expression";
import { type Batch, inBatches } from "./batches.ts";
import type { Run } from "./operator.ts";
import { type CompareRows, Sorter } from "./sorter.ts";
import { Reservation, rowBytes } from "./workspace.ts";

/** A *partial row* holds the key values of a group, followed by the states of its aggregates. */
export interface GroupShape {
  readonly keyCount: number;
  readonly hashKey: (row: Row) => Value;
  readonly compareKeys: CompareRows;
  readonly accumulators: readonly Accumulator[];
}

export interface Group {
  readonly keys: Row;
  readonly states: readonly Value[][];
  bytes: number;
  /** Changed since `bytes` was computed. */
  isChanged: boolean;
}

const groupOverheadBytes = 160;

/** Groups in a hash table. When it is full they move to a sorter, which brings the parts of each group together at the end. */
export class GroupTable implements AsyncDisposable {
  readonly #shape: GroupShape;
  readonly #run: Run;
  readonly #memory: Reservation;
  readonly #groups = new Map<Value, Group>();
  readonly #changed: Group[] = [];
  #spilled: Sorter | undefined;

  constructor(shape: GroupShape, run: Run) {
    this.#shape = shape;
    this.#run = run;
    this.#memory = new Reservation(run.workspace);
  }

  /** The group for a row that starts with its key values. Valid until `endBatch`. */
  find(row: Row): Group {
    const key = this.#shape.hashKey(row);
    let group = this.#groups.get(key);
    if (group === undefined) {
      group = this.#start(row);
      this.#groups.set(key, group);
      this.#memory.add(groupOverheadBytes + 2 * rowBytes(group.keys));
    }
    if (!group.isChanged) this.#changed.push(group);
    group.isChanged = true;
    return group;
  }

  merge(group: Group, partial: Row): void {
    let start = this.#shape.keyCount;
    for (const [at, state] of group.states.entries()) {
      this.#shape.accumulators[at]?.merge(state, partial.slice(start, start + state.length), this.#run.evaluation);
      start += state.length;
    }
  }

  async endBatch(): Promise<void> {
    for (const group of this.#changed.splice(0)) {
      const bytes = group.states.reduce((sum, state) => sum + rowBytes(state), 0);
      this.#memory.add(bytes - group.bytes);
      group.bytes = bytes;
      group.isChanged = false;
    }
    if (this.#memory.isFull) await this.#spill();
  }

  async *results(): AsyncGenerator<Batch> {
    if (this.#spilled === undefined) return yield* inBatches(this.#groups.values().map((group) => this.#finish(group)));
    await this.#spill();
    let group: Group | undefined;
    for await (const partials of this.#spilled.sorted()) {
      const finished: Batch = [];
      for (const partial of partials) {
        if (group === undefined || this.#shape.compareKeys(group.keys, partial) !== 0) {
          if (group !== undefined) finished.push(this.#finish(group));
          group = this.#start(partial);
        }
        this.merge(group, partial);
      }
      if (finished.length > 0) yield finished;
    }
    if (group !== undefined) yield [this.#finish(group)];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#memory.release();
    await this.#spilled?.[Symbol.asyncDispose]();
  }

  #start(row: Row): Group {
    const { keyCount, accumulators } = this.#shape;
    return { keys: row.slice(0, keyCount), states: accumulators.map((accumulator) => accumulator.start()), bytes: 0, isChanged: false };
  }

  #finish({ keys, states }: Group): Value[] {
    return keys.concat(this.#shape.accumulators.map((accumulator, at) => accumulator.finish(states[at] as Value[], this.#run.evaluation)));
  }

  async #spill(): Promise<void> {
    this.#spilled ??= new Sorter(this.#run.workspace, this.#shape.compareKeys);
    this.#memory.release();
    const partials = this.#groups.values().map(({ keys, states }) => keys.concat(...states));
    for (const batch of inBatches(partials)) await this.#spilled.add(batch);
    this.#groups.clear();
    await this.#spilled.spill();
  }
}
