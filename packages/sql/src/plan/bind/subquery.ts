/** Replaces subqueries in expressions by columns, or by joins where a whole WHERE condition allows it. */
import {
  aggregate,
  booleanType,
  type ColumnExpression,
  call,
  cast,
  comparisonType,
  type Expression,
  notSupported,
  withFullPrecision,
  withHiddenDigits,
} from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { planErrors } from "../errors.ts";
import {
  allOf,
  anyOf,
  type ColumnId,
  columnsIn,
  integer,
  isNotFalse,
  isNotNull,
  isNull,
  not,
  split,
  sqlNull,
  sqlTrue,
  termsOf,
  usesAny,
} from "../expressions.ts";
import { columnsUsedBy, filtered, isPure, type JoinNode, type Logical, limited } from "../logical.ts";
import { plainCall } from "../nodes.ts";
import { compareRows } from "./compare-rows.ts";
import { type Environment } from "./environment.ts";
import { bindRow, bindScalar, reusable, type Site, type Subquery, single } from "./scalar.ts";
import type { Steps } from "./steps.ts";

/** The query that contains a subquery. */
export interface Parent {
  readonly environment: Environment;
  readonly steps: Steps;
  /** Its columns have this id or a higher one. */
  readonly firstId: ColumnId;
}

export interface BoundSubquery {
  readonly ast: Subquery;
  readonly node: Logical;
  readonly values: readonly ColumnExpression[];
  /** `values`, with the extra digits of quotients hidden. */
  readonly shown: readonly Expression[];
  /** The left side of IN, ANY or ALL. */
  readonly operand: readonly Expression[];
  /** The columns of the parent that it uses. */
  readonly outer: ReadonlySet<ColumnId>;
  readonly guards: readonly Expression[];
  /** It must not run, and perhaps fail, unless a row needs its value. */
  readonly isLazy: boolean;
}

const opposites = { "=": "<>", "<>": "=", "<": ">=", "<=": ">", ">": "<=", ">=": "<" } as const;

export function bindSubquery(ast: Subquery, site: Site, { environment, firstId }: Parent): BoundSubquery {
  const operand = ast.kind === "quantified" ? bindRow(ast.operand, site).map((value) => reusable(value, 2, site)) : [];
  const ownFirstId = environment.statement.nextId;
  // The parent's aggregates that are written inside the subquery get their ids late.
  const aggregates = new Set<ColumnId>();
  const bindInOuter = (written: Ast.Expression) => {
    const value = bindScalar(written, site);
    columnsIn([value], aggregates);
    return value;
  };
  const query = ast.kind === "subquery" ? ast.query : withoutDistinct(ast.query);
  const relation = environment.bindQuery(query, { ...environment, outer: site.subqueryScope ?? site.scope, bindInOuter });
  const values = relation.fields.map((field) => field.precise ?? field.expression);
  const shown = relation.fields.map(({ precise, expression }) => withHiddenDigits(precise ?? expression, expression.type));
  if (ast.kind === "quantified" && operand.length !== values.length) throw planErrors.operandWidth(operand.length);
  const outer = new Set(columnsUsedBy(relation.node).filter((id) => aggregates.has(id) || (id >= firstId && id < ownFirstId)));
  const guards = site.isEager ? [] : (site.guards?.() ?? []);
  const top = relation.node.kind === "compute" ? relation.node.input : relation.node;
  const mayHaveManyRows = ast.kind === "subquery" && !(top.kind === "aggregate" && top.keys.length === 0);
  const isLazy = mayHaveManyRows && (guards.length > 0 || site.clause === "field list");
  return { ast, node: relation.node, values, shown, operand, outer, guards, isLazy };
}

/** Duplicates do not matter to IN and EXISTS, and removing them would hide the indexes. */
const withoutDistinct = (query: Ast.Query): Ast.Query =>
  query.body.kind === "select" && query.limit === undefined ? { ...query, body: { ...query.body, distinct: false } } : query;

export function subqueryValues(subquery: BoundSubquery, parent: Parent): readonly Expression[] {
  const { ast } = subquery;
  if (ast.kind === "subquery") {
    evaluate(subquery, parent);
    return subquery.shown;
  }
  if (ast.kind === "exists") return [exists(subquery, parent)];
  if (ast.operator === "<=>") throw notSupported("<=> with ANY or ALL");
  return [
    ast.quantifier === "any" ? matchesAny(subquery, ast.operator, parent) : not(matchesAny(subquery, opposites[ast.operator], parent)),
  ];
}

/** The join that keeps the rows for which EXISTS or IN is true (or, if negated, false), if there is one. */
export function asSemiJoin(subquery: BoundSubquery, isNegated: boolean): Omit<JoinNode, "left"> | undefined {
  const { ast, outer, operand, values } = subquery;
  const isIn = ast.kind === "quantified" && ast.operator === "=" && ast.quantifier === "any";
  const isCorrelated = outer.size > 0;
  // An independent EXISTS is evaluated once, and an independent NOT IN of single values has a join of its own.
  const suitsJoin = isIn ? isCorrelated || !isNegated || values.length > 1 : ast.kind === "exists" && isCorrelated;
  if (!suitsJoin || !isPure(subquery.node)) return undefined;
  const conditions: Expression[] = [];
  const right = withoutCorrelation(subquery.node, outer, conditions);
  if (columnsUsedBy(right).some((id) => outer.has(id))) return undefined;
  if (isIn) {
    const equalities = termsOf(compareRows("=", operand, values), "and");
    conditions.push(...(isNegated ? equalities.map(isNotFalse) : equalities));
  }
  return { kind: "join", type: isNegated ? "anti" : "semi", right, conditions };
}

/** Moves the topmost conditions that use `outer` to `removed`. */
function withoutCorrelation(node: Logical, outer: ReadonlySet<ColumnId>, removed: Expression[]): Logical {
  if (node.kind === "sort") return withoutCorrelation(node.input, outer, removed);
  if (node.kind === "compute") return { ...node, input: withoutCorrelation(node.input, outer, removed) };
  if (node.kind !== "filter") return node;
  const [correlated, own] = split(node.conditions, (condition) => usesAny(condition, outer));
  for (const condition of correlated) removed.push(condition);
  return filtered(withoutCorrelation(node.input, outer, removed), own);
}

function evaluate({ node, values, outer, guards, isLazy }: BoundSubquery, { steps }: Parent): readonly ColumnExpression[] {
  const apply = { kind: "apply", subquery: node, columns: values, outer: [...outer], guards, isPure: isPure(node) } as const;
  if (outer.size === 0 && !isLazy && apply.isPure) steps.runFirst(node, values);
  else steps.add({ gives: values, needs: columnsIn(guards, new Set(outer)), attach: (input) => ({ ...apply, input }) });
  return values;
}

function exists(subquery: BoundSubquery, parent: Parent): Expression {
  const found = parent.environment.statement.newColumn(booleanType);
  const input = limited(subquery.node, { count: integer(1) });
  const node: Logical = { kind: "compute", input, values: [{ id: found.index, expression: sqlTrue }] };
  return isNotNull(single(evaluate({ ...subquery, node, values: [found] }, parent)));
}

function matchesAny(subquery: BoundSubquery, operator: Ast.Comparison, parent: Parent): Expression {
  const { operand, values, outer, node } = subquery;
  if (operator !== "=") return matchesExtremes(subquery, operator, parent);
  const equal = compareRows("=", operand, values);
  if (outer.size === 0 && values.length === 1) {
    const mark = parent.environment.statement.newColumn(booleanType);
    const join = { kind: "join", type: "in", right: node, conditions: [equal], mark: mark.index } as const;
    parent.steps.add({ gives: [mark], needs: columnsIn(operand), attach: (left) => ({ ...join, left }) });
    return mark;
  }
  const correlated = { ...subquery, outer: columnsIn(operand, new Set(outer)) };
  return summarize(correlated, equal, parent, (_least, greatest) => [greatest]);
}

/** An inequality holds for some value exactly if it holds for the least or the greatest. */
function matchesExtremes(subquery: BoundSubquery, operator: Ast.Comparison, parent: Parent): Expression {
  const [operand, value] = [withFullPrecision(single(subquery.operand)), single(subquery.values)];
  const type = comparisonType(operand.type, value.type);
  const compare = (extreme: Expression) => call(operator, [cast(operand, type), extreme]);
  return summarize(subquery, cast(value, type), parent, (least, greatest) => [compare(least), compare(greatest)]);
}

/** False without rows. Otherwise true if one of `tests` is, and unknown instead of false if `value` is ever NULL. */
function summarize(
  subquery: BoundSubquery,
  value: Expression,
  parent: Parent,
  tests: (least: Expression, greatest: Expression) => Expression[],
): Expression {
  const aggregates = [aggregate("min", [value]), aggregate("max", [value]), aggregate("max", [isNull(value)])];
  const values = aggregates.map(({ type }) => parent.environment.statement.newColumn(type));
  const calls = aggregates.map((each, at) => plainCall((values[at] as ColumnExpression).index, each));
  const node: Logical = { kind: "aggregate", input: subquery.node, keys: [], calls };
  const [least, greatest, hasNull] = evaluate({ ...subquery, node, values }, parent) as [
    ColumnExpression,
    ColumnExpression,
    ColumnExpression,
  ];
  return allOf([isNotNull(hasNull), anyOf([...tests(least, greatest), allOf([hasNull, sqlNull])])]);
}
