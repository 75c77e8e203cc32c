/** INSERT, REPLACE, UPDATE, DELETE and LOAD DATA. */
import type { TableName } from "../../ddl/core/ast.ts";
import type { Assignment, Delete, Expression, FileFormat, Insert, LoadData, RowSelection, TableReference, Update, With } from "./ast.ts";
import { parseErrors } from "./errors.ts";
import { parseBytes, parseColumnReference, parseUserVariable } from "./parse-atoms.ts";
import { parseValue, parseWhere } from "./parse-expression.ts";
import { parseNamedTable, parseTableReferences } from "./parse-from.ts";
import { parseRowCount } from "./parse-query.ts";
import { parseOrderBy } from "./parse-window.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export function parseInsert(cursor: SqlCursor): Insert {
  const replace = cursor.take().keyword === "REPLACE";
  cursor.skipOneOf("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED");
  const ignore = !replace && cursor.eat("IGNORE");
  cursor.eat("INTO");
  const table = cursor.table();
  cursor.refuse("PARTITION");
  const { columns, source } = parseInsertSource(cursor);
  const hasAlias = !replace && source.kind === "values" && cursor.eat("AS");
  const rowAlias = hasAlias ? { name: cursor.identifier("an alias"), columns: cursor.columnNames() } : undefined;
  const onDuplicate = !replace && cursor.eat("ON", "DUPLICATE", "KEY", "UPDATE") ? cursor.list(parseAssignment) : [];
  cursor.refuse("RETURNING");
  return { kind: "insert", replace, ignore, table, columns, source, rowAlias, onDuplicate };
}

function parseInsertSource(cursor: SqlCursor): Pick<Insert, "columns" | "source"> {
  if (cursor.eat("SET")) {
    const assignments = cursor.list(parseAssignment);
    return { columns: assignments.map(({ column }) => column), source: { kind: "values", rows: [assignments.map(({ value }) => value)] } };
  }
  const listed = cursor.at("(") && !cursor.atQuery(1) && !cursor.at("(", "(") ? cursor.tuple(parseColumnReference) : [];
  const columns = listed.length > 0 ? listed : undefined;
  if (cursor.eat("VALUES") || cursor.eat("VALUE")) return { columns, source: { kind: "values", rows: cursor.list(parseRow) } };
  if (!cursor.atQuery() && !cursor.at("(")) cursor.fail("expected VALUES, SET or SELECT");
  return { columns, source: cursor.subquery() };
}

function parseRow(cursor: SqlCursor): Expression[] {
  cursor.eat("ROW");
  return cursor.tuple(parseValue);
}

function parseAssignment(cursor: SqlCursor): Assignment {
  const column = parseColumnReference(cursor);
  if (!cursor.eat(":=")) cursor.expect("=");
  return { column, value: parseValue(cursor) };
}

export function parseUpdate(cursor: SqlCursor, common: With | undefined): Update {
  cursor.expect("UPDATE");
  cursor.skipOneOf("LOW_PRIORITY");
  const ignore = cursor.eat("IGNORE");
  const from = parseTableReferences(cursor);
  cursor.expect("SET");
  return { kind: "update", ignore, assignments: cursor.list(parseAssignment), ...parseSelection(cursor, common, from) };
}

export function parseDelete(cursor: SqlCursor, common: With | undefined): Delete {
  cursor.expect("DELETE");
  while (cursor.skipOneOf("LOW_PRIORITY", "QUICK"));
  const ignore = cursor.eat("IGNORE");
  const beforeTables = cursor.eat("FROM") ? "USING" : "FROM";
  const targets = cursor.list(parseDeleteTarget);
  if (beforeTables === "USING" && targets.length === 1 && !cursor.at("USING")) {
    const from = parseNamedTable(cursor, targets[0]);
    const target = from.alias === undefined ? from.table : { name: from.alias };
    return { kind: "delete", ignore, targets: [target], ...parseSelection(cursor, common, from) };
  }
  cursor.expect(beforeTables);
  return { kind: "delete", ignore, targets, ...parseSelection(cursor, common, parseTableReferences(cursor)) };
}

function parseDeleteTarget(cursor: SqlCursor): TableName {
  const table = cursor.table();
  cursor.eat(".", "*");
  return table;
}

function parseSelection(cursor: SqlCursor, common: With | undefined, from: TableReference): RowSelection {
  const where = parseWhere(cursor);
  if (from.kind === "join" && cursor.atOneOf("ORDER", "LIMIT")) throw parseErrors.wrongUsage("several tables", "ORDER BY or LIMIT");
  const orderBy = parseOrderBy(cursor);
  const limit = cursor.eat("LIMIT") ? { count: parseRowCount(cursor), offset: undefined } : undefined;
  cursor.refuse("RETURNING");
  return { with: common, from, where, orderBy, limit };
}

export function parseLoadData(cursor: SqlCursor): LoadData {
  cursor.refuse("LOAD", "XML");
  cursor.refuse("LOAD", "INDEX");
  cursor.expect("LOAD", "DATA");
  cursor.skipOneOf("LOW_PRIORITY", "CONCURRENT");
  if (cursor.at("INFILE")) cursor.unsupported("loading files from the server's disk; use LOAD DATA LOCAL");
  cursor.expect("LOCAL", "INFILE");
  const file = cursor.string("a file name");
  const duplicates = cursor.eatOneOf("REPLACE", "IGNORE")?.toLowerCase() as LoadData["duplicates"];
  cursor.expect("INTO", "TABLE");
  const table = cursor.table();
  cursor.refuse("PARTITION");
  const charset = cursor.eatCharacterSet() ? cursor.lowerCaseName("a character set") : undefined;
  const format = { ...parseFieldFormat(cursor), ...parseLineFormat(cursor) };
  const ignoreLines = parseIgnoredLines(cursor);
  const listed = cursor.at("(") ? cursor.tuple(parseField) : [];
  const fields = listed.length > 0 ? listed : undefined;
  const assignments = cursor.eat("SET") ? cursor.list(parseAssignment) : [];
  return { kind: "loadData", file, duplicates, table, charset, format, ignoreLines, fields, assignments };
}

const parseField = (cursor: SqlCursor) => (cursor.peek().kind === "variable" ? parseUserVariable(cursor) : parseColumnReference(cursor));

function parseIgnoredLines(cursor: SqlCursor): number {
  if (!cursor.eat("IGNORE")) return 0;
  const count = cursor.integer("the number of lines to ignore");
  cursor.expectOneOf("LINES", "ROWS");
  return count;
}

function parseFieldFormat(cursor: SqlCursor): Pick<FileFormat, "fieldsTerminatedBy" | "enclosedBy" | "escapedBy"> {
  const format = { fieldsTerminatedBy: "\t", enclosedBy: "", escapedBy: cursor.modes.noBackslashEscapes ? "" : "\\" };
  if (!cursor.eat("FIELDS") && !cursor.eat("COLUMNS")) return format;
  for (;;) {
    if (cursor.eat("TERMINATED", "BY")) format.fieldsTerminatedBy = parseBytes(cursor, "a separator");
    else if (cursor.eat("ENCLOSED", "BY") || cursor.eat("OPTIONALLY", "ENCLOSED", "BY")) format.enclosedBy = parseBytes(cursor, "a quote");
    else if (cursor.eat("ESCAPED", "BY")) format.escapedBy = parseBytes(cursor, "an escape character");
    else return format;
  }
}

function parseLineFormat(cursor: SqlCursor): Pick<FileFormat, "linesStartingBy" | "linesTerminatedBy"> {
  const format = { linesStartingBy: "", linesTerminatedBy: "\n" };
  if (!cursor.eat("LINES")) return format;
  for (;;) {
    if (cursor.eat("STARTING", "BY")) format.linesStartingBy = parseBytes(cursor, "a prefix");
    else if (cursor.eat("TERMINATED", "BY")) format.linesTerminatedBy = parseBytes(cursor, "a line ending");
    else return format;
  }
}
