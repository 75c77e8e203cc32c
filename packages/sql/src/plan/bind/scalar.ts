/** Turns the syntax of an expression into a typed expression. */
import {
  bindLiteral,
  call,
  collate,
  type Expression,
  explicitCast,
  isAggregateName,
  isVolatile,
  notSupported,
  parameter,
  someNode,
} from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { PlanningContext } from "../../context/context.ts";
import { planErrors } from "../errors.ts";
import { anyOf, isNotFalse, isNotTrue, isNull } from "../expressions.ts";
import type { EffectNode } from "../nodes.ts";
import { compareRows } from "./compare-rows.ts";
import { isLockFunction, lockArguments } from "./lock-functions.ts";
import { referenceText, type Scope } from "./scope.ts";

/** Where an expression stands. */
export interface Site {
  readonly planning: PlanningContext;
  readonly scope: Scope;
  /** Subqueries in the select list also see the aliases before them. */
  readonly subqueryScope?: Scope;
  readonly clause: string;
  /** Asked first about every node. */
  readonly resolve?: ((ast: Ast.Expression, site: Site) => Expression | undefined) | undefined;
  /** Absent outside queries. */
  readonly host?: Host;
  /** Inside CASE, OR and the like: the conditions under which the expression is evaluated at all. */
  readonly guards?: (() => Expression[]) | undefined;
  /** Subqueries ignore `guards`. */
  readonly isEager?: boolean;
}

export type Subquery = Extract<Ast.Expression, { query: Ast.Query }>;

/** The query around an expression. It computes what a synchronous expression cannot, and provides the result as columns. */
export interface Host {
  subquery(ast: Subquery, site: Site): readonly Expression[];
  effect(effect: EffectNode<unknown>["effect"], argument: Expression, site: Site): Expression;
  /** Gives a value such as RAND() a single result for each row, however often it is used. */
  evaluateOnce(expression: Expression): Expression;
  readsVariable(name: string): void;
}

const comparisons = new Set<string>(["=", "<=>", "<>", "<", "<=", ">", ">="]);
const isComparison = (operator: string): operator is Ast.Comparison => comparisons.has(operator);
const copiedNodesMax = 1_000_000;

export function bindScalar(ast: Ast.Expression, site: Site): Expression {
  const resolved = site.resolve?.(ast, site);
  if (resolved !== undefined) return resolved;
  switch (ast.kind) {
    case "literal":
      return bindLiteral(ast, site.planning.settings.connectionCollation);
    case "parameter":
      return bindParameter(ast, site);
    case "column":
      return bindColumn(ast, site);
    case "userVariable":
      site.host?.readsVariable(ast.name);
      return site.planning.variable(ast);
    case "systemVariable":
      return site.planning.variable(ast);
    case "operation":
      return bindOperation(ast, site);
    case "call":
      return bindCall(ast, site);
    case "case":
      return bindCase(ast, site);
    case "cast":
      return explicitCast(bindScalar(ast.operand, site), ast.type, site.planning.settings.connectionCollation);
    case "collate":
      return collate(bindScalar(ast.operand, site), ast.collation);
    case "assignVariable":
      return hostOf(site, ":=").effect({ kind: "assign", variable: ast.name }, bindScalar(ast.value, site), site);
    case "row":
      throw planErrors.operandWidth(1);
    case "subquery":
    case "exists":
    case "quantified":
      return single(hostOf(site, "a subquery").subquery(ast, site));
    case "default":
      throw notSupported("DEFAULT outside the values of INSERT and UPDATE");
    case "insertedValue":
      throw notSupported("VALUES() outside ON DUPLICATE KEY UPDATE");
  }
}

export const bindAll = (asts: readonly Ast.Expression[], site: Site): Expression[] => asts.map((ast) => bindScalar(ast, site));

/** An operand of a comparison, which may have several values. */
export function bindRow(ast: Ast.Expression, site: Site): readonly Expression[] {
  if (ast.kind === "row" && ast.items.some(({ kind }) => kind === "row")) throw notSupported("a row inside a row");
  if (ast.kind === "row") return bindAll(ast.items, site);
  if (ast.kind !== "subquery") return [bindScalar(ast, site)];
  const resolved = site.resolve?.(ast, site);
  return resolved === undefined ? hostOf(site, "a subquery").subquery(ast, site) : [resolved];
}

/** Prepares an operand that a rewrite uses `count` times. Nested rewrites multiply, hence the limit. */
export function reusable(operand: Expression, count: number, site: Site): Expression {
  if (count < 2 || operand.kind !== "call") return operand;
  if (isVolatile(operand)) return hostOf(site, "a random operand of CASE or of a row comparison").evaluateOnce(operand);
  let nodeCount = 0;
  if (someNode(operand, () => ++nodeCount * count > copiedNodesMax))
    throw planErrors.tooComplex("the operand of a CASE or of a row comparison is too large");
  return operand;
}

export function single(values: readonly Expression[]): Expression {
  if (values.length !== 1) throw planErrors.operandWidth(1);
  return values[0] as Expression;
}

function hostOf(site: Site, feature: string): Host {
  if (site.host === undefined) throw notSupported(`${feature} in this position`);
  return site.host;
}

function bindParameter({ index }: Ast.Parameter, site: Site): Expression {
  const type = site.planning.parameterTypes[index];
  if (type === undefined) throw notSupported("? outside a prepared statement");
  return parameter(index, type);
}

function bindColumn(ast: Ast.ColumnReference, site: Site): Expression {
  const found = site.scope(ast, site.clause);
  if (found === undefined) throw planErrors.unknownColumn(referenceText(ast), site.clause);
  return found;
}

function bindOperation({ operator, args }: Ast.Operation, site: Site): Expression {
  if (operator === "or") return call(operator, bindWhile(isNotTrue, args, site));
  if (operator === "and") return call(operator, bindWhile(isNotFalse, args, site));
  if (operator !== "in" && !isComparison(operator))
    return call(operator === "negate" ? "neg" : operator.toLowerCase(), bindAll(args, site));
  const rows = args.map((arg) => bindRow(arg, site));
  const [first = [], ...others] = rows;
  if (first.length === 1) return call(operator, rows.map(single));
  if (operator === "in") {
    const operand = first.map((value) => reusable(value, others.length, site));
    return anyOf(others.map((row) => compareRows("=", operand, row)));
  }
  const [left = [], right = []] = rows.map((row) => row.map((value) => reusable(value, row.length, site)));
  return compareRows(operator, left, right);
}

function bindCall(ast: Ast.Call, site: Site): Expression {
  const { name, args } = ast;
  if (ast.over !== undefined) throw planErrors.misplacedWindow(name);
  if (name === "any_value") return single(bindAll(args, site));
  if (isAggregateName(name) || name === "grouping") throw planErrors.misplacedAggregate();
  if (isLockFunction(name)) return hostOf(site, "a named lock").effect({ kind: name }, lockArguments(name, bindAll(args, site)), site);
  if (name === "sleep") return hostOf(site, "SLEEP()").effect({ kind: "sleep" }, single(bindAll(args, site)), site);
  if (name === "if" && args.length === 3) {
    const [when, result, otherwise] = args as [Ast.Expression, Ast.Expression, Ast.Expression];
    return call(name, bindBranches({ kind: "case", operand: undefined, branches: [{ when, result }], otherwise }, site));
  }
  return call(name, name === "coalesce" || name === "ifnull" ? bindWhile(isNull, args, site) : bindAll(args, site));
}

const bindCase = (ast: Ast.Case, site: Site): Expression => call("case", bindBranches(ast, site));

/** Guards are built only when a subquery or an effect asks for them. */
const guarded = (site: Site, guards: () => Expression[]): Site => ({
  ...site,
  guards: () => [...(site.guards?.() ?? []), ...guards().filter((guard) => !isVolatile(guard))],
});

/** Each operand is needed only if all before it pass the test. */
function bindWhile(test: (value: Expression) => Expression, args: readonly Ast.Expression[], site: Site): Expression[] {
  const values: Expression[] = [];
  const undecided = guarded(site, () => values.map(test));
  for (const arg of args) values.push(bindScalar(arg, undecided));
  return values;
}

/** Condition, result, condition, result, and so on. */
function bindBranches(ast: Ast.Case, site: Site): Expression[] {
  const operand = ast.operand && reusable(bindScalar(ast.operand, site), ast.branches.length, site);
  const earlier: Expression[] = [];
  const unmatched = guarded(site, () => earlier.map(isNotTrue));
  const args: Expression[] = [];
  for (const { when, result } of ast.branches) {
    const value = bindScalar(when, unmatched);
    const condition = operand === undefined ? value : call("=", [operand, value]);
    const matched = guarded(unmatched, () => [condition]);
    args.push(condition, bindScalar(result, matched));
    earlier.push(condition);
  }
  return ast.otherwise === undefined ? args : [...args, bindScalar(ast.otherwise, unmatched)];
}
