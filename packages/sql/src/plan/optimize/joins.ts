/** Places conditions within joins and chooses the order of inner joins. */
import { type Expression, isVolatile } from "@skein/expression";
import { split, usesAny } from "../expressions.ts";
import { type JoinNode, outputsOf } from "../logical.ts";
import { alsoNeeding, assumed, type Demand, type Optimize, type Planned, withConditions } from "./demand.ts";
import { drivenBySubquery, flatten, impliedFor, outerJoinLast, rejectsNull } from "./join-rewrites.ts";
import { type JoinInput, joinInput, joinStep, type Side } from "./join-step.ts";

/** A condition on several inputs of an inner join. */
interface Link {
  readonly condition: Expression;
  readonly inputs: readonly JoinInput[];
}

const firstInputsTriedMax = 5;
/** The part of an ordered join that is assumed to run before its limit is reached. */
const limitedShare = 0.003;

export function planJoin(node: JoinNode, demand: Demand, optimize: Optimize): Planned {
  const rightOutputs = new Set(outputsOf(node.right));
  const rejectsPadding =
    node.type === "left" && node.counts === undefined && demand.conditions.some((condition) => rejectsNull(condition, rightOutputs));
  const isInner = node.type === "inner" || (rejectsPadding && !node.conditions.some(isVolatile));
  const planned = isInner ? planInner({ ...node, type: "inner" }, demand, optimize) : planOneSided(node, demand, optimize);
  return { ...planned, isOrdered: planned.isOrdered || demand.order.length === 0 };
}

/** Left, semi, anti and IN joins, whose left side is read first. */
function planOneSided(node: JoinNode, demand: Demand, optimize: Optimize): Planned {
  const outputs = new Set(outputsOf(node.left));
  const added = new Set(outputsOf(node.right).concat(node.mark ?? []));
  const [above, ofLeft] = split(demand.conditions, (condition) => usesAny(condition, added));
  const [conditions, ofRight] = split(
    node.conditions,
    (condition) => node.type === "in" || usesAny(condition, outputs) || isVolatile(condition),
  );
  const { columns } = alsoNeeding(demand, [...above, ...conditions]);
  const isOrderOfLeft = !demand.order.some(({ expression }) => usesAny(expression, added) || isVolatile(expression));
  // Every left row gives at least one row, so the first rows of the result come from the first rows of the left side.
  const limit = node.type === "left" && above.length === 0 && isOrderOfLeft ? demand.limit : undefined;
  const reversed = node.type === "semi" ? drivenBySubquery({ ...node, conditions }, ofRight) : undefined;
  const stopsEarly = reversed === undefined && (demand.limit !== undefined || demand.stopsEarly === true);
  const order = isOrderOfLeft ? demand.order : [];
  const left = optimize(node.left, { columns, conditions: ofLeft, order, limit, stopsEarly });
  if (reversed !== undefined && left.cost >= assumed.tableRows) return planInner(reversed, demand, optimize);
  const implied = node.type === "in" ? [] : impliedFor(node.right, conditions, ofLeft);
  const right = joinInput(node.right, { columns, conditions: [...ofRight, ...implied], order: [] }, optimize);
  const planned = { ...left, isOrdered: left.isOrdered && order.length > 0 };
  return withConditions(joinStep({ planned, outputs }, right, { ...node, conditions }), above);
}

function planInner(node: JoinNode, demand: Demand, optimize: Optimize): Planned {
  const lifted = outerJoinLast(node, demand.conditions);
  if (lifted !== undefined) return optimize(lifted, demand);
  const { nodes, conditions, isStraight } = flatten(node);
  const outputs = nodes.map((each) => new Set(outputsOf(each)));
  const placed = [...conditions, ...demand.conditions].map((condition) => ({
    condition,
    positions: outputs.flatMap((columns, at) => (usesAny(condition, columns) ? [at] : [])),
  }));
  const [shared, local] = split(placed, ({ positions }) => positions.length > 1);
  const { columns } = alsoNeeding(demand, conditionsOf(shared));
  const inputs = nodes.map((each, at) => {
    const own = local.filter(({ positions }) => (positions[0] ?? at) === at);
    const implied = impliedFor(each, conditionsOf(shared), conditionsOf(local));
    return joinInput(each, { columns, conditions: [...conditionsOf(own), ...implied], order: [] }, optimize);
  });
  const links = shared.map(({ condition, positions }) => ({ condition, inputs: positions.map((at) => inputs[at] as JoinInput) }));
  const firsts = isStraight ? inputs.slice(0, 1) : inputs.toSorted((a, b) => a.planned.rows - b.planned.rows).slice(0, firstInputsTriedMax);
  const candidates = firsts.flatMap((first) => {
    const startingWith = (planned: Planned) =>
      joinGreedily(
        { ...first, planned },
        inputs.filter((input) => input !== first),
        links,
        isStraight,
      );
    const ordered = orderedStart(first, demand).map(startingWith);
    return [...ordered.filter((each) => each.isOrdered), startingWith({ ...first.planned, isOrdered: false })];
  });
  return candidates.reduce((best, candidate) => (candidate.cost < best.cost ? candidate : best));
}

const conditionsOf = (items: readonly { readonly condition: Expression }[]): Expression[] => items.map(({ condition }) => condition);

/** The input in the order that the whole join should have, if one of its keys gives it. */
function orderedStart(first: JoinInput, demand: Demand): Planned[] {
  const { order } = demand;
  const stopsEarly = demand.limit !== undefined || demand.stopsEarly === true;
  if (order.length === 0 || !order.every(({ expression }) => expression.kind === "column" && first.outputs.has(expression.index)))
    return [];
  const planned = first.replan({ order, stopsEarly });
  if (!planned?.isOrdered) return [];
  return [{ ...planned, rows: stopsEarly ? Math.ceil(planned.rows * limitedShare) : planned.rows }];
}

/** Always adds the input that is cheapest to add, and forms a cross product only when no condition links the rest. */
function joinGreedily(first: Side, others: readonly JoinInput[], links: readonly Link[], isStraight: boolean): Planned {
  let joined = first;
  const waiting = new Set(others);
  const completes = (link: Link, input: JoinInput) =>
    link.inputs.includes(input) && link.inputs.every((other) => other === input || !waiting.has(other));
  while (waiting.size > 0) {
    const options = [...waiting]
      .slice(0, isStraight ? 1 : undefined)
      .map((input) => ({ input, conditions: conditionsOf(links.filter((link) => completes(link, input))) }));
    const linked = options.filter(({ conditions }) => conditions.length > 0);
    const { input, planned } = (linked.length > 0 ? linked : options)
      .map(({ input, conditions }) => ({ input, planned: joinStep(joined, input, { type: "inner", conditions }) }))
      .reduce((best, option) => (option.planned.cost < best.planned.cost ? option : best));
    waiting.delete(input);
    joined = { planned, outputs: new Set([...joined.outputs, ...input.outputs]) };
  }
  return joined.planned;
}
