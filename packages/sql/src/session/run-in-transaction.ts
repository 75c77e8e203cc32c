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
  let traits: TransactionTraits | undefined;
  for (;;) {
    const context = contextOf(state, request);
    const plan = planOf(state, request, context);
    if (plan.tables.length > 0) state.service.engine.extension.admit?.(plan.effect === "write" ? "write" : "read");
    const shared = plan.tables.length === 0 ? state.transaction : joinTransaction(state);
    const usesTables = plan.tables.length > 0 || plan.effect === "write";
    const ownTraits = () => (usesTables ? autocommitTraits((traits ??= takeTraits(state)), plan, retries) : withoutTables);
    const transaction = shared ?? new SessionTransaction(state.service, ownTraits());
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

/**
 * A write of single keys first tries without locks, which takes one round trip. After a conflict it queues for them. A plain read needs
 * no locks even under SERIALIZABLE, since it is all that its transaction does.
 */
function autocommitTraits(traits: TransactionTraits, { effect, locksRanges = false }: Plan, retries: number): TransactionTraits {
  const isSingleWrite = effect === "write";
  return {
    ...traits,
    isSerializable: false,
    isOptimistic: isSingleWrite && retries === 0 && (traits.isReadCommitted === true || !locksRanges),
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
