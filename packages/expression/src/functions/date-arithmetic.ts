import { valueErrors } from "../errors.ts";
import {
  addMicros,
  clampTime,
  clockOf,
  dayNumber,
  formatMoment,
  formatTime,
  isCompleteDate,
  type Moment,
  zeroMoment,
} from "../values/calendar.ts";
import { largest } from "../values/common-type.ts";
import { momentParser, reporting, timeParser } from "../values/convert.ts";
import { complain, type EvalContext } from "../values/eval-context.ts";
import { divide, multiply } from "../values/exact.ts";
import { presentFormatter } from "../values/format.ts";
import { bigintType, dateType, datetimeType, hasDate, isTemporal, type SqlType, timeType } from "../values/sql-type.ts";
import { type ParsedMoment, parseFullMoment } from "../values/temporal-text.ts";
import type { Integer } from "../values/value.ts";
import { asMicros, secondsScale, temporalScale, timeResult } from "./dates.ts";
import type { Evaluator, Expression } from "./expression.ts";
import { addInterval, microsBetween, monthsBetween, parseInterval, type Unit, unitNamed } from "./intervals.ts";
import { asCompleteMoment, asMoment, asTime, converted, mapped } from "./readers.ts";
import { generatedText, literalText } from "./result-types.ts";
import { argument, type FunctionTable, type Operand, optional, type SqlFunction, scalar, typeAt } from "./sql-function.ts";
import { weekOf } from "./weeks.ts";

/** Arithmetic on a string gives a string, whose form follows the value. */
const temporalText = generatedText(29);
const neededScale = (micros: number): number => (micros % 1_000_000 === 0 ? 0 : 6);

/** ADDDATE(date, n) has no unit and counts days. */
const unitOf = (operand: Operand | undefined): Unit => unitNamed(operand === undefined ? "day" : `${operand.literal}`);
const isSeconds = (unit: Unit): boolean => unit.parts.length === 1 && unit.smallest.name === "second";

function momentResult(moment: Moment | null, context: EvalContext, type: SqlType): string | null {
  if (moment === null) return complain(context, valueErrors.dateOverflow());
  return formatMoment(moment, hasDate(type) ? type : datetimeType(neededScale(moment.micros)));
}

function asAmount(operand: Operand, unit: Unit): Evaluator<Integer | null> {
  if (isSeconds(unit)) return asMicros(operand);
  if (unit.parts.length === 1)
    return mapped({ ...operand, evaluate: converted(operand, bigintType) }, (count) => multiply(count as Integer, unit.smallest.size));
  const format = presentFormatter(operand.type);
  return mapped(operand, (value, context) => parseInterval(format(value, context), unit) ?? complain(context, valueErrors.dateOverflow()));
}

function asStart(operand: Operand): Evaluator<ParsedMoment | null> {
  const parse = momentParser(operand.type);
  const parseComplete: typeof parse = (value, context) => {
    const parsed = parse(value, context);
    return parsed !== null && isCompleteDate(parsed.moment) ? parsed : null;
  };
  return mapped(operand, reporting(parseComplete, operand.type, "datetime"));
}

function shiftedType(args: readonly Expression[]): SqlType {
  const start = typeAt(args, 0);
  const unit = unitNamed(literalText(args[2]) ?? "day");
  if (!isTemporal(start)) return temporalText;
  if (start.kind === "date" && !unit.hasTime) return dateType;
  const scale = Math.max(start.scale, unit.smallest.name === "microsecond" ? 6 : isSeconds(unit) ? secondsScale(typeAt(args, 1)) : 0);
  return start.kind === "time" && !unit.hasDate ? timeType(scale) : datetimeType(scale);
}

function compileShift(args: readonly Operand[], type: SqlType, sign: 1 | -1): ReturnType<SqlFunction["compile"]> {
  const unit = unitOf(args[2]);
  const inUnit = (operand: Operand) => asAmount(operand, unit);
  const shiftTime = scalar([asTime, inUnit], type, ([micros, amount], context) => {
    const sum = micros + sign * Number(amount);
    return clampTime(sum) === sum ? sum : complain(context, valueErrors.dateOverflow());
  });
  const shiftDate = scalar([asStart, inUnit], type, ([{ moment, hasTime }, amount], context) =>
    momentResult(addInterval(moment, multiply(amount, sign), unit), context, hasTime || unit.hasTime ? type : dateType),
  );
  return (type.kind === "time" ? shiftTime : shiftDate).compile(args.slice(0, 2), type);
}

/** A string may hold either a date with a time, or a time alone. */
function asMomentOrTime(operand: Operand): Evaluator<Moment | number | null> {
  if (isTemporal(operand.type)) return hasDate(operand.type) ? asMoment(operand) : asTime(operand);
  const format = presentFormatter(operand.type);
  const parseTime = reporting(timeParser(operand.type), operand.type, "time");
  return mapped<Moment | number>(
    operand,
    (value, context) => parseFullMoment(format(value, context), context.timeZone)?.moment ?? parseTime(value, context)?.micros ?? null,
  );
}

function addingTime(sign: 1 | -1): SqlFunction {
  const sumType = (args: readonly Expression[]) => {
    if (!isTemporal(typeAt(args, 0))) return temporalText;
    return (hasDate(typeAt(args, 0)) ? datetimeType : timeType)(largest(args, temporalScale));
  };
  return scalar([asMomentOrTime, asMomentOrTime], sumType, ([start, micros], context, type) => {
    if (typeof micros !== "number") return null;
    if (typeof start !== "number") return momentResult(addMicros(start, sign * micros), context, type);
    const sum = timeResult(start + sign * micros, context, type.kind === "time" ? type : timeType(6));
    return type.kind === "time" ? sum : formatTime(sum, neededScale(sum));
  });
}

/** The parts of the unit, written one after another as a number. */
function extractParts(value: Moment | number, unit: Unit): Integer {
  const moment = typeof value === "number" ? { ...zeroMoment, micros: value } : value;
  const parts: Record<string, number> = { ...moment, ...clockOf(moment.micros), quarter: Math.ceil(moment.month / 3) };
  const number = unit.parts.reduce((head, { name }) => head * (name === "microsecond" ? 1_000_000 : 100) + (parts[name] as number), 0);
  return multiply(number, moment.micros < 0 ? -1 : 1);
}

/** For functions whose first argument is a unit. */
function byUnit(count: number, build: (unit: Unit) => SqlFunction): SqlFunction {
  return {
    arity: [count, count],
    type: bigintType,
    compile: (args, type) => build(unitOf(argument(args, 0))).compile(args.slice(1), type),
  };
}

export const dateArithmeticFunctions: FunctionTable = {
  date_add: { arity: [2, 3], type: shiftedType, compile: (args, type) => compileShift(args, type, 1) },
  date_sub: { arity: [2, 3], type: shiftedType, compile: (args, type) => compileShift(args, type, -1) },
  timestampadd: {
    arity: [3, 3],
    type: (args) => shiftedType(args.toReversed()),
    compile: (args, type) => compileShift(args.toReversed(), type, 1),
  },
  addtime: addingTime(1),
  subtime: addingTime(-1),
  timestamp: scalar(
    [asMoment, optional(asMomentOrTime)],
    (args) => datetimeType(largest(args, temporalScale)),
    ([moment, micros = 0], context, type) => (typeof micros === "number" ? momentResult(addMicros(moment, micros), context, type) : null),
  ),
  datediff: scalar([asCompleteMoment, asCompleteMoment], bigintType, ([a, b]) => dayNumber(a) - dayNumber(b)),
  timediff: scalar(
    [asMomentOrTime, asMomentOrTime],
    (args) => timeType(largest(args, temporalScale)),
    ([a, b], context, type) => {
      if (typeof a === "number" && typeof b === "number") return timeResult(a - b, context, type);
      return typeof a === "number" || typeof b === "number" ? null : timeResult(Number(microsBetween(b, a)), context, type);
    },
  ),
  timestampdiff: byUnit(3, (unit) => {
    if (unit.parts.length > 1) throw valueErrors.wrongArguments("timestampdiff");
    const distance = unit.countsMonths ? monthsBetween : microsBetween;
    return scalar([asCompleteMoment, asCompleteMoment], bigintType, ([from, to]) =>
      divide(distance(from, to), unit.smallest.size, "truncate"),
    );
  }),
  extract: byUnit(2, (unit) =>
    unit.smallest.name === "week"
      ? scalar([asCompleteMoment], bigintType, ([moment]) => weekOf(moment, 0))
      : scalar([unit.hasTime ? asMomentOrTime : asMoment], bigintType, ([value]) => extractParts(value, unit)),
  ),
};
