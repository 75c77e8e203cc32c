/** Turns the syntax of a filter into a typed expression of the library. */
import {
  bindLiteral,
  call,
  canPushDown,
  collate,
  compile,
  decodeUtf8,
  defaultEvalSettings,
  type Expression,
  encodeUtf8,
  explicitCast,
  isNumeric,
  numberLiteral,
  SqlError,
  stringLiteral,
} from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { safeRegExp } from "../../filter/core/name-pattern.ts";
import { ExpressionError } from "./parse.ts";
import { nearestCollation } from "./values.ts";

/** `isTestedForNull`: nothing else is asked of it, so it may have any type. */
export type BindColumn = (name: string, isTestedForNull: boolean) => Expression;

const literalCollation = "utf8mb4_general_ci";
const comparisons: ReadonlySet<string> = new Set(["=", "<=>", "<>", "<", "<=", ">", ">=", "in", "between"]);
const connectives: ReadonlySet<string> = new Set(["and", "or", "not", "isTrue", "isFalse"]);
const unknownFunction = 1305;
const wrongArgumentCount = 1582;
/** CASE and comparisons of lists repeat their operands, which multiplies when they are nested. */
const nodeCountMax = 30_000;

const text = (value: string) => stringLiteral(encodeUtf8(value), literalCollation);

export function bindFilter(root: Ast.Expression, isMariadb: boolean, column: BindColumn): Expression {
  let nodeCount = 0;
  const bind = (ast: Ast.Expression): Expression => {
    if (++nodeCount > nodeCountMax) throw new ExpressionError("it is too complex");
    switch (ast.kind) {
      case "literal":
        return bindLiteral(ast, literalCollation);
      case "column":
        return column(ast.name, false);
      case "operation":
        return operation(ast);
      case "call":
        return bindCall(ast.name, ast.args.map(bind), isMariadb);
      case "case": {
        const { operand, branches, otherwise } = ast;
        const conditionOf = (when: Ast.Expression) => (operand === undefined ? when : apply("=", operand, when));
        const parts = branches.flatMap(({ when, result }) => [conditionOf(when), result]);
        return call("case", [...parts, ...(otherwise === undefined ? [] : [otherwise])].map(bind));
      }
      case "cast":
        return explicitCast(bind(ast.operand), ast.type, literalCollation);
      case "collate": {
        const collation = nearestCollation(ast.collation);
        const charset = collation.replace(/_.*/, "");
        return collate(explicitCast(bind(ast.operand), { name: "char", charset }, literalCollation), collation);
      }
      case "row":
        throw new ExpressionError("a list of values can only be compared with another");
      case "subquery":
      case "exists":
      case "quantified":
      case "userVariable":
      case "systemVariable":
      case "assignVariable":
      case "parameter":
      case "default":
      case "insertedValue":
        throw new ExpressionError("subqueries, variables and parameters are not supported");
    }
  };
  const operation = ({ operator, args }: Ast.Operation): Expression => {
    const [first, ...others] = args;
    if (operator === "isNull" && first?.kind === "column") return call("isnull", [column(first.name, true)]);
    if (first?.kind === "row" && comparisons.has(operator) && operator !== "between")
      return bind(others.map((other) => listsCompared(operator === "in" ? "=" : operator, first.items, other)).reduce(either));
    const operands = args.map(connectives.has(operator) ? condition : bind);
    if (operator === "regexp") checkPattern(operands[1]);
    return call(operator === "negate" ? "neg" : operator, comparisons.has(operator) ? withPlainJson(operands) : operands);
  };
  const condition = (ast: Ast.Expression): Expression => {
    const bound = bind(ast);
    return isMysqlJson(bound, isMariadb) ? call("<>", [bound, numberLiteral("0")]) : bound;
  };
  return bind(root);
}

/** As a condition, such a value is compared with the JSON number 0, so a string, `false` and `null` are all true. */
export const isMysqlJson = (expression: Expression, isMariadb: boolean): boolean =>
  !isMariadb && expression.type.kind === "json" && !isOfText(expression);

const apply = (operator: Ast.Operator, ...args: Ast.Expression[]): Ast.Expression => ({ kind: "operation", operator, args });
const either = (one: Ast.Expression, other: Ast.Expression) =>
  apply("or", ...(one.kind === "operation" && one.operator === "or" ? one.args : [one]), other);

function listsCompared(operator: Ast.Operator, left: readonly Ast.Expression[], right: Ast.Expression): Ast.Expression {
  if (right.kind !== "row" || right.items.length !== left.length)
    throw new ExpressionError("a list of values can only be compared with another of its length");
  const pairs = left.map((item, at) => [item, right.items[at] as Ast.Expression]);
  if (operator === "=" || operator === "<=>") return apply("and", ...pairs.map((pair) => apply(operator, ...pair)));
  if (operator === "<>") return apply("or", ...pairs.map((pair) => apply(operator, ...pair)));
  const strict = operator.startsWith("<") ? "<" : ">";
  return pairs
    .slice(0, -1)
    .reduceRight(
      (rest, pair) => apply("or", apply(strict, ...pair), apply("and", apply("=", ...pair), rest)),
      apply(operator, ...(pairs.at(-1) ?? [])),
    );
}

function bindCall(name: string, args: readonly Expression[], isMariadb: boolean): Expression {
  const shown = name.toUpperCase();
  let bound: Expression;
  try {
    bound = call(name, args);
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    if (error.errno === unknownFunction) throw new ExpressionError(`function ${shown} is not supported`);
    if (error.errno !== wrongArgumentCount) throw error;
    const detail = args.length === 0 ? "needs an argument: `)` is not expected here" : `does not take ${args.length} arguments`;
    throw new ExpressionError(`function ${shown} ${detail}`);
  }
  if (!canPushDown(bound)) throw new ExpressionError(`function ${shown} does not depend on the row alone`);
  const [document, ...paths] = args;
  if (document === undefined || (name !== "json_extract" && name !== "json_value")) return bound;
  for (const path of paths) checkPath(path);
  // As in MariaDB, a text that is no JSON has no members, and JSON_VALUE gives only scalars.
  const isValid = call("json_valid", [document]);
  const kind = call("json_type", [call("json_extract", args)]);
  const isScalar = () => call("and", [isValid, call("not", [call("in", [kind, text("ARRAY"), text("OBJECT")])])]);
  if (name === "json_value") {
    const asDigit = () => call("case", [call("=", [bound, text("true")]), text("1"), text("0")]);
    return call("case", [isScalar(), isMariadb ? call("case", [call("=", [kind, text("BOOLEAN")]), asDigit(), bound]) : bound]);
  }
  return document.type.kind === "json" && !isOfText(document) ? bound : ofText(call("case", [isValid, bound]));
}

/** Members of JSON that is kept as text, as in MariaDB. They compare as plain values, where MySQL's compare by type. */
const membersOfText = new WeakSet<Expression>();
const isOfText = (expression: Expression) => membersOfText.has(expression);

function ofText(member: Expression): Expression {
  membersOfText.add(member);
  return member;
}

function withPlainJson(operands: readonly Expression[]): Expression[] {
  const isNumber = operands.some(({ type }) => isNumeric(type));
  return operands.map((operand) => {
    if (!isOfText(operand)) return operand;
    const plain = call("json_unquote", [operand]);
    return isNumber ? call("if", [call("=", [plain, text("true")]), text("1"), plain]) : plain;
  });
}

/** Constant arguments are checked here, not at the first row. */
function checkPath(path: Expression): void {
  if (path.kind !== "constant") return;
  try {
    compile(call("json_extract", [text("{}"), path]))([], { ...defaultEvalSettings, parameters: [], warn: () => {} });
  } catch (error) {
    throw error instanceof SqlError ? new ExpressionError(`'${decodeUtf8(String(path.value))}' is not a JSON path`) : error;
  }
}

function checkPattern(pattern: Expression | undefined): void {
  if (pattern?.kind !== "constant" || pattern.value === null) return;
  try {
    safeRegExp(decodeUtf8(String(pattern.value)));
  } catch (error) {
    throw new ExpressionError((error as Error).message);
  }
}
