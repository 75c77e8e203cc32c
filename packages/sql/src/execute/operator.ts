/** A plan is compiled to operators once. Operators hold no state: everything that belongs to one execution is in its `Run`. */
import { assert } from "@skein/base";
import {
  type Aggregate,
  column,
  comparator,
  compile,
  compilePredicate,
  type EvalContext,
  type Evaluator,
  type Expression,
  isNativelyOrdered,
  parameter,
  type SqlType,
  sortKey,
  type Value,
} from "@skein/expression";
import type { StatementContext } from "../context/context.ts";
import type { Reader, Savepoint } from "../engine/storage.ts";
import { planErrors } from "../plan/errors.ts";
import { allOf, type ColumnId, substitute } from "../plan/expressions.ts";
import type { RowLimit } from "../plan/nodes.ts";
import type { Plan } from "../plan/plan.ts";
import type { Batch, Rows } from "./batches.ts";
import type { LockingReads } from "./locking-reads.ts";
import type { CompareRows } from "./sorter.ts";
import type { Workspace } from "./workspace.ts";

/** The column ids of a row, by position. */
export type Layout = readonly ColumnId[];

export interface Operator {
  readonly layout: Layout;
  open(run: Run): Rows;
}

export interface Run {
  readonly context: StatementContext;
  /** Its parameters are the statement's, followed by the outer values. */
  readonly evaluation: EvalContext;
  readonly workspace: Workspace;
  /** Taken before the statement writes, and only if the plan uses them. */
  readonly snapshot: Reader | undefined;
  readonly latest: Reader | undefined;
  /** Unless the isolation level is READ COMMITTED. */
  readonly lockingReads: LockingReads | undefined;
  /** The writes that the statement sees. */
  readonly savepoint: Savepoint;
  /** Within the right side of an index join: the left rows. */
  readonly lookupRows?: Batch;
  /** Within a subquery that runs for each row. */
  readonly isRepeated?: boolean;
  /** Within a step of a recursive table. */
  readonly previousRound?: () => Rows;
}

export interface Builder {
  readonly expressions: ExpressionCompiler;
  /** The layout of `Run.lookupRows`. */
  readonly lookupLayout: Layout;
  build(plan: Plan, lookupLayout?: Layout): Operator;
}

/** Compiles expressions for a layout. A column that is not in it is an outer value, and is read from a parameter slot. */
export class ExpressionCompiler {
  readonly #parameterCount: number;
  readonly #slots = new Map<ColumnId, number>();

  constructor(parameterCount: number) {
    this.#parameterCount = parameterCount;
  }

  /** Must precede the compiling of what uses the value. Returns its slot. */
  declareOuter(id: ColumnId): number {
    const slot = this.#slots.get(id) ?? this.#parameterCount + this.#slots.size;
    this.#slots.set(id, slot);
    return slot;
  }

  place(expression: Expression, layout: Layout): Expression {
    return substitute(expression, (node) => {
      if (node.kind !== "column") return undefined;
      const position = layout.indexOf(node.index);
      if (position >= 0) return column(position, node.type);
      const slot = this.#slots.get(node.index);
      assert(slot !== undefined, "every column of a plan has a source");
      return parameter(slot, node.type);
    });
  }

  placeAggregate(aggregate: Aggregate, layout: Layout): Aggregate {
    return { ...aggregate, args: aggregate.args.map((arg) => this.place(arg, layout)) };
  }

  value(expression: Expression, layout: Layout): Evaluator {
    return compile(this.place(expression, layout));
  }

  row(expressions: readonly Expression[], layout: Layout): Evaluator<Value[]> {
    const evaluators = expressions.map((expression) => this.value(expression, layout));
    return (row, context) => evaluators.map((evaluate) => evaluate(row, context));
  }

  predicate(conditions: readonly Expression[], layout: Layout): Evaluator<boolean> {
    return conditions.length === 0 ? () => true : compilePredicate(this.place(allOf(conditions), layout));
  }
}

/** For a constant or a parameter that must be a whole number from `least`. Some drivers send numbers as text or as doubles. */
export function compileCount(expression: Expression, usedIn: string, least = 0): (context: EvalContext) => number {
  const evaluate = compile(expression);
  const { kind, scale } = expression.type;
  return (context) => {
    const value = evaluate([], context);
    const count = value === null || value === "" ? Number.NaN : Number(value) / (kind === "decimal" ? 10 ** scale : 1);
    if (!Number.isInteger(count) || count < least) throw planErrors.wrongArguments(usedIn);
    return count;
  };
}

/** The offset plus the count; infinite without a limit. */
export function compileRowsNeeded(limit: RowLimit | undefined): (context: EvalContext) => number {
  if (limit === undefined) return () => Number.POSITIVE_INFINITY;
  const [count, offset] = [compileCount(limit.count, "LIMIT"), limit.offset && compileCount(limit.offset, "LIMIT")];
  return (context) => count(context) + (offset?.(context) ?? 0);
}

/** A `Map` key for the leading values of a row, equal exactly if they compare as equal. */
export function hashKey(types: readonly SqlType[]): (values: readonly Value[]) => Value {
  if (types.length === 1 && types.every(isNativelyOrdered)) return (values) => values[0] ?? null;
  const encoders = types.map((type) => sortKey(type));
  return (values) => encoders.reduce((key, encode, at) => key + encode(values[at] ?? null), "");
}

export interface SortColumn {
  readonly position: number;
  readonly type: SqlType;
  readonly descending?: boolean;
}

export const columnsFrom = (start: number, expressions: readonly Expression[]): SortColumn[] =>
  expressions.map(({ type }, at) => ({ position: start + at, type }));

export function rowComparator(columns: readonly SortColumn[]): CompareRows {
  const keys = columns.map(({ position, type, descending }) => ({ position, compare: comparator(type), sign: descending ? -1 : 1 }));
  return (left, right) => {
    for (const { position, compare, sign } of keys) {
      const order = compare(left[position] as Value, right[position] as Value);
      if (order !== 0) return sign * order;
    }
    return 0;
  };
}
