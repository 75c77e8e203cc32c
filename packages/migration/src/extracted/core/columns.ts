/** The columns that a route fills from the names of a source, schema or table. Only the target has them. */
import { findColumn, isUnique, type TableDefinition } from "@skein/mysql";
import type { Route } from "../../filter/core/router.ts";

/** Holds any name twice, and three of them leave room in a key. */
const extractedType = { name: "varchar", length: 128, charset: "utf8mb4", collation: "utf8mb4_bin" } as const;

/** For a table that the target has yet to get. */
export function withExtractedColumns(table: TableDefinition, { extracted }: Route): TableDefinition {
  const added = extracted.filter(({ column }) => findColumn(table.columns, column) === undefined);
  const parts = added.map(({ column }) => ({ column }));
  return {
    ...table,
    columns: [...table.columns, ...added.map(({ column }) => ({ name: column, type: extractedType, nullable: false, defaultSql: "''" }))],
    indexes: table.indexes.map((index) => (isUnique(index) ? { ...index, parts: [...index.parts, ...parts] } : index)),
  };
}

/** The target's table without the columns that its route fills, also in its keys. */
export function withoutExtracted(table: TableDefinition, { extracted }: Route): TableDefinition {
  const added = new Set(extracted.map(({ column }) => column.toLowerCase()));
  const isOwn = (column: string | null) => !added.has(column?.toLowerCase() ?? "");
  const indexes = table.indexes.map((index) => ({ ...index, parts: index.parts.filter(({ column }) => isOwn(column)) }));
  const foreignKeys = table.foreignKeys.map((key) => ({
    ...key,
    columns: key.columns.filter(isOwn),
    referencedColumns: key.referencedColumns.filter(isOwn),
  }));
  return {
    ...table,
    columns: table.columns.filter(({ name }) => isOwn(name)),
    indexes: indexes.filter(({ parts }) => parts.length > 0),
    foreignKeys,
  };
}
