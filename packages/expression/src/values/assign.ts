/** Storing a value in a column: what does not fit is an error in strict mode, and otherwise adjusted with a warning. */
import { type ByteString, typeFacts } from "@skein/mysql";
import {
  characterStart,
  commonPrefixLength,
  limitToCharset,
  skipCharacters,
  trimTrailingSpaces,
  validPrefix,
} from "../collations/charset.ts";
import { charsetOf } from "../collations/collation.ts";
import { valueErrors } from "../errors.ts";
import {
  clampTime,
  formatMoment,
  fullYear,
  isAllowedDate,
  isCompleteDate,
  type Moment,
  roundMicros,
  roundMoment,
  zeroMoment,
} from "./calendar.ts";
import { conversion, dateValue, jsonNumberText, momentParser, timeParser, toNumber, toText } from "./convert.ts";
import { complain, type EvalContext } from "./eval-context.ts";
import { clamp, rangeOf, rescale, wrapTo64Bits } from "./exact.ts";
import { presentFormatter } from "./format.ts";
import { parseJson, writeJson } from "./json.ts";
import { membersOf } from "./members.ts";
import { integerOfBytes, numberPrefix, parseExact, roundHalfEven, toHex } from "./number-text.ts";
import {
  bigintType,
  doubleType,
  floatingScale,
  hasDate,
  isExact,
  isNumeric,
  isString,
  isTemporal,
  type SqlType,
  unsignedType,
} from "./sql-type.ts";
import { type Integer, isAscii, type PresentValue, type Value } from "./value.ts";

type Assign<Result = PresentValue> = (value: PresentValue, context: EvalContext, row: number) => Result;

export const floatMax = 3.4028234663852886e38;
const firstTimestamp = "1970-01-01 00:00:01";
const timestampEnd = "2038-01-19 03:14:08";

/** NULL stays NULL: the caller checks NOT NULL. */
export function assigner(from: SqlType, to: SqlType, column: string): (value: Value, context: EvalContext, rowNumber: number) => Value {
  const assign = assignmentTo(to)(from, to, column);
  return (value, context, row) => (value === null ? null : assign(value, context, row));
}

/** The implicit default of a NOT NULL column. */
export function zeroValue(type: SqlType): Value {
  if (hasDate(type)) return formatMoment(zeroMoment, type);
  if (type.kind === "json") return "null";
  if (type.name === "enum") return type.members?.[0] ?? "";
  if (type.name === "binary") return "\0".repeat(type.length);
  return isString(type) ? "" : 0;
}

export function characterPrefix(value: ByteString, type: SqlType, characters: number): ByteString {
  if (value.length <= characters) return value;
  return value.slice(0, type.collation === "binary" ? characters : skipCharacters(value, 0, characters));
}

function assignmentTo(type: SqlType): (from: SqlType, to: SqlType, column: string) => Assign {
  if (type.name === "bit") return assignBits;
  if (type.name === "year") return assignYear;
  if (isNumeric(type)) return isExact(type) ? assignExact : assignDouble;
  if (isTemporal(type)) return hasDate(type) ? assignDate : assignTime;
  if (type.kind === "json") return assignJson;
  return type.kind === "members" ? assignMembers : assignString;
}

/** Unlike an implicit conversion, it rounds strings such as '1.5' and names the column. */
function readNumber(from: SqlType, to: SqlType, column: string): Assign<Integer> {
  if ((from.kind !== "string" && from.kind !== "json") || from.origin === "bits") return toNumber(from, to);
  return (value, context, row) => {
    const given = from.kind === "json" ? jsonNumberText(value as ByteString) : (value as ByteString);
    const { text, hasRest } = numberPrefix(given);
    if (text === "" || hasRest) {
      const isIncorrect = to.kind === "decimal" || (to.kind === "integer" && text === "");
      complain(context, isIncorrect ? valueErrors.incorrectFor(to.kind, given, column, row) : valueErrors.dataTruncated(column, row));
    }
    return isExact(to) ? parseExact(text, to.scale) : Number(text);
  };
}

const hasOver64Bits = (bytes: ByteString): boolean => bytes.slice(0, -8).replaceAll("\0", "") !== "";

function assignExact(from: SqlType, to: SqlType, column: string): Assign {
  const read = readNumber(from, to, column);
  const range = rangeOf(to);
  const mayRound = to.kind === "decimal" && from.kind === "decimal" && from.scale > to.scale;
  return (value, context, row) => {
    const number = from.origin === "bits" && hasOver64Bits(value as ByteString) ? Number.POSITIVE_INFINITY : read(value, context, row);
    const stored = clamp(number, range);
    if (stored !== number) complain(context, valueErrors.outOfRange(column, row));
    else if (mayRound && rescale(number, to.scale, from.scale) !== value) context.warn(valueErrors.dataTruncated(column, row), "Note");
    return stored;
  };
}

function assignDouble(from: SqlType, to: SqlType, column: string): Assign {
  const read = readNumber(from, to, column);
  const isFixed = to.scale !== floatingScale;
  const unit = 10 ** to.scale;
  const max = Math.min(to.name === "float" ? floatMax : Number.MAX_VALUE, isFixed ? 10 ** (to.length - to.scale) - 1 / unit : Infinity);
  return (value, context, row) => {
    const given = Number(read(value, context, row));
    const whole = Math.floor(given);
    const number = isFixed && given !== whole ? whole + roundHalfEven((given - whole) * unit) / unit : given;
    const stored = Math.max(to.unsigned ? 0 : -max, Math.min(number, max));
    if (stored !== number) complain(context, valueErrors.outOfRange(column, row));
    return to.name === "float" ? Math.fround(stored) : stored;
  };
}

function assignBits(from: SqlType, to: SqlType, column: string): Assign {
  const readOther = isNumeric(from) ? toNumber(from, bigintType) : presentFormatter(from);
  const read = from.kind === "decimal" ? assignExact(from, unsignedType, column) : readOther;
  const { max } = rangeOf(to);
  return (value, context, row) => {
    const given = read(value, context, row);
    const bits = typeof given === "string" ? integerOfBytes(given) : wrapTo64Bits(given, true);
    const exceeds64Bits = typeof given === "string" ? hasOver64Bits(given) : given >= 2 ** 64 || given < -(2 ** 63);
    if (bits <= max && !exceeds64Bits) return bits;
    complain(context, valueErrors.tooLong(column, row));
    return max;
  };
}

function assignYear(from: SqlType, to: SqlType, column: string): Assign {
  const parse = momentParser(from);
  const read: Assign<Integer> = isTemporal(from)
    ? (value, context) => parse(value, context)?.moment.year ?? 0
    : readNumber(from, to, column);
  return (value, context, row) => {
    const year = Number(read(value, context, row));
    // The strings '0' and '00' mean 2000, but the number 0 and '0000' mean the zero year.
    if (year === 0) return from.kind === "string" && `${value}`.length !== 4 && numberPrefix(`${value}`).text !== "" ? 2000 : 0;
    if (year > 0 && year < 100) return fullYear(year);
    if (year >= 1901 && year <= 2155) return year;
    complain(context, valueErrors.outOfRange(column, row));
    return 0;
  };
}

function assignDate(from: SqlType, to: SqlType, column: string): Assign {
  const parse = momentParser(from);
  const format = presentFormatter(from);
  const zero = formatMoment(zeroMoment, to);
  // Going through local time would confuse the two hours that share a name when the clocks go back.
  const keepInstant = from.kind === "timestamp" && to.kind === "timestamp" ? conversion(from, to) : null;
  const store = (moment: Moment, value: PresentValue, context: EvalContext) => {
    const rounded = roundMoment(moment, to.scale);
    if (rounded === null && context.strict) throw valueErrors.dateOverflow();
    if (rounded === null || !isAllowedDate(moment, context)) return null;
    const stored = keepInstant === null ? dateValue(rounded, to, context.timeZone) : (keepInstant(value, context) as string);
    if (to.kind !== "timestamp" || stored === null || stored === zero) return stored;
    return isCompleteDate(moment) && stored >= firstTimestamp && stored < timestampEnd ? stored : null;
  };
  return (value, context, row) => {
    const parsed = parse(value, context);
    const stored = parsed && store(parsed.moment, value, context);
    const problem = () => valueErrors.incorrectTemporalFor(to.kind === "date" ? "date" : "datetime", format(value, context), column, row);
    if (parsed === null || stored === null || parsed.isTruncated) complain(context, problem());
    else if (to.kind === "date" && parsed.moment.micros !== 0) context.warn(problem(), "Note");
    return stored ?? zero;
  };
}

function assignTime(from: SqlType, to: SqlType, column: string): Assign {
  const parse = timeParser(from);
  const format = presentFormatter(from);
  return (value, context, row) => {
    const parsed = parse(value, context);
    if (parsed === null ? value !== "" : parsed.isTruncated)
      complain(context, valueErrors.incorrectTemporalFor("time", format(value, context), column, row));
    return clampTime(roundMicros(parsed?.micros ?? 0, to.scale));
  };
}

function readText(from: SqlType, to: SqlType, column: string): Assign<ByteString> {
  const read = toText(from, to);
  const charset = charsetOf(to);
  if (charset === "binary") return read;
  return (value, context, row) => {
    const given = read(value, context);
    const text = isAscii(given) ? given : limitToCharset(validPrefix(given), charset);
    if (text === given) return text;
    const start = commonPrefixLength(text, given);
    complain(context, valueErrors.incorrectFor("string", toHex(given.slice(start, start + 6)).replace(/../g, "\\x$&"), column, row));
    return text;
  };
}

function assignString(from: SqlType, to: SqlType, column: string): Assign {
  const read = readText(from, to, column);
  const isCountedInBytes = to.name !== "null" && typeFacts[to.name].bytesMax !== undefined && charsetOf(to).startsWith("utf8");
  return (value, context, row) => {
    const text = read(value, context, row);
    const kept = isCountedInBytes ? text.slice(0, characterStart(text, to.length)) : characterPrefix(text, to, to.length);
    if (kept.length < text.length) {
      const losesData = to.collation === "binary" || trimTrailingSpaces(text).length > kept.length;
      if (losesData && context.strict) throw valueErrors.tooLong(column, row);
      if (losesData || to.name !== "char") context.warn(valueErrors.dataTruncated(column, row), losesData ? "Warning" : "Note");
    }
    return to.name === "char" ? trimTrailingSpaces(kept) : to.name === "binary" ? kept.padEnd(to.length, "\0") : kept;
  };
}

function assignMembers(from: SqlType, to: SqlType, column: string): Assign {
  const members = membersOf(to);
  const read = isNumeric(from) ? toNumber(from, from.kind === "integer" ? from : doubleType) : toText(from, to);
  return (value, context, row) => {
    const given = read(value, context);
    if (typeof given !== "string") {
      const number = typeof given === "number" ? Math.trunc(given) : given;
      if (!members.hasNumber(number)) complain(context, valueErrors.dataTruncated(column, row));
      return members.namesOf(number);
    }
    if (!members.hasNames(given)) {
      if (/^ *\+?\d{1,20} *$/.test(given) && members.hasNumber(BigInt(given))) return members.namesOf(BigInt(given));
      complain(context, valueErrors.dataTruncated(column, row));
    }
    return members.namesOf(members.numberOf(given));
  };
}

function assignJson(from: SqlType, _to: SqlType, column: string): Assign {
  return (value) => {
    if (from.kind === "json") return value;
    if (!isString(from)) throw valueErrors.invalidJsonFor("the value is not a string; use CAST(... AS JSON)", column);
    if (from.collation === "binary") throw valueErrors.binaryJson();
    const json = parseJson(value as ByteString);
    if (json instanceof SyntaxError) throw valueErrors.invalidJsonFor(json.message, column);
    return writeJson(json);
  };
}
