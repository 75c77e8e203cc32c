/** SELECT, set operations and common table expressions. */
import type { CommonTable, Expression, Limit, Locking, Query, QueryBody, Select, SelectItem, TableReference, With } from "./ast.ts";
import { decodeBytes, decodeLoosely } from "./decode-bytes.ts";
import { numberLiteral, parseUserVariable } from "./parse-atoms.ts";
import { parseExpression, parseWhere } from "./parse-expression.ts";
import { parseTableReferences } from "./parse-from.ts";
import { parseOrderBy, parseWindow } from "./parse-window.ts";
import type { SqlCursor } from "./sql-cursor.ts";

const labelBytesMax = 255;

export function parseQuery(cursor: SqlCursor, first?: Query): Query {
  return first === undefined ? parseQueryAfterWith(cursor, parseWith(cursor)) : parseQueryAfterWith(cursor, undefined, unwrap(first));
}

export function parseQueryAfterWith(cursor: SqlCursor, common: With | undefined, first = parseOperand(cursor)): Query {
  const body = parseUnions(cursor, first);
  const orderBy = parseOrderBy(cursor);
  const written = parseLimit(cursor);
  const limit = written && first.kind === "select" && first.countsAllRows ? { ...written, countsAllRows: true } : written;
  parseInto(cursor);
  const locking = parseLocking(cursor);
  parseInto(cursor);
  const query: Query = { kind: "query", with: common, body, orderBy, limit, locking };
  return body.kind === "query" && !hasClauses(query) ? body : query;
}

const hasClauses = (query: Query) => query.orderBy.length > 0 || (query.with ?? query.limit ?? query.locking) !== undefined;
const unwrap = (query: Query): QueryBody => (hasClauses(query) ? query : query.body);

/** `SELECT items [FROM from]`, for the statements that are shorthands of it. */
export function simpleQuery(items: readonly SelectItem[], from?: TableReference): Query {
  const clauses = { where: undefined, groupBy: [], rollup: false, having: undefined, windows: [] };
  const body: Select = { kind: "select", distinct: false, straightJoin: false, items, from, ...clauses };
  return { kind: "query", with: undefined, body, orderBy: [], limit: undefined, locking: undefined };
}

export function parseWith(cursor: SqlCursor): With | undefined {
  return cursor.eat("WITH") ? { recursive: cursor.eat("RECURSIVE"), tables: cursor.list(parseCommonTable) } : undefined;
}

function parseCommonTable(cursor: SqlCursor): CommonTable {
  const name = cursor.identifier("a name for the common table expression");
  const columns = cursor.columnNames();
  cursor.expect("AS");
  return { name, columns, query: cursor.inParentheses(() => cursor.subquery()) };
}

function parseUnions(cursor: SqlCursor, first: QueryBody): QueryBody {
  let left = parseIntersections(cursor, first);
  while (cursor.atOneOf("UNION", "EXCEPT")) {
    const operator = cursor.take().keyword === "UNION" ? "union" : "except";
    const all = parseAll(cursor);
    left = cursor.chained({ kind: "setOperation", operator, all, left, right: parseIntersections(cursor, parseOperand(cursor)) });
  }
  return left;
}

function parseIntersections(cursor: SqlCursor, first: QueryBody): QueryBody {
  let left = first;
  while (cursor.eat("INTERSECT")) {
    left = cursor.chained({ kind: "setOperation", operator: "intersect", all: parseAll(cursor), left, right: parseOperand(cursor) });
  }
  return left;
}

const parseAll = (cursor: SqlCursor) => cursor.eatOneOf("ALL", "DISTINCT") === "ALL";

function parseOperand(cursor: SqlCursor): QueryBody {
  if (cursor.at("(")) return unwrap(cursor.inParentheses(() => cursor.subquery()));
  if (cursor.eat("VALUES")) return parseValues(cursor);
  if (!cursor.eat("TABLE")) return parseSelect(cursor);
  return simpleQuery([{ kind: "star" }], { kind: "table", table: cursor.table(), alias: undefined, indexHints: [] }).body;
}

function parseValues(cursor: SqlCursor): QueryBody {
  const rows = cursor.list(() => {
    cursor.expect("ROW");
    const values = cursor.inParentheses(() => cursor.list(parseExpression));
    return simpleQuery(values.map((expression, at) => ({ kind: "expression", expression, alias: undefined, label: `column_${at}` }))).body;
  });
  return rows.reduce((left, right) => cursor.chained({ kind: "setOperation", operator: "union", all: true, left, right }));
}

function parseSelect(cursor: SqlCursor): Select {
  cursor.expect("SELECT");
  const options = parseSelectOptions(cursor);
  const items = cursor.list(parseSelectItem);
  parseInto(cursor);
  const from = cursor.eat("FROM") && !cursor.eat("DUAL") ? parseTableReferences(cursor) : undefined;
  const where = parseWhere(cursor);
  const groupBy = cursor.eat("GROUP", "BY") ? cursor.list(parseExpression) : [];
  const rollup = groupBy.length > 0 && cursor.eat("WITH", "ROLLUP");
  const having = cursor.eat("HAVING") ? parseExpression(cursor) : undefined;
  const windows = cursor.eat("WINDOW") ? cursor.list(parseNamedWindow) : [];
  return { kind: "select", ...options, items, from, where, groupBy, rollup, having, windows };
}

function parseSelectOptions(cursor: SqlCursor): Pick<Select, "distinct" | "straightJoin" | "countsAllRows"> {
  const options: { distinct: boolean; straightJoin: boolean; countsAllRows?: boolean } = { distinct: false, straightJoin: false };
  for (;;) {
    if (cursor.isNested && cursor.at("SQL_CALC_FOUND_ROWS")) cursor.unsupported("SQL_CALC_FOUND_ROWS inside parentheses");
    if (cursor.eat("DISTINCT") || cursor.eat("DISTINCTROW")) options.distinct = true;
    else if (cursor.eat("STRAIGHT_JOIN")) options.straightJoin = true;
    else if (cursor.eat("SQL_CALC_FOUND_ROWS")) options.countsAllRows = true;
    // Both ask for what happens anyway: results are never cached.
    else if (cursor.eat("ALL") || cursor.eat("SQL_NO_CACHE")) continue;
    else if (!cursor.skipOneOf("HIGH_PRIORITY", "SQL_SMALL_RESULT", "SQL_BIG_RESULT", "SQL_BUFFER_RESULT")) return options;
  }
}

function parseNamedWindow(cursor: SqlCursor): Select["windows"][number] {
  const name = cursor.identifier("a window name");
  cursor.expect("AS");
  return { name, window: parseWindow(cursor) };
}

export function parseSelectItem(cursor: SqlCursor): SelectItem {
  if (cursor.eat("*")) return { kind: "star" };
  if (atQualifiedStar(cursor)) {
    const { name, ...schema } = cursor.table();
    cursor.expect(".", "*");
    return { kind: "star", ...schema, table: name };
  }
  const { start } = cursor.peek();
  const expression = parseExpression(cursor);
  const label = labelOf(expression, cursor.text.slice(start, cursor.takenEnd));
  return { kind: "expression", expression, alias: parseColumnAlias(cursor), label };
}

function atQualifiedStar(cursor: SqlCursor): boolean {
  if (!cursor.atName() || cursor.peek(1).keyword !== ".") return false;
  return cursor.peek(2).keyword === "*" || (cursor.peek(3).keyword === "." && cursor.peek(4).keyword === "*");
}

function labelOf(expression: Expression, written: string): string {
  if (expression.kind === "column") return expression.name;
  if (expression.kind === "literal" && expression.type === "null") return "NULL";
  const label = expression.kind === "literal" && expression.type === "string" ? expression.value : written;
  return decodeLoosely(label.slice(0, labelBytesMax));
}

function parseColumnAlias(cursor: SqlCursor): string | undefined {
  const isAnnounced = cursor.eat("AS");
  const { kind } = cursor.peek();
  if (kind === "string" || kind === "name") return decodeBytes(cursor.take().text);
  return isAnnounced || cursor.atIdentifier() ? cursor.identifier("an alias") : undefined;
}

function parseInto(cursor: SqlCursor): void {
  if (!cursor.at("INTO")) return;
  cursor.refuse("INTO", "OUTFILE");
  cursor.refuse("INTO", "DUMPFILE");
  if (cursor.isNested || cursor.into !== undefined) cursor.fail("INTO is allowed once, in the outermost SELECT");
  cursor.take();
  cursor.into = cursor.list(() => parseUserVariable(cursor).name);
}

export function parseLimit(cursor: SqlCursor): Limit | undefined {
  if (!cursor.eat("LIMIT")) return undefined;
  const first = parseRowCount(cursor);
  if (cursor.eat(",")) return { count: parseRowCount(cursor), offset: first };
  return { count: first, offset: cursor.eat("OFFSET") ? parseRowCount(cursor) : undefined };
}

export function parseRowCount(cursor: SqlCursor): Limit["count"] {
  if (cursor.at("?")) return cursor.parameter();
  const { kind, text } = cursor.peek();
  if (kind !== "number" || !/^\d{1,20}$/.test(text)) cursor.fail("expected a number of rows");
  return numberLiteral(cursor.take().text);
}

function parseLocking(cursor: SqlCursor): Locking | undefined {
  if (cursor.eat("LOCK", "IN", "SHARE", "MODE")) return { mode: "share", wait: "wait", tables: [] };
  if (!cursor.eat("FOR")) return undefined;
  const mode = cursor.expectOneOf("UPDATE", "SHARE") === "UPDATE" ? "update" : "share";
  const tables = cursor.eat("OF") ? cursor.list(() => cursor.table()) : [];
  if (cursor.eat("SKIP", "LOCKED")) return { mode, wait: "skipLocked", tables };
  return { mode, wait: cursor.eat("NOWAIT") ? "nowait" : "wait", tables };
}
