import { yieldToEventLoop } from "@skein/base";
import { decodeUtf8, type SqlError } from "@skein/expression";
import type { Ast, ByteString } from "@skein/mysql";
import type { OkResult } from "../context/result.ts";
import type { Settings } from "../context/settings.ts";
import type { Login, Peer } from "./activity.ts";
import { type Condition, Diagnostics } from "./diagnostics.ts";
import { dispatch } from "./dispatch.ts";
import { sessionErrors, toSqlError } from "./errors.ts";
import { fromClientCharset, parseRequests, prepareStatement } from "./parse-requests.ts";
import type { PreparedStatement, PreparedStatements } from "./prepared-statements.ts";
import type { Request, RowSink } from "./request.ts";
import { SessionState } from "./session-state.ts";
import type { SqlService } from "./sql-service.ts";
import { endTransaction } from "./transaction-control.ts";
import type { SessionVariables } from "./variables/session-variables.ts";

const loggedBytesMax = 4096;
/** Statements that never wait would otherwise keep other clients out. */
const statementsPerTurn = 256;

/** These may contain a password, so neither logs nor other sessions see their text. */
const hiddenTexts = new Map<Ast.Statement["kind"], string>([
  ["createUser", "CREATE USER ..."],
  ["alterUser", "ALTER USER ..."],
  ["prepare", "PREPARE ..."],
]);

/** One client's conversation with the database, one statement at a time. */
export class Session implements AsyncDisposable {
  readonly variables: SessionVariables;
  readonly prepared: PreparedStatements;
  readonly #state: SessionState;
  #abandonedFor: SqlError | null = null;
  #reported: SqlError | null = null;

  /** Throws if the account may not use the database of the login. */
  constructor(service: SqlService, peer: Peer, login: Login) {
    this.#state = new SessionState(service, peer, login);
    this.variables = this.#state.variables;
    this.prepared = this.#state.prepared;
    service.sessions.set(peer.id, this.#state);
    service.statistics.connections++;
  }

  get settings(): Settings {
    return this.variables.settings;
  }

  get database(): string | null {
    return this.#state.database;
  }

  get isInTransaction(): boolean {
    return this.#state.isInTransaction;
  }

  /** How long the client may take to send its next command. */
  get idleMsMax(): number {
    const inTransaction = this.isInTransaction ? this.variables.number("tidb_idle_transaction_timeout") : 0;
    return (inTransaction || this.variables.number("wait_timeout")) * 1000;
  }

  get warningCount(): number {
    return this.#state.diagnostics.count;
  }

  get warnings(): readonly Condition[] {
    return this.#state.diagnostics.conditions;
  }

  use(database: string): void {
    this.#state.use(database);
  }

  parse(text: ByteString, allowsMany: boolean): Iterable<Request> {
    return parseRequests(this.#state, fromClientCharset(this.#state, text), allowsMany);
  }

  prepare(text: ByteString): PreparedStatement {
    return prepareStatement(this.#state, fromClientCharset(this.#state, text));
  }

  /** Resolves once the rows are in the sink and, under autocommit, the changes are durable. */
  async execute(request: Request, sink: RowSink): Promise<OkResult> {
    const state = this.#state;
    const { statistics, world } = state.service;
    const { statement } = request.statement.parsed;
    if (++statistics.statements % statementsPerTurn === 0) await yieldToEventLoop(world.clock);
    this.#start(statement, request.text);
    try {
      const result = await dispatch(state, request, sink);
      state.rowCount = result.affectedRows;
      return result;
    } catch (error) {
      throw this.report(error);
    } finally {
      this.#finish(statement);
    }
  }

  /** Records a failure for SHOW ERRORS and the metrics, and returns it as the client should see it. */
  report(error: unknown): SqlError {
    const failure = toSqlError(error);
    if (failure === this.#reported) return failure;
    this.#reported = failure;
    const state = this.#state;
    const { statistics, world } = state.service;
    if (state.runningText === null) state.diagnostics = new Diagnostics(this.variables);
    state.diagnostics.add(failure, "Error");
    state.rowCount = -1;
    statistics.errorsByNumber.set(failure.errno, (statistics.errorsByNumber.get(failure.errno) ?? 0) + 1);
    if (failure.errno === sessionErrors.internal.errno)
      world.log.error("a statement failed unexpectedly", { ...this.#logFields(), error: error instanceof Error ? error.stack : error });
    return failure;
  }

  /** Stops the running statement and refuses further ones. */
  abandon(reason: SqlError): void {
    this.#abandonedFor = reason;
    this.#state.interrupt(reason);
  }

  /** No statement may be running. */
  async [Symbol.asyncDispose](): Promise<void> {
    const state = this.#state;
    this.prepared.clear();
    state.service.sessions.delete(state.peer.id);
    try {
      await endTransaction(state, "rollback");
    } finally {
      state.service.catalog.tableLocks.release(state.peer.id);
      await state.namedLocks.releaseAll();
    }
  }

  #start(statement: Ast.Statement, text: ByteString): void {
    if (this.#abandonedFor !== null) throw this.#abandonedFor;
    const state = this.#state;
    if (state.interruption.signal.aborted) state.interruption = new AbortController();
    state.runningText = hiddenTexts.get(statement.kind) ?? text;
    state.sinceMs = state.service.world.clock.monotonicMs();
    state.canRetry = true;
    state.previousDiagnostics = state.diagnostics;
    const showsDiagnostics = statement.kind === "show" && (statement.what === "warnings" || statement.what === "errors");
    if (!showsDiagnostics) state.diagnostics = new Diagnostics(this.variables);
  }

  #finish({ kind }: Ast.Statement): void {
    const state = this.#state;
    const { world, statistics, slowLog, onStatement } = state.service;
    const elapsedMs = world.clock.monotonicMs() - state.sinceMs;
    onStatement?.(kind, elapsedMs);
    if (elapsedMs >= this.variables.number("tidb_slow_log_threshold")) {
      statistics.slowStatements++;
      slowLog.warn("slow statement", { ms: Math.round(elapsedMs), ...this.#logFields() });
    }
    state.sinceMs += elapsedMs;
    state.runningText = null;
  }

  #logFields() {
    const { peer, functions, database, runningText } = this.#state;
    return { connection: peer.id, user: functions.user(), database, sql: decodeUtf8(runningText?.slice(0, loggedBytesMax) ?? "") };
  }
}
