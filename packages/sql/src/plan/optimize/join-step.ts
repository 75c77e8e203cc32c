/** Joins one more input to a planned left side, through an index if one helps. */
import { cast, comparisonType, type Expression, isVolatile } from "@skein/expression";
import { type ColumnId, operandOf, sidesOf, usesAny } from "../expressions.ts";
import { type Logical, outputsOf, ownExpressions, type TableNode } from "../logical.ts";
import { type AggregateNode, type JoinOf } from "../nodes.ts";
import type { JoinKey } from "../plan.ts";
import { assumed, type Demand, type Optimize, type Planned, rowsAfter } from "./demand.ts";

export interface Side {
  readonly planned: Planned;
  readonly outputs: ReadonlySet<ColumnId>;
}

export interface JoinInput extends Side {
  readonly isGrouped: boolean;
  /** Plans it for another demand. Only tables and their groups can: planning whole queries repeatedly would take exponential time. */
  replan(changes: Partial<Demand>): Planned | undefined;
}

/** Holding a row in a hash table, compared with reading it. */
const hashCost = 4;
/** Each batch of left rows computes its groups anew, so only a few rows may look groups up. */
const groupLookupsMax = 1000;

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
  return { planned: optimize(node, demand), outputs: new Set(outputsOf(node)), isGrouped: groups !== undefined, replan };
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

function planLookup(left: Side, right: JoinInput, conditions: readonly Expression[]): Planned | undefined {
  const { cost } = right.planned;
  const isCheaperAlone = cost < assumed.tableRows * assumed.boundShare && cost < left.planned.rows;
  if (conditions.length === 0 || isCheaperAlone || (right.isGrouped && left.planned.rows > groupLookupsMax)) return undefined;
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
