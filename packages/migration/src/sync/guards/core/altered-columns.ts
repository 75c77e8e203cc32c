/** What an ALTER has done to a table's columns, as its definitions before and after show it. */
import { type ColumnDefinition, findColumn, isIntegerType, isTextType, type TableDefinition, type TypeName, typeFacts } from "@skein/mysql";
import { holdsAllValues } from "../../../target/core/type-room.ts";
import { isConstant } from "../../online/core/tool-difference.ts";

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

/**
 * Whether a server had to work out values for existing rows. The binlog has the statement's time, and all servers agree on wider types,
 * on whole numbers, and on text that keeps its kind.
 */
export function computesValues(before: TableDefinition, after: TableDefinition, isStrict: boolean): boolean {
  const gone = addedColumns(after, before);
  return after.columns.some((column, at) => {
    const old = findColumn(before.columns, column.name) ?? gone.find((each) => each === before.columns[at]);
    if (column.generated !== undefined) return false;
    if (old === undefined) return !isConstant(column.defaultSql ?? "NULL") && !isClock(column.defaultSql ?? "");
    const areBoth = (is: (name: TypeName) => boolean) => is(old.type.name) && is(column.type.name);
    const isPlain =
      areBoth(isIntegerType) || areBoth(isTextType) || (isStrict && old.type.members !== undefined && old.type.name === column.type.name);
    return (!isStrict && old.nullable && !column.nullable) || !(isPlain || holdsAllValues(old.type, column.type));
  });
}

const isClock = (defaultSql: string): boolean => /^\(?(?:current_timestamp|now)(?:\(\d?\))?\)?$/i.test(defaultSql);
