/** The forms in which functions take their arguments. */
import type { ByteString } from "@skein/mysql";
import { valueErrors } from "../errors.ts";
import { isCompleteDate, isZeroDate, type Moment } from "../values/calendar.ts";
import { numericType } from "../values/common-type.ts";
import { type Conversion, conversion, momentParser, reporting, toNumber, unchanged } from "../values/convert.ts";
import { complain } from "../values/eval-context.ts";
import { clamp, rangeOf, wrapTo64Bits } from "../values/exact.ts";
import { presentFormatter } from "../values/format.ts";
import { bigintType, doubleType, hasDate, isNumeric, type SqlType, stringType, timeType, unsignedType } from "../values/sql-type.ts";
import type { Integer, PresentValue } from "../values/value.ts";
import type { Evaluator } from "./expression.ts";
import { type Operand, oncePerContext } from "./sql-function.ts";

export function mapped<T>({ evaluate, isFixed }: Operand, convert: Conversion<T | null>): Evaluator<T | null> {
  if (convert === unchanged) return evaluate as Evaluator<T | null>;
  const converted: Evaluator<T | null> = (row, context) => {
    const value = evaluate(row, context);
    return value === null ? null : convert(value, context);
  };
  return isFixed ? oncePerContext(converted) : converted;
}

export function converted<T extends PresentValue = PresentValue>(operand: Operand, type: SqlType): Evaluator<T | null> {
  return mapped(operand, conversion(operand.type, type) as Conversion<T | null>);
}

export const unrounded = (operand: Operand): Operand => operand.unrounded ?? operand;

export const asDouble = (operand: Operand) => converted<number>(unrounded(operand), doubleType);
export const asTime = (operand: Operand) => converted<number>(operand, timeType(6));
export const asText = (operand: Operand) => converted<ByteString>(operand, stringType());
/** The bytes in the value's own charset. */
export const asBytes = (operand: Operand) => converted<ByteString>(operand, stringType(0, "binary"));
export const asResultText = (operand: Operand, resultType: SqlType) => converted<ByteString>(operand, resultType);

/** Any number but zero is true. */
export const asTruth = (operand: Operand) => converted<Integer>(unrounded(operand), numericType(unrounded(operand).type));

/** A position or a count, for which the last digits of a huge value do not matter. */
export function asCount(operand: Operand): Evaluator<number | null> {
  const convert = toNumber(operand.type, bigintType);
  return mapped(operand, (value, context) => Number(convert(value, context)));
}

/** 64 bits, read as signed or unsigned. */
export function asWord(operand: Operand, unsigned: boolean): Evaluator<Integer | null> {
  const { type } = operand;
  const convert = toNumber(type, bigintType);
  const staysSigned = type.kind === "double" || (type.kind === "decimal" && !unsigned);
  const range = { min: rangeOf(bigintType).min, max: rangeOf(staysSigned ? bigintType : unsignedType).max };
  return mapped(operand, (value, context) => {
    const integer = convert(value, context);
    const clamped = clamp(integer, range);
    if (clamped !== integer) complain(context, valueErrors.truncated("INTEGER", presentFormatter(type)(value, context)));
    return wrapTo64Bits(clamped, unsigned);
  });
}

export const asBits = (operand: Operand) => asWord(operand, true);

function momentReader(operand: Operand, needsCompleteDate: boolean): Evaluator<Moment | null> {
  const { type } = operand;
  const parse = reporting(momentParser(type), type, "datetime");
  return mapped(operand, (value, context) => {
    const moment = parse(value, context)?.moment;
    if (moment === undefined) return null;
    const isUsable = needsCompleteDate
      ? isCompleteDate(moment)
      : hasDate(type) || isNumeric(type) || !(context.noZeroDate && isZeroDate(moment));
    return isUsable ? moment : complain(context, valueErrors.incorrectTemporal("datetime", presentFormatter(type)(value, context)));
  });
}

/** Its month and day may be zero. */
export const asMoment = (operand: Operand) => momentReader(operand, false);
export const asCompleteMoment = (operand: Operand) => momentReader(operand, true);
