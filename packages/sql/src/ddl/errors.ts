import { defineSqlError } from "@skein/expression";

export const ddlErrors = {
  databaseExists: defineSqlError(1007, "HY000", (name: string) => `Can't create database '${name}'; database exists`),
  noDatabaseToDrop: defineSqlError(1008, "HY000", (name: string) => `Can't drop database '${name}'; database doesn't exist`),
  systemDatabase: defineSqlError(3552, "HY000", (name: string) => `Access to system schema '${name}' is rejected.`),
  tableExists: defineSqlError(1050, "42S01", (name: string) => `Table '${name}' already exists`),
  unknownTables: defineSqlError(1051, "42S02", (names: string) => `Unknown table '${names}'`),
  wrongKind: defineSqlError(1347, "HY000", (name: string, kind: string) => `'${name}' is not ${kind}`),
  nameTooLong: defineSqlError(1059, "42000", (name: string) => `Identifier name '${name.slice(0, 100)}' is too long`),
  badDatabaseName: defineSqlError(1102, "42000", (name: string) => `Incorrect database name '${name}'`),
  badTableName: defineSqlError(1103, "42000", (name: string) => `Incorrect table name '${name}'`),
  badColumnName: defineSqlError(1166, "42000", (name: string) => `Incorrect column name '${name}'`),
  badIndexName: defineSqlError(1280, "42000", (name: string) => `Incorrect index name '${name}'`),
  collationMismatch: defineSqlError(
    1253,
    "42000",
    (collation: string, charset: string) => `COLLATION '${collation}' is not valid for CHARACTER SET '${charset}'`,
  ),
  noEffect: defineSqlError(1478, "HY000", (what: string) => `${what} has no effect on this server`),
  definitionTooLarge: defineSqlError(1117, "HY000", () => "Table definition is too large"),

  unknownColumn: defineSqlError(1054, "42S22", (name: string, table: string) => `Unknown column '${name}' in '${table}'`),
  duplicateColumn: defineSqlError(1060, "42S21", (name: string) => `Duplicate column name '${name}'`),
  noColumns: defineSqlError(1090, "42000", () => "You can't delete all columns with ALTER TABLE; use DROP TABLE instead"),
  noVisibleColumn: defineSqlError(4028, "HY000", () => "A table must have at least one visible column."),
  tooManyColumns: defineSqlError(1117, "HY000", (max: number) => `Too many columns; max ${max} columns allowed`),
  cannotDrop: defineSqlError(1091, "42000", (name: string) => `Can't DROP '${name}'; check that column/key exists`),
  badSpecifier: defineSqlError(1063, "42000", (column: string) => `Incorrect column specifier for column '${column}'`),
  invalidDefault: defineSqlError(1067, "42000", (column: string) => `Invalid default value for '${column}'`),
  invalidOnUpdate: defineSqlError(1294, "HY000", (column: string) => `Invalid ON UPDATE clause for '${column}' column`),
  columnTooLong: defineSqlError(
    1074,
    "42000",
    (column: string, max: number) => `Column length too big for column '${column}' (max = ${max}); use BLOB or TEXT instead`,
  ),
  widthOutOfRange: defineSqlError(
    1439,
    "42000",
    (column: string, max: number) => `Display width out of range for column '${column}' (max = ${max})`,
  ),
  duplicateMember: defineSqlError(1291, "HY000", (column: string, member: string) => `Column '${column}' has duplicated value '${member}'`),
  tooManyMembers: defineSqlError(1097, "HY000", (column: string) => `Too many strings for column ${column} and SET`),
  commaInMember: defineSqlError(1367, "22007", (member: string) => `Illegal set '${member}' value found during parsing`),
  badAutoIncrement: defineSqlError(
    1075,
    "42000",
    () => "Incorrect table definition; there can be only one auto column and it must be defined as a key",
  ),
  invalidNull: defineSqlError(1138, "22004", (column: string) => `Invalid use of NULL value: column '${column}' contains NULL`),
  generatedFunction: defineSqlError(
    3763,
    "HY000",
    (column: string) => `Expression of generated column '${column}' contains a disallowed function.`,
  ),
  generatedMisuse: defineSqlError(3106, "HY000", (what: string) => `'${what}' is not supported for generated columns.`),
  generatedOrder: defineSqlError(
    3107,
    "HY000",
    (column: string) => `Generated column '${column}' can refer only to generated columns defined prior to it.`,
  ),
  generatedDependency: defineSqlError(3108, "HY000", (column: string) => `Column '${column}' has a generated column dependency.`),
  generatedFromAuto: defineSqlError(
    3109,
    "HY000",
    (column: string) => `Generated column '${column}' cannot refer to auto-increment column.`,
  ),
  defaultOrder: defineSqlError(
    3767,
    "HY000",
    (column: string) => `Default value expression of column '${column}' cannot refer to a column that is computed after it.`,
  ),
  variableInDefinition: defineSqlError(3772, "HY000", () => "A table or view definition cannot refer to user or system variables."),

  duplicateKeyName: defineSqlError(1061, "42000", (name: string) => `Duplicate key name '${name}'`),
  multiplePrimaryKeys: defineSqlError(1068, "42000", () => "Multiple primary key defined"),
  tooManyKeys: defineSqlError(1069, "42000", (max: number) => `Too many keys specified; max ${max} keys allowed`),
  tooManyKeyParts: defineSqlError(1070, "42000", (max: number) => `Too many key parts specified; max ${max} parts allowed`),
  keyTooLong: defineSqlError(1071, "42000", (max: number) => `Specified key was too long; max key length is ${max} bytes`),
  unknownKeyColumn: defineSqlError(1072, "42000", (name: string) => `Key column '${name}' doesn't exist in table`),
  badPrefix: defineSqlError(
    1089,
    "HY000",
    (column: string) => `Incorrect prefix key; '${column}' isn't a string, or the prefix length doesn't fit it`,
  ),
  keyWithoutLength: defineSqlError(
    1170,
    "42000",
    (column: string) => `BLOB/TEXT column '${column}' used in key specification without a key length`,
  ),
  unknownKey: defineSqlError(1176, "42000", (name: string, table: string) => `Key '${name}' doesn't exist in table '${table}'`),
  jsonKey: defineSqlError(
    3152,
    "42000",
    (column: string) => `JSON column '${column}' supports indexing only via generated columns on a specified JSON path.`,
  ),
  invisiblePrimaryKey: defineSqlError(3522, "HY000", () => "A primary key index cannot be invisible"),

  checkFunction: defineSqlError(
    3814,
    "HY000",
    (name: string) => `An expression of check constraint '${name}' contains a disallowed function.`,
  ),
  checkOnAuto: defineSqlError(3818, "HY000", (name: string) => `Check constraint '${name}' cannot refer to an auto-increment column.`),
  checkViolated: defineSqlError(3819, "HY000", (name: string) => `Check constraint '${name}' is violated.`),
  unknownCheck: defineSqlError(3821, "HY000", (name: string) => `Check constraint '${name}' is not found in the table.`),
  duplicateCheck: defineSqlError(3822, "HY000", (name: string) => `Duplicate check constraint name '${name}'.`),
  unknownConstraint: defineSqlError(3940, "HY000", (name: string) => `Constraint '${name}' does not exist.`),
  checkDependency: defineSqlError(
    3959,
    "HY000",
    (name: string, column: string) => `Check constraint '${name}' uses column '${column}', hence column cannot be dropped.`,
  ),

  foreignKeyShape: defineSqlError(
    1239,
    "42000",
    (name: string) => `Incorrect foreign key definition for '${name}': Key reference and table reference don't match`,
  ),
  orphanRows: defineSqlError(
    1452,
    "23000",
    (name: string) => `Cannot add foreign key '${name}': a row refers to a parent row that does not exist`,
  ),
  keyNeeded: defineSqlError(1553, "HY000", (name: string) => `Cannot drop the index: needed in foreign key constraint '${name}'`),
  truncateParent: defineSqlError(
    1701,
    "42000",
    (name: string, child: string) => `Cannot truncate a table referenced in a foreign key constraint ('${name}' of '${child}')`,
  ),
  parentKeyMissing: defineSqlError(
    1822,
    "HY000",
    (name: string, parent: string) => `Missing index for constraint '${name}' in the referenced table '${parent}'`,
  ),
  parentMissing: defineSqlError(1824, "HY000", (parent: string) => `Failed to open the referenced table '${parent}'`),
  duplicateForeignKey: defineSqlError(1826, "HY000", (name: string) => `Duplicate foreign key constraint name '${name}'`),
  childColumnNeeded: defineSqlError(
    1828,
    "HY000",
    (column: string, name: string) => `Cannot drop column '${column}': needed in a foreign key constraint '${name}'`,
  ),
  parentColumnNeeded: defineSqlError(
    1829,
    "HY000",
    (column: string, name: string) => `Cannot drop column '${column}': needed in foreign key constraint '${name}' of another table`,
  ),
  setNullOnNotNull: defineSqlError(
    1830,
    "HY000",
    (column: string, name: string) => `Column '${column}' cannot be NOT NULL: needed in a foreign key constraint '${name}' SET NULL`,
  ),
  foreignKeyColumnChanged: defineSqlError(
    1832,
    "HY000",
    (column: string, name: string) => `Cannot change column '${column}': used in a foreign key constraint '${name}'`,
  ),
  dropParent: defineSqlError(
    3730,
    "HY000",
    (table: string, name: string, child: string) =>
      `Cannot drop table '${table}' referenced by a foreign key constraint '${name}' on table '${child}'.`,
  ),
  parentColumnMissing: defineSqlError(
    3734,
    "HY000",
    (column: string, name: string) => `Missing column '${column}' for constraint '${name}' in the referenced table`,
  ),
  incompatibleColumns: defineSqlError(
    3780,
    "HY000",
    (column: string, name: string) => `Column '${column}' and its referenced column in foreign key constraint '${name}' are incompatible.`,
  ),

  viewColumnCount: defineSqlError(1353, "HY000", () => "The view's SELECT list and column names list have different column counts"),

  notOnline: defineSqlError(
    1846,
    "0A000",
    (clause: string, reason: string) => `${clause} is not supported. Reason: ${reason}. Leave the clause out to run the change anyway.`,
  ),
  waitTimeout: defineSqlError(
    1205,
    "HY000",
    (what: string) => `Lock wait timeout exceeded: the schema change waited for ${what}. See ADMIN SHOW DDL JOBS`,
  ),
  stillFinishing: defineSqlError(
    1105,
    "HY000",
    (id: number) => `The change is committed, but DDL job ${id} is still finishing. See ADMIN SHOW DDL JOBS`,
  ),
  jobFailed: defineSqlError(1105, "HY000", (why: string) => `The DDL job failed: ${why}`),
  cancelled: defineSqlError(8214, "HY000", () => "Cancelled DDL job"),
};
