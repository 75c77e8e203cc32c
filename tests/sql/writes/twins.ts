/** Runs statements on tidb-server and on a real server, through the same independent driver, and expects the same outcome. */
import { Readable } from "node:stream";
import type { SqlEndpoint } from "@skein/servers";
import { openDatabase } from "@skein/sql/testing";
import { type Connection, createConnection, type QueryError, type ResultSetHeader } from "mysql2/promise";

export interface Outcome {
  readonly errno?: number | undefined;
  readonly rows?: unknown;
  readonly affectedRows?: number;
  readonly insertId?: number;
  readonly info?: string;
  readonly warnings?: readonly string[];
}

export interface Twins extends AsyncDisposable {
  run(sql: string): Promise<[ours: Outcome, theirs: Outcome]>;
}

export async function openTwins(oracle: SqlEndpoint): Promise<Twins> {
  const cleanup = new AsyncDisposableStack();
  const port = await cleanup.use(await openDatabase()).listen();
  const open = async (endpoint: SqlEndpoint) => cleanup.adopt(await connect(endpoint), (connection) => connection.end());
  const ours = await open({ host: "127.0.0.1", port, user: "root", password: "" });
  const theirs = await open(oracle);
  return {
    run: (sql) => Promise.all([outcomeOf(ours, sql), outcomeOf(theirs, sql)]),
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}

async function connect({ host, port, user, password }: SqlEndpoint): Promise<Connection> {
  const connection = await createConnection({
    host,
    port,
    user,
    allowPublicKeyRetrieval: true,
    password,
    flags: ["-FOUND_ROWS"],
    rowsAsArray: true,
    typeCast: (field) => field.buffer()?.toString("latin1") ?? null,
    // The name of a file is also its content, so a statement carries its own data.
    infileStreamFactory: (name) => Readable.from([Buffer.from(name)]),
  });
  const setup = ["DROP DATABASE IF EXISTS w", "CREATE DATABASE w COLLATE utf8mb4_general_ci", "USE w", "SET GLOBAL local_infile = 1"];
  for (const sql of [...setup, "SET time_zone = '+00:00', NAMES utf8mb4 COLLATE utf8mb4_general_ci"]) await connection.query(sql);
  return connection;
}

async function outcomeOf(connection: Connection, sql: string): Promise<Outcome> {
  try {
    const [result] = await connection.query(sql);
    if (Array.isArray(result)) return { rows: result };
    if (!/^(INSERT|REPLACE|UPDATE|DELETE|LOAD|WITH)/.test(sql)) return {};
    const { affectedRows, insertId, info, warningStatus } = result as ResultSetHeader;
    const warnings = warningStatus === 0 ? [] : await warningsOf(connection);
    // From a server without session tracking, mysql2 returns the summary with its length byte.
    return { affectedRows, insertId, info: /(Records|Rows).*(?= Warnings)/.exec(info)?.[0] ?? "", warnings };
  } catch (error) {
    const { errno, sqlState } = error as QueryError;
    if (sqlState === undefined) throw error;
    return { errno };
  }
}

const deprecationWarning = "1287";

/** The distinct codes. Their order depends on how rows are batched. */
async function warningsOf(connection: Connection): Promise<string[]> {
  const [rows] = await connection.query("SHOW WARNINGS");
  const codes = (rows as unknown as [level: string, code: string][]).map(([, code]) => code);
  return [...new Set(codes)].filter((code) => code !== deprecationWarning).sort();
}
