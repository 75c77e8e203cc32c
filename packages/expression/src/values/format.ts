import type { ByteString } from "@skein/mysql";
import { formatMoment, formatTime, momentOf } from "./calendar.ts";
import type { EvalSettings } from "./eval-context.ts";
import { formatExact } from "./exact.ts";
import { bytesOfInteger, formatFloating } from "./number-text.ts";
import { floatingScale, type SqlType } from "./sql-type.ts";
import { isUtc, utcToLocal } from "./time-zone.ts";
import type { Integer, PresentValue, Value } from "./value.ts";

type Zone = Pick<EvalSettings, "timeZone">;
type Format = (value: PresentValue, settings: Zone) => ByteString;

/** Values as the text protocol sends them. */
export function formatter(type: SqlType): (value: Value, settings: Zone) => ByteString | null {
  const format = presentFormatter(type);
  return (value, settings) => (value === null ? null : format(value, settings));
}

export function presentFormatter(type: SqlType): Format {
  const format = unpaddedFormatter(type);
  const width = type.name === "year" ? 4 : type.zerofill;
  return width === undefined ? format : (value, settings) => format(value, settings).padStart(width, "0");
}

function unpaddedFormatter(type: SqlType): Format {
  if (type.name === "bit") return (value) => bytesOfInteger(value as Integer, Math.ceil(type.length / 8));
  if (type.kind === "decimal") return (value) => formatExact(value as Integer, type.scale);
  if (type.kind === "double") return (value) => formatFloating(value as number, type);
  if (type.kind === "time") return (value) => formatTime(value as number, type.scale);
  if (type.kind !== "timestamp") return (value) => `${value}`;
  return (value, { timeZone }) => (isUtc(timeZone) ? `${value}` : formatMoment(utcToLocal(momentOf(`${value}`), timeZone), type));
}

/** The most characters that a printed value has. */
export function printedLength(type: SqlType): number {
  if (type.kind === "double" && type.scale === floatingScale) return 34;
  const isNumber = type.kind === "integer" || type.kind === "decimal" || type.kind === "double";
  return isNumber ? Math.max(type.length + (type.scale > 0 ? 3 : 1), type.zerofill ?? 0) : type.length;
}
