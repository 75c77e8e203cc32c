/** The source as the copy sees it: sessions, watermark positions, and structures. */

import { isDeepStrictEqual } from "node:util";
import type { World } from "@skein/base";
import {
  type Connection,
  currentPosition,
  logOwner,
  MysqlConnectionError,
  MysqlServerError,
  mariadbGtidsAtEnd,
  mariadbGtidsByReading,
  openConnection,
  type Position,
  parseCreateTable,
  quoteIdentifier,
  type TableDefinition,
  typeFacts,
} from "@skein/mysql";
import { refuseOldSource } from "../../check/core/tested-versions.ts";
import { visibleRole } from "../../check/replicated-changes.ts";
import type { DbConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors } from "../../errors.ts";
import { bytesOf, textLiteral, textOf } from "../../target/core/meta-tables.ts";
import { shownTable, tableText } from "../../target/core/shown-table.ts";
import { isMissingTable, isUnreadableTable, isWithoutBinlog } from "../../target/target-errors.ts";
import { withoutNextNumber } from "../core/counter-text.ts";
import type { TableKind } from "../core/row-rules.ts";
import { preparedToCommit, whenCommitted } from "./prepared-transactions.ts";

/** The zone of what is read, also of the TIMESTAMP defaults in a definition. */
export const readingZone = "+00:00";

/** Values as they are stored: UTC, no padding of CHAR, whole answers. */
const sourceSession: Readonly<Record<string, string>> = {
  // A stored key is also the bound of a chunk.
  sql_mode: "ALLOW_INVALID_DATES",
  time_zone: readingZone,
  net_write_timeout: "3600",
};

/** "bytes" mode, REPEATABLE READ. */
export async function openSource(world: World, db: DbConfig, signal: AbortSignal): Promise<Connection> {
  const connection = await openConnection(world, endpointOf(db), { mode: "bytes", signal, session: sourceSession });
  try {
    refuseOldSource(connection);
    await connection.execute("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ", signal);
    // A read takes as long as the target needs for its rows.
    await connection.execute(
      connection.flavor === "mariadb" ? "SET max_statement_time = 0" : "/*!50708 SET max_execution_time = 0 */",
      signal,
    );
    return connection;
  } catch (error) {
    connection.destroy();
    throw error;
  }
}

export function sourceTable(schema: string, table: string): string {
  return `${quoteIdentifier(bytesOf(schema))}.${quoteIdentifier(bytesOf(table))}`;
}

/** Snapshot attempts on a busy source before making it scan its binlog for the GTIDs. */
const quietSnapshotsMax = 5;
const agreeingReadings = 8;
const readingsMax = 400;
/** Writers queue behind a waiting lock, so it times out quickly. */
export const lockWaitSeconds = 20;

/**
 * A position such that every earlier transaction is visible to reads that start now. The end of the binlog is not enough: servers write
 * it before the engine commits, and may wait for a replica in between. MariaDB reports a snapshot's position. For MySQL, take the end of
 * the binlog and wait for the commits in progress.
 */
export async function lowWatermark(world: World, connection: Connection, signal: AbortSignal): Promise<Position> {
  const position =
    (connection.flavor === "mariadb" ? await positionOfSnapshot(connection, signal) : null) ?? (await endOfLog(connection, signal));
  if (isUnlogged(position)) return position;
  const prepared = await preparedToCommit(connection, signal);
  if (prepared === null) return await lockedEndOfLog(connection, signal);
  await whenCommitted(world, prepared, () => preparedToCommit(connection, signal), signal);
  return position;
}

/** MariaDB, without making the server read its log unless it is written to all the time. Null when it writes none. */
async function positionOfSnapshot(connection: Connection, signal: AbortSignal): Promise<Position | null> {
  for (let tries = 1; ; tries++) {
    await connection.execute("START TRANSACTION WITH CONSISTENT SNAPSHOT", signal);
    try {
      // The GTIDs are at hand only until the next commit, so the place is confirmed afterwards.
      const shown = await shownPlace(connection, signal);
      const gtidSet = shown && (await mariadbGtidsAtEnd(connection, shown, signal));
      const place = await snapshotPlace(connection, signal);
      if (place === null) return null;
      if (gtidSet !== null && isDeepStrictEqual(shown, place)) return { ...place, gtidSet };
      if (tries === quietSnapshotsMax) return { ...place, gtidSet: await mariadbGtidsByReading(connection, place, signal) };
    } finally {
      if (connection.isOpen) await connection.execute("ROLLBACK", signal);
    }
  }
}

/** Reads the position with commits blocked, for accounts that cannot see other sessions. */
async function lockedEndOfLog(connection: Connection, signal: AbortSignal): Promise<Position> {
  try {
    await connection.execute(`SET SESSION lock_wait_timeout = ${lockWaitSeconds}`, signal);
    await connection.execute("FLUSH TABLES WITH READ LOCK", signal);
  } catch (error) {
    if (!(error instanceof MysqlServerError)) throw error;
    throw dmErrors.dumpRun(
      ["the account needs the PROCESS or RELOAD privilege to determine which transactions the source has committed"],
      error,
    );
  }
  try {
    return await endOfLog(connection, signal);
  } finally {
    if (connection.isOpen) await connection.execute("UNLOCK TABLES", signal);
  }
}

/** The end of the log: whatever was visible before this call lies before it. See `isUnlogged`. */
export async function endOfLog(connection: Connection, signal?: AbortSignal): Promise<Position> {
  try {
    return await currentPosition(connection, signal);
  } catch (error) {
    if (isWithoutBinlog(error)) return { file: "", offset: 0, gtidSet: null };
    throw error;
  }
}

const owners = new WeakMap<Connection, string>();

/** How many statements the whole server has begun that can move rows to another name. A replica may count as many, so the server is named. */
export async function countMoves(connection: Connection, signal: AbortSignal): Promise<string> {
  const counters = "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_alter_table', 'Com_rename_table')";
  const owner = owners.get(connection) ?? (await logOwner(connection, signal));
  owners.set(connection, owner);
  return [owner, ...(await connection.query(counters, signal)).rows].join();
}

/** Whether it is the only position of a source without a binlog. A copy or a dump can do with that; replication cannot. */
export function isUnlogged({ file }: Position): boolean {
  return file === "";
}

/** MariaDB: the position of this connection's snapshot, exactly. Null when the server does not say it (no binlog). */
export async function snapshotPosition(connection: Connection, signal: AbortSignal): Promise<Position | null> {
  const place = await snapshotPlace(connection, signal);
  if (place === null) return null;
  const gtidSet = (await mariadbGtidsAtEnd(connection, place, signal)) ?? (await mariadbGtidsByReading(connection, place, signal));
  return { ...place, gtidSet };
}

/**
 * MariaDB: file and offset alone, without the GTIDs. The server passes them through variables that all sessions share, so a reading can be
 * that of another session's SHOW STATUS.
 */
export async function snapshotPlace(connection: Connection, signal: AbortSignal): Promise<Omit<Position, "gtidSet"> | null> {
  const readings: Awaited<ReturnType<typeof shownPlace>>[] = [];
  while (readings.length < readingsMax) {
    const place = await shownPlace(connection, signal);
    readings.push(place);
    if (readings.slice(-agreeingReadings).filter((each) => isDeepStrictEqual(each, place)).length === agreeingReadings) return place;
  }
  throw dmErrors.dumpRun(["the source keeps reporting other positions for one snapshot; pause whatever runs SHOW STATUS in a loop"]);
}

async function shownPlace(connection: Connection, signal: AbortSignal): Promise<Omit<Position, "gtidSet"> | null> {
  const { rows } = await connection.query("SHOW STATUS LIKE 'binlog_snapshot_%'", signal);
  const status = new Map(rows.map(([name, value]) => [(name ?? "").toLowerCase(), value ?? ""]));
  const file = status.get("binlog_snapshot_file") ?? "";
  return file === "" ? null : { file: textOf(file), offset: Number(status.get("binlog_snapshot_position")) };
}

export interface SourceTable {
  readonly schema: string;
  readonly table: string;
  readonly kind: TableKind;
  readonly engine: string;
  readonly rowsEstimate: number;
  readonly bytesEstimate: number;
  /** Tells the table from another that takes its name. */
  readonly createdAt: string;
}

/**
 * Tables and sequences, by name. Views and system schemas are not among them. Estimates and times make the server open every table, so
 * they are 0 unless asked for.
 */
export async function listTables(
  connection: Pick<Connection, "query"> & Partial<Pick<Connection, "mode">>,
  signal: AbortSignal,
  { withEstimates = false } = {},
): Promise<SourceTable[]> {
  const estimates = withEstimates ? "COALESCE(TABLE_ROWS, 0), COALESCE(DATA_LENGTH, 0), CREATE_TIME" : "0, 0, 0";
  const { rows } = await connection.query(
    `SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE, COALESCE(ENGINE, ''), ${estimates} FROM information_schema.TABLES ` +
      "WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE') AND TABLE_SCHEMA NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys') ORDER BY TABLE_SCHEMA, TABLE_NAME",
    signal,
  );
  const text = (name: string | null | undefined) => (connection.mode === "text" ? (name ?? "") : textOf(name ?? ""));
  return rows.map(([schema, table, type, engine, count, bytes, createdAt]) => ({
    schema: text(schema),
    table: text(table),
    kind: type === "SEQUENCE" ? "sequence" : /^MRG_/i.test(engine ?? "") ? "merge" : "table",
    engine: engine ?? "",
    rowsEstimate: Number(count),
    bytesEstimate: Number(bytes),
    createdAt: createdAt ?? "",
  }));
}

export interface SourceDefinition {
  readonly definition: TableDefinition;
  /** The SHOW CREATE TABLE text without the AUTO_INCREMENT counter. */
  readonly text: string;
  /** The full text as a statement, without commenting out the options that the source does not recognise. */
  readonly create: string;
}

/** Null when the table is not there. */
export async function readDefinition(
  connection: Connection,
  schema: string,
  table: string,
  signal: AbortSignal,
): Promise<SourceDefinition | null> {
  try {
    const shown = tableText(await connection.query(`SHOW CREATE TABLE ${sourceTable(schema, table)}`, signal));
    if (shown === null) return null;
    const text = shownTable(shown);
    const definition = parseCreateTable(text, { schema, flavor: connection.flavor });
    let create = text;
    if (connection.flavor === "mariadb" && text.includes("/* `")) {
      const sql = `SET STATEMENT sql_mode = 'IGNORE_BAD_TABLE_OPTIONS' FOR SHOW CREATE TABLE ${sourceTable(schema, table)}`;
      create = shownTable((await connection.query(sql, signal)).rows[0]?.[1] ?? "");
    }
    return { definition, text: withoutNextNumber(text), create };
  } catch (error) {
    if (isMissingTable(error)) return null;
    if (isUnreadableTable(error)) {
      throw dmErrors.dumpRun(
        [`${schema}.${table} cannot be opened in the source: ${error.message}; repair or drop it, or exclude it with the block-allow-list`],
        error,
      );
    }
    throw error;
  }
}

/** Since 9.6, MySQL runs cascades itself and logs their rows, unless configured to leave them to InnoDB. */
export async function logsCascades(
  connection: Pick<Connection, "flavor" | "serverVersion" | "query">,
  signal: AbortSignal,
): Promise<boolean> {
  const [, major = "0", minor = "0"] = /^(\d+)\.(\d+)/.exec(connection.serverVersion) ?? [];
  if (connection.flavor !== "mysql" || Number(major) * 100 + Number(minor) < 906) return false;
  const { rows } = await connection.query("SHOW GLOBAL VARIABLES LIKE 'innodb_native_foreign_keys'", signal);
  return rows[0]?.[1] !== "ON";
}

/** A replica runs the cascades of an older primary without logging them. */
export async function logsEveryCascade(connection: Connection, signal: AbortSignal): Promise<boolean> {
  return (await logsCascades(connection, signal)) && (await visibleRole(connection, signal)) === "primary";
}

/** The most reduced `binlog_row_image` of the server and, where the account can see them, of its sessions. */
export async function leanestRowImage(connection: Connection, signal: AbortSignal): Promise<string> {
  const { rows: global } = await connection.query("SHOW GLOBAL VARIABLES LIKE 'binlog_row_image'", signal);
  const { rows: sessions } = await connection
    .query("SELECT DISTINCT VARIABLE_VALUE FROM performance_schema.variables_by_thread WHERE VARIABLE_NAME = 'binlog_row_image'", signal)
    .catch((error: unknown) => {
      if (error instanceof MysqlServerError) return { rows: [] };
      throw error;
    });
  const images = [...global, ...sessions].map((row) => row.at(-1)?.toUpperCase());
  return ["MINIMAL", "NOBLOB"].find((image) => images.includes(image)) ?? "FULL";
}

/** Reference systems of spatial columns by name. MySQL has them in SHOW CREATE TABLE. */
export async function referenceSystems(
  connection: Connection,
  { definition: { schema, name, columns } }: SourceDefinition,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, number>> {
  const isSpatial = columns.some(({ type }) => typeFacts[type.name].family === "geometry");
  if (connection.flavor !== "mariadb" || !isSpatial) return new Map();
  const { rows } = await connection.query(
    `SELECT G_GEOMETRY_COLUMN, SRID FROM information_schema.GEOMETRY_COLUMNS WHERE G_TABLE_SCHEMA = ${textLiteral(schema)} AND G_TABLE_NAME = ${textLiteral(name)}`,
    signal,
  );
  return new Map(rows.map(([column, system]) => [textOf(column ?? ""), Number(system)]));
}

export async function listSchemas(connection: Connection, signal: AbortSignal): Promise<string[]> {
  const { rows } = await connection.query("SHOW DATABASES", signal);
  // Servers list unrelated folders (lost+found, .snapshot) as schemas with this prefix.
  return rows.map(([schema]) => textOf(schema ?? "")).filter((name) => !name.startsWith("#mysql50#"));
}

export interface SourceSchema {
  readonly charset: string;
  readonly collation: string;
  /** The SHOW CREATE DATABASE text. */
  readonly create: string;
}

/** Null when the schema is not there. */
export async function readSchema(connection: Connection, schema: string, signal: AbortSignal): Promise<SourceSchema | null> {
  const { rows } = await connection.query(
    `SELECT DEFAULT_CHARACTER_SET_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ${textLiteral(schema)}`,
    signal,
  );
  const [row] = rows;
  if (row === undefined) return null;
  try {
    const shown = await connection.query(`SHOW CREATE DATABASE ${quoteIdentifier(bytesOf(schema))}`, signal);
    return { charset: row[0] ?? "utf8mb4", collation: row[1] ?? "utf8mb4_general_ci", create: textOf(shown.rows[0]?.[1] ?? "") };
  } catch (error) {
    if (isMissingTable(error)) return null;
    throw error;
  }
}

/** Distinguishes a failed source read from the errors of the target transaction around it. */
export class SourceFailure extends Error {
  constructor(cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause });
    this.name = "SourceFailure";
  }
  get isLost(): boolean {
    return (
      this.cause instanceof MysqlConnectionError ||
      (this.cause instanceof MysqlServerError && [1053, 1317, 1927, 3169, 4031, 1205, 1213].includes(this.cause.errno))
    );
  }
}
