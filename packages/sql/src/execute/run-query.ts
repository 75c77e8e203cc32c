import type { Value } from "@skein/expression";
import type { StatementContext } from "../context/context.ts";
import type { RowsResult } from "../context/result.ts";
import type { QueryPlan } from "../plan/plan.ts";
import type { PreparedQuery } from "../plan/prepare-query.ts";
import { type Batch, type Rows, sliceRows } from "./batches.ts";
import { type CompiledQuery, compileQuery } from "./build.ts";
import { RowBuffer } from "./row-buffer.ts";
import { Workspace } from "./workspace.ts";

const compiledQueries = new WeakMap<QueryPlan, CompiledQuery>();

/** Runs a query whose result goes to the client. */
export function runQuery(query: PreparedQuery, parameters: readonly Value[], context: StatementContext): RowsResult {
  const { selectRowsMax } = context.settings;
  const workspace = new Workspace(context);
  const all = readRows(query.plan, parameters, context, workspace);
  const rows = selectRowsMax === null || query.hasLimit ? all : sliceRows(all, 0, selectRowsMax);
  return {
    kind: "rows",
    columns: query.columns,
    batches: query.isLocking ? readToEndFirst(rows, workspace) : rows,
    foundRows: () => workspace.foundRows,
  };
}

/** The rows do not reflect writes that are made after this call. The caller may change them. */
export function readRows(
  plan: QueryPlan,
  parameters: readonly Value[],
  context: StatementContext,
  workspace = new Workspace(context),
): Rows {
  let compiled = compiledQueries.get(plan);
  if (compiled === undefined) {
    compiled = compileQuery(plan);
    compiledQueries.set(plan, compiled);
  }
  return compiled(parameters, context, workspace);
}

/** A locking read is run again if a row changed before it was locked, which is only possible while nothing has been sent. */
async function* readToEndFirst(rows: Rows, workspace: Workspace): AsyncGenerator<Batch> {
  await using buffer = new RowBuffer(workspace);
  for await (const batch of rows) await buffer.add(batch);
  yield* buffer.read();
}
