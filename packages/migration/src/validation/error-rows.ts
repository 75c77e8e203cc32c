/** Rows that validation found to differ, as stored in the target. */
import { isRecord } from "@skein/base";
import { type ByteString, type Pool, quoteTable } from "@skein/mysql";
import type { TableName } from "../compare/core/kept-rows.ts";
import { keyShape, kindOf, readableRow } from "../compare/core/rows.ts";
import type { Confirmed, LiveComparison } from "../compare/live-comparison.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { textOf } from "../target/core/meta-tables.ts";
import { isStructureChange } from "../target/target-errors.ts";
import { insertRows, ofSource, shortKey, validatorTable } from "./validator-tables.ts";

/** The `status` column is an index into this list. As a filter, `InvalidErr` means all. */
const states = ["InvalidErr", "NewErr", "IgnoredErr", "ResolvedErr"] as const;
export type ErrorState = (typeof states)[number];
export type ErrorOperation = "IgnoreErrOp" | "ResolveErrOp" | "ClearErrOp";

const typeNumbers = { "only in the target": 0, "missing in the target": 1, different: 2 } as const;
const typeTexts = ["Deleted rows exist", "Expected rows not exist", "Column data not matched"];

export interface ErrorRow {
  readonly id: string;
  readonly source: string;
  readonly srcTable: string;
  readonly srcData: string;
  readonly dstTable: string;
  readonly dstData: string;
  readonly errorType: string;
  readonly status: ErrorState;
  readonly time: string;
  /** For `reopenRow`. */
  readonly stored: unknown;
}

type Reader = Pick<Pool, "query">;

export function recordErrors(config: SubtaskConfig, errors: readonly Confirmed[]): ByteString[] {
  const rows = errors.map(({ pairing, table, difference }) => {
    const source = pairing.sources[difference.source[0]?.side ?? 0] ?? pairing.target;
    return {
      src_schema_name: source.schema,
      src_table_name: source.name,
      row_pk: shortKey(difference.key),
      dst_schema_name: pairing.target.schema,
      dst_table_name: pairing.target.name,
      data: JSON.stringify({ key: difference.key, shape: keyShape(table), row: readableRow(table, difference.source[0]?.row) }),
      dst_data: JSON.stringify(readableRow(table, difference.target[0]?.row)),
      error_type: typeNumbers[kindOf(difference)],
      status: 1,
    };
  });
  // An ignored error stays ignored until either row changes.
  const again = `status = IF(status = 2 AND data = VALUES(data) AND dst_data = VALUES(dst_data), 2, 1),
    data = VALUES(data), dst_data = VALUES(dst_data), error_type = VALUES(error_type)`;
  return insertRows(config, "error_change", rows).map((sql) => `${sql} ON DUPLICATE KEY UPDATE ${again}`);
}

export async function listErrors(target: Reader, config: SubtaskConfig, state: ErrorState, limit: number, signal: AbortSignal) {
  const sql = `SELECT id, src_schema_name, src_table_name, data, dst_schema_name, dst_table_name, dst_data, error_type, status, update_time
    FROM ${validatorTable(config, "error_change")} WHERE ${ofSource(config)}
    ${state === "InvalidErr" ? "" : `AND status = ${states.indexOf(state)}`} ORDER BY id LIMIT ${limit}`;
  return (await queryIfCreated(target, sql, signal)).map((row): ErrorRow => {
    const [id = "", schema = "", table = "", data = "", toSchema = "", toTable = "", toData = "", type, status, time = ""] = row;
    const stored: unknown = JSON.parse(data);
    return {
      id,
      source: config.sourceId,
      srcTable: quoteTable(schema, table),
      srcData: shownValues(isRecord(stored) ? stored["row"] : stored),
      dstTable: quoteTable(toSchema, toTable),
      dstData: shownValues(JSON.parse(toData)),
      errorType: typeTexts[Number(type)] ?? "",
      status: states[Number(status)] ?? "InvalidErr",
      time,
      stored,
    };
  });
}

export interface ErrorCount {
  /** In the target. */
  readonly table: TableName;
  readonly status: ErrorState;
  /** Only the target has these rows. */
  readonly isExtra: boolean;
  readonly count: number;
}

export async function countErrors(target: Reader, config: SubtaskConfig, signal: AbortSignal): Promise<ErrorCount[]> {
  const group = "dst_schema_name, dst_table_name, status, error_type";
  const sql = `SELECT ${group}, COUNT(*) FROM ${validatorTable(config, "error_change")} WHERE ${ofSource(config)} GROUP BY ${group}`;
  return (await queryIfCreated(target, sql, signal)).map(([schema = "", name = "", status, type, count]) => ({
    table: { schema, name },
    status: states[Number(status)] ?? "InvalidErr",
    isExtra: Number(type) === typeNumbers["only in the target"],
    count: Number(count),
  }));
}

export const totalOf = (counts: readonly ErrorCount[]): number => counts.reduce((sum, { count }) => sum + count, 0);

export async function operateErrors(
  target: Reader,
  config: SubtaskConfig,
  op: ErrorOperation,
  ids: readonly string[] | "all",
  signal: AbortSignal,
) {
  if (ids.length === 0) return;
  const table = validatorTable(config, "error_change");
  const change = op === "ClearErrOp" ? `DELETE FROM ${table}` : `UPDATE ${table} SET status = ${op === "IgnoreErrOp" ? 2 : 3}`;
  const chosen = ids === "all" ? "" : `AND id IN (${ids.map(BigInt).join(",")})`;
  await queryIfCreated(target, `${change} WHERE ${ofSource(config)} ${chosen}`, signal);
}

/** Puts a stored row back into its ledger and returns its key. If the key no longer fits the table, all rows are compared. */
export function reopenRow(live: LiveComparison, tableId: string, stored: unknown): string | null {
  const watched = live.tables.get(tableId);
  if (watched === undefined || watched.pairing.table === null) return null;
  const { key, shape, action } = isRecord(stored) ? stored : {};
  if (typeof key !== "string" || shape !== keyShape(watched.pairing.table)) {
    watched.ledger.needsScan = true;
    return null;
  }
  watched.ledger.change(key, action === "insert" || action === "delete" ? action : "update");
  return key;
}

/** The tables exist only once a validator has run. */
export async function queryIfCreated(target: Reader, sql: ByteString, signal: AbortSignal): Promise<string[][]> {
  try {
    return (await target.query(sql, signal)).rows.map((row) => row.map((value) => textOf(value ?? "")));
  } catch (error) {
    if (isStructureChange(error)) return [];
    throw error;
  }
}

function shownValues(values: unknown): string {
  return `[${(Array.isArray(values) ? values : []).map((value) => JSON.stringify(value)).join(", ")}]`;
}
