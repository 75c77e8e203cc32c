import { type Expression, isVolatile } from "@skein/expression";
import { integer, isNotNull, isSame, split, usesAny } from "../expressions.ts";
import { indexesOf, type Logical, outputsOf, ownExpressions } from "../logical.ts";
import { type AggregateNode, type Branch, expressionsOf } from "../nodes.ts";
import type { Plan } from "../plan.ts";
import { assumed, columnsOnly, type Demand, demandOf, type Optimize, type Planned, withConditions } from "./demand.ts";
import { tableUnder } from "./join-step.ts";

export function planAggregate(node: AggregateNode<Logical>, demand: Demand, optimize: Optimize): Planned {
  const keys = expressionsOf(node.keys.filter(({ id, expression }) => expression.kind === "column" && expression.index === id));
  const passes = (condition: Expression) => node.keys.length > 0 && selectsWholeGroups(condition, keys, node);
  const [conditions, above] = split(demand.conditions, passes);
  const lookup = demand.lookup && { ...demand.lookup, conditions: demand.lookup.conditions.filter(passes) };
  const { columns } = columnsOnly(demand);
  const grouping = { keys: node.keys, calls: node.calls.filter(({ id }) => columns.has(id)) };
  // A single table is better aggregated on the stores.
  const isPage = demand.limit !== undefined && above.length === 0 && tableUnder(node.input) === undefined;
  const order = isPage && demand.order.every(({ expression }) => keys.some((key) => isSame(key, expression))) ? demand.order : [];
  const planned =
    planExtremes({ ...node, ...grouping }, optimize) ??
    planGroups({ ...node, ...grouping }, { conditions, lookup, order, limit: demand.limit }, optimize);
  return withConditions({ ...planned, isOrdered: demand.order.length === 0 || node.keys.length === 0 }, above);
}

function planGroups(node: AggregateNode<Logical>, { limit, ...passed }: Omit<Demand, "columns">, optimize: Optimize): Planned {
  const { keys, calls } = node;
  const expressions = ownExpressions(node);
  const stopsEarly = passed.order.length > 0;
  const { plan: input, rows, cost, lookup, isOrdered } = optimize(node.input, { ...demandOf(expressions), ...passed, stopsEarly });
  const plan: Plan = limit && stopsEarly && isOrdered ? { kind: "firstGroups", input, keys: expressionsOf(passed.order), limit } : input;
  const mergesStates = !expressions.some(isVolatile) && calls.every((call) => !call.distinct && call.order.length === 0);
  // DISTINCT over a short range would mostly compare every row twice.
  const savesRows = calls.length > 0 || (keys.length > 0 && cost >= assumed.tableRows * assumed.boundShare);
  const startsInScan = mergesStates && savesRows && plan.kind === "scan" && !plan.isPoint;
  return {
    plan: { ...node, input: startsInScan ? { ...plan, grouping: { keys, calls } } : plan },
    rows: keys.length === 0 ? 1 : Math.max(1, rows / assumed.rowsPerValue),
    cost: cost + rows,
    isOrdered: false,
    lookup,
  };
}

/** Values that group together can still differ ('a' and 'A'), so most functions of a string key could split a group. */
export function selectsWholeGroups(condition: Expression, keys: readonly Expression[], node: Logical): boolean {
  const unsafe = new Set(outputsOf(node));
  for (const expression of keys) {
    if (expression.kind !== "column") continue;
    const { kind, collation } = expression.type;
    const isPlainText = ({ kind: form, type }: Expression) => form !== "call" && type.kind === "string" && type.collation === collation;
    const isPlainEquality = condition.kind === "call" && ["=", "in"].includes(condition.name) && condition.args.every(isPlainText);
    if (isPlainEquality || !["string", "json", "double"].includes(kind)) unsafe.delete(expression.index);
  }
  return !usesAny(condition, unsafe);
}

/** MIN and MAX need only the rows at the ends of an index. ENUM is an exception: it sorts by number, but these compare its names. */
function planExtremes(node: AggregateNode<Logical>, optimize: Optimize): Planned | undefined {
  const rows = node.input.kind === "lock" ? node.input.input : node.input;
  if (node.keys.length > 0 || node.calls.length === 0 || tableUnder(rows) === undefined) return undefined;
  const limit = { count: integer(1) };
  const values = ownExpressions(node).filter((value) => value.kind === "column");
  const branches: Branch<Plan>[] = [];
  for (const { name, args } of node.calls.map((call) => call.aggregate)) {
    const [expression] = args;
    if ((name !== "min" && name !== "max") || expression?.kind !== "column" || expression.type.kind === "members") return undefined;
    const order = [{ expression, descending: name === "max" }];
    const end = optimize(node.input, { ...demandOf(values), conditions: [isNotNull(expression)], order, limit });
    if (!end.isOrdered) return undefined;
    branches.push({ input: { kind: "limit", input: end.plan, limit }, values });
  }
  const only = branches.length === 1 ? branches[0]?.input : undefined;
  return {
    plan: { ...node, input: only ?? { kind: "union", columns: indexesOf(values), branches } },
    rows: 1,
    cost: branches.length,
    isOrdered: true,
  };
}
