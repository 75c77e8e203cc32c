import type { LogFields, Logger, LogLevel } from "@skein/base";
import { DscError } from "../errors.ts";

export interface DmLog {
  readonly program: string;
  readonly pid: number;
  readonly now: () => string;
  readonly write: (line: string) => void;
}

/** `2021-07-13 02:57:01.570 [ERROR] dmasmcmd P0000001500 T0000000000000001500  text key=value` */
export function createDmLogger(log: DmLog, bound: LogFields = {}): Logger {
  const origin = `${log.program} P${String(log.pid).padStart(10, "0")} T${String(log.pid).padStart(19, "0")}`;
  const at = (level: LogLevel) => (message: string, fields?: LogFields) => {
    const pairs = Object.entries({ ...bound, ...fields }).map(([key, value]) => ` ${key}=${JSON.stringify(value, printable)}`);
    log.write(`${log.now()} [${level.toUpperCase()}] ${origin}  ${message}${pairs.join("")}\n`);
  };
  return {
    debug: () => {},
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
    fatal: at("fatal"),
    with: (fields) => createDmLogger(log, { ...bound, ...fields }),
  };
}

function printable(_key: string, value: unknown): unknown {
  if (value instanceof DscError) return value.message;
  if (value instanceof Error) return value.stack;
  return typeof value === "bigint" ? String(value) : value;
}
