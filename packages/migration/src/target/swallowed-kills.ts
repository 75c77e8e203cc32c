/**
 * MariaDB answers "0 rows" instead of an error when a KILL QUERY reaches an UPDATE or DELETE while it is being planned, which for a long
 * list of keys is most of its time. Such an answer may also be right, in safe mode or after a cascade, so it is doubted only if the server
 * has counted a KILL in the meantime.
 */
import { type Connection, type ExecuteResult, MysqlServerError } from "@skein/mysql";

const interrupted = 1317;

/** The server's count of KILL statements, as each connection last saw it. */
export class KillCounts {
  readonly #counts = new WeakMap<Connection, string | null>();

  async refresh(connection: Connection, signal: AbortSignal): Promise<void> {
    if (connection.flavor !== "mariadb") return;
    this.#counts.set(connection, (await connection.query("SHOW GLOBAL STATUS LIKE 'Com_kill'", signal)).rows[0]?.[1] ?? null);
  }

  async hasGrown(connection: Connection, signal: AbortSignal): Promise<boolean> {
    const before = this.#counts.get(connection);
    await this.refresh(connection, signal);
    return before !== this.#counts.get(connection);
  }
}

export type OnAnswers = KillWatch["onAnswers"];

/** Watches one transaction over all its tries. */
export class KillWatch {
  readonly #counts: KillCounts;
  #hasEmptyAnswer = false;
  #hasDoubted = false;

  constructor(counts: KillCounts) {
    this.#counts = counts;
  }

  async beginTry(connection: Connection, signal: AbortSignal): Promise<void> {
    this.#hasEmptyAnswer = false;
    // Where KILLs are frequent, an old count would fail every try.
    if (this.#hasDoubted) await this.#counts.refresh(connection, signal);
  }

  onAnswers(statements: readonly string[], results: readonly ExecuteResult[]): void {
    this.#hasEmptyAnswer ||= statements.some((statement, at) => results[at]?.affectedRows === 0 && /^(?:DELETE|UPDATE) /.test(statement));
  }

  /** Throws the error that the server may have swallowed. */
  async confirm(connection: Connection, signal: AbortSignal): Promise<void> {
    if (!this.#hasEmptyAnswer || !(await this.#counts.hasGrown(connection, signal))) return;
    this.#hasDoubted = true;
    throw new MysqlServerError(interrupted, "70100", "a statement found no row, and a KILL in the target may have interrupted it");
  }
}
