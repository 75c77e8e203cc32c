import { type Expression, isVolatile } from "@skein/expression";
import { integer, isNotNull, split, usesAny } from "../expressions.ts";
import { type Logical, outputsOf, ownExpressions } from "../logical.ts";
import type { AggregateNode, Grouping } from "../nodes.ts";
import { assumed, columnsOnly, type Demand, demandOf, type Optimize, type Planned, withConditions } from "./demand.ts";

export function planAggregate(node: AggregateNode<Logical>, demand: Demand, optimize: Optimize): Planned {
  const [below, above] = split(demand.conditions, (condition) => selectsWholeGroups(condition, node));
  const { columns } = columnsOnly(demand);
  const grouping = { keys: node.keys, calls: node.calls.filter(({ id }) => columns.has(id)) };
  const expressions = ownExpressions({ ...node, ...grouping });
  const input = optimize(node.input, { ...demandOf(expressions), conditions: below, ...firstRowOnly(grouping) });
  const { plan } = input;
  const mergesStates = !expressions.some(isVolatile) && grouping.calls.every((call) => !call.distinct && call.order.length === 0);
  const startsInScan =
    mergesStates && expressions.length + grouping.calls.length > 0 && plan.kind === "scan" && !plan.isPoint && !plan.limit;
  const planned: Planned = {
    plan: { kind: "aggregate", ...grouping, input: startsInScan ? { ...plan, grouping } : plan },
    rows: node.keys.length === 0 ? 1 : input.rows / assumed.rowsPerValue,
    cost: input.cost + input.rows,
    isOrdered: demand.order.length === 0 || node.keys.length === 0,
  };
  return withConditions(planned, above);
}

/** Values that group together can still differ ('a' and 'A'), so most functions of a string key could split a group. */
function selectsWholeGroups(condition: Expression, node: AggregateNode<Logical>): boolean {
  const unsafe = new Set(outputsOf(node));
  for (const { id, expression } of node.keys) {
    if (expression.kind !== "column" || expression.index !== id) continue;
    const { kind, collation } = expression.type;
    const isPlainText = ({ kind: form, type }: Expression) => form !== "call" && type.kind === "string" && type.collation === collation;
    const isPlainEquality = condition.kind === "call" && ["=", "in"].includes(condition.name) && condition.args.every(isPlainText);
    if (isPlainEquality || !["string", "json", "double"].includes(kind)) unsafe.delete(id);
  }
  return node.keys.length > 0 && !usesAny(condition, unsafe);
}

/** A lone MIN or MAX needs only the first value of an index. ENUM is an exception: it sorts by number, but these compare its names. */
function firstRowOnly({ keys, calls }: Grouping): Partial<Demand> {
  const aggregate = keys.length === 0 && calls.length === 1 ? calls[0]?.aggregate : undefined;
  const expression = aggregate?.name === "min" || aggregate?.name === "max" ? aggregate.args[0] : undefined;
  if (expression?.kind !== "column" || expression.type.kind === "members") return {};
  return {
    conditions: [isNotNull(expression)],
    order: [{ expression, descending: aggregate?.name === "max" }],
    limit: { count: integer(1) },
  };
}
