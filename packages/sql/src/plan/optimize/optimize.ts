/** One pass from the root down. It moves conditions, orders and limits towards the tables, and drops what nothing uses. */
import { column, type Expression, isVolatile, nullType } from "@skein/expression";
import { type ColumnId, split, substitute, usesAny } from "../expressions.ts";
import { indexesOf, type Logical, ownExpressions } from "../logical.ts";
import type * as Node from "../nodes.ts";
import { expressionsOf, idsOf } from "../nodes.ts";
import { hasOneKey, isRecordGet, type Plan } from "../plan.ts";
import { planAggregate, selectsWholeGroups } from "./aggregates.ts";
import { alsoNeeding, assumed, columnsOnly, type Demand, demandOf, type Planned, withConditions } from "./demand.ts";
import { asGroupedJoin, beforeCrossProduct } from "./join-rewrites.ts";
import { planJoin } from "./joins.ts";
import { planTable } from "./table-access.ts";

export function optimizeBranch({ input, values }: Node.Branch<Logical>): Node.Branch<Plan> {
  return { input: optimize(input, demandOf(values)).plan, values };
}

function optimize(node: Logical, demand: Demand): Planned {
  switch (node.kind) {
    case "table":
      return planTable(node, demand);
    case "join":
      return planJoin(node, demand, optimize);
    case "aggregate":
      return planAggregate(node, demand, optimize);
    case "values":
      return opaque({ ...node }, node.rows.length, demand);
    case "virtual":
    case "elements":
    case "previousRound":
      return opaque(node, assumed.rowsPerValue, demand);
    case "recursive":
      return opaque({ ...node, start: optimizeBranch(node.start), steps: node.steps.map(optimizeBranch) }, assumed.rowsPerValue, demand);
    case "filter":
      return planFilter(node, demand);
    case "compute":
      return planCompute(node, demand);
    case "effect":
      return addingColumns(node.input, [node.id], ownExpressions(node), demand, (input) => ({ ...node, input }));
    case "apply":
      return planApply(node, demand);
    case "let": {
      const input = optimize(node.input, demand);
      return { ...input, plan: { ...node, input: input.plan, subquery: optimize(node.subquery, demandOf(node.columns)).plan } };
    }
    case "sort":
      return planSort(node, demand);
    case "limit": {
      const input = optimize(node.input, { ...columnsOnly(demand), limit: node.limit.countsAllRows ? undefined : node.limit });
      return opaque({ ...node, input: input.plan }, Math.min(input.rows, assumed.rowsPerValue), demand);
    }
    case "window":
      return planWindow(node, demand);
    case "repeat": {
      const input = optimize(node.input, alsoNeeding(columnsOnly(demand), ownExpressions(node)));
      return opaque({ ...node, input: input.plan }, input.rows, demand);
    }
    case "union":
      return planUnion(node, demand);
    case "lock":
      return planLock(node, demand);
  }
}

/** A node that can grant nothing. */
function opaque(plan: Plan, rows: number, demand: Demand): Planned {
  return withConditions({ plan, rows, cost: rows, isOrdered: demand.order.length === 0 }, demand.conditions);
}

function planFilter(node: Node.FilterNode<Logical>, demand: Demand): Planned {
  const [volatile, movable] = split(node.conditions, isVolatile);
  const limit = volatile.length === 0 ? demand.limit : undefined;
  const conditions = [...movable, ...demand.conditions];
  return withConditions(optimize(node.input, { ...alsoNeeding(demand, volatile), conditions, limit }), volatile);
}

/** A node that keeps its input's rows and their order. Whatever does not use the added columns passes through it. */
function addingColumns(
  input: Logical,
  ids: readonly ColumnId[],
  uses: readonly Expression[],
  demand: Demand,
  wrap: (input: Plan) => Plan,
): Planned {
  const added = new Set(ids);
  const passes = (expression: Expression) => !usesAny(expression, added);
  const [below, above] = split(demand.conditions, passes);
  const orderPasses = expressionsOf(demand.order).every(passes);
  const planned = optimize(input, {
    ...alsoNeeding(demand, [...uses, ...above]),
    conditions: below,
    order: orderPasses ? demand.order : [],
    limit: orderPasses && above.length === 0 ? demand.limit : undefined,
    lookup: demand.lookup && { ...demand.lookup, conditions: demand.lookup.conditions.filter(passes) },
  });
  return withConditions({ ...planned, plan: wrap(planned.plan), isOrdered: orderPasses && planned.isOrdered }, above);
}

function planCompute(node: Node.ComputeNode<Logical>, demand: Demand): Planned {
  const { columns } = columnsOnly(demand);
  const values = node.values.filter(({ id }) => columns.has(id));
  if (values.length === 0) return optimize(node.input, demand);
  return addingColumns(node.input, idsOf(values), expressionsOf(values), demand, (input) => ({ ...node, input, values }));
}

function planApply(node: Node.ApplyNode<Logical>, demand: Demand): Planned {
  const ids = indexesOf(node.columns);
  const { columns } = columnsOnly(demand);
  if (node.isPure && node.join === undefined && !ids.some((id) => columns.has(id))) return optimize(node.input, demand);
  const uses = [...node.guards, ...node.outer.map((id) => column(id, nullType))];
  const earlier = beforeCrossProduct(node, uses, demand.conditions);
  if (earlier !== undefined) return optimize(earlier, demand);
  const added = node.join === undefined ? node.columns : node.columns.filter(({ index }) => columns.has(index));
  const subquery = optimize(node.subquery, demandOf(added));
  const join = subquery.cost >= assumed.tableRows ? asGroupedJoin(node) : undefined;
  if (join !== undefined) return optimize(join, demand);
  const passed = node.join === "inner" ? { ...demand, limit: undefined } : demand;
  return addingColumns(node.input, ids, uses, passed, (input) => ({ ...node, input, columns: added, subquery: subquery.plan }));
}

function planWindow(node: Node.WindowNode<Logical>, demand: Demand): Planned {
  const [conditions, above] = split(demand.conditions, (condition) => selectsWholeGroups(condition, node.partition, node));
  const input = optimize(node.input, { ...alsoNeeding(columnsOnly(demand), ownExpressions(node)), conditions });
  return opaque({ ...node, input: input.plan }, input.rows, { ...demand, conditions: above });
}

function planSort({ input, order }: Node.SortNode<Logical>, demand: Demand): Planned {
  if (demand.order.length > 0) return optimize(input, demand);
  const planned = optimize(input, { ...alsoNeeding(demand, expressionsOf(order)), order });
  return planned.isOrdered
    ? planned
    : { ...planned, plan: { kind: "sort", input: planned.plan, order, limit: demand.limit }, isOrdered: true };
}

function planUnion(node: Node.UnionNode<Logical>, demand: Demand): Planned {
  const isUsed = (_: unknown, position: number) => demand.columns.has(node.columns[position] as ColumnId);
  const isOrdered = demand.order.length === 0;
  let rows = 0;
  const branches = node.branches.map((branch) => {
    const inBranch = (part: Expression) => (part.kind === "column" ? branch.values[node.columns.indexOf(part.index)] : undefined);
    const conditions = demand.conditions.map((condition) => substitute(condition, inBranch));
    const values = branch.values.filter(isUsed);
    const planned = optimize(branch.input, { ...demandOf(values), conditions, limit: isOrdered ? demand.limit : undefined });
    rows += planned.rows;
    return { input: planned.plan, values };
  });
  return { plan: { kind: "union", columns: node.columns.filter(isUsed), branches }, rows, cost: rows, isOrdered };
}

function planLock(node: Node.LockNode<Logical>, demand: Demand): Planned {
  const { wait } = node;
  const limit = wait === "skipLocked" ? undefined : demand.limit;
  const planned = optimize(node.input, { ...alsoNeeding(demand, ownExpressions(node)), limit, stopsEarly: demand.limit !== undefined });
  const direct = wait === "skipLocked" || node.mustBeUnchanged ? undefined : lockingGet(planned.plan, wait);
  return { ...planned, plan: direct ?? { ...node, input: planned.plan } };
}

/** Records that are named by their primary key are locked and read in one round trip, and never cause a retry. */
function lockingGet(plan: Plan, lock: "wait" | "nowait"): Plan | undefined {
  if (plan.kind === "limit" && isRecordGet(plan.input) && hasOneKey(plan.input)) return { ...plan, input: { ...plan.input, lock } };
  return isRecordGet(plan) ? { ...plan, lock } : undefined;
}
