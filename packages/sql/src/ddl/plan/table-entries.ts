/** Gives ids to the columns and indexes of a definition. */
import { assert } from "@skein/base";
import type { IndexDefinition, TableDefinition } from "@skein/mysql";
import { tableOf } from "../../catalog/build-schema.ts";
import { primaryKeyId, type StoredColumn, type StoredIndex, type TableEntry } from "../../catalog/entry.ts";
import { sameName } from "../../catalog/table.ts";
import type { SessionContext } from "../../context/context.ts";
import { checkTable } from "./check-table.ts";
import { checkExpressions, initialValue } from "./expressions.ts";

/** The columns and indexes that a change keeps, by their new names in lower case. */
export interface Survivors {
  readonly columns: ReadonlyMap<string, StoredColumn>;
  readonly indexes: ReadonlyMap<string, StoredIndex>;
}

type Counters = Pick<TableEntry, "id" | "counterId" | "lastColumnId" | "lastIndexId">;

export function newTableEntry(id: number, definition: TableDefinition, context: SessionContext): TableEntry {
  return changedTableEntry(
    { id, lastColumnId: 0, lastIndexId: primaryKeyId },
    definition,
    { columns: new Map(), indexes: new Map() },
    context,
  );
}

/** Throws if the definition is not valid. */
export function changedTableEntry(
  before: Counters,
  definition: TableDefinition,
  survivors: Survivors,
  context: SessionContext,
): TableEntry {
  const entry = assignIds(before, definition, survivors);
  const table = tableOf(entry);
  checkTable(table);
  checkExpressions(table, context);
  const columns = table.columns.map((column) => ({
    id: column.id,
    missingValue: column.id > before.lastColumnId ? initialValue(column, table, context) : column.missingValue,
  }));
  return { ...entry, columns };
}

function haveSameEntries(left: Pick<StoredIndex, "parts"> | undefined, right: Pick<StoredIndex, "parts"> | undefined): boolean {
  return JSON.stringify(left?.parts) === JSON.stringify(right?.parts);
}

function assignIds(before: Counters, definition: TableDefinition, survivors: Survivors): TableEntry {
  let { lastColumnId, lastIndexId } = before;
  const columns = definition.columns.map(
    ({ name }) => survivors.columns.get(name.toLowerCase()) ?? { id: ++lastColumnId, missingValue: null },
  );
  const indexes = definition.indexes.map((written): StoredIndex => {
    const index = storedIndex(written, definition, columns);
    if (written.kind === "primary" && index.parts.every((part) => part.prefixLength === undefined)) return { ...index, id: primaryKeyId };
    const old = survivors.indexes.get(index.name.toLowerCase());
    return { ...index, id: old?.unique === index.unique && haveSameEntries(old, index) ? old.id : ++lastIndexId };
  });
  return {
    kind: "table",
    id: before.id,
    counterId: before.counterId,
    definition,
    columns,
    writeOnlyColumns: [],
    indexes,
    lastColumnId,
    lastIndexId,
    gate: "open",
    readableFrom: 0,
  };
}

function storedIndex(index: IndexDefinition, table: TableDefinition, columns: readonly StoredColumn[]): Omit<StoredIndex, "id"> {
  const parts = index.parts.map(({ column, prefixLength }) => {
    const stored = columns[table.columns.findIndex(({ name }) => sameName(name, column ?? ""))];
    assert(stored !== undefined, "keys consist of the table's columns");
    return { columnId: stored.id, prefixLength };
  });
  return { name: index.name, unique: index.kind !== "index", invisible: index.invisible ?? false, state: "public", parts };
}
