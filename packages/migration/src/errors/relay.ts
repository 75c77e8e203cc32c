/** The relay log. None of these is an upstream code. */
import { errorClass } from "./error-class.ts";

const relay = errorClass("relay-unit", "high");

export const relayErrors = {
  relayFolder: relay(
    30100,
    (path: string) => `cannot use the relay folder ${path}`,
    "Please check its permissions and free space. If it is damaged, `stop-relay`, delete it and `start-relay`.",
  ),
  relayPull: relay(
    30101,
    (path: string) => `cannot copy the source's binlog to ${path}`,
    "The worker retries automatically. Please check the source, and the free space in that folder.",
  ),
  relayStartGone: relay(
    30102,
    (start: string) => `the source has no binlog for the relay's start, ${start}`,
    "Please correct or remove `relay-binlog-name` and `relay-binlog-gtid` in the source file.",
  ),
  relayFileUnknown: relay(
    30103,
    (name: string) => `the relay log has no ${name}`,
    "Please check the name against `query-status -s <source>` and the relay folder.",
  ),
  relayDamaged: relay(
    30104,
    (path: string) => `the relay file ${path} is damaged or incomplete`,
    "The task reads this file from the source when it resumes. Please check the worker's disk.",
  ),
} as const;
