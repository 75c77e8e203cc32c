/** How a session's transactions begin and end. */
import type { Ast } from "@skein/mysql";
import type { PlanningContext } from "../context/context.ts";
import { databaseOf } from "../context/database-of.ts";
import { contextErrors } from "../context/errors.ts";
import { sessionErrors } from "./errors.ts";
import type { SessionState } from "./session-state.ts";
import { SessionTransaction, type TransactionTraits } from "./session-transaction.ts";

/** Uses up what SET TRANSACTION has asked for. */
export function takeTraits(state: SessionState): TransactionTraits {
  const { variables, nextTraits, position } = state;
  state.nextTraits = null;
  return {
    isOptimistic: variables.get("tidb_txn_mode") === "optimistic",
    isReadCommitted: nextTraits?.isReadCommitted ?? variables.get("transaction_isolation") !== "REPEATABLE-READ",
    isReadOnly: nextTraits?.isReadOnly ?? variables.isOn("transaction_read_only"),
    position,
    sessionId: state.peer.id,
  };
}

/** The open transaction; without autocommit, one is started if there is none. */
export function joinTransaction(state: SessionState): SessionTransaction | null {
  if (!state.variables.settings.autocommit) state.transaction ??= new SessionTransaction(state.service, takeTraits(state));
  return state.transaction;
}

export async function endTransaction(state: SessionState, how: "commit" | "rollback"): Promise<void> {
  const { transaction } = state;
  state.transaction = null;
  await transaction?.[how]();
}

export function requireWritable({ isReadOnly, position }: TransactionTraits): void {
  if (isReadOnly || position !== null) throw sessionErrors.readOnly();
}

/** Precedes statements that change the schema or the accounts. */
export async function commitBeforeChange(state: SessionState): Promise<void> {
  state.service.engine.extension.admit?.("write");
  requireWritable(state.transaction?.traits ?? takeTraits(state));
  await endTransaction(state, "commit");
}

export async function begin(state: SessionState, options: Omit<Extract<Ast.Statement, { kind: "begin" }>, "kind">): Promise<void> {
  await endTransaction(state, "commit");
  if (state.hasLockedTables) await unlockTables(state);
  const traits = takeTraits(state);
  state.transaction = new SessionTransaction(state.service, {
    ...traits,
    ...(options.mode !== undefined && { isOptimistic: options.mode === "optimistic" }),
    isReadOnly: options.readOnly ?? traits.isReadOnly,
  });
  if (options.consistentSnapshot) await state.transaction.takeSnapshot();
}

export async function finish(state: SessionState, how: "commit" | "rollback", isChained: boolean): Promise<void> {
  const traits = state.transaction?.traits ?? takeTraits(state);
  await endTransaction(state, how);
  if (isChained) state.transaction = new SessionTransaction(state.service, traits);
}

/** Write locks exclude only each other. Read locks give a snapshot, in which the tables do not change either. */
export async function lockTables(
  state: SessionState,
  { locks }: Extract<Ast.Statement, { kind: "lockTables" }>,
  context: PlanningContext,
): Promise<void> {
  for (const { table } of locks) {
    const database = databaseOf(table, context);
    context.access.require("LOCK TABLES", database);
    if (context.schema.table(database, table.name) === undefined) throw contextErrors.noSuchTable(database, table.name);
  }
  await endTransaction(state, "commit");
  await unlockTables(state);
  const written = locks
    .filter(({ mode }) => mode !== "read")
    .map(({ table }) => `${databaseOf(table, context)}.${table.name}`.toLowerCase());
  await takeWriteLocks(state, written);
  if (written.length === 0) {
    state.nextTraits = { isReadCommitted: false };
    await begin(state, { mode: undefined, readOnly: true, consistentSnapshot: true });
  }
  state.hasLockedTables = true;
  state.warn(sessionErrors.tablesNotLocked());
}

export async function unlockTables(state: SessionState): Promise<void> {
  if (!state.hasLockedTables) return;
  state.hasLockedTables = false;
  try {
    await endTransaction(state, "commit");
  } finally {
    await state.tableLocks.releaseAll();
  }
}

/** All or none, and in a fixed order, which rules out deadlocks. */
async function takeWriteLocks({ tableLocks, variables, interruption }: SessionState, tables: readonly string[]): Promise<void> {
  try {
    for (const table of tables.toSorted())
      if (!(await tableLocks.acquire(table, variables.settings.schemaLockWaitMs, interruption.signal)))
        throw sessionErrors.tableLockTimeout(table);
  } catch (error) {
    await tableLocks.releaseAll();
    throw error;
  }
}
