/** Each version of each family prints an expression in its own way, so expressions are compared as trees with one spelling. */
import type * as Ast from "./ast.ts";
import { SqlParseError } from "./errors.ts";
import { parseSqlExpression } from "./parse-sql.ts";

/** False also if the texts differ and one of them cannot be parsed. */
export function isSameExpression(one: string, other: string): boolean {
  if (one === other) return true;
  try {
    return spelling(parsed(one)) === spelling(parsed(other));
  } catch (error) {
    if (error instanceof SqlParseError) return false;
    throw error;
  }
}

/** As a condition, `n` equals `n <> 0`. */
export function isSameCondition(one: string, other: string): boolean {
  return isSameExpression(`(${one}) IS TRUE`, `(${other}) IS TRUE`);
}

/** MySQL prints the default type of JSON_VALUE(). */
const parsed = (sql: string): Ast.Expression => parseSqlExpression(sql.replaceAll("' returning char(512))", "')"));

const synonyms = new Map(
  Object.entries({
    ceil: "ceiling",
    character_length: "char_length",
    curdate: "current_date",
    curtime: "current_time",
    day: "dayofmonth",
    lcase: "lower",
    mid: "substring",
    mod: "%",
    now: "current_timestamp",
    octet_length: "length",
    power: "pow",
    regexp_like: "regexp",
    sha: "sha1",
    substr: "substring",
    ucase: "upper",
  }),
);

const logical: ReadonlySet<string> = new Set(["and", "or", "xor", "not", "isTrue", "isFalse"]);

/** Without the charsets of literals and the names of collations, which a faithful translation changes. */
function spelling(expression: Ast.Expression): string {
  switch (expression.kind) {
    case "literal":
      // MariaDB 11 prints a date that is compared with a TIMESTAMP as a full literal of that type.
      if (expression.type !== "string" && expression.type !== "timestamp") return expression.value;
      return JSON.stringify(expression.value.replace(/(?<=^\d{4}-\d\d-\d\d) 00:00:00$/, ""));
    case "column":
      return `\`${expression.name.toLowerCase()}\``;
    case "call":
      return call(expression.name, expression.args.map(expression.name.startsWith("json_") ? jsonValue : spelling));
    case "operation":
      if (expression.operator === "negate") return `-${expression.args.map(spelling).join()}`;
      return call(expression.operator, operandsOf(expression.operator, expression.args));
    case "cast": {
      const { name, length, decimals, unsigned, charset, binaryCollation } = expression.type;
      if (name === "json") return call("json_extract", [spelling(expression.operand), '"$"']);
      return call(`cast ${[name, length, decimals, unsigned, charset?.replace(/^utf8$/, "utf8mb3"), binaryCollation].join()}`, [
        spelling(expression.operand),
      ]);
    }
    case "collate":
      return call("collate", [spelling(expression.operand)]);
    case "case": {
      const { operand = [], branches, otherwise = [] } = expression;
      return call("case", [operand, branches.flatMap(({ when, result }) => [when, result]), otherwise].flat().map(spelling));
    }
    case "row":
    case "default":
    case "parameter":
    case "userVariable":
    case "systemVariable":
    case "assignVariable":
    case "insertedValue":
    case "subquery":
    case "exists":
    case "quantified":
      return JSON.stringify(expression);
  }
}

const call = (name: string, args: readonly string[]): string => `${synonyms.get(name) ?? name}(${args.join()})`;

/** In a document, `true` is not 1. It is what a comparison gives. */
function jsonValue(value: Ast.Expression): string {
  return value.kind === "literal" && value.type === "boolean" ? call("=", [value.value, "1"]) : spelling(value);
}

function operandsOf(operator: string, args: readonly Ast.Expression[]): string[] {
  if (operator === "=" || operator === "<>") return args.map(spelling).sort();
  if (!logical.has(operator)) return args.map(spelling);
  return args.flatMap((arg) => {
    if (arg.kind !== "operation") return [spelling(arg)];
    if (arg.operator === operator && (operator === "and" || operator === "or")) return operandsOf(operator, arg.args);
    // Some versions print a number that is used as a condition as `0 <> n`.
    const tested = arg.operator === "<>" ? arg.args.map(spelling).filter((text) => text !== "0") : [];
    return tested.length === 1 ? tested : [spelling(arg)];
  });
}
