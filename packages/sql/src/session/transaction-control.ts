/** How a session's transactions begin and end. */
import type { Ast } from "@skein/mysql";
import { sessionErrors } from "./errors.ts";
import type { SessionState } from "./session-state.ts";
import { SessionTransaction, type TransactionTraits } from "./session-transaction.ts";

/** Uses up what SET TRANSACTION has asked for. */
export function takeTraits(state: SessionState): TransactionTraits {
  const { variables, nextTraits, position } = state;
  state.nextTraits = null;
  const isolation = nextTraits?.get("transaction_isolation") ?? variables.get("transaction_isolation");
  return {
    isOptimistic: variables.get("tidb_txn_mode") === "optimistic",
    isReadCommitted: isolation.startsWith("READ-"),
    isSerializable: isolation === "SERIALIZABLE",
    isReadOnly: (nextTraits?.get("transaction_read_only") ?? variables.get("transaction_read_only")) === "ON",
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
  await unlockTables(state);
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

export async function unlockTables(state: SessionState): Promise<void> {
  if (!state.hasLockedTables) return;
  try {
    await endTransaction(state, "commit");
  } finally {
    state.service.catalog.tableLocks.release(state.peer.id);
  }
}
