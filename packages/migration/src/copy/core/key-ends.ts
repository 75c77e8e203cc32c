/** What a server looks at, in the tables at either end, before it accepts a foreign key. */
import type { TableDefinition } from "@skein/mysql";

/** The columns of `other` that a foreign key joins to `table`, in either direction. */
export function joinedColumns(table: TableDefinition, other: TableDefinition): string[] {
  const keys = (child: TableDefinition, parent: TableDefinition) =>
    child.foreignKeys.filter((key) => (key.referencedSchema ?? child.schema) === parent.schema && key.referencedTable === parent.name);
  return [...keys(table, other).flatMap((key) => key.referencedColumns), ...keys(other, table).flatMap((key) => key.columns)];
}

/** Whether these columns, or the indexes and foreign keys on them, are not the same in both versions of a table. */
export function differsAt(columns: readonly string[], before: TableDefinition, after: TableDefinition): boolean {
  const isJoined = (name: string | null) => columns.some((column) => column.toLowerCase() === name?.toLowerCase());
  const facts = (table: TableDefinition) =>
    JSON.stringify([
      table.engine,
      table.partitioning,
      table.columns.filter(({ name }) => isJoined(name)),
      table.indexes.filter(({ parts }) => parts.some(({ column }) => isJoined(column))),
      table.foreignKeys.filter((key) => key.columns.some(isJoined)),
    ]);
  return facts(before) !== facts(after);
}
