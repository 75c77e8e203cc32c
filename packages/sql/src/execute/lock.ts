import { rangeOfKey } from "@skein/base";
import { type Row, recordSpace } from "@skein/expression";
import type { ByteString } from "@skein/mysql";
import { engineErrors } from "../engine/errors.ts";
import type { LockOptions, Reader } from "../engine/storage.ts";
import type { LockNode } from "../plan/nodes.ts";
import type { Plan } from "../plan/plan.ts";
import { executeErrors } from "./errors.ts";
import { locking } from "./locking-reads.ts";
import type { Builder, Operator, Run } from "./operator.ts";

export function buildLock({ input: plan, targets, mode, wait }: LockNode<Plan>, builder: Builder): Operator {
  const input = builder.build(plan);
  const places = targets.map(({ table, handle }) => ({ space: recordSpace(table.id), position: input.layout.indexOf(handle.index) }));
  const keysOf = (row: Row) => places.flatMap(({ space, position }) => (row[position] === null ? [] : `${space}${row[position]}`));
  const lockRows = async (keys: readonly ByteString[], run: Run, options?: LockOptions) => {
    const { transaction } = run.context;
    const wasReadUnderLock = run.lockingReads !== undefined && wait !== "skipLocked";
    if (wasReadUnderLock) return mode === "shared" ? undefined : transaction.lockKeys(keys, options);
    return mode === "shared" ? shareUnchanged(keys, run, options) : transaction.lockUnchanged(keys, options);
  };
  return {
    layout: input.layout,
    async *open(run) {
      for await (const batch of input.open(run)) {
        // SKIP LOCKED takes one row at a time, so that it locks no more than a limit above asks for.
        for (const rows of wait === "skipLocked" ? batch.map((row) => [row]) : [batch]) {
          const keys = [...new Set(rows.flatMap(keysOf))];
          try {
            await locking(wait, (options) => lockRows(keys, run, options));
          } catch (error) {
            if (wait === "skipLocked" && executeErrors.lockNotFree.is(error)) continue;
            throw error;
          }
          yield rows;
        }
      }
    },
  };
}

/** Like `Transaction.lockUnchanged`, with shared locks. */
async function shareUnchanged(keys: readonly ByteString[], run: Run, options?: LockOptions): Promise<void> {
  const { transaction } = run.context;
  const read = await (run.latest as Reader).getMany(keys);
  await transaction.lockRanges(keys.toSorted().map(rangeOfKey), "shared", options);
  const current = await transaction.latest(run.savepoint).getMany(keys);
  if (current.some((value, at) => value !== read[at])) throw engineErrors.staleRead();
}
