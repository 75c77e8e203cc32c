/** A lane and its checkpoint as one transaction of the target. */

import { type World, yieldInOrder } from "@skein/base";
import { type ByteString, type Connection, type ExecuteResult, MysqlServerError, type ResultSet } from "@skein/mysql";
import type { OnAnswers } from "../../target/swallowed-kills.ts";
import type { Target, TransactionBody, TransactionOptions } from "../../target/target.ts";
import { Overtaken, StatementFailure } from "../../target/target-errors.ts";
import { deleteEach } from "./core/counted-rows.ts";
import type { Lane } from "./core/plan-batch.ts";
import { FoundRows } from "./core/sought-rows.ts";
import type { TablePlan } from "./core/table-plan.ts";
import { type RowSession, removeRows } from "./remove-rows.ts";

export interface LaneOutcome {
  readonly misses: readonly TablePlan[][];
  /** Tables in which a DELETE has hit another writer's rows, and could not be undone. */
  readonly raced: readonly TablePlan[];
}

export async function runLane(
  { world, target }: { readonly world: World; readonly target: Target },
  lane: Lane,
  checkpoint: readonly ByteString[],
  given: TransactionOptions,
): Promise<LaneOutcome> {
  const options = { ...given, outlastsRollback: !lane.isTransactional };
  let outcome: LaneOutcome = { misses: [], raced: [] };
  if (lane.removals.length === 0) {
    const onResults: TransactionOptions["onResults"] = (results) => {
      const found = new FoundRows();
      found.addResults(lane.statements, results);
      outcome = { misses: lane.misses(found), raced: [] };
    };
    await target.transaction([...lane.statements, ...checkpoint], { ...options, onResults });
    return outcome;
  }
  for (let tries = 1; ; tries++) {
    const apply: TransactionBody<void> = async (connection, onAnswers) => {
      const session = new OverlappingSession(world.clock, connection, onAnswers, options.signal, lane);
      for (const part of lane.parts) {
        for (const list of part.removals) await (tries <= listTriesMax ? removeRows(session, list) : session.execute(deleteEach(list)));
        await session.execute(part === lane.parts.at(-1) ? [...part.statements, ...checkpoint] : part.statements);
      }
      await session.running;
      outcome = { misses: lane.misses(session.found), raced: session.raced };
    };
    try {
      await target.transactionWith(apply, options);
      return outcome;
    } catch (error) {
      if (!(error instanceof Overtaken)) throw error;
    }
  }
}

/** Then rows are deleted one by one, which is slow, but safe from other writers. */
const listTriesMax = 5;

/** Builds statements while the target works: `execute` returns once its own are sent, and the others build the lane's as they wait. */
class OverlappingSession implements RowSession {
  readonly #clock: World["clock"];
  readonly #connection: Connection;
  readonly #onAnswers: OnAnswers;
  readonly #signal: AbortSignal | undefined;
  readonly #lane: Lane;
  readonly hasDeleteReturning: boolean;
  readonly found = new FoundRows();
  readonly raced: TablePlan[] = [];
  running: Promise<unknown> = Promise.resolve();

  constructor(clock: World["clock"], connection: Connection, onAnswers: OnAnswers, signal: AbortSignal | undefined, lane: Lane) {
    this.#onAnswers = onAnswers;
    this.#clock = clock;
    this.#lane = lane;
    this.hasDeleteReturning = connection.flavor === "mariadb";
    this.#connection = connection;
    this.#signal = signal;
  }

  async query(sql: ByteString): Promise<ResultSet> {
    await this.running;
    return await this.#whileBuilding(this.#connection.query(sql, this.#signal).catch(failIn([sql])));
  }

  async delete(sql: ByteString): Promise<number> {
    await this.running;
    const results = await this.#whileBuilding(this.#connection.executeAll([sql], this.#signal).catch(failIn([sql])));
    this.#record([sql], results);
    return results[0]?.affectedRows ?? 0;
  }

  reportRace(plan: TablePlan): void {
    if (this.#lane.isTransactional) throw new Overtaken();
    this.raced.push(plan);
  }

  #record(statements: readonly ByteString[], results: readonly ExecuteResult[]): void {
    this.found.addResults(statements, results);
    this.#onAnswers(statements, results);
  }

  async #whileBuilding<T>(answer: Promise<T>): Promise<T> {
    // This turn has already planned the batch and built the statement that is running.
    const [result] = await Promise.all([answer, afterTimers(this.#clock).then(() => this.#lane.parts.map(({ statements }) => statements))]);
    return result;
  }

  async execute(statements: readonly ByteString[]): Promise<void> {
    await this.running;
    this.running = this.#connection
      .executeAll(statements, this.#signal)
      .then((results) => this.#record(statements, results), failIn(statements));
    this.running.catch(() => {}); // awaited by the next call
  }
}

/** Errors name the statement that failed. */
function failIn(statements: readonly ByteString[]): (error: unknown) => never {
  return (error) => {
    throw error instanceof MysqlServerError ? new StatementFailure(statements[error.statementIndex ?? 0] ?? "", error) : error;
  };
}

/** From a socket's callback, the first turn can begin before any timer has run. */
async function afterTimers(clock: Pick<World["clock"], "afterTurn">): Promise<void> {
  await yieldInOrder(clock);
  await yieldInOrder(clock);
}
