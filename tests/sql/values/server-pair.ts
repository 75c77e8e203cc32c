/** Runs the same statements on Skein and on a real MySQL server. */
import { openSql, type SqlEndpoint } from "@skein/servers";
import { openDatabase } from "@skein/sql/testing";

export interface Difference {
  readonly sql: string;
  readonly skein: string;
  readonly mysql: string;
}

export interface ServerPair extends AsyncDisposable {
  /** Must succeed on both. */
  run(sql: string): Promise<void>;
  /** Compares the rows, or the error number. */
  differences(statements: Iterable<string>): Promise<Difference[]>;
}

function errorText(error: unknown): string {
  if (error instanceof Error && "errno" in error) return `error ${String(error.errno)}`;
  throw error;
}

/** Both are reached over the network with the same client. */
export async function openServerPair(mysql: SqlEndpoint): Promise<ServerPair> {
  const cleanup = new AsyncDisposableStack();
  const database = cleanup.use(await openDatabase());
  const ours = cleanup.use(await openSql({ host: "127.0.0.1", port: await database.listen(), user: "root", password: "" }));
  const sessions = [ours, cleanup.use(await openSql(mysql))];
  const run = async (sql: string) => {
    await Promise.all(sessions.map((session) => session.query(sql)));
  };
  await run("SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci; SET time_zone = '+02:00'");
  await run("DROP DATABASE IF EXISTS pair; CREATE DATABASE pair COLLATE utf8mb4_0900_ai_ci; USE pair");
  return {
    run,
    async differences(statements) {
      const found: Difference[] = [];
      for (const sql of statements) {
        const outcomes = sessions.map((session) =>
          session.query(sql).then((rows) => JSON.stringify(rows.flatMap(Object.values)), errorText),
        );
        const [skein = "", theirs = ""] = await Promise.all(outcomes);
        if (skein !== theirs) found.push({ sql, skein, mysql: theirs });
      }
      return found;
    },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}
