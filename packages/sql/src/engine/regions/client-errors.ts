import { causeText, isCodedError } from "@skein/base";
import { failedKeyOf, kvErrors } from "@skein/kvclient";
import { isRpcError } from "@skein/rpc";
import { engineErrors } from "../errors.ts";

/** Throws what a MySQL client should see for an error from the stores or PD. Other errors pass unchanged. */
export function throwAsSqlError(error: unknown): never {
  if (isRpcError(error)) throw engineErrors.placementUnavailable(error.message);
  if (!isCodedError(error)) throw error;
  const isOne = (definition: { is(error: unknown): boolean }) => definition.is(error);
  if (isOne(kvErrors.writeConflict)) throw engineErrors.writeConflict(failedKeyOf(error));
  if (isOne(kvErrors.tooOld)) throw engineErrors.snapshotTooOld();
  if (isOne(kvErrors.deadlock) || isOne(kvErrors.rangeChanged)) throw engineErrors.deadlock();
  if (isOne(kvErrors.lockWaitTimedOut)) throw engineErrors.lockWaitTimeout();
  if (isOne(kvErrors.commitTooLate)) throw engineErrors.deadlinePassed();
  if (isOne(kvErrors.resultUndetermined)) throw engineErrors.resultUndetermined();
  if (isOne(kvErrors.transactionLost)) throw engineErrors.transactionLost(error.detail);
  const { cause } = error;
  const detail = cause === undefined ? error.detail : `${error.detail} (${isCodedError(cause) ? cause.detail : causeText(cause)})`;
  throw Object.values(kvErrors).some(isOne) ? engineErrors.regionUnavailable(detail) : engineErrors.placementUnavailable(detail);
}
