import { call, cast, doubleType, type Expression, stringType } from "@skein/expression";
import type { LockFunction } from "../../context/context.ts";
import { planErrors } from "../errors.ts";

const argumentCounts: Readonly<Record<LockFunction, number>> = { get_lock: 2, release_lock: 1, is_free_lock: 1, release_all_locks: 0 };

export const isLockFunction = (name: string): name is LockFunction => Object.hasOwn(argumentCounts, name);

/** An effect takes one value, so the lock's name and the timeout travel as a JSON array. */
export function lockArguments(name: LockFunction, args: readonly Expression[]): Expression {
  if (args.length !== argumentCounts[name]) throw planErrors.wrongArguments(name);
  return call(
    "json_array",
    args.map((arg, index) => cast(arg, index === 0 ? stringType() : doubleType)),
  );
}
