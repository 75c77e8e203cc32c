/** `--start-time` can take a task back before an ALTER that the target already has. Most are harmless to meet again, but not these. */
import { type AlterChange, type Position, quoteTable } from "@skein/mysql";
import { dmErrors } from "../../../errors.ts";
import type { TableFilter } from "../../../filter/core/table-filter.ts";
import { retiredBy } from "../../../shard/core/change.ts";
import type { PendingAlters } from "../../tables/pending-alters.ts";

/** Throws 36195. `applied` is the checkpoint of the earlier run. */
export async function refuseReplayedAlters(
  pending: PendingAlters,
  applied: Position,
  filter: TableFilter,
  signal: AbortSignal,
): Promise<void> {
  for (const statement of await pending.upTo(applied, signal)) {
    if (statement.kind !== "alterTable" || !statement.changes.some(changesMeaning)) continue;
    const { schema = "", name } = statement.table;
    if (filter.tableAllowed(schema, name)) throw dmErrors.replayedAlter([quoteTable(schema, name)]);
  }
}

/**
 * Earlier rows would be read by the later places or members, a second DROP would hit the column that has taken the name, and a second
 * exchange would undo the first.
 */
export function changesMeaning(change: AlterChange): boolean {
  if (change.kind === "exchangePartition") return true;
  if (change.kind !== "modifyColumn" && change.kind !== "changeColumn") return retiredBy(change).length > 0;
  return change.position !== undefined || change.column.type.members !== undefined || retiredBy(change).length > 0;
}
