/** In safe mode the target may be in a later state, in which other rows hold a row's unique values. */
import type { ByteString, Row } from "@skein/mysql";
import { differsIn, isUpserted } from "./own-columns.ts";
import type { PlanColumn } from "./plan-column.ts";
import { keyPartText, valueOf, whereText } from "./row-text.ts";
import type { TablePlan } from "./table-plan.ts";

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
    return [columns.map((column) => keyPartText(column, row)).join(" AND ")];
  });
  return conditions.length === 0 ? null : `(${conditions.join(" OR ")})`;
}
