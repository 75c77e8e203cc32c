/** Hands each kind of statement to the code that runs it. */
import { assertNever } from "@skein/base";
import { encodeUtf8, notSupported } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { runAccountStatement } from "../accounts/run-account-statement.ts";
import { runAdmin } from "../admin/run-admin.ts";
import { type OkResult, ok } from "../context/result.ts";
import type { EngineRows } from "../engine/engine.ts";
import { sessionErrors } from "./errors.ts";
import { evaluate, selectInto, textOf } from "./evaluate.ts";
import { lockTables } from "./lock-tables.ts";
import { prepareStatement } from "./parse-requests.ts";
import { isPlanned, type PlannedStatement } from "./plan-statement.ts";
import { readVariable } from "./read-variable.ts";
import type { Request, RowSink } from "./request.ts";
import { runInTransaction } from "./run-in-transaction.ts";
import { sendResult } from "./send-result.ts";
import type { SessionState } from "./session-state.ts";
import { setTransaction, setVariables } from "./set-variables.ts";
import { contextOf } from "./statement-context.ts";
import { begin, commitBeforeChange, endTransaction, finish, joinTransaction, unlockTables } from "./transaction-control.ts";

type StatementOf<Kind> = Extract<Ast.Statement, { kind: Kind }>;
type SchemaChange = Ast.Ddl | Ast.CreateView | Ast.DropViews;
/** The statements that only succeed or fail. */
type Command = Exclude<Ast.Statement, PlannedStatement | SchemaChange | StatementOf<"admin" | "maintainTables" | "selectInto" | "execute">>;

const discard: RowSink = { write: () => {} };

export function dispatch(state: SessionState, request: Request, sink: RowSink): Promise<OkResult> {
  const { statement, ignored, executionMsMax = state.variables.settings.executionMsMax } = request.statement.parsed;
  for (const clause of ignored) state.warn(sessionErrors.noEffect(clause));
  if (request.engineStatement !== undefined) return runEngineStatement(state, request.engineStatement, sink);
  if (statement.kind === "do") return runInTransaction(state, request, discard).then(() => ok);
  if (statement.kind === "query" && executionMsMax > 0) return runWithTimeLimit(state, request, sink, executionMsMax);
  if (isPlanned(statement)) return runInTransaction(state, request, sink);
  if (statement.kind === "selectInto") return selectInto(state, request, statement.query, statement.variables);
  if (statement.kind === "execute") return dispatch(state, boundRequest(state, statement), sink);
  if (statement.kind === "ddl" || statement.kind === "createView" || statement.kind === "dropViews")
    return changeSchema(state, request, statement, sink);
  if (statement.kind === "admin" || statement.kind === "maintainTables") return administer(state, request, statement, sink);
  return runCommand(state, request, statement).then(() => ok);
}

async function runCommand(state: SessionState, request: Request, statement: Command): Promise<void> {
  switch (statement.kind) {
    case "begin":
      return begin(state, statement);
    case "commit":
    case "rollback":
      return finish(state, statement.kind, statement.chain);
    case "savepoint":
      return joinTransaction(state)?.savepoint(statement.name);
    case "rollbackToSavepoint":
    case "releaseSavepoint":
      if (state.transaction === null) throw sessionErrors.unknownSavepoint(statement.name);
      state.transaction[statement.kind](statement.name);
      return;
    case "setTransaction":
      return setTransaction(state, statement);
    case "set":
      return setVariables(state, request, statement.items);
    case "use":
      return state.use(statement.schema);
    case "prepare":
      return prepareNamed(state, request, statement);
    case "deallocate":
      state.prepared.get(statement.name.toLowerCase(), "DEALLOCATE PREPARE");
      return state.prepared.remove(statement.name.toLowerCase());
    case "lockTables":
      return lockTables(state, statement, contextOf(state, request));
    case "unlockTables":
      return unlockTables(state);
    case "flush":
      return flush(state, statement);
    case "kill":
      return kill(state, request, statement);
    case "createUser":
    case "alterUser":
    case "dropUser":
    case "renameUser":
    case "grant":
    case "revoke":
    case "revokeAll":
      await commitBeforeChange(state);
      return runAccountStatement(
        statement,
        contextOf(state, request),
        state.service.accounts,
        state.variables.get("default_authentication_plugin"),
      );
    default:
      return assertNever(statement);
  }
}

function runWithTimeLimit(state: SessionState, request: Request, sink: RowSink, limitMs: number): Promise<OkResult> {
  const timer = state.service.world.clock.timer(limitMs, () => state.interrupt(sessionErrors.timeLimit()));
  return runInTransaction(state, request, sink).finally(() => timer.cancel());
}

async function runEngineStatement(state: SessionState, statement: EngineRows, sink: RowSink): Promise<OkResult> {
  state.access.require("SUPER");
  const rows = await statement.rows();
  return statement.columns.length === 0 ? ok : sendResult(state, { kind: "rows", columns: statement.columns, batches: [rows] }, sink);
}

async function changeSchema(state: SessionState, request: Request, statement: SchemaChange, sink: RowSink): Promise<OkResult> {
  await commitBeforeChange(state);
  const result = await state.service.ddl.run(statement, contextOf(state, request));
  const change = statement.kind === "ddl" ? statement.statement : undefined;
  if (change?.kind === "dropDatabase" && change.name.toLowerCase() === state.database?.toLowerCase()) state.database = null;
  return sendResult(state, result, sink);
}

async function administer(
  state: SessionState,
  request: Request,
  statement: Ast.Admin | Ast.MaintainTables,
  sink: RowSink,
): Promise<OkResult> {
  const repairs = statement.kind === "admin" && (statement.action === "recoverIndex" || statement.action === "cleanupIndex");
  state.service.engine.extension.admit?.(repairs ? "write" : "read");
  if (statement.kind !== "admin" || statement.action !== "showDdlJobs") await endTransaction(state, "commit");
  return sendResult(state, await runAdmin(statement, contextOf(state, request), state.service.ddl), sink);
}

async function prepareNamed(state: SessionState, request: Request, { name, source }: StatementOf<"prepare">): Promise<void> {
  const [text] = await evaluate(state, request, [source]);
  state.prepared.remove(name.toLowerCase());
  state.prepared.add(name.toLowerCase(), prepareStatement(state, encodeUtf8(textOf(state, text) ?? "NULL")));
}

function boundRequest(state: SessionState, { name, variables }: StatementOf<"execute">): Request {
  const { statement, database, parameterCount } = state.prepared.get(name.toLowerCase(), "EXECUTE");
  if (variables.length !== parameterCount) throw sessionErrors.wrongArguments("EXECUTE");
  const parameters = variables.map((variable) => readVariable(state, { kind: "userVariable", name: variable }));
  return { statement, database, parameters, text: statement.parsed.text };
}

/** Tables need no flushing: every commit is durable. */
async function flush(state: SessionState, { what }: StatementOf<"flush">): Promise<void> {
  state.access.require("RELOAD");
  if (what === "tablesWithReadLock") throw notSupported("FLUSH TABLES WITH READ LOCK; use START TRANSACTION WITH CONSISTENT SNAPSHOT");
  await endTransaction(state, "commit");
  if (what === "privileges") await state.service.accounts.reload();
}

async function kill(state: SessionState, request: Request, statement: StatementOf<"kill">): Promise<void> {
  const [value] = await evaluate(state, request, [statement.id]);
  const id = textOf(state, value) ?? "NULL";
  if (!/^\d{1,10}$/.test(id)) throw sessionErrors.unknownConnection(id);
  const user = state.access.has("SUPER") ? null : state.login.account.user;
  await state.service.kills.kill({ id: Number(id), queryOnly: statement.queryOnly, user }, state.interruption.signal);
}
