/** The many ways to write a date or a time as a string or a number. */
import { addMicros, clampTime, clockMicros, daysInMonth, fullYear, isCompleteDate, type Moment } from "./calendar.ts";
import { isTimeZone, localToUtc, utcToLocal } from "./time-zone.ts";

export interface ParsedMoment {
  readonly moment: Moment;
  readonly hasTime: boolean;
  /** Part of the input was ignored. */
  readonly isTruncated: boolean;
}

export interface ParsedTime {
  readonly micros: number;
  readonly isTruncated: boolean;
}

const mark = "[!-/:-@[-`{-~]";
const delimitedClock = `(\\d+)(?:${mark}+(\\d+)(?:${mark}+(\\d+)(?:\\.(\\d*))?)?)?`;
const delimited = new RegExp(`^(\\d{1,4})${mark}+(\\d+)${mark}+(\\d+)(?:(?:T|(?:\\s|${mark})+)(?:${delimitedClock})?)?`);
const packedAfterYear = "(\\d\\d)(\\d\\d?)(?:T?(\\d\\d?)(?:(\\d\\d?)(?:(\\d\\d?)(?:\\.(\\d*))?)?)?)?";
const packedLongYear = new RegExp(`^(\\d{4})${packedAfterYear}`);
const packedShortYear = new RegExp(`^(\\d\\d)${packedAfterYear}`);
const inputLengthMax = 256;

const fractionMicros = (digits = ""): number => (digits === "" ? 0 : Math.round(Number(digits.slice(0, 7).padEnd(7, "0")) / 10));

function matchPacked(text: string): RegExpExecArray | null {
  const digits = /^[\dT]+(?=(\.\d*)?$)/.exec(text)?.[0].length;
  if (digits === undefined) return null;
  return (digits === 8 || digits >= 14 ? packedLongYear : packedShortYear).exec(text);
}

/** Null if it is not a date. Zero parts are accepted. A time with an offset is converted to `timeZone`. */
export function parseMoment(input: string, timeZone: string, lastDay = daysInMonth): ParsedMoment | null {
  const text = input.trim().slice(0, inputLengthMax);
  const match = delimited.exec(text) ?? matchPacked(text);
  const moment = match === null ? null : momentOfFields(match, lastDay);
  if (match === null || moment === null) return null;
  const rest = text.slice(match[0].length);
  if (match[6] === undefined || !/^[-+]/.test(rest)) return { moment, hasTime: match[4] !== undefined, isTruncated: rest !== "" };
  if (rest.length !== "+00:00".length || !isTimeZone(rest) || !isCompleteDate(moment)) return null;
  return { moment: utcToLocal(localToUtc(moment, rest), timeZone), hasTime: true, isTruncated: false };
}

function momentOfFields(match: RegExpExecArray, lastDay: typeof daysInMonth): Moment | null {
  const field = (at: number) => Number(match[at] ?? 0);
  const month = field(2);
  const day = field(3);
  const year = match[1]?.length === 2 && /[1-9]/.test(match[0]) ? fullYear(field(1)) : field(1);
  if (month > 12 || day > lastDay(year, month) || field(4) > 23 || field(5) > 59 || field(6) > 59) return null;
  return addMicros({ year, month, day, micros: clockMicros(field(4), field(5), field(6)) }, fractionMicros(match[7]));
}

/** A number lacks its leading zeros: 101 is 2000-01-01. */
export function parseNumericMoment(number: string, lastDay = daysInMonth): ParsedMoment | null {
  const [whole = "", fraction = ""] = number.split(".");
  const width = [6, 8, 12, 14].find((each) => whole.length <= each);
  if (width === undefined || whole.startsWith("-") || (whole !== "0" && Number(whole) < 101)) return null;
  return parseMoment(whole.padStart(width, "0") + (width > 8 ? `.${fraction}` : ""), "UTC", lastDay);
}

/** A date with a time, as opposed to a long time such as `100:00:00.000`. */
export function parseFullMoment(text: string, timeZone: string): ParsedMoment | null {
  const parsed = /^\s*(\d{12}|\d+[^\s\d]\d+[^\s\d]\d+(\s+|T)\d)/.test(text) ? parseMoment(text, timeZone) : null;
  return parsed?.hasTime ? parsed : null;
}

const timeWithDays = /^(?<days>\d+)\s+(?<hour>\d+)(?::(?<minute>\d+)(?::(?<second>\d+))?)?(?:\.(?<fraction>\d*))?/;
const timeWithColons = /^(?<hour>\d*):(?<minute>\d+)(?::(?<second>\d+))?(?:\.(?<fraction>\d*))?/;
const packedTime = /^(?=\.?\d)(?<hour>\d*?)(?<minute>\d{0,2}?)(?<second>\d{0,2})(?!\d)(?:\.(?<fraction>\d*))?/;

/** Null if it is not a time. A time beyond 838:59:59 is clamped. */
export function parseTime(input: string, timeZone: string): ParsedTime | null {
  const signed = input.trim().slice(0, inputLengthMax);
  const full = parseFullMoment(signed, timeZone);
  if (full !== null) return { micros: full.moment.micros, isTruncated: full.isTruncated };
  const text = signed.replace(/^-/, "");
  const match = timeWithDays.exec(text) ?? timeWithColons.exec(text) ?? packedTime.exec(text);
  if (match === null) return null;
  const field = (name: string) => Number(match.groups?.[name] ?? 0);
  if (field("minute") > 59 || field("second") > 59) return null;
  const size = clockMicros(field("days") * 24 + field("hour"), field("minute"), field("second")) + fractionMicros(match.groups?.fraction);
  const micros = text === signed ? size : 0 - size;
  return { micros: clampTime(micros), isTruncated: match[0].length < text.length || clampTime(micros) !== micros };
}

/** How many fractional digits of a second the text has. */
export const writtenScale = (text: string): number => Math.min(/\.(\d+)([-+]\d\d:\d\d)?\s*$/.exec(text)?.[1]?.length ?? 0, 6);
