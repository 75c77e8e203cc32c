import type { Row, Value } from "@skein/expression";
import { indexesOf } from "../plan/logical.ts";
import type { ApplyNode, LetNode } from "../plan/nodes.ts";
import type { Plan } from "../plan/plan.ts";
import { type Batch, inBatches } from "./batches.ts";
import { executeErrors } from "./errors.ts";
import type { Builder, Operator, Run } from "./operator.ts";
import { buildBranch } from "./simple-operators.ts";
import { Reservation, rowBytes } from "./workspace.ts";

/** Subqueries that run at the same time share their round trips to the stores. */
const concurrentMax = 16;
const rememberedMax = 4096;

export function buildLet(node: LetNode<Plan>, builder: Builder): Operator {
  const evaluate = buildSingleRow(node, builder);
  const slots = indexesOf(node.columns).map((id) => builder.expressions.declareOuter(id));
  const input = builder.build(node.input);
  return {
    layout: input.layout,
    async *open(run) {
      yield* input.open(withOuterValues(run, slots, await evaluate(run)));
    },
  };
}

export function buildApply(node: ApplyNode<Plan>, builder: Builder): Operator {
  const input = builder.build(node.input);
  const { slots, valuesIn } = declareOuterValues(node, input, builder);
  const evaluate = buildSingleRow(node, builder);
  const applies = builder.expressions.predicate(node.guards, input.layout);
  const nulls = node.columns.map(() => null);
  return {
    layout: [...input.layout, ...indexesOf(node.columns)],
    async *open(run) {
      const inner = { ...run, isRepeated: true };
      using results = new Results(run, (outer) => evaluate(withOuterValues(inner, slots, outer)));
      const extend = async (row: Value[]) => row.concat(applies(row, run.evaluation) ? await results.of(valuesIn(row)) : nulls);
      for await (const batch of input.open(run)) {
        for (const rows of inBatches(batch, node.isPure && !run.isRepeated ? concurrentMax : 1)) {
          if (!node.isPure || results.isFull) results.clear();
          await run.workspace.pause();
          const pending = rows.map(extend);
          // No subquery may still be reading when an error ends the statement.
          await Promise.allSettled(pending);
          yield await Promise.all(pending);
        }
      }
    },
  };
}

export function buildLateral(node: ApplyNode<Plan>, builder: Builder): Operator {
  const input = builder.build(node.input);
  const { slots, valuesIn } = declareOuterValues(node, input, builder);
  const open = buildBranch({ input: node.subquery, values: node.columns }, builder);
  const nulls = node.columns.map(() => null);
  async function* joined(row: Value[], run: Run): AsyncGenerator<Batch> {
    await run.workspace.pause();
    let needsPadding = node.join === "left";
    for await (const matches of open(withOuterValues(run, slots, valuesIn(row)))) {
      needsPadding = false;
      yield matches.map((match) => row.concat(match));
    }
    if (needsPadding) yield [row.concat(nulls)];
  }
  return {
    layout: [...input.layout, ...indexesOf(node.columns)],
    async *open(run) {
      for await (const batch of input.open(run)) for (const row of batch) yield* joined(row, run);
    },
  };
}

function declareOuterValues({ outer }: ApplyNode<Plan>, { layout }: Operator, builder: Builder) {
  const supplied = outer.filter((id) => layout.includes(id));
  const positions = supplied.map((id) => layout.indexOf(id));
  return {
    slots: supplied.map((id) => builder.expressions.declareOuter(id)),
    valuesIn: (row: Row) => positions.map((at) => row[at] ?? null),
  };
}

/** Remembers the results for recent outer values. */
class Results implements Disposable {
  readonly #known = new Map<string, Promise<Row>>();
  readonly #memory: Reservation;
  readonly #compute: (outer: Row) => Promise<Row>;

  constructor(run: Run, compute: (outer: Row) => Promise<Row>) {
    this.#memory = new Reservation(run.workspace);
    this.#compute = compute;
  }

  get isFull(): boolean {
    return this.#known.size > rememberedMax || this.#memory.isFull;
  }

  async of(outer: Row): Promise<Row> {
    const key = JSON.stringify(outer.map((value) => value?.toString()));
    const known = this.#known.get(key);
    if (known !== undefined) return await known;
    const pending = this.#compute(outer);
    this.#known.set(key, pending);
    const result = await pending;
    this.#memory.add(key.length + rowBytes(result));
    return result;
  }

  clear(): void {
    this.#known.clear();
    this.#memory.release();
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}

function buildSingleRow({ subquery, columns }: ApplyNode<Plan> | LetNode<Plan>, builder: Builder): (run: Run) => Promise<Row> {
  const open = buildBranch({ input: subquery, values: columns }, builder);
  return async (run) => {
    let found: Row | undefined;
    for await (const batch of open(run)) {
      if (found !== undefined || batch.length > 1) throw executeErrors.tooManyRows();
      found = batch[0];
    }
    return found ?? columns.map(() => null);
  };
}

function withOuterValues(run: Run, slots: readonly number[], values: Row): Run {
  const parameters = [...run.evaluation.parameters];
  for (const [at, slot] of slots.entries()) {
    while (parameters.length < slot) parameters.push(null);
    parameters[slot] = values[at] ?? null;
  }
  return { ...run, evaluation: { ...run.evaluation, parameters } };
}
