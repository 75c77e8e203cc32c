import type { ByteString } from "@skein/mysql";
import { rowDecoder } from "../codec/row.ts";
import { compileAggregate } from "../functions/aggregates.ts";
import { compile, compilePredicate } from "../functions/compile.ts";
import type { Expression } from "../functions/expression.ts";
import type { EvalContext } from "../values/eval-context.ts";
import { sortKey } from "../values/order.ts";
import type { Value } from "../values/value.ts";
import type { ScanAggregation, ScanProgram } from "./scan-program.ts";

/** A program's run over one batch of pairs. */
export interface RunningScan {
  /** Returns the number of output rows so far. */
  add(key: ByteString, value: ByteString): number;
  finish(): Value[][];
}

interface Output {
  /** Returns the number of output rows so far. */
  add(row: Value[]): number;
  finish(): Value[][];
}

type Starter<T> = (context: EvalContext) => T;

const compiled = new WeakMap<ScanProgram, Starter<RunningScan>>();

export function startScan(program: ScanProgram, context: EvalContext): RunningScan {
  let start = compiled.get(program);
  if (start === undefined) {
    start = compileScan(program);
    compiled.set(program, start);
  }
  return start(context);
}

function compileScan({ columns, filter, projection, aggregation }: ScanProgram): Starter<RunningScan> {
  const decode = rowDecoder(columns);
  const passes = filter === undefined ? undefined : compilePredicate(filter);
  const startOutput = aggregation === undefined ? compileProjection(projection) : compileAggregation(aggregation);
  return (context) => {
    const output = startOutput(context);
    let count = 0;
    return {
      add: (key, value) => {
        const row = decode(key, value);
        if (passes === undefined || passes(row, context)) count = output.add(row);
        return count;
      },
      finish: () => output.finish(),
    };
  };
}

function compileProjection(projection: readonly Expression[] | undefined): Starter<Output> {
  const evaluators = projection?.map((expression) => compile(expression));
  return (context) => {
    const rows: Value[][] = [];
    return { add: (row) => rows.push(evaluators?.map((evaluate) => evaluate(row, context)) ?? row), finish: () => rows };
  };
}

function compileAggregation({ groupBy, aggregates }: ScanAggregation): Starter<Output> {
  const keyParts = groupBy.map((expression) => ({ evaluate: compile(expression), keyOf: sortKey(expression.type) }));
  const accumulators = aggregates.map((aggregate) => compileAggregate(aggregate));
  const newGroup = (values: Value[]) => ({
    values,
    totals: accumulators.map((accumulator) => ({ accumulator, state: accumulator.start() })),
  });
  return (context) => {
    const groups = new Map<ByteString, ReturnType<typeof newGroup>>();
    const groupOf = (values: Value[]) => {
      const key = keyParts.reduce((head, { keyOf }, at) => head + keyOf(values[at] as Value), "");
      let group = groups.get(key);
      if (group === undefined) {
        group = newGroup(values);
        groups.set(key, group);
      }
      return group;
    };
    // With one grouping expression, a value that has been seen before needs no sort key.
    const groupsByValue = new Map<Value, ReturnType<typeof newGroup>>();
    const groupOfValue = (value: Value) => {
      let group = groupsByValue.get(value);
      if (group === undefined) {
        group = groupOf([value]);
        groupsByValue.set(value, group);
      }
      return group;
    };
    const only = keyParts.length === 1 ? keyParts[0] : undefined;
    return {
      add: (row) => {
        const group =
          only === undefined ? groupOf(keyParts.map(({ evaluate }) => evaluate(row, context))) : groupOfValue(only.evaluate(row, context));
        for (const { accumulator, state } of group.totals) accumulator.add(state, row, context);
        return groups.size;
      },
      finish: () => [...groups.values()].map(({ values, totals }) => values.concat(...totals.map(({ state }) => state))),
    };
  };
}
