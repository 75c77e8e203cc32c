/**
 * A target table may have columns that the source lacks: the user's own, or one whose DROP a filter ignored. Deleting and inserting a row,
 * as batches do for a changed key and REPLACE does in safe mode, would reset them. Such rows are updated in place instead.
 */
import type { Row } from "@skein/mysql";
import type { PartialChange } from "./partial-rows.ts";
import type { PlanColumn } from "./plan-column.ts";
import { valueOf } from "./row-text.ts";
import type { TablePlan } from "./table-plan.ts";

export function hasOwnColumns({ isWhole, key }: TablePlan): boolean {
  return !isWhole && key !== null;
}

/** `rows` alternate between whole before and after images. An update of a unique value keeps its place in the source's order. */
export function orderedUpdates(plan: TablePlan, rows: readonly Row[]): PartialChange[] {
  const changes: PartialChange[] = [];
  for (let at = 0; at + 1 < rows.length; at += 2) {
    const [before, after] = [rows[at] as Row, rows[at + 1] as Row];
    changes.push({ before, after, needsOrder: plan.keys.some((parts) => parts === null || differsIn(plan, parts, before, after)) });
  }
  return changes;
}

export function differsIn({ columns }: TablePlan, parts: readonly number[], one: Row, other: Row): boolean {
  return parts.some((part) => valueOf(columns[part] as PlanColumn, one) !== valueOf(columns[part] as PlanColumn, other));
}

/** Whether safe mode does without REPLACE: it deletes the row's `rivals`, and then inserts or updates it. */
export function isUpserted(plan: TablePlan): boolean {
  return hasOwnColumns(plan) && !plan.plainInserts && !plan.hasStricterKey && !plan.keys.includes(null);
}
