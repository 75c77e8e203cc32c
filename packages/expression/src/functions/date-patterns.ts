/** DATE_FORMAT and its relatives. Names are in English. */
import type { ByteString } from "@skein/mysql";
import { type ClockTime, clockOf, dayNumber, type Moment, padded, weekdayOf, zeroMoment } from "../values/calendar.ts";
import type { EvalContext } from "../values/eval-context.ts";
import { printedLength } from "../values/format.ts";
import type { Expression } from "./expression.ts";
import { asCompleteMoment, asMoment, asText, asTime } from "./readers.ts";
import { fitsResult } from "./result-size.ts";
import { generatedText } from "./result-types.ts";
import { type FunctionTable, scalar, typeAt } from "./sql-function.ts";
import { dayOfYear, weekOf, yearAndWeek } from "./weeks.ts";

export const monthNames = "January February March April May June July August September October November December".split(" ");
export const dayNames = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday".split(" ");

/** `%r`, the longest, prints 11 characters for its two. */
const growthMax = 6;
const shorthands: Readonly<Record<string, string>> = { "%T": "%H:%i:%s", "%r": "%h:%i:%s %p", "%I": "%h", "%S": "%s" };
export const expandShorthands = (pattern: ByteString): ByteString => pattern.replace(/%./gs, (code) => shorthands[code] ?? code);

const daysSinceSunday = (moment: Moment): number => weekdayOf(dayNumber(moment) + 1);
const dayName = (moment: Moment) => (moment.month === 0 ? undefined : dayNames[daysSinceSunday(moment)]);
const ordinal = (day: number): string => `${day}${(day < 10 || day > 19 ? ["th", "st", "nd", "rd"][day % 10] : undefined) ?? "th"}`;

/** Undefined where the date lacks that part. */
const fields: Readonly<Record<string, (moment: Moment, clock: ClockTime) => string | number | undefined>> = {
  Y: ({ year }) => padded(year, 4),
  y: ({ year }) => padded(year % 100),
  M: ({ month }) => monthNames[month - 1],
  b: ({ month }) => monthNames[month - 1]?.slice(0, 3),
  m: ({ month }) => padded(month),
  c: ({ month }) => month,
  D: ({ day }) => ordinal(day),
  d: ({ day }) => padded(day),
  e: ({ day }) => day,
  j: (moment) => padded(dayOfYear(moment), 3),
  W: dayName,
  a: (moment) => dayName(moment)?.slice(0, 3),
  w: (moment) => (moment.month === 0 ? undefined : daysSinceSunday(moment)),
  U: (moment) => padded(weekOf(moment, 0)),
  u: (moment) => padded(weekOf(moment, 1)),
  V: (moment) => padded(weekOf(moment, 2)),
  v: (moment) => padded(weekOf(moment, 3)),
  X: (moment) => padded(yearAndWeek(moment, 2).year, 4),
  x: (moment) => padded(yearAndWeek(moment, 3).year, 4),
  H: (_, { hour }) => padded(hour),
  k: (_, { hour }) => hour,
  h: (_, { hour }) => padded(hour % 12 || 12),
  l: (_, { hour }) => hour % 12 || 12,
  p: (_, { hour }) => (hour % 24 < 12 ? "AM" : "PM"),
  i: (_, { minute }) => padded(minute),
  s: (_, { second }) => padded(second),
  f: (_, { microsecond }) => padded(microsecond, 6),
};

export function formatWithPattern(moment: Moment, pattern: ByteString, context: EvalContext): ByteString | null {
  if (pattern === "" || !fitsResult(pattern.length * growthMax, context)) return null;
  const clock = clockOf(moment.micros);
  let isComplete = true;
  const text = expandShorthands(pattern).replace(/%(.)/gs, (_, letter: string) => {
    const field = fields[letter];
    const value = field === undefined ? letter : field(moment, clock);
    isComplete &&= value !== undefined;
    return `${value}`;
  });
  return isComplete ? (moment.micros < 0 ? "-" : "") + text : null;
}

const formattedType = (args: readonly Expression[]) => generatedText(growthMax * printedLength(typeAt(args, 1)));

export const datePatternFunctions: FunctionTable = {
  date_format: scalar([asMoment, asText], formattedType, ([moment, pattern], context) => formatWithPattern(moment, pattern, context)),
  time_format: scalar([asTime, asText], formattedType, ([micros, pattern], context) =>
    /%[DjUuVvXx]/.test(pattern.replaceAll("%%", "")) ? null : formatWithPattern({ ...zeroMoment, micros }, pattern, context),
  ),
  dayname: scalar([asCompleteMoment], generatedText(9), ([moment]) => dayName(moment) ?? null),
  monthname: scalar([asMoment], generatedText(9), ([{ month }]) => monthNames[month - 1] ?? null),
};
