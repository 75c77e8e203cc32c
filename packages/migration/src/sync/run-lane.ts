/** A lane and its checkpoint as one transaction of the target. */
import { type ByteString, type Connection, MysqlServerError, type ResultSet } from "@skein/mysql";
import type { Target, TransactionOptions } from "../target/target.ts";
import { StatementFailure } from "../target/target-errors.ts";
import type { Lane } from "./core/plan-batch.ts";
import { type RowSession, removeRows } from "./remove-rows.ts";

export async function runLane(target: Target, lane: Lane, checkpoint: readonly ByteString[], options: TransactionOptions): Promise<void> {
  if (lane.removals.length === 0) {
    await target.transaction([...lane.statements, ...checkpoint], options);
    return;
  }
  await target.transactionWith(async (connection) => {
    const session = new OverlappingSession(connection, options.signal, () => lane.parts.map(({ statements }) => statements));
    for (const part of lane.parts) {
      for (const list of part.removals) await removeRows(session, list);
      await session.execute(part === lane.parts.at(-1) ? [...part.statements, ...checkpoint] : part.statements);
    }
    await session.running;
  }, options);
}

/** Builds statements while the target works: `execute` returns once its own are sent, and `query` calls `buildAhead` as it waits. */
class OverlappingSession implements RowSession {
  readonly #connection: Connection;
  readonly #signal: AbortSignal | undefined;
  readonly #buildAhead: () => unknown;
  readonly hasDeleteReturning: boolean;
  running: Promise<unknown> = Promise.resolve();

  constructor(connection: Connection, signal: AbortSignal | undefined, buildAhead: () => unknown) {
    this.#buildAhead = buildAhead;
    this.hasDeleteReturning = connection.flavor === "mariadb";
    this.#connection = connection;
    this.#signal = signal;
  }

  async query(sql: ByteString): Promise<ResultSet> {
    await this.running;
    const answer = this.#connection.query(sql, this.#signal).catch(failIn([sql]));
    const [result] = await Promise.all([answer, Promise.resolve().then(this.#buildAhead)]);
    return result;
  }

  async execute(statements: readonly ByteString[]): Promise<void> {
    await this.running;
    this.running = this.#connection.executeAll(statements, this.#signal).catch(failIn(statements));
    this.running.catch(() => {}); // awaited by the next call
  }
}

/** Errors name the statement that failed. */
function failIn(statements: readonly ByteString[]): (error: unknown) => never {
  return (error) => {
    throw error instanceof MysqlServerError ? new StatementFailure(statements[error.statementIndex ?? 0] ?? "", error) : error;
  };
}
