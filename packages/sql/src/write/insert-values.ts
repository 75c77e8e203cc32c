/** The rows of `INSERT … VALUES`. */
import { assigner, bindLiteral, column as columnAt, type Row, type SqlType, typeKey, type Value } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { Column } from "../catalog/table.ts";
import { writeErrors } from "./errors.ts";
import { columnOf, isDefault, refuseGenerated } from "./resolve-names.ts";
import { type ColumnValue, columnValue, type DraftRow, initialExpression } from "./table-rules.ts";
import type { Resolver, ValueBinder } from "./value-binder.ts";
import type { WriteRun } from "./write-run.ts";

type Assign = ReturnType<typeof assigner>;

/** Undefined is DEFAULT. A literal is not compiled, because a statement may hold millions. */
export type Cell = ColumnValue | { readonly literal: Value; readonly assign: Assign } | undefined;

export function bindRows(rows: readonly (readonly Ast.Expression[])[], columns: readonly Column[], binder: ValueBinder): Cell[][] {
  const { table, planning } = binder;
  const targets = columns.map((column) => ({ column, assignerFor: sharedAssigners(column) }));
  return rows.map((row, rowIndex) => {
    if (row.length !== columns.length) throw writeErrors.valueCount(rowIndex + 1);
    return targets.map(({ column, assignerFor }, at) => {
      const value = row[at] as Ast.Expression;
      if (isDefault(value)) return undefined;
      // mariadb-dump writes the values of generated columns, and loads them outside strict mode.
      if (column.generated !== undefined && !planning.settings.isStrict) return undefined;
      refuseGenerated(column, table);
      if (value.kind !== "literal") return columnValue(binder.bind(value, earlierColumns(row, at, columns, binder)), column);
      const { type, value: literal } = bindLiteral(value, planning.settings.connectionCollation);
      return { literal, assign: assignerFor(type) };
    });
  });
}

export function fillRow(draft: DraftRow, cells: readonly Cell[], columns: readonly Column[], run: WriteRun): void {
  for (let at = 0; at < cells.length; at++) {
    const cell = cells[at];
    const { offset } = columns[at] as Column;
    draft[offset] = typeof cell === "function" ? cell(draft as Row, run) : cell?.assign(cell.literal, run.evaluation, run.rowNumber);
  }
}

/** A value sees the columns to its left as they were set, and the others with their defaults. */
function earlierColumns(
  row: readonly Ast.Expression[],
  at: number,
  columns: readonly Column[],
  { table, planning }: ValueBinder,
): Resolver {
  return (ast) => {
    if (ast.kind !== "column") return undefined;
    const column = columnOf(ast, table);
    const given = row.slice(0, at)[columns.indexOf(column)];
    return given === undefined || isDefault(given) ? initialExpression(table, column, planning) : columnAt(column.offset, column.type);
  };
}

function sharedAssigners(column: Column): (from: SqlType) => Assign {
  const assigners = new Map<string, Assign>();
  return (from) => {
    const key = typeKey(from);
    if (!assigners.has(key)) assigners.set(key, assigner(from, column.type, column.name));
    return assigners.get(key) as Assign;
  };
}
