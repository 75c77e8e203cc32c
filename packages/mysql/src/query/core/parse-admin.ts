/** ADMIN statements and table maintenance. */
import type { Admin, MaintainTables } from "./ast.ts";
import { parseWhere } from "./parse-expression.ts";
import type { SqlCursor } from "./sql-cursor.ts";

const parseTables = (cursor: SqlCursor) => cursor.list(() => cursor.table());
const parseIndex = (cursor: SqlCursor) => ({ table: cursor.table(), index: cursor.anyName("an index name") });

export function parseAdmin(cursor: SqlCursor): Admin {
  const kind = "admin";
  cursor.expect("ADMIN");
  if (cursor.eat("CHECK", "TABLE")) return { kind, action: "checkTable", tables: parseTables(cursor) };
  if (cursor.eat("CHECKSUM", "TABLE")) return { kind, action: "checksumTable", tables: parseTables(cursor) };
  if (cursor.eat("RECOVER", "INDEX")) return { kind, action: "recoverIndex", ...parseIndex(cursor) };
  if (cursor.eat("CLEANUP", "INDEX")) return { kind, action: "cleanupIndex", ...parseIndex(cursor) };
  if (cursor.eat("CANCEL", "DDL", "JOBS")) return { kind, action: "cancelDdlJobs", ids: cursor.list(() => cursor.integer("a job id")) };
  if (cursor.eat("CHECK", "INDEX")) {
    return { kind, action: "checkIndex", ...parseIndex(cursor), ranges: cursor.at("(") ? cursor.list(parseHandleRange) : [] };
  }
  if (cursor.eat("SHOW", "DDL", "JOBS")) {
    const count = cursor.peek().kind === "number" ? cursor.integer("the number of jobs") : undefined;
    return { kind, action: "showDdlJobs", count, where: parseWhere(cursor) };
  }
  return cursor.unsupportedVariant("ADMIN");
}

function parseHandleRange(cursor: SqlCursor): { start: bigint; end: bigint } {
  return cursor.inParentheses(() => {
    const start = parseHandle(cursor);
    cursor.expect(",");
    return { start, end: parseHandle(cursor) };
  });
}

function parseHandle(cursor: SqlCursor): bigint {
  const sign = cursor.eat("-") ? -1n : 1n;
  if (!/^\d{1,20}$/.test(cursor.peek().text)) cursor.fail("expected an integer handle");
  return sign * BigInt(cursor.take().text);
}

export function parseMaintenance(cursor: SqlCursor): MaintainTables {
  const action = cursor.expectOneOf("ANALYZE", "CHECK", "OPTIMIZE") as MaintainTables["action"];
  // There is no binlog to write to.
  cursor.eatOneOf("NO_WRITE_TO_BINLOG", "LOCAL");
  cursor.expectOneOf("TABLE", "TABLES");
  const tables = parseTables(cursor);
  if (cursor.atOneOf("UPDATE", "DROP")) cursor.unsupported("histograms");
  // The check is always complete, which satisfies each of these.
  if (action === "CHECK") while (cursor.atOneOf("QUICK", "FAST", "MEDIUM", "EXTENDED", "CHANGED")) cursor.take();
  return { kind: "maintainTables", action, tables };
}
