/**
 * The nodes that mean the same before optimization (`Logical`) and after it (`Plan`). A node may use a column that its input does not
 * have. That is an outer value: a surrounding `apply` or `let` supplies it, and it is constant while the node runs.
 */
import type { RangeMode } from "@skein/base";
import type { Aggregate, ColumnExpression, Expression, Row } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import type { Table } from "../catalog/table.ts";
import type { LockFunction, VirtualTable } from "../context/context.ts";
import type { ColumnId } from "./expressions.ts";

export interface Computed {
  readonly id: ColumnId;
  readonly expression: Expression;
}

export interface OrderKey {
  readonly expression: Expression;
  readonly descending: boolean;
}

export interface RowLimit {
  readonly count: Expression;
  readonly offset?: Expression | undefined;
  /** SQL_CALC_FOUND_ROWS: the rows beyond the limit are counted too. */
  readonly countsAllRows?: boolean | undefined;
}

export interface ValuesNode {
  readonly kind: "values";
  readonly columns: readonly ColumnId[];
  readonly rows: readonly Row[];
}

export interface VirtualNode {
  readonly kind: "virtual";
  readonly name: string;
  readonly table: VirtualTable;
  readonly columns: readonly ColumnId[];
}

/** One row for each element of a JSON array: its number, from 1, and its value. */
export interface ElementsNode {
  readonly kind: "elements";
  readonly array: Expression;
  readonly columns: readonly [number: ColumnId, value: ColumnId];
}

/** The rows that the previous round of a recursive table produced. */
export interface PreviousRoundNode {
  readonly kind: "previousRound";
  readonly name: string;
  readonly columns: readonly ColumnId[];
}

export interface FilterNode<Input> {
  readonly kind: "filter";
  readonly input: Input;
  readonly conditions: readonly Expression[];
}

/** Adds columns. */
export interface ComputeNode<Input> {
  readonly kind: "compute";
  readonly input: Input;
  readonly values: readonly Computed[];
}

/** Adds a column whose evaluation waits or changes the session. */
export interface EffectNode<Input> extends Computed {
  readonly kind: "effect";
  readonly input: Input;
  readonly effect: { readonly kind: "sleep" | LockFunction } | { readonly kind: "assign"; readonly variable: string };
  /** Rows that fail one of these get NULL instead. */
  readonly guards: readonly Expression[];
}

export interface SortNode<Input> {
  readonly kind: "sort";
  readonly input: Input;
  readonly order: readonly OrderKey[];
  /** Rows beyond this limit are not needed. */
  readonly limit?: RowLimit | undefined;
}

export interface LimitNode<Input> {
  readonly kind: "limit";
  readonly input: Input;
  readonly limit: RowLimit;
}

export interface AggregateCall {
  readonly id: ColumnId;
  readonly aggregate: Aggregate;
  readonly distinct: boolean;
  readonly order: readonly OrderKey[];
}

export interface Grouping {
  readonly keys: readonly Computed[];
  readonly calls: readonly AggregateCall[];
}

export interface AggregateNode<Input> extends Grouping {
  readonly kind: "aggregate";
  readonly input: Input;
}

/** `rows`: a signed distance. `value`: what the ORDER BY expression is compared with, computed from the current row. */
export type FrameEdge =
  | { readonly kind: "unbounded" | "peers" }
  | { readonly kind: "rows"; readonly direction: 1 | -1; readonly expression: Expression }
  | { readonly kind: "value"; readonly expression: Expression };

export interface WindowCall {
  readonly id: ColumnId;
  /** An aggregate, or one of the functions that exist only over windows. */
  readonly function: Aggregate;
  readonly start: FrameEdge;
  readonly end: FrameEdge;
}

/** Its input is sorted by `partition`, then by `order`. */
export interface WindowNode<Input> {
  readonly kind: "window";
  readonly input: Input;
  readonly partition: readonly Expression[];
  readonly order: readonly OrderKey[];
  readonly calls: readonly WindowCall[];
}

export interface Branch<Input> {
  readonly input: Input;
  readonly values: readonly Expression[];
}

export interface UnionNode<Input> {
  readonly kind: "union";
  readonly columns: readonly ColumnId[];
  readonly branches: readonly Branch<Input>[];
}

/** Returns each row `count` times. */
export interface RepeatNode<Input> {
  readonly kind: "repeat";
  readonly input: Input;
  readonly count: Expression;
}

export interface RecursiveNode<Input> {
  readonly kind: "recursive";
  readonly name: string;
  readonly columns: readonly ColumnExpression[];
  readonly columnNames: readonly string[];
  readonly start: Branch<Input>;
  readonly steps: readonly Branch<Input>[];
  readonly distinct: boolean;
}

/** Runs a subquery for each input row, and adds its columns. */
export interface ApplyNode<Input> {
  readonly kind: "apply";
  readonly input: Input;
  readonly subquery: Input;
  readonly columns: readonly ColumnExpression[];
  /** The outer values that the subquery uses. */
  readonly outer: readonly ColumnId[];
  /** Rows that fail one of these get NULLs instead. */
  readonly guards: readonly Expression[];
  /** Equal outer values give equal results, and running it changes nothing. */
  readonly isPure: boolean;
  /** For a lateral table. Without it, the subquery may return one row at most. */
  readonly join?: "inner" | "left";
}

/** Runs a subquery of at most one row first. Its columns are outer values for the input, so they can bound an index scan. */
export interface LetNode<Input> {
  readonly kind: "let";
  readonly input: Input;
  readonly subquery: Input;
  readonly columns: readonly ColumnExpression[];
}

export interface ReadLock {
  readonly mode: RangeMode;
  readonly wait: Ast.Locking["wait"];
}

export interface LockNode<Input> extends ReadLock {
  readonly kind: "lock";
  readonly input: Input;
  readonly targets: readonly { readonly table: Table; readonly handle: ColumnExpression }[];
  /** A subquery may have read the same rows, so the statement cannot simply continue with newer versions of them. */
  readonly mustBeUnchanged?: boolean;
}

/**
 * `semi` keeps the left rows that have a match, and `anti` those that have none. `in` keeps all left rows and adds the column `mark`:
 * the three-valued result of IN, whose equality is the only condition.
 */
export type JoinType = "inner" | "left" | "semi" | "anti" | "in";

export interface JoinOf<Input> {
  readonly type: JoinType;
  readonly left: Input;
  readonly right: Input;
  readonly conditions: readonly Expression[];
  readonly mark?: ColumnId | undefined;
  /** Columns that a left join pads with 0 instead of NULL. */
  readonly counts?: readonly ColumnId[] | undefined;
}

export const expressionsOf = (items: readonly { readonly expression: Expression }[]): Expression[] => items.map((item) => item.expression);
export const idsOf = (items: readonly { readonly id: ColumnId }[]): ColumnId[] => items.map((item) => item.id);
export const ascending = (expression: Expression): OrderKey => ({ expression, descending: false });
export const plainCall = (id: ColumnId, aggregate: Aggregate): AggregateCall => ({ id, aggregate, distinct: false, order: [] });
