/** Dates: the time now, and sums with intervals. */
import { dateOf, daysOf } from "./local-time.ts";
import { fullDatetime, type Scalar, Text, toNumber, toText } from "./values.ts";

/** The moment at which a row is looked at, as the functions of the servers give it. */
export const clockFunctions: Readonly<Record<string, { readonly isUtc: boolean; readonly kind: "date" | "time" | "datetime" }>> = {
  NOW: { isUtc: false, kind: "datetime" },
  SYSDATE: { isUtc: false, kind: "datetime" },
  CURRENT_TIMESTAMP: { isUtc: false, kind: "datetime" },
  LOCALTIME: { isUtc: false, kind: "datetime" },
  LOCALTIMESTAMP: { isUtc: false, kind: "datetime" },
  CURDATE: { isUtc: false, kind: "date" },
  CURRENT_DATE: { isUtc: false, kind: "date" },
  CURTIME: { isUtc: false, kind: "time" },
  CURRENT_TIME: { isUtc: false, kind: "time" },
  UTC_TIMESTAMP: { isUtc: true, kind: "datetime" },
  UTC_DATE: { isUtc: true, kind: "date" },
  UTC_TIME: { isUtc: true, kind: "time" },
};

/** `digits` is the precision of the fractional seconds. */
export function clockValue(name: string, nowMs: number, digits: number, localTime: (utc: string) => string): Text {
  const { isUtc, kind } = clockFunctions[name] as (typeof clockFunctions)[string];
  const utc = new Date(nowMs).toISOString().replace("T", " ").replace("Z", "");
  const full = isUtc ? utc : localTime(utc);
  const end = digits === 0 ? 19 : 20 + Math.min(digits, 3);
  return new Text(kind === "date" ? full.slice(0, 10) : full.slice(kind === "time" ? 11 : 0, end), null, kind);
}

const secondsOf: Readonly<Record<string, number>> = { SECOND: 1, MINUTE: 60, HOUR: 3_600, DAY: 86_400, WEEK: 604_800 };
const monthsOf: Readonly<Record<string, number>> = { MONTH: 1, QUARTER: 3, YEAR: 12 };

/** The units of `addInterval`. */
export const plainUnits: readonly string[] = [...Object.keys(secondsOf), ...Object.keys(monthsOf)];

const parts = ["DAY", "HOUR", "MINUTE", "SECOND", "MICROSECOND"];
const spans = parts.flatMap((first, at) => parts.slice(at + 1).map((last) => `${first}_${last}`));
export const intervalUnits: readonly string[] = [...plainUnits, "MICROSECOND", "YEAR_MONTH", ...spans];

/** NULL for an invalid date. Adding whole days to a date yields a date. */
export function addInterval(date: Scalar, amount: Scalar, unit: string, sign: 1 | -1): Scalar {
  if (date === null || amount === null) return null;
  const text = toText(date);
  const moment = momentOf(text);
  if (moment === null) return null;
  const count = sign * toNumber(amount);
  const months = monthsOf[unit];
  let { days, seconds } = moment;
  if (months === undefined) seconds += (unit === "SECOND" ? count : Math.round(count)) * (secondsOf[unit] as number);
  else {
    const [year, month, day] = dateOf(days);
    const total = year * 12 + month - 1 + Math.round(count) * months;
    const [toYear, toMonth] = [Math.floor(total / 12), (total % 12) + 1];
    const last = daysOf(toMonth === 12 ? toYear + 1 : toYear, toMonth === 12 ? 1 : toMonth + 1, 1) - daysOf(toYear, toMonth, 1);
    days = daysOf(toYear, toMonth, Math.min(day, last)); // the 31st becomes the last day of a shorter month
  }
  days += Math.floor(seconds / 86_400);
  const left = seconds - Math.floor(seconds / 86_400) * 86_400;
  const two = (value: number) => String(Math.floor(value)).padStart(2, "0");
  const [year, month, day] = dateOf(days);
  const dateText = `${String(year).padStart(4, "0")}-${two(month)}-${two(day)}`;
  const isWhole = /^\s*\d{4}-\d{1,2}-\d{1,2}\s*$/.test(text) && (months !== undefined || (secondsOf[unit] as number) >= 86_400);
  if (isWhole) return new Text(dateText, null, "date");
  const fraction = Math.round((left % 1) * 1e6);
  const time = `${two(left / 3_600)}:${two((left / 60) % 60)}:${two(left % 60)}`;
  return new Text(`${dateText} ${time}${fraction === 0 ? "" : `.${String(fraction).padStart(6, "0")}`}`, null, "datetime");
}

/** Null for an invalid date. */
export function momentOf(text: string): { days: number; seconds: number } | null {
  const full = fullDatetime(text);
  if (full === null) return null;
  const part = (from: number, to?: number) => Number(full.slice(from, to));
  return { days: daysOf(part(0, 4), part(5, 7), part(8, 10)), seconds: part(11, 13) * 3_600 + part(14, 16) * 60 + part(17) };
}
