/** Converts the checkpoint of a DM 1.0 subtask, in its target. Safe to repeat after an interruption at any point. */
import type { World } from "@skein/base";
import { type Connection, comparePositions, currentPosition, MysqlServerError, openConnection, type Position } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { metaTable, textLiteral, textOf } from "../target/core/meta-tables.ts";
import { sourceFileOf } from "./convert.ts";

/** `table_info` is NULL in the rows that have not been converted. */
const addedColumns = {
  binlog_gtid: "text",
  exit_safe_binlog_name: "varchar(128) DEFAULT ''",
  exit_safe_binlog_pos: "bigint unsigned DEFAULT 0",
  exit_safe_binlog_gtid: "text",
  table_info: "json",
};

/** As the number of a table's last applied rows event: everything up to its position has been applied. */
const allRowsEvents = 2 ** 31;

interface Row {
  /** The SQL condition that selects it. */
  readonly where: string;
  readonly isGlobal: boolean;
  readonly position: Position;
  /** Positions are comparable only within one relay directory, since each represents a different source server. */
  readonly relayDirectory: string | undefined;
}

/** Returns whether the subtask has a position to resume from. */
export async function adoptCheckpoint(world: World, subtask: SubtaskConfig, oldServerId: number, signal: AbortSignal): Promise<boolean> {
  await using target = await openConnection(world, endpointOf(subtask.to), { mode: "bytes", signal });
  const table = metaTable(subtask.metaSchema, subtask.name, "syncer_checkpoint");
  const id = textLiteral(subtask.sourceId);
  if (!(await addColumns(target, table, signal))) return false;
  const rows = await unconvertedRows(target, table, id, signal);
  await using source = await openConnection(world, endpointOf(subtask.from), { mode: "text", signal });
  const statements = conversion(table, rows, await currentPosition(source, signal));
  const onlineDdl = metaTable(subtask.metaSchema, subtask.name, "onlineddl");
  await target
    .execute(`UPDATE ${onlineDdl} SET id = ${id} WHERE id = ${textLiteral(String(oldServerId))}`, signal)
    .catch(ignoreMissingTable);
  for (const statement of ["BEGIN", ...statements, "COMMIT"]) await target.execute(statement, signal);
  return (await target.query(`SELECT 1 FROM ${table} WHERE id = ${id} AND is_global = 1`, signal)).rows.length > 0;
}

/** False if the table does not exist. One change per statement, because old TiDB versions accept no more. */
async function addColumns(target: Connection, table: string, signal: AbortSignal): Promise<boolean> {
  const columns = await target.query(`SHOW COLUMNS FROM ${table}`, signal).catch(ignoreMissingTable);
  if (columns === undefined) return false;
  const missing = Object.entries(addedColumns).filter(([name]) => !columns.rows.some(([present]) => present === name));
  if (missing.length > 0) await target.execute(`ALTER TABLE ${table} MODIFY binlog_pos bigint unsigned`, signal);
  for (const [name, type] of missing) await target.execute(`ALTER TABLE ${table} ADD COLUMN ${name} ${type}`, signal);
  return true;
}

async function unconvertedRows(target: Connection, table: string, id: string, signal: AbortSignal): Promise<Row[]> {
  const select = `SELECT cp_schema, cp_table, binlog_name, binlog_pos, is_global FROM ${table} WHERE id = ${id} AND table_info IS NULL`;
  return (await target.query(select, signal)).rows.map((row) => {
    const [schema = "", name = "", file = "", offset, isGlobal] = row.map((value) => textOf(value ?? ""));
    return {
      where: `id = ${id} AND cp_schema = ${textLiteral(schema)} AND cp_table = ${textLiteral(name)}`,
      isGlobal: isGlobal === "1",
      position: { file: sourceFileOf(file), offset: Number(offset), gtidSet: null },
      relayDirectory: /\|(\d+)\./.exec(file)?.[1],
    };
  });
}

/** DM 1.0 saves its checkpoint some time after the rows, so anything up to `sourceEnd` may be in the target already. */
function conversion(table: string, rows: readonly Row[], sourceEnd: Position): string[] {
  const global = rows.find(({ isGlobal, position }) => isGlobal && position.file !== "");
  return rows.map((row) => {
    const update = (safeFile: string, safeOffset: number) =>
      `UPDATE ${table} SET binlog_name = ${textLiteral(row.position.file)}, exit_safe_binlog_name = ${textLiteral(safeFile)}, ` +
      `exit_safe_binlog_pos = ${safeOffset}, table_info = ${textLiteral("null")} WHERE ${row.where}`;
    if (row === global) return update(sourceEnd.file, sourceEnd.offset);
    const isAhead = global && row.relayDirectory === global.relayDirectory && comparePositions(row.position, global.position) > 0;
    return isAhead ? update("", allRowsEvents) : `DELETE FROM ${table} WHERE ${row.where}`;
  });
}

function ignoreMissingTable(error: unknown): undefined {
  const [noSuchDatabase, noSuchTable] = [1049, 1146];
  if (!(error instanceof MysqlServerError && [noSuchDatabase, noSuchTable].includes(error.errno))) throw error;
}
