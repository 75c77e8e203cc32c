import type { Ast } from "@skein/mysql";
import type { PlanningContext } from "../context/context.ts";
import type { ResultColumn } from "../context/result.ts";
import { Block } from "./bind/block.ts";
import { type Environment, type Relation, valuesOf } from "./bind/environment.ts";
import { bindQuery, startBinding } from "./bind/query.ts";
import { bindScalar } from "./bind/scalar.ts";
import type { BindOptions } from "./bind-expression.ts";
import { nodesOf, oneRow } from "./logical.ts";
import { optimizeBranch } from "./optimize/optimize.ts";
import { hasOneKey, isRecordGet, type Plan, type QueryPlan } from "./plan.ts";

export interface PreparedQuery {
  readonly plan: QueryPlan;
  readonly columns: readonly ResultColumn[];
  /** It reads one record by its primary key, and nothing else. */
  readonly isSingleRead: boolean;
  readonly isLocking: boolean;
  /** Its own LIMIT overrides `sql_select_limit`. */
  readonly hasLimit?: boolean;
}

export interface QueryOptions {
  /** For a query inside a write: reads current rows instead of the transaction's snapshot, with shared locks. */
  readonly readsLatest?: boolean;
}

export function prepareQuery(query: Ast.Query, planning: PlanningContext, { readsLatest = false }: QueryOptions = {}): PreparedQuery {
  const environment = startBinding(planning, readsLatest);
  return { ...prepareRelation(bindQuery(query, environment), environment), hasLimit: query.limit !== undefined };
}

/** A query of one row with these values. */
export function prepareValues(
  values: readonly Ast.Expression[],
  planning: PlanningContext,
  options: QueryOptions & BindOptions = {},
): PreparedQuery {
  const block = new Block(startBinding(planning, options.readsLatest ?? false));
  const site = { ...block.site([], "field list"), resolve: options.resolve };
  const fields = values.map((value) => ({ name: "", expression: bindScalar(value, site) }));
  return prepareRelation(block.finish(oneRow, fields), block.environment);
}

export function prepareRelation(relation: Relation, { planning, statement }: Environment): PreparedQuery {
  const root = optimizeBranch({ input: relation.node, values: valuesOf(relation) });
  return {
    plan: { ...root, parameterCount: planning.parameterTypes.length, columnNames: statement.columnNames },
    columns: relation.fields.map(({ name, expression, origin }) => ({ name, type: expression.type, origin })),
    isSingleRead: isSingleRead(root.input),
    isLocking: nodesOf(relation.node).some((node) => node.kind === "lock"),
  };
}

function isSingleRead(plan: Plan): boolean {
  if (plan.kind === "compute" || plan.kind === "limit") return isSingleRead(plan.input);
  return isRecordGet(plan) && hasOneKey(plan) && plan.source.lock === undefined;
}
