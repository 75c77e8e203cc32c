/**
 * Values that a narrower target column changes without an error. Even a new table may be narrower: another shard can win its CREATE.
 */
import { type Connection, quoteTable } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { hasLongTimestamps } from "../../sync/ddl/server-defaults.ts";
import { storeWarning } from "../../target/row-warning-store.ts";
import { isStructureChange } from "../../target/target-errors.ts";
import type { CopyRun, CopyTable } from "../copy-run.ts";
import { lostDigits } from "../core/lost-digits.ts";
import { queryWhere } from "../source/row-condition.ts";
import { sourceTable } from "../source/source.ts";
import { sourceWork } from "../source/source-link.ts";
import { prepareTargetTable } from "../tables/structures.ts";
import { leaveToUser } from "../tables/table-place.ts";

/**
 * Call before chunks are written, since they outlast a stop after which the column is widened, and again after the last one, for what the
 * source has changed meanwhile. Returns false if it could not look, since the table has another structure by now.
 */
export async function refuseLostDigits(run: CopyRun, table: CopyTable, connection: Connection, signal: AbortSignal): Promise<boolean> {
  const { definition } = table.row;
  if (definition === null) return true;
  const hasShorterTimestamps = hasLongTimestamps(connection) && !hasLongTimestamps(run.target);
  const place = table.place ?? (await prepareTargetTable(run.target, { definition, create: "" }, table.route, signal, run));
  const losses = lostDigits(definition, place.definition, hasShorterTimestamps);
  if (losses.length === 0) return true;
  const conditions = losses.map(({ condition }) => `(${condition}) IS TRUE`);
  const isLost = `(${conditions.join(" OR ")})${run.where === null ? "" : ` AND ${run.where.sql}`}`;
  const sql = `SELECT ${conditions.join(", ")} FROM ${sourceTable(table.schema, table.table)} WHERE ${isLost} LIMIT 1`;
  const look = () =>
    queryWhere(connection, sql, run.where, signal).catch((error: unknown) => {
      if (isStructureChange(error)) return null;
      throw error;
    });
  const found = await sourceWork(look, signal);
  if (found === null) return false;
  const [row] = found.rows;
  const loss = losses.find((_, at) => row?.[at] === "1");
  if (loss === undefined) return true;
  const name = quoteTable(table.schema, table.table);
  const cause = `column ${loss.column} of ${table.route.schema}.${table.route.table} in the target is too narrow for digits, spaces or NULLs of ${name}`;
  const stop = (remedy: string) => dmErrors.loadRun([], new Error(`${cause}; widen it (DATETIME holds times after 2038), ${remedy}`));
  // Read in a snapshot, it starts again, and must keep the widened column.
  if (table.row.high !== null) await leaveToUser(run, table, signal);
  if (table.row.high !== null || table.rows === 0) throw stop("and resume");
  await storeWarning(run, `${name} narrow`, dmErrors.rowsInDoubt([name, `they were copied while ${cause}`]), signal);
  throw stop(
    run.config.mode === "full"
      ? "empty the task's tables in the target, and start the task with --remove-meta"
      : "resume, and repair the rows that were copied",
  );
}
