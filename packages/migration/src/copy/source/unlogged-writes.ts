/** Equal binlog positions mean equal rows only on a source that logs every write. */
import { type Connection, type Position } from "@skein/mysql";
import { readBinlogFilter } from "../../check/binlog-filter.ts";
import { unloggedReplicaRole } from "../../check/replicated-changes.ts";
import { dmErrors } from "../../errors.ts";
import { bytesOf } from "../../target/core/meta-tables.ts";
import type { CopyTableRow } from "../copy-store.ts";
import { isUnlogged } from "./source.ts";

/** Whether these tables can change while the position stands still. "earlier": not now, but the source has been such a replica. */
export async function unloggedWrites(
  connection: Connection,
  tables: readonly { readonly schema: string }[],
  signal: AbortSignal,
): Promise<"now" | "earlier" | "never"> {
  const filter = await readBinlogFilter(connection, signal);
  if (filter === null || !tables.every(({ schema }) => filter.logs(bytesOf(schema)))) return "now";
  const role = await unloggedReplicaRole(connection, signal);
  return role === "receiving" ? "now" : role === "resting" ? "earlier" : "never";
}

/** Throws 36181, since replication would have no watermarks to begin at. */
export function refuseUnlogged(begin: Position, tables: readonly { readonly row: CopyTableRow }[]): void {
  const marks = [begin, ...tables.flatMap(({ row }) => [row.low, row.high])];
  if (marks.some((mark) => mark !== null && isUnlogged(mark))) throw dmErrors.progressUnfit(["the source wrote no binlog during the copy"]);
}
