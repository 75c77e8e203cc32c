/** Equivalent forms of joins and subqueries that have better plans. A rewrite returns undefined where it does not apply. */
import { type ColumnExpression, type Expression, isVolatile } from "@skein/expression";
import { type ColumnId, isSame, sidesOfEquality, split, usesAny } from "../expressions.ts";
import { columnsUsedBy, filtered, indexesOf, type JoinNode, type Logical, nodesOf, outputsOf, type TableNode } from "../logical.ts";
import { type AggregateCall, type ApplyNode, idsOf } from "../nodes.ts";
import { tableUnder } from "./join-step.ts";

/** Views can merge into larger joins than one FROM clause allows. */
const reorderedInputsMax = 64;
/** Lifting joins makes a plan deeper. */
const liftedNodesMax = 200;

interface InnerJoin {
  readonly nodes: readonly Logical[];
  readonly conditions: readonly Expression[];
  readonly isStraight: boolean;
}

export function flatten(node: Logical): InnerJoin {
  if (node.kind === "filter" && !node.conditions.some(isVolatile)) {
    const inner = flatten(node.input);
    return { ...inner, conditions: [...inner.conditions, ...node.conditions] };
  }
  if (node.kind !== "join" || node.type !== "inner") return { nodes: [node], conditions: [], isStraight: false };
  const [left, right] = [flatten(node.left), flatten(node.right)];
  if (left.nodes.length + right.nodes.length > reorderedInputsMax)
    return { nodes: [node.left, node.right], conditions: node.conditions, isStraight: node.isStraight === true };
  return {
    nodes: [...left.nodes, ...right.nodes],
    conditions: [...left.conditions, ...right.conditions, ...node.conditions],
    isStraight: node.isStraight === true || left.isStraight || right.isStraight,
  };
}

const productOf = (nodes: readonly Logical[]): Logical =>
  nodes.reduce((left, right) => ({ kind: "join", type: "inner", left, right, conditions: [] }));

const columnsOf = (nodes: readonly Logical[]): Set<ColumnId> => new Set(nodes.flatMap(outputsOf));

/** Under another type or collation, two distinct values could match the same row. */
const areAlike = (a: Expression, b: Expression): boolean => a.type.kind === b.type.kind && a.type.collation === b.type.collation;

export function rejectsNull(condition: Expression, columns: ReadonlySet<ColumnId>): boolean {
  if (condition.kind !== "call") return false;
  const isAmong = (arg: Expression | undefined) => arg?.kind === "column" && columns.has(arg.index);
  if (["=", "<>", "<", "<=", ">", ">="].includes(condition.name)) return condition.args.some(isAmong);
  return ["in", "between", "like"].includes(condition.name) && isAmong(condition.args[0]);
}

/** `a LEFT JOIN b JOIN c` becomes `a JOIN c LEFT JOIN b`, so that the rows of `c` can look up those of `a`. */
export function outerJoinLast(join: JoinNode, above: readonly Expression[]): Logical | undefined {
  const { nodes, conditions, isStraight } = flatten(join);
  if (isStraight || nodesOf<Logical>(join).length > liftedNodesMax) return undefined;
  for (const [at, node] of nodes.entries()) {
    if (node.kind !== "join" || node.type !== "left" || node.counts !== undefined || node.conditions.some(isVolatile)) continue;
    const [optional, others] = [columnsOf([node.right]), columnsOf(nodes.toSpliced(at, 1))];
    const using = [...conditions, ...above].filter((condition) => usesAny(condition, optional));
    if (using.some((condition) => rejectsNull(condition, optional)) || !using.some((condition) => usesAny(condition, others)))
      return filtered<Logical>({ ...node, left: productOf(nodes.with(at, node.left)) }, conditions);
  }
  return undefined;
}

/** `a.id = 7 AND v.id = a.id` implies `v.id = 7`. That matters for a view or derived table that cannot be looked up. */
export function impliedFor(node: Logical, links: readonly Expression[], known: readonly Expression[]): Expression[] {
  if (tableUnder(node) !== undefined) return [];
  const isOwn = usesColumnOf([node]);
  const pairs = links.flatMap(sidesOfEquality).filter(([own, other]) => own.kind === "column" && isOwn(own) && areAlike(own, other));
  return known.flatMap((condition) => {
    if (condition.kind !== "call" || (condition.name !== "=" && condition.name !== "in")) return [];
    const [subject, ...values] = condition.args;
    const [own] = pairs.find(([, other]) => !isOwn(other) && isSame(other, subject)) ?? [];
    if (own === undefined || !values.every(({ kind }) => kind === "constant" || kind === "parameter")) return [];
    const comparesAlike = own.type.kind === "integer" || (own.type.kind === "string" && values.every((value) => areAlike(own, value)));
    return comparesAlike ? { ...condition, args: [own, ...values] } : [];
  });
}

/** `indexed IN (subquery)` looks up the distinct values of the subquery instead of reading the whole table. */
export function drivenBySubquery({ left, right, conditions }: JoinNode, ofRight: readonly Expression[]): JoinNode | undefined {
  const sources = tablesJoinedIn(left);
  if (sources === undefined || (right.kind === "table" && ofRight.length === 0)) return undefined;
  const pairs = equalColumns(conditions, columnsOf([left]), columnsOf([right]));
  const leading = sources.flatMap((source) => source.keys.map(({ parts: [part] }) => part && source.columns[part.column.offset]));
  if (!pairs?.some(([own]) => leading.some((each) => isSame(own, each)))) return undefined;
  const values: Logical = { kind: "aggregate", input: filtered(right, ofRight), keys: groupKeysOf(pairs), calls: [] };
  return { kind: "join", type: "inner", left: values, right: left, conditions, isStraight: sources.length === 1 };
}

/** Undefined if the node holds more than tables, which would be too costly to plan twice. */
function tablesJoinedIn(node: Logical): TableNode[] | undefined {
  const table = tableUnder(node);
  if (table !== undefined) return [table];
  if (node.kind === "filter") return tablesJoinedIn(node.input);
  if (node.kind !== "join" || (node.type !== "inner" && node.type !== "left")) return undefined;
  const [left, right] = [tablesJoinedIn(node.left), tablesJoinedIn(node.right)];
  return left && right && [...left, ...right];
}

type ColumnPair = [outer: ColumnExpression, inner: ColumnExpression];

const groupKeysOf = (pairs: readonly ColumnPair[]) => pairs.map(([, expression]) => ({ id: expression.index, expression }));

/** Undefined unless every condition equates a column of each side. */
function equalColumns(
  conditions: readonly Expression[],
  outer: ReadonlySet<ColumnId>,
  inner: ReadonlySet<ColumnId>,
): ColumnPair[] | undefined {
  const isPair = (sides: [Expression, Expression]): sides is ColumnPair =>
    sides.every(({ kind }) => kind === "column") && usesAny(sides[0], outer) && usesAny(sides[1], inner) && areAlike(...sides);
  const pairs = conditions.flatMap(sidesOfEquality).filter(isPair);
  return pairs.length === conditions.length ? pairs : undefined;
}

/** In `a JOIN b ON b.id = (subquery of a)`, only the subquery links the tables, so it has to run before they are joined. */
export function beforeCrossProduct(
  node: ApplyNode<Logical>,
  uses: readonly Expression[],
  above: readonly Expression[],
): Logical | undefined {
  const { nodes, conditions, isStraight } = flatten(node.input);
  if (isStraight || !node.isPure || nodes.length === 1) return undefined;
  const results = new Set(indexesOf(node.columns));
  const [late, links] = split([...conditions, ...above], (condition) => usesAny(condition, results));
  const linked: Logical[] = [];
  let others = nodes;
  for (let reaching = uses; reaching.length > 0;) {
    const [found, rest] = split(others, (each) => reaching.some(usesColumnOf([each])));
    linked.push(...found);
    others = rest;
    reaching = links.filter(usesColumnOf(found));
  }
  if (linked.length === 0 || !late.some(usesColumnOf(others))) return undefined;
  return filtered(productOf([{ ...node, input: productOf(linked) }, ...others]), conditions);
}

function usesColumnOf(nodes: readonly Logical[]): (expression: Expression) => boolean {
  const columns = columnsOf(nodes);
  return (expression) => usesAny(expression, columns);
}

/** These are NULL without rows, like the padding of an outer join, except for COUNT. */
const joinableAggregates = new Set(["count", "sum", "avg", "min", "max"]);

/** Computes a correlated aggregate for all outer values at once. */
export function asGroupedJoin({ input, subquery, outer, isPure, guards, join }: ApplyNode<Logical>): Logical | undefined {
  const [values, groups] = subquery.kind === "compute" ? [subquery.values, subquery.input] : [[], subquery];
  if (!isPure || join !== undefined || guards.length > 0 || groups.kind !== "aggregate" || groups.keys.length > 0) return undefined;
  const { input: rows, calls } = groups;
  if (rows.kind !== "filter" || tablesJoinedIn(rows) === undefined || !calls.every(isJoinable)) return undefined;
  const supplied = new Set(outer);
  const [conditions, own] = split(rows.conditions, (condition) => usesAny(condition, supplied));
  const pairs = equalColumns(conditions, supplied, columnsOf([rows])) ?? [];
  const right: Logical = { ...groups, keys: groupKeysOf(pairs), input: filtered(rows.input, own) };
  if (pairs.length === 0 || columnsUsedBy(right).some((id) => supplied.has(id))) return undefined;
  const counts = idsOf(calls.filter(({ aggregate }) => aggregate.name === "count"));
  return { kind: "compute", values, input: { kind: "join", type: "left", left: input, right, conditions, counts } };
}

/** Only columns qualify: a function could fail on a row that no outer value asks for. */
const isJoinable = ({ aggregate: { name, args } }: AggregateCall): boolean =>
  joinableAggregates.has(name) && args.every(({ kind }) => kind !== "call");
