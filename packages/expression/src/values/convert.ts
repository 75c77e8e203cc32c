/** Implicit conversions. They change the representation but do not check lengths or ranges; `assigner` and CAST do. */
import type { ByteString } from "@skein/mysql";
import { fromCharset, toCharset } from "../collations/charset.ts";
import { charsetOf } from "../collations/collation.ts";
import { valueErrors } from "../errors.ts";
import { notSupported } from "../sql-error.ts";
import {
  addMicros,
  clampTime,
  daysInMonth,
  formatMoment,
  type Moment,
  momentOf,
  roundMicros,
  roundMoment,
  zeroMoment,
} from "./calendar.ts";
import { complain, type EvalContext } from "./eval-context.ts";
import { exactToDouble, formatExact, integerOfDouble, rescale } from "./exact.ts";
import { presentFormatter } from "./format.ts";
import { type Json, JsonNumber, jsonDouble, unquoteJson, writeJson } from "./json.ts";
import { membersOf } from "./members.ts";
import { doubleToExact, integerOfBytes, integerPrefix, numberPrefix, parseExact } from "./number-text.ts";
import { decimalType, doubleType, hasDate, isExact, isNumeric, isString, isTemporal, type SqlType, unsignedType } from "./sql-type.ts";
import { type ParsedMoment, type ParsedTime, parseMoment, parseNumericMoment, parseTime } from "./temporal-text.ts";
import { localNow, localToUtc, utcToLocal } from "./time-zone.ts";
import { decodeUtf8, type Integer, type PresentValue, type Value } from "./value.ts";

export type Conversion<Result = Value> = (value: PresentValue, context: EvalContext) => Result;

/** Returned whenever no work is needed, so that callers can skip the call. */
export const unchanged = <T>(value: T): T => value;

/** For comparing integers with doubles and strings: a double, except that large integers stay exact bigints. */
export const mixedNumberType: SqlType = { ...doubleType, name: "bigint" };

export function converter(from: SqlType, to: SqlType): (value: Value, context: EvalContext) => Value {
  const convert = conversion(from, to);
  return convert === unchanged ? unchanged : (value, context) => (value === null ? null : convert(value, context));
}

export function conversion(from: SqlType, to: SqlType): Conversion {
  if (from.kind === "null" || to.kind === "null") return unchanged;
  if (isNumeric(to)) return toNumber(from, to);
  if (isString(to)) return toText(from, to);
  if (from.kind === to.kind && from.scale === to.scale) return unchanged;
  if (hasDate(to)) return toDate(from, to);
  if (to.kind === "time") return toTime(from, to);
  const read = jsonScalarReader(from);
  return (value, context) => writeJson(read(value, context));
}

export function toNumber(from: SqlType, to: SqlType): Conversion<Integer> {
  if (isExact(from)) {
    if (to.name === "bigint" ? from.scale === 0 : isExact(to) && from.scale === to.scale) return unchanged as Conversion<Integer>;
    return isExact(to)
      ? (value) => rescale(value as Integer, from.scale, to.scale)
      : (value) => exactToDouble(value as Integer, from.scale);
  }
  if (from.kind === "double") {
    if (isExact(to)) return (value) => doubleToExact(value as number, to);
    return (to.name === "bigint" ? mixedNumber : unchanged) as Conversion<Integer>;
  }
  if (from.kind === "members" || from.origin === "bits") {
    const members = from.kind === "members" ? membersOf(from) : { numberOf: integerOfBytes };
    const convert = toNumber(unsignedType, to);
    return (value, context) => convert(members.numberOf(value as ByteString), context);
  }
  if (isTemporal(from)) return temporalToNumber(from, to);
  if (from.kind !== "json") return (value, context) => textToNumber(value as ByteString, to, context);
  return (value, context) => {
    const text = jsonNumberText(value as ByteString);
    return to.kind === "integer" && /^-?\d+[.e]/.test(value as ByteString)
      ? doubleToExact(Number(text), to)
      : textToNumber(text, to, context);
  };
}

export const jsonNumberText = (json: ByteString): ByteString => (json === "true" ? "1" : json === "false" ? "0" : unquoteJson(json));

const mixedNumber = (value: number): Integer => (Number.isInteger(value) ? integerOfDouble(value) : value);

function textToNumber(value: ByteString, to: SqlType, context: EvalContext): Integer {
  const { text, hasRest } = to.kind === "integer" ? integerPrefix(value) : numberPrefix(value);
  const double = Number(text);
  if (hasRest || !Number.isFinite(double) || (text === "" && isExact(to)))
    complain(context, valueErrors.truncated(to.kind.toUpperCase(), value));
  if (isExact(to)) return parseExact(text, to.scale);
  const finite = Math.max(-Number.MAX_VALUE, Math.min(double, Number.MAX_VALUE));
  if (to.name !== "bigint") return finite;
  return Math.abs(finite) > Number.MAX_SAFE_INTEGER && Math.abs(finite) <= 2 ** 64 ? parseExact(text, 0) : mixedNumber(finite);
}

/** 2024-01-31 is 20240131. */
function temporalToNumber(from: SqlType, to: SqlType): Conversion<Integer> {
  const rounded = to.kind === "integer" ? { ...from, scale: 0 } : from;
  const round = conversion(from, rounded);
  const format = presentFormatter(rounded);
  return (value, context) => textToNumber(format(round(value, context) ?? value, context).replace(/(?!^)[-: ]/g, ""), to, context);
}

export function toText(from: SqlType, to: SqlType): Conversion<ByteString> {
  if (!isString(from) && from.kind !== "json") return presentFormatter(from);
  const [source, target] = [charsetOf(from), charsetOf(to)];
  if (source === "latin1" && target === "binary") return (value) => toCharset(value as ByteString, source);
  if (source === "binary" && target === "latin1") return (value) => fromCharset(value as ByteString, target);
  return unchanged as Conversion<ByteString>;
}

/** The text that is parsed when a string, a number or JSON is used as a date or a time. */
function temporalInput(from: SqlType): Conversion<string> {
  if (from.kind === "json") return (value) => unquoteJson(value as ByteString);
  if (!isNumeric(from)) return unchanged as Conversion<string>;
  const scale = Math.min(from.scale, 7);
  const convert = toNumber(from, decimalType(65, scale));
  return (value, context) => formatExact(convert(value, context), scale);
}

/** Reads any value as a date and time in the session's time zone. Gives no warning. */
export function momentParser(from: SqlType): Conversion<ParsedMoment | null> {
  const whole = (moment: Moment | null) => moment && { moment, hasTime: from.kind !== "date", isTruncated: false };
  if (from.kind === "timestamp") return (value, context) => whole(utcToLocal(momentOf(value as string), context.timeZone));
  if (hasDate(from)) return (value) => whole(momentOf(value as string));
  if (from.kind === "time") return (value, context) => whole(addMicros({ ...localNow(context), micros: 0 }, value as number));
  const input = temporalInput(from);
  const parse = (text: string, { timeZone }: EvalContext, lastDay: typeof daysInMonth) =>
    isNumeric(from) ? parseNumericMoment(text, lastDay) : parseMoment(text, timeZone, lastDay);
  return (value, context) => {
    const text = input(value, context);
    const parsed = parse(text, context, daysInMonth);
    // Migration tools always set the mode, so only a date that needs it is refused.
    if (parsed === null && context.allowInvalidDates && parse(text, context, () => 31) !== null)
      throw notSupported(`a day that its month lacks, even with ALLOW_INVALID_DATES: '${decodeUtf8(text.slice(0, 128))}'`);
    return parsed;
  };
}

export function timeParser(from: SqlType): Conversion<ParsedTime | null> {
  if (from.kind === "time") return (value) => ({ micros: value as number, isTruncated: false });
  if (hasDate(from)) {
    const parse = momentParser(from);
    return (value, context) => ({ micros: parse(value, context)?.moment.micros ?? 0, isTruncated: false });
  }
  const input = temporalInput(from);
  return (value, context) => parseTime(input(value, context), context.timeZone);
}

/** Adds warnings to a parser. */
export function reporting<Parsed extends ParsedMoment | ParsedTime>(
  parse: Conversion<Parsed | null>,
  from: SqlType,
  what: string,
): Conversion<Parsed | null> {
  const format = presentFormatter(from);
  return (value, context) => {
    const parsed = parse(value, context);
    if (parsed === null) return complain(context, valueErrors.incorrectTemporal(what, format(value, context)));
    if (parsed.isTruncated) complain(context, valueErrors.truncated(what, format(value, context)));
    return parsed;
  };
}

/** The value of a date type for a local time. Null if rounding leaves the calendar. */
export function dateValue(local: Moment, type: SqlType, timeZone: string): string | null {
  const rounded = type.kind === "date" ? local : roundMoment(local, type.scale);
  return rounded && formatMoment(type.kind === "timestamp" ? localToUtc(rounded, timeZone) : rounded, type);
}

function toDate(from: SqlType, to: SqlType): Conversion {
  if (from.kind === to.kind && from.scale < to.scale) {
    const zeros = (from.scale === 0 ? "." : "") + "0".repeat(to.scale - from.scale);
    return (value) => `${value}${zeros}`;
  }
  if (from.kind === to.kind) return (value) => dateValue(momentOf(value as string), to, "UTC");
  const parse = reporting(momentParser(from), from, "datetime");
  return (value, context) => dateValue(parse(value, context)?.moment ?? zeroMoment, to, context.timeZone);
}

function toTime(from: SqlType, to: SqlType): Conversion {
  if (from.kind === "time" && from.scale < to.scale) return unchanged;
  const parse = reporting(timeParser(from), from, "time");
  return (value, context) => {
    const parsed = parse(value, context);
    return parsed && clampTime(roundMicros(parsed.micros, to.scale));
  };
}

/** A string becomes a JSON string; it is not parsed. */
export function jsonScalarReader(from: SqlType): Conversion<Json> {
  if (from.origin === "boolean") return (value) => value !== 0;
  if (isExact(from)) return (value) => new JsonNumber(formatExact(value as Integer, from.scale));
  if (from.kind === "double") return (value) => jsonDouble(value as number);
  if (isTemporal(from)) {
    const precise = from.kind === "date" ? from : { ...from, scale: 6 };
    const [widen, format] = [conversion(from, precise), presentFormatter(precise)];
    return (value, context) => format(widen(value, context) ?? value, context);
  }
  if (from.collation === "binary") return (value) => `base64:type15:${btoa(value as ByteString)}`;
  return (value) => decodeUtf8(value as ByteString);
}
