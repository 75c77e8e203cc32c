/** What an ALTER has done to a table's columns, as its definitions before and after show it. */
import { type ColumnDefinition, findColumn, type TableDefinition, typeFacts } from "@skein/mysql";

/** None for a new table, which has no rows to fill. */
export function addedColumns(before: TableDefinition | null, after: TableDefinition): ColumnDefinition[] {
  return after.columns.filter(({ name }) => before?.columns.every((column) => column.name !== name));
}

/** An INET4 column that has become INET6. */
export function widenedAddresses(before: TableDefinition, after: TableDefinition): ColumnDefinition | undefined {
  return after.columns.find(({ name, type }) => type.name === "inet6" && findColumn(before.columns, name)?.type.name === "inet4");
}

/** A FLOAT or DOUBLE that has fewer decimals now. Only a server that copies the table rounds its stored values. */
export function shortenedFloat(before: TableDefinition, after: TableDefinition): ColumnDefinition | undefined {
  return after.columns.find(({ name, type }, at) => {
    const was = (findColumn(before.columns, name) ?? before.columns[at])?.type;
    return typeFacts[type.name].family === "float" && was?.name === type.name && (type.decimals ?? Infinity) < (was.decimals ?? Infinity);
  });
}
