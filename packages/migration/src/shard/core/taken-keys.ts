/** The unique values that a batch of replicated changes brings into a merged table, and that no row of a shard had before it. */
import type { ByteString, Row } from "@skein/mysql";
import type { NetChanges } from "../../sync/rows/core/net-changes.ts";
import type { TablePlan } from "../../sync/rows/core/table-plan.ts";
import type { KeyValues } from "./key-values.ts";
import { keysOf } from "./replicated-keys.ts";

export interface TakenKey {
  /** With one value. */
  readonly key: KeyValues;
  readonly row: Row;
}

/** Those of `shard`'s rows. With `isSafeOnly`, of the changes that are replayed. */
export function takenKeys(changes: NetChanges, shard: TablePlan, isSafeOnly: boolean): TakenKey[] {
  const seen = new Set<string>();
  const taken: TakenKey[] = [];
  const note = (plan: TablePlan, row: Row, isTaking: boolean) => {
    for (const key of plan.target === shard.target ? keysIn(plan, row) : []) {
      // Most collations ignore letter case.
      const text = JSON.stringify(key).toLowerCase();
      if (isTaking && plan === shard && !seen.has(text)) taken.push({ key, row });
      seen.add(text);
    }
  };
  const tables = [...changes.tables.values()];
  for (const { entries } of tables) for (const { before } of entries.values()) if (before !== null) note(before.plan, before.row, false);
  for (const { entries, isSafe } of tables)
    for (const { after, image, plan } of entries.values()) note(after?.plan ?? plan, after?.row ?? image, isSafe || !isSafeOnly);
  for (const { plan, before, after, isSafe } of changes.serial) {
    if (before !== null) note(plan, before, false);
    if (after !== null) note(plan, after, isSafe || !isSafeOnly);
  }
  return taken;
}

/** A key with a NULL meets no other, and one that was not logged has not changed. */
function keysIn(plan: TablePlan, row: Row): KeyValues[] {
  return keysOf(plan)
    .filter((key) => key.every(({ sourceIndex }) => sourceIndex < 0 || row[sourceIndex] != null))
    .map((key) => ({
      columns: key.map(({ name }) => name),
      values: [key.map(({ comparable, sourceIndex }) => comparable(row[sourceIndex] ?? null))],
    }));
}

/** Finds a row with the logged values, in the shard as in the target. */
export function sameRow({ matchedColumns }: TablePlan, row: Row): ByteString {
  const logged = matchedColumns.filter(({ sourceIndex }) => sourceIndex >= 0 && row[sourceIndex] !== undefined);
  return logged.map(({ sqlName, sourceIndex, matches }) => `${sqlName}${matches(row[sourceIndex] ?? null)}`).join(" AND ") || "TRUE";
}
