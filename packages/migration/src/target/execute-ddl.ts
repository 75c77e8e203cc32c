/** Runs a schema change on a connection of its own. */
import { type Connection, MysqlServerError, quoteText } from "@skein/mysql";
import { ignoreServerRefusal, useExplicitTimestamps } from "./control.ts";
import { nameLiteral } from "./core/meta-tables.ts";

export interface DdlSession {
  /** Default schema of the statement. */
  readonly schema?: string;
  /** Session settings for this statement: SQL assignments without SET, such as `TIMESTAMP = 1700000000`. */
  readonly assignments?: readonly string[];
  /** The source's own text, which may rely on implicit defaults of TIMESTAMP columns. */
  readonly isVerbatim?: boolean;
}

/**
 * A key that MySQL adds on its own would collide with the source's later ones, and the source's foreign keys may refer to keys that are
 * not unique. With `old_alter_table`, DROP PARTITION moves rows instead of deleting them. MySQL 8.0 lacks some of these settings.
 */
const offForDdl = ["sql_generate_invisible_primary_key", "restrict_fk_on_non_standard_key", "old_alter_table"];

export async function prepareDdlSession(
  runner: Connection,
  { schema = "", assignments = [], isVerbatim = false }: DdlSession,
  signal: AbortSignal,
): Promise<void> {
  // Members, defaults and comments are text, so the server needs their charset.
  await runner.execute("SET NAMES utf8mb4", signal);
  if (runner.flavor === "mysql")
    await Promise.all(offForDdl.map((name) => runner.execute(`SET SESSION ${name} = 0`, signal).catch(ignoreServerRefusal)));
  if (!isVerbatim) await useExplicitTimestamps(runner, signal);
  if (schema !== "") await runner.execute(`USE ${nameLiteral(schema)}`, signal);
  if (assignments.length > 0) await runner.execute(`SET SESSION ${assignments.join(", ")}`, signal);
}

/** Options that the engine does not take, in three wordings, and a row that may be too large. */
const strictErrors = [1005, 1031, 1478, 1118];

/**
 * The binlog does not record `innodb_strict_mode`, without which a source takes odd row formats and tables with very wide rows.
 * Strict at first, because MySQL lets only privileged accounts turn it off, and only a strict server rebuilds a table that needs room.
 */
export async function executeDdl(connection: Connection, sql: string, signal: AbortSignal): Promise<void> {
  try {
    await connection.execute(sql, signal);
  } catch (error) {
    const mayBeStrict = error instanceof MysqlServerError && strictErrors.includes(error.errno) && !connection.isTiDB;
    if (!mayBeStrict || !(await leaveStrictMode(connection, signal))) throw error;
    await connection.execute(sql, signal);
  }
}

async function leaveStrictMode(connection: Connection, signal: AbortSignal): Promise<boolean> {
  try {
    if ((await connection.query("SELECT @@innodb_strict_mode", signal)).rows[0]?.[0] === "0") return false;
    await connection.execute("SET SESSION innodb_strict_mode = 0", signal);
    return true;
  } catch (error) {
    if (error instanceof MysqlServerError) return false;
    throw error;
  }
}

/** The other nodes of a Galera cluster run the statement's text in their own time zone, and without the microseconds of its time. */
export async function forAllNodes(runner: Connection, sql: string, signal: AbortSignal): Promise<string> {
  const [zone, time] = (await runner.query("SELECT @@time_zone, @@timestamp", signal)).rows[0] ?? [];
  return `SET STATEMENT time_zone = ${quoteText(zone ?? "SYSTEM")}, timestamp = ${time} FOR ${sql}`;
}
