/** The part of a query that runs next to the data. Every engine, and the stores' worker threads, run it with `startScan`. */
import type { StoredColumn } from "../codec/row.ts";
import type { Aggregate } from "../functions/aggregates.ts";
import type { Expression } from "../functions/expression.ts";

/** Plain data. Its expressions refer to `columns` by position. */
export interface ScanProgram {
  readonly columns: readonly StoredColumn[];
  readonly filter?: Expression | undefined;
  /** Without it or `aggregation`, the output is `columns`. */
  readonly projection?: readonly Expression[] | undefined;
  readonly aggregation?: ScanAggregation | undefined;
}

/** An output row has the values of `groupBy`, followed by the partial state of each aggregate. */
export interface ScanAggregation {
  readonly groupBy: readonly Expression[];
  readonly aggregates: readonly Aggregate[];
}
