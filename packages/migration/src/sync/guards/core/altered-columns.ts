/** What an ALTER has done to a table's columns, as its definitions before and after show it. */
import { type ColumnDefinition, findColumn, type TableDefinition } from "@skein/mysql";

/** None for a new table, which has no rows to fill. */
export function addedColumns(before: TableDefinition | null, after: TableDefinition): ColumnDefinition[] {
  return after.columns.filter(({ name }) => before?.columns.every((column) => column.name !== name));
}

/** An INET4 column that has become INET6. */
export function widenedAddresses(before: TableDefinition, after: TableDefinition): ColumnDefinition | undefined {
  return after.columns.find(({ name, type }) => type.name === "inet6" && findColumn(before.columns, name)?.type.name === "inet4");
}
