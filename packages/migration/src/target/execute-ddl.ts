/** The binlog does not record `innodb_strict_mode`, without which a source takes odd row formats and tables with very wide rows. */
import { type Connection, MysqlServerError } from "@skein/mysql";

/** Options that the engine does not take, in three wordings, and a row that may be too large. */
const strictErrors = [1005, 1031, 1478, 1118];

/** Strict at first, because MySQL lets only privileged accounts turn it off, and only a strict server rebuilds a table that needs room. */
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
