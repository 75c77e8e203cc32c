/** Statements about the session: transactions, SET, prepared statements, table locks. */
import type { Expression, IsolationLevel, SessionStatement, SetItem, Statement, SystemVariable, TransactionStatement } from "./ast.ts";
import { parseSetPassword } from "./parse-account.ts";
import { parseUserVariable, parseVariable, stringLiteral } from "./parse-atoms.ts";
import { parseValue } from "./parse-expression.ts";
import { parseTableAlias } from "./parse-from.ts";
import type { SqlCursor } from "./sql-cursor.ts";

type Scope = SystemVariable["scope"];

export function parseBegin(cursor: SqlCursor): TransactionStatement {
  cursor.expect("BEGIN");
  const mode = (["optimistic", "pessimistic"] as const).find((word) => cursor.eat(word.toUpperCase()));
  cursor.eat("WORK");
  return { kind: "begin", mode, readOnly: undefined, consistentSnapshot: false };
}

export function parseStartTransaction(cursor: SqlCursor): TransactionStatement {
  cursor.expect("START");
  if (cursor.atOneOf("SLAVE", "REPLICA", "GROUP_REPLICATION")) cursor.unsupported("binlog replication");
  cursor.expect("TRANSACTION");
  let readOnly: boolean | undefined;
  let consistentSnapshot = false;
  for (let hasMore = !cursor.atEnd(); hasMore; hasMore = cursor.eat(",")) {
    if (cursor.eat("WITH", "CONSISTENT", "SNAPSHOT")) consistentSnapshot = true;
    else readOnly = parseReadOnly(cursor, readOnly);
  }
  return { kind: "begin", mode: undefined, readOnly, consistentSnapshot };
}

function parseReadOnly(cursor: SqlCursor, earlier: boolean | undefined): boolean {
  if (earlier !== undefined) cursor.fail("the access mode is already given");
  cursor.expect("READ");
  return cursor.expectOneOf("ONLY", "WRITE") === "ONLY";
}

/** COMMIT and ROLLBACK. */
export function parseCompletion(cursor: SqlCursor): TransactionStatement {
  const kind = cursor.take().keyword === "COMMIT" ? "commit" : "rollback";
  cursor.eat("WORK");
  if (kind === "rollback" && cursor.eat("TO")) {
    cursor.eat("SAVEPOINT");
    return { kind: "rollbackToSavepoint", name: cursor.identifier("a savepoint name") };
  }
  const chain = !cursor.eat("AND", "NO", "CHAIN") && cursor.eat("AND", "CHAIN");
  if (!cursor.eat("NO", "RELEASE")) cursor.refuse("RELEASE");
  return { kind, chain };
}

export function parseSavepoint(cursor: SqlCursor): TransactionStatement {
  const kind = cursor.eat("RELEASE") ? "releaseSavepoint" : "savepoint";
  cursor.expect("SAVEPOINT");
  return { kind, name: cursor.identifier("a savepoint name") };
}

export function parseScope(cursor: SqlCursor): Scope {
  if (cursor.atOneOf("PERSIST", "PERSIST_ONLY")) cursor.unsupported("SET PERSIST; use SET GLOBAL");
  if (cursor.eat("GLOBAL")) return "global";
  return cursor.eat("SESSION") || cursor.eat("LOCAL") ? "session" : undefined;
}

export function parseSet(cursor: SqlCursor): Statement {
  cursor.refuse("SET", "STATEMENT");
  cursor.refuse("SET", "RESOURCE", "GROUP");
  cursor.expect("SET");
  if (cursor.eat("PASSWORD")) return parseSetPassword(cursor);
  if (cursor.at("ROLE") || cursor.at("DEFAULT", "ROLE")) cursor.unsupported("roles");
  let scope = parseScope(cursor);
  if (cursor.eat("TRANSACTION")) return parseSetTransaction(cursor, scope);
  const items = cursor.list(() => {
    // GLOBAL and SESSION also apply to the names that follow.
    scope = parseScope(cursor) ?? scope;
    return parseSetItem(cursor, scope ?? "session");
  });
  return { kind: "set", items };
}

function parseSetItem(cursor: SqlCursor, scope: Scope): SetItem {
  const nameOrDefault = (what: string) => (cursor.eat("DEFAULT") ? undefined : cursor.lowerCaseName(what));
  if (cursor.eatCharacterSet()) return { kind: "characterSet", charset: nameOrDefault("a character set") };
  if (cursor.eat("NAMES")) {
    return {
      kind: "names",
      charset: nameOrDefault("a character set"),
      collation: cursor.eat("COLLATE") ? nameOrDefault("a collation") : undefined,
    };
  }
  const variable =
    cursor.peek().kind === "variable"
      ? parseVariable(cursor)
      : ({ kind: "systemVariable", scope, name: cursor.identifier("a variable name").toLowerCase() } as const);
  if (!cursor.eat(":=")) cursor.expect("=");
  return { kind: "variable", variable, value: variable.kind === "userVariable" ? cursor.expression() : parseSetting(cursor) };
}

function parseSetting(cursor: SqlCursor): Expression {
  if (cursor.atOneOf("ON", "ALL", "BINARY", "ROW", "SYSTEM")) return stringLiteral(cursor.take().text);
  const first = cursor.peek();
  const value = parseValue(cursor);
  return value.kind === "column" && cursor.takenEnd === first.end ? stringLiteral(first.text) : value;
}

const isolationLevels: readonly IsolationLevel[] = ["READ-UNCOMMITTED", "READ-COMMITTED", "REPEATABLE-READ", "SERIALIZABLE"];

function parseSetTransaction(cursor: SqlCursor, scope: Scope): TransactionStatement {
  let isolation: IsolationLevel | undefined;
  let readOnly: boolean | undefined;
  do {
    if (isolation === undefined && cursor.eat("ISOLATION", "LEVEL")) {
      isolation = isolationLevels.find((level) => cursor.eat(...level.split("-"))) ?? cursor.fail("expected an isolation level");
    } else readOnly = parseReadOnly(cursor, readOnly);
  } while (cursor.eat(","));
  return { kind: "setTransaction", scope, isolation, readOnly };
}

export function parseUse(cursor: SqlCursor): SessionStatement {
  cursor.expect("USE");
  return { kind: "use", schema: cursor.identifier("a database name") };
}

export function parsePrepare(cursor: SqlCursor): SessionStatement {
  cursor.expect("PREPARE");
  const name = cursor.identifier("a statement name");
  cursor.expect("FROM");
  const source = cursor.peek().kind === "variable" ? parseUserVariable(cursor) : stringLiteral(cursor.string("a statement"));
  return { kind: "prepare", name, source };
}

export function parseExecute(cursor: SqlCursor): SessionStatement {
  cursor.expect("EXECUTE");
  const name = cursor.identifier("a statement name");
  return { kind: "execute", name, variables: cursor.eat("USING") ? cursor.list(() => parseUserVariable(cursor).name) : [] };
}

export function parseDeallocate(cursor: SqlCursor): SessionStatement {
  cursor.expectOneOf("DEALLOCATE", "DROP");
  cursor.expect("PREPARE");
  return { kind: "deallocate", name: cursor.identifier("a statement name") };
}

/** LOCK TABLES and UNLOCK TABLES. */
export function parseTableLocks(cursor: SqlCursor): SessionStatement {
  const isUnlock = cursor.take().keyword === "UNLOCK";
  if (cursor.at("INSTANCE") || cursor.at("TABLES", "FOR", "BACKUP")) cursor.unsupported("backup locks");
  cursor.expectOneOf("TABLES", "TABLE");
  if (isUnlock) return { kind: "unlockTables" };
  const locks = cursor.list(() => {
    const table = cursor.table();
    // A lock covers the table under any alias, and READ LOCAL equals READ for transactional tables.
    parseTableAlias(cursor);
    cursor.skipOneOf("LOW_PRIORITY");
    const isRead = cursor.eat("READ", "LOCAL") || cursor.expectOneOf("READ", "WRITE") === "READ";
    return { table, mode: isRead ? "read" : "write" } as const;
  });
  return { kind: "lockTables", locks };
}

export function parseFlush(cursor: SqlCursor): SessionStatement {
  cursor.expect("FLUSH");
  // There is no binlog to write to.
  cursor.eatOneOf("NO_WRITE_TO_BINLOG", "LOCAL");
  if (cursor.eat("PRIVILEGES")) return { kind: "flush", what: "privileges" };
  if (!cursor.eat("TABLES") && !cursor.eat("TABLE")) cursor.unsupported(`FLUSH ${cursor.anyName("what to flush").toUpperCase()}`);
  if (cursor.atIdentifier()) cursor.unsupported("FLUSH TABLES with a list of tables");
  return { kind: "flush", what: cursor.eat("WITH", "READ", "LOCK") ? "tablesWithReadLock" : "tables" };
}

export function parseKill(cursor: SqlCursor): SessionStatement {
  cursor.expect("KILL");
  cursor.eat("TIDB");
  return { kind: "kill", queryOnly: cursor.eatOneOf("QUERY", "CONNECTION") === "QUERY", id: cursor.expression() };
}
