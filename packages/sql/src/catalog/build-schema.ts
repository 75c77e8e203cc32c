/** Turns stored entries into the values that statements use. */
import { assert } from "@skein/base";
import { sqlTypeOf } from "@skein/expression";
import type { ForeignKeyDefinition } from "@skein/mysql";
import { type Entry, primaryKeyId, type TableEntry } from "./entry.ts";
import type { Database, Reference, Schema } from "./schema.ts";
import { type Column, type ForeignKey, type Index, type ReferentialAction, sameName, type Table, type View } from "./table.ts";

/** Equal for names that mean the same table. No name contains U+0000. */
export const nameKey = (database: string, name: string): string => `${database}\0${name}`.toLowerCase();

/** Of two entries with the same name, the later one counts. */
export function buildSchema(version: number, entries: Iterable<Entry>): Schema {
  const databases = new Map<string, Database>();
  const tables = new Map<string, Table | View>();
  for (const entry of entries) {
    if (entry.kind === "database") databases.set(entry.name.toLowerCase(), entry);
    else if (entry.kind !== "job") {
      const table = entry.kind === "table" ? tableOf(entry) : entry;
      tables.set(nameKey(table.database, table.name), table);
    }
  }
  const byDatabase = Map.groupBy(tables.values(), (table) => table.database.toLowerCase());
  const references = Map.groupBy(tables.values().flatMap(referencesFrom), ({ foreignKey }) =>
    nameKey(foreignKey.parentDatabase, foreignKey.parentTable),
  );
  return {
    version,
    databases: () => [...databases.values()].sort(byName),
    database: (name) => databases.get(name.toLowerCase()),
    tables: (database) => byDatabase.get(database.toLowerCase())?.toSorted(byName) ?? [],
    table: (database, name) => tables.get(nameKey(database, name)),
    referencesTo: (parent) => references.get(nameKey(parent.database, parent.name)) ?? [],
  };
}

const byName = (left: { readonly name: string }, right: { readonly name: string }) => (left.name < right.name ? -1 : 1);

function referencesFrom(child: Table | View): Reference[] {
  return child.kind === "table" ? child.foreignKeys.map((foreignKey) => ({ child, foreignKey })) : [];
}

const builtTables = new WeakMap<TableEntry, Table>();

/** The same entry always gives the same object. */
export function tableOf(entry: TableEntry): Table {
  let table = builtTables.get(entry);
  if (table === undefined) {
    table = buildTable(entry);
    builtTables.set(entry, table);
  }
  return table;
}

function buildTable(entry: TableEntry): Table {
  const { definition } = entry;
  const columns = buildColumns(entry);
  const indexes = entry.indexes.map(
    (index): Index => ({
      ...index,
      parts: index.parts.map(({ columnId, prefixLength }) => ({ column: columnWhere(columns, ({ id }) => id === columnId), prefixLength })),
    }),
  );
  return {
    kind: "table",
    id: entry.id,
    counterId: entry.counterId,
    database: definition.schema,
    name: definition.name,
    columns,
    primaryKey: indexes.find(({ id }) => id === primaryKeyId),
    indexes: indexes.filter(({ id }) => id !== primaryKeyId),
    foreignKeys: definition.foreignKeys.map((key) => buildForeignKey(key, definition.schema, columns)),
    checks: definition.checks,
    definition,
  };
}

function buildColumns(entry: TableEntry): Column[] {
  const columns = entry.definition.columns.map((column, offset): Column => {
    const stored = entry.columns[offset];
    assert(stored !== undefined, "every column has an id");
    return { ...column, ...stored, offset, type: sqlTypeOf(column.type), state: "public" };
  });
  for (const column of entry.writeOnlyColumns) {
    // No real column's name ends in a space.
    const name = `column ${column.id} `;
    columns.push({ ...column, name, nullable: true, offset: columns.length, type: sqlTypeOf(column.type), state: "writeOnly" });
  }
  return columns;
}

function buildForeignKey(key: ForeignKeyDefinition, database: string, columns: readonly Column[]): ForeignKey {
  return {
    name: key.name,
    columns: key.columns.map((name) => columnWhere(columns, (column) => sameName(column.name, name))),
    parentDatabase: key.referencedSchema ?? database,
    parentTable: key.referencedTable,
    parentColumns: key.referencedColumns,
    onDelete: actionOf(key.onDelete),
    onUpdate: actionOf(key.onUpdate),
  };
}

function actionOf(sql: string | undefined): ReferentialAction {
  if (sql === "CASCADE") return "cascade";
  return sql === "SET NULL" ? "setNull" : "restrict";
}

function columnWhere(columns: readonly Column[], matches: (column: Column) => boolean): Column {
  const column = columns.find(matches);
  assert(column !== undefined, "keys consist of the table's columns");
  return column;
}
