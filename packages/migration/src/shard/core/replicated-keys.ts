/** The unique values that a batch of replicated changes takes, for each shard. */
import type { Row } from "@skein/mysql";
import type { NetChanges } from "../../sync/core/net-changes.ts";
import type { PlanColumn } from "../../sync/core/plan-column.ts";
import type { TablePlan } from "../../sync/core/table-plan.ts";
import type { KeyValues } from "./key-values.ts";

interface Write {
  readonly before: Row | null;
  readonly after: Row;
}

/** With `isSafeOnly`, of the changes that are written by REPLACE, which the target never refuses. */
export function replicatedKeys(changes: NetChanges, isSafeOnly: boolean): Map<TablePlan, KeyValues[]> {
  const writes = new Map<TablePlan, Write[]>();
  const add = (plan: TablePlan, write: Write) => writes.get(plan)?.push(write) ?? writes.set(plan, [write]);
  for (const { entries, isSafe } of changes.tables.values()) {
    if (isSafeOnly && !isSafe) continue;
    for (const { before, after } of entries.values())
      if (after !== null) add(after.plan, { before: before?.plan === after.plan ? before.row : null, after: after.row });
  }
  for (const { plan, before, after, isSafe } of changes.serial) if (after !== null && (isSafe || !isSafeOnly)) add(plan, { before, after });
  return new Map([...writes].map(([plan, all]) => [plan, keysOf(plan).map((key) => takenValues(key, all))]));
}

function keysOf({ key, uniques, columns }: TablePlan): PlanColumn[][] {
  const keys = new Set([key, ...uniques.map((unique) => unique.columns)].filter((parts) => parts !== null));
  return [...keys].map((parts) => parts.map((part) => columns[part] as PlanColumn));
}

function takenValues(key: readonly PlanColumn[], writes: readonly Write[]): KeyValues {
  const own = key.map(({ sourceIndex }) => sourceIndex).filter((index) => index >= 0);
  const isTaken = ({ before, after }: Write) =>
    own.every((index) => after[index] !== null && after[index] !== undefined) &&
    (before === null || own.some((index) => before[index] !== after[index]));
  return {
    columns: key.map(({ name }) => name),
    values: writes.filter(isTaken).map(({ after }) => key.map((column) => column.comparable(after[column.sourceIndex] ?? null))),
  };
}
