/** Function calls, including those with a syntax of their own. */
import type { TypeSpec } from "../../ddl/core/ast.ts";
import { parseType } from "../../ddl/core/parse-column.ts";
import type { Call, Expression } from "./ast.ts";
import { parseBytes, parseColumnReference, stringLiteral } from "./parse-atoms.ts";
import { parseInterval, parseUnit, simpleUnits } from "./parse-interval.ts";
import { parseOrderBy, parseWindow } from "./parse-window.ts";
import { bareFunctions, reservedFunctions } from "./reserved-words.ts";
import type { SqlCursor } from "./sql-cursor.ts";

export const call = (name: string, ...args: Expression[]): Call => ({ kind: "call", name, args });

/** Each rule reads what stands between the parentheses. */
const specialForms = new Map<string, (cursor: SqlCursor) => Expression>(
  Object.entries({
    ADDDATE: (cursor) => parseDateArithmetic(cursor, "date_add", true),
    CAST: parseCast,
    CHAR: parseChar,
    CONVERT: parseConvert,
    DATE_ADD: (cursor) => parseDateArithmetic(cursor, "date_add", false),
    DATE_SUB: (cursor) => parseDateArithmetic(cursor, "date_sub", false),
    DEFAULT: (cursor) => ({ kind: "default", column: parseColumnReference(cursor) }),
    EXISTS: (cursor) => ({ kind: "exists", query: cursor.subquery() }),
    EXTRACT: (cursor) => call("extract", parseUnit(cursor), after(cursor, "FROM")),
    GET_FORMAT: (cursor) =>
      call("get_format", stringLiteral(cursor.expectOneOf("DATE", "TIME", "DATETIME", "TIMESTAMP").toLowerCase()), after(cursor, ",")),
    MATCH: (cursor) => cursor.unsupported("full-text search"),
    MID: parseSubstring,
    POSITION: (cursor) =>
      call(
        "locate",
        cursor.nested(() => cursor.grammar.arithmetic(cursor)),
        after(cursor, "IN"),
      ),
    ROW: parseRow,
    SUBDATE: (cursor) => parseDateArithmetic(cursor, "date_sub", true),
    SUBSTR: parseSubstring,
    SUBSTRING: parseSubstring,
    TIMESTAMPADD: parseTimestampAdd,
    TIMESTAMPDIFF: (cursor) => call("timestampdiff", parseUnit(cursor, simpleUnits), after(cursor, ","), after(cursor, ",")),
    TRIM: parseTrim,
    VALUES: (cursor) => ({ kind: "insertedValue", column: parseColumnReference(cursor) }),
  } satisfies Record<string, (cursor: SqlCursor) => Expression>),
);

/** Takes a call if one is there. */
export function parseCall(cursor: SqlCursor): Expression | undefined {
  if (!cursor.atName()) return undefined;
  const { keyword } = cursor.peek();
  if (cursor.peek(1).keyword !== "(") return bareFunctions.has(keyword) ? call(cursor.lowerCaseName("a function")) : undefined;
  const special = specialForms.get(keyword);
  if (special === undefined && !cursor.atIdentifier() && !reservedFunctions.has(keyword) && !bareFunctions.has(keyword)) return undefined;
  const name = cursor.lowerCaseName("a function");
  if (special !== undefined) return cursor.inParentheses(special);
  const plain = cursor.inParentheses(() => parseArguments(cursor, name));
  cursor.refuse("IGNORE", "NULLS");
  // RESPECT NULLS spells out the default.
  return cursor.eat("OVER") || cursor.eat("RESPECT", "NULLS", "OVER") ? { ...plain, over: parseWindow(cursor) } : plain;
}

const distinctAggregates = new Set(["avg", "count", "group_concat", "max", "min", "sum"]);
const parseExpressions = (cursor: SqlCursor) => cursor.list(() => cursor.expression());

function parseArguments(cursor: SqlCursor, name: string): Call {
  if (distinctAggregates.has(name)) return parseAggregate(cursor, name);
  const args = cursor.at(")") ? [] : parseExpressions(cursor);
  cursor.refuse("RETURNING");
  return { kind: "call", name, args };
}

function parseAggregate(cursor: SqlCursor, name: string): Call {
  const distinct = cursor.eatOneOf("DISTINCT", "ALL") === "DISTINCT";
  if (name === "count" && !distinct && cursor.eat("*")) return call(name);
  const takesSeveral = name === "group_concat" || (name === "count" && distinct);
  const aggregate: Call = {
    kind: "call",
    name,
    args: takesSeveral ? parseExpressions(cursor) : [cursor.expression()],
    ...(distinct && { distinct }),
  };
  if (name !== "group_concat") return aggregate;
  return {
    ...aggregate,
    ...(cursor.at("ORDER") && { orderBy: parseOrderBy(cursor) }),
    ...(cursor.eat("SEPARATOR") && { separator: parseBytes(cursor, "a separator") }),
  };
}

function after(cursor: SqlCursor, keyword: string): Expression {
  cursor.expect(keyword);
  return cursor.expression();
}

function parseDateArithmetic(cursor: SqlCursor, name: string, acceptsDays: boolean): Call {
  const date = cursor.expression();
  cursor.expect(",");
  if (acceptsDays && !cursor.at("INTERVAL")) return call(name, date, cursor.expression(), stringLiteral("day"));
  return call(name, date, ...parseInterval(cursor));
}

function parseTimestampAdd(cursor: SqlCursor): Call {
  const unit = parseUnit(cursor, simpleUnits);
  const amount = after(cursor, ",");
  return call("date_add", after(cursor, ","), amount, unit);
}

function parseSubstring(cursor: SqlCursor): Call {
  const args = [cursor.expression()];
  const beforeLength = cursor.expectOneOf(",", "FROM") === "," ? "," : "FOR";
  args.push(cursor.expression());
  if (cursor.eat(beforeLength)) args.push(cursor.expression());
  return call("substring", ...args);
}

function parseTrim(cursor: SqlCursor): Call {
  const side = cursor.eatOneOf("BOTH", "LEADING", "TRAILING");
  const name = { LEADING: "ltrim", TRAILING: "rtrim" }[side ?? ""] ?? "trim";
  if (side !== undefined && cursor.eat("FROM")) return call(name, cursor.expression());
  const first = cursor.expression();
  return side === undefined && !cursor.at("FROM") ? call(name, first) : call(name, after(cursor, "FROM"), first);
}

function parseRow(cursor: SqlCursor): Expression {
  const items = parseExpressions(cursor);
  return items.length > 1 ? { kind: "row", items } : cursor.fail("ROW needs at least two values");
}

function parseChar(cursor: SqlCursor): Expression {
  const bytes: Call = { kind: "call", name: "char", args: parseExpressions(cursor) };
  return cursor.eat("USING") ? { kind: "cast", operand: bytes, type: parseCharsetType(cursor) } : bytes;
}

function parseCast(cursor: SqlCursor): Expression {
  const operand = cursor.expression();
  cursor.refuse("AT", "TIME", "ZONE");
  cursor.expect("AS");
  const type = parseCastType(cursor);
  cursor.refuse("ARRAY");
  return { kind: "cast", operand, type };
}

function parseConvert(cursor: SqlCursor): Expression {
  const operand = cursor.expression();
  return { kind: "cast", operand, type: cursor.expectOneOf(",", "USING") === "," ? parseCastType(cursor) : parseCharsetType(cursor) };
}

function parseCharsetType(cursor: SqlCursor): TypeSpec {
  const charset = cursor.lowerCaseName("a character set");
  return charset === "binary" ? { name: "binary" } : { name: "char", charset };
}

const castTypes = new Set(["binary", "char", "date", "datetime", "decimal", "double", "float", "json", "time", "year"]);

function parseCastType(cursor: SqlCursor): TypeSpec {
  const start = cursor.peek();
  if (cursor.eatOneOf("SIGNED", "UNSIGNED") !== undefined) {
    cursor.eatOneOf("INTEGER", "INT");
    return start.keyword === "SIGNED" ? { name: "bigint" } : { name: "bigint", unsigned: true };
  }
  const { type } = parseType(cursor);
  return castTypes.has(type.name) && !type.unsigned ? type : cursor.fail("expected a type to cast to, such as SIGNED or CHAR", start);
}
