/**
 * MySQL's own cascades (9.6 and later, without `innodb_native_foreign_keys`) are not InnoDB's. Once a delete has gone on from a table to
 * its children, the same statement may skip that table when it gets there again: for the next parent row, by another key, or round a
 * cycle. Only cascades that end in tables without children are known to be safe.
 */

import type { CodedError } from "@skein/base";
import { findColumn, isNoPad, isVersioned, quoteIdentifier, quoteTable, type ServerFlavor, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { type ForeignKeyLink, isCascading } from "../../sync/rows/core/foreign-key-roles.ts";
import { hasRowKey } from "./structure.ts";

export type DeleteLink = Omit<ForeignKeyLink, "onUpdate">;

/** The foreign keys among these tables, by quoted names. */
export function deleteLinks(tables: readonly TableDefinition[]): DeleteLink[] {
  const names = new Set(tables.map(({ schema, name }) => quoteTable(schema, name)));
  return tables.flatMap(({ schema, name, foreignKeys }) =>
    foreignKeys.flatMap(({ referencedSchema, referencedTable, onDelete }) => {
      const parent = quoteTable(referencedSchema ?? schema, referencedTable);
      return names.has(parent) ? { child: quoteTable(schema, name), parent, onDelete } : [];
    }),
  );
}

const namedTablesMax = 5;

/** One warning for all tables through which a delete cascades. */
export function missedCascadeRisks(links: readonly DeleteLink[]): CodedError[] {
  const parents = new Set(links.map(({ parent }) => parent));
  const passed = links.flatMap(({ child, onDelete }) => (onDelete?.toUpperCase() === "CASCADE" && parents.has(child) ? child : []));
  const tables = [...new Set(passed)].sort();
  const others = tables.length > namedTablesMax ? ` and ${tables.length - namedTablesMax} more` : "";
  const named = tables.slice(0, namedTablesMax).join(", ") + others;
  return tables.length === 0 ? [] : [dmErrors.missedCascades([named, "skips some cascades of several levels"])];
}

/** InnoDB pads the CHAR's value to its length in bytes, and MySQL's own cascades to its length in characters. */
export function paddedCascadeRisks(tables: readonly TableDefinition[]): CodedError[] {
  const byName = new Map(tables.map((table) => [quoteTable(table.schema, table.name), table]));
  const typeOf = (table: TableDefinition | undefined, column = "") => findColumn(table?.columns ?? [], column)?.type.name;
  const isPadded = (table: TableDefinition) =>
    table.foreignKeys.some(({ columns, referencedSchema, referencedTable, referencedColumns, onUpdate }) => {
      const parent = byName.get(quoteTable(referencedSchema ?? table.schema, referencedTable));
      const hasPair = columns.some((column, at) => typeOf(table, column) === "varchar" && typeOf(parent, referencedColumns[at]) === "char");
      return hasPair && onUpdate?.toUpperCase() === "CASCADE";
    });
  const reason = "may pad a value differently when it cascades from a CHAR into a VARCHAR";
  return tables.filter(isPadded).map(({ schema, name }) => dmErrors.missedCascades([quoteTable(schema, name), reason]));
}

/** InnoDB goes by their numbers, which is the same only if the parent lists its members in the same order. */
export function memberCascadeRisks({ schema, name, columns, foreignKeys }: TableDefinition): CodedError[] {
  const cascaded = foreignKeys.flatMap((key) => (isCascading([key.onDelete, key.onUpdate]) ? key.columns : []));
  if (!columns.some((column) => column.type.members !== undefined && cascaded.includes(column.name))) return [];
  return [
    dmErrors.missedCascades([
      quoteTable(schema, name),
      "cascades ENUM and SET values by name, which matters if the parent has other members",
    ]),
  ];
}

/** For a source with such cascades. It logs the NULL that the parent's delete gives a row, and then the row's delete with the old value. */
export function staleDeleteRisks(table: TableDefinition): CodedError[] {
  const getsNull = table.foreignKeys.some(({ onDelete }) => onDelete?.toUpperCase() === "SET NULL");
  const reason = "without a key, the target does not find a row that one statement deletes together with its parent";
  return getsNull && !hasRowKey(table) ? [dmErrors.rowsInDoubt([quoteTable(table.schema, table.name), reason])] : [];
}

/** For a MariaDB target that repeats cascades. A long unique key is on a hidden virtual column. */
export function virtualIndexRisks({ schema, name, foreignKeys, columns, indexes }: TableDefinition): CodedError[] {
  if (!foreignKeys.some(({ onDelete, onUpdate }) => isCascading([onUpdate]) || /^SET/i.test(onDelete ?? ""))) return [];
  const isVirtual = (column: string | null) => columns.some((each) => each.name === column && each.generated?.stored === false);
  return indexes
    .filter(({ kind, using, parts }) => (kind === "unique" && using === "hash") || parts.some(({ column }) => isVirtual(column)))
    .map((index) => dmErrors.cascadeOverVirtual([quoteTable(schema, name), quoteIdentifier(index.name)]));
}

/** From MariaDB, whose InnoDB keeps such indexes up to date, to a MySQL that leaves its cascades to InnoDB. */
export function fullTextRisks({ schema, name, foreignKeys, indexes }: TableDefinition): CodedError[] {
  const searched = indexes.flatMap(({ kind, parts }) => (kind === "fulltext" ? parts.map(({ column }) => column) : []));
  const isReached = foreignKeys.some(
    ({ columns, onDelete, onUpdate }) =>
      onDelete?.toUpperCase() === "CASCADE" || (isCascading([onDelete, onUpdate]) && columns.some((column) => searched.includes(column))),
  );
  return searched.length > 0 && isReached ? [dmErrors.cascadeOverFullText([quoteTable(schema, name)])] : [];
}

/** `there` is null if the target has no such table yet. */
export function shallowCascadeRisks(own: TableDefinition, there: TableDefinition | null, targetFlavor: ServerFlavor): CodedError[] {
  if (!isVersioned(own) || (there === null ? targetFlavor === "mariadb" : isVersioned(there))) return [];
  const isTree = deleteLinks([own]).some(({ onDelete }) => onDelete?.toUpperCase() === "CASCADE");
  return isTree ? [dmErrors.shallowCascade([quoteTable(own.schema, own.name)])] : [];
}

/** From MySQL to MariaDB, which compares a CHAR with its padding, so that a character and its expansion differ. */
export function unpaddedCharRisks(
  { schema, name, columns, foreignKeys }: TableDefinition,
  definitionOf: (schema: string, table: string) => TableDefinition | null,
): CodedError[] {
  return foreignKeys.flatMap((key) => {
    const parent = definitionOf(key.referencedSchema ?? schema, key.referencedTable);
    return (isCascading([key.onDelete, key.onUpdate]) ? key.columns : []).flatMap((column, at) => {
      const types = [findColumn(columns, column)?.type, findColumn(parent?.columns ?? [], key.referencedColumns[at] ?? "")?.type];
      const collation = types[0]?.collation ?? "binary";
      if (!types.some((type) => type?.name === "char") || !isNoPad(collation) || /bin(?:ary)?$/.test(collation)) return [];
      const place = `${quoteTable(schema, name)}.${quoteIdentifier(column)}`;
      return dmErrors.otherCollation([place, collation, "one that does not take ß for ss in a CHAR"]);
    });
  });
}
