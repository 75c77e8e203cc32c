import { defineSqlError } from "@skein/expression";
import type { Ast } from "@skein/mysql";

const nameOf = ({ user, host }: Ast.Account) => `'${user}'@'${host}'`;

export const accountErrors = {
  databaseDenied: defineSqlError(
    1044,
    "42000",
    (account: Ast.Account, database: string) => `Access denied for user ${nameOf(account)} to database '${database}'`,
  ),
  loginDenied: defineSqlError(
    1045,
    "28000",
    (account: Ast.Account, hasPassword: boolean) =>
      `Access denied for user ${nameOf(account)} (using password: ${hasPassword ? "YES" : "NO"})`,
  ),
  onlyFromLocalhost: defineSqlError(
    1045,
    "28000",
    (account: Ast.Account) =>
      `Access denied for user ${nameOf(account)}: it has no password yet. On the server's machine, connect to 127.0.0.1 or to ` +
      `the server's -socket, and run ALTER USER ${account.user} IDENTIFIED BY '...'`,
  ),
  passwordInClear: defineSqlError(
    1045,
    "28000",
    () => "Access denied: the client sent its password unencrypted. Give the server a certificate, or run the client with --skip-ssl",
  ),
  noSuchGrant: defineSqlError(
    1141,
    "42000",
    ({ user, host }: Ast.Account) => `There is no such grant defined for user '${user}' on host '${host}'`,
  ),
  tableDenied: defineSqlError(
    1142,
    "42000",
    (privilege: string, account: Ast.Account, table: string) =>
      `${privilege} command denied to user ${nameOf(account)} for table '${table}'`,
  ),
  notForTables: defineSqlError(1144, "42000", (privilege: string) => `${privilege} cannot be granted on a table`),
  notForDatabases: defineSqlError(1221, "HY000", (privilege: string) => `${privilege} can only be granted ON *.*`),
  privilegeNeeded: defineSqlError(
    1227,
    "42000",
    (privilege: string) => `Access denied; you need the ${privilege} privilege for this operation`,
  ),
  exists: defineSqlError(
    1396,
    "HY000",
    (operation: string, account: Ast.Account) => `Operation ${operation} failed for ${nameOf(account)}: it already exists`,
  ),
  missing: defineSqlError(
    1396,
    "HY000",
    (operation: string, account: Ast.Account) => `Operation ${operation} failed for ${nameOf(account)}: it does not exist`,
  ),
  grantToNobody: defineSqlError(1410, "42000", (account: Ast.Account) => `${nameOf(account)} does not exist; run CREATE USER first`),
  noDefiner: defineSqlError(1449, "HY000", (account: Ast.Account) => `The user specified as a definer (${nameOf(account)}) does not exist`),
  tooLong: defineSqlError(1470, "HY000", (what: string, lengthMax: number) => `A ${what} can have at most ${lengthMax} characters`),
  unknownPlugin: defineSqlError(1524, "HY000", (plugin: string) => `Plugin '${plugin}' is not loaded`),
  badHost: defineSqlError(
    1525,
    "HY000",
    (host: string) => `Incorrect host value: '${host}'; use an address, a network such as 192.0.2.0/24, or %`,
  ),
  badHash: defineSqlError(1827, "HY000", () => "The password hash doesn't have the expected format; use IDENTIFIED BY"),
  locked: defineSqlError(3118, "HY000", (account: Ast.Account) => `Access denied for user ${nameOf(account)}. Account is locked.`),
  tlsRequired: defineSqlError(3159, "HY000", () => "This server or account accepts only connections that use TLS"),
};
