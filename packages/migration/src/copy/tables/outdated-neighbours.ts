/**
 * Tables are copied at different times, so a foreign key may meet a parent or a child that the source has changed since its copy. The
 * target refuses such a key. Its table then waits for the next round, in which the outdated ones are copied again.
 */

import type { Connection, TableDefinition } from "@skein/mysql";
import { type CopyRun, type CopyTable, isMerged, restartsMax } from "../copy-run.ts";
import { differsAt, joinedColumns } from "../core/key-ends.ts";
import { presentDefinition } from "../source/read-definitions.ts";

/** MariaDB has one number for all reasons. */
export const misfitKeyErrors: ReadonlySet<number> = new Set([1005, 1215, 1506, 1822, 1824, 3734, 3780, 6125]);

/** Returns whether there are any that can be copied again. */
export async function markOutdatedNeighbours(
  run: CopyRun,
  table: CopyTable,
  definition: TableDefinition,
  source: Connection,
  signal: AbortSignal,
): Promise<boolean> {
  let isMarked = false;
  for (const other of run.tables) {
    const { definition: copied, isTargetOurs } = other.row;
    if (other === table || copied === null || !isTargetOurs || other.restarts >= restartsMax) continue;
    const columns = joinedColumns(definition, copied);
    if (columns.length === 0) continue;
    const present = await presentDefinition(source, other, signal);
    if ((present !== null && !differsAt(columns, copied, present.definition)) || (await isMerged(run, other, signal))) continue;
    other.outdated = copied;
    isMarked = true;
  }
  return isMarked;
}
