import { defineSqlError, tableIdOfKey } from "@skein/expression";
import type { ByteString } from "@skein/mysql";

const ownerOf = (key: ByteString): string => (tableIdOfKey(key) === null ? "the catalog" : `the table with id ${tableIdOfKey(key)}`);

export const engineErrors = {
  writeConflict: defineSqlError(
    9007,
    "HY000",
    (key: ByteString) => `Write conflict: another transaction changed the same row of ${ownerOf(key)}; try restarting transaction`,
  ),
  staleRead: defineSqlError(1020, "HY000", () => "Record has changed since last read; try the statement again"),
  deadlock: defineSqlError(1213, "40001", () => "Deadlock found when trying to get lock; try restarting transaction"),
  lockWaitTimeout: defineSqlError(1205, "HY000", () => "Lock wait timeout exceeded; try restarting transaction"),
  deadlinePassed: defineSqlError(
    8028,
    "HY000",
    () => "The transaction was rolled back because the schema may have changed before it could commit; try restarting transaction",
  ),
  transactionLost: defineSqlError(8022, "HY000", (why: string) => `The transaction was rolled back (${why}); try restarting transaction`),
  resultUndetermined: defineSqlError(
    1180,
    "08007",
    () =>
      "The storage failed or stopped answering during COMMIT, so the outcome is unknown. Check whether the changes are there before you retry",
  ),
  snapshotTooOld: defineSqlError(
    9006,
    "HY000",
    () => "The transaction's snapshot is too old: its versions may have been garbage collected. Start a new transaction",
  ),
  transactionTooLarge: defineSqlError(
    8004,
    "HY000",
    (bytesMax: number) =>
      `The transaction needs more than ${bytesMax} bytes. Split it, or on tidb-server raise performance.txn-total-size-limit`,
  ),
  entryTooLarge: defineSqlError(
    8025,
    "HY000",
    (bytes: number, bytesMax: number) =>
      `A row of ${bytes} bytes is too large: the limit is ${bytesMax}. Spread the data over several rows`,
  ),
  placementUnavailable: defineSqlError(
    9001,
    "HY000",
    (detail: string) => `PD is unavailable: ${detail}. Check that a majority of the PD servers is running and reachable`,
  ),
  regionUnavailable: defineSqlError(
    9005,
    "HY000",
    (detail: string) => `Region is unavailable: ${detail}. Check the stores with "pd-ctl store"`,
  ),
};

export const isWriteConflict = (error: unknown): boolean => engineErrors.writeConflict.is(error);
export const isStaleRead = (error: unknown): boolean => engineErrors.staleRead.is(error);

/** Whether a statement's error requires rolling back the whole transaction, not just the statement. */
export const endsTransaction = (error: unknown): boolean =>
  [engineErrors.deadlock, engineErrors.transactionLost].some((definition) => definition.is(error));
