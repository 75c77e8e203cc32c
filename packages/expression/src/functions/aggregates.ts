/** Aggregates whose partial states can be computed apart, on stores or from spilled rows, and then merged. */
import type { ByteString } from "@skein/mysql";
import { characterStart } from "../collations/charset.ts";
import { valueErrors } from "../errors.ts";
import { commonType, mergedStringType, numericType } from "../values/common-type.ts";
import { complain, type EvalContext } from "../values/eval-context.ts";
import { add, divide, rescale, toInteger } from "../values/exact.ts";
import { readJson, writeJson } from "../values/json.ts";
import { presentComparator } from "../values/order.ts";
import {
  bigintType,
  decimalScaleMax,
  decimalType,
  doubleType,
  isExact,
  jsonType,
  longTextLength,
  type SqlType,
} from "../values/sql-type.ts";
import { type Integer, type PresentValue, type Row, resultBytesMax, type Value } from "../values/value.ts";
import { bitwiseType, divisionDigits, finite, quotientScale } from "./arithmetic.ts";
import { call } from "./call.ts";
import { fullPrecisionType, withFullPrecision } from "./casts.ts";
import { compile, compileOperand } from "./compile.ts";
import type { Evaluator, Expression } from "./expression.ts";
import { asJsonMember, asJsonText } from "./json-readers.ts";
import { asBits, asDouble, converted, unrounded } from "./readers.ts";
import { argument, type Operand, type SqlFunction, typeAt, typesOf } from "./sql-function.ts";

/** For GROUP_CONCAT. */
export interface AggregateOptions {
  readonly separator?: ByteString;
  readonly lengthMax?: number;
}

/** Plain data. For DISTINCT and ORDER BY, the caller filters and sorts the rows before adding them. */
export interface Aggregate extends AggregateOptions {
  readonly name: string;
  readonly args: readonly Expression[];
  readonly type: SqlType;
}

/** Its length is fixed for each aggregate. `add` and `merge` change it in place. */
export type AggregateState = Value[];

export interface Accumulator {
  start(): AggregateState;
  add(state: AggregateState, row: Row, context: EvalContext): void;
  merge(state: AggregateState, partial: readonly Value[], context: EvalContext): void;
  /** Leaves the state unchanged, so that a window can keep adding. */
  finish(state: readonly Value[], context: EvalContext): Value;
}

interface AggregateFunction extends Pick<SqlFunction, "arity" | "type"> {
  compile(args: readonly Operand[], aggregate: Aggregate): Accumulator;
}

export const isAggregateName = (name: string): boolean => aggregateFunctions.has(name.toLowerCase());

/** `count` without arguments is COUNT(*). */
export function aggregate(writtenName: string, args: readonly Expression[], options: AggregateOptions = {}): Aggregate {
  const name = writtenName.toLowerCase();
  const { arity, type } = aggregateNamed(name);
  if (args.length < arity[0] || args.length > arity[1]) throw valueErrors.argumentCount(writtenName);
  return { ...options, name, args, type: typeof type === "function" ? type(args, name) : type };
}

/** The same aggregate with the hidden digits of its result, if it has any: `AVG(x) * 100` must not multiply a rounded average. */
export function preciseAggregate(described: Aggregate): Aggregate {
  const { name, type } = described;
  if (type.kind !== "decimal") return described;
  const precise = withFullPrecision(argument(described.args, 0));
  if (precise === described.args[0] && name !== "avg") return described;
  return { ...described, args: name === "avg" || name === "sum" ? described.args : [precise], type: fullPrecisionType };
}

export function compileAggregate(described: Aggregate): Accumulator {
  return aggregateNamed(described.name).compile(described.args.map(compileOperand), described);
}

function aggregateNamed(name: string): AggregateFunction {
  const found = aggregateFunctions.get(name);
  if (found === undefined) throw valueErrors.unknownFunction(name);
  return found;
}

/** An aggregate that combines its inputs, except NULLs, with an associative operation. The state is the result and a count. */
function folding<T extends PresentValue>(
  input: Evaluator<T | null>,
  combine: (a: T, b: T) => T,
  finish: (result: T, count: number, context: EvalContext) => Value = (result) => result,
  ifEmpty: Value = null,
): Accumulator {
  const include = (state: AggregateState, value: T | null, count: number) => {
    if (value === null) return;
    state[0] = state[0] === null ? value : combine(state[0] as T, value);
    state[1] = (state[1] as number) + count;
  };
  return {
    start: () => [null, 0],
    add: (state, row, context) => include(state, input(row, context), 1),
    merge: (state, partial) => include(state, partial[0] as T | null, partial[1] as number),
    finish: (state, context) => (state[0] === null ? ifEmpty : finish(state[0] as T, state[1] as number, context)),
  };
}

function counting(args: readonly Operand[]): Accumulator {
  return {
    start: () => [0],
    add(state, row, context) {
      for (const { evaluate } of args) if (evaluate(row, context) === null) return;
      state[0] = (state[0] as number) + 1;
    },
    merge(state, partial) {
      state[0] = (state[0] as number) + (partial[0] as number);
    },
    finish: (state) => state[0] as number,
  };
}

/** The digits that MySQL reserves for the growth of a sum. */
const sumDigits = 22;

function summing(name: "sum" | "avg"): AggregateFunction {
  return {
    arity: [1, 1],
    type(args) {
      const type = numericType(typeAt(args, 0));
      if (name === "sum") return isExact(type) ? decimalType(type.length + sumDigits, type.scale) : type;
      const scale = type.scale + divisionDigits;
      return isExact(type)
        ? decimalType(type.length + divisionDigits, Math.min(scale, decimalScaleMax))
        : { ...type, scale: Math.min(scale, doubleType.scale) };
    },
    compile(args, { type }) {
      const operand = unrounded(argument(args, 0));
      if (type.kind === "double")
        return folding(
          asDouble(operand),
          (a, b) => finite(a + b, name),
          (sum, count) => (name === "avg" ? sum / count : sum) + 0,
        );
      const inputType = numericType(operand.type);
      const scale = name === "avg" ? quotientScale(inputType.scale, 0) : inputType.scale;
      return folding(converted<Integer>(operand, inputType), add, (sum, count) =>
        rescale(divide(rescale(sum, inputType.scale, scale), name === "avg" ? count : 1, "truncate"), scale, type.scale),
      );
    },
  };
}

function extreme(direction: -1 | 1): AggregateFunction {
  return {
    arity: [1, 1],
    // MIN and MAX compare ENUM and SET by name, unlike ORDER BY.
    type: (args) => (typeAt(args, 0).kind === "members" ? commonType(typesOf(args)) : typeAt(args, 0)),
    compile(args, { type }) {
      const compare = presentComparator(type);
      return folding<PresentValue>(argument(args, 0).evaluate, (best, value) => (compare(value, best) * direction > 0 ? value : best));
    },
  };
}

/** Keeps the first row's value even if it is NULL, so that all ungrouped columns come from the same row. */
function keepingFirst(args: readonly Operand[]): Accumulator {
  const { evaluate } = argument(args, 0);
  const merge = (state: AggregateState, partial: readonly Value[]) => {
    if (state[1] === 0) state.splice(0, 2, ...partial);
  };
  return {
    start: () => [null, 0],
    add(state, row, context) {
      if (state[1] === 0) merge(state, [evaluate(row, context), 1]);
    },
    merge,
    finish: (state) => state[0] ?? null,
  };
}

function bitwise(combine: (a: bigint, b: bigint) => bigint, ifEmpty: Integer): AggregateFunction {
  return {
    arity: [1, 1],
    type: bitwiseType,
    compile: (args) =>
      folding(
        asBits(argument(args, 0)),
        (a, b) => toInteger(combine(BigInt(a), BigInt(b))),
        (bits) => bits,
        ifEmpty,
      ),
  };
}

type Moments = [count: number, mean: number, squaredDeviations: number];

/** Updates the mean as it goes: a sum of squares would lose the variance of large, similar values. */
function mergeMoments(state: Moments, [count, mean, squaredDeviations]: Readonly<Moments>): void {
  if (count === 0) return;
  const distance = mean - state[1];
  state[0] += count;
  state[1] += (distance * count) / state[0];
  state[2] = finite(state[2] + squaredDeviations + distance * count * (mean - state[1]), "variance");
}

function spread(of: "population" | "sample", finish: (variance: number) => number): AggregateFunction {
  return {
    arity: [1, 1],
    type: doubleType,
    compile(args) {
      const input = asDouble(argument(args, 0));
      return {
        start: () => [0, 0, 0],
        add(state, row, context) {
          const value = input(row, context);
          if (value !== null) mergeMoments(state as Moments, [1, value, 0]);
        },
        merge: (state, partial) => mergeMoments(state as Moments, partial as Moments),
        finish(state) {
          const [count, , squaredDeviations] = state as Moments;
          const divisor = of === "sample" ? count - 1 : count;
          return divisor > 0 ? finish(Math.max(squaredDeviations, 0) / divisor) : null;
        },
      };
    },
  };
}

function concatenating({ args, type, separator = ",", lengthMax = 1024 }: Aggregate): Accumulator {
  const bytesMax = Math.min(lengthMax, resultBytesMax);
  const append = (head: ByteString, tail: ByteString) => (head.length > bytesMax ? head : head + separator + tail);
  return folding(compile(call("concat", args)) as Evaluator<ByteString | null>, append, (text, _count, context) => {
    if (text.length <= bytesMax) return text;
    complain(context, valueErrors.concatCut());
    return text.slice(0, type.collation === "binary" ? bytesMax : characterStart(text, bytesMax));
  });
}

function collectingJson(input: Evaluator<ByteString>, enclose: (items: ByteString) => ByteString): Accumulator {
  const append = (head: ByteString, tail: ByteString) => {
    if (head.length + tail.length > resultBytesMax) throw valueErrors.resultTooLarge(resultBytesMax);
    return `${head},${tail}`;
  };
  return folding(input, append, (items) => writeJson(readJson(enclose(items))));
}

const deviation = spread("population", Math.sqrt);
const variance = spread("population", Number);

export const aggregateFunctions: ReadonlyMap<string, AggregateFunction> = new Map(
  Object.entries<AggregateFunction>({
    count: { arity: [0, Infinity], type: bigintType, compile: counting },
    sum: summing("sum"),
    avg: summing("avg"),
    min: extreme(-1),
    max: extreme(1),
    any_value: { arity: [1, 1], type: (args) => typeAt(args, 0), compile: keepingFirst },
    bit_and: bitwise((a, b) => a & b, 2n ** 64n - 1n),
    bit_or: bitwise((a, b) => a | b, 0),
    bit_xor: bitwise((a, b) => a ^ b, 0),
    std: deviation,
    stddev: deviation,
    stddev_pop: deviation,
    stddev_samp: spread("sample", Math.sqrt),
    variance,
    var_pop: variance,
    var_samp: spread("sample", Number),
    group_concat: {
      arity: [1, Infinity],
      type: (args, name) => mergedStringType(typesOf(args), name, longTextLength),
      compile: (_args, described) => concatenating(described),
    },
    json_arrayagg: {
      arity: [1, 1],
      type: jsonType,
      compile: (args) => collectingJson(asJsonText(argument(args, 0)), (items) => `[${items}]`),
    },
    json_objectagg: {
      arity: [2, 2],
      type: jsonType,
      compile: (args) => collectingJson(asJsonMember(argument(args, 0), argument(args, 1)), (members) => `{${members}}`),
    },
  }),
);
