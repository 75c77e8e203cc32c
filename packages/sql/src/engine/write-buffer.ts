import type { KeyRange } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import { engineErrors } from "./errors.ts";
import { SortedKeys } from "./sorted-keys.ts";
import type { DuplicateError, Savepoint } from "./storage.ts";

export interface Write {
  readonly key: ByteString;
  /** Null: deleted. */
  readonly value: ByteString | null;
  /** See `Transaction.keep`. */
  readonly isKept: boolean;
  /** Set on a key's first write, if the key must not exist in the store. */
  readonly duplicate: DuplicateError | null;
  readonly sequence: number;
  readonly previous: Write | undefined;
}

/** A Raft entry holds 8 MiB. */
const entryBytesMax = 6 * 1024 * 1024;
/** The memory that a write takes besides its key and value. */
const overheadBytes = 200;

/** A transaction's writes until its commit. Overwritten values stay, for savepoints and for readers that were opened earlier. */
export class WriteBuffer {
  readonly #bytesMax: number;
  readonly #log: Write[] = [];
  readonly #newest = new Map<ByteString, Write>();
  /** Brought up to date by scans only, so that bulk loads do not pay for it. May hold keys whose writes were undone. */
  #order: SortedKeys | undefined;
  #orderedUpTo: Savepoint = 0;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get savepoint(): Savepoint {
    return this.#log.length;
  }

  add(key: ByteString, value: ByteString | null, isKept = false, duplicate: DuplicateError | null = null): void {
    const write = { key, value, isKept, duplicate, sequence: this.#log.length, previous: this.#newest.get(key) };
    const bytes = sizeOf(write);
    if (bytes > entryBytesMax) throw engineErrors.entryTooLarge(bytes, entryBytesMax);
    this.charge(bytes);
    this.#log.push(write);
    this.#newest.set(key, write);
  }

  /** Counts a write or a lock against the transaction's limit. */
  charge(bytes: number): void {
    if (this.#bytes + bytes + overheadBytes > this.#bytesMax) throw engineErrors.transactionTooLarge(this.#bytesMax);
    this.#bytes += bytes + overheadBytes;
  }

  get(key: ByteString, before: Savepoint = this.savepoint): Write | undefined {
    let write = before === 0 ? undefined : this.#newest.get(key);
    while (write !== undefined && write.sequence >= before) write = write.previous;
    return write;
  }

  /** The error to report if the key turns out to exist; null if it may. */
  duplicateOf(key: ByteString): Error | null {
    const newest = this.get(key);
    if (newest === undefined) return null;
    const { duplicate, value } = firstWrite(newest);
    return duplicate?.(key, value ?? "") ?? null;
  }

  since(savepoint: Savepoint): Write[] {
    return this.#log.slice(savepoint);
  }

  /** The last write of each key that the commit must change, in key order. */
  changes(): Write[] {
    return [...this.#newest.values()].filter(({ isKept }) => !isKept).sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  *scan(range: KeyRange, reverse: boolean, before: Savepoint): Generator<Write, undefined> {
    if (before === 0) return;
    this.#order ??= new SortedKeys();
    for (const { key } of this.since(this.#orderedUpTo)) this.#order.add(key);
    this.#orderedUpTo = this.savepoint;
    for (const keys of this.#order.batches(range, reverse)) {
      for (const key of keys) {
        const write = this.get(key, before);
        if (write !== undefined) yield write;
      }
    }
  }

  touches(range: KeyRange, before: Savepoint): boolean {
    return before > 0 && this.scan(range, false, before).next().done !== true;
  }

  rollbackTo(savepoint: Savepoint): void {
    for (const write of this.#log.splice(savepoint).reverse()) {
      if (write.previous === undefined) this.#newest.delete(write.key);
      else this.#newest.set(write.key, write.previous);
      this.#bytes -= sizeOf(write) + overheadBytes;
    }
    this.#orderedUpTo = Math.min(this.#orderedUpTo, savepoint);
  }
}

export function firstWrite(newest: Write): Write {
  let write = newest;
  while (write.previous !== undefined) write = write.previous;
  return write;
}

const sizeOf = ({ key, value }: Write): number => key.length + (value?.length ?? 0);
