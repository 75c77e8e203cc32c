/** The connections of a comparison. */
import { Semaphore, type World } from "@skein/base";
import { type Connection, createPool, type MysqlEndpoint, type Pool } from "@skein/mysql";
import type { DbConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { lenientMode } from "../target/core/strictness.ts";

export interface Server {
  readonly index: number;
  readonly endpoint: MysqlEndpoint;
  /** In "bytes" mode. */
  readonly pool: Pool;
}

export interface Servers extends AsyncDisposable {
  readonly clock: World["clock"];
  readonly sources: readonly Server[];
  readonly target: Server;
  at(index: number): Server;
}

/** What reading rows needs of them. */
export interface Readers {
  readonly clock: World["clock"];
  at(index: number): { readonly pool: Pick<Pool, "acquire" | "query"> };
}

export function createServers(world: World, sources: readonly DbConfig[], target: DbConfig, connectionsMax: number): Servers {
  const session = { time_zone: "+00:00", sql_mode: lenientMode };
  // A server's default may show rows that are never committed, or lock the rows that are read.
  const setupSql = "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED";
  const all = [...sources, target].map(endpointOf).map((endpoint, index) => ({
    index,
    endpoint,
    pool: createPool(world, endpoint, { mode: "bytes", connectionsMax, session, setupSql }),
  }));
  return {
    clock: world.clock,
    sources: all.slice(0, -1),
    target: all.at(-1) as Server,
    at: (index) => all[index] as Server,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(all.map(({ pool }) => pool.closeAll()));
    },
  };
}

/** Reads the only source through this connection, such as that of a snapshot. It is in "bytes" mode and in UTC, and stays open. */
export function withSourceConnection(servers: Readers, connection: Connection): Readers {
  const turn = new Semaphore(1);
  const acquire = async (signal?: AbortSignal) => {
    const held = await turn.acquire(signal);
    return { connection, [Symbol.dispose]: () => held[Symbol.dispose]() };
  };
  const query = async (sql: string, signal?: AbortSignal) => {
    using _turn = await turn.acquire(signal);
    return await connection.query(sql, signal);
  };
  return { clock: servers.clock, at: (index) => (index === 0 ? { pool: { acquire, query } } : servers.at(index)) };
}
