import { valueErrors } from "../errors.ts";
import { largest, mergedStringType } from "../values/common-type.ts";
import { bigintType, coercibility, doubleType, floatingScale, isNumeric, isString, nullType } from "../values/sql-type.ts";
import { arithmeticFunctions } from "./arithmetic.ts";
import { cast, explicitCast, withFullPrecision } from "./casts.ts";
import { comparisonFunctions } from "./comparison.ts";
import { dateArithmeticFunctions } from "./date-arithmetic.ts";
import { datePatternFunctions } from "./date-patterns.ts";
import { dateFunctions } from "./dates.ts";
import { encodingFunctions } from "./encodings.ts";
import { constant, type Expression, someNode } from "./expression.ts";
import { informationFunctions } from "./information.ts";
import { jsonEditFunctions } from "./json-edits.ts";
import { jsonQueryFunctions } from "./json-queries.ts";
import { logicFunctions } from "./logic.ts";
import { mathFunctions } from "./math.ts";
import { regexpFunctions } from "./regexp.ts";
import { searchFunctions } from "./search.ts";
import { argument, type SqlFunction, typesOf } from "./sql-function.ts";
import { strToDate } from "./str-to-date.ts";
import { stringFunctions } from "./strings.ts";

const functions: ReadonlyMap<string, SqlFunction> = new Map(
  [
    arithmeticFunctions,
    comparisonFunctions,
    logicFunctions,
    mathFunctions,
    stringFunctions,
    searchFunctions,
    regexpFunctions,
    encodingFunctions,
    informationFunctions,
    dateFunctions,
    datePatternFunctions,
    dateArithmeticFunctions,
    jsonQueryFunctions,
    jsonEditFunctions,
    { str_to_date: strToDate },
  ].flatMap((table) => Object.entries(table)),
);

const synonyms: ReadonlyMap<string, string> = new Map(
  Object.entries({
    "!=": "<>",
    mod: "%",
    ceiling: "ceil",
    power: "pow",
    atan2: "atan",
    lcase: "lower",
    ucase: "upper",
    substr: "substring",
    mid: "substring",
    octet_length: "length",
    character_length: "char_length",
    position: "locate",
    regexp: "regexp_like",
    rlike: "regexp_like",
    sha: "sha1",
    day: "dayofmonth",
    adddate: "date_add",
    subdate: "date_sub",
    current_timestamp: "now",
    localtime: "now",
    localtimestamp: "now",
    current_date: "curdate",
    current_time: "curtime",
    schema: "database",
    session_user: "user",
    system_user: "user",
    json_merge: "json_merge_preserve",
  }),
);

export const functionNames: readonly string[] = [...functions.keys(), ...synonyms.keys()];

/**
 * Builds a call of a function or an operator and infers its type. Arguments are converted when it is compiled, so a
 * planner sees them as they were written. Keywords, such as the unit of an interval, are passed as string constants.
 */
export function call(writtenName: string, args: readonly Expression[]): Expression {
  const lowerName = writtenName.toLowerCase();
  const name = synonyms.get(lowerName) ?? lowerName;
  const { arity, type } = functionNamed(name);
  if (args.length < arity[0] || args.length > arity[1]) throw valueErrors.argumentCount(writtenName);
  const resultType = typeof type === "function" ? type(args, name) : type;
  if (name === "nullif" && atFixedScale(withFullYears(args)).some((arg, at) => arg !== args[at]))
    return call("if", [call("=", args), constant(null, nullType), argument(args, 0)]);
  // Widened here, not in compile, so that index lookups and joins compare the same digits as a filter.
  const isComparison = resultType.origin === "boolean" && Object.hasOwn(comparisonFunctions, name);
  return {
    kind: "call",
    name,
    args: isComparison ? atFixedScale(withFullYears(inOneCollation(args, name))).map(withFullPrecision) : args,
    type: resultType,
  };
}

/** FLOAT(M,D), DOUBLE(M,D) and their sums are compared by their declared digits, so that a stored 1.10 equals 1.10. */
function atFixedScale(args: readonly Expression[]): readonly Expression[] {
  if (args.length !== 2 || !args.every(({ type }) => isNumeric(type) && type.scale !== floatingScale)) return args;
  const type = { ...doubleType, scale: largest(args, (arg) => arg.type.scale) };
  return args.map((arg) => (arg.type.kind === "double" ? { kind: "call", name: "fixed", args: [arg], type } : arg));
}

/** A given value from 1 to 99 means the same year in a comparison as when it is stored. */
function withFullYears(args: readonly Expression[]): readonly Expression[] {
  if (!args.some(({ kind, type }) => kind === "column" && type.name === "year")) return args;
  return args.map((arg) => {
    const isGiven = (arg.kind === "constant" || arg.kind === "parameter") && (arg.type.kind === "integer" || arg.type.kind === "string");
    if (!isGiven || arg.type.origin === "bits") return arg;
    const isShort = call("between", [arg, constant(1, bigintType), constant(99, bigintType)]);
    return call("if", [isShort, explicitCast(arg, { name: "year" }), arg]);
  });
}

/** A COLLATE on one operand of BETWEEN or IN applies to all of its comparisons. */
function inOneCollation(args: readonly Expression[], name: string): readonly Expression[] {
  if (args.length < 3 || !args.every(({ type }) => isString(type))) return args;
  const [subject, type] = [argument(args, 0), mergedStringType(typesOf(args), name)];
  return type.coercibility !== coercibility.explicit || type.collation === subject.type.collation
    ? args
    : args.with(0, cast(subject, type));
}

export function functionNamed(name: string): SqlFunction {
  const found = functions.get(name);
  if (found === undefined) throw valueErrors.unknownFunction(name);
  return found;
}

export function variationOf(node: Expression): SqlFunction["varies"] {
  if (node.kind !== "call") return undefined;
  // An argument makes these two a different function: one sets the id, the other converts a given time.
  if (node.name === "last_insert_id" && node.args.length > 0) return "call";
  if (node.name === "unix_timestamp" && node.args.length > 0) return undefined;
  return functions.get(node.name)?.varies;
}

/** Whether a store can evaluate it, without the session. */
export function canPushDown(expression: Expression): boolean {
  return !someNode(expression, (node) => variationOf(node) === "session" || variationOf(node) === "call");
}

/** Whether it may be used in a generated column or a CHECK constraint. */
export const isDeterministic = (expression: Expression): boolean => !someNode(expression, (node) => variationOf(node) !== undefined);

/** Whether two evaluations in one statement may differ. */
export const isVolatile = (expression: Expression): boolean => someNode(expression, (node) => variationOf(node) === "call");
