/** The target's control connection: what happens outside of transactions, one after the other. Opened again when it was lost. */
import type { World } from "@skein/base";
import { type Connection, MysqlConnectionError, type MysqlEndpoint, MysqlServerError, openConnection } from "@skein/mysql";
import { dmErrors } from "../errors.ts";

export const takeOverWaitMaxMs = 60_000;
const sessionCheckMs = 20;
const lockNotFree = 3572;

export class Control {
  readonly #world: World;
  readonly #endpoint: MysqlEndpoint;
  readonly #session: Readonly<Record<string, string>>;
  readonly #closed = new AbortController();
  #connection: Connection | null;
  #queue: Promise<unknown> = Promise.resolve();

  /** Without a `connection`, it opens one when it is first used. */
  constructor(world: World, endpoint: MysqlEndpoint, connection: Connection | null, session: Readonly<Record<string, string>> = {}) {
    this.#session = session;
    this.#world = world;
    this.#endpoint = endpoint;
    this.#connection = connection;
  }

  run<T>(work: (control: Connection) => Promise<T>, signal: AbortSignal): Promise<T> {
    const run = async () => {
      this.#closed.signal.throwIfAborted();
      if (this.#connection?.isOpen !== true)
        this.#connection = await openConnection(this.#world, this.#endpoint, { mode: "bytes", session: this.#session, signal });
      return await work(this.#connection);
    };
    const result = this.#queue.then(run, run);
    this.#queue = result.catch(() => {}); // the caller gets the error
    return result;
  }

  /**
   * Kills these sessions and waits until they are gone, by which time their work is committed or rolled back. TiDB does not list those
   * of its other servers, but in a transaction each holds the row that its `lockQuery` locks.
   */
  async endSessions(ids: readonly number[], lockQuery: (id: number) => string, signal: AbortSignal): Promise<void> {
    if (ids.length === 0) return;
    const startedMs = this.#world.clock.monotonicMs();
    for (;;) {
      const kills = await this.run(async (control) => {
        const here = await ownSessions(control, ids, signal);
        if (!control.isTiDB) return here.map((id) => `KILL ${id}`);
        const elsewhere: number[] = [];
        for (const id of ids) if (!here.includes(id) && (await isLocked(control, lockQuery(id), signal))) elsewhere.push(id);
        // Where ids are not unique in the cluster, a KILL without TIDB does nothing, and so cannot hit a stranger.
        return [...here.map((id) => `KILL TIDB ${id}`), ...elsewhere.map((id) => `KILL ${id}`)];
      }, signal);
      if (kills.length === 0) return;
      // It may have ended by now.
      for (const kill of kills) await this.run((control) => control.execute(kill, signal), signal).catch(ignoreServerRefusal);
      const waitedMs = this.#world.clock.monotonicMs() - startedMs;
      if (waitedMs > takeOverWaitMaxMs) throw sessionsTooLong(waitedMs);
      await this.#world.clock.sleep(sessionCheckMs, signal);
    }
  }

  close(): void {
    this.#closed.abort(new DOMException("the target is closed", "AbortError"));
    this.#connection?.destroy();
  }
}

/** Connection ids are reused after a server restart, so only this account's other sessions count. */
async function ownSessions(control: Connection, ids: readonly number[], signal: AbortSignal): Promise<number[]> {
  const [self, account] = (await control.query("SELECT CONNECTION_ID(), SUBSTRING_INDEX(USER(), '@', 1)", signal)).rows[0] ?? [];
  // MySQL 9 refuses to read the table of that name while any session's statement has an emoji.
  const { rows } = await control.query("SHOW PROCESSLIST", signal);
  return ids.filter((wanted) => rows.some(([id, user]) => Number(id) === wanted && id !== self && user === account));
}

/** All in one round trip, so that a worker which freezes here keeps no lock. */
async function isLocked(control: Connection, lockQuery: string, signal: AbortSignal): Promise<boolean> {
  const probe = ["BEGIN PESSIMISTIC", `${lockQuery} NOWAIT`, "ROLLBACK"].map((sql) => control.query(sql, signal));
  const failure = (await Promise.allSettled(probe)).find((result) => result.status === "rejected");
  if (failure === undefined) return false;
  if (failure.reason instanceof MysqlServerError && failure.reason.errno === lockNotFree) return true;
  throw failure.reason;
}

export function sessionsTooLong(waitedMs: number, cause?: unknown): unknown {
  return dmErrors.databaseDriver(
    [],
    new Error(`the previous worker's transactions did not end within ${Math.round(waitedMs)} ms; look for sessions on the fence table`, {
      cause,
    }),
  );
}

export function ignoreServerRefusal(error: unknown): void {
  if (!(error instanceof MysqlServerError || error instanceof MysqlConnectionError)) throw error;
}

/** Otherwise a CREATE TABLE, and in MySQL any ALTER, gives the first TIMESTAMP an ON UPDATE. Old servers do not let a session choose. */
export async function useExplicitTimestamps(connection: Connection, signal: AbortSignal): Promise<void> {
  await connection.execute("SET SESSION explicit_defaults_for_timestamp = 1", signal).catch(ignoreServerRefusal);
}
