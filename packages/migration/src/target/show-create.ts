import type { Connection, ResultSet } from "@skein/mysql";
import { isDeadlock } from "./target-errors.ts";

/** The winner goes on, so the next try waits for it and succeeds. */
const triesMax = 5;

/**
 * MySQL's SHOW CREATE TABLE locks the table and then its database. DROP and ALTER DATABASE lock them the other way round, and the server
 * ends the read. Not for reads in a transaction, which the deadlock has rolled back.
 */
export async function pastDeadlocks<T>(read: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await read();
    } catch (error) {
      if (!isDeadlock(error) || tries === triesMax) throw error;
    }
  }
}

/** `table` is quoted, and encoded for the connection's mode. */
export function showCreateTable(server: Pick<Connection, "query">, table: string, signal: AbortSignal): Promise<ResultSet> {
  return pastDeadlocks(() => server.query(`SHOW CREATE TABLE ${table}`, signal));
}
