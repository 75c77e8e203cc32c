/**
 * Finds a time in a source's binlog: the first transaction with an event that is not older.
 *
 *   YYYY-MM-DD hh:mm:ss   or with T between   then: nothing (the source's time zone), Z, ±hh:mm or ±hhmm
 */
import type { World } from "@skein/base";
import { type BinlogEvent, type Connection, comparePositions, type MysqlEndpoint, openBinlogStream, type Position } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import { textLiteral } from "../../target/core/meta-tables.ts";
import { parseStartTime } from "./core/start-time-text.ts";

export interface StartTimeSource {
  readonly connection: Connection;
  readonly endpoint: MysqlEndpoint;
  readonly serverId: number;
  /** Retry limit for binlog connections; defaults to the stream's. */
  readonly retryCountMax?: number;
}

/**
 * A time before the oldest file gives that file's head, and says so. Throws 20057 when nothing is that late, and for an invalid time; what
 * the source refuses is thrown as the binlog stream throws it. `origins`: the server ids of that transaction and those before it in its file.
 */
export async function positionAtTime(
  world: World,
  startTime: string,
  { connection, endpoint, serverId, retryCountMax }: StartTimeSource,
  signal: AbortSignal,
): Promise<{ readonly position: Position; readonly isEarliest: boolean; readonly origins: ReadonlySet<number> }> {
  const read = (start: Position) =>
    openBinlogStream(world, endpoint, {
      serverId,
      start,
      by: "position",
      untilEnd: true,
      signal,
      ...(retryCountMax === undefined ? {} : { retryCountMax }),
    });
  const firstTimestamp = async (file: string): Promise<number | null> => {
    for await (const events of read(headOf(file))) for (const event of events) if (event.timestamp > 0) return event.timestamp;
    return null;
  };

  const seconds = await secondsOf(startTime, connection, signal);
  const { rows } = await connection.query("SHOW BINARY LOGS", signal);
  const files = rows.map(([file]) => file ?? "").sort((a, b) => comparePositions(headOf(a), headOf(b)));
  let low = 0;
  let high = files.length - 1;
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    const first = await firstTimestamp(files[middle] as string);
    if (first !== null && first < seconds) low = middle;
    else high = middle - 1;
  }
  const first = files[0] === undefined ? null : await firstTimestamp(files[0]);
  const isEarliest = low === 0 && first !== null && first > seconds;
  // A file's own time is when the statement began that filled the one before, which may therefore have later commits.
  for (let earlier = low - 1; earlier >= 0; earlier--) {
    const { position, hasOlder } = await firstSince(seconds, headOf(files[earlier] as string), read, files[earlier + 1]);
    if (position !== null) low = earlier;
    if (hasOlder) break;
  }
  const { position, origins } = await firstSince(seconds, headOf(files[low] ?? ""), read);
  if (position === null) throw dmErrors.startTimeTooLate([startTime]);
  return { position, isEarliest, origins };
}

/** Where the first transaction begins that is not older, if one comes before `endFile`, whether older ones were passed, and from which servers. */
async function firstSince(
  seconds: number,
  start: Position,
  read: (start: Position) => AsyncIterable<readonly BinlogEvent[]>,
  endFile?: string,
): Promise<{ readonly position: Position | null; readonly hasOlder: boolean; readonly origins: ReadonlySet<number> }> {
  const origins = new Set<number>();
  let boundary = start;
  let hasOlder = false;
  let hasCommitTime = false;
  for await (const events of read(start)) {
    for (const event of events) {
      if (event.end.file === endFile) return { position: null, hasOlder, origins };
      if (event.kind === "gtid") origins.add(event.serverId);
      const isHead = event.kind === "format" || event.kind === "rotate" || event.kind === "previousGtids";
      const counts = event.kind === "gtid" || !(isHead || hasCommitTime);
      if (counts && loggedSeconds(event) >= seconds) return { position: boundary, hasOlder, origins };
      if (event.kind === "gtid") hasCommitTime = committedSeconds(event) > 0;
      if (event.endsTransaction || event.kind === "previousGtids") boundary = event.end;
      hasOlder ||= event.kind === "gtid" || event.kind === "query";
    }
  }
  return { position: null, hasOlder, origins };
}

/** Events have the time at which their statement began, or one that the session has set. MySQL's GTID event also has the commit's. */
export function loggedSeconds(event: BinlogEvent): number {
  return committedSeconds(event) || event.timestamp;
}

/** 0 if the event does not tell. */
function committedSeconds(event: BinlogEvent): number {
  return event.kind === "gtid" ? Number((event.originalCommitTimestampUs ?? 0n) / 1_000_000n) : 0;
}

function headOf(file: string): Position {
  return { file, offset: 4, gtidSet: null };
}

export async function secondsOf(startTime: string, connection: Connection, signal: AbortSignal): Promise<number> {
  const parsed = parseStartTime(startTime);
  if (parsed === null) throw dmErrors.startTimeTooLate([startTime]);
  if (parsed.utcSeconds !== null) return parsed.utcSeconds;
  // The session's time zone need not be the server's.
  const local = `CONVERT_TZ(${textLiteral(parsed.local)}, @@global.time_zone, @@session.time_zone)`;
  const [row] = await connection.queryObjects(`SELECT UNIX_TIMESTAMP(${local}) AS wanted`, signal);
  const seconds = Number(row?.["wanted"] ?? 0);
  // Servers answer 0 or NULL for what their timestamps cannot hold.
  return seconds === 0 && parsed.local >= "1971" ? Number.POSITIVE_INFINITY : seconds;
}
