import type { ByteString } from "@skein/mysql";
import { valueErrors } from "../errors.ts";
import {
  clockMicros,
  dayNumber,
  daysInMonth,
  formatMoment,
  fullYear,
  isAllowedDate,
  type Moment,
  momentOfDay,
} from "../values/calendar.ts";
import { complain } from "../values/eval-context.ts";
import { dateType, datetimeType, type SqlType, timeType } from "../values/sql-type.ts";
import { dayNames, expandShorthands, monthNames } from "./date-patterns.ts";
import type { Expression } from "./expression.ts";
import { asText } from "./readers.ts";
import { literalText } from "./result-types.ts";
import { scalar } from "./sql-function.ts";
import { firstWeekStart } from "./weeks.ts";

type DatePart = "year" | "month" | "day" | "dayOfYear" | "weekday" | "week" | "weekMode";
type TimePart = "hour" | "clockHour" | "halfDay" | "minute" | "second" | "microsecond";
type Parts = Partial<Record<DatePart | TimePart, number>>;
type Field = readonly [pattern: RegExp, read: (text: string) => Parts];

const numeric = (part: keyof Parts, pattern = /^\d\d?/): Field => [pattern, (text) => ({ [part]: Number.parseInt(text, 10) })];
const skipped = (pattern: RegExp): Field => [pattern, () => ({})];
const week = (weekMode: number): Field => [/^\d\d?/, (text) => ({ week: Number(text), weekMode })];
const readYear = (text: string): Parts => ({ year: text.length <= 2 ? fullYear(Number(text)) : Number(text) });

function named(part: keyof Parts, names: readonly string[], first: number): Field {
  const pattern = new RegExp(`^(${[...names, ...names.map((name) => name.slice(0, 3))].join("|")})`, "i");
  return [pattern, (text) => ({ [part]: first + names.findIndex((name) => name.toLowerCase().startsWith(text.toLowerCase())) })];
}

const fields: Readonly<Record<string, Field>> = {
  "%Y": [/^\d{1,4}/, readYear],
  "%y": [/^\d\d?/, readYear],
  "%X": numeric("year", /^\d{1,4}/),
  "%x": numeric("year", /^\d{1,4}/),
  "%M": named("month", monthNames, 1),
  "%b": named("month", monthNames, 1),
  "%m": numeric("month"),
  "%c": numeric("month"),
  "%D": numeric("day", /^\d\d?.{0,2}/),
  "%d": numeric("day"),
  "%e": numeric("day"),
  "%j": numeric("dayOfYear", /^\d{1,3}/),
  "%W": named("weekday", dayNames, 0),
  "%a": named("weekday", dayNames, 0),
  "%w": numeric("weekday", /^[0-6]/),
  "%U": week(0),
  "%u": week(1),
  "%V": week(2),
  "%v": week(3),
  "%H": numeric("hour"),
  "%k": numeric("hour"),
  "%h": numeric("clockHour"),
  "%l": numeric("clockHour"),
  "%p": named("halfDay", ["AM", "PM"], 0),
  "%i": numeric("minute"),
  "%s": numeric("second"),
  "%f": [/^\d{1,6}/, (text) => ({ microsecond: Number(text.padEnd(6, "0")) })],
  "%#": skipped(/^\d*/),
  "%@": skipped(/^[a-z]*/i),
  "%.": skipped(/^[^a-z\d\s]*/i),
};

/** The text may end before the pattern does. */
function readParts(text: ByteString, pattern: ByteString): { parts: Parts; rest: ByteString } | null {
  const parts: Parts = {};
  let rest = text.trim();
  for (const [token] of expandShorthands(pattern).matchAll(/%?\S/g)) {
    if (rest === "") break;
    const field = fields[token];
    const taken = field === undefined ? token : field[0].exec(rest)?.[0];
    if (taken === undefined || !rest.startsWith(taken)) return null;
    Object.assign(parts, field?.[1](taken));
    rest = rest.slice(taken.length).trimStart();
  }
  return { parts, rest };
}

function timeOf({ hour = 0, clockHour, halfDay, minute = 0, second = 0, microsecond = 0 }: Parts): number | null {
  const isBadClock = clockHour === undefined ? halfDay !== undefined : clockHour < 1 || clockHour > 12;
  if (isBadClock || hour > 23 || minute > 59 || second > 59) return null;
  return clockMicros(clockHour === undefined ? hour : (clockHour % 12) + 12 * (halfDay ?? 0), minute, second) + microsecond;
}

function momentOfParts(parts: Parts): Moment | null {
  const { year = 0, month = 0, day = 0, dayOfYear, weekday, weekMode = 0 } = parts;
  const micros = timeOf(parts);
  if (micros === null || month > 12 || day > daysInMonth(year, month) || (parts.week ?? 0) > 53) return null;
  if (parts.week !== undefined && weekday !== undefined)
    return momentOfDay(firstWeekStart(year, weekMode) + 7 * (parts.week - 1) + ((weekday + 7 - (weekMode % 2)) % 7), micros);
  return dayOfYear ? momentOfDay(dayNumber({ year, month: 1, day: dayOfYear }), micros) : { year, month, day, micros };
}

function resultType(args: readonly Expression[]): SqlType {
  const pattern = literalText(args[1]);
  if (pattern === null) return datetimeType(6);
  if (!/%[HkhIlpiSsfrT]/.test(pattern)) return dateType;
  const scale = pattern.includes("%f") ? 6 : 0;
  return /%[YyXxMbmcDdejWawUuVv]/.test(pattern) ? datetimeType(scale) : timeType(scale);
}

export const strToDate = scalar([asText, asText], resultType, ([text, pattern], context, type) => {
  const read = readParts(text, pattern);
  const moment = read && momentOfParts(read.parts);
  if (moment === null || (type.kind !== "time" && !isAllowedDate(moment, context)))
    return complain(context, valueErrors.incorrectArgument("datetime", text, "str_to_date"));
  if (read?.rest !== "") complain(context, valueErrors.truncated(type.kind, text));
  return type.kind === "time" ? moment.micros : formatMoment(moment, type);
});
