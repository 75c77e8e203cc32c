/** SHOW and DESCRIBE. */
import type { TableName } from "../../ddl/core/ast.ts";
import type { Query, Show, ShowSubject } from "./ast.ts";
import { parseAccount } from "./parse-account.ts";
import { parseWhere } from "./parse-expression.ts";
import { parseLimit, simpleQuery } from "./parse-query.ts";
import { parseScope } from "./parse-session.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export function parseShow(cursor: SqlCursor): Show | Query {
  cursor.expect("SHOW");
  if (cursor.eat("COUNT", "(", "*", ")")) return parseConditionCount(cursor);
  const full = cursor.eat("FULL");
  if (full && !cursor.atOneOf("TABLES", "COLUMNS", "FIELDS", "PROCESSLIST", "TRIGGERS"))
    cursor.fail("expected TABLES, COLUMNS or PROCESSLIST");
  const list = parseFilteredSubject(cursor);
  if (list === undefined) return { kind: "show", ...parseWholeSubject(cursor), full, like: undefined, where: undefined };
  const like = list.what !== "indexes" && cursor.eat("LIKE") ? cursor.string("a pattern") : undefined;
  return { kind: "show", ...list, full, like, where: like === undefined ? parseWhere(cursor) : undefined };
}

/** After DESCRIBE. */
export function parseDescribe(cursor: SqlCursor): Show {
  const table = cursor.table();
  const like = cursor.atEnd() ? undefined : cursor.nameOrString("a column name");
  return { kind: "show", what: "columns", table, full: false, like, where: undefined };
}

function parseConditionCount(cursor: SqlCursor): Query {
  const name = cursor.expectOneOf("WARNINGS", "ERRORS") === "WARNINGS" ? "warning_count" : "error_count";
  const expression = { kind: "systemVariable", scope: "session", name } as const;
  return simpleQuery([{ kind: "expression", expression, alias: undefined, label: `@@session.${name}` }]);
}

/** The subjects that take LIKE or WHERE. */
function parseFilteredSubject(cursor: SqlCursor): ShowSubject | undefined {
  const scope = parseScope(cursor);
  if (scope !== undefined || cursor.atOneOf("VARIABLES", "STATUS")) {
    return { what: cursor.expectOneOf("VARIABLES", "STATUS") === "STATUS" ? "status" : "variables", scope: scope ?? "session" };
  }
  if (cursor.eatOneOf("DATABASES", "SCHEMAS")) return { what: "databases" };
  if (cursor.eatCharacterSet()) return { what: "charsets" };
  if (cursor.eat("COLLATION")) return { what: "collations" };
  if (cursor.eat("PROCEDURE", "STATUS")) return { what: "procedureStatus" };
  if (cursor.eat("FUNCTION", "STATUS")) return { what: "functionStatus" };
  if (cursor.eat("TABLES")) return { what: "tables", schema: parseFromSchema(cursor) };
  if (cursor.eat("TABLE", "STATUS")) return { what: "tableStatus", schema: parseFromSchema(cursor) };
  if (cursor.eat("TRIGGERS")) return { what: "triggers", schema: parseFromSchema(cursor) };
  if (cursor.eat("EVENTS")) return { what: "events", schema: parseFromSchema(cursor) };
  if (cursor.eatOneOf("COLUMNS", "FIELDS")) return { what: "columns", table: parseFromTable(cursor) };
  if (cursor.eatOneOf("INDEX", "INDEXES", "KEYS")) return { what: "indexes", table: parseFromTable(cursor) };
  return undefined;
}

function parseWholeSubject(cursor: SqlCursor): ShowSubject {
  if (cursor.eat("CREATE", "TABLE")) return { what: "createTable", table: cursor.table() };
  if (cursor.eat("CREATE", "VIEW")) return { what: "createView", table: cursor.table() };
  if (cursor.eat("CREATE", "USER")) return { what: "createUser", account: parseAccount(cursor) };
  if (cursor.eat("CREATE", "DATABASE") || cursor.eat("CREATE", "SCHEMA")) {
    return { what: "createDatabase", ifNotExists: cursor.eat("IF", "NOT", "EXISTS"), schema: cursor.identifier("a database name") };
  }
  if (cursor.eat("GRANTS")) return { what: "grants", account: cursor.eat("FOR") ? parseAccount(cursor) : "currentUser" };
  if (cursor.eat("WARNINGS")) return { what: "warnings", limit: parseLimit(cursor) };
  if (cursor.eat("ERRORS")) return { what: "errors", limit: parseLimit(cursor) };
  if (cursor.eat("PROCESSLIST")) return { what: "processlist" };
  if (cursor.eat("ENGINES") || cursor.eat("STORAGE", "ENGINES")) return { what: "engines" };
  if (cursor.eat("PLUGINS")) return { what: "plugins" };
  if (cursor.eat("PRIVILEGES")) return { what: "privileges" };
  if (cursor.eat("MASTER", "STATUS") || cursor.eat("BINARY", "LOG", "STATUS")) return { what: "masterStatus" };
  if (cursor.eat("SLAVE", "STATUS") || cursor.eat("REPLICA", "STATUS")) return { what: "replicaStatus" };
  if (cursor.at("TABLE")) cursor.unsupported("this form of SHOW TABLE; regions are in information_schema.TIKV_REGION_STATUS");
  return cursor.unsupportedVariant("SHOW");
}

function parseFromSchema(cursor: SqlCursor): string | undefined {
  return cursor.eatOneOf("FROM", "IN") ? cursor.identifier("a database name") : undefined;
}

function parseFromTable(cursor: SqlCursor): TableName {
  cursor.expectOneOf("FROM", "IN");
  const table = cursor.table();
  const schema = parseFromSchema(cursor);
  return schema === undefined ? table : { schema, name: table.name };
}
