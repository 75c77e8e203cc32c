/**
 * Transactions that are in the log and not visible yet. Servers prepare a transaction in the engine, write the log, may wait for a
 * replica's acknowledgement, and commit in the engine last. One that an XA PREPARE has put into the log waits for its XA COMMIT.
 */
import { Backoff, type World } from "@skein/base";
import { type Connection, MysqlServerError } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";

const waitMaxMs = 10 * 60_000;

export type Prepared = ReadonlySet<string>;

/**
 * Transactions that are about to commit, as the engine of MySQL reports them. Null when the account may not see them, or when there are
 * too many for the report. MariaDB reports positions that are exact for these.
 */
export async function preparedToCommit(connection: Connection, signal: AbortSignal): Promise<Prepared | null> {
  if (connection.flavor === "mariadb") return await preparedByXa(connection, signal);
  try {
    const { rows } = await connection.query("SHOW ENGINE INNODB STATUS", signal);
    const report = rows[0]?.[2] ?? "";
    if (report.includes("... truncated...")) return null;
    return new Set(Array.from(report.matchAll(/^---TRANSACTION (\d+), ACTIVE \(PREPARED\)/gm), ([, id = ""]) => id));
  } catch (error) {
    if (error instanceof MysqlServerError) return null;
    throw error;
  }
}

/** Only those that an application has prepared and will commit in a statement of its own. None when the account may not see them. */
export async function preparedByXa(connection: Connection, signal: AbortSignal): Promise<Prepared> {
  try {
    const { rows } = await connection.query("XA RECOVER", signal);
    return new Set(rows.map((row) => row.join(" ")));
  } catch (error) {
    if (error instanceof MysqlServerError) return new Set();
    throw error;
  }
}

/** Returns when these have committed, or are rolled back. @param list returns those still pending */
export async function whenCommitted(
  world: World,
  prepared: Prepared,
  list: () => Promise<Prepared | null>,
  signal: AbortSignal,
): Promise<void> {
  const startedMs = world.clock.monotonicMs();
  const backoff = new Backoff({ minMs: 2, maxMs: 500 }, () => world.random.float());
  for (let left = prepared; left.size > 0;) {
    if (world.clock.monotonicMs() - startedMs > waitMaxMs) {
      throw dmErrors.dumpRun([
        `transactions of the source have been prepared for ${waitMaxMs / 60_000} minutes and did not commit; look for them with XA RECOVER, and for replicas that do not acknowledge`,
      ]);
    }
    await world.clock.sleep(backoff.next(), signal);
    const now = await list();
    if (now === null) continue;
    left = new Set([...left].filter((id) => now.has(id)));
  }
}
