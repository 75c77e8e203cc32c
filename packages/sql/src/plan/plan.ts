/** How a query runs. A plan is immutable and holds no parameter values, so sessions share it. */
import type { ColumnExpression, Expression } from "@skein/expression";
import type { Index } from "../catalog/table.ts";
import { nodesOf, type TableNode } from "./logical.ts";
import type * as Node from "./nodes.ts";

export interface QueryPlan extends Node.Branch<Plan> {
  readonly parameterCount: number;
  /** By column id. */
  readonly columnNames: readonly string[];
}

export type Plan =
  | ScanNode
  | FetchNode
  | HashJoinNode
  | FirstGroupsNode
  | Node.ValuesNode
  | Node.VirtualNode
  | Node.ElementsNode
  | Node.PreviousRoundNode
  | Node.FilterNode<Plan>
  | Node.ComputeNode<Plan>
  | Node.EffectNode<Plan>
  | Node.SortNode<Plan>
  | Node.LimitNode<Plan>
  | Node.AggregateNode<Plan>
  | Node.WindowNode<Plan>
  | Node.UnionNode<Plan>
  | Node.RepeatNode<Plan>
  | Node.RecursiveNode<Plan>
  | Node.ApplyNode<Plan>
  | Node.LetNode<Plan>
  | Node.LockNode<Plan>;

/** A key part equals one of the values. */
export interface Equality {
  readonly values: readonly Expression[];
  readonly matchesNull: boolean;
}

export interface Bound {
  readonly operator: "<" | "<=" | ">" | ">=" | "like";
  readonly value: Expression;
}

/** Equalities for the leading parts of a key, and bounds for the next part. Its ranges may hold rows that do not match. */
export interface KeySearch {
  readonly equalities: readonly Equality[];
  readonly bounds: readonly Bound[];
}

/** Reads the records of a table, or the entries of one index, in key order. */
export interface ScanNode {
  readonly kind: "scan";
  readonly source: TableNode;
  /** Undefined for the records of a table that has no primary key. */
  readonly key: Index | undefined;
  /** Alternatives. */
  readonly searches: readonly KeySearch[];
  /** Every search names whole unique keys. */
  readonly isPoint: boolean;
  /** The searches are repeated for each left row of the index join above. */
  readonly isLookup: boolean;
  readonly reverse: boolean;
  /** These use no column of the table. If one fails, nothing is read. */
  readonly preconditions: readonly Expression[];
  readonly conditions: readonly Expression[];
  readonly columns: readonly ColumnExpression[];
  readonly limit?: Node.RowLimit | undefined;
  /** A limit further up may end the reading. */
  readonly stopsEarly?: boolean;
  /** Returns keys and partial states for the aggregate above, instead of `columns`. */
  readonly grouping?: Node.Grouping;
  /** Point reads of records only: locks and reads them in one step. */
  readonly lock?: "wait" | "nowait";
}

/** Replaces index entries by their records. */
export interface FetchNode {
  readonly kind: "fetch";
  readonly input: Plan;
  readonly source: TableNode;
  readonly index: Index;
  readonly columns: readonly ColumnExpression[];
}

/** Its input is sorted by `keys`. It ends once they have had as many different values as the limit needs rows. */
export interface FirstGroupsNode {
  readonly kind: "firstGroups";
  readonly input: Plan;
  readonly keys: readonly Expression[];
  readonly limit: Node.RowLimit;
}

export interface JoinKey {
  readonly left: Expression;
  readonly right: Expression;
  /** What a NULL matches: another NULL for `<=>`, anything for NOT IN. Otherwise nothing. */
  readonly nullMatches?: "null" | "anything" | undefined;
}

export interface HashJoinNode extends Node.JoinOf<Plan> {
  readonly kind: "hashJoin";
  /** Equalities, in addition to `conditions`. */
  readonly keys: readonly JoinKey[];
  /** An index join: the right side is read for each batch of left rows. */
  readonly lookup: "unique" | "many" | undefined;
  /** The result must follow the order of the left rows. Only an index join can promise that. */
  readonly keepsOrder: boolean;
}

export const isRecordGet = (plan: Plan): plan is ScanNode =>
  plan.kind === "scan" && plan.isPoint && plan.key === plan.source.table.primaryKey;

/** Whether it locks more than single keys, unless the isolation level is READ COMMITTED. */
export const locksRanges = ({ input }: QueryPlan): boolean =>
  nodesOf(input).some((node) => node.kind === "scan" && !node.isPoint && node.source.lock !== undefined);

export const hasOneKey = ({ searches }: ScanNode): boolean =>
  searches.length === 1 && searches.every(({ equalities }) => equalities.every(({ values }) => values.length === 1));
