import type { EvalContext, Expression, Row, Value } from "@skein/expression";
import { expressionsOf, idsOf, type WindowNode } from "../plan/nodes.ts";
import type { Plan } from "../plan/plan.ts";
import { type Batch, inBatches } from "./batches.ts";
import { type Builder, columnsFrom, type Layout, type Operator, type Run, rowComparator } from "./operator.ts";
import { compileWindowCall } from "./window-functions.ts";
import { Reservation, rowBytes } from "./workspace.ts";

type AreEqual = (left: Row, right: Row, context: EvalContext) => boolean;

export function buildWindow(node: WindowNode<Plan>, builder: Builder): Operator {
  const input = builder.build(node.input);
  const { layout } = input;
  const samePartition = compileEquality(node.partition, layout, builder);
  const arePeers = compileEquality(expressionsOf(node.order), layout, builder);
  const calls = node.calls.map((call) => compileWindowCall(call, { expressions: builder.expressions, layout, order: node.order }));

  function* extended(rows: Batch, context: EvalContext): Generator<Value[]> {
    const functions = calls.map((start) => start(rows, context));
    const place = { at: 0, peersStart: 0, peersEnd: 0, denseRank: 0 };
    for (const row of rows) {
      if (place.at === place.peersEnd) {
        place.peersStart = place.peersEnd++;
        place.denseRank++;
        while (place.peersEnd < rows.length && arePeers(row, rows[place.peersEnd] as Row, context)) place.peersEnd++;
      }
      yield row.concat(functions.map((valueAt) => valueAt(place)));
      place.at++;
    }
  }

  return {
    layout: [...layout, ...idsOf(node.calls)],
    async *open(run) {
      for await (const complete of partitions(input, samePartition, run)) {
        for (const batch of inBatches(complete.values().flatMap((rows) => extended(rows, run.evaluation)))) {
          await run.workspace.pause();
          yield batch;
        }
      }
    },
  };
}

/** For each batch of input, the partitions that it completes. */
async function* partitions(input: Operator, samePartition: AreEqual, run: Run): AsyncGenerator<Batch[]> {
  using memory = new Reservation(run.workspace);
  let current: Batch = [];
  for await (const batch of input.open(run)) {
    const complete: Batch[] = [];
    for (const row of batch) {
      if (current[0] !== undefined && !samePartition(current[0], row, run.evaluation)) {
        complete.push(current);
        current = [];
        memory.release();
      }
      memory.require(rowBytes(row), "one partition of a window");
      current.push(row);
    }
    yield complete;
  }
  yield [current];
}

function compileEquality(expressions: readonly Expression[], layout: Layout, builder: Builder): AreEqual {
  const valuesOf = builder.expressions.row(expressions, layout);
  const compare = rowComparator(columnsFrom(0, expressions));
  return (left, right, context) => compare(valuesOf(left, context), valuesOf(right, context)) === 0;
}
