/** Small tools for the expressions of a plan. */
import { bigintType, booleanType, call, constant, type Expression, nullType, someNode, typeKey } from "@skein/expression";

/**
 * In a plan, the index of a column expression is an id that is unique within the statement. An expression therefore keeps its meaning
 * wherever the optimizer moves it. Ids become positions in a row when the plan is compiled.
 */
export type ColumnId = number;

export const sqlNull = constant(null, nullType);
export const sqlTrue = constant(1, booleanType);
export const sqlFalse = constant(0, booleanType);
export const integer = (value: number): Expression => constant(value, bigintType);
export const not = (condition: Expression): Expression => call("not", [condition]);
export const isNull = (value: Expression): Expression => call("isnull", [value]);
export const isNotNull = (value: Expression): Expression => not(isNull(value));
export const isNotTrue = (condition: Expression): Expression => not(call("istrue", [condition]));
export const isNotFalse = (condition: Expression): Expression => not(call("isfalse", [condition]));
export const allOf = (conditions: readonly Expression[]): Expression =>
  conditions.length > 1 ? call("and", conditions) : (conditions[0] ?? sqlTrue);
export const anyOf = (conditions: readonly Expression[]): Expression =>
  conditions.length > 1 ? call("or", conditions) : (conditions[0] ?? sqlFalse);

/** The argument, if the expression is a call of this function. */
export const operandOf = (name: string, expression: Expression | undefined): Expression | undefined =>
  expression?.kind === "call" && expression.name === name ? expression.args[0] : undefined;

/** The operands of nested ANDs or ORs. */
export function termsOf(expression: Expression, operator: "and" | "or"): Expression[] {
  if (expression.kind !== "call" || expression.name !== operator) return [expression];
  return expression.args.flatMap((arg) => termsOf(arg, operator));
}

const sharedTermsMax = 16;

/** The conjuncts of a condition. An equality of columns that every alternative of an OR repeats is added, since it can be a join key. */
export function conjunctsWithImplied(condition: Expression): Expression[] {
  return termsOf(condition, "and").flatMap((term) => {
    const [first = [], ...others] = termsOf(term, "or").map((alternative) => termsOf(alternative, "and"));
    if (others.length === 0) return term;
    const links = first.filter((part) => sidesOfEquality(part)[0]?.every(({ kind }) => kind === "column")).slice(0, sharedTermsMax);
    return [...links.filter((link) => others.every((parts) => parts.some((part) => isSame(link, part)))), term];
  });
}

/** Both readings of `a = b`; none for any other condition. */
export const sidesOfEquality = (condition: Expression): [Expression, Expression][] => sidesOf("=", condition);

export function sidesOf(operator: "=" | "<=>", condition: Expression): [Expression, Expression][] {
  if (condition.kind !== "call" || condition.name !== operator) return [];
  const [left, right] = condition.args as [Expression, Expression];
  return [
    [left, right],
    [right, left],
  ];
}

/** Adds to `found` and returns it. */
export function columnsIn(expressions: readonly Expression[], found = new Set<ColumnId>()): Set<ColumnId> {
  for (const expression of expressions) {
    if (expression.kind === "column") found.add(expression.index);
    else if (expression.kind === "call") columnsIn(expression.args, found);
  }
  return found;
}

export const usesAny = (expression: Expression, columns: ReadonlySet<ColumnId>): boolean =>
  someNode(expression, (node) => node.kind === "column" && columns.has(node.index));

/** Replaces the outermost nodes for which `replacement` returns something. */
export function substitute(expression: Expression, replacement: (node: Expression) => Expression | undefined): Expression {
  const replaced = replacement(expression);
  if (replaced !== undefined || expression.kind !== "call") return replaced ?? expression;
  return { ...expression, args: expression.args.map((arg) => substitute(arg, replacement)) };
}

export function isSame(left: Expression, right: Expression | undefined): boolean {
  switch (left.kind) {
    case "column":
      return right?.kind === "column" && left.index === right.index;
    case "parameter":
      return right?.kind === "parameter" && left.slot === right.slot;
    case "constant":
      return right?.kind === "constant" && left.value === right.value && hasSameType(left, right);
    case "call":
      return right?.kind === "call" && left.name === right.name && hasSameType(left, right) && areSame(left.args, right.args);
  }
}

export const areSame = (left: readonly Expression[], right: readonly Expression[]): boolean =>
  left.length === right.length && left.every((expression, at) => isSame(expression, right[at]));

const hasSameType = ({ type: left }: Expression, { type: right }: Expression): boolean =>
  left.length === right.length && typeKey(left) === typeKey(right);

/** The items that match, and the others. */
export function split<Item>(items: readonly Item[], matches: (item: Item) => boolean): [Item[], Item[]] {
  const parts: [Item[], Item[]] = [[], []];
  for (const item of items) parts[matches(item) ? 0 : 1].push(item);
  return parts;
}
