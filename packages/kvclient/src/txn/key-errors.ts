/** A store's errors about keys, as the client reports them. */
import { keyText } from "@skein/base";
import type { kvrpcpb } from "@skein/kvproto";
import { kvErrors } from "../errors.ts";

export function keyError(error: kvrpcpb.KeyError, startTs: bigint): Error {
  const { conflict, already_exist, deadlock, txn_not_found, assertion_failed } = error;
  if (conflict !== null)
    return aboutKey(conflict.key, kvErrors.writeConflict([conflict.key, startTs, conflict.conflict_commit_ts || conflict.conflict_ts]));
  if (already_exist !== null) return aboutKey(already_exist.key, kvErrors.alreadyExists([already_exist.key]));
  if (deadlock !== null) return kvErrors.deadlock([deadlock.lock_key, deadlock.lock_ts]);
  if (txn_not_found !== null) return kvErrors.transactionLost([startTs, "its primary is gone"]);
  if (assertion_failed !== null) return kvErrors.refused(["a write", "an assertion failed"]);
  if (error.retryable !== "") return kvErrors.transactionLost([startTs, error.retryable]);
  return kvErrors.transactionLost([startTs, error.abort || "the store gave no reason"]);
}

const failedKeys = new WeakMap<Error, string>();

export function aboutKey(key: Uint8Array, error: Error): Error {
  failedKeys.set(error, keyText(key));
  return error;
}

/** The whole key, as `keyText`, of a commit's `writeConflict` or `alreadyExists`; their messages shorten it. */
export const failedKeyOf = (error: Error): string => failedKeys.get(error) ?? "";
