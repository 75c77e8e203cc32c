/** The optimizer passes a demand down the tree and gets a plan with estimates back. */
import type { Expression } from "@skein/expression";
import { type ColumnId, columnsIn } from "../expressions.ts";
import { filtered, type Logical } from "../logical.ts";
import type { OrderKey, RowLimit } from "../nodes.ts";
import type { Plan } from "../plan.ts";

export interface Demand {
  /** The columns that are used above. May name columns of other nodes too. */
  readonly columns: ReadonlySet<ColumnId>;
  /** Must be applied. None is volatile. */
  readonly conditions: readonly Expression[];
  /** A wish: `Planned.isOrdered` says whether it was granted. */
  readonly order: readonly OrderKey[];
  /** If the order is granted, rows beyond this limit are not needed. */
  readonly limit?: RowLimit | undefined;
  /** A limit further up will end the reading, after an unknown number of rows. */
  readonly stopsEarly?: boolean;
  /** Offers the left rows of a join as search values. The join applies these conditions itself. */
  readonly lookup?: { readonly columns: ReadonlySet<ColumnId>; readonly conditions: readonly Expression[] } | undefined;
}

export interface Planned {
  readonly plan: Plan;
  /** For a lookup, both estimates are for one left row. */
  readonly rows: number;
  readonly cost: number;
  readonly isOrdered: boolean;
  /** Set if the offer of a lookup was taken. */
  readonly lookup?: "unique" | "many" | undefined;
}

export type Optimize = (node: Logical, demand: Demand) => Planned;

/** There are no statistics, so a plan depends only on the statement and the schema, and never changes with the data. */
export const assumed = { tableRows: 100_000, rowsPerValue: 10, boundShare: 0.1, conditionShare: 0.3, fetchCost: 3 } as const;

export const demandOf = (expressions: readonly Expression[]): Demand => ({ columns: columnsIn(expressions), conditions: [], order: [] });

export const alsoNeeding = (demand: Demand, expressions: readonly Expression[]): Demand =>
  expressions.length === 0 ? demand : { ...demand, columns: columnsIn(expressions, new Set(demand.columns)) };

/** For the input of a node that conditions, orders and limits cannot pass. */
export const columnsOnly = (demand: Demand): Demand => ({
  columns: alsoNeeding(demand, demand.conditions).columns,
  conditions: [],
  order: [],
});

export const rowsAfter = (rows: number, conditionCount: number): number =>
  Math.max(1, rows * assumed.conditionShare ** Math.min(conditionCount, 3));

export function withConditions(planned: Planned, conditions: readonly Expression[]): Planned {
  return { ...planned, plan: filtered(planned.plan, conditions), rows: rowsAfter(planned.rows, conditions.length) };
}
