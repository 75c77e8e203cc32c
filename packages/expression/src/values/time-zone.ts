import { valueErrors } from "../errors.ts";
import { addMicros, epochSeconds, isCompleteDate, type Moment, momentOfEpoch, secondMicros } from "./calendar.ts";
import type { EvalSettings } from "./eval-context.ts";

/** Seconds east of UTC at an instant. */
type TimeZone = (epochSeconds: number) => number;

const daySeconds = 86_400;
const cacheEntriesMax = 1024;
const utc: TimeZone = () => 0;
const zones = new Map<string, TimeZone>();

export const isTimeZone = (name: string): boolean => findZone(name) !== null;
export const isUtc = (name: string): boolean => zoneNamed(name) === utc;

export const offsetSeconds = (name: string, epochSeconds: number): number => zoneNamed(name)(epochSeconds);

export function checkTimeZone(name: string): void {
  zoneNamed(name);
}

export function utcToLocal(moment: Moment, zoneName: string): Moment {
  const zone = zoneNamed(zoneName);
  if (zone === utc || !isCompleteDate(moment)) return moment;
  return addMicros(moment, zone(epochSeconds(moment)) * secondMicros) ?? moment;
}

/** A time that occurs twice means the first occurrence; a time that the clocks skip means the end of the gap. */
export function localToUtc(moment: Moment, zoneName: string): Moment {
  const zone = zoneNamed(zoneName);
  if (zone === utc || !isCompleteDate(moment)) return moment;
  const local = epochSeconds(moment);
  const before = zone(local - daySeconds);
  const after = zone(local + daySeconds);
  const offset = [before, after].find((each) => zone(local - each) === each);
  if (offset !== undefined) return addMicros(moment, -offset * secondMicros) ?? moment;
  const transition = zonedTime(ianaName(zoneName), local - after).getTimeZoneTransition("next");
  return (transition && momentOfEpoch(transition.epochMilliseconds / 1000, 0)) ?? moment;
}

export const utcNow = (settings: EvalSettings): Moment => momentOfEpoch(0, settings.nowMicros) as Moment;
export const localNow = (settings: EvalSettings): Moment => utcToLocal(utcNow(settings), settings.timeZone);

/** `Intl` also knows abbreviations such as `PST`, which stored settings may contain and `Temporal` refuses. */
const ianaName = (timeZone: string) => new Intl.DateTimeFormat("en-US", { timeZone }).resolvedOptions().timeZone;

const zonedTime = (name: string, seconds: number) => new Temporal.ZonedDateTime(BigInt(Math.floor(seconds)) * 1_000_000_000n, name);

function zoneNamed(name: string): TimeZone {
  const zone = findZone(name);
  if (zone === null) throw valueErrors.unknownTimeZone(name.slice(0, 64));
  return zone;
}

function findZone(name: string): TimeZone | null {
  const known = zones.get(name);
  if (known !== undefined) return known;
  const zone = /^[-+]/.test(name) ? fixedZone(name) : regionZone(name);
  if (zones.size >= cacheEntriesMax) zones.clear();
  if (zone !== null) zones.set(name, zone);
  return zone;
}

function fixedZone(name: string): TimeZone | null {
  const [, sign, hours, minutes] = /^([-+])(\d\d?):([0-5]?\d)$/.exec(name) ?? [];
  if (sign === undefined) return null;
  const offset = (sign === "-" ? -1 : 1) * (Number(hours) * 3600 + Number(minutes) * 60);
  if (offset <= -14 * 3600 || offset > 14 * 3600) return null;
  return offset === 0 ? utc : () => offset;
}

/** Asking `Temporal` is slow, so days without a transition are answered from the offsets at their two ends. */
function regionZone(name: string): TimeZone | null {
  if (/^(system|utc)$/i.test(name)) return utc;
  let id: string;
  try {
    id = zonedTime(ianaName(name), 0).timeZoneId;
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
  const offsetAt = (seconds: number) => zonedTime(id, seconds).offsetNanoseconds / 1e9;
  const midnights = new Map<number, number>();
  const atMidnight = (day: number) => {
    if (midnights.size >= cacheEntriesMax) midnights.clear();
    const offset = midnights.get(day) ?? offsetAt(day * daySeconds);
    midnights.set(day, offset);
    return offset;
  };
  return (seconds) => {
    const day = Math.floor(seconds / daySeconds);
    const offset = atMidnight(day);
    return offset === atMidnight(day + 1) ? offset : offsetAt(seconds);
  };
}
