/** The tables and columns that a statement writes to. */
import { notSupported } from "@skein/expression";
import type { Ast, TableName } from "@skein/mysql";
import { type Column, findColumn, sameName, type Table } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import { databaseOf } from "../context/database-of.ts";
import { contextErrors } from "../context/errors.ts";
import type { Privilege } from "../context/privileges.ts";
import { referenceText } from "../plan/bind/scope.ts";
import { planErrors } from "../plan/errors.ts";
import { writeErrors } from "./errors.ts";

export function writableTable(name: TableName, privileges: readonly Privilege[], planning: PlanningContext): Table {
  const database = databaseOf(name, planning);
  for (const privilege of privileges) planning.access.require(privilege, database, name.name);
  if (planning.virtualTable(database, name.name) !== undefined) throw writeErrors.notUpdatable(name.name);
  const table = planning.schema.table(database, name.name);
  if (table === undefined) throw contextErrors.noSuchTable(database, name.name);
  if (table.kind === "view") throw notSupported(`writing through the view '${table.name}'; write to its tables`);
  return table;
}

export function matchColumn(reference: Ast.ColumnReference, table: Table, alias = table.name): Column | undefined {
  const isOwn = sameName(reference.table ?? alias, alias) && sameName(reference.schema ?? table.database, table.database);
  return isOwn ? findColumn(table, reference.name) : undefined;
}

export const unknownColumn = (reference: Ast.ColumnReference): Error => planErrors.unknownColumn(referenceText(reference), "field list");

export function columnOf(reference: Ast.ColumnReference, table: Table): Column {
  const column = matchColumn(reference, table);
  if (column === undefined) throw unknownColumn(reference);
  return column;
}

/** The columns that a statement without a column list gives values for. */
export const visibleColumns = (table: Table): Column[] => table.columns.filter(({ state, invisible }) => state === "public" && !invisible);

export function refuseRepeats(columns: readonly Column[]): void {
  const repeated = columns.find((column, at) => columns.indexOf(column) !== at);
  if (repeated !== undefined) throw writeErrors.columnTwice(repeated.name);
}

export function refuseGenerated(column: Column, table: Table): void {
  if (column.generated !== undefined) throw writeErrors.generatedValue(column.name, table.name);
}

export const isDefault = (value: Ast.Expression): boolean => value.kind === "default" && value.column === undefined;
