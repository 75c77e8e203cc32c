import { call, type Expression } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { planErrors } from "../errors.ts";
import { allOf, anyOf } from "../expressions.ts";

/** An ordered comparison grows with the square of the width. */
const orderedWidthMax = 64;

/** `(a, b) < (x, y)` as comparisons of single values, in a form that can bound an index scan. */
export function compareRows(operator: Ast.Comparison, left: readonly Expression[], right: readonly Expression[]): Expression {
  if (left.length !== right.length) throw planErrors.operandWidth(left.length);
  const pairs = left.map((value, at) => [value, right[at] as Expression]);
  if (operator === "=" || operator === "<=>") return allOf(pairs.map((pair) => call(operator, pair)));
  if (operator === "<>") return anyOf(pairs.map((pair) => call(operator, pair)));
  if (pairs.length > orderedWidthMax) throw planErrors.tooComplex(`it compares rows of more than ${orderedWidthMax} values`);
  const strict = operator.startsWith("<") ? "<" : ">";
  const equalities = pairs.slice(0, -1).map((pair) => call("=", pair));
  return anyOf(pairs.map((pair, at) => allOf([...equalities.slice(0, at), call(at === pairs.length - 1 ? operator : strict, pair)])));
}
