import { defineSqlError } from "@skein/expression";

export const adminErrors = {
  inconsistent: defineSqlError(
    8223,
    "HY000",
    (found: { table: string; index: string; handle: string; indexValues: string; recordValues: string }, advice: string) =>
      `data inconsistency in table: ${found.table}, index: ${found.index}, handle: ${found.handle}, ` +
      `index-values:"${found.indexValues}" != record-values:"${found.recordValues}". ${advice}`,
  ),
  clusteredKey: defineSqlError(
    1105,
    "HY000",
    (table: string) => `The primary key of '${table}' is the rows themselves, so it has no entries to check or repair`,
  ),
  rangesNeedInteger: defineSqlError(
    1105,
    "HY000",
    (table: string) => `Handle ranges need an integer primary key, which '${table}' does not have`,
  ),
  duplicateRows: defineSqlError(
    1062,
    "23000",
    (index: string, values: string, first: string, second: string) =>
      `Duplicate entry '${values}' for key '${index}' in the rows with handles ${first} and ${second}. Change or delete one, then run ADMIN RECOVER INDEX again`,
  ),
};
