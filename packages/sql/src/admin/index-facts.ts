/** Relates the entries of one index to the records of its table. */
import {
  decodeUtf8,
  formatter,
  type Handle,
  handleOfEntry,
  handleOfRecord,
  type Integer,
  intOfHandle,
  type Pair,
  recordSpace,
  rowDecoder,
  type Value,
} from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Column, Index, Table } from "../catalog/table.ts";
import { codecOf } from "../write/table-codec.ts";

export interface TableIndex {
  readonly table: Table;
  readonly index: Index;
}

const shownBytesMax = 64;

export function entryOfRecord({ table, index }: TableIndex, { key, value }: Pair): Pair {
  const codec = codecOf(table);
  return codec.entry(index, codec.decode(key, value), handleOfRecord(key));
}

export const recordKeyOfEntry = (table: Table, entryValue: ByteString): ByteString => recordSpace(table.id) + handleOfEntry(entryValue);

/** Whether the entry points to a row that is missing or belongs under another key. */
export function isDangling(target: TableIndex, entry: Pair, recordValue: ByteString | null | undefined): boolean {
  if (recordValue === null || recordValue === undefined) return true;
  return entryOfRecord(target, { key: recordKeyOfEntry(target.table, entry.value), value: recordValue }).key !== entry.key;
}

/** Undefined if the handles of the table are not integers. */
export function integerHandles({ primaryKey }: Table): ((handle: Handle) => Integer) | undefined {
  const [first, second] = primaryKey?.parts ?? [];
  if (second !== undefined || (first !== undefined && first.column.type.kind !== "integer")) return undefined;
  return (handle) => intOfHandle(handle, first?.column.type.unsigned);
}

/** Reads columns from a record or an entry. */
export function valuesIn(pair: Pair, columns: readonly Column[]): Value[] {
  return rowDecoder(columns.map(({ id, missingValue }) => ({ id, missing: missingValue })))(pair.key, pair.value);
}

/** The index's values in an entry. Entries do not hold the columns of which only a prefix is indexed. */
export function describeValues(index: Index, entry: Pair): string {
  const describe = ({ column, prefixLength }: Index["parts"][number]) => {
    if (prefixLength !== undefined) return "…";
    const text = formatter(column.type)(valuesIn(entry, [column])[0] ?? null, { timeZone: "SYSTEM" });
    return text === null ? "NULL" : decodeUtf8(text.slice(0, shownBytesMax));
  };
  return index.parts.map(describe).join(", ");
}

/** The primary key, or else the hidden row id, of the row that an entry points to. */
export function describeHandle({ primaryKey }: Table, entry: Pair): string {
  return primaryKey === undefined ? String(intOfHandle(handleOfEntry(entry.value))) : describeValues(primaryKey, entry);
}
