/**
 * The hash join. Without keys it is a nested loop, and an index join runs it once for each batch of left rows. If the right side does not
 * fit in memory, both sides are partitioned on disk; a partition that still does not fit is joined block by block.
 */
import { crc32 } from "node:zlib";
import type { Evaluator, Row, Value } from "@skein/expression";
import type { JoinType } from "../plan/nodes.ts";
import type { HashJoinNode, JoinKey } from "../plan/plan.ts";
import { type Batch, batchRowsMax, growingBatches, inBatches, type Rows } from "./batches.ts";
import { type Builder, hashKey, type Layout, type Operator, type Run } from "./operator.ts";
import { RowBuffer } from "./row-buffer.ts";
import { Reservation, rowBytes } from "./workspace.ts";

interface JoinShape {
  readonly type: JoinType;
  /** Null if a value is NULL, unless `<=>` compares it. */
  readonly leftKey: Evaluator;
  readonly rightKey: Evaluator;
  readonly matches: Evaluator<boolean>;
  readonly padding: Row;
  readonly returnsPairs: boolean;
  /** Only the presence of a key matters. */
  readonly needsOneMatch: boolean;
  /** A null key may match any row. */
  readonly hasWildcards: boolean;
}

const partitionCount = 32;
const comparisonsPerPause = 16 * batchRowsMax;

export function buildJoin(node: HashJoinNode, builder: Builder): Operator {
  const left = builder.build(node.left);
  const right = builder.build(node.right, left.layout);
  const pairLayout = [...left.layout, ...right.layout];
  const returnsPairs = node.type === "inner" || node.type === "left";
  const shape: JoinShape = {
    type: node.type,
    leftKey: compileKey(node.keys, "left", left.layout, builder),
    rightKey: compileKey(node.keys, "right", right.layout, builder),
    matches: builder.expressions.predicate(node.conditions, pairLayout),
    padding: right.layout.map((id) => (node.counts?.includes(id) ? 0 : null)),
    returnsPairs,
    needsOneMatch: !returnsPairs && node.conditions.length === 0,
    hasWildcards: node.keys.some((key) => key.nullMatches === "anything"),
  };
  /** Spilling loses the order of the left rows, so a batch with too many matches is halved instead. */
  async function* lookUp(lookupRows: Batch, run: Run): AsyncGenerator<Batch> {
    const maySpill = !node.keepsOrder || lookupRows.length === 1;
    if (yield* new HashJoin(shape, run).join([lookupRows], right.open({ ...run, lookupRows }), maySpill)) return;
    for (const half of inBatches(lookupRows, Math.ceil(lookupRows.length / 2))) yield* lookUp(half, run);
  }
  return {
    layout: returnsPairs ? pairLayout : left.layout.concat(node.mark ?? []),
    async *open(run) {
      if (node.lookup === undefined) yield* new HashJoin(shape, run).join(left.open(run), right.open(run), true);
      else for await (const lookupRows of growingBatches(left.open(run))) yield* lookUp(lookupRows, run);
    },
  };
}

function compileKey(keys: readonly JoinKey[], side: "left" | "right", layout: Layout, builder: Builder): Evaluator {
  const expressions = keys.map((key) => key[side]);
  const valuesOf = builder.expressions.row(expressions, layout);
  const keyOf = hashKey(expressions.map(({ type }) => type));
  const isUnknown = (value: Value, at: number) => value === null && keys[at]?.nullMatches !== "null";
  return (row, context) => {
    const values = valuesOf(row, context);
    if (values.some(isUnknown)) return null;
    // No SQL value is infinite, so that can stand for a NULL that matches.
    return keyOf(values) ?? Number.POSITIVE_INFINITY;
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

  /** Returns false, before any row, if it would have to spill but may not. */
  async *join(left: Rows, right: Rows, maySpill: boolean): AsyncGenerator<Batch, boolean> {
    const { type } = this.#shape;
    using memory = this.#memory;
    await using rightParts = new RowBuffer(this.#run.workspace);
    let isSpilled = false;
    for await (const batch of right) {
      this.#insert(batch);
      isSpilled ||= memory.isFull;
      if (isSpilled && !maySpill) return false;
      if (isSpilled) await this.#moveTable(rightParts);
    }
    if (isSpilled) yield* this.#joinPartitions(left, rightParts);
    else if (this.#hasRightRows || (type !== "inner" && type !== "semi")) yield* this.#probe(left, undefined, true);
    return true;
  }

  async *#joinPartitions(left: Rows, rightParts: RowBuffer): AsyncGenerator<Batch> {
    await rightParts.spill();
    await using leftParts = new RowBuffer(this.#run.workspace);
    for await (const batch of left) await this.#partition(batch, this.#shape.leftKey, leftParts);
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
      for (const candidate of this.#candidates(key)) {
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

  #candidates(key: Value): Iterable<Value[]> {
    if (!this.#shape.hasWildcards) return this.#table.get(key) ?? [];
    return (key === null ? this.#table.keys() : [key, null].values()).flatMap((each) => this.#table.get(each) ?? []);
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
      if ((key === null && !this.#shape.hasWildcards) || (bucket !== undefined && this.#shape.needsOneMatch)) continue;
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
    const partOf = (row: Row) => (this.#shape.hasWildcards ? 0 : crc32(String(keyOf(row, this.#run.evaluation))) % partitionCount);
    for (const [part, rows] of Map.groupBy(batch, partOf)) await parts.add(rows, part);
    await this.#run.workspace.pause();
  }
}
