import { column, type Expression, type SqlType } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { PlanningContext } from "../context/context.ts";
import { bindScalar } from "./bind/scalar.ts";
import { emptyScope, scopeOf } from "./bind/scope.ts";

export interface NamedColumns {
  readonly name: string;
  readonly columns: readonly { readonly name: string; readonly type: SqlType }[];
}

export interface BindOptions {
  /** Asked first about every node. */
  readonly resolve?: ((ast: Ast.Expression) => Expression | undefined) | undefined;
}

/** Binds an expression without subqueries over a row that holds the columns of all `tables`, in order. */
export function bindExpression(
  ast: Ast.Expression,
  planning: PlanningContext,
  tables: readonly NamedColumns[] = [],
  { resolve }: BindOptions = {},
): Expression {
  const fields = tables
    .flatMap((table) => table.columns.map(({ name, type }) => ({ table: table.name, name, type })))
    .map(({ table, name, type }, position) => ({ table, name, expression: column(position, type) }));
  return bindScalar(ast, { planning, scope: scopeOf(fields, emptyScope), clause: "field list", resolve });
}
