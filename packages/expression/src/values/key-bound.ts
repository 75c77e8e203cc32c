import type { ByteString } from "@skein/mysql";
import { valueErrors } from "../errors.ts";
import { formatMoment, momentOf } from "./calendar.ts";
import { comparisonType, doubleDigits } from "./common-type.ts";
import { type Conversion, conversion, momentParser, unchanged } from "./convert.ts";
import type { EvalContext } from "./eval-context.ts";
import { clamp, rangeOf } from "./exact.ts";
import { presentFormatter } from "./format.ts";
import { membersOf } from "./members.ts";
import { presentComparator } from "./order.ts";
import { coercibility, hasDate, isExact, isNumeric, isString, type SqlType } from "./sql-type.ts";
import type { Integer, PresentValue, Value } from "./value.ts";

export interface KeyBound {
  /** Of the column's type. No value of that type lies strictly between it and the operand. */
  readonly value: PresentValue;
  /** The sign of `value` minus the operand: an integer column and the operand 1.5 give 2 and 1. */
  readonly order: number;
}

/**
 * Translates the operand of `column OP operand` to a position in an index. Null if the comparison does not follow
 * the order of the index. The function returns null if no row can match.
 */
export function keyBound(
  column: SqlType,
  operand: SqlType,
  use: "equality" | "range",
): ((value: Value, context: EvalContext) => KeyBound | null) | null {
  const compared = comparisonType(column, operand);
  if (!keepsOrder(column, compared) || (column.kind === "members" && use === "range")) return null;
  const convertOperand = operandConversion(operand, compared);
  const convertColumn = conversion(column, compared);
  const findNearest = nearestValue(compared, column);
  const compare = presentComparator(compared);
  return (given, context) => {
    const wanted = given === null ? null : convertOperand(given, context);
    if (wanted === null) return null;
    const value = findNearest(wanted, context) as PresentValue;
    return { value, order: compare(convertColumn(value, context) as PresentValue, wanted) };
  };
}

/** Converts one side of a comparison. A mistyped date is an error, because it would silently match nothing. */
export function operandConversion(from: SqlType, compared: SqlType): Conversion {
  const convert = conversion(from, compared);
  if (!hasDate(compared) || !(isNumeric(from) || from.coercibility === coercibility.literal)) return convert;
  const parse = momentParser(from);
  return (value, context) => {
    if (parse(value, context) === null) throw valueErrors.incorrectLiteral("DATETIME", presentFormatter(from)(value, context));
    return convert(value, context);
  };
}

function keepsOrder(column: SqlType, compared: SqlType): boolean {
  if (isString(column)) return isString(compared) && compared.collation === column.collation;
  if (column.kind === "decimal" && compared.kind === "double") return column.length <= doubleDigits;
  if (isNumeric(column)) return isNumeric(compared);
  return column.kind === compared.kind || (column.kind === "date" && compared.kind === "datetime");
}

function nearestValue(compared: SqlType, column: SqlType): Conversion {
  if (hasDate(column)) return (value) => formatMoment(momentOf(value as string), column);
  if (column.kind === "double") return Number;
  if (column.kind === "members") {
    const members = membersOf(column);
    return (value) => members.namesOf(members.numberOf(value as ByteString));
  }
  if (!isExact(column)) return unchanged;
  const convert = conversion(compared, column);
  const range = rangeOf(column);
  return (value, context) =>
    clamp((compared.kind === "double" && typeof value === "bigint" ? value : convert(value, context)) as Integer, range);
}
