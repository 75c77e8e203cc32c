/**
 * Secondary indexes are built faster from all rows at once than row by row, so a table that the copy makes gets them at its end.
 * Only those that nothing depends on meanwhile: keys that are not unique, of a table without foreign keys, and not the one that an
 * AUTO_INCREMENT column needs. Full-text indexes wait only if they have to.
 * A copy that is cut off finds them missing and builds them then.
 */
import { definitionToStatement, type IndexDefinition, printStatement, type TableDefinition } from "@skein/mysql";

export function lateIndexes(table: TableDefinition): readonly IndexDefinition[] {
  if (table.foreignKeys.length > 0) return [];
  // A table converted from Aria keeps this option only until its next ALTER.
  if (table.engine?.toLowerCase() !== "aria" && table.options?.some((option) => option.startsWith("PAGE_CHECKSUM"))) return [];
  const counter = table.columns.find(({ autoIncrement }) => autoIncrement === true)?.name.toLowerCase();
  const isFirstOf = (index: IndexDefinition) => index.parts[0]?.column?.toLowerCase() === counter;
  const isCounterKept = counter === undefined || table.indexes.some((index) => index.kind !== "index" && isFirstOf(index));
  const mayWait = (index: IndexDefinition) =>
    index.kind === "index" && (isCounterKept || !index.parts.some((part) => part.column?.toLowerCase() === counter));
  // Servers keep indexes in creation order, except that unique ones come first and full-text ones last.
  const isInOrder = (index: IndexDefinition) => mayWait(index) || (index.kind !== "index" && index.kind !== "spatial");
  // While a table has a full-text index, InnoDB takes its document ids only in ascending order.
  const numbersDocuments = table.columns.some(({ name }) => name === "FTS_DOC_ID");
  return table.indexes.filter((index, at) =>
    index.kind === "fulltext" ? numbersDocuments : mayWait(index) && table.indexes.slice(at + 1).every(isInOrder),
  );
}

export function withoutIndexes(table: TableDefinition, indexes: readonly IndexDefinition[]): TableDefinition {
  return { ...table, indexes: table.indexes.filter((index) => !indexes.includes(index)) };
}

/** The statements that add the missing indexes. InnoDB builds only one full-text index at a time. */
export function addIndexes(
  name: { readonly schema: string; readonly name: string },
  source: TableDefinition,
  target: TableDefinition,
  dialect: "mysql" | "mariadb" | "tidb",
): string[] {
  const there = new Set(target.indexes.map((index) => index.name.toLowerCase()));
  const missing = lateIndexes(source).filter((index) => !there.has(index.name.toLowerCase()));
  const { indexes } = definitionToStatement({ ...source, indexes: missing });
  const groups = Map.groupBy(indexes, (index, at) => (index.kind === "fulltext" ? at : -1));
  return Array.from(groups.values(), (group) =>
    printStatement({ kind: "alterTable", table: name, changes: group.map((index) => ({ kind: "addIndex", index })) }, { dialect }),
  ).filter((sql) => sql !== "");
}
