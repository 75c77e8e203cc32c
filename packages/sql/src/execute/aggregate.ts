import { type Accumulator, column, compileAggregate, type Evaluator, type Row, type Value } from "@skein/expression";
import { type AggregateCall, type AggregateNode, expressionsOf, idsOf } from "../plan/nodes.ts";
import type { Plan } from "../plan/plan.ts";
import { type Batch, mapBatches, type Rows } from "./batches.ts";
import { type GroupShape, GroupTable } from "./group-table.ts";
import { type Builder, columnsFrom, hashKey, type Layout, type Operator, type Run, rowComparator } from "./operator.ts";
import { type CompareRows, Sorter } from "./sorter.ts";

/** An aggregate with DISTINCT or ORDER BY. It is fed after all input is sorted, with rows of keys, arguments and order values. */
interface SortedFeed {
  readonly values: Evaluator<Value[]>;
  readonly distinct: CompareRows | undefined;
  readonly order: CompareRows | undefined;
}

interface Call {
  readonly position: number;
  readonly accumulator: Accumulator;
  readonly feed?: SortedFeed;
}

type Fill = (table: GroupTable, rows: Rows, run: Run) => Promise<void>;

export function buildAggregate(node: AggregateNode<Plan>, builder: Builder): Operator {
  const input = builder.build(node.input);
  const keys = expressionsOf(node.keys);
  const calls = node.calls.map((call, position) => ({ position, ...compileCall(call, node, input.layout, builder) }));
  const shape: GroupShape = {
    keyCount: keys.length,
    hashKey: hashKey(keys.map(({ type }) => type)),
    compareKeys: rowComparator(columnsFrom(0, keys)),
    accumulators: calls.map((call) => call.accumulator),
  };
  const isPartial = node.input.kind === "scan" && node.input.grouping !== undefined;
  const fill = isPartial ? mergePartials : rowAdder(builder.expressions.row(keys, input.layout), calls);
  return {
    layout: idsOf([...node.keys, ...node.calls]),
    async *open(run) {
      await using table = new GroupTable(shape, run);
      if (keys.length === 0) table.find([]);
      await fill(table, input.open(run), run);
      yield* table.results();
    },
  };
}

function compileCall(call: AggregateCall, { keys }: AggregateNode<Plan>, layout: Layout, { expressions }: Builder): Omit<Call, "position"> {
  const { aggregate, distinct, order } = call;
  if (!distinct && order.length === 0) return { accumulator: compileAggregate(expressions.placeAggregate(aggregate, layout)) };
  const identity = columnsFrom(0, [...expressionsOf(keys), ...aggregate.args]);
  const ordering = order.map(({ expression, descending }, at) => ({ position: identity.length + at, type: expression.type, descending }));
  return {
    accumulator: compileAggregate({ ...aggregate, args: aggregate.args.map(({ type }, at) => column(keys.length + at, type)) }),
    feed: {
      values: expressions.row([...aggregate.args, ...expressionsOf(order)], layout),
      distinct: distinct ? rowComparator(identity) : undefined,
      order: order.length > 0 ? rowComparator(ordering) : undefined,
    },
  };
}

const mergePartials: Fill = async (table, rows) => {
  for await (const batch of rows) {
    for (const partial of batch) table.merge(table.find(partial), partial);
    await table.endBatch();
  }
};

function rowAdder(keysOf: Evaluator<Value[]>, calls: readonly Call[]): Fill {
  const direct = calls.filter((call) => call.feed === undefined);
  return async (table, rows, run) => {
    const { evaluation, workspace } = run;
    const add = async (to: readonly Call[], batch: Batch, keys: Batch) => {
      for (const [at, row] of batch.entries()) {
        const { states } = table.find(keys[at] as Row);
        for (const { position, accumulator } of to) accumulator.add(states[position] as Value[], row, evaluation);
      }
      await table.endBatch();
    };
    await using sorters = new AsyncDisposableStack();
    const delayed = calls.flatMap((call) => {
      const compare = call.feed?.distinct ?? call.feed?.order;
      return call.feed && compare ? [{ call, feed: call.feed, sorter: sorters.use(new Sorter(workspace, compare)) }] : [];
    });
    for await (const batch of rows) {
      const keys = batch.map((row) => keysOf(row, evaluation));
      await add(direct, batch, keys);
      for (const { feed, sorter } of delayed)
        await sorter.add(keys.map((key, at) => key.concat(feed.values(batch[at] as Row, evaluation))));
    }
    for (const { call, feed, sorter } of delayed) for await (const batch of feedRows(feed, sorter, run)) await add([call], batch, batch);
  };
}

async function* feedRows({ distinct, order }: SortedFeed, sorter: Sorter, run: Run): AsyncGenerator<Batch> {
  if (distinct === undefined) return yield* sorter.sorted();
  let previous: Row | undefined;
  const isNew = (row: Row) => {
    const differs = previous === undefined || distinct(previous, row) !== 0;
    previous = row;
    return differs;
  };
  const unique = mapBatches(sorter.sorted(), (batch) => batch.filter(isNew));
  if (order === undefined) return yield* unique;
  await using ordered = new Sorter(run.workspace, order);
  for await (const batch of unique) await ordered.add(batch);
  yield* ordered.sorted();
}
