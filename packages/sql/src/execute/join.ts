/**
 * The hash join. Without keys it is a nested loop, and an index join runs it once for each batch of left rows. If the right side does not
 * fit in memory, both sides are partitioned on disk; a partition that still does not fit is joined block by block.
 */
import { crc32 } from "node:zlib";
import type { Evaluator, Expression, Row, Value } from "@skein/expression";
import type { JoinType } from "../plan/nodes.ts";
import type { HashJoinNode } from "../plan/plan.ts";
import { type Batch, batchRowsMax, growingBatches, inBatches, type Rows } from "./batches.ts";
import { type Builder, hashKey, type Layout, type Operator, type Run } from "./operator.ts";
import { RowBuffer } from "./row-buffer.ts";
import { Reservation, rowBytes } from "./workspace.ts";

interface JoinShape {
  readonly type: JoinType;
  /** Null if a value is NULL, which matches nothing. */
  readonly leftKey: Evaluator;
  readonly rightKey: Evaluator;
  readonly matches: Evaluator<boolean>;
  readonly padding: Row;
  readonly returnsPairs: boolean;
  /** Only the presence of a key matters. */
  readonly needsOneMatch: boolean;
  /** A unique lookup is bounded by its batch of left rows, whose order spilling would lose. */
  readonly maySpill: boolean;
}

const partitionCount = 32;
const comparisonsPerPause = 16 * batchRowsMax;

export function buildJoin(node: HashJoinNode, builder: Builder): Operator {
  const left = builder.build(node.left);
  const right = builder.build(node.right, left.layout);
  const pairLayout = [...left.layout, ...right.layout];
  const returnsPairs = node.type === "inner" || node.type === "left";
  const keysOf = (side: "left" | "right") => node.keys.map((key) => key[side]);
  const shape: JoinShape = {
    type: node.type,
    leftKey: compileKey(keysOf("left"), left.layout, builder),
    rightKey: compileKey(keysOf("right"), right.layout, builder),
    matches: builder.expressions.predicate(node.conditions, pairLayout),
    padding: right.layout.map(() => null),
    returnsPairs,
    needsOneMatch: !returnsPairs && node.conditions.length === 0,
    maySpill: node.lookup !== "unique",
  };
  return {
    layout: returnsPairs ? pairLayout : left.layout.concat(node.mark ?? []),
    async *open(run) {
      if (node.lookup === undefined) return yield* new HashJoin(shape, run).join(left.open(run), right.open(run));
      for await (const lookupRows of growingBatches(left.open(run)))
        yield* new HashJoin(shape, run).join([lookupRows], right.open({ ...run, lookupRows }));
    },
  };
}

function compileKey(expressions: readonly Expression[], layout: Layout, builder: Builder): Evaluator {
  const valuesOf = builder.expressions.row(expressions, layout);
  const keyOf = hashKey(expressions.map(({ type }) => type));
  return (row, context) => {
    const values = valuesOf(row, context);
    return values.includes(null) ? null : keyOf(values);
  };
}

class HashJoin {
  readonly #shape: JoinShape;
  readonly #run: Run;
  readonly #memory: Reservation;
  readonly #table = new Map<Value, Batch>();
  #hasRightRows = false;
  #hasNullKey = false;

  constructor(shape: JoinShape, run: Run) {
    this.#shape = shape;
    this.#run = run;
    this.#memory = new Reservation(run.workspace);
  }

  async *join(left: Rows, right: Rows): AsyncGenerator<Batch> {
    const { type, leftKey, maySpill } = this.#shape;
    using memory = this.#memory;
    await using rightParts = new RowBuffer(this.#run.workspace);
    let isSpilled = false;
    for await (const batch of right) {
      this.#insert(batch);
      isSpilled ||= maySpill && memory.isFull;
      if (isSpilled) await this.#moveTable(rightParts);
    }
    if (!this.#hasRightRows && (type === "inner" || type === "semi")) return;
    if (!isSpilled) return yield* this.#probe(left, undefined, true);

    await rightParts.spill();
    await using leftParts = new RowBuffer(this.#run.workspace);
    for await (const batch of left) await this.#partition(batch, leftKey, leftParts);
    await leftParts.spill();
    for (let part = 0; part < partitionCount; part++)
      if (leftParts.has(part)) yield* this.#joinBlocks(() => leftParts.read(part), rightParts.read(part));
  }

  async *#joinBlocks(left: () => Rows, right: Rows): AsyncGenerator<Batch> {
    const matched: Uint8Array[] = [];
    for await (const batch of right) {
      if (this.#memory.isFull) {
        yield* this.#probe(left(), matched, false);
        this.#clear();
      }
      this.#insert(batch);
    }
    yield* this.#probe(left(), matched, true);
    this.#clear();
  }

  /** `earlier` has a flag for each row of each left batch: whether an earlier block matched it. */
  async *#probe(left: Rows, earlier: Uint8Array[] | undefined, isLastBlock: boolean): AsyncGenerator<Batch> {
    let number = 0;
    for await (const batch of left) {
      const matched = earlier?.[number] ?? new Uint8Array(batch.length);
      if (earlier !== undefined) earlier[number++] = matched;
      for (const output of this.#probeBatch(batch, matched, isLastBlock)) {
        await this.#run.workspace.pause();
        if (output.length > 0) yield output;
      }
    }
  }

  *#probeBatch(batch: Batch, matched: Uint8Array, isLastBlock: boolean): Generator<Batch> {
    const { leftKey, matches, returnsPairs } = this.#shape;
    const { evaluation } = this.#run;
    const output: Batch = [];
    let comparisons = 0;
    for (const [at, row] of batch.entries()) {
      const key = leftKey(row, evaluation);
      for (const candidate of this.#table.get(key) ?? []) {
        if (++comparisons % comparisonsPerPause === 0 || output.length >= batchRowsMax) yield output.splice(0);
        const pair = row.concat(candidate);
        if (!matches(pair, evaluation)) continue;
        matched[at] = 1;
        if (!returnsPairs) break;
        output.push(pair);
      }
      const last = isLastBlock ? this.#afterAllMatches(row, key, matched[at] === 1) : undefined;
      if (last !== undefined) output.push(last);
    }
    yield output;
  }

  #afterAllMatches(row: Value[], key: Value, isMatched: boolean): Value[] | undefined {
    switch (this.#shape.type) {
      case "inner":
        return undefined;
      case "left":
        return isMatched ? undefined : row.concat(this.#shape.padding);
      case "semi":
        return isMatched ? row : undefined;
      case "anti":
        return isMatched ? undefined : row;
      case "in": {
        const isUnknown = !isMatched && this.#hasRightRows && (key === null || this.#hasNullKey);
        return [...row, isUnknown ? null : Number(isMatched)];
      }
    }
  }

  #insert(batch: Batch): void {
    this.#hasRightRows = true;
    for (const row of batch) {
      const key = this.#shape.rightKey(row, this.#run.evaluation);
      this.#hasNullKey ||= key === null;
      const bucket = this.#table.get(key);
      if (key === null || (bucket !== undefined && this.#shape.needsOneMatch)) continue;
      if (bucket === undefined) this.#table.set(key, [row]);
      else bucket.push(row);
      this.#memory.add(rowBytes(row) + (bucket === undefined ? rowBytes([key]) : 0));
    }
  }

  #clear(): void {
    this.#table.clear();
    this.#memory.release();
  }

  async #moveTable(parts: RowBuffer): Promise<void> {
    const rows = [...this.#table.values()].flat();
    this.#clear();
    for (const batch of inBatches(rows)) await this.#partition(batch, this.#shape.rightKey, parts);
  }

  async #partition(batch: Batch, keyOf: Evaluator, parts: RowBuffer): Promise<void> {
    const partOf = (row: Row) => crc32(String(keyOf(row, this.#run.evaluation))) % partitionCount;
    for (const [part, rows] of Map.groupBy(batch, partOf)) await parts.add(rows, part);
    await this.#run.workspace.pause();
  }
}
