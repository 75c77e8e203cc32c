/** The effect of inserting, updating or deleting one row on its record and index entries. */
import { handleOfEntry, type Pair } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Index } from "../catalog/table.ts";
import type { Transaction } from "../engine/storage.ts";
import type { LockedKeys } from "./locked-keys.ts";
import type { IndexEntry, StoredRow, TableCodec } from "./table-codec.ts";

export interface RowChange {
  readonly codec: TableCodec;
  /** Current, and its record is locked. */
  readonly before: StoredRow | undefined;
  readonly after: StoredRow | undefined;
}

/** The record or entry of another row that occupies a key. */
export interface Conflict extends Pair {
  readonly index: Index;
}

const isSame = (entry: IndexEntry, other: IndexEntry | undefined) => entry.key === other?.key && entry.value === other.value;
const acceptsEntries = ({ index }: IndexEntry) => index.state !== "deleteOnly";

/** The keys that other rows may compete for. They must be locked before `findConflict` and `writeChange`. */
export function contestedKeys({ before, after }: RowChange): ByteString[] {
  const keys = after === undefined || after.key === before?.key ? [] : [after.key];
  before?.entries.forEach((entry, at) => {
    if (entry.isUnique && !isSame(entry, after?.entries[at])) keys.push(entry.key);
  });
  after?.entries.forEach((entry, at) => {
    if (entry.isUnique && acceptsEntries(entry) && !isSame(entry, before?.entries[at])) keys.push(entry.key);
  });
  return keys;
}

export function findConflict({ codec, before, after }: RowChange, locked: LockedKeys): Conflict | undefined {
  if (after === undefined) return undefined;
  const record = after.key === before?.key ? null : locked.get(after.key);
  if (record !== null) return { index: codec.recordIndex, key: after.key, value: record };
  for (const [at, entry] of after.entries.entries()) {
    if (!entry.isUnique || !acceptsEntries(entry) || isSame(entry, before?.entries[at])) continue;
    const value = locked.get(entry.key);
    if (value !== null && handleOfEntry(value) !== before?.handle) return { index: entry.index, key: entry.key, value };
  }
  return undefined;
}

export function writeChange({ codec, before, after }: RowChange, locked: LockedKeys, transaction: Transaction): void {
  if (before !== undefined && before.key !== after?.key) locked.write(before.key, null);
  if (after !== undefined) locked.write(after.key, codec.record(after.values, after.handle).value);
  before?.entries.forEach((entry, at) => {
    if (!isSame(entry, after?.entries[at]) && belongsTo(before, entry, locked)) locked.write(entry.key, null);
  });
  after?.entries.forEach((entry, at) => {
    if (!isSame(entry, before?.entries[at])) {
      if (acceptsEntries(entry)) locked.write(entry.key, entry.value);
    } else if (entry.index.state === "public") transaction.keep(entry.key, entry.value);
  });
}

/** While a unique index is being built, or when it is damaged, the key may be held by another row with the same values. */
function belongsTo(row: StoredRow, entry: IndexEntry, locked: LockedKeys): boolean {
  const value = entry.isUnique ? locked.get(entry.key) : null;
  return value === null || handleOfEntry(value) === row.handle;
}

/** Inserts rows without reading anything. The transaction finds duplicates when the statement ends or commits. */
export function insertUnchecked(codec: TableCodec, rows: readonly StoredRow[], transaction: Transaction): void {
  for (const { key, values, handle, entries } of rows) {
    transaction.insert(key, codec.record(values, handle).value, codec.duplicateRecord);
    for (const entry of entries) {
      if (!acceptsEntries(entry)) continue;
      if (entry.isUnique) transaction.insert(entry.key, entry.value, () => codec.duplicate(entry.index, values));
      else transaction.put(entry.key, entry.value);
    }
  }
}
