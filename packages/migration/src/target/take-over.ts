/**
 * A worker takes over a source by killing its predecessor's sessions, then raising the epoch under an exclusive lock on the fence row. A
 * worker that freezes here and wakes after the next take-over does not reclaim the source.
 */
import { Backoff, type World } from "@skein/base";
import { type Connection, MysqlConnectionError, MysqlServerError } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { type Control, ignoreServerRefusal, sessionsTooLong, takeOverWaitMaxMs } from "./control.ts";
import { textLiteral, textOf } from "./core/meta-tables.ts";

/** ER_CONNECTION_KILLED, which MariaDB sends before closing the connection. */
const connectionKilled = 1927;

export interface Claim {
  /** Quoted names of the two tables. */
  readonly fence: string;
  readonly connections: string;
  readonly sourceId: string;
  readonly worker: string;
  readonly role: string;
  /** This worker's current epoch; 0 if it has none. */
  readonly epoch: number;
  readonly ownSessions: () => ReadonlySet<number>;
  /** See `Control.endSessions`. */
  readonly lockQuery: (session: number) => string;
  readonly mayRetry: (error: unknown) => boolean;
}

/** Returns the new epoch. */
export async function takeOverSource(world: World, control: Control, claim: Claim, signal: AbortSignal): Promise<number> {
  const id = textLiteral(claim.sourceId);
  let epochBefore: number | null = null;
  let wasCut = false;
  const startedMs = world.clock.monotonicMs();
  const backoff = new Backoff({ minMs: 20, maxMs: 1000 }, () => world.random.float());
  for (;;) {
    try {
      epochBefore ??= await control.run(async (connection) => {
        const { rows } = await connection.query(`SELECT epoch FROM ${claim.fence} WHERE id = ${id}`, signal);
        return Number(rows[0]?.[0] ?? 0);
      }, signal);
      const seen = epochBefore;
      await endFormerSessions(control, claim, signal);
      const epoch = await control.run((connection) => raiseEpoch(world, connection, claim, wasCut ? seen : null, signal), signal);
      // Where no row lock is shared, a connection that was opened meanwhile may be inside a transaction: it ends before anyone continues.
      const isTiDB = await control.run(async (connection) => connection.isTiDB, signal);
      if (isTiDB) await endFormerSessions(control, claim, signal);
      await control.run(
        (connection) => connection.execute(`DELETE FROM ${claim.connections} WHERE id = ${id} AND epoch < ${epoch}`, signal),
        signal,
      );
      return epoch;
    } catch (error) {
      if (!claim.mayRetry(error)) throw error;
      wasCut ||= error instanceof MysqlConnectionError || (error instanceof MysqlServerError && error.errno === connectionKilled);
      const waitedMs = world.clock.monotonicMs() - startedMs;
      if (waitedMs > takeOverWaitMaxMs) throw sessionsTooLong(waitedMs, error);
      await world.clock.sleep(backoff.next(), signal);
    }
  }
}

/** @param epochBefore set when retrying an interrupted take-over; if another worker has a greater epoch, this one is too late */
async function raiseEpoch(
  world: World,
  connection: Connection,
  { fence, connections, sourceId, worker, role, epoch, lockQuery }: Claim,
  epochBefore: number | null,
  signal: AbortSignal,
): Promise<number> {
  const id = textLiteral(sourceId);
  const owner = `${worker} (${role})`;
  await connection.execute("SET SESSION innodb_lock_wait_timeout = 3", signal).catch(ignoreServerRefusal);
  // Registered like a writer: a worker that freezes here holds the fence row, and the next owner must be able to kill it.
  await connection.execute(`REPLACE INTO ${connections} (id, connection_id, epoch) VALUES (${id}, CONNECTION_ID(), ${epoch})`, signal);
  await connection.execute(connection.isTiDB ? "BEGIN PESSIMISTIC" : "BEGIN", signal);
  try {
    if (connection.isTiDB) await connection.query(lockQuery(connection.id), signal);
    await connection.execute(`INSERT IGNORE INTO ${fence} (id, epoch, worker) VALUES (${id}, 0, ${textLiteral(worker)})`, signal);
    const { rows } = await connection.query(`SELECT epoch, worker FROM ${fence} WHERE id = ${id} FOR UPDATE`, signal);
    const current = Number(rows[0]?.[0] ?? 0);
    const holder = textOf(rows[0]?.[1] ?? "");
    if (epochBefore !== null && current > epochBefore && holder !== owner) {
      throw dmErrors.fenced([sourceId, epochBefore, String(current), holder]);
    }
    const next = current + 1;
    await connection.execute(`UPDATE ${fence} SET epoch = ${next}, worker = ${textLiteral(owner)} WHERE id = ${id}`, signal);
    await world.faults.at("target:take-over");
    await connection.execute("COMMIT", signal);
    return next;
  } catch (error) {
    if (connection.isOpen) await connection.execute("ROLLBACK").catch(ignoreServerRefusal);
    throw error;
  }
}

/** Kills the connections of all earlier epochs and waits until they are gone. */
async function endFormerSessions(
  control: Control,
  { connections, sourceId, ownSessions, lockQuery }: Claim,
  signal: AbortSignal,
): Promise<void> {
  const { rows } = await control.run(
    (connection) => connection.query(`SELECT connection_id FROM ${connections} WHERE id = ${textLiteral(sourceId)}`, signal),
    signal,
  );
  const own = ownSessions();
  const ids = rows.map((row) => Number(row[0])).filter((id) => Number.isSafeInteger(id) && !own.has(id));
  await control.endSessions(ids, lockQuery, signal);
}
