/** An independent SQL client, so that results are not checked with the code under test. */
import { isUtf8 } from "node:buffer";
import { type Connection, createConnection, type RowDataPacket } from "mysql2/promise";

export interface SqlEndpoint {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
}

export type SqlRow = Record<string, string | null>;

export interface SqlSession extends AsyncDisposable {
  /** Rows by column name, as the server prints them. Invalid UTF-8 is decoded as latin1, so that different bytes stay different. */
  query(sql: string): Promise<SqlRow[]>;
  /** Ends the connection at once; running statements reject. */
  destroy(): void;
}

/** One connection; statements may hold several, separated by `;`. */
export async function openSql(endpoint: SqlEndpoint, options: { readonly database?: string } = {}): Promise<SqlSession> {
  const connection: Connection = await createConnection({
    host: endpoint.host,
    port: endpoint.port,
    user: endpoint.user,
    password: endpoint.password,
    ...(options.database === undefined ? {} : { database: options.database }),
    charset: "utf8mb4",
    multipleStatements: true,
    allowPublicKeyRetrieval: true,
    connectTimeout: 10_000,
    maxPreparedStatements: 1, // none are prepared, and the default cache is slow to allocate
    // Otherwise a statement waits for hours if the server gave up the connection during a partition.
    keepAliveInitialDelay: 10_000,
    typeCast: (field) => {
      const bytes = field.buffer();
      return bytes === null ? null : bytes.toString(isUtf8(bytes) ? "utf8" : "latin1");
    },
  });
  connection.on("error", () => {}); // reported by the running statement
  // mysql2 never settles a statement whose connection was destroyed before the answer came.
  const running = new Set<(error: Error) => void>();
  return {
    query: async (sql) => {
      const { promise: destroyed, reject } = Promise.withResolvers<never>();
      running.add(reject);
      const [result] = await Promise.race([destroyed, connection.query<RowDataPacket[]>(sql)]).finally(() => running.delete(reject));
      return Array.isArray(result) ? result.filter((row) => row !== null && typeof row === "object" && !Array.isArray(row)) : [];
    },
    destroy: () => {
      connection.destroy();
      for (const reject of running) reject(new Error("the connection was destroyed"));
    },
    [Symbol.asyncDispose]: async () => {
      connection.destroy();
    },
  };
}

/** Runs statements on a connection of their own. */
export async function sql(endpoint: SqlEndpoint, text: string, options: { readonly database?: string } = {}): Promise<SqlRow[]> {
  await using session = await openSql(endpoint, options);
  return await session.query(text);
}
