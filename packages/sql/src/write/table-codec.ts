/** The keys and values that a row of a table is stored as. A row holds a value for each of `table.columns`, generated ones included. */
import {
  decodeUtf8,
  defaultEvalSettings,
  encodeIndexValue,
  encodeRow,
  formatter,
  type Handle,
  handleOfEntry,
  handleOfRecord,
  indexSpace,
  isIndexKey,
  type KeySpace,
  type Pair,
  type Row,
  type RowDecoder,
  recordSpace,
  rowDecoder,
  type SqlError,
  type Value,
} from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import type { Index, Table } from "../catalog/table.ts";
import type { DuplicateError } from "../engine/storage.ts";
import { keyEncoders } from "../execute/key-ranges.ts";
import { writeErrors } from "./errors.ts";

export interface IndexEntry extends Pair {
  readonly index: Index;
  /** The key lacks the handle, so rows with equal values compete for it. */
  readonly isUnique: boolean;
}

export interface StoredRow {
  readonly values: Row;
  readonly handle: Handle;
  /** The key of the record. */
  readonly key: ByteString;
  /** One for each secondary index, whatever its state. */
  readonly entries: readonly IndexEntry[];
}

interface KeyLayout {
  readonly space: KeySpace;
  readonly encoders: readonly ((value: Value) => ByteString)[];
  readonly coveredIds: readonly number[];
  readonly coveredOffsets: readonly number[];
}

const shownBytesMax = 192;
/** Not public, so that a reused row id is an error and never replaces a row. */
const hiddenKey: Index = { id: 0, name: "_tidb_rowid", unique: true, parts: [], state: "writeOnly", invisible: true };
const codecs = new WeakMap<Table, TableCodec>();

export function codecOf(table: Table): TableCodec {
  let codec = codecs.get(table);
  if (codec === undefined) {
    codec = new TableCodec(table);
    codecs.set(table, codec);
  }
  return codec;
}

export class TableCodec {
  readonly table: Table;
  readonly decode: RowDecoder;
  /** The primary key, or a stand-in for the hidden row id. */
  readonly recordIndex: Index;
  readonly duplicateRecord: DuplicateError = (key, value) => this.duplicate(this.recordIndex, this.decode(key, value));
  readonly #space: KeySpace;
  readonly #columnIds: readonly number[];
  /** In the order of SHOW CREATE TABLE, which decides the row that an upsert changes when several keys conflict. */
  readonly #indexes: readonly Index[];
  readonly #layouts = new Map<number, KeyLayout>();

  constructor(table: Table) {
    this.table = table;
    this.decode = rowDecoder(table.columns.map(({ id, missingValue }) => ({ id, missing: missingValue })));
    this.recordIndex = table.primaryKey ?? hiddenKey;
    this.#space = recordSpace(table.id);
    this.#columnIds = table.columns.map(({ id }) => id);
    const names = table.definition.indexes.map(({ name }) => name);
    const position = (index: Index) => (index.state === "public" ? names.indexOf(index.name) : names.length);
    this.#indexes = table.indexes.toSorted((left, right) => position(left) - position(right));
  }

  /** Undefined if the table has a hidden row id instead of a primary key. */
  handleOf(row: Row): Handle | undefined {
    const { primaryKey } = this.table;
    return primaryKey && encodeParts(this.#layoutOf(primaryKey), keyValues(primaryKey, row));
  }

  record(row: Row, handle: Handle): Pair {
    return { key: this.recordKey(handle), value: encodeRow(this.#columnIds, row) };
  }

  recordKey(handle: Handle): ByteString {
    return this.#space + handle;
  }

  /** The key of the record that an index entry points to, or a record's own key. */
  recordKeyOf({ key, value }: Pair): ByteString {
    return isIndexKey(key) ? this.recordKey(handleOfEntry(value)) : key;
  }

  entry(index: Index, row: Row, handle: Handle): IndexEntry {
    const { coveredIds, coveredOffsets } = this.#layoutOf(index);
    const values = keyValues(index, row);
    const isUnique = index.unique && !values.includes(null);
    const covered = coveredOffsets.map((offset) => row[offset] ?? null);
    const key = this.keyPrefix(index, values) + (isUnique ? "" : handle);
    return { index, isUnique, key, value: encodeIndexValue(handle, coveredIds, covered) };
  }

  /** The start of all keys of an index, or of the primary key, whose first columns have these values. */
  keyPrefix(index: Index, values: Row): ByteString {
    const layout = this.#layoutOf(index);
    return layout.space + encodeParts(layout, values);
  }

  stored(values: Row, handle: Handle): StoredRow {
    return { values, handle, key: this.recordKey(handle), entries: this.#indexes.map((index) => this.entry(index, values, handle)) };
  }

  read(key: ByteString, value: ByteString): StoredRow {
    return this.stored(this.decode(key, value), handleOfRecord(key));
  }

  updated(before: StoredRow, values: Row): StoredRow {
    return this.stored(values, this.handleOf(values) ?? before.handle);
  }

  duplicate(index: Index, row: Row): SqlError {
    const values = index.parts.map(({ column }) => formatter(column.type)(row[column.offset] ?? null, defaultEvalSettings));
    return writeErrors.duplicate(decodeUtf8(values.join("-").slice(0, shownBytesMax)), `${this.table.name}.${index.name}`);
  }

  #layoutOf(index: Index): KeyLayout {
    let layout = this.#layouts.get(index.id);
    if (layout === undefined) {
      layout = keyLayout(this.table, index);
      this.#layouts.set(index.id, layout);
    }
    return layout;
  }
}

const keyValues = (index: Index, row: Row) => index.parts.map(({ column }) => row[column.offset] ?? null);

function encodeParts({ encoders }: KeyLayout, values: Row): ByteString {
  let parts = "";
  for (let at = 0; at < values.length; at++) parts += encoders[at]?.(values[at] ?? null);
  return parts;
}

function keyLayout(table: Table, index: Index): KeyLayout {
  const wholeParts = [...index.parts, ...(table.primaryKey?.parts ?? [])].filter(({ prefixLength }) => prefixLength === undefined);
  const covered = [...new Set(wholeParts.map(({ column }) => column))];
  return {
    space: index === table.primaryKey ? recordSpace(table.id) : indexSpace(table.id, index.id),
    encoders: keyEncoders(table, index).map(({ encode }) => encode),
    coveredIds: covered.map(({ id }) => id),
    coveredOffsets: covered.map(({ offset }) => offset),
  };
}
