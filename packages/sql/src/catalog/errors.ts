import { defineSqlError } from "@skein/expression";

export const catalogErrors = {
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
