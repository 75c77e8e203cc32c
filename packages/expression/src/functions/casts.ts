/** Calls whose result type is given instead of inferred. */
import type { ByteString, ColumnType } from "@skein/mysql";
import { limitToCharset, validPrefix } from "../collations/charset.ts";
import { charsetOf, collationNamed } from "../collations/collation.ts";
import { valueErrors } from "../errors.ts";
import { characterPrefix, floatMax } from "../values/assign.ts";
import { fullYear, isAllowedDate } from "../values/calendar.ts";
import { sqlTypeOf } from "../values/column-type.ts";
import { conversion, dateValue, unchanged } from "../values/convert.ts";
import { complain, type EvalContext } from "../values/eval-context.ts";
import { clamp, rangeOf } from "../values/exact.ts";
import { printedLength } from "../values/format.ts";
import { writeJson } from "../values/json.ts";
import { toHex } from "../values/number-text.ts";
import {
  coercibility,
  decimalDigitsMax,
  decimalScaleMax,
  decimalType,
  hasDate,
  isNumeric,
  isString,
  isTemporal,
  longTextLength,
  type SqlType,
  stringType,
} from "../values/sql-type.ts";
import type { Integer } from "../values/value.ts";
import type { Evaluator, Expression } from "./expression.ts";
import { asDocument } from "./json-readers.ts";
import { compileCell } from "./json-table.ts";
import { asCount, asDouble, asMoment, asWord, converted, unrounded } from "./readers.ts";
import { fitsResult } from "./result-size.ts";
import type { Operand } from "./sql-function.ts";

export const fullPrecisionType = decimalType(decimalDigitsMax, decimalScaleMax);

/** An implicit conversion. */
export function cast(expression: Expression, type: SqlType): Expression {
  if (expression.type === type) return expression;
  if (expression.kind === "constant" && conversion(expression.type, type) === unchanged) return { ...expression, type };
  return { kind: "call", name: "convert", args: [expression], type };
}

/** CAST, CONVERT and BINARY. */
export function explicitCast(expression: Expression, target: ColumnType, connectionCollation?: string): Expression {
  const declared = sqlTypeOf(target, connectionCollation);
  if (!isString(declared)) return { kind: "call", name: "cast", args: [expression], type: declared };
  const bytesMax = declared.collation === "binary" ? collationNamed(expression.type.collation).bytesMax : 1;
  const length = target.length ?? Math.min(printedLength(expression.type) * bytesMax, longTextLength);
  const type = { ...stringType(length, declared.collation), length };
  return { kind: "call", name: target.length === undefined ? "cast" : "resize", args: [expression], type };
}

/** Exposes the hidden digits of quotients, for comparing and storing them: `1 / 3` shows as 0.3333 but is 0.333333333. */
export function withFullPrecision(expression: Expression): Expression {
  if (expression.type.scale === decimalScaleMax || !hasQuotient(expression)) return expression;
  return { kind: "call", name: "unrounded", args: [expression], type: fullPrecisionType };
}

/** The inverse of `withFullPrecision`: shows a value in this type, and keeps its other digits hidden. */
export function withHiddenDigits(precise: Expression, type: SqlType): Expression {
  return precise.type.scale === type.scale ? precise : { kind: "call", name: "rounded", args: [precise], type };
}

function hasQuotient(node: Expression): boolean {
  return (
    node.kind === "call" && node.type.kind === "decimal" && (node.name === "/" || node.name === "rounded" || node.args.some(hasQuotient))
  );
}

export function collate(expression: Expression, collationName: string): Expression {
  const { name, charset } = collationNamed(collationName);
  const { type } = expression;
  if (isString(type) && charsetOf(type) !== charset) throw valueErrors.collationMismatch(name, charsetOf(type));
  return cast(expression, stringType(printedLength(type), name, coercibility.explicit));
}

type Cast = (operand: Operand, type: SqlType) => Evaluator | Operand;

export const casts: ReadonlyMap<string, Cast> = new Map<string, Cast>([
  ["rounded", (operand) => operand],
  ["convert", converted],
  ["unrounded", (operand, type) => converted(unrounded(operand), type)],
  ["cast", compileCast],
  ["fixed", (operand, type) => followedBy(asDouble(operand), (value) => Number(value.toFixed(type.scale)) + 0)],
  ["cell", compileCell],
  ["resize", (operand, type) => followedBy(castToString(operand, type), (text, context) => resize(text, type, context))],
]);

function followedBy<Input, Output>(
  input: Evaluator<Input | null>,
  step: (value: Input, context: EvalContext) => Output,
): Evaluator<Output | null> {
  return (row, context) => {
    const value = input(row, context);
    return value === null ? null : step(value, context);
  };
}

function compileCast(operand: Operand, type: SqlType): Evaluator {
  if (type.name === "year") return castToYear(operand);
  if (isNumeric(type)) return castToNumber(unrounded(operand), type);
  if (isString(type)) return castToString(operand, type);
  if (type.kind === "json" && isString(operand.type)) return followedBy(asDocument(operand), ({ root }) => writeJson(root));
  if (!hasDate(type)) return converted(operand, type);
  return followedBy(asMoment(operand), (moment, context) =>
    isAllowedDate(moment, context) ? dateValue(moment, type, context.timeZone) : null,
  );
}

function castToNumber(operand: Operand, type: SqlType): Evaluator {
  if (type.kind === "integer") return asWord(operand, type.unsigned);
  if (type.name === "double") return asDouble(operand);
  if (type.name === "float")
    return followedBy(asDouble(operand), (value) => {
      if (Math.abs(value) > floatMax) throw valueErrors.overflow("FLOAT", "cast");
      return Math.fround(value);
    });
  const range = rangeOf(type);
  return followedBy(converted<Integer>(operand, type), (value, context) => {
    const clamped = clamp(value, range);
    if (clamped !== value) complain(context, valueErrors.outOfRange("cast", 1));
    return clamped;
  });
}

function castToYear(operand: Operand): Evaluator {
  const input = isTemporal(operand.type) ? followedBy(asMoment(operand), ({ year }) => year) : asCount(operand);
  return followedBy(input, (year, context) => {
    if (year === 0 && !isString(operand.type)) return 0;
    if (year >= 0 && year < 100) return fullYear(year);
    return year >= 1901 && year <= 2155 ? year : complain(context, valueErrors.truncated("YEAR", `${year}`));
  });
}

function castToString(operand: Operand, type: SqlType): Evaluator<ByteString | null> {
  const input = converted<ByteString>(operand, type);
  const charset = charsetOf(type);
  if (charset === "binary") return input;
  return followedBy(input, (text, context) => {
    const valid = validPrefix(text).length;
    return valid === text.length
      ? limitToCharset(text, charset)
      : complain(context, valueErrors.invalidText(charset, toHex(text.slice(valid, valid + 3))));
  });
}

function resize(text: ByteString, type: SqlType, context: EvalContext): ByteString | null {
  const isBinary = type.collation === "binary";
  const kept = characterPrefix(text, type, type.length);
  if (kept.length < text.length) complain(context, valueErrors.truncated(`${isBinary ? "BINARY" : "CHAR"}(${type.length})`, text));
  if (!isBinary) return kept;
  return fitsResult(type.length, context) ? kept.padEnd(type.length, "\0") : null;
}
