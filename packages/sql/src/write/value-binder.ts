import { type Expression, notSupported, parameter, type SqlType } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { Table } from "../catalog/table.ts";
import type { PlanningContext, StatementContext } from "../context/context.ts";
import { readRows } from "../execute/run-query.ts";
import { bindExpression } from "../plan/bind-expression.ts";
import type { QueryPlan } from "../plan/plan.ts";
import { prepareValues } from "../plan/prepare-query.ts";
import { columnOf } from "./resolve-names.ts";
import { defaultExpression } from "./table-rules.ts";
import { type WriteMode, WriteRun } from "./write-run.ts";

export type Resolver = (ast: Ast.Expression) => Expression | undefined;

/**
 * Binds the values of INSERT and LOAD DATA, which are computed without a query plan. Their subqueries run once, before the first row,
 * and the results become additional parameters.
 */
export class ValueBinder {
  readonly table: Table;
  readonly planning: PlanningContext;
  readonly subqueries: QueryPlan[] = [];

  constructor(table: Table, planning: PlanningContext) {
    this.table = table;
    this.planning = planning;
  }

  /** `resolve` must bind the columns. */
  bind(value: Ast.Expression, resolve: Resolver): Expression {
    return bindExpression(value, this.planning, [], { resolve: (ast) => resolve(ast) ?? this.#resolve(ast, resolve) });
  }

  #resolve(ast: Ast.Expression, resolve: Resolver): Expression | undefined {
    if (ast.kind === "default" && ast.column !== undefined)
      return defaultExpression(this.table, columnOf(ast.column, this.table), this.planning);
    return "query" in ast ? this.#bindSubquery(ast, resolve) : undefined;
  }

  #bindSubquery(ast: Ast.Expression, resolve: Resolver): Expression {
    const variable: PlanningContext["variable"] = (named) => {
      if (resolve(named) !== undefined) throw notSupported("a subquery that uses a field of the loaded file");
      return this.planning.variable(named);
    };
    const { plan, columns } = prepareValues([ast], { ...this.planning, variable }, { readsLatest: true });
    this.subqueries.push(plan);
    return parameter(this.planning.parameterTypes.length + this.subqueries.length - 1, columns[0]?.type as SqlType);
  }
}

export async function startRun(subqueries: readonly QueryPlan[], mode: WriteMode, context: StatementContext): Promise<WriteRun> {
  const run = new WriteRun(context, mode);
  if (subqueries.length === 0) return run;
  const parameters = [...context.evaluation.parameters];
  for (const plan of subqueries) {
    for await (const rows of readRows(plan, context.evaluation.parameters, run.context)) parameters.push(...rows.flat());
  }
  return new WriteRun({ ...context, evaluation: { ...context.evaluation, parameters } }, mode);
}
