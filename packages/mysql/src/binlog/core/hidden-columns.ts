/**
 * Columns that MariaDB logs but omits from SHOW CREATE TABLE. They follow all other columns:
 *
 *   row_start, row_end   of a system-versioned table without such columns of its own: two timestamps with microseconds
 *   DB_ROW_HASH_n        of each unique key that is kept as a hash (on a TEXT, or longer than an index can be): a bigint,
 *                        which from MariaDB 11 on the images of updated and deleted rows leave out
 */
import { isUnique, type TableDefinition } from "../../core/table.ts";
import { columnType, type MappedColumn, type TableMap } from "./table-map.ts";

/** The number of logged columns beyond the definition's; null if the two structures do not match. */
export function hiddenColumnCount({ columns }: TableMap, definition: TableDefinition): number | null {
  const hidden = columns.slice(definition.columns.length);
  if (columns.length < definition.columns.length) return null;
  const times = hasHiddenPeriod(definition) ? 2 : 0;
  const hashes = hidden.slice(times);
  const hashesMax = definition.indexes.filter(isUnique).length;
  const isKnown = hidden.length >= times && hidden.slice(0, times).every(isTime) && hashes.every(isHash) && hashes.length <= hashesMax;
  return isKnown ? hidden.length : null;
}

/** Whether the logged rows fit this definition: the same column count, and the same names if the log has them. */
export function fitsLog(map: TableMap, definition: TableDefinition): boolean {
  if (hiddenColumnCount(map, definition) === null) return false;
  return definition.columns.every(({ name }, at) => {
    const logged = map.columns[at]?.name ?? null;
    return logged === null || logged.toLowerCase() === name.toLowerCase();
  });
}

export function hasHiddenPeriod({ options, columns }: TableDefinition): boolean {
  return options?.includes("WITH SYSTEM VERSIONING") === true && !columns.some(isRowEnd);
}

export const isVersioned = (table: TableDefinition): boolean => hasHiddenPeriod(table) || table.columns.some(isRowEnd);

export function isRowStart({ attributes }: TableDefinition["columns"][number]): boolean {
  return attributes?.includes("GENERATED ALWAYS AS ROW START") === true;
}

export function isRowEnd({ attributes }: TableDefinition["columns"][number]): boolean {
  return attributes?.includes("GENERATED ALWAYS AS ROW END") === true;
}

/** Whether the column is a hidden hash. Without a definition, only its logged name identifies it. */
export function isHiddenHash(column: MappedColumn, at: number, definition: TableDefinition | null): boolean {
  return isHash(column) && (definition === null ? column.name !== null : at >= definition.columns.length);
}

function isTime({ type, meta, name }: MappedColumn): boolean {
  return type === columnType.timestamp2 && meta === 6 && (name === null || name === "row_start" || name === "row_end");
}

function isHash({ type, name }: MappedColumn): boolean {
  return type === columnType.longlong && (name === null || name.startsWith("DB_ROW_HASH_"));
}
