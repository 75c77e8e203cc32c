/** Joins one more input to a planned left side, through an index if one helps. */
import { cast, comparisonType, type Expression, isVolatile } from "@skein/expression";
import { type ColumnId, sidesOfEquality, usesAny } from "../expressions.ts";
import { type Logical, outputsOf, type TableNode } from "../logical.ts";
import type { JoinOf } from "../nodes.ts";
import type { JoinKey } from "../plan.ts";
import { assumed, type Demand, type Optimize, type Planned, rowsAfter } from "./demand.ts";

export interface Side {
  readonly planned: Planned;
  readonly outputs: ReadonlySet<ColumnId>;
}

export interface JoinInput extends Side {
  /** Plans it for another demand. Only tables can: planning whole queries repeatedly would take exponential time. */
  replan(changes: Partial<Demand>): Planned | undefined;
}

/** Holding a row in a hash table, compared with reading it. */
const hashCost = 4;

/** The table that a node reads row by row, as a simple view does. */
export function tableUnder(node: Logical): TableNode | undefined {
  if (node.kind === "filter" && !node.conditions.some(isVolatile)) return tableUnder(node.input);
  if (node.kind === "compute" && !node.values.some(({ expression }) => isVolatile(expression))) return tableUnder(node.input);
  return node.kind === "table" ? node : undefined;
}

export function joinInput(node: Logical, demand: Demand, optimize: Optimize): JoinInput {
  const isTable = tableUnder(node) !== undefined;
  const replan = (changes: Partial<Demand>) => (isTable ? optimize(node, { ...demand, ...changes }) : undefined);
  return { planned: optimize(node, demand), outputs: new Set(outputsOf(node)), replan };
}

export function joinStep(left: Side, right: JoinInput, { type, mark, conditions }: Omit<JoinOf<unknown>, "left" | "right">): Planned {
  const keys: JoinKey[] = [];
  const others: Expression[] = [];
  for (const condition of conditions) {
    const key = keyOf(condition, left, right);
    if (key === undefined) others.push(condition);
    else keys.push(key);
  }
  // The result of IN also depends on NULLs, which a lookup would not find.
  const lookup = type === "in" ? undefined : planLookup(left, right, conditions);
  const { rows: leftRows, cost: leftCost, isOrdered } = left.planned;
  const matches = lookup?.rows ?? (keys.length > 0 ? Math.min(right.planned.rows, assumed.rowsPerValue) : right.planned.rows);
  const cost = lookup === undefined ? right.planned.cost + right.planned.rows * hashCost + leftRows * matches : leftRows * lookup.cost;
  const inputs = { left: left.planned.plan, right: (lookup ?? right.planned).plan };
  return {
    plan: { kind: "hashJoin", type, mark, ...inputs, keys, conditions: others, lookup: lookup?.lookup },
    rows: type === "inner" || type === "left" ? leftRows * rowsAfter(matches, others.length) : leftRows,
    cost: leftCost + cost,
    isOrdered: isOrdered && lookup?.lookup === "unique",
  };
}

function planLookup(left: Side, right: JoinInput, conditions: readonly Expression[]): Planned | undefined {
  const { cost } = right.planned;
  const isCheaperAlone = cost < assumed.tableRows * assumed.boundShare && cost < left.planned.rows;
  if (conditions.length === 0 || isCheaperAlone) return undefined;
  const planned = right.replan({ lookup: { columns: left.outputs, conditions: conditions.filter((condition) => !isVolatile(condition)) } });
  return planned?.lookup === undefined ? undefined : planned;
}

function keyOf(condition: Expression, left: Side, right: Side): JoinKey | undefined {
  const sides = sidesOfEquality(condition).find(
    ([a, b]) => !usesAny(a, right.outputs) && usesAny(b, right.outputs) && !usesAny(b, left.outputs),
  );
  if (sides === undefined || isVolatile(condition)) return undefined;
  const [a, b] = sides;
  const isAlike = a.type.kind === b.type.kind && a.type.scale === b.type.scale && a.type.collation === b.type.collation;
  if (isAlike && a.type.kind !== "members") return { left: a, right: b };
  const type = comparisonType(a.type, b.type);
  return { left: cast(a, type), right: cast(b, type) };
}
