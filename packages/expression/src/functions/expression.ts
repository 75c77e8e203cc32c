import type { EvalContext } from "../values/eval-context.ts";
import type { SqlType } from "../values/sql-type.ts";
import type { Row, Value } from "../values/value.ts";

/** A typed expression whose names are resolved. Plain data, which may contain bigints. */
export type Expression = ColumnExpression | ConstantExpression | ParameterExpression | CallExpression;

export interface ColumnExpression {
  readonly kind: "column";
  readonly type: SqlType;
  readonly index: number;
}

export interface ConstantExpression {
  readonly kind: "constant";
  readonly type: SqlType;
  readonly value: Value;
}

export interface ParameterExpression {
  readonly kind: "parameter";
  readonly type: SqlType;
  /** Index into `EvalContext.parameters`. */
  readonly slot: number;
}

/** Built by `call` or `cast`. An argument may be replaced by any expression of the same type. */
export interface CallExpression {
  readonly kind: "call";
  readonly type: SqlType;
  readonly name: string;
  readonly args: readonly Expression[];
}

export type Evaluator<Result = Value> = (row: Row, context: EvalContext) => Result;

export const column = (index: number, type: SqlType): ColumnExpression => ({ kind: "column", type, index });
export const constant = (value: Value, type: SqlType): ConstantExpression => ({ kind: "constant", type, value });
export const parameter = (slot: number, type: SqlType): ParameterExpression => ({ kind: "parameter", type, slot });

export function someNode(expression: Expression, matches: (node: Expression) => boolean): boolean {
  return matches(expression) || (expression.kind === "call" && expression.args.some((arg) => someNode(arg, matches)));
}
