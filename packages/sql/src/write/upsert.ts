/** ON DUPLICATE KEY UPDATE. Its values are computed over the existing row, the row that was to be inserted, and columns of the SELECT. */
import { column as columnAt, type SqlType } from "@skein/expression";
import { type Ast, subexpressions } from "@skein/mysql";
import { type Column, sameName, type Table } from "../catalog/table.ts";
import { planErrors } from "../plan/errors.ts";
import { writeErrors } from "./errors.ts";
import type { Upsert } from "./inserter.ts";
import { columnOf, isDefault, matchColumn, refuseGenerated } from "./resolve-names.ts";
import { checkNull, columnValue, rulesOf, type Setter } from "./table-rules.ts";
import type { Resolver, ValueBinder } from "./value-binder.ts";

/** A column of the SELECT's tables, which is passed along after the inserted row. */
export interface SourceColumn {
  readonly reference: Ast.ColumnReference;
  readonly type: SqlType;
}

/** The columns that the assignments use and the target table lacks. */
export function foreignReferences({ onDuplicate }: Ast.Insert, table: Table): Ast.ColumnReference[] {
  const referencesIn = (ast: Ast.Expression): Ast.ColumnReference[] =>
    ast.kind === "column" ? [ast] : subexpressions(ast).flatMap(referencesIn);
  return onDuplicate.flatMap(({ value }) => referencesIn(value)).filter((reference) => matchColumn(reference, table) === undefined);
}

export function bindUpsert(ast: Ast.Insert, inserted: readonly Column[], sources: readonly SourceColumn[], binder: ValueBinder): Upsert {
  const { table, planning } = binder;
  const rules = rulesOf(table, planning);
  const resolve = columnResolver(ast, inserted, sources, binder);
  const setters = ast.onDuplicate.map(({ column: reference, value }): Setter => {
    const column = columnOf(reference, table);
    if (isDefault(value)) return { column, value: rules.defaultOf(column) };
    refuseGenerated(column, table);
    return { column, value: columnValue(binder.bind(value, resolve), column) };
  });
  const assigned = new Set(setters.map(({ column }) => column));
  return (existing, candidate, run) => {
    const row = [...existing, ...candidate];
    for (const { column, value } of setters) row[column.offset] = checkNull(value(row, run), column, run);
    row.length = existing.length;
    return rules.completeUpdate(existing, row, assigned, run) ? row : undefined;
  };
}

function columnResolver(
  { rowAlias }: Ast.Insert,
  inserted: readonly Column[],
  sources: readonly SourceColumn[],
  { table, planning }: ValueBinder,
): Resolver {
  if (rowAlias !== undefined && sameName(rowAlias.name, table.name)) throw planErrors.duplicateAlias(rowAlias.name);
  if (rowAlias?.columns !== undefined && rowAlias.columns.length !== inserted.length) throw writeErrors.aliasCount();
  const width = table.columns.length;
  const insertedValue = ({ offset, type }: Column) => columnAt(width + offset, type);
  const aliasNames = rowAlias?.columns ?? inserted.map(({ name }) => name);
  return (ast) => {
    if (ast.kind === "insertedValue") return insertedValue(columnOf(ast.column, table));
    if (ast.kind !== "column") return undefined;
    const existing = matchColumn(ast, table);
    const mayBeAliased = rowAlias !== undefined && sameName(ast.table ?? rowAlias.name, rowAlias.name);
    const aliased = mayBeAliased ? inserted[aliasNames.findIndex((name) => sameName(name, ast.name))] : undefined;
    if (existing !== undefined && aliased !== undefined) throw planErrors.ambiguousColumn(ast.name, "field list");
    if (aliased !== undefined) return insertedValue(aliased);
    if (existing !== undefined) {
      planning.access.require("SELECT", table.database, table.name);
      return columnAt(existing.offset, existing.type);
    }
    const source = sources.find(({ reference }) => reference === ast);
    return source && columnAt(2 * width + sources.indexOf(source), source.type);
  };
}
