/** What a statement is planned with, and what it runs with. */
import type { World } from "@skein/base";
import type { ConstantExpression, EvalContext, Expression, Row, SessionFunctions, SqlType } from "@skein/expression";
import type { Ast, ByteString } from "@skein/mysql";
import type { Schema } from "../catalog/schema.ts";
import type { Engine } from "../engine/engine.ts";
import type { Transaction } from "../engine/storage.ts";
import type { Access } from "./privileges.ts";
import type { Batches, ResultColumn } from "./result.ts";
import type { Settings } from "./settings.ts";

/** A plan may depend on all of this: it is shared only between sessions for which all of it is equal. */
export interface PlanningContext {
  readonly schema: Schema;
  /** The current database. */
  readonly database: string | null;
  readonly settings: Settings;
  readonly access: Access;
  /** One for each `?`. */
  readonly parameterTypes: readonly SqlType[];
  /** The value that a variable has when the statement starts. A plan that asks for one is not cached. */
  readonly variable: (variable: Ast.UserVariable | Ast.SystemVariable) => Expression;
  readonly virtualTable: (database: string, name: string) => VirtualTable | undefined;
}

/** A table whose rows are computed when it is read. */
export interface VirtualTable {
  readonly columns: readonly ResultColumn[];
  /** The positions of the columns that say what a row describes, such as a database and a table. */
  readonly subject?: readonly number[];
  readonly isAlwaysEmpty?: boolean;
  /** `isWanted` takes values of the subject's columns. Rows that it rejects need not be computed. */
  rows(context: StatementContext, isWanted: (subject: Row) => boolean): Batches;
}

/** Plain data and closures, so it can be copied with changes. DDL and ADMIN statements, which run their own transactions, get this. */
export interface SessionContext extends PlanningContext {
  readonly world: World;
  /** The same object for all sessions of a server. */
  readonly engine: Engine;
  /** The statement as the client sent it. */
  readonly text: ByteString;
  /** Holds the statement's parameters and collects its warnings. `strict` is false: writes make a copy that sets it. */
  readonly evaluation: EvalContext & { readonly session: SessionFunctions };
  /** Aborts with a SqlError on KILL, a timeout or a lost client. It may outlive the statement, so listeners must be removed. */
  readonly signal: AbortSignal;
  /** Belongs to this server, and is created by whoever first needs it. */
  readonly spillFolder: string;
  readonly client: Client;
}

export interface StatementContext extends SessionContext {
  readonly transaction: Transaction;
}

/** The parts of a session that outlast a statement. */
export interface Client {
  /** UPDATE reports the rows it matched instead of the rows it changed. */
  readonly countsFoundRows: boolean;
  /** By lower-case name. */
  readonly userVariables: Map<string, ConstantExpression>;
  /** Of the running statement. */
  warningCount(): number;
  /** For LOAD DATA LOCAL. A statement that has called it is never retried. */
  readFile(name: ByteString): AsyncIterable<Uint8Array>;
  callLockFunction(name: LockFunction, args: readonly unknown[]): Promise<number | null>;
}

export type LockFunction = "get_lock" | "release_lock" | "is_free_lock" | "release_all_locks";
