import { type Row, recordSpace } from "@skein/expression";
import { engineErrors } from "../engine/errors.ts";
import type { LockOptions } from "../engine/storage.ts";
import type { LockNode } from "../plan/nodes.ts";
import type { Plan } from "../plan/plan.ts";
import { executeErrors } from "./errors.ts";
import type { Builder, Operator } from "./operator.ts";

export function buildLock({ input: plan, targets, wait }: LockNode<Plan>, builder: Builder): Operator {
  const input = builder.build(plan);
  const places = targets.map(({ table, handle }) => ({ space: recordSpace(table.id), position: input.layout.indexOf(handle.index) }));
  const keysOf = (row: Row) => places.flatMap(({ space, position }) => (row[position] === null ? [] : `${space}${row[position]}`));
  return {
    layout: input.layout,
    async *open(run) {
      for await (const batch of input.open(run)) {
        // SKIP LOCKED takes one row at a time, so that it locks no more than a limit above asks for.
        for (const rows of wait === "skipLocked" ? batch.map((row) => [row]) : [batch]) {
          const keys = [...new Set(rows.flatMap(keysOf))];
          try {
            await locking(wait, (options) => run.context.transaction.lockUnchanged(keys, options));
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

export function locking<Result>(wait: LockNode<Plan>["wait"], lock: (options?: LockOptions) => Promise<Result>): Promise<Result> {
  if (wait === "wait") return lock();
  return lock({ waitMs: 0 }).catch((error: unknown) => {
    throw engineErrors.lockWaitTimeout.is(error) ? executeErrors.lockNotFree() : error;
  });
}
