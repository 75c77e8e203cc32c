import { defineSqlError } from "@skein/expression";

export const writeErrors = {
  invalidDefault: defineSqlError(1067, "42000", (column: string) => `Invalid default value for '${column}'`),
  nullValue: defineSqlError(1048, "23000", (column: string) => `Column '${column}' cannot be null`),
  duplicate: defineSqlError(1062, "23000", (values: string, key: string) => `Duplicate entry '${values}' for key '${key}'`),
  badFileFormat: defineSqlError(1083, "42000", () => "ENCLOSED BY and ESCAPED BY take at most one single-byte character"),
  unknownTarget: defineSqlError(1109, "42S02", (table: string) => `Unknown table '${table}' in MULTI DELETE`),
  columnTwice: defineSqlError(1110, "42000", (column: string) => `Column '${column}' specified twice`),
  lineTooLong: defineSqlError(
    1118,
    "42000",
    (bytesMax: number) => `A row of the file is longer than ${bytesMax} bytes. Check LINES TERMINATED BY, and look for an unclosed quote`,
  ),
  valueCount: defineSqlError(1136, "21S01", (row: number) => `Column count doesn't match value count at row ${row}`),
  tooFewFields: defineSqlError(1261, "01000", (row: number) => `Row ${row} doesn't contain data for all columns`),
  tooManyFields: defineSqlError(
    1262,
    "01000",
    (row: number) => `Row ${row} was truncated; it has more fields than there are input columns`,
  ),
  nullField: defineSqlError(1263, "22004", (column: string, row: number) => `NULL supplied to NOT NULL column '${column}' at row ${row}`),
  notUpdatable: defineSqlError(1288, "HY000", (table: string) => `The target table '${table}' is not updatable`),
  aliasCount: defineSqlError(1353, "HY000", () => "The row alias must have as many column names as there are inserted columns"),
  noDefault: defineSqlError(1364, "HY000", (column: string) => `Field '${column}' doesn't have a default value`),
  rowIsReferenced: defineSqlError(
    1451,
    "23000",
    (key: string) => `Cannot delete or update a parent row: a foreign key constraint fails (${key})`,
  ),
  noParentRow: defineSqlError(1452, "23000", (key: string) => `Cannot add or update a child row: a foreign key constraint fails (${key})`),
  idsExhausted: defineSqlError(
    1467,
    "HY000",
    (column: string) => `The AUTO_INCREMENT column '${column}' has run out of values. Change it to a larger type`,
  ),
  keyUpdatedTwice: defineSqlError(
    1706,
    "HY000",
    (table: string) => `The primary key of '${table}' cannot be changed while the table is updated under two names`,
  ),
  generatedValueIgnored: defineSqlError(
    1906,
    "HY000",
    (column: string, table: string) => `The value specified for generated column '${column}' in table '${table}' has been ignored`,
  ),
  cascadeTooDeep: defineSqlError(3008, "HY000", (max: number) => `Foreign key cascade delete/update exceeds max depth of ${max}`),
  generatedValue: defineSqlError(
    3105,
    "HY000",
    (column: string, table: string) => `The value specified for generated column '${column}' in table '${table}' is not allowed`,
  ),
  defaultIsExpression: defineSqlError(3775, "HY000", (column: string) => `DEFAULT(${column}) cannot be used: the default is an expression`),
  checkViolated: defineSqlError(3819, "HY000", (name: string) => `Check constraint '${name}' is violated.`),
  danglingEntry: defineSqlError(
    8133,
    "HY000",
    (table: string, index: string) =>
      `Index '${index}' of '${table}' has an entry without a matching row. Run ADMIN CLEANUP INDEX, then ADMIN RECOVER INDEX`,
  ),
};
