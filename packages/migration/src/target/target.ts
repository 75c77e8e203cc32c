/**
 * Access to the downstream: queries, and transactions and DDL behind the fence, with their retries.
 * Connections are in "bytes" mode: statements and values are ByteStrings.
 */

import { Backoff, Semaphore, type World } from "@skein/base";
import {
  type Connection,
  type ExecuteResult,
  MysqlConnectionError,
  type MysqlEndpoint,
  MysqlServerError,
  openConnection,
  type ResultSet,
} from "@skein/mysql";
import { fixedSession } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { galeraNode } from "../galera.ts";
import { Control } from "./control.ts";
import { classifyTargetErrno, isIgnorableDdlErrno, statementHead } from "./core/classify.ts";
import type { CommitMark } from "./core/commit-marks.ts";
import { createFenceTables, metaTable } from "./core/meta-tables.ts";
import { seriesOf } from "./core/series.ts";
import { strictMode } from "./core/strictness.ts";
import { type DdlSession, executeDdl, forAllNodes, prepareDdlSession } from "./execute-ddl.ts";
import { Fence } from "./fence.ts";
import { checkMetaFormat, missingMetaSchema } from "./meta-schema.ts";
import { isSkeinServer } from "./skein-server.ts";
import { KillCounts, KillWatch, type OnAnswers } from "./swallowed-kills.ts";
import { codedTargetError, StatementFailure, UnknownOutcome } from "./target-errors.ts";

export interface TargetConfig {
  readonly endpoint: MysqlEndpoint;
  readonly task: string;
  readonly sourceId: string;
  readonly metaSchema: string;
  /** Worker connections. Two more are used for control and for fencing DDL. */
  readonly connectionsMax: number;
  /** Session variables of the user. Those that exactness depends on are overridden. */
  readonly session?: Readonly<Record<string, string>>;
  /** Those that new tables get in place of their MySQL counterparts. */
  readonly collations?: readonly string[] | undefined;
  /** Default: strict. */
  readonly sqlMode?: string;
  /** Attempts per transaction on lock timeouts, deadlocks and lost connections. Default 100. */
  readonly retryCountMax?: number;
  /** Longest wait between two tries. Default 3 s. */
  readonly retryWaitMaxMs?: number;
}

export interface TargetOptions {
  /** The connections' purpose, shown next to the epoch: `copy`, `sync`. */
  readonly role: string;
  readonly worker: string;
  readonly signal: AbortSignal;
}

export interface TransactionOptions {
  readonly signal?: AbortSignal;
  /** Whether the transaction had been committed, when its connection was lost during COMMIT. Without it and `repeat`: 10003. */
  readonly wasApplied?: (connection: Connection) => Promise<boolean>;
  /** Statements that may run again after an unknown outcome (the safe mode form). */
  readonly repeat?: () => readonly string[];
  /** Some of its tables have no transactions, so once it has begun, only `repeat` may be tried again. */
  readonly outlastsRollback?: boolean;
  /** For `transaction`: gets the answers to the statements before the commit, whose own may be lost. Not called for those of `repeat`. */
  readonly onResults?: (results: readonly ExecuteResult[]) => void;
  /** For `transaction`: runs after the statements, and rolls them back by throwing. */
  readonly beforeCommit?: () => Promise<void>;
}

/** `onAnswers` takes the results of its updates and deletes, unless the body checks them itself. */
export type TransactionBody<T> = (connection: Connection, onAnswers: OnAnswers) => Promise<T>;

export interface DdlOptions extends DdlSession {
  readonly signal?: AbortSignal;
  /**
   * Reports whether the statement took effect after its connection was lost and its session ended. If omitted, the statement is repeated
   * and its error shows whether the change already exists.
   */
  readonly hasRun?: (signal: AbortSignal) => Promise<boolean>;
  /** The error numbers meaning that the change already exists. Defaults to all errors of a repeated DDL. */
  readonly expects?: readonly number[];
}

export interface Target extends AsyncDisposable {
  readonly serverVersion: string;
  readonly flavor: "mysql" | "mariadb";
  readonly isTiDB: boolean;
  /** Skein's own SQL server, which answers as TiDB. */
  readonly isSkein?: boolean;
  /** Those of the configuration, or all of a server that answers as TiDB, since Skein's own has more than TiDB does. */
  readonly collations?: ReadonlySet<string> | undefined;
  readonly task: string;
  readonly sourceId: string;
  readonly metaSchema: string;
  /** 0 until `takeOver`. */
  readonly epoch: number;
  /** The number of retried statements and the last error, for `query-status --why`. `isUnreachable` until the server answers again. */
  readonly retries: { readonly count: number; readonly last: string; readonly isUnreachable: boolean };
  /** `` `meta`.`task_suffix` ``, quoted. */
  metaTable(suffix: string): string;
  /** Fences off all previous owners of this source. Returns the new epoch. */
  takeOver(signal?: AbortSignal): Promise<number>;
  /** Throws 36180 if the target has lost commits of this epoch. Transactions check that by themselves. Does not retry. */
  confirmCommits(signal: AbortSignal): Promise<void>;
  /**
   * The same for the server that a new connection reaches, since a name or a proxy may move while the old server keeps its connections.
   * It checks the commits up to the previous call, which gives the nodes of a cluster time to get them.
   */
  confirmAddress(signal: AbortSignal): Promise<void>;
  /** Reads, outside of transactions. */
  query(sql: string, signal?: AbortSignal): Promise<ResultSet>;
  /**
   * The same for a migrated table while transactions write, on another connection. Such a read may wait for a DDL that waits for a
   * transaction, so it must not hold up what that transaction asks before it commits.
   */
  queryTable(sql: string, signal: AbortSignal): Promise<ResultSet>;
  /** Several such reads in one session. `read` may run more than once. */
  readTables<T>(read: (connection: Connection) => Promise<T>, signal: AbortSignal): Promise<T>;
  /** All or nothing, under the fence: BEGIN, epoch, statements in one round trip, COMMIT in a second one. */
  transaction(statements: readonly string[], options?: TransactionOptions): Promise<ExecuteResult[]>;
  /** The same around work that needs the connection itself (LOAD DATA). `body` may run more than once. */
  transactionWith<T>(body: TransactionBody<T>, options?: TransactionOptions): Promise<T>;
  /** Returns false when the target answered that the change is there already. */
  ddl(sql: string, options?: DdlOptions): Promise<boolean>;
  /** Not fenced, since `CREATE TABLE IF NOT EXISTS` in the meta schema is harmless. */
  ensure(statements: readonly string[], signal?: AbortSignal): Promise<void>;
}

export async function openTarget(world: World, config: TargetConfig, options: TargetOptions): Promise<Target> {
  const control = await openControl(world, config, options.signal);
  const target = new FencedTarget(world, config, options, control);
  try {
    await target.ensure(await missingMetaSchema(target, config.metaSchema, options.signal), options.signal);
    await checkMetaFormat(target, config.metaSchema, config.task, options.signal);
    await target.ensure(createFenceTables(config.metaSchema, config.task), options.signal);
    if (target.isTiDB) target.collations = new Set((await target.query("SHOW COLLATION", options.signal)).rows.map(([name]) => name ?? ""));
    else if (config.collations !== undefined) target.collations = new Set(config.collations);
    target.isSkein = await isSkeinServer(target, options.signal);
    target.isGalera = target.flavor === "mariadb" && (await galeraNode(target, options.signal)) !== null;
  } catch (error) {
    await target[Symbol.asyncDispose]();
    throw error;
  }
  return target;
}

async function openControl(world: World, config: TargetConfig, signal: AbortSignal): Promise<Connection> {
  try {
    return await openConnection(world, config.endpoint, { mode: "bytes", signal });
  } catch (error) {
    signal.throwIfAborted();
    throw dmErrors.databaseDriver([], error);
  }
}

class FencedTarget implements Target {
  readonly serverVersion: string;
  readonly flavor: "mysql" | "mariadb";
  readonly isTiDB: boolean;
  readonly task: string;
  readonly sourceId: string;
  readonly metaSchema: string;
  isSkein = false;
  isGalera = false;
  collations: ReadonlySet<string> | undefined;
  readonly #world: World;
  readonly #config: TargetConfig;
  readonly #options: TargetOptions;
  readonly #control: Control;
  readonly #tableReader: Control;
  readonly #places: Semaphore;
  readonly #idle: Connection[] = [];
  readonly #open = new Set<Connection>();
  readonly #used = new WeakSet<Connection>();
  readonly #kills = new KillCounts();
  readonly #closed = new AbortController();
  readonly #fence: Fence;
  #retryCount = 0;
  #lastRetry = "";
  #isUnreachable = false;

  constructor(world: World, config: TargetConfig, options: TargetOptions, control: Connection) {
    this.#world = world;
    this.#config = config;
    this.#options = options;
    this.#control = new Control(world, config.endpoint, control);
    // Servers print the default of a TIMESTAMP in the session's zone, and a copy reads the source in UTC.
    this.#tableReader = new Control(world, config.endpoint, null, { time_zone: "+00:00" });
    this.serverVersion = control.serverVersion;
    this.flavor = control.flavor;
    this.isTiDB = control.isTiDB;
    this.task = config.task;
    this.sourceId = config.sourceId;
    this.metaSchema = config.metaSchema;
    this.#places = new Semaphore(config.connectionsMax);
    this.#fence = new Fence(world, this.#control, {
      endpoint: config.endpoint,
      sourceId: config.sourceId,
      worker: options.worker,
      role: options.role,
      isTiDB: control.isTiDB,
      metaTable: (suffix) => this.metaTable(suffix),
      ownSessions: () => new Set([...this.#open].map(({ id }) => id)),
      mayRetry: (error) => this.#mayRetry(error),
      onAnswer: () => {
        this.#isUnreachable = false;
      },
    });
  }

  get epoch(): number {
    return this.#fence.epoch;
  }
  get retries(): Target["retries"] {
    return { count: this.#retryCount, last: this.#lastRetry, isUnreachable: this.#isUnreachable };
  }

  metaTable(suffix: string): string {
    return metaTable(this.metaSchema, this.task, suffix);
  }

  async takeOver(signal: AbortSignal = this.#options.signal): Promise<number> {
    try {
      await this.#fence.takeOver(signal);
    } catch (error) {
      signal.throwIfAborted();
      throw codedTargetError(error, "take-over of the source");
    }
    // Connections from before this epoch are not registered under it, so they must not be used again.
    for (const connection of this.#idle.splice(0)) this.#drop(connection);
    return this.#fence.epoch;
  }

  async confirmCommits(signal: AbortSignal): Promise<void> {
    await this.#control.run((control) => this.#fence.checkMarks(control, signal), signal);
  }

  async confirmAddress(signal: AbortSignal): Promise<void> {
    const check = this.#fence.earlierCheck();
    if (check === null) return;
    await using fresh = await openControl(this.#world, this.#config, signal);
    await this.#fence.checkAddress(fresh, check, signal);
  }

  query(sql: string, signal: AbortSignal = this.#options.signal): Promise<ResultSet> {
    return this.#read(this.#control, (connection) => connection.query(sql, signal), sql, signal);
  }

  queryTable(sql: string, signal: AbortSignal): Promise<ResultSet> {
    return this.#read(this.#tableReader, (connection) => connection.query(sql, signal), sql, signal);
  }

  readTables<T>(read: (connection: Connection) => Promise<T>, signal: AbortSignal): Promise<T> {
    return this.#read(this.#tableReader, read, "a read of the task's tables", signal);
  }

  async #read<T>(reader: Control, read: (connection: Connection) => Promise<T>, subject: string, signal: AbortSignal): Promise<T> {
    const backoff = this.#newBackoff();
    for (let tries = 1; ; tries++) {
      try {
        const result = await reader.run(read, signal);
        this.#isUnreachable = false;
        return result;
      } catch (error) {
        if (error instanceof MysqlServerError && classifyTargetErrno(error.errno) === "fatal") {
          throw dmErrors.databaseQuery([statementHead(subject)], error);
        }
        await this.#waitForRetry(error, tries, backoff, signal, subject);
      }
    }
  }

  async ensure(statements: readonly string[], signal: AbortSignal = this.#options.signal): Promise<void> {
    for (const statement of statements) {
      const backoff = this.#newBackoff();
      for (let tries = 1; ; tries++) {
        try {
          await this.#control.run((control) => control.execute(statement, signal), signal);
          break;
        } catch (error) {
          await this.#waitForRetry(error, tries, backoff, signal, statement);
        }
      }
    }
  }

  async transaction(statements: readonly string[], options: TransactionOptions = {}): Promise<ExecuteResult[]> {
    let current = statements;
    const watch = this.#watchFor(options);
    const run = async (connection: Connection, mark: CommitMark, signal: AbortSignal): Promise<ExecuteResult[]> => {
      await watch?.beginTry(connection, signal);
      const all = [...current, mark.statement];
      const beginning = this.#fence.begin(connection, signal);
      // A table without transactions would keep what a replaced worker sends along with the check. Its earlier connections are closed.
      if (options.outlastsRollback === true || !this.#used.has(connection)) await beginning;
      this.#used.add(connection);
      const [begun, ...settled] = await Promise.allSettled([beginning, ...all.map((statement) => connection.execute(statement, signal))]);
      if (begun.status === "rejected") throw begun.reason;
      const results = settled.map((result, at) => {
        if (result.status === "rejected") throw new StatementFailure(all[at] as string, result.reason);
        return result.value;
      });
      if (current === statements) options.onResults?.(results);
      watch?.onAnswers(current, results);
      await watch?.confirm(connection, signal);
      if (options.beforeCommit !== undefined) await options.beforeCommit();
      await this.#commit(connection, signal);
      return results.slice(0, -1);
    };
    return await this.#retried(run, options, () => {
      const repeat = options.repeat?.();
      if (repeat !== undefined) current = repeat;
      return repeat !== undefined;
    });
  }

  async transactionWith<T>(body: TransactionBody<T>, options: TransactionOptions = {}): Promise<T> {
    const watch = this.#watchFor(options);
    const run = async (connection: Connection, mark: CommitMark, signal: AbortSignal): Promise<T> => {
      await watch?.beginTry(connection, signal);
      await this.#fence.begin(connection, signal);
      const result = await body(connection, (statements, results) => watch?.onAnswers(statements, results));
      await watch?.confirm(connection, signal);
      await connection.execute(mark.statement, signal);
      await this.#commit(connection, signal);
      return result;
    };
    return await this.#retried(run, options, () => options.repeat !== undefined);
  }

  async ddl(sql: string, options: DdlOptions = {}): Promise<boolean> {
    const isExpected = (errno: number) => options.expects?.includes(errno) ?? isIgnorableDdlErrno(errno);
    /** The session that was sent the statement. If a connection is lost before the mark is committed, the outcome is in doubt. */
    let unanswered: number | null = null;
    const run = async (holder: Connection, mark: CommitMark, signal: AbortSignal): Promise<boolean> => {
      await this.#fence.begin(holder, signal);
      if (unanswered !== null) await this.#fence.endSession(unanswered, signal);
      const isDone = (unanswered !== null && (await options.hasRun?.(signal))) || (await execute(holder, signal));
      // A target that has this mark has the statement too.
      await holder.execute(mark.statement, signal);
      await holder.execute("COMMIT", signal);
      return isDone;
    };
    const execute = async (holder: Connection, signal: AbortSignal): Promise<boolean> => {
      unanswered = null;
      await this.#world.faults.at("target:ddl-connect");
      const runner = await this.#connect("ddl", signal);
      try {
        await this.#fence.admitRunner(runner, holder, signal);
        await prepareDdlSession(runner, options, signal);
        try {
          await this.#world.faults.at("target:ddl");
          await executeDdl(runner, this.isGalera ? await forAllNodes(runner, sql, signal) : sql, signal);
          if (this.isTiDB) await runner.execute("COMMIT", signal);
          unanswered = runner.id;
          return true;
        } catch (error) {
          if (error instanceof MysqlServerError && isExpected(error.errno)) return false;
          if (!(error instanceof MysqlServerError) || classifyTargetErrno(error.errno) === "lost") unanswered = runner.id;
          throw new StatementFailure(sql, error);
        }
      } finally {
        this.#drop(runner); // its session settings are those of one statement
      }
    };
    return await this.#retried(run, options, () => true, sql);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort(new DOMException("the target is closed", "AbortError"));
    for (const connection of this.#open) connection.destroy();
    this.#open.clear();
    this.#idle.length = 0;
    this.#control.close();
    this.#tableReader.close();
  }

  async #retried<T>(
    run: (connection: Connection, mark: CommitMark, signal: AbortSignal) => Promise<T>,
    options: TransactionOptions,
    repeat: () => boolean,
    /** Named for a failure that is not one statement's. */
    subject = "a transaction of the task",
  ): Promise<T> {
    const signal = AbortSignal.any([options.signal ?? this.#options.signal, this.#closed.signal]);
    using _place = await this.#places.acquire(signal);
    using mark = this.#fence.nextMark();
    const backoff = this.#newBackoff();
    for (let tries = 1; ; tries++) {
      let connection: Connection | undefined;
      try {
        connection = await this.#take(signal);
        const result = await run(connection, mark, signal);
        mark.acknowledge();
        this.#idle.push(connection);
        return result;
      } catch (error) {
        // The server rolls back what a lost connection leaves, and session settings of the statements go with it.
        if (connection !== undefined) this.#drop(connection);
        if (error instanceof UnknownOutcome) {
          const { wasApplied } = options;
          if (wasApplied !== undefined) {
            if (await this.#isApplied(wasApplied, error, signal)) {
              mark.acknowledge();
              return undefined as T;
            }
          } else if (!repeat()) throw dmErrors.databaseInvalidConnection([], error.cause);
        }
        const statement = error instanceof StatementFailure ? error.statement : subject;
        const cause: unknown = error instanceof StatementFailure || error instanceof UnknownOutcome ? error.cause : error;
        if (options.outlastsRollback === true && connection !== undefined && !repeat()) {
          signal.throwIfAborted();
          throw codedTargetError(cause, statement);
        }
        await this.#waitForRetry(cause, tries, backoff, signal, statement);
      }
    }
  }

  /**
   * Retries until the server answers, since it may have crashed during COMMIT. The old session is ended first: its COMMIT may be slow, or
   * still on its way, and would take effect after the answer.
   */
  async #isApplied(wasApplied: (connection: Connection) => Promise<boolean>, lost: UnknownOutcome, signal: AbortSignal): Promise<boolean> {
    const backoff = this.#newBackoff();
    for (let tries = 1; ; tries++) {
      try {
        await this.#fence.endSession(lost.session, signal);
        return await this.#control.run(wasApplied, signal);
      } catch (error) {
        signal.throwIfAborted();
        if (!this.#mayRetry(error) || tries >= this.#retryCountMax) throw dmErrors.databaseInvalidConnection([], lost.cause);
        await this.#pause(error, backoff, signal);
      }
    }
  }

  /** Returns when the next try is due; throws the coded error when there is none. */
  async #waitForRetry(error: unknown, tries: number, backoff: Backoff, signal: AbortSignal, statement: string): Promise<void> {
    signal.throwIfAborted();
    if (!this.#mayRetry(error) || tries >= this.#retryCountMax) throw codedTargetError(error, statement);
    await this.#pause(error, backoff, signal);
  }

  async #pause(error: unknown, backoff: Backoff, signal: AbortSignal): Promise<void> {
    this.#retryCount++;
    this.#lastRetry = error instanceof Error ? error.message : String(error);
    const isUnreachable = error instanceof MysqlConnectionError;
    if (isUnreachable && !this.#isUnreachable)
      this.#world.log.warn("the target cannot be reached; retrying", { task: this.task, source: this.sourceId, error: this.#lastRetry });
    this.#isUnreachable = isUnreachable;
    await this.#world.clock.sleep(backoff.next(), signal);
  }

  get #retryCountMax(): number {
    return this.#config.retryCountMax ?? 100;
  }

  #mayRetry(error: unknown): boolean {
    if (error instanceof MysqlServerError) return classifyTargetErrno(error.errno) !== "fatal";
    return error instanceof MysqlConnectionError && !(this.#closed.signal.aborted || this.#options.signal.aborted);
  }

  #newBackoff(): Backoff {
    return new Backoff({ minMs: 10, maxMs: this.#config.retryWaitMaxMs ?? 3000 }, () => this.#world.random.float());
  }

  /** A mere doubt must not stop a transaction that cannot be tried again. Its misses are reported. */
  #watchFor({ outlastsRollback, repeat }: TransactionOptions): KillWatch | null {
    return outlastsRollback === true && repeat === undefined ? null : new KillWatch(this.#kills);
  }

  async #commit(connection: Connection, signal: AbortSignal): Promise<void> {
    await this.#world.faults.at("target:commit");
    // Lost before COMMIT was sent: the server rolls back, so the outcome is known.
    if (!connection.isOpen) throw new MysqlConnectionError("CLOSED", this.#config.endpoint, "the connection was lost before COMMIT");
    try {
      await connection.execute("COMMIT", signal);
    } catch (error) {
      // A session that is ended in the middle of it may have committed.
      if (error instanceof MysqlServerError && classifyTargetErrno(error.errno) !== "lost") throw new StatementFailure("COMMIT", error);
      signal.throwIfAborted();
      throw new UnknownOutcome(connection.id, error);
    }
    await this.#world.faults.at("target:committed");
  }

  #drop(connection: Connection): void {
    this.#open.delete(connection);
    connection.destroy();
  }

  async #take(signal: AbortSignal): Promise<Connection> {
    for (;;) {
      const connection = this.#idle.pop();
      if (connection === undefined) return await this.#connect("transactions", signal);
      if (connection.isOpen) return connection;
      this.#drop(connection);
    }
  }

  /** A connection that is in the fence's list before it writes for the first time. */
  async #connect(purpose: "transactions" | "ddl", signal: AbortSignal): Promise<Connection> {
    const connection = await openConnection(this.#world, this.#config.endpoint, {
      mode: "bytes",
      signal,
      session: {
        unique_checks: "1",
        ...(this.isTiDB ? { tidb_txn_mode: "pessimistic" } : {}),
        // The source's rows may predate its constraints.
        ...(this.flavor === "mariadb" ? { check_constraint_checks: "0" } : {}),
        ...this.#config.session,
        ...fixedSession,
        // The time limit ends a statement as a KILL does, which may pass for an empty result.
        ...(this.flavor === "mariadb" ? { max_statement_time: "0" } : {}),
        sql_mode: this.#config.sqlMode ?? strictMode,
        time_zone: "+00:00",
        // Tables and rows arrive in any order. Replication turns the checks on for the changes that must cascade.
        foreign_key_checks: "0",
        // Statements are pipelined. If a deadlock aborts the transaction, the remaining ones must not autocommit.
        autocommit: purpose === "ddl" ? "1" : "0",
      },
    });
    this.#open.add(connection);
    try {
      if (seriesOf(connection) !== seriesOf(this)) throw dmErrors.targetUpgraded([seriesOf(this), seriesOf(connection)]);
      await connection.execute("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED", signal);
      // It would turn a long list of rows into a join, which may search a poor index once for each.
      if (this.flavor === "mariadb") await connection.execute("SET SESSION in_predicate_conversion_threshold = 0", signal);
      if (purpose === "transactions") await this.#kills.refresh(connection, signal);
      await this.#fence.register(connection, signal);
      return connection;
    } catch (error) {
      this.#drop(connection);
      throw error;
    }
  }
}
