/** Runs queries and writes: each takes effect entirely or not at all, and is repeated if a concurrent write got in its way. */
import { catalogErrors } from "../catalog/errors.ts";
import type { TableLock } from "../catalog/table-locks.ts";
import type { SessionContext } from "../context/context.ts";
import type { OkResult } from "../context/result.ts";
import { endsTransaction, engineErrors, isStaleRead, isWriteConflict } from "../engine/errors.ts";
import { sessionErrors } from "./errors.ts";
import { planOf } from "./plan-statement.ts";
import type { Plan, Request, RowSink } from "./request.ts";
import { sendResult } from "./send-result.ts";
import type { SessionState } from "./session-state.ts";
import { SessionTransaction, type TransactionTraits } from "./session-transaction.ts";
import { contextOf } from "./statement-context.ts";
import { endTransaction, joinTransaction, requireWritable, takeTraits } from "./transaction-control.ts";

const retriesMax = 256;
/** Without a lease the stores are out of reach, and a client is better served by an error than by waiting as long as for DDL. */
const leaseWaitMsMax = 20_000;
const withoutTables: TransactionTraits = { isReadOnly: true, position: null };

export async function runInTransaction(state: SessionState, request: Request, sink: RowSink): Promise<OkResult> {
  const restore = checkpoint(state);
  let retries = 0;
  for (;;) {
    const context = contextOf(state, request);
    const plan = planOf(state, request, context);
    if (plan.tables.length > 0) state.service.engine.extension.admit?.(plan.effect === "write" ? "write" : "read");
    const shared = plan.tables.length === 0 ? state.transaction : joinTransaction(state);
    const transaction = shared ?? new SessionTransaction(state.service, autocommitTraits(state, plan, retries));
    try {
      if (plan.effect === "write" || (plan.effect === "lock" && plan.tables.length > 0)) requireWritable(transaction.traits);
      const lock = state.service.catalog.tableLocks.obstacle(state.peer.id, plan.uses, transaction.hold);
      if (lock === undefined && transaction.hold.use(plan.tables, plan.effect === "write" || plan.effect === "lock")) {
        transaction.hold.addUses(plan.uses);
        const result = await runAtomically(state, transaction, plan, context, sink);
        if (shared === null) await transaction.commit();
        return result;
      }
      if (shared === null) await transaction.rollback();
      await waitForTables(state, context, lock);
    } catch (error) {
      if (shared === null) await transaction.rollback();
      else if (endsTransaction(error) || engineErrors.deadlinePassed.is(error)) await endTransaction(state, "rollback");
      const isTransient = shared === null && (isWriteConflict(error) || endsTransaction(error));
      if (!isTransient || !state.canRetry || ++retries > retriesMax) throw error;
      restore();
    }
  }
}

/** A write first tries without locks, which takes one round trip. After a conflict it queues for them. */
function autocommitTraits(state: SessionState, { effect, tables }: Plan, retries: number): TransactionTraits {
  if (tables.length === 0 && effect !== "write") return withoutTables;
  const { isReadOnly, position } = takeTraits(state);
  const sessionId = state.peer.id;
  const isSingleWrite = effect === "write";
  return {
    isReadOnly,
    position,
    sessionId,
    isOptimistic: isSingleWrite && retries === 0,
    isSingleRead: effect === "singleRead",
    isSingleWrite,
  };
}

/** An attempt that read outdated rows keeps its locks, so the next one gets further. */
async function runAtomically(
  state: SessionState,
  { storage, hold }: SessionTransaction,
  plan: Plan,
  context: SessionContext,
  sink: RowSink,
): Promise<OkResult> {
  const { signal, settings } = context;
  const restore = checkpoint(state);
  for (let retries = 0; ; retries++) {
    const start = storage.startStatement({ signal, lockWaitMs: settings.rowLockWaitMs });
    try {
      const result = await sendResult(state, await plan.run(Object.assign(context, { transaction: storage })), sink);
      if (plan.effect === "write") {
        await storage.finishStatement();
        signal.throwIfAborted();
      } else hold.check();
      return result;
    } catch (error) {
      if (!endsTransaction(error)) storage.rollbackTo(start);
      if (!isStaleRead(error) || !state.canRetry || retries >= retriesMax) throw error;
      restore();
    }
  }
}

/** Returns a function that undoes what a failed attempt did to the session. */
function checkpoint(state: SessionState): () => void {
  const { lastInsertId, diagnostics } = state;
  const warningCount = diagnostics.count;
  const { userVariables } = state.client;
  const saved = userVariables.size === 0 ? [] : [...userVariables];
  return () => {
    state.service.statistics.retries++;
    state.lastInsertId = lastInsertId;
    diagnostics.truncate(warningCount);
    userVariables.clear();
    for (const [name, value] of saved) userVariables.set(name, value);
  };
}

function waitForTables(
  { service: { catalog }, sinceMs }: SessionState,
  { world, settings, signal }: SessionContext,
  lock: TableLock | undefined,
): Promise<void> {
  const waitMsMax = catalog.lease.isValid ? settings.schemaLockWaitMs : Math.min(settings.schemaLockWaitMs, leaseWaitMsMax);
  if (world.clock.monotonicMs() - sinceMs > waitMsMax)
    throw lock === undefined ? sessionErrors.schemaWaitTimeout() : catalogErrors.tableLockTimeout(lock.session);
  return catalog.changed(signal);
}
