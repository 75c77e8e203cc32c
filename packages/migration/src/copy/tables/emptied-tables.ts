/** Between two runs of a copy or a load, users empty and recreate tables. Recorded progress holds only while its rows are there. */
import { quoteTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { Target } from "../../target/target.ts";
import { isMissingTable } from "../../target/target-errors.ts";
import type { PlannedTable } from "../copy-plans.ts";
import type { CopyStore } from "../copy-store.ts";
import { targetName } from "./structures.ts";

/** Those of the begun tables that must start again. Throws 34031 if one also had the rows of other sources, which cannot be told. */
export async function emptiedTables<T extends PlannedTable>(
  target: Target,
  store: CopyStore,
  begun: readonly T[],
  signal: AbortSignal,
): Promise<T[]> {
  const emptied: T[] = [];
  for (const table of begun) {
    const { route, hasRows } = table;
    const found = await target.query(`SELECT 1 FROM ${targetName(route)} LIMIT 1`, signal).catch((error: unknown) => {
      if (isMissingTable(error)) return null;
      throw error;
    });
    if (found !== null && (found.rows.length > 0 || !hasRows)) continue;
    if (hasRows && (await store.otherSources(route.schema, route.table, signal)).length > 0)
      throw dmErrors.mergedTableEmptied([quoteTable(route.schema, route.table)]);
    emptied.push(table);
  }
  return emptied;
}
