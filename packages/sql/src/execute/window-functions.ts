import {
  type Accumulator,
  cast,
  comparator,
  compileAggregate,
  type EvalContext,
  type Expression,
  isAggregateName,
  type Row,
  type Value,
} from "@skein/expression";
import { planErrors } from "../plan/errors.ts";
import { sqlNull } from "../plan/expressions.ts";
import type { FrameEdge, OrderKey, WindowCall } from "../plan/nodes.ts";
import { compileCount, type ExpressionCompiler, type Layout } from "./operator.ts";

/** A row within its partition. Peers are the rows that ORDER BY does not tell apart. Ends are exclusive. */
export interface Place {
  readonly at: number;
  readonly peersStart: number;
  readonly peersEnd: number;
  readonly denseRank: number;
}

/** Started for each partition. The result is called for each of its rows, in order. */
export type PartitionFunction<Result = Value> = (rows: readonly Row[], context: EvalContext) => (place: Place) => Result;

export interface WindowInput {
  readonly expressions: ExpressionCompiler;
  readonly layout: Layout;
  readonly order: readonly OrderKey[];
}

const rankings: Record<string, PartitionFunction> = {
  row_number: () => (place) => place.at + 1,
  rank: () => (place) => place.peersStart + 1,
  dense_rank: () => (place) => place.denseRank,
  percent_rank: (rows) => (place) => place.peersStart / Math.max(rows.length - 1, 1),
  cume_dist: (rows) => (place) => place.peersEnd / rows.length,
};

export function compileWindowCall(call: WindowCall, input: WindowInput): PartitionFunction {
  const { name, args } = call.function;
  if (name === "ntile") return compileNtile(args[0] as Expression);
  if (name === "lag" || name === "lead") return compileShift(name, args, input);
  return rankings[name] ?? compileFramed(call, input);
}

/** The first buckets take one more row each if the rows do not divide evenly. */
function compileNtile(count: Expression): PartitionFunction {
  const bucketCount = compileCount(count, "ntile", 1);
  return (rows, context) => {
    const size = Math.floor(rows.length / bucketCount(context));
    const largerCount = rows.length % bucketCount(context);
    return ({ at }) => 1 + Math.floor(at < largerCount * (size + 1) ? at / (size + 1) : (at - largerCount) / size);
  };
}

function compileShift(name: "lag" | "lead", args: readonly Expression[], { expressions, layout }: WindowInput): PartitionFunction {
  const [value, distance, fallback] = args as [Expression, Expression, Expression];
  const [valueOf, fallbackOf] = [expressions.value(value, layout), expressions.value(fallback, layout)];
  const distanceOf = compileCount(distance, name);
  return (rows, context) => {
    const shift = distanceOf(context) * (name === "lag" ? -1 : 1);
    return ({ at }) => {
      const other = rows[at + shift];
      return other === undefined ? fallbackOf(rows[at] as Row, context) : valueOf(other, context);
    };
  };
}

type FrameFunction = (rows: readonly Row[], context: EvalContext) => (start: number, end: number) => Value;

function compileFramed(call: WindowCall, input: WindowInput): PartitionFunction {
  const [startEdge, endEdge] = [compileEdge(call.start, false, input), compileEdge(call.end, true, input)];
  const overFrames = isAggregateName(call.function.name)
    ? slidingAggregate(compileAggregate(input.expressions.placeAggregate(call.function, input.layout)))
    : compilePick(call, input);
  return (rows, context) => {
    const [startOf, endOf, valueOf] = [startEdge(rows, context), endEdge(rows, context), overFrames(rows, context)];
    return (place) => {
      const start = startOf(place);
      return valueOf(start, Math.max(start, endOf(place)));
    };
  };
}

/** FIRST_VALUE, LAST_VALUE and NTH_VALUE. */
function compilePick({ function: { name, args } }: WindowCall, { expressions, layout }: WindowInput): FrameFunction {
  const valueOf = expressions.value(args[0] ?? sqlNull, layout);
  const ordinal = args[1] === undefined ? () => 1 : compileCount(args[1], name, 1);
  return (rows, context) => (start, end) => {
    const at = name === "last_value" ? end - 1 : start + ordinal(context) - 1;
    return at >= start && at < end ? valueOf(rows[at] as Row, context) : null;
  };
}

/**
 * The edges of a frame rarely move back, so the frame is a queue. Rows enter `back`. For the rows before them, `fronts` holds the state
 * of each suffix, the longest last. Every row is added twice at most, however wide the frame is.
 */
function slidingAggregate(accumulator: Accumulator): FrameFunction {
  return (rows, context) => {
    const fronts: Value[][] = [];
    let back = accumulator.start();
    let [backStart, backEnd] = [0, 0];
    return (start, end) => {
      if (start > backStart || start < backStart - fronts.length || end < backEnd) {
        fronts.length = 0;
        for (let at = end - 1; at >= start; at--) {
          const [state, later] = [accumulator.start(), fronts.at(-1)];
          accumulator.add(state, rows[at] as Row, context);
          if (later !== undefined) accumulator.merge(state, later, context);
          fronts.push(state);
        }
        [back, backStart, backEnd] = [accumulator.start(), end, end];
      }
      for (; backEnd < end; backEnd++) accumulator.add(back, rows[backEnd] as Row, context);
      const front = fronts[backStart - start - 1];
      if (front === undefined) return accumulator.finish(back, context);
      const whole = [...front];
      accumulator.merge(whole, back, context);
      return accumulator.finish(whole, context);
    };
  };
}

function compileEdge(edge: FrameEdge, isEnd: boolean, input: WindowInput): PartitionFunction<number> {
  switch (edge.kind) {
    case "unbounded":
      return (rows) => () => (isEnd ? rows.length : 0);
    case "peers":
      return () => (place) => (isEnd ? place.peersEnd : place.peersStart);
    case "value":
      return compileValueEdge(edge.expression, isEnd, input);
    case "rows": {
      const distanceOf = compileCount(edge.expression, "ROWS");
      return (rows, context) => {
        const shift = edge.direction * distanceOf(context) + Number(isEnd);
        return ({ at }) => Math.min(Math.max(at + shift, 0), rows.length);
      };
    }
  }
}

/** The edge of a row with a NULL key is NULL too, which makes its frame end at its peers. */
function compileValueEdge(edge: Expression, isEnd: boolean, { expressions, layout, order }: WindowInput): PartitionFunction<number> {
  const { expression, descending } = order[0] as OrderKey;
  const [edgeOf, keyOf] = [expressions.value(edge, layout), expressions.value(cast(expression, edge.type), layout)];
  const compare = comparator(edge.type);
  return (rows, context) => {
    const isBefore = (at: number, limit: Value) => {
      const side = compare(keyOf(rows[at] as Row, context), limit) * (descending ? -1 : 1);
      return isEnd ? side <= 0 : side < 0;
    };
    let position = 0;
    return ({ at }) => {
      const limit = edgeOf(rows[at] as Row, context);
      if (limit === null && keyOf(rows[at] as Row, context) !== null)
        throw planErrors.wrongArguments("RANGE: the edge of the frame is not a valid date or time");
      // Months differ in length, so an edge can move back: a month before 31 March 09:00 is earlier than one before 30 March 17:00.
      while (position > 0 && !isBefore(position - 1, limit)) position--;
      while (position < rows.length && isBefore(position, limit)) position++;
      return position;
    };
  };
}
