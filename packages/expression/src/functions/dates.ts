/** The current time, the parts of dates and times, and conversions between them and numbers. */
import { valueErrors } from "../errors.ts";
import {
  type ClockTime,
  clampTime,
  clockMicros,
  clockOf,
  dayNumber,
  daysInMonth,
  epochSeconds,
  formatMoment,
  formatTime,
  fullYear,
  isAllowedDate,
  isCompleteDate,
  type Moment,
  momentOf,
  momentOfDay,
  momentOfEpoch,
  roundMicros,
  secondMicros,
  weekdayOf,
  zeroMoment,
} from "../values/calendar.ts";
import { temporalType } from "../values/column-type.ts";
import { numericType } from "../values/common-type.ts";
import { complain, type EvalContext } from "../values/eval-context.ts";
import { add, divide, multiply, remainder, rescale } from "../values/exact.ts";
import {
  bigintType,
  dateType,
  datetimeType,
  decimalType,
  fractionDigitsMax,
  isNumeric,
  isTemporal,
  type SqlType,
  timestampType,
  timeType,
} from "../values/sql-type.ts";
import { writtenScale } from "../values/temporal-text.ts";
import { isTimeZone, localNow, localToUtc, utcNow, utcToLocal } from "../values/time-zone.ts";
import type { Integer } from "../values/value.ts";
import { formatWithPattern } from "./date-patterns.ts";
import type { Expression } from "./expression.ts";
import { sessionOf } from "./information.ts";
import { asCompleteMoment, asCount, asMoment, asText, asTime, converted } from "./readers.ts";
import { generatedText, literalCount, literalText } from "./result-types.ts";
import { argument, type FunctionTable, type Operand, optional, type SqlFunction, scalar, specialized, typeAt } from "./sql-function.ts";
import { dayOfYear, weekOf, yearAndWeek } from "./weeks.ts";

/** 3001-01-18 23:59:59, where MySQL's conversions end. */
const epochSecondsMax = 32_536_771_199;

/** The fractional digits that an argument has when it is read as a time. */
export function temporalScale(arg: Expression): number {
  if (isTemporal(arg.type) || isNumeric(arg.type) || arg.type.kind === "null") return Math.min(arg.type.scale, fractionDigitsMax);
  const text = literalText(arg);
  return text === null ? fractionDigitsMax : writtenScale(text);
}

export const secondsScale = (type: SqlType): number => Math.min(numericType(type).scale, fractionDigitsMax);
/** Seconds, read as microseconds. */
export const asMicros = (operand: Operand) => converted<Integer>(operand, decimalType(65, fractionDigitsMax));

export function timeResult(micros: number, context: EvalContext, type: SqlType): number {
  const clamped = clampTime(micros);
  if (clamped !== micros) complain(context, valueErrors.truncated("time", formatTime(micros, type.scale)));
  return roundMicros(clamped, type.scale);
}

function current(kind: "date" | "time" | "datetime", now: (context: EvalContext) => Moment): SqlFunction {
  return {
    arity: [0, kind === "date" ? 0 : 1],
    varies: "statement",
    type(args, name) {
      const scale = args.length === 0 ? 0 : literalCount(args[0]);
      if (scale === null) throw valueErrors.wrongArguments(`${name}: the precision must be a literal`);
      return temporalType(kind, scale);
    },
    compile: (_args, type) => (_row, context) => {
      const moment = now(context);
      return kind === "time" ? moment.micros - (moment.micros % 10 ** (fractionDigitsMax - type.scale)) : formatMoment(moment, type);
    },
  };
}

const datePart = (read: (moment: Moment) => number) => scalar([asMoment], bigintType, ([moment]) => read(moment));
const dayFact = (read: (moment: Moment) => number) => scalar([asCompleteMoment], bigintType, ([moment]) => read(moment));
const clockPart = (part: keyof ClockTime) => scalar([asTime], bigintType, ([micros]) => clockOf(micros)[part]);

function periodMonths(period: number): number {
  const [year, month] = [Math.floor(period / 100), period % 100];
  if (month < 1 || month > 12 || period > 2 ** 32) throw valueErrors.wrongArguments("a period, which is written YYYYMM");
  return (year < 100 ? fullYear(year) : year) * 12 + month - 1;
}

function unixTimeType([arg]: readonly Expression[]): SqlType {
  const scale = arg === undefined ? 0 : temporalScale(arg);
  return scale === 0 ? bigintType : decimalType(12 + scale, scale);
}

const asInstant = (operand: Operand) => converted<string>(operand, timestampType(fractionDigitsMax));
const isConvertible = (seconds: number): boolean => seconds >= 1 && seconds <= epochSecondsMax;

export const dateFunctions: FunctionTable = {
  now: current("datetime", localNow),
  sysdate: {
    ...current("datetime", (context) => localNow({ ...context, nowMicros: sessionOf(context).clockMicros() })),
    varies: "call",
  },
  curdate: current("date", localNow),
  curtime: current("time", localNow),
  utc_timestamp: current("datetime", utcNow),
  utc_date: current("date", utcNow),
  utc_time: current("time", utcNow),
  date: scalar([asMoment], dateType, ([moment], context) => (isAllowedDate(moment, context) ? formatMoment(moment, dateType) : null)),
  time: scalar(
    [asTime],
    (args) => timeType(temporalScale(argument(args, 0))),
    ([micros], context, type) => timeResult(micros, context, type),
  ),
  year: specialized([1, 1], bigintType, (types) =>
    argument(types, 0).name === "year" ? scalar([asCount], bigintType, ([year]) => year) : datePart(({ year }) => year),
  ),
  quarter: datePart(({ month }) => Math.ceil(month / 3)),
  month: datePart(({ month }) => month),
  dayofmonth: datePart(({ day }) => day),
  hour: clockPart("hour"),
  minute: clockPart("minute"),
  second: clockPart("second"),
  microsecond: clockPart("microsecond"),
  dayofyear: dayFact(dayOfYear),
  dayofweek: dayFact((moment) => weekdayOf(dayNumber(moment) + 1) + 1),
  weekday: dayFact((moment) => weekdayOf(dayNumber(moment))),
  weekofyear: dayFact((moment) => weekOf(moment, 3)),
  to_days: dayFact(dayNumber),
  to_seconds: dayFact((moment) => dayNumber(moment) * 86_400 + Math.floor(moment.micros / secondMicros)),
  week: scalar([asCompleteMoment, optional(asCount)], bigintType, ([moment, mode = 0]) => weekOf(moment, mode)),
  yearweek: scalar([asCompleteMoment, optional(asCount)], bigintType, ([moment, mode = 0]) => {
    const { year, week } = yearAndWeek(moment, mode);
    return year * 100 + week;
  }),
  last_day: scalar([asMoment], dateType, ([moment]) =>
    moment.month === 0 ? null : formatMoment({ ...moment, day: daysInMonth(moment.year, moment.month) }, dateType),
  ),
  from_days: scalar([asCount], dateType, ([day]) => formatMoment((day > 365 ? momentOfDay(day, 0) : null) ?? zeroMoment, dateType)),
  makedate: scalar([asCount, asCount], dateType, ([year, day]) => {
    const moment = year < 0 || day < 1 ? null : momentOfDay(dayNumber({ year: year < 100 ? fullYear(year) : year, month: 1, day }), 0);
    return moment && formatMoment(moment, dateType);
  }),
  maketime: scalar(
    [asCount, asCount, asMicros],
    (args) => timeType(secondsScale(typeAt(args, 2))),
    ([hour, minute, micros], context, type) => {
      if (minute < 0 || minute > 59 || micros < 0 || micros >= 60 * secondMicros) return null;
      return timeResult((hour < 0 ? -1 : 1) * (clockMicros(Math.abs(hour), minute, 0) + Number(micros)), context, type);
    },
  ),
  sec_to_time: scalar(
    [asMicros],
    (args) => timeType(secondsScale(typeAt(args, 0))),
    ([micros], context, type) => timeResult(Number(micros), context, type),
  ),
  time_to_sec: scalar([asTime], bigintType, ([micros]) => divide(micros, secondMicros, "truncate")),
  period_diff: scalar([asCount, asCount], bigintType, ([a, b]) => periodMonths(a) - periodMonths(b)),
  period_add: scalar([asCount, asCount], bigintType, ([period, count]) => {
    const months = periodMonths(period) + count;
    if (months < 0 || months > 2 ** 32) throw valueErrors.wrongArguments("period_add");
    return Math.floor(months / 12) * 100 + (months % 12) + 1;
  }),
  unix_timestamp: {
    ...scalar([optional(asInstant)], unixTimeType, ([instant], context, type) => {
      const moment = instant === undefined ? utcNow(context) : momentOf(instant);
      const seconds = epochSeconds(moment);
      if (!isCompleteDate(moment) || !isConvertible(seconds)) return 0;
      return rescale(add(multiply(seconds, secondMicros), moment.micros % secondMicros), fractionDigitsMax, type.scale, "truncate");
    }),
    varies: "statement",
  },
  from_unixtime: scalar(
    [asMicros, optional(asText)],
    (args) => (args.length === 1 ? datetimeType(secondsScale(typeAt(args, 0))) : generatedText()),
    ([micros, pattern], context, type) => {
      const seconds = Number(divide(micros, secondMicros, "floor"));
      if (seconds !== 0 && !isConvertible(seconds)) return null;
      const moment = utcToLocal(momentOfEpoch(seconds, Number(remainder(micros, secondMicros))) as Moment, context.timeZone);
      return pattern === undefined ? formatMoment(moment, type) : formatWithPattern(moment, pattern, context);
    },
  ),
  convert_tz: scalar(
    [asCompleteMoment, asText, asText],
    (args) => datetimeType(temporalScale(argument(args, 0))),
    ([moment, from, to], _context, type) => {
      if (!isTimeZone(from) || !isTimeZone(to)) return null;
      const instant = localToUtc(moment, from);
      return formatMoment(isConvertible(epochSeconds(instant)) ? utcToLocal(instant, to) : moment, type);
    },
  ),
};
