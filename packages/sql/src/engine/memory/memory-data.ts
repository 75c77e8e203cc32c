import { assert, type Clock } from "@skein/base";
import { type KeyRange, type KeySpace, metaSpace, spaceOfKey } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import { SortedKeys } from "../sorted-keys.ts";
import { LockTable } from "./row-locks.ts";

/** A key's committed versions and the changes of open transactions, each oldest first. */
export interface Slot {
  readonly key: ByteString;
  readonly versions: { readonly commitNumber: number; readonly value: ByteString | null }[];
  readonly changes: Change[];
}

export interface Change {
  readonly slot: Slot;
  readonly writer: object;
  /** The position in the writer's undo log. */
  readonly sequence: number;
  readonly value: ByteString | null;
  readonly isKept: boolean;
  /** Set if the key must not exist. */
  readonly duplicate: (() => Error) | undefined;
}

interface Space {
  readonly slots: Map<ByteString, Slot>;
  readonly order: SortedKeys;
}

/** What all transactions of a memory database share. Old versions are never purged: it lives only as long as a test. */
export class MemoryData {
  readonly clock: Clock;
  readonly locks = new LockTable();
  commitNumber = 0;
  readonly #spaces = new Map<KeySpace, Space>();
  #nowMs = 0;

  constructor(clock: Clock) {
    this.clock = clock;
    this.createSpace(metaSpace);
  }

  nowMs(): number {
    this.#nowMs = Math.max(this.#nowMs, this.clock.nowMs());
    return this.#nowMs;
  }

  createSpace(space: KeySpace): void {
    if (!this.#spaces.has(space)) this.#spaces.set(space, { slots: new Map(), order: new SortedKeys() });
  }

  dropSpace(space: KeySpace): void {
    const commitNumber = ++this.commitNumber;
    for (const { versions } of this.#spaces.get(space)?.slots.values() ?? []) versions.push({ commitNumber, value: null });
  }

  find(key: ByteString): Slot | undefined {
    return this.#spaces.get(spaceOfKey(key))?.slots.get(key);
  }

  findOrAdd(key: ByteString): Slot {
    const space = this.#spaces.get(spaceOfKey(key));
    assert(space !== undefined, "a key space is created before it is written to");
    let slot = space.slots.get(key);
    if (slot === undefined) {
      slot = { key, versions: [], changes: [] };
      space.slots.set(key, slot);
      space.order.add(key);
    }
    return slot;
  }

  keysIn(range: KeyRange, reverse: boolean): Iterable<ByteString[]> {
    return this.#spaces.get(spaceOfKey(range.start))?.order.batches(range, reverse) ?? [];
  }
}
