/** Functions of dates. */
import { addInterval, daysBetween, momentOf } from "./dates.ts";
import { dateOf, daysOf } from "./local-time.ts";
import { type Plain, type SqlFunction, strict, timed } from "./sql-function.ts";
import { Decimal, fullDatetime, type Scalar, Text, toText } from "./values.ts";

function datePart(from: number, to: number): SqlFunction {
  return strict(1, 1, (value) => {
    const full = fullDatetime(toText(value));
    return full === null ? null : BigInt(full.slice(from, to));
  });
}

function timePart(index: number): SqlFunction {
  return strict(1, 1, (value) => {
    const match = /(\d{1,3}):(\d{1,2})(?::(\d{1,2}))?/.exec(toText(value));
    if (match !== null) return BigInt(match[index] ?? 0);
    return fullDatetime(toText(value)) === null ? null : 0n;
  });
}

/** A function of the day number. */
function ofDay(read: (days: number) => Scalar): SqlFunction {
  return strict(1, 1, (value) => {
    const moment = momentOf(toText(value));
    return moment === null ? null : read(moment.days);
  });
}

const mod7 = (value: number) => ((value % 7) + 7) % 7;
/** 0 is Monday; 1970-01-01 was a Thursday. */
const weekday = (days: number) => mod7(days + 3);
const yearOf = (days: number) => dateOf(days)[0];
const monthOf = (days: number) => dateOf(days)[1];
const dayOfYear = (days: number) => days - daysOf(yearOf(days), 1, 1) + 1;

const dayNames = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
const monthNames = "January February March April May June July August September October November December".split(" ");

/** The DATE_FORMAT specifiers that do not need the week of the year. */
function dateFormat(value: Plain, format: Plain): Scalar {
  const full = fullDatetime(toText(value));
  const moment = momentOf(toText(value));
  if (full === null || moment === null) return null;
  const [year, month, day, hour, minute, second] = [0, 5, 8, 11, 14, 17].map((at) => full.slice(at, at === 0 ? 4 : at + 2)) as [
    string,
    string,
    string,
    string,
    string,
    string,
  ];
  const plain = (text: string) => String(Number(text));
  const twelve = String(Number(hour) % 12 === 0 ? 12 : Number(hour) % 12);
  const half = Number(hour) < 12 ? "AM" : "PM";
  const name = dayNames[weekday(moment.days)] as string;
  const monthName = monthNames[Number(month) - 1] ?? "";
  const marks: Readonly<Record<string, string>> = {
    Y: year,
    y: year.slice(2),
    m: month,
    c: plain(month),
    M: monthName,
    b: monthName.slice(0, 3),
    d: day,
    e: plain(day),
    j: String(dayOfYear(moment.days)).padStart(3, "0"),
    W: name,
    a: name.slice(0, 3),
    w: String(mod7(weekday(moment.days) + 1)),
    H: hour,
    k: plain(hour),
    h: twelve.padStart(2, "0"),
    I: twelve.padStart(2, "0"),
    l: twelve,
    i: minute,
    s: second,
    S: second,
    f: full.slice(20),
    p: half,
    T: `${hour}:${minute}:${second}`,
    r: `${twelve.padStart(2, "0")}:${minute}:${second} ${half}`,
  };
  return new Text(toText(format).replace(/%(.)/gs, (_whole, mark: string) => marks[mark] ?? mark));
}

const epoch = new Text("1970-01-01 00:00:00");

/** The offset is that of the moment itself: a second look settles the hours around a change of it. */
function unixTime(local: string, localTime: (utc: string) => string): Scalar {
  const wanted = secondsOf(local);
  if (wanted === null) return null;
  let utc = wanted;
  for (let look = 0; look < 2; look++) {
    const text = toText(addInterval(epoch, Math.floor(utc), "SECOND", 1) ?? epoch);
    utc = wanted - ((secondsOf(localTime(text)) ?? 0) - Math.floor(utc));
  }
  return secondsValue(Math.max(0, utc));
}

/** Since 1970, as if the text were UTC. */
function secondsOf(text: string): number | null {
  const moment = momentOf(text);
  return moment === null ? null : moment.days * 86_400 + moment.seconds;
}

/** With a fraction only where the value has one. */
function secondsValue(seconds: number): Scalar {
  const micros = BigInt(Math.round(seconds * 1e6));
  return micros % 1_000_000n === 0n ? micros / 1_000_000n : new Decimal(micros, 6);
}

const day = datePart(8, 10);

export const dateFunctions: Readonly<Record<string, SqlFunction>> = {
  DATE: strict(1, 1, (value) => {
    const full = fullDatetime(toText(value));
    return full === null ? null : new Text(full.slice(0, 10), null, "date");
  }),
  DATEDIFF: strict(2, 2, daysBetween),
  DATE_FORMAT: strict(2, 2, dateFormat),
  DAY: day,
  DAYNAME: ofDay((days) => new Text(dayNames[weekday(days)] as string)),
  DAYOFMONTH: day,
  DAYOFWEEK: ofDay((days) => BigInt(mod7(weekday(days) + 1) + 1)),
  DAYOFYEAR: ofDay((days) => BigInt(dayOfYear(days))),
  FROM_UNIXTIME: timed(1, 1, ([seconds = 0n], { localTime }) => {
    const utc = addInterval(epoch, seconds, "SECOND", 1);
    return utc === null ? null : new Text(localTime(toText(utc)), null, "datetime");
  }),
  HOUR: timePart(1),
  LAST_DAY: ofDay((days) => {
    const [year, month] = dateOf(days);
    const next = month === 12 ? daysOf(year + 1, 1, 1) : daysOf(year, month + 1, 1);
    const text = dateOf(next - 1).map((part) => String(part).padStart(2, "0"));
    return new Text(text.join("-"), null, "date");
  }),
  MINUTE: timePart(2),
  MONTH: datePart(5, 7),
  MONTHNAME: ofDay((days) => new Text(monthNames[monthOf(days) - 1] as string)),
  QUARTER: ofDay((days) => BigInt(Math.ceil(monthOf(days) / 3))),
  SECOND: timePart(3),
  TO_DAYS: ofDay((days) => BigInt(days + 719_528)),
  UNIX_TIMESTAMP: timed(0, 1, ([local], { localTime, nowMs }) =>
    local === undefined ? BigInt(Math.floor(nowMs() / 1_000)) : unixTime(toText(local), localTime),
  ),
  WEEKDAY: ofDay((days) => BigInt(weekday(days))),
  YEAR: datePart(0, 4),
};
