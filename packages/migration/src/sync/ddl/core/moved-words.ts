/**
 * InnoDB indexes a transaction's new text at the commit. If the row's primary key has changed in between, it may never do so. A batch
 * joins the source's transactions, so it has to end before such an update.
 */
import type { Row } from "@skein/mysql";
import type { PlanColumn } from "../../rows/core/plan-column.ts";
import type { TablePlan } from "../../rows/core/table-plan.ts";

/** Whether these updates may change the primary key of a row with indexed text, also by a cascade. `rows` alternate before and after. */
export function mayMoveWords({ hasFullText, cascades, keys, columns }: TablePlan, rows: readonly Row[]): boolean {
  // Servers list the key that orders the table first.
  const watched = cascades ? keys : keys.slice(0, hasFullText ? 1 : 0);
  const indexes = watched.flatMap((key) => key ?? []).map((part) => (columns[part] as PlanColumn).sourceIndex);
  return indexes.some((index) => rows.some((row, at) => at % 2 === 1 && row[index] !== undefined && row[index] !== rows[at - 1]?.[index]));
}
