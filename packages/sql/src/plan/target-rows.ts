/** The reading half of UPDATE and DELETE. */
import { type ColumnExpression, column, type Expression, notSupported } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { Table } from "../catalog/table.ts";
import type { PlanningContext } from "../context/context.ts";
import { Block } from "./bind/block.ts";
import { withCommonTables } from "./bind/common-tables.ts";
import { bindFrom } from "./bind/from.ts";
import { startBinding } from "./bind/query.ts";
import { bindAll } from "./bind/scalar.ts";
import { type Field, findField } from "./bind/scope.ts";
import { bindOrder } from "./bind/select-list.ts";
import type { BindOptions } from "./bind-expression.ts";
import { type ColumnId, columnsIn, substitute } from "./expressions.ts";
import { columnsUsedBy, limited, nodesOf, sorted } from "./logical.ts";
import { expressionsOf } from "./nodes.ts";
import type { QueryPlan } from "./plan.ts";
import { prepareRelation } from "./prepare-query.ts";

export interface TargetRequest extends Ast.RowSelection, BindOptions {
  readonly values: readonly Ast.Expression[];
  /** Of an UPDATE; they contain `values`. */
  readonly assignments?: readonly Ast.Assignment[];
}

export interface TargetRows {
  /** Its rows are current and locked. */
  readonly plan: QueryPlan;
  /** The tables that FROM names directly. */
  readonly tables: readonly TargetTable[];
  /** Over a row of the plan, in which subqueries are further columns. */
  readonly values: readonly Expression[];
}

export interface TargetTable {
  readonly alias: string;
  readonly table: Table;
  /** Where `table.columns` start in a row. */
  readonly offset: number;
  /** Holds NULL where an outer join found no row. */
  readonly handleColumn: number;
}

export function planTargetRows(request: TargetRequest, planning: PlanningContext): TargetRows {
  const block = new Block(withCommonTables(request.with, startBinding(planning, true)));
  const source = bindFrom(request.from, block, { defersPrivileges: true, isChanged: true });
  const matching = block.where(source, request.where, block.site(source.fields, "where clause"));
  const order = bindOrder(request.orderBy, [], block.site(source.fields, "order clause"));
  const chosen = limited(sorted(block.steps.provide(matching, expressionsOf(order)), order), block.limit(request.limit));
  const bound = bindAll(request.values, { ...block.site(source.fields, "field list"), resolve: request.resolve });
  if (request.from.kind === "table") refuseOutdatedReads(request, bound, source.fields, block);

  const row: ColumnExpression[] = [];
  const tables = source.tables.map(({ alias, table, columns, handle }) => {
    const offset = row.length;
    return { alias, table, offset, handleColumn: row.push(...columns, handle) - 1 };
  });
  const values = bound.map((value) => substitute(value, (node) => (node.kind === "column" ? placeIn(row, node) : undefined)));
  const fields = row.map((expression) => ({ name: "", expression }));
  const hasLateralTable = nodesOf(source.node).some(({ kind }) => kind === "apply");
  const relation = block.finish(
    {
      kind: "lock",
      input: chosen,
      targets: source.tables,
      mode: "exclusive",
      wait: "wait",
      mustBeUnchanged: !block.steps.isEmpty || hasLateralTable,
    },
    fields,
  );

  const read = columnsIn(bound, new Set(columnsUsedBy(relation.node)));
  for (const { table, columns } of source.tables)
    if (columns.some(({ index }) => read.has(index))) planning.access.require("SELECT", table.database, table.name);
  return { plan: prepareRelation(relation, block.environment).plan, tables, values };
}

/** An assignment must see the ones before it, but subqueries run before all of them. */
function refuseOutdatedReads(
  { assignments = [], values }: TargetRequest,
  bound: readonly Expression[],
  fields: readonly Field[],
  block: Block,
): void {
  const assigned = new Set<ColumnId>();
  for (const { column: target, value } of assignments) {
    const expression = bound[values.indexOf(value)];
    if (expression !== undefined && block.steps.readAny(expression, assigned))
      throw notSupported("a subquery in SET that uses a column which the statement has already assigned; use two statements");
    const field = findField(fields, target, "field list");
    if (field !== undefined) columnsIn([field.expression], assigned);
  }
}

/** Appends the column if the row lacks it. */
function placeIn(row: ColumnExpression[], wanted: ColumnExpression): Expression {
  const position = row.findIndex(({ index }) => index === wanted.index);
  return column(position >= 0 ? position : row.push(wanted) - 1, wanted.type);
}
