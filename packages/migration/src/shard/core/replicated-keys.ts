/**
 * The unique values that a batch of replicated changes takes or gives up, for each shard. Giving up counts because the shard's row may
 * never have reached the target, so that the removal would hit another's.
 */
import type { Row } from "@skein/mysql";
import type { NetChanges } from "../../sync/rows/core/net-changes.ts";
import type { PlanColumn } from "../../sync/rows/core/plan-column.ts";
import type { TablePlan } from "../../sync/rows/core/table-plan.ts";
import type { KeyValues } from "./key-values.ts";

interface Write {
  /** A row with the values, and its other state in the batch, if any. */
  readonly row: Row;
  readonly other: Row | null;
}

/** With `isSafeOnly`, of the changes that are replayed, which the target never refuses. */
export function replicatedKeys(changes: NetChanges, isSafeOnly: boolean): Map<TablePlan, KeyValues[]> {
  const writes = new Map<TablePlan, Write[]>();
  const add = (plan: TablePlan, write: Write) => writes.get(plan)?.push(write) ?? writes.set(plan, [write]);
  for (const { entries, isSafe } of changes.tables.values()) {
    if (isSafeOnly && !isSafe) continue;
    for (const { before, after, image, plan } of entries.values()) {
      if (after === null) add(plan, { row: image, other: null });
      else add(after.plan, { row: after.row, other: before?.plan === after.plan ? before.row : null });
    }
  }
  for (const { plan, before, after, isSafe } of changes.serial) {
    if (isSafeOnly && !isSafe) continue;
    if (after !== null) add(plan, { row: after, other: before });
    if (before !== null) add(plan, { row: before, other: after });
  }
  return new Map([...writes].map(([plan, all]) => [plan, keysOf(plan).map((key) => movedValues(key, all))]));
}

export function keysOf({ keys, columns }: TablePlan): PlanColumn[][] {
  return keys.filter((parts) => parts !== null).map((parts) => parts.map((part) => columns[part] as PlanColumn));
}

function movedValues(key: readonly PlanColumn[], writes: readonly Write[]): KeyValues {
  const own = key.map(({ sourceIndex }) => sourceIndex).filter((index) => index >= 0);
  const isMoved = ({ row, other }: Write) =>
    own.every((index) => row[index] !== null && row[index] !== undefined) &&
    (other === null || own.some((index) => other[index] !== row[index]));
  return {
    columns: key.map(({ name }) => name),
    values: writes.filter(isMoved).map(({ row }) => key.map((column) => column.comparable(row[column.sourceIndex] ?? null))),
  };
}
