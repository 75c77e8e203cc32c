/** Classifies the target's errors for writers, by number and never by text. */
import { maskRemotePassword } from "./remote-password.ts";

/** retry: the server rolled back or never started, so repeating is safe. lost: the connection is gone. fatal: a retry would fail too. */
export type TargetErrorKind = "retry" | "lost" | "fatal";

const retryable: ReadonlySet<number> = new Set([
  1020, // record has changed since last read (snapshot isolation)
  1040, // too many connections
  1158, // network errors of the server itself
  1159,
  1160,
  1161,
  1203, // too many connections of this user
  1205, // lock wait timeout
  1213, // deadlock
  1226, // resource of the user exhausted for this hour
  1412, // table definition has changed
  1613, // XA rollback by deadlock
  1614,
  1615, // prepared statement needs to be re-prepared
  3058, // deadlock of user locks
  8002, // TiDB: select for update was conflicting
  8022, // commit failed, retry
  8027, // schema out of date
  8028, // schema changed
  9001, // PD timeout
  9002, // TiKV timeout
  9003, // TiKV busy
  9004, // resolve lock timeout
  9005, // region unavailable
  9006, // GC too early
  9007, // write conflict
  9008,
  9010,
  9012,
  9013,
]);

/** Errors that the server sends just before the connection becomes unusable. */
const goodbyes: ReadonlySet<number> = new Set([
  1053, // shutdown in progress
  1077,
  1079,
  1317, // interrupted
  1927, // killed
  3169, // session was killed
  4031, // disconnected by inactivity
]);

export function classifyTargetErrno(errno: number): TargetErrorKind {
  if (retryable.has(errno)) return "retry";
  return goodbyes.has(errno) ? "lost" : "fatal";
}

/** These errors mean that the DDL has already run, so it is safe to continue. */
const ignorableDdl: ReadonlySet<number> = new Set([1007, 1008, 1050, 1051, 1054, 1060, 1061, 1068, 1091, 1176, 1507, 1517]);

export function isIgnorableDdlErrno(errno: number): boolean {
  return ignorableDdl.has(errno);
}

const statementCharactersMax = 240;

/** A statement for messages: no more than its head, so that few row values show. */
export function statementHead(sql: string): string {
  const line = sql.replaceAll(/\s+/g, " ").replaceAll(/[^ -~]+/g, "?");
  const head = maskRemotePassword(line.slice(0, statementCharactersMax));
  return line.length > statementCharactersMax ? `${head}…` : head;
}
