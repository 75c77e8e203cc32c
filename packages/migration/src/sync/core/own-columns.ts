/**
 * A target table may have columns that the source lacks: the user's own, or one whose DROP a filter ignored. Deleting and inserting a row,
 * as batches do for a changed key and REPLACE does in safe mode, would reset them. Such rows are updated in place instead.
 */
import type { ByteString, Row } from "@skein/mysql";
import type { PartialChange } from "./partial-rows.ts";
import type { PlanColumn } from "./plan-column.ts";
import { valueOf, whereText } from "./row-text.ts";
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

/** The condition for rows that hold a unique value of `row`, except the one with the key of `kept`. Null if there can be none. */
export function rivals(plan: TablePlan, row: Row, kept: Row): ByteString | null {
  const isSought = (parts: readonly number[], at: number) => {
    if (differsIn(plan, parts, row, kept)) return true;
    // A value that an update leaves alone is seldom elsewhere, and not worth a scan. If it is, the update is refused.
    if (plan.longKeys.includes(at) && !isUpserted(plan)) return false;
    return parts.join() !== plan.key?.join();
  };
  const condition = holders(plan, row, isSought);
  return condition === null ? null : `(${condition} AND NOT (${whereText(plan, kept)}))`;
}

/** The condition for rows that must be gone before a REPLACE of `row` can succeed. Null if there can be none. */
export function obstacles(plan: TablePlan, row: Row): ByteString | null {
  return plan.longKeys.length === 0 ? null : holders(plan, row, (_, at) => !plan.longKeys.includes(at));
}

function holders(plan: TablePlan, row: Row, isSought: (parts: readonly number[], at: number) => boolean): ByteString | null {
  const conditions = plan.keys.flatMap((parts, at) => {
    if (parts === null || !isSought(parts, at)) return [];
    const columns = parts.map((part) => plan.columns[part] as PlanColumn);
    if (columns.some((column) => column.sourceIndex >= 0 && valueOf(column, row) === null)) return [];
    return [columns.map((column) => `${column.sqlName}=${column.comparable(valueOf(column, row))}`).join(" AND ")];
  });
  return conditions.length === 0 ? null : `(${conditions.join(" OR ")})`;
}
