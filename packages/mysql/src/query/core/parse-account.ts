/** Users and privileges. */
import { ifExists, ifNotExists } from "../../ddl/core/parse-table.ts";
import type { AccountReference, AccountStatement, GrantLevel, UserOptions, UserSpec } from "./ast.ts";
import { decodeBytes } from "./decode-bytes.ts";
import { parseBytes, parseUserVariable } from "./parse-atoms.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export function parseAccount(cursor: SqlCursor): AccountReference {
  if (cursor.eat("CURRENT_USER", "(", ")") || cursor.eat("CURRENT_USER") || cursor.eat("USER", "(", ")")) return "currentUser";
  const user = cursor.peek().kind === "string" ? decodeBytes(cursor.take().text) : cursor.identifier("a user name");
  // To the lexer, `@host` is a variable.
  return { user, host: cursor.peek().kind === "variable" ? parseUserVariable(cursor).name : "%" };
}

/** CREATE, ALTER, RENAME and DROP USER. */
export function parseUserStatement(cursor: SqlCursor): AccountStatement {
  const verb = cursor.take().keyword;
  cursor.expect("USER");
  if (verb === "CREATE") return { kind: "createUser", ifNotExists: false, ...ifNotExists(cursor), ...parseUserOptions(cursor) };
  if (verb === "ALTER") return { kind: "alterUser", ifExists: false, ...ifExists(cursor), ...parseUserOptions(cursor) };
  if (verb === "RENAME") return { kind: "renameUser", pairs: cursor.list(parseRenaming) };
  return { kind: "dropUser", ifExists: false, ...ifExists(cursor), accounts: cursor.list(parseAccount) };
}

function parseRenaming(cursor: SqlCursor) {
  const from = parseAccount(cursor);
  cursor.expect("TO");
  return { from, to: parseAccount(cursor) };
}

/** These describe every account here. MySQL's SHOW CREATE USER prints them. */
const usualPasswordRules = ["EXPIRE NEVER", "EXPIRE DEFAULT", "HISTORY DEFAULT", "REUSE INTERVAL DEFAULT", "REQUIRE CURRENT DEFAULT"];

const unsupportedOptions =
  "ATTRIBUTE COMMENT DEFAULT DISCARD FAILED_LOGIN_ATTEMPTS PASSWORD PASSWORD_LOCK_TIME REPLACE REQUIRE RETAIN WITH".split(" ");

function parseUserOptions(cursor: SqlCursor): UserOptions {
  const users = cursor.list(parseUserSpec);
  let requireTls: boolean | undefined;
  let locked: boolean | undefined;
  for (;;) {
    if (cursor.eat("REQUIRE", "SSL")) requireTls = true;
    else if (cursor.eat("REQUIRE", "NONE")) requireTls = false;
    else if (cursor.eat("ACCOUNT")) locked = cursor.expectOneOf("LOCK", "UNLOCK") === "LOCK";
    else if (!usualPasswordRules.some((rule) => cursor.eat("PASSWORD", ...rule.split(" ")))) break;
  }
  if (cursor.atOneOf(...unsupportedOptions))
    cursor.unsupported(`the account option ${cursor.peek().keyword} ${cursor.peek(1).keyword}`.trim());
  return { users, requireTls, locked };
}

function parseUserSpec(cursor: SqlCursor): UserSpec {
  const account = parseAccount(cursor);
  if (!cursor.eat("IDENTIFIED")) return { account };
  const user: UserSpec = cursor.eat("WITH") ? { account, plugin: cursor.lowerCaseName("an authentication plugin") } : { account };
  if (user.plugin !== undefined && !cursor.at("BY"))
    return cursor.eat("AS") ? { ...user, hash: parseBytes(cursor, "a password hash") } : user;
  cursor.expect("BY");
  cursor.refuse("RANDOM", "PASSWORD");
  return { ...user, password: cursor.string("a password") };
}

/** After SET PASSWORD. */
export function parseSetPassword(cursor: SqlCursor): AccountStatement {
  const account = cursor.eat("FOR") ? parseAccount(cursor) : "currentUser";
  cursor.refuse("TO", "RANDOM");
  cursor.expect("=");
  const users: UserSpec[] = [{ account, password: cursor.string("a password") }];
  return { kind: "alterUser", ifExists: false, users, requireTls: undefined, locked: undefined };
}

export function parseGrant(cursor: SqlCursor): AccountStatement {
  cursor.expect("GRANT");
  const privileges = cursor.list(parsePrivilege);
  const level = parseLevel(cursor);
  cursor.expect("TO");
  const accounts = cursor.list(parseAccount);
  if (cursor.at("IDENTIFIED")) cursor.unsupported("a password in GRANT; run CREATE USER first");
  if (cursor.eat("WITH", "GRANT", "OPTION")) privileges.push("GRANT OPTION");
  return { kind: "grant", privileges, level, accounts };
}

export function parseRevoke(cursor: SqlCursor): AccountStatement {
  cursor.refuse("REVOKE", "IF", "EXISTS");
  cursor.expect("REVOKE");
  const privileges = cursor.list(parsePrivilege);
  if (privileges.join() === "ALL,GRANT OPTION" && cursor.eat("FROM")) return { kind: "revokeAll", accounts: cursor.list(parseAccount) };
  const level = parseLevel(cursor);
  cursor.expect("FROM");
  return { kind: "revoke", privileges, level, accounts: cursor.list(parseAccount) };
}

function parsePrivilege(cursor: SqlCursor): string {
  if (cursor.eat("ALL", "PRIVILEGES")) return "ALL";
  cursor.refuse("PROXY");
  const words: string[] = [];
  while (cursor.peek().kind === "word" && !cursor.atOneOf("ON", "TO", "FROM")) words.push(cursor.take().keyword);
  if (cursor.at("(")) cursor.unsupported("column privileges");
  if (["string", "name", "variable"].includes(cursor.peek().kind)) cursor.unsupported("roles");
  return words.length > 0 ? words.join(" ") : cursor.fail("expected a privilege");
}

function parseLevel(cursor: SqlCursor): GrantLevel {
  if (cursor.atOneOf("TO", "FROM")) cursor.unsupported("roles");
  cursor.expect("ON");
  if (cursor.atOneOf("FUNCTION", "PROCEDURE")) cursor.unsupported("stored routines");
  cursor.eat("TABLE");
  if (cursor.eat("*")) return cursor.eat(".", "*") ? { kind: "global" } : { kind: "schema", schema: undefined };
  const table = cursor.table();
  return table.schema === undefined && cursor.eat(".", "*") ? { kind: "schema", schema: table.name } : { kind: "table", table };
}
