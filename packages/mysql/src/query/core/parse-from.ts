/** Tables and joins. */

import { parseType } from "../../ddl/core/parse-column.ts";
import {
  type DerivedTable,
  type IndexHint,
  type Join,
  type JsonTable,
  type JsonTableColumn,
  type NamedTable,
  type Query,
  type TableReference,
} from "./ast.ts";
import { parseErrors } from "./errors.ts";
import { parseBytes } from "./parse-atoms.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export function parseTableReferences(cursor: SqlCursor, first = parseFactor(cursor)): TableReference {
  let left = parseJoins(cursor, first);
  while (cursor.eat(",")) left = cursor.chained({ kind: "join", type: "inner", left, right: parseJoins(cursor, parseFactor(cursor)) });
  return left;
}

type JoinKind = Pick<Join, "type" | "natural" | "straight">;

/**
 * A condition belongs to the nearest join that has none, as in `a LEFT JOIN b JOIN c ON x ON y`. So the joins that follow
 * are read first: if a condition comes after them they are the right operand, and otherwise they continue the chain.
 */
function parseJoins(cursor: SqlCursor, first: TableReference): TableReference {
  return applySteps(first, parseSteps(cursor));
}

type JoinStep = Omit<Join, "left">;

function applySteps(first: TableReference, steps: readonly JoinStep[]): TableReference {
  return steps.reduce<TableReference>((left, step) => ({ ...step, left }), first);
}

function parseSteps(cursor: SqlCursor): JoinStep[] {
  const steps: JoinStep[] = [];
  for (let kind = parseJoinKind(cursor); kind !== undefined; kind = parseJoinKind(cursor)) {
    const step = cursor.chained<JoinStep>({ kind: "join", ...kind, right: parseFactor(cursor) });
    if (kind.natural) {
      steps.push(step);
      continue;
    }
    const following = cursor.nested(parseSteps);
    const condition = parseCondition(cursor);
    if (condition === undefined) return kind.type === "inner" ? [...steps, step, ...following] : cursor.fail("expected ON or USING");
    steps.push({ ...step, ...condition, right: applySteps(step.right, following) });
  }
  return steps;
}

function parseJoinKind(cursor: SqlCursor): JoinKind | undefined {
  refuseFullJoin(cursor);
  if (cursor.eat("STRAIGHT_JOIN")) return { type: "inner", straight: true };
  if (!cursor.atOneOf("JOIN", "INNER", "CROSS", "LEFT", "RIGHT", "NATURAL")) return undefined;
  const natural = cursor.eat("NATURAL");
  const side = cursor.eatOneOf("LEFT", "RIGHT");
  if (side === undefined) cursor.eatOneOf("INNER", "CROSS");
  else cursor.eat("OUTER");
  cursor.expect("JOIN");
  return { type: (side?.toLowerCase() ?? "inner") as Join["type"], ...(natural && { natural }) };
}

/** Read as an alias, FULL would silently turn the join into an inner join. */
function refuseFullJoin(cursor: SqlCursor): void {
  cursor.refuse("FULL", "JOIN");
  cursor.refuse("FULL", "OUTER", "JOIN");
}

function parseCondition(cursor: SqlCursor): Pick<Join, "on" | "using"> | undefined {
  if (cursor.eat("USING")) return { using: cursor.columnNames() ?? cursor.fail("expected (") };
  return !cursor.at("ON", "DUPLICATE", "KEY") && cursor.eat("ON") ? { on: cursor.expression() } : undefined;
}

function parseFactor(cursor: SqlCursor): TableReference {
  if (cursor.eat("JSON_TABLE")) return parseJsonTable(cursor);
  if (cursor.eat("LATERAL")) {
    const query = cursor.inParentheses(() => cursor.subquery());
    return { ...parseDerived(cursor, query), lateral: true };
  }
  return cursor.at("(") ? asFactor(cursor, cursor.inParentheses(parseTablesOrQuery)) : parseNamedTable(cursor);
}

function parseTablesOrQuery(cursor: SqlCursor): TableReference | Query {
  if (cursor.atQuery()) return cursor.subquery();
  return cursor.nested(() => {
    if (!cursor.at("(")) return parseTableReferences(cursor);
    const first = cursor.inParentheses(parseTablesOrQuery);
    if (first.kind === "query" && (cursor.at(")") || cursor.atRestOfQuery())) return cursor.subquery(first);
    return parseTableReferences(cursor, asFactor(cursor, first));
  });
}

function asFactor(cursor: SqlCursor, inner: TableReference | Query): TableReference {
  return inner.kind === "query" ? parseDerived(cursor, inner) : inner;
}

function parseDerived(cursor: SqlCursor, query: Query): DerivedTable {
  const alias = parseTableAlias(cursor);
  if (alias === undefined) throw parseErrors.derivedWithoutAlias();
  return { kind: "derived", query, alias, columns: cursor.columnNames() };
}

function parseJsonTable(cursor: SqlCursor): JsonTable {
  cursor.expect("(");
  const document = cursor.expression();
  cursor.expect(",");
  const path = parseBytes(cursor, "a JSON path");
  cursor.expect("COLUMNS");
  const columns = cursor.inParentheses(() => cursor.list(parseJsonTableColumn));
  cursor.expect(")");
  return { kind: "jsonTable", document, path, columns, alias: parseTableAlias(cursor) ?? cursor.fail("expected an alias") };
}

function parseJsonTableColumn(cursor: SqlCursor): JsonTableColumn {
  if (cursor.at("NESTED", "PATH")) cursor.unsupported("NESTED PATH; join a second JSON_TABLE to a JSON column of the first");
  const name = cursor.identifier("a column name");
  if (cursor.eat("FOR", "ORDINALITY")) return { kind: "ordinality", name };
  const type = { ...parseType(cursor).type, ...(cursor.eat("COLLATE") && { collation: cursor.lowerCaseName("a collation") }) };
  const kind = cursor.eat("EXISTS") ? "exists" : "value";
  cursor.expect("PATH");
  const path = parseBytes(cursor, "a JSON path");
  // These spell out the default.
  while (cursor.eat("NULL", "ON")) cursor.expectOneOf("EMPTY", "ERROR");
  if (cursor.atOneOf("DEFAULT", "ERROR")) cursor.unsupported("DEFAULT or ERROR in a column of JSON_TABLE; use COALESCE()");
  return { kind, name, type, path };
}

export function parseTableAlias(cursor: SqlCursor): string | undefined {
  refuseFullJoin(cursor);
  cursor.refuse("AS", "OF");
  return cursor.eat("AS") || cursor.atIdentifier() ? cursor.identifier("an alias") : undefined;
}

export function parseNamedTable(cursor: SqlCursor, table = cursor.table()): NamedTable {
  cursor.refuse("PARTITION");
  const alias = parseTableAlias(cursor);
  const indexHints: IndexHint[] = [];
  while (cursor.atOneOf("USE", "FORCE", "IGNORE")) indexHints.push(parseIndexHint(cursor));
  return { kind: "table", table, alias, indexHints };
}

function parseIndexHint(cursor: SqlCursor): IndexHint {
  const kind = cursor.take().keyword.toLowerCase() as IndexHint["kind"];
  cursor.expectOneOf("INDEX", "KEY");
  if (cursor.eat("FOR", "JOIN") || cursor.eat("FOR", "ORDER", "BY") || cursor.eat("FOR", "GROUP", "BY"))
    cursor.skipped("FOR in an index hint");
  if (kind !== "use" && cursor.at("(", ")")) cursor.fail("expected an index name");
  return { kind, indexes: cursor.tuple(() => cursor.anyName("an index name")) };
}
