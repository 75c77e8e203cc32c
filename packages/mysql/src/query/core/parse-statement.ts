/** Chooses the rule for a statement by its first word. */
import type { Explain, Statement } from "./ast.ts";
import { parseGrant, parseRevoke, parseUserStatement } from "./parse-account.ts";
import { parseAdmin, parseMaintenance } from "./parse-admin.ts";
import { parseDdl, parseDefinition } from "./parse-definition.ts";
import { parseQueryAfterWith, parseSelectItem, parseWith, simpleQuery } from "./parse-query.ts";
import * as session from "./parse-session.ts";
import { parseDescribe, parseShow } from "./parse-show.ts";
import { parseDelete, parseInsert, parseLoadData, parseUpdate } from "./parse-write.ts";
import type { SqlCursor } from "./sql-cursor.ts";

const rules: Readonly<Record<string, (cursor: SqlCursor) => Statement>> = {
  ADMIN: parseAdmin,
  ALTER: parseDefinition,
  ANALYZE: parseMaintenance,
  BEGIN: session.parseBegin,
  CHECK: parseMaintenance,
  COMMIT: session.parseCompletion,
  CREATE: parseDefinition,
  DEALLOCATE: session.parseDeallocate,
  DESC: parseExplain,
  DESCRIBE: parseExplain,
  DO: parseDo,
  DROP: parseDefinition,
  EXECUTE: session.parseExecute,
  EXPLAIN: parseExplain,
  FLUSH: session.parseFlush,
  GRANT: parseGrant,
  KILL: session.parseKill,
  LOAD: parseLoadData,
  LOCK: session.parseTableLocks,
  OPTIMIZE: parseMaintenance,
  PREPARE: session.parsePrepare,
  RELEASE: session.parseSavepoint,
  RENAME: (cursor) => (cursor.at("RENAME", "USER") ? parseUserStatement(cursor) : parseDdl(cursor)),
  REVOKE: parseRevoke,
  ROLLBACK: session.parseCompletion,
  SAVEPOINT: session.parseSavepoint,
  SET: session.parseSet,
  SHOW: parseShow,
  START: session.parseStartTransaction,
  UNLOCK: session.parseTableLocks,
  USE: session.parseUse,
};

export function parseAnyStatement(cursor: SqlCursor): Statement {
  if (!atDataStatement(cursor)) return (rules[cursor.peek().keyword] ?? parseDdl)(cursor);
  const statement = parseDataStatement(cursor);
  return statement.kind === "query" && cursor.into !== undefined
    ? { kind: "selectInto", query: statement, variables: cursor.into }
    : statement;
}

const atDataStatement = (cursor: SqlCursor) => cursor.atQuery() || cursor.atOneOf("INSERT", "UPDATE", "DELETE", "REPLACE", "(");

function parseDataStatement(cursor: SqlCursor): Explain["statement"] {
  if (cursor.atOneOf("INSERT", "REPLACE")) return parseInsert(cursor);
  const common = parseWith(cursor);
  if (cursor.at("UPDATE")) return parseUpdate(cursor, common);
  return cursor.at("DELETE") ? parseDelete(cursor, common) : parseQueryAfterWith(cursor, common);
}

function parseExplain(cursor: SqlCursor): Statement {
  cursor.take();
  if (cursor.atIdentifier() && !cursor.at("FORMAT", "=")) return parseDescribe(cursor);
  const analyze = cursor.eat("ANALYZE");
  if (cursor.at("FORMAT")) cursor.unsupported("EXPLAIN FORMAT; use plain EXPLAIN");
  cursor.refuse("FOR", "CONNECTION");
  return { kind: "explain", analyze, statement: cursor.nested(parseDataStatement) };
}

function parseDo(cursor: SqlCursor): Statement {
  cursor.expect("DO");
  return { kind: "do", query: simpleQuery(cursor.list(parseSelectItem)) };
}
