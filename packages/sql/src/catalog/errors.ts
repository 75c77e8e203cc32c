import { defineSqlError } from "@skein/expression";

export const catalogErrors = {
  lockedForReading: defineSqlError(1099, "HY000", (table: string) => `Table '${table}' was locked with a READ lock and can't be updated`),
  notLocked: defineSqlError(1100, "HY000", (table: string) => `Table '${table}' was not locked with LOCK TABLES`),
  tableLockTimeout: defineSqlError(
    1205,
    "HY000",
    (session: number) => `Lock wait timeout exceeded; connection ${session} has run LOCK TABLES`,
  ),
  definitionChanged: defineSqlError(
    1412,
    "HY000",
    (table: string) => `Table definition of '${table}' has changed, please retry transaction`,
  ),
  leaseExpired: defineSqlError(
    8028,
    "HY000",
    () => "This server lost contact with the cluster for so long that the schema may have changed; try restarting transaction",
  ),
};
