/** Joins one more input to a planned left side, through an index if one helps. */
import { cast, column, comparisonType, type Expression, isVolatile, nullType } from "@skein/expression";
import { type ColumnId, columnsIn, operandOf, sidesOf, usesAny } from "../expressions.ts";
import { type Logical, outputsOf, ownExpressions, type TableNode } from "../logical.ts";
import { type AggregateNode, type JoinOf } from "../nodes.ts";
import type { JoinKey } from "../plan.ts";
import { assumed, type Demand, type Optimize, type Planned, rowsAfter } from "./demand.ts";

export interface Side {
  readonly planned: Planned;
  readonly outputs: ReadonlySet<ColumnId>;
}

export interface JoinInput extends Side {
  readonly demand: Demand;
  readonly isGrouped: boolean;
  /** Plans it for another demand. Only tables and their groups can: planning whole queries repeatedly would take exponential time. */
  replan(changes: Partial<Demand>): Planned | undefined;
}

/** Holding a row in a hash table, compared with reading it. */
const hashCost = 4;
/** Lookups of groups, and lookups that are not batched, pay off only for this many left rows. */
const fewRowsMax = 1000;

/** The table that a node reads row by row, as a simple view does. */
export function tableUnder(node: Logical): TableNode | undefined {
  if (node.kind === "filter" && !node.conditions.some(isVolatile)) return tableUnder(node.input);
  if (node.kind === "compute" && !node.values.some(({ expression }) => isVolatile(expression))) return tableUnder(node.input);
  return node.kind === "table" ? node : undefined;
}

function groupsUnder(node: Logical): AggregateNode<Logical> | undefined {
  if (ownExpressions(node).some(isVolatile)) return undefined;
  if (node.kind === "filter" || node.kind === "compute") return groupsUnder(node.input);
  return node.kind === "aggregate" ? node : undefined;
}

export function joinInput(node: Logical, demand: Demand, optimize: Optimize): JoinInput {
  const groups = groupsUnder(node);
  const isTable = tableUnder(groups?.input ?? node) !== undefined;
  const replan = (changes: Partial<Demand>) => (isTable ? optimize(node, { ...demand, ...changes }) : undefined);
  return { planned: optimize(node, demand), outputs: new Set(outputsOf(node)), demand, isGrouped: groups !== undefined, replan };
}

export function joinStep(
  left: Side,
  right: JoinInput,
  { type, mark, counts, conditions }: Omit<JoinOf<unknown>, "left" | "right">,
): Planned {
  const keys: JoinKey[] = [];
  const others: Expression[] = [];
  for (const condition of conditions) {
    const key = keyOf(condition, left, right);
    if (key === undefined) others.push(condition);
    else keys.push(key);
  }
  if (keys.length === 0 && type === "anti") keys.push(...others.flatMap((condition) => notInKeyOf(condition, left, right)));
  // The result of IN also depends on NULLs, which a lookup would not find.
  const lookup = type === "in" ? undefined : planLookup(left, right, conditions);
  const isLoop = lookup === undefined && keys.length === 0 && (type === "inner" || type === "left");
  const lateral = isLoop ? planLateral(left, right, type, conditions) : undefined;
  if (lateral !== undefined) return lateral;
  const { rows: leftRows, cost: leftCost, isOrdered } = left.planned;
  const matches = lookup?.rows ?? (keys.length > 0 ? Math.min(right.planned.rows, assumed.rowsPerValue) : right.planned.rows);
  const cost = lookup === undefined ? right.planned.cost + right.planned.rows * hashCost + leftRows * matches : leftRows * lookup.cost;
  const keepsOrder = isOrdered && lookup !== undefined;
  const inputs = { left: left.planned.plan, right: (lookup ?? right.planned).plan };
  return {
    plan: { kind: "hashJoin", type, mark, counts, ...inputs, keys, conditions: others, lookup: lookup?.lookup, keepsOrder },
    rows: type === "inner" || type === "left" ? leftRows * rowsAfter(matches, others.length) : leftRows,
    cost: leftCost + cost,
    isOrdered: keepsOrder,
  };
}

/** `ON b.sender = a.id OR b.receiver = a.id` can use both indexes, but only for one left row at a time. */
function planLateral(left: Side, right: JoinInput, join: "inner" | "left", conditions: readonly Expression[]): Planned | undefined {
  const { plan: input, rows, cost, isOrdered } = left.planned;
  if (conditions.length === 0 || rows > fewRowsMax || right.isGrouped || conditions.some(isVolatile)) return undefined;
  const each = right.replan({ conditions: [...right.demand.conditions, ...conditions] });
  if (each === undefined || rows * each.cost >= right.planned.cost) return undefined;
  const columns = [...right.outputs].filter((id) => right.demand.columns.has(id)).map((id) => column(id, nullType));
  return {
    plan: { kind: "apply", join, input, subquery: each.plan, columns, outer: [...columnsIn(conditions)], guards: [], isPure: true },
    rows: rows * each.rows,
    cost: cost + rows * each.cost,
    isOrdered,
  };
}

function planLookup(left: Side, right: JoinInput, conditions: readonly Expression[]): Planned | undefined {
  const { cost } = right.planned;
  const isCheaperAlone = cost < assumed.tableRows * assumed.boundShare && cost < left.planned.rows;
  if (conditions.length === 0 || isCheaperAlone || (right.isGrouped && left.planned.rows > fewRowsMax)) return undefined;
  const planned = right.replan({ lookup: { columns: left.outputs, conditions: conditions.filter((condition) => !isVolatile(condition)) } });
  return planned?.lookup === undefined ? undefined : planned;
}

/** `(a = b) IS NOT FALSE` narrows the candidates, but must still be checked. */
function notInKeyOf(condition: Expression, left: Side, right: Side): JoinKey[] {
  const equality = operandOf("isfalse", operandOf("not", condition));
  const key = equality && keyOf(equality, left, right);
  return key === undefined ? [] : [{ ...key, nullMatches: "anything" }];
}

function keyOf(condition: Expression, left: Side, right: Side): JoinKey | undefined {
  const nullMatches = operandOf("<=>", condition) && "null";
  const sides = sidesOf(nullMatches ? "<=>" : "=", condition).find(
    ([a, b]) => !usesAny(a, right.outputs) && usesAny(b, right.outputs) && !usesAny(b, left.outputs),
  );
  if (sides === undefined || isVolatile(condition)) return undefined;
  const [a, b] = sides;
  const isAlike = a.type.kind === b.type.kind && a.type.scale === b.type.scale && a.type.collation === b.type.collation;
  if (isAlike && a.type.kind !== "members") return { left: a, right: b, nullMatches };
  const type = comparisonType(a.type, b.type);
  return { left: cast(a, type), right: cast(b, type), nullMatches };
}
