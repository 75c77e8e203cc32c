/** How much of a source's log is in the target, according to replication's status. */
import { gtidSetContains, parseGtidSet, parsePosition } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { SyncStatus } from "../unit.ts";
import { isAtOrAfter, type LogMark, markOf } from "./change-log.ts";

export type Applied = Pick<SyncStatus, "syncerBinlog" | "syncerBinlogGtid" | "unresolvedGroups">;

/** `end` itself if it has been reached. Null while the position says nothing, as when rows wait for a shard's DDL. */
export function appliedUpTo(end: LogMark, status: Applied, { enableGtid, flavor }: SubtaskConfig): LogMark | null {
  if (status.syncerBinlog === "" || status.unresolvedGroups.length > 0) return null;
  const byGtid = enableGtid && end.gtids !== "" && flavor !== "";
  if (byGtid && gtidSetContains(parseGtidSet(status.syncerBinlogGtid, flavor), parseGtidSet(end.gtids, flavor))) return end;
  if (status.syncerBinlog.startsWith("(,")) return null;
  const applied = { ...markOf(parsePosition(status.syncerBinlog), end.owner), gtids: status.syncerBinlogGtid };
  if (!isAtOrAfter(applied, end)) return applied;
  // Behind by GTID and ahead by file: the file is a former server's.
  return byGtid ? null : end;
}

/** Why a source has not reached a position, after standing still for so long. */
export function stallReason(status: Pick<Applied, "unresolvedGroups"> | null, seconds: number): string {
  const tables = status?.unresolvedGroups.map(({ target }) => target) ?? [];
  if (tables.length === 0) return `it has not advanced for ${seconds} s`;
  return `not all shards of ${tables.join(", ")} have run its schema change; \`shard-ddl-lock\` lists them`;
}
