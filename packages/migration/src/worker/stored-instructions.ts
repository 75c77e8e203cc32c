/** The `binlog skip`, `replace` and `inject` of one start of a subtask, in the metadata store. A forgotten skip would let a DROP run. */
import { type KeyValue, type Metastore, textOf } from "@skein/metastore";
import type { Operator, OperatorStore } from "../sync/core/operators.ts";
import { keys } from "../wire/keys.ts";

interface InstructionsValue {
  readonly start: number;
  readonly streams: readonly (readonly [string, readonly Operator[]])[];
}

interface Start {
  readonly source: string;
  readonly task: string;
  /** The revision at which the stage key was created. */
  readonly id: number;
}

export class StoredInstructions implements OperatorStore {
  readonly #store: Metastore;
  readonly #start: Start;
  readonly #taken = new Set<string>();
  #streams: Map<string, readonly Operator[]> | null = null;
  #saving: Promise<unknown> = Promise.resolve();

  constructor(store: Metastore, start: Start) {
    this.#store = store;
    this.#start = start;
  }

  get key(): string {
    return keys.instructions(this.#start.source, this.#start.task);
  }

  /** Only the first value counts: later ones are this worker's own, and may be older than what it knows. */
  learn(item: KeyValue | null): void {
    const value = item === null ? null : (JSON.parse(textOf(item)) as InstructionsValue);
    this.#streams ??= new Map(value?.start === this.#start.id ? value.streams : []);
  }

  take(stream: string): readonly Operator[] | null {
    if (this.#taken.has(stream)) return null;
    this.#taken.add(stream);
    return this.#streams?.get(stream) ?? [];
  }

  async save(stream: string, operators: readonly Operator[]): Promise<void> {
    const { source, task, id } = this.#start;
    const plain = operators.map((operator) => ({ ...operator, position: { ...operator.position, gtidSet: null } }));
    const streams = (this.#streams ??= new Map()).set(stream, plain);
    const saved = this.#saving.then(() =>
      this.#store.txn({
        // A task that is removed meanwhile must leave nothing behind.
        compare: [{ key: keys.stage(source, task), target: "createRevision", is: "=", value: id }],
        success: [{ op: "put", key: this.key, value: JSON.stringify({ start: id, streams: [...streams] } satisfies InstructionsValue) }],
      }),
    );
    this.#saving = saved.catch(() => {}); // its own caller gets the error
    await saved;
  }
}
