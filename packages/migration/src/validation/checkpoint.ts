/** The validator's position and the rows that are pending there. Both are written in one transaction. */
import { crc32 } from "@skein/base";
import { type ByteString, type Pool, quoteTable } from "@skein/mysql";
import type { LogMark } from "../compare/change-log.ts";
import type { Action } from "../compare/core/changes.ts";
import { keyShape } from "../compare/core/rows.ts";
import type { LiveComparison, WatchedTable } from "../compare/live-comparison.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { stageNumbers } from "../wire/messages.ts";
import { queryIfCreated, reopenRow } from "./error-rows.ts";
import { insertRows, ofSource, shortKey, validatorTable } from "./validator-tables.ts";

export type Counts = Record<Action, number>;

/** A table with more pending rows is saved as one entry, and compared in full after a restart. */
const savedRowsMax = 20_000;

/** The table's layout has no column for the server that wrote the log, so `revision` holds its checksum. */
const revisionOf = (owner: string) => crc32(Buffer.from(owner));

/** `owner` is the source's current server. */
export async function loadCheckpoint(target: Pool, config: SubtaskConfig, owner: string, signal: AbortSignal) {
  const sql = `SELECT binlog_name, binlog_pos, binlog_gtid, procd_ins, procd_upd, procd_del, revision
    FROM ${validatorTable(config, "checkpoint")} WHERE ${ofSource(config)}`;
  const [row] = await queryIfCreated(target, sql, signal);
  if (row === undefined) return null;
  const [file = "", offset, gtids = "", inserts, updates, deletes, revision] = row;
  return {
    mark: { file, offset: Number(offset), gtids, owner: Number(revision) === revisionOf(owner) ? owner : "" },
    processed: { insert: Number(inserts), update: Number(updates), delete: Number(deletes) },
  };
}

export async function loadPending(target: Pool, config: SubtaskConfig, live: LiveComparison, signal: AbortSignal): Promise<void> {
  const sql = `SELECT schema_name, table_name, data FROM ${validatorTable(config, "pending_change")} WHERE ${ofSource(config)}`;
  for (const [schema = "", table = "", data = ""] of await queryIfCreated(target, sql, signal))
    reopenRow(live, quoteTable(schema, table), JSON.parse(data));
}

export function checkpointStatements(config: SubtaskConfig, live: LiveComparison, processed: Counts): ByteString[] {
  const { file, offset, gtids, owner } = live.marks[0] as LogMark;
  const revision = revisionOf(owner);
  const counts = { procd_ins: processed.insert, procd_upd: processed.update, procd_del: processed.delete };
  const contents = {
    checkpoint: [{ binlog_name: file, binlog_pos: offset, binlog_gtid: gtids, ...counts, revision }],
    pending_change: live.open.flatMap(pendingRows).map((row) => ({ ...row, revision })),
    table_status: live.pairings.flatMap(({ sources, target, table, reason }) =>
      sources.map(({ schema, name }) => ({
        src_schema_name: schema,
        src_table_name: name,
        dst_schema_name: target.schema,
        dst_table_name: target.name,
        stage: table === null ? stageNumbers.Stopped : stageNumbers.Running,
        message: reason,
      })),
    ),
  };
  return (["checkpoint", "pending_change", "table_status"] as const).flatMap((kind) => [
    `DELETE FROM ${validatorTable(config, kind)} WHERE ${ofSource(config)}`,
    ...insertRows(config, kind, contents[kind]),
  ]);
}

function pendingRows({ pairing: { target, table }, ledger }: WatchedTable) {
  const names = { schema_name: target.schema, table_name: target.name };
  const whole = { ...names, row_pk: "", data: "{}" };
  if (table === null || ledger.rows.size > savedRowsMax) return [whole];
  const shape = keyShape(table);
  const rows = [...ledger.rows].map(([key, { action }]) => ({
    ...names,
    row_pk: shortKey(key),
    data: JSON.stringify({ key, shape, action }),
  }));
  return ledger.needsScan ? [whole, ...rows] : rows;
}
