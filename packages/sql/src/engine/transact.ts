import { endsTransaction, isWriteConflict } from "./errors.ts";
import type { Storage, Transaction } from "./storage.ts";

const triesMax = 100;

/** Runs a function in an optimistic transaction: commits if it returns, rolls back if it throws, and runs it again after a conflict. */
export async function transact<T>(storage: Storage, run: (transaction: Transaction) => T | Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    const transaction = storage.begin({ isOptimistic: true });
    try {
      const result = await run(transaction);
      await transaction.commit();
      return result;
    } catch (error) {
      await transaction.rollback();
      if (tries >= triesMax || !(isWriteConflict(error) || endsTransaction(error))) throw error;
    }
  }
}
