/** Units of time, and amounts written in them. */
import { valueErrors } from "../errors.ts";
import { dayMicros, dayNumber, daysInMonth, hourMicros, type Moment, minuteMicros, momentOfDay, secondMicros } from "../values/calendar.ts";
import { add, divide, multiply, negate, parseInteger, remainder } from "../values/exact.ts";
import type { Integer } from "../values/value.ts";

export interface Part {
  readonly name: string;
  /** In months or in microseconds. */
  readonly size: number;
}

/** `DAY`, or a span of parts such as `DAY_SECOND`. */
export interface Unit {
  readonly parts: readonly Part[];
  readonly smallest: Part;
  readonly countsMonths: boolean;
  readonly hasDate: boolean;
  readonly hasTime: boolean;
}

/** Each part alone, and each span from a larger part to a smaller one. */
function unitsOf(sizes: Readonly<Record<string, number>>, countsMonths: boolean): [string, Unit][] {
  const all = Object.entries(sizes).map(([name, size]) => ({ name, size }));
  return all.flatMap((first, start) =>
    all.slice(start).map((smallest, offset): [string, Unit] => [
      offset === 0 ? first.name : `${first.name}_${smallest.name}`,
      {
        parts: all.slice(start, start + offset + 1),
        smallest,
        countsMonths,
        hasDate: countsMonths || first.size >= dayMicros,
        hasTime: !countsMonths && smallest.size < dayMicros,
      },
    ]),
  );
}

const units = new Map([
  ...unitsOf({ year: 12, month: 1 }, true),
  ...unitsOf({ quarter: 3 }, true),
  ...unitsOf({ week: 7 * dayMicros }, false),
  ...unitsOf({ day: dayMicros, hour: hourMicros, minute: minuteMicros, second: secondMicros, microsecond: 1 }, false),
]);

export function unitNamed(name: string): Unit {
  const unit = units.get(name.toLowerCase().replace(/^sql_tsi_/, ""));
  if (unit === undefined) throw valueErrors.unknownUnit(name);
  return unit;
}

/** The months or microseconds in text such as `'1 12:30'`. Missing parts are the largest ones. */
export function parseInterval(text: string, { parts }: Unit): Integer | null {
  const numbers = text
    .matchAll(/\d+/g)
    .take(parts.length + 1)
    .map(([digits]) => digits)
    .toArray();
  if (numbers.length > parts.length || numbers.some((digits) => digits.length > 20)) return null;
  const total = numbers.reduce<Integer>((sum, digits, at) => {
    const { name, size } = parts.at(at - numbers.length) as Part;
    return add(sum, multiply(parseInteger(name === "microsecond" ? digits.padEnd(6, "0") : digits), size));
  }, 0);
  return text.trimStart().startsWith("-") ? negate(total) : total;
}

/** `amount` is in months or microseconds. Null outside the years 0 to 9999. */
export function addInterval(moment: Moment, amount: Integer, unit: Unit): Moment | null {
  if (!unit.countsMonths)
    return momentOfDay(
      dayNumber(moment) + Number(divide(amount, dayMicros, "truncate")),
      moment.micros + Number(remainder(amount, dayMicros)),
    );
  const months = moment.year * 12 + moment.month - 1 + Number(amount);
  const [year, month] = [Math.floor(months / 12), (months % 12) + 1];
  return year < 0 || year > 9999 ? null : { year, month, day: Math.min(moment.day, daysInMonth(year, month)), micros: moment.micros };
}

export const microsBetween = (from: Moment, to: Moment): Integer =>
  add(multiply(dayNumber(to) - dayNumber(from), dayMicros), to.micros - from.micros);

/** Whole months only. */
export function monthsBetween(from: Moment, to: Moment): number {
  const months = (to.year - from.year) * 12 + to.month - from.month;
  const rest = to.day - from.day || to.micros - from.micros;
  return months * rest < 0 ? months - Math.sign(months) : months;
}
