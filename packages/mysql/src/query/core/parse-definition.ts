/** CREATE, ALTER and DROP. Views are parsed here; tables and databases by the DDL parser. */
import { type Token, tokensSql } from "../../ddl/core/lexer.ts";
import { parseOne } from "../../ddl/core/parser.ts";
import type { CreateView, Ddl, DropViews, Statement } from "./ast.ts";
import { decodeBytes, decodeStrings } from "./decode-bytes.ts";
import { parseErrors } from "./errors.ts";
import { parseAccount, parseUserStatement } from "./parse-account.ts";
import { parseDeallocate } from "./parse-session.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export function parseDefinition(cursor: SqlCursor): Statement {
  if (cursor.peek(1).keyword === "USER") return parseUserStatement(cursor);
  if (cursor.at("DROP", "PREPARE")) return parseDeallocate(cursor);
  if (cursor.eat("DROP", "VIEW")) return parseDropViews(cursor);
  const { keyword } = cursor.peek(cursor.at("CREATE", "OR", "REPLACE") ? 3 : 1);
  return ["VIEW", "ALGORITHM", "DEFINER", "SQL"].includes(keyword) ? parseView(cursor) : parseDdl(cursor);
}

/** The DDL parser recognises every statement of MySQL, so it also separates unsupported statements from syntax errors. */
export function parseDdl(cursor: SqlCursor): Ddl {
  const { result: statement, tokens } = cursor.recording(() => parseOne(cursor));
  if (statement.kind === "other") return cursor.unsupported(`${statement.what.toUpperCase()} statements`);
  const placeholder = tokens.find((token) => token.keyword === "?");
  if (placeholder !== undefined) cursor.fail("a definition cannot contain placeholders", placeholder);
  if ("asSelect" in statement) checkOperators(cursor, tokens, "CREATE TABLE ... SELECT");
  return { kind: "ddl", statement: decodeStrings(statement) };
}

function parseDropViews(cursor: SqlCursor): DropViews {
  const ifExists = cursor.eat("IF", "EXISTS");
  const views = cursor.list(() => cursor.table());
  cursor.skipOneOf("RESTRICT", "CASCADE");
  return { kind: "dropViews", views, ifExists };
}

function parseView(cursor: SqlCursor): CreateView {
  const choice = <T extends string>(...words: T[]) => cursor.expectOneOf(...words).toLowerCase() as Lowercase<T>;
  const mode = cursor.eat("CREATE", "OR", "REPLACE") ? "replace" : choice("CREATE", "ALTER");
  const algorithm = cursor.eat("ALGORITHM", "=") ? choice("UNDEFINED", "MERGE", "TEMPTABLE") : "undefined";
  const definer = cursor.eat("DEFINER", "=") ? parseAccount(cursor) : "currentUser";
  if (cursor.atOneOf("TRIGGER", "PROCEDURE", "FUNCTION", "EVENT")) cursor.unsupported(`${cursor.peek().keyword} definitions`);
  const security = cursor.eat("SQL", "SECURITY") ? choice("DEFINER", "INVOKER") : "definer";
  cursor.expect("VIEW");
  const view = cursor.table();
  const columns = cursor.columnNames();
  cursor.expect("AS");
  const { result: query, tokens } = cursor.recording(() => cursor.subquery());
  if (cursor.at("WITH")) cursor.unsupported("WITH CHECK OPTION");
  return { kind: "createView", mode, view, columns, algorithm, definer, security, query, querySql: portableSql(cursor, tokens) };
}

function portableSql(cursor: SqlCursor, tokens: readonly Token[]): string {
  if (tokens.some(({ kind, keyword }) => kind === "variable" || keyword === "?")) throw parseErrors.variableInView();
  checkOperators(cursor, tokens, "a view");
  return decodeBytes(tokensSql(tokens));
}

/** A stored query is parsed again without the session's `sql_mode`. */
function checkOperators(cursor: SqlCursor, tokens: readonly Token[], place: string): void {
  for (const { keyword } of tokens) {
    if (keyword === "||" && cursor.modes.pipesAsConcat) cursor.unsupported(`|| in ${place} under PIPES_AS_CONCAT; use CONCAT()`);
    if (keyword === "NOT" && cursor.modes.highNotPrecedence) cursor.unsupported(`NOT in ${place} under HIGH_NOT_PRECEDENCE`);
  }
}
