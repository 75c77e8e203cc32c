/** Restrictions on how a table's rows are read and written. */
import { isRowStart, type ServerFlavor, type TableDefinition } from "@skein/mysql";

/** A sequence is one row of figures; a MERGE table shows the rows of others. */
export type TableKind = "table" | "sequence" | "merge";

export function tableKind({ options, engine }: TableDefinition): TableKind {
  if (options?.includes("SEQUENCE=1") === true) return "sequence";
  return /^mrg_/i.test(engine ?? "") ? "merge" : "table";
}

export const takesSequences = ({ flavor }: { readonly flavor: ServerFlavor }): boolean => flavor === "mariadb";

/** Sequences come first because defaults refer to them; MERGE tables follow their underlying tables. */
export const orderOfKinds: Readonly<Record<TableKind, number>> = { sequence: 0, table: 1, merge: 2 };

/** REPLACE does not work on sequences, nor where periods may not overlap, nor where a row brings its own time. */
export function takesOnlyInserts(table: TableDefinition): boolean {
  const { columns, indexes } = table;
  if (tableKind(table) === "sequence") return true;
  const hasPeriodKey = indexes.some(({ options }) => options?.some((option) => option.startsWith("WITHOUT OVERLAPS")) === true);
  return hasPeriodKey || columns.some(isRowStart);
}

export const hasFullText = ({ indexes }: Pick<TableDefinition, "indexes">): boolean => indexes.some(({ kind }) => kind === "fulltext");

/** Its writes cannot be rolled back, and its reads see the current rows, regardless of the transaction's snapshot. */
export function lacksTransactions({ engine }: Pick<TableDefinition, "engine">): boolean {
  return !/^(?:innodb|rocksdb|tokudb|ndb\w*)$/i.test(engine ?? "innodb");
}

/** The same, for a table with rows of its own. */
export const hasRowsWithoutTransactions = (table: TableDefinition): boolean => tableKind(table) === "table" && lacksTransactions(table);

/** A row seen twice would be duplicated or rejected, so all rows are read from one snapshot. */
export function needsOneMoment(table: TableDefinition, hasKey: boolean): boolean {
  return !hasKey || takesOnlyInserts(table);
}
