import { causeText } from "@skein/base";
import { defineSqlError, SqlError } from "@skein/expression";
import { SqlParseError } from "@skein/mysql";

export const sessionErrors = {
  severalStatements: defineSqlError(
    1064,
    "42000",
    () =>
      "You have an error in your SQL syntax: only one statement is allowed here; send them one by one, or enable multi-statements in the client",
  ),
  unboundParameter: defineSqlError(1064, "42000", () => "You have an error in your SQL syntax: '?' is allowed only in prepared statements"),
  emptyQuery: defineSqlError(1065, "42000", () => "Query was empty"),
  unknownConnection: defineSqlError(1094, "HY000", (id: string) => `Unknown thread id: ${id}; see SHOW PROCESSLIST`),
  killUnanswered: defineSqlError(
    1094,
    "HY000",
    (id: string) => `Unknown thread id: ${id}; no server answered for it. See SHOW PROCESSLIST on each`,
  ),
  notOwner: defineSqlError(1095, "HY000", (id: string) => `You are not owner of thread ${id}`),
  noEffect: defineSqlError(1105, "HY000", (what: string) => `${what} has no effect on this server`),
  readsCommitted: defineSqlError(1105, "HY000", () => "READ UNCOMMITTED works like READ COMMITTED on this server"),
  tooManyRows: defineSqlError(1172, "42000", () => "Result consisted of more than one row"),
  unknownVariable: defineSqlError(1193, "HY000", (name: string) => `Unknown system variable '${name}'`),
  schemaWaitTimeout: defineSqlError(
    1205,
    "HY000",
    () => "Timed out waiting for the schema; see ADMIN SHOW DDL JOBS, and check that the stores are reachable",
  ),
  tablesInUse: defineSqlError(
    1205,
    "HY000",
    (server: string) => `Lock wait timeout exceeded; a transaction on ${server} uses the tables, or that server does not answer`,
  ),
  largeRequestTimeout: defineSqlError(
    1205,
    "HY000",
    (bytes: number) => `Timed out behind other statements of more than ${bytes} bytes; retry, or send smaller ones`,
  ),
  wrongArguments: defineSqlError(1210, "HY000", (command: string) => `Incorrect arguments to ${command}`),
  columnCount: defineSqlError(1222, "21000", () => "The used SELECT statements have a different number of columns"),
  limitReached: defineSqlError(1226, "42000", (what: string, countMax: number) => `A session can have at most ${countMax} ${what}`),
  sessionVariable: defineSqlError(
    1228,
    "HY000",
    (name: string) => `Variable '${name}' is a SESSION variable and can't be used with SET GLOBAL`,
  ),
  globalVariable: defineSqlError(
    1229,
    "HY000",
    (name: string) => `Variable '${name}' is a GLOBAL variable and should be set with SET GLOBAL`,
  ),
  wrongValue: defineSqlError(1231, "42000", (name: string, value: string) => `Variable '${name}' can't be set to the value of '${value}'`),
  unknownSnapshot: defineSqlError(1231, "42000", () => "tidb_snapshot must be a recent Position from SHOW MASTER STATUS on this server"),
  wouldLockOut: defineSqlError(1231, "42000", () => "require_secure_transport can only be turned on from a connection that uses TLS"),
  wrongType: defineSqlError(1232, "42000", (name: string) => `Incorrect argument type to variable '${name}'`),
  variableIs: defineSqlError(1238, "HY000", (name: string, kind: string) => `Variable '${name}' is a ${kind} variable`),
  unknownStatement: defineSqlError(
    1243,
    "HY000",
    (name: string, command: string) => `Unknown prepared statement handler (${name}) given to ${command}`,
  ),
  collationMismatch: defineSqlError(
    1253,
    "42000",
    (collation: string, charset: string) => `COLLATION '${collation}' is not valid for CHARACTER SET '${charset}'`,
  ),
  truncatedValue: defineSqlError(1292, "22007", (name: string, value: string) => `Truncated incorrect ${name} value: '${value}'`),
  notPreparable: defineSqlError(1295, "HY000", () => "This command is not supported in the prepared statement protocol"),
  unknownSavepoint: defineSqlError(1305, "42000", (name: string) => `SAVEPOINT ${name} does not exist`),
  interrupted: defineSqlError(1317, "70100", () => "Query execution was interrupted"),
  noData: defineSqlError(1329, "02000", () => "No data - zero rows fetched, selected, or processed"),
  tooManyParameters: defineSqlError(1390, "HY000", () => "Prepared statement contains too many placeholders"),
  tooDeep: defineSqlError(1436, "HY000", () => "The statement is nested too deeply; split it into simpler ones"),
  tooManyPrepared: defineSqlError(
    1461,
    "42000",
    (countMax: number) => `Can't create more than max_prepared_stmt_count statements (current value: ${countMax})`,
  ),
  inTransaction: defineSqlError(1568, "25001", () => "Transaction characteristics can't be changed while a transaction is in progress"),
  readOnly: defineSqlError(1792, "25006", () => "Cannot execute statement in a READ ONLY transaction"),
  internal: defineSqlError(1815, "HY000", (cause: string) => `Internal error: ${cause}; see the server's log`),
  timeLimit: defineSqlError(3024, "HY000", () => "Query execution was interrupted, maximum statement execution time exceeded"),
  badLockName: defineSqlError(3057, "42000", (lengthMax: number) => `The name of a lock must have 1 to ${lengthMax} characters`),
};

/** Any failure as a client receives it. */
export function toSqlError(error: unknown): SqlError {
  if (error instanceof SqlError) return error;
  if (error instanceof SqlParseError) return new SqlError(error.errno, error.sqlState, error.message);
  if (error instanceof RangeError && error.message.includes("call stack")) return sessionErrors.tooDeep();
  return Object.assign(sessionErrors.internal(causeText(error)), { cause: error });
}
