/** A SQL server inside the test's process. */
import { createReadStream } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld, silentLogger, type TlsUpgrade, type World } from "@skein/base";
import { decodeUtf8, defaultCollationName, encodeUtf8, formatter, type Integer } from "@skein/expression";
import type { ResultColumn } from "../context/result.ts";
import type { Engine } from "../engine/engine.ts";
import { createMemoryEngine } from "../engine/memory/memory-engine.ts";
import { protocolErrors } from "../protocol/errors.ts";
import { listenForClients } from "../protocol/listener.ts";
import type { Peer } from "../session/activity.ts";
import type { Condition } from "../session/diagnostics.ts";
import type { Request } from "../session/request.ts";
import { Session } from "../session/session.ts";
import { openSqlService, type SqlService } from "../session/sql-service.ts";

export interface TestDatabaseOptions {
  readonly world?: World;
  /** By default a new memory engine. One that is given stays open. */
  readonly engine?: Engine;
  readonly leaseMs?: number;
}

export interface TestDatabase extends AsyncDisposable {
  readonly service: SqlService;
  /** A session of `user`@`%`, without a password check. By default root in the database `test`. */
  connect(options?: { readonly user?: string; readonly database?: string | null }): Promise<TestSession>;
  /** Opens a port on 127.0.0.1 for real clients, and a Unix socket if one is named. */
  listen(tls?: TlsUpgrade, socket?: string): Promise<number>;
}

/** Text may hold several statements; the result is that of the last. LOAD DATA LOCAL reads real files. Failures are SqlErrors. */
export interface TestSession extends AsyncDisposable {
  readonly id: number;
  query(sql: string): Promise<TextRow[]>;
  execute(sql: string): Promise<TestResult>;
}

export type TextRow = (string | null)[];

export interface TestResult {
  readonly columns: readonly ResultColumn[];
  readonly rows: TextRow[];
  readonly affectedRows: number;
  readonly insertId: Integer;
  readonly info: string;
  readonly warnings: readonly Condition[];
}

export async function openDatabase(options: TestDatabaseOptions = {}): Promise<TestDatabase> {
  const { world = nodeWorld(), leaseMs } = options;
  const cleanup = new AsyncDisposableStack();
  const engine = options.engine ?? cleanup.use(createMemoryEngine(world));
  const spillFolder = join(tmpdir(), `skein-sql-${process.pid}-${world.random.u32()}`);
  cleanup.defer(() => world.disk.remove(spillFolder, { recursive: true }));
  const service = cleanup.use(await openSqlService({ world, engine, leaseMs, spillFolder, slowLog: silentLogger, isRescueMode: false }));
  return {
    service,
    connect: async ({ user = "root", database = "test" } = {}) => cleanup.use(openSession(service, user, database)),
    listen: async (tls, socket) => {
      const listener = cleanup.use(await listenForClients(service, { host: "127.0.0.1", port: 0, tls: tls ?? null }));
      if (socket !== undefined) await listener.addSocket(socket);
      return listener.port;
    },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}

function openSession(service: SqlService, user: string, database: string | null): TestSession {
  let running: Promise<unknown> = Promise.resolve();
  const close = async () => {
    session.abandon(protocolErrors.connectionLost());
    await Promise.allSettled([running]);
    await session[Symbol.asyncDispose]();
  };
  const peer: Peer = {
    id: service.sessions.nextId(),
    address: "127.0.0.1",
    port: 0,
    cipher: null,
    readFile: (name) => createReadStream(decodeUtf8(name)),
    disconnect: () => void close(),
  };
  const session = new Session(service, peer, {
    account: { user, host: "%" },
    database,
    collation: defaultCollationName,
    countsFoundRows: false,
    isInteractive: false,
  });
  const execute = (sql: string) => {
    const result = runAll(session, sql);
    running = result;
    return result;
  };
  return { id: peer.id, execute, query: async (sql) => (await execute(sql)).rows, [Symbol.asyncDispose]: close };
}

async function runAll(session: Session, sql: string): Promise<TestResult> {
  try {
    let last: TestResult | undefined;
    for (const request of session.parse(encodeUtf8(sql), true)) last = await runOne(session, request);
    return last as TestResult;
  } catch (error) {
    throw session.report(error);
  }
}

async function runOne(session: Session, request: Request): Promise<TestResult> {
  let columns: readonly ResultColumn[] = [];
  const rows: TextRow[] = [];
  const {
    affectedRows,
    insertId = 0,
    info = "",
  } = await session.execute(request, {
    write: (given, batch) => {
      columns = given;
      const formats = columns.map(({ type }) => formatter(type));
      for (const row of batch)
        rows.push(formats.map((format, at) => format(row[at] ?? null, session.settings)).map((text) => text && decodeUtf8(text)));
    },
  });
  return { columns, rows, affectedRows: Math.max(affectedRows, 0), insertId, info, warnings: [...session.warnings] };
}
