import type { ConstantExpression, Row, SqlType } from "@skein/expression";
import type { Ast, ByteString } from "@skein/mysql";
import type { TableUses } from "../catalog/hold.ts";
import type { Schema } from "../catalog/schema.ts";
import type { Table } from "../catalog/table.ts";
import type { StatementContext } from "../context/context.ts";
import type { Access } from "../context/privileges.ts";
import type { ResultColumn, StatementResult } from "../context/result.ts";
import type { EngineRows } from "../engine/engine.ts";

/** One execution of a statement. */
export interface Request {
  readonly statement: Statement;
  readonly parameters: readonly ConstantExpression[];
  /** The current database; for a prepared statement, the one in which it was prepared. */
  readonly database: string | null;
  readonly text: ByteString;
  /** Runs instead of `statement` if the text is one of the storage engine's own statements. */
  readonly engineStatement?: EngineRows;
}

/** Sessions share it through the cache. */
export interface Statement {
  readonly parsed: Ast.ParsedStatement;
  /** Newest first. */
  plans: readonly Plan[];
}

/** A statement that runs inside a transaction. */
export interface Runnable {
  /** Empty if there are none, or if they are known only when it runs. */
  readonly columns: readonly ResultColumn[];
  /** `singleRead`: reads one key. `lock`: a locking read. */
  readonly effect: "singleRead" | "read" | "lock" | "write";
  readonly changedTables?: readonly Table[];
  /** Of a write: it reads more than single keys. */
  readonly locksRanges?: boolean;
  run(context: StatementContext): StatementResult | Promise<StatementResult>;
}

/** Valid wherever the fields after `uses` are equal. */
export interface Plan extends Runnable {
  readonly tables: readonly Table[];
  readonly uses: TableUses;
  readonly schema: Schema;
  readonly access: Access;
  readonly database: string | null;
  readonly settingsKey: string;
  readonly parameterTypes: readonly SqlType[];
}

export interface RowSink {
  /** Called at least once for a statement that returns rows, always with the same columns. */
  write(columns: readonly ResultColumn[], rows: readonly Row[]): Promise<void> | void;
}
