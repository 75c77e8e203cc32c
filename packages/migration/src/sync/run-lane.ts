/** A lane and its checkpoint as one transaction of the target. */

import { type ByteString, type Connection, MysqlServerError, type ResultSet } from "@skein/mysql";
import type { Target, TransactionOptions } from "../target/target.ts";
import { StatementFailure } from "../target/target-errors.ts";
import type { Lane } from "./core/plan-batch.ts";
import { FoundRows } from "./core/sought-rows.ts";
import type { TablePlan } from "./core/table-plan.ts";
import { type RowSession, removeRows } from "./remove-rows.ts";

/** Returns the lane's misses. */
export async function runLane(
  target: Target,
  lane: Lane,
  checkpoint: readonly ByteString[],
  given: TransactionOptions,
): Promise<TablePlan[][]> {
  const options = { ...given, outlastsRollback: !lane.isTransactional };
  let misses: TablePlan[][] = [];
  if (lane.removals.length === 0) {
    const onResults: TransactionOptions["onResults"] = (results) => {
      const found = new FoundRows();
      found.addResults(lane.statements, results);
      misses = lane.misses(found);
    };
    await target.transaction([...lane.statements, ...checkpoint], { ...options, onResults });
    return misses;
  }
  await target.transactionWith(async (connection) => {
    const session = new OverlappingSession(connection, options.signal, () => lane.parts.map(({ statements }) => statements));
    for (const part of lane.parts) {
      for (const list of part.removals) await removeRows(session, list);
      await session.execute(part === lane.parts.at(-1) ? [...part.statements, ...checkpoint] : part.statements);
    }
    await session.running;
    misses = lane.misses(session.found);
  }, options);
  return misses;
}

/** Builds statements while the target works: `execute` returns once its own are sent, and `query` calls `buildAhead` as it waits. */
class OverlappingSession implements RowSession {
  readonly #connection: Connection;
  readonly #signal: AbortSignal | undefined;
  readonly #buildAhead: () => unknown;
  readonly hasDeleteReturning: boolean;
  readonly found = new FoundRows();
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
    this.running = this.#connection
      .executeAll(statements, this.#signal)
      .then((results) => this.found.addResults(statements, results), failIn(statements));
    this.running.catch(() => {}); // awaited by the next call
  }
}

/** Errors name the statement that failed. */
function failIn(statements: readonly ByteString[]): (error: unknown) => never {
  return (error) => {
    throw error instanceof MysqlServerError ? new StatementFailure(statements[error.statementIndex ?? 0] ?? "", error) : error;
  };
}
