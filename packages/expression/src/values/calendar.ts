/** Dates and times without a time zone. The month and the day may be zero, as in MySQL. */
import type { EvalSettings } from "./eval-context.ts";
import type { SqlType } from "./sql-type.ts";

export interface Moment {
  readonly year: number;
  readonly month: number;
  readonly day: number;
  /** Since midnight. */
  readonly micros: number;
}

export const secondMicros = 1_000_000;
export const minuteMicros = 60 * secondMicros;
export const hourMicros = 60 * minuteMicros;
export const dayMicros = 24 * hourMicros;
export const timeMicrosMax = 839 * hourMicros - secondMicros;
export const zeroMoment: Moment = { year: 0, month: 0, day: 0, micros: 0 };

const daySeconds = 86_400;
const epochDay = 719_528;
const lastDay = 3_652_424;
/** MySQL's year 0 has no leap day, so its first two months differ from the Gregorian calendar. */
const firstMarchDay = 60;

export const isZeroDate = ({ year, month, day }: Moment): boolean => year === 0 && month === 0 && day === 0;
export const isCompleteDate = ({ month, day }: Moment): boolean => month !== 0 && day !== 0;

export function isAllowedDate(moment: Moment, settings: EvalSettings): boolean {
  return isCompleteDate(moment) || !(isZeroDate(moment) ? settings.noZeroDate : settings.noZeroInDate);
}

export function daysInMonth(year: number, month: number): number {
  if (month !== 2) return month === 4 || month === 6 || month === 9 || month === 11 ? 30 : 31;
  return year % 4 === 0 && (year % 100 !== 0 || (year % 400 === 0 && year !== 0)) ? 29 : 28;
}

/** As TO_DAYS(): 0000-01-01 is day 1. */
export function dayNumber({ year, month, day }: Omit<Moment, "micros">): number {
  const days = new Date(0).setUTCFullYear(year, month - 1, day) / (daySeconds * 1000) + epochDay;
  return days < firstMarchDay ? days + 1 : days;
}

/** `micros` may be negative or exceed a day. Null outside the years 0 to 9999. */
export function momentOfDay(number: number, micros: number): Moment | null {
  const carried = Math.floor(micros / dayMicros);
  const days = number + carried;
  if (!(days >= 1 && days <= lastDay)) return null;
  const date = new Date((days - epochDay - (days < firstMarchDay ? 1 : 0)) * daySeconds * 1000);
  return { year: date.getUTCFullYear(), month: date.getUTCMonth() + 1, day: date.getUTCDate(), micros: micros - carried * dayMicros };
}

export function addMicros(moment: Moment, micros: number): Moment | null {
  const sum = moment.micros + micros;
  if (sum >= 0 && sum < dayMicros) return { ...moment, micros: sum };
  return isCompleteDate(moment) ? momentOfDay(dayNumber(moment), sum) : null;
}

/** Monday is 0. */
export const weekdayOf = (day: number): number => (((day + 5) % 7) + 7) % 7;
export const epochSeconds = (moment: Moment): number =>
  (dayNumber(moment) - epochDay) * daySeconds + Math.floor(moment.micros / secondMicros);

export function momentOfEpoch(seconds: number, micros: number): Moment | null {
  return momentOfDay(epochDay + Math.trunc(seconds / daySeconds), (seconds % daySeconds) * secondMicros + micros);
}

export const fullYear = (twoDigits: number): number => twoDigits + (twoDigits < 70 ? 2000 : 1900);
export const clampTime = (micros: number): number => Math.max(-timeMicrosMax, Math.min(micros, timeMicrosMax));

export function roundMicros(micros: number, scale: number): number {
  const unit = 10 ** (6 - scale);
  return Math.sign(micros) * Math.round(Math.abs(micros) / unit) * unit + 0;
}

export const roundMoment = (moment: Moment, scale: number): Moment | null =>
  addMicros(moment, roundMicros(moment.micros, scale) - moment.micros);

export interface ClockTime {
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
  readonly microsecond: number;
}

/** Ignores the sign. */
export function clockOf(micros: number): ClockTime {
  const size = Math.abs(micros);
  const seconds = Math.floor(size / secondMicros);
  return {
    hour: Math.floor(seconds / 3600),
    minute: Math.floor(seconds / 60) % 60,
    second: seconds % 60,
    microsecond: size % secondMicros,
  };
}

export const clockMicros = (hour: number, minute: number, second: number): number => ((hour * 60 + minute) * 60 + second) * secondMicros;
export const padded = (value: number, width = 2): string => `${value}`.padStart(width, "0");

export function formatTime(micros: number, scale: number): string {
  const { hour, minute, second, microsecond } = clockOf(micros);
  const fraction = scale === 0 ? "" : `.${padded(microsecond, 6).slice(0, scale)}`;
  return `${micros < 0 ? "-" : ""}${padded(hour)}:${padded(minute)}:${padded(second)}${fraction}`;
}

/** The value of a DATE, DATETIME or TIMESTAMP type; digits beyond its scale are dropped. */
export function formatMoment({ year, month, day, micros }: Moment, type: SqlType): string {
  const date = `${padded(year, 4)}-${padded(month)}-${padded(day)}`;
  return type.kind === "date" ? date : `${date} ${formatTime(micros, type.scale)}`;
}

/** The inverse of `formatMoment`. */
export function momentOf(value: string): Moment {
  const pair = (at: number) => (value.charCodeAt(at) - 48) * 10 + value.charCodeAt(at + 1) - 48;
  const fraction = value.length > 20 ? Number(value.slice(20).padEnd(6, "0")) : 0;
  const micros = value.length > 10 ? clockMicros(pair(11), pair(14), pair(17)) + fraction : 0;
  return { year: pair(0) * 100 + pair(2), month: pair(5), day: pair(8), micros };
}
