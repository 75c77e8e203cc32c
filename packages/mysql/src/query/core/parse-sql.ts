/** The parser of the SQL server. It reads the text once, never backtracks, and throws only `SqlParseError`. */
import { utf8ByteString } from "../../core/charset.ts";
import type { ByteString } from "../../core/value.ts";
import { syntaxErrorOf } from "../../ddl/core/errors.ts";
import type { Expression, ParsedStatement, Query } from "./ast.ts";
import { decodeLoosely } from "./decode-bytes.ts";
import { parseErrors } from "./errors.ts";
import { parseArithmetic, parseExpression } from "./parse-expression.ts";
import { parseQuery } from "./parse-query.ts";
import { parseAnyStatement } from "./parse-statement.ts";
import { readHints } from "./read-hints.ts";
import { type Grammar, SqlCursor, serverDialect } from "./sql-cursor.ts";

const grammar: Grammar = { expression: parseExpression, arithmetic: parseArithmetic, query: parseQuery };

/** Later stages walk trees by recursion. */
const heightMax = 500;
/** With fewer chained nodes the limit on nesting is enough, and the tree need not be measured. */
const unmeasuredChainsMax = 100;
const excerptBytesMax = 80;

/** Skipping these cannot change a result. Any other clause that a rule skips is refused. */
const harmlessClauses = new Set([
  ..."CASCADE CONCURRENT DELAYED HIGH_PRIORITY LOW_PRIORITY QUICK RESTRICT SQL_BIG_RESULT SQL_BUFFER_RESULT SQL_SMALL_RESULT".split(" "),
  "FOR in an index hint",
  "the name of a primary key",
  "the type keyword of a default value",
]);

/** The statements of a text. Each is parsed when it is asked for, so those before a syntax error can run. */
export function* parseSql(text: ByteString, sqlMode = ""): Generator<ParsedStatement, void> {
  const skipped = new Set<string>();
  const hints: string[] = [];
  const cursor = openCursor(text, sqlMode, skipped, hints);
  let next = findStatement(cursor);
  while (next !== "end") {
    if (next !== "statement") throw next.error;
    const { start } = cursor.peek();
    const statement = parseWhole(cursor, parseAnyStatement);
    const written = text.slice(start, cursor.takenEnd);
    const { parameterCount } = cursor;
    const { end } = cursor.peek();
    const hinted = readHints(hints.splice(0).join(" "), statement);
    const ignored = [...hinted.ignored, ...skipped];
    skipped.clear();
    cursor.startStatement();
    next = findStatement(cursor);
    yield { ...hinted, statement, parameterCount, text: written, last: next === "end", ignored, end };
  }
}

/** An expression from a stored definition: a default, a CHECK or a generated column. */
export function parseSqlExpression(sql: string): Expression {
  return parseFragment(sql, parseExpression);
}

/** A query from a stored definition. */
export function parseSqlQuery(sql: string): Query {
  return parseFragment(sql, (cursor) => cursor.subquery());
}

export function parseFragment<T extends object>(sql: string, rule: (cursor: SqlCursor) => T): T {
  return parseWhole(openCursor(utf8ByteString(sql), "", new Set(), []), (cursor) => {
    const tree = rule(cursor);
    return cursor.at(";") ? cursor.fail("unexpected semicolon") : tree;
  });
}

function openCursor(text: ByteString, sqlMode: string, skipped: Set<string>, hints: string[]): SqlCursor {
  const onSkip = (clause: string) => {
    if (!harmlessClauses.has(clause)) throw parseErrors.unsupported(clause);
    skipped.add(clause);
  };
  return new SqlCursor(text, { ...serverDialect(sqlMode), onSkip, onHints: (found) => hints.push(found) }, grammar);
}

/** An error in the first token belongs to the next statement, so it is returned. */
function findStatement(cursor: SqlCursor): "statement" | "end" | { error: unknown } {
  try {
    while (cursor.eat(";"));
    return cursor.peek().kind === "end" ? "end" : "statement";
  } catch (error) {
    return { error: forClient(error, cursor.text) };
  }
}

function parseWhole<T extends object>(cursor: SqlCursor, rule: (cursor: SqlCursor) => T): T {
  try {
    const tree = rule(cursor);
    if (!cursor.atEnd()) cursor.fail("expected the end of the statement");
    if (cursor.chainedCount > unmeasuredChainsMax) checkHeight(tree, 0);
    return tree;
  } catch (error) {
    throw forClient(error, cursor.text);
  }
}

function checkHeight(node: object, height: number): void {
  if (height > heightMax) throw parseErrors.tooDeep(heightMax);
  for (const child of Object.values(node) as unknown[]) {
    if (typeof child === "object" && child !== null) checkHeight(child, Array.isArray(child) ? height : height + 1);
  }
}

function forClient(error: unknown, text: ByteString): unknown {
  const place = syntaxErrorOf(error);
  if (place === undefined) return error;
  return parseErrors.syntax(place.why, decodeLoosely(text.slice(place.offset, place.offset + excerptBytesMax)), place.line);
}
