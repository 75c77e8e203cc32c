/** The operators that need no more than a few lines each. */
import { cast, constant, decodeUtf8, doubleType, type Expression, isVolatile, jsonElements, type Row, type Value } from "@skein/expression";
import { planErrors } from "../plan/errors.ts";
import { type ColumnId, integer, usesAny } from "../plan/expressions.ts";
import type * as Node from "../plan/nodes.ts";
import { expressionsOf, idsOf } from "../plan/nodes.ts";
import { type FirstGroupsNode, type Plan } from "../plan/plan.ts";
import { type Batch, inBatches, mapBatches, sliceRows } from "./batches.ts";
import { type Builder, compileCount, compileRowsNeeded, type Operator, type Run, rowComparator } from "./operator.ts";
import { Sorter } from "./sorter.ts";
import { rowBytes } from "./workspace.ts";

/** In a layout, a value that nothing refers to by id. */
const unnamed: ColumnId = -1;
const sleepMsMax = 2 ** 31 - 1;
const computedBytesMax = 4 * 1024 * 1024;

export function buildVirtual({ table, columns }: Node.VirtualNode, conditions: readonly Expression[], builder: Builder): Operator {
  const subject = (table.subject ?? []).map((position) => columns[position] as ColumnId);
  const others = new Set(columns.filter((id) => !subject.includes(id)));
  const early = conditions.filter((condition) => !isVolatile(condition) && !usesAny(condition, others));
  const matches = builder.expressions.predicate(early, subject);
  return {
    layout: columns,
    async *open({ context, evaluation }) {
      const isWanted = (values: Row) => matches(values, evaluation);
      for await (const rows of table.rows(context, isWanted)) yield* inBatches(rows.map((row) => [...row]));
    },
  };
}

export function buildElements({ array, columns }: Node.ElementsNode, builder: Builder): Operator {
  const evaluate = builder.expressions.value(array, []);
  return {
    layout: columns,
    open: (run) => inBatches(jsonElements(String(evaluate([], run.evaluation) ?? "[]")).map((element, at) => [at + 1, element])),
  };
}

export function buildFilter(node: Node.FilterNode<Plan>, builder: Builder): Operator {
  const input = node.input.kind === "virtual" ? buildVirtual(node.input, node.conditions, builder) : builder.build(node.input);
  const matches = builder.expressions.predicate(node.conditions, input.layout);
  return {
    layout: input.layout,
    open: (run) => mapBatches(input.open(run), (batch) => batch.filter((row) => matches(row, run.evaluation))),
  };
}

/** Batches are cut by size, because a function such as REPEAT can make a small row huge. */
export function withComputed(input: Operator, values: readonly Node.Computed[], builder: Builder): Operator {
  if (values.length === 0) return input;
  const compute = builder.expressions.row(expressionsOf(values), input.layout);
  return {
    layout: [...input.layout, ...idsOf(values)],
    async *open(run) {
      for await (const batch of input.open(run)) {
        const output: Batch = [];
        let bytes = 0;
        for (const row of batch) {
          const added = compute(row, run.evaluation);
          output.push(row.concat(added));
          bytes += rowBytes(added);
          if (bytes < computedBytesMax) continue;
          yield output.splice(0);
          await run.workspace.pause();
          bytes = 0;
        }
        if (output.length > 0) yield output;
      }
    },
  };
}

const positionOf = (expression: Expression, { layout }: Operator): number =>
  expression.kind === "column" ? layout.indexOf(expression.index) : -1;

/** Rows that hold exactly the values of the branch. */
export function buildBranch({ input: plan, values }: Node.Branch<Plan>, builder: Builder): Operator["open"] {
  const input = builder.build(plan);
  if (values.length === input.layout.length && values.every((value, at) => positionOf(value, input) === at))
    return (run) => input.open(run);
  const project = builder.expressions.row(values, input.layout);
  return (run) => mapBatches(input.open(run), (batch) => batch.map((row) => project(row, run.evaluation)));
}

export function buildUnion(node: Node.UnionNode<Plan>, builder: Builder): Operator {
  const branches = node.branches.map((branch) => buildBranch(branch, builder));
  return {
    layout: node.columns,
    async *open(run) {
      for (const open of branches) yield* open(run);
    },
  };
}

export function buildSort(node: Node.SortNode<Plan>, builder: Builder): Operator {
  const plain = builder.build(node.input);
  const computed: Node.Computed[] = [];
  const columns = node.order.map(({ expression, descending }) => {
    const found = positionOf(expression, plain);
    const position = found >= 0 ? found : plain.layout.length + computed.push({ id: unnamed, expression }) - 1;
    return { position, type: expression.type, descending };
  });
  const input = withComputed(plain, computed, builder);
  const compare = rowComparator(columns);
  const rowsNeeded = compileRowsNeeded(node.limit);
  return {
    layout: input.layout,
    async *open(run) {
      await using sorter = new Sorter(run.workspace, compare, rowsNeeded(run.evaluation));
      for await (const batch of input.open(run)) await sorter.add(batch);
      yield* sorter.sorted();
    },
  };
}

export function buildLimit({ input: plan, limit }: Node.LimitNode<Plan>, builder: Builder): Operator {
  const input = builder.build(plan);
  const [count, offset] = [compileCount(limit.count, "LIMIT"), compileCount(limit.offset ?? integer(0), "LIMIT")];
  async function* countingAll(run: Run): AsyncGenerator<Batch> {
    const [start, end] = [offset(run.evaluation), offset(run.evaluation) + count(run.evaluation)];
    let seen = 0;
    for await (const batch of input.open(run)) {
      const kept = batch.slice(Math.max(start - seen, 0), Math.max(end - seen, 0));
      seen += batch.length;
      if (kept.length > 0) yield kept;
    }
    run.workspace.foundRows = seen;
  }
  if (limit.countsAllRows) return { layout: input.layout, open: countingAll };
  return { layout: input.layout, open: (run) => sliceRows(input.open(run), offset(run.evaluation), count(run.evaluation)) };
}

export function buildFirstGroups({ input: plan, keys, limit }: FirstGroupsNode, builder: Builder): Operator {
  const input = builder.build(plan);
  const compare = rowComparator(keys.map((key) => ({ position: positionOf(key, input), type: key.type })));
  const groupsNeeded = compileRowsNeeded(limit);
  return {
    layout: input.layout,
    async *open(run) {
      let remaining = groupsNeeded(run.evaluation);
      let previous: Value[] | undefined;
      const isNeeded = (row: Value[]) => {
        if (previous === undefined || compare(previous, row) !== 0) remaining--;
        previous = row;
        return remaining >= 0;
      };
      for await (const batch of input.open(run)) {
        const kept = batch.filter(isNeeded);
        if (kept.length > 0) yield kept;
        if (remaining < 0) return;
      }
    },
  };
}

export function buildRepeat(node: Node.RepeatNode<Plan>, builder: Builder): Operator {
  const input = builder.build(node.input);
  const count = builder.expressions.value(node.count, input.layout);
  function* repeated(batch: Batch, run: Run): Generator<Value[]> {
    for (const row of batch) for (let left = Number(count(row, run.evaluation)); left > 0; left--) yield [...row];
  }
  return {
    layout: input.layout,
    async *open(run) {
      for await (const batch of input.open(run)) yield* inBatches(repeated(batch, run));
    },
  };
}

/** Returns rows one by one, so that a limit above stops the effects too. */
export function buildEffect({ input: plan, id, effect, expression, guards }: Node.EffectNode<Plan>, builder: Builder): Operator {
  const input = builder.build(plan);
  const applies = builder.expressions.predicate(guards, input.layout);
  const argument = builder.expressions.value(effect.kind === "sleep" ? cast(expression, doubleType) : expression, input.layout);
  const perform = async (value: Value, { context }: Run): Promise<Value> => {
    if (effect.kind === "assign") {
      context.client.userVariables.set(effect.variable, constant(value, expression.type));
      return value;
    }
    if (effect.kind !== "sleep") return context.client.callLockFunction(effect.kind, JSON.parse(decodeUtf8(String(value))) as unknown[]);
    if (typeof value !== "number" || value < 0) throw planErrors.wrongArguments("sleep");
    await context.world.clock.sleep(Math.min(value * 1000, sleepMsMax), context.signal);
    return 0;
  };
  return {
    layout: [...input.layout, id],
    async *open(run) {
      for await (const batch of input.open(run))
        for (const row of batch) yield [[...row, applies(row, run.evaluation) ? await perform(argument(row, run.evaluation), run) : null]];
    },
  };
}
