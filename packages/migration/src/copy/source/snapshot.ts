/**
 * Several connections that see one point of the source, whose position is known.
 *
 *   flush   FLUSH TABLES WITH READ LOCK, held while the snapshots begin (milliseconds, once running statements have ended)
 *   lock    LOCK TABLES … READ of the tables that are read, likewise
 *   auto    MariaDB: none where all connections begin at the same position, which the server reports, and every write moves it; else
 *           flush, else lock, and when both are refused, one connection on MariaDB
 *   none    no lock: the connections may differ, the position is the one before the first
 */
import type { World } from "@skein/base";
import { type Connection, MysqlServerError, type Position } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import type { Consistency } from "../core/extra-args.ts";
import { preparedByXa, whenCommitted } from "./prepared-transactions.ts";
import { endOfLog, lockWaitSeconds, lowWatermark, openSource, snapshotPlace, snapshotPosition, sourceTable } from "./source.ts";
import { unloggedWrites } from "./unlogged-writes.ts";

export interface Snapshot extends AsyncDisposable {
  readonly connections: readonly Connection[];
  readonly position: Position;
  /** Whether the rows are exactly as of `position`, rather than some later point. */
  readonly isExact: boolean;
}

const togetherTriesMax = 10;
const preparedTriesMax = 20;
const limitLockWaits = `SET SESSION lock_wait_timeout = ${lockWaitSeconds}`;
const beginSnapshot = "START TRANSACTION /*!40100 WITH CONSISTENT SNAPSHOT */";

interface SnapshotOptions {
  readonly consistency: Consistency;
  readonly connections: number;
  readonly tables: readonly { readonly schema: string; readonly table: string }[];
  /** Its readers will roll back to savepoints to give up their metadata locks. */
  readonly usesSavepoints?: boolean;
}

export async function openSnapshot(world: World, config: SubtaskConfig, options: SnapshotOptions, signal: AbortSignal): Promise<Snapshot> {
  for (let tries = 1; ; tries++) {
    const snapshot = await open(world, config, options, signal);
    const [first] = snapshot.connections;
    // A prepared XA transaction is already in the binlog but invisible to this snapshot, so wait until there is none.
    const prepared = await preparedByXa(first as Connection, signal);
    if (prepared.size === 0 || !snapshot.isExact) return snapshot;
    await snapshot[Symbol.asyncDispose]();
    if (tries === preparedTriesMax) {
      throw dmErrors.dumpRun(["the source constantly has prepared XA transactions (see XA RECOVER); pause them briefly"]);
    }
    await using connection = await openSource(world, config.from, signal);
    await whenCommitted(world, prepared, () => preparedByXa(connection, signal), signal);
  }
}

/** For engines without snapshots: a single connection blocks writes to the tables until it is closed. */
export async function openLocked(
  world: World,
  config: SubtaskConfig,
  tables: SnapshotOptions["tables"],
  signal: AbortSignal,
): Promise<Snapshot> {
  const connection = await openSource(world, config.from, signal);
  try {
    await lock(connection, { consistency: "lock", tables }, signal);
    const position = await endOfLog(connection, signal);
    return { connections: [connection], position, isExact: true, [Symbol.asyncDispose]: async () => connection.destroy() };
  } catch (error) {
    connection.destroy();
    signal.throwIfAborted();
    throw error;
  }
}

async function open(world: World, config: SubtaskConfig, options: SnapshotOptions, signal: AbortSignal): Promise<Snapshot> {
  const connections: Connection[] = [];
  const close = () => {
    for (const connection of connections) connection.destroy();
  };
  const snapshot = (position: Position, isExact: boolean): Snapshot => ({
    connections,
    position,
    isExact,
    [Symbol.asyncDispose]: async () => close(),
  });
  try {
    for (let index = 0; index < options.connections; index++) connections.push(await openSource(world, config.from, signal));
    if (options.usesSavepoints === true) for (const connection of connections) await letSavepointsUnlock(connection, signal);
    // An ALTER waits for the connection that has read its table, and the others wait behind it. The server sees no deadlock in that.
    if (connections.length > 1) for (const connection of connections) await connection.execute(limitLockWaits, signal);
    const first = connections[0] as Connection;
    const begin = async () => {
      for (const connection of connections) await connection.execute(beginSnapshot, signal);
    };
    if (options.consistency === "none") {
      const position = await lowWatermark(world, first, signal);
      await begin();
      return snapshot(position, false);
    }
    const mayDoWithoutLock = options.consistency === "auto" && first.flavor === "mariadb";
    if (mayDoWithoutLock && (connections.length === 1 || (await unloggedWrites(first, options.tables, signal)) !== "now")) {
      const position = await beginTogether(connections, signal);
      if (position !== null) return snapshot(position, true);
    }
    const locker = await openSource(world, config.from, signal);
    try {
      try {
        await lock(locker, options, signal);
      } catch (error) {
        signal.throwIfAborted();
        for (const connection of connections.splice(1)) connection.destroy();
        const position = mayDoWithoutLock ? await beginTogether(connections, signal) : null;
        if (position === null) throw error;
        return snapshot(position, true);
      }
      await begin();
      const position = await endOfLog(locker, signal);
      await locker.execute("UNLOCK TABLES", signal);
      return snapshot(position, true);
    } finally {
      locker.destroy();
    }
  } catch (error) {
    close();
    signal.throwIfAborted();
    if (error instanceof MysqlServerError) throw dmErrors.dumpRun([error.message], error);
    throw error;
  }
}

/** MariaDB keeps the metadata locks of a session that may write to the binlog. An account that cannot turn that off reads all the same. */
async function letSavepointsUnlock(connection: Connection, signal: AbortSignal): Promise<void> {
  if (connection.flavor !== "mariadb") return;
  await connection.execute("SET SESSION sql_log_bin = 0", signal).catch((error: unknown) => {
    if (!(error instanceof MysqlServerError)) throw error;
  });
}

/** MariaDB: starts all snapshots at the same position, retrying on a busy source. Null if that fails. */
async function beginTogether(connections: readonly Connection[], signal: AbortSignal): Promise<Position | null> {
  for (let tries = 1; tries <= togetherTriesMax; tries++) {
    await Promise.all(connections.map((connection) => connection.execute(beginSnapshot, signal)));
    const places = await Array.fromAsync(connections, (connection) => snapshotPlace(connection, signal)); // in turn: readings disturb each other
    const [first] = places;
    if (places.every((place) => place?.file === first?.file && place?.offset === first?.offset)) {
      const connection = connections[0] as Connection;
      return (await snapshotPosition(connection, signal)) ?? (await endOfLog(connection, signal));
    }
  }
  return null;
}

async function lock(
  locker: Connection,
  {
    consistency,
    tables,
  }: { readonly consistency: Consistency; readonly tables: readonly { readonly schema: string; readonly table: string }[] },
  signal: AbortSignal,
): Promise<void> {
  const lockTables = async () => {
    if (tables.length === 0) return;
    await locker.execute(`LOCK TABLES ${tables.map(({ schema, table }) => `${sourceTable(schema, table)} READ`).join(", ")}`, signal);
  };
  await locker.execute(limitLockWaits, signal);
  try {
    if (consistency === "lock") return await lockTables();
    const flush = () => locker.execute("FLUSH TABLES WITH READ LOCK", signal);
    // Locking a single table does not block the others.
    const [first, second] = tables.length === 1 ? [lockTables, flush] : [flush, lockTables];
    try {
      await (consistency === "flush" ? flush : first)();
    } catch (error) {
      if (consistency === "flush" || !(error instanceof MysqlServerError)) throw error;
      await second();
    }
  } catch (error) {
    if (error instanceof MysqlServerError) throw dmErrors.dumpGlobalLock([], error);
    throw error;
  }
}
