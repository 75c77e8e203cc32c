/** The source's address may lead to another server in the middle of a copy, and that one may be behind. */

import { type Connection, currentPosition, formatPosition, gtidSetSubtract, logOwner } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import type { CopyRun } from "./copy-run.ts";

/**
 * For each new connection that reads chunks. Replication skips a table's changes up to its low watermark, so the rows must have them.
 *
 * @param owner the server on which the copy began; unknown if no replication follows
 */
export async function refuseLaggingServer(
  run: CopyRun,
  owner: string | undefined,
  connection: Connection,
  signal: AbortSignal,
): Promise<void> {
  const lows = run.tables.flatMap(({ row }) => (row.state === "copying" ? (row.low ?? []) : []));
  if (owner === undefined || lows.length === 0) return;
  const server = await logOwner(connection, signal);
  if (server === owner) return;
  const { gtidSet: present } = await currentPosition(connection, signal);
  for (const low of lows) {
    if (!run.config.enableGtid || low.gtidSet === null) throw dmErrors.otherSource([formatPosition(low), owner, server]);
    const lacking = present === null ? low.gtidSet : gtidSetSubtract(low.gtidSet, present);
    if (!lacking.isEmpty) throw dmErrors.sourceBehind([server, lacking.toString()]);
  }
}
