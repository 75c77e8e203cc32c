/** The date functions that depend on the task's time zone. */
import { addInterval, momentOf } from "./dates.ts";
import { type SqlFunction, timed } from "./sql-function.ts";
import { Decimal, type Scalar, Text, toText } from "./values.ts";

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

export const dateFunctions: Readonly<Record<string, SqlFunction>> = {
  FROM_UNIXTIME: timed(1, 1, ([seconds = 0n], { localTime }) => {
    const utc = addInterval(epoch, seconds, "SECOND", 1);
    return utc === null ? null : new Text(localTime(toText(utc)), null, "datetime");
  }),
  UNIX_TIMESTAMP: timed(0, 1, ([local], { localTime, nowMs }) =>
    local === undefined ? BigInt(Math.floor(nowMs() / 1_000)) : unixTime(toText(local), localTime),
  ),
};
