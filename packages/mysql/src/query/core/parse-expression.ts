/** Operators, from the loosest to the tightest, in the layers of MySQL's grammar. */
import type { Case, Comparison, Expression, Operation, Operator } from "./ast.ts";
import { numberLiteral, parseColumnReference, parseLiteral, parseVariable, stringLiteral } from "./parse-atoms.ts";
import { call, parseCall } from "./parse-call.ts";
import { parseInterval, parseUnit } from "./parse-interval.ts";
import type { SqlCursor } from "./sql-cursor.ts";

const operation = (operator: Operator, ...args: Expression[]): Operation => ({ kind: "operation", operator, args });
const negatedIf = (isNegated: boolean, operand: Expression) => (isNegated ? operation("not", operand) : operand);

export function parseExpression(cursor: SqlCursor): Expression {
  // Long VALUES and IN lists consist of lone literals, which need not descend through every layer.
  const { kind } = cursor.peek();
  const next = kind === "number" || kind === "string" ? cursor.peek(1).keyword : "";
  return next === "," || next === ")" ? parsePrimary(cursor) : cursor.nested(parseOr);
}

/** A value that is assigned, where DEFAULT may stand alone. */
export function parseValue(cursor: SqlCursor): Expression {
  if (cursor.peek().keyword !== "DEFAULT" || cursor.peek(1).keyword === "(") return parseExpression(cursor);
  cursor.take();
  return { kind: "default", column: undefined };
}

export const parseWhere = (cursor: SqlCursor): Expression | undefined => (cursor.eat("WHERE") ? parseExpression(cursor) : undefined);

function parseOr(cursor: SqlCursor): Expression {
  const args: [Expression] = [parseXor(cursor)];
  while (cursor.eat("OR") || cursor.eat("||")) args.push(parseXor(cursor));
  return args.length === 1 ? args[0] : { kind: "operation", operator: "or", args };
}

function parseXor(cursor: SqlCursor): Expression {
  let left = parseAnd(cursor);
  while (cursor.eat("XOR")) left = cursor.chained(operation("xor", left, parseAnd(cursor)));
  return left;
}

function parseAnd(cursor: SqlCursor): Expression {
  const args: [Expression] = [parseNot(cursor)];
  while (cursor.eat("AND") || cursor.eat("&&")) args.push(parseNot(cursor));
  return args.length === 1 ? args[0] : { kind: "operation", operator: "and", args };
}

function parseNot(cursor: SqlCursor): Expression {
  return !cursor.modes.highNotPrecedence && cursor.eat("NOT") ? operation("not", cursor.nested(parseNot)) : parseComparisons(cursor);
}

const comparisons = new Map<string, Comparison>([
  ...(["=", "<=>", "<>", "<", "<=", ">", ">="] as const).map((operator) => [operator, operator] as const),
  ["!=", "<>"],
]);

function parseComparisons(cursor: SqlCursor): Expression {
  let left = parsePredicate(cursor);
  for (;;) {
    const operator = comparisons.get(cursor.peek().keyword);
    if (operator !== undefined) left = cursor.chained(parseComparison(cursor, left, operator));
    else if (cursor.eat("IS")) left = cursor.chained(negatedIf(cursor.eat("NOT"), operation(parseTest(cursor), left)));
    else return left;
  }
}

function parseTest(cursor: SqlCursor): Operator {
  const word = cursor.expectOneOf("NULL", "TRUE", "FALSE", "UNKNOWN");
  if (word === "TRUE") return "isTrue";
  return word === "FALSE" ? "isFalse" : "isNull";
}

function parseComparison(cursor: SqlCursor, operand: Expression, operator: Comparison): Expression {
  cursor.take();
  if (!cursor.atOneOf("ALL", "ANY", "SOME") || cursor.peek(1).keyword !== "(") return operation(operator, operand, parsePredicate(cursor));
  if (operator === "<=>") cursor.fail("<=> cannot be combined with ALL or ANY");
  const quantifier = cursor.take().keyword === "ALL" ? "all" : "any";
  return { kind: "quantified", operand, operator, quantifier, query: cursor.inParentheses(() => cursor.subquery()) };
}

function parsePredicate(cursor: SqlCursor): Expression {
  const left = parseArithmetic(cursor);
  if (cursor.peek().kind !== "word") return left;
  if (cursor.eat("MEMBER", "OF")) return call("json_memberof", left, cursor.inParentheses(parseExpression));
  if (cursor.eat("SOUNDS", "LIKE")) return operation("=", call("soundex", left), call("soundex", parseArithmetic(cursor)));
  const isNegated = cursor.eat("NOT");
  if (cursor.eat("IN")) return negatedIf(isNegated, parseIn(cursor, left));
  if (cursor.eat("BETWEEN")) return negatedIf(isNegated, parseBetween(cursor, left));
  if (cursor.eat("LIKE")) return negatedIf(isNegated, parseLike(cursor, left));
  if (cursor.eat("REGEXP") || cursor.eat("RLIKE")) return negatedIf(isNegated, operation("regexp", left, parseArithmetic(cursor)));
  return isNegated ? cursor.fail("expected IN, BETWEEN, LIKE or REGEXP after NOT") : left;
}

function parseIn(cursor: SqlCursor, operand: Expression): Expression {
  const items = cursor.inParentheses(parseListOrQuery);
  const [first] = items;
  if (items.length > 1 || first?.kind !== "subquery") return { kind: "operation", operator: "in", args: [operand, ...items] };
  return { kind: "quantified", operand, operator: "=", quantifier: "any", query: first.query };
}

function parseBetween(cursor: SqlCursor, operand: Expression): Expression {
  const low = parseArithmetic(cursor);
  cursor.expect("AND");
  return operation("between", operand, low, cursor.nested(parsePredicate));
}

function parseLike(cursor: SqlCursor, operand: Expression): Expression {
  const pattern = parseConcatenation(cursor);
  if (cursor.eat("ESCAPE")) return operation("like", operand, pattern, parseConcatenation(cursor));
  return cursor.modes.noBackslashEscapes ? operation("like", operand, pattern, stringLiteral("")) : operation("like", operand, pattern);
}

const arithmeticLevels: readonly (readonly Operator[])[] = [["|"], ["&"], ["<<", ">>"], ["+", "-"], ["*", "/", "%", "div"], ["^"]];
const arithmeticOperators = new Map(
  arithmeticLevels.flatMap((operators, level) => operators.map((operator) => [operator.toUpperCase(), { operator, level }] as const)),
);

export function parseArithmetic(cursor: SqlCursor, levelMin = 0): Expression {
  let left = parseConcatenation(cursor);
  for (;;) {
    const { keyword } = cursor.peek();
    const found = arithmeticOperators.get(keyword === "MOD" ? "%" : keyword);
    if (found === undefined || found.level < levelMin) return left;
    cursor.take();
    if ((keyword === "+" || keyword === "-") && cursor.at("INTERVAL")) {
      left = cursor.chained(call(keyword === "+" ? "date_add" : "date_sub", left, ...parseInterval(cursor)));
    } else left = cursor.chained(operation(found.operator, left, parseArithmetic(cursor, found.level + 1)));
  }
}

function parseConcatenation(cursor: SqlCursor): Expression {
  let left = parseUnary(cursor);
  while (cursor.modes.pipesAsConcat && cursor.eat("||")) left = cursor.chained(call("concat", left, parseUnary(cursor)));
  return left;
}

function parseUnary(cursor: SqlCursor): Expression {
  switch (cursor.peek().keyword) {
    case "-":
      if (cursor.peek(1).kind === "number") return numberLiteral(cursor.take().text + cursor.take().text);
      return operation("negate", parseUnaryOperand(cursor));
    case "+":
      return parseUnaryOperand(cursor);
    case "~":
      return operation("~", parseUnaryOperand(cursor));
    case "!":
      return operation("not", parseUnaryOperand(cursor));
    case "NOT":
      return cursor.modes.highNotPrecedence ? operation("not", parseUnaryOperand(cursor)) : cursor.fail("NOT needs parentheses here");
    case "BINARY":
      return { kind: "cast", operand: parseUnaryOperand(cursor), type: { name: "binary" } };
    default:
      return parseCollated(cursor);
  }
}

function parseUnaryOperand(cursor: SqlCursor): Expression {
  cursor.take();
  return cursor.nested(parseUnary);
}

function parseCollated(cursor: SqlCursor): Expression {
  let operand = parsePrimary(cursor);
  while (cursor.eat("COLLATE")) operand = cursor.chained({ kind: "collate", operand, collation: cursor.lowerCaseName("a collation") });
  return operand;
}

function parsePrimary(cursor: SqlCursor): Expression {
  const token = cursor.peek();
  if (token.kind === "variable") return parseVariableUse(cursor);
  switch (token.keyword) {
    case "?":
      return cursor.parameter();
    case "(": {
      const items = cursor.inParentheses(parseListOrQuery);
      return items.length === 1 ? (items[0] as Expression) : { kind: "row", items };
    }
    case "CASE":
      return parseCase(cursor);
    case "INTERVAL":
      return parseLeadingInterval(cursor);
    case "{":
      return cursor.unsupported("ODBC escapes in braces");
    default:
      return parseLiteral(cursor) ?? parseCall(cursor) ?? parseColumnUse(cursor);
  }
}

/** What stands inside parentheses. `(SELECT 1) + 1` and `(SELECT 1) UNION …` differ only after the first operand. */
function parseListOrQuery(cursor: SqlCursor): Expression[] {
  if (cursor.atQuery()) return [{ kind: "subquery", query: cursor.subquery() }];
  const items = cursor.list(parseExpression);
  const [first] = items;
  if (items.length > 1 || first?.kind !== "subquery" || !cursor.atRestOfQuery()) return items;
  return [{ kind: "subquery", query: cursor.subquery(first.query) }];
}

function parseVariableUse(cursor: SqlCursor): Expression {
  const variable = parseVariable(cursor);
  if (variable.kind === "systemVariable" || !cursor.eat(":=")) return variable;
  return { kind: "assignVariable", name: variable.name, value: parseExpression(cursor) };
}

function parseColumnUse(cursor: SqlCursor): Expression {
  if (!cursor.atIdentifier()) cursor.fail("expected an expression");
  const column = parseColumnReference(cursor);
  if (cursor.at("(")) cursor.unsupported("stored functions");
  const arrow = cursor.eatOneOf("->", "->>");
  if (arrow === undefined) return column;
  const extracted = call("json_extract", column, stringLiteral(cursor.string("a JSON path")));
  return arrow === "->" ? extracted : call("json_unquote", extracted);
}

function parseCase(cursor: SqlCursor): Case {
  cursor.expect("CASE");
  const operand = cursor.at("WHEN") ? undefined : parseExpression(cursor);
  const branches: Case["branches"][number][] = [];
  do {
    cursor.expect("WHEN");
    const when = parseExpression(cursor);
    cursor.expect("THEN");
    branches.push({ when, result: parseExpression(cursor) });
  } while (cursor.at("WHEN"));
  const otherwise = cursor.eat("ELSE") ? parseExpression(cursor) : undefined;
  cursor.expect("END");
  return { kind: "case", operand, branches, otherwise };
}

/** `INTERVAL 1 DAY + date`, or the function `INTERVAL(n, a, b)`. */
function parseLeadingInterval(cursor: SqlCursor): Expression {
  cursor.expect("INTERVAL");
  const amount = cursor.nested(cursor.at("(") ? parsePrimary : parseOr);
  if (amount.kind === "row") return { kind: "call", name: "interval", args: amount.items };
  const unit = parseUnit(cursor);
  cursor.expect("+");
  return call("date_add", cursor.nested(parseArithmetic), amount, unit);
}
