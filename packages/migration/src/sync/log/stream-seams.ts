/**
 * Asked for a GTID, a server chooses where its stream begins. That is not where the last one ended if transactions were logged without a
 * GTID, or with one that had been used before. On one server, files and offsets tell.
 */
import type { World } from "@skein/base";
import {
  type BinlogEvent,
  comparePositions,
  firstOffset,
  formatPosition,
  gtidSetHas,
  type MysqlEndpoint,
  type Position,
} from "@skein/mysql";
import { dmErrors, isServerFault } from "../../errors.ts";
import { readToEnd } from "../../relay/read-to-end.ts";
import { refusalIn } from "../../target/target-errors.ts";
import type { RowWarnings } from "../guards/row-warnings.ts";
import type { LogOrder } from "./core/log-order.ts";

export interface SeamOptions {
  readonly world: World;
  readonly endpoint: MysqlEndpoint;
  readonly order: LogOrder;
  /** Null if its file and offset are another server's. */
  readonly start: Position | null;
  /** False once the source's address leads to another server. */
  readonly isSameServer: () => boolean;
  readonly warnings: Pick<RowWarnings, "raise">;
}

type Stream = AsyncIterable<readonly BinlogEvent[]>;

/** A position from `meta` may lie far before its GTIDs. */
const gapBytesMax = 64 * 2 ** 20;

/** Passes the stream on, and warns with 36200 where it leaves transactions out or repeats them. */
export async function* withSeamsChecked(stream: Stream, options: SeamOptions, signal: AbortSignal): Stream {
  const { order, isSameServer, warnings } = options;
  let last = options.start?.file === "" ? null : options.start;
  const warn = (after: Position, fault: string) => warnings.raise("seam", () => dmErrors.streamSeam([formatPosition(after), fault]));
  for await (const events of stream) {
    for (const event of order.by === "gtid" && isSameServer() ? events : []) {
      if (event.endsTransaction) last = event.end;
      else if (last === null) continue;
      else if (event.kind === "gtid" && order.setback !== null && comparePositions(event.end, last) <= 0) warn(last, "repeated");
      else if (event.kind === "rotate" && event.nextFile !== last.file) {
        if (event.isArtificial && (await hasUnapplied(options, last, event.nextFile, signal))) warn(last, "left out");
        // A stream that begins too early is judged by its first transaction.
        const head = { ...last, file: event.nextFile, offset: firstOffset };
        if (comparePositions(head, last) > 0) last = head;
      }
    }
    yield events;
  }
}

/** False if the server no longer tells. */
async function hasUnapplied({ world, endpoint }: SeamOptions, last: Position, nextFile: string, signal: AbortSignal): Promise<boolean> {
  if (last.gtidSet === null || comparePositions(last, { ...last, file: nextFile }) > 0) return false;
  const start = { ...last, gtidSet: null };
  let bytes = 0;
  try {
    for await (const events of readToEnd(world, endpoint, { start, signal }))
      for (const event of events) {
        bytes += event.sizeBytes;
        if (event.end.file === nextFile || bytes > gapBytesMax) return false;
        if (event.kind === "gtid" && (event.gtid === null || !gtidSetHas(last.gtidSet, event.gtid))) return true;
      }
  } catch (error) {
    signal.throwIfAborted();
    if (!isServerFault(error)) throw error;
    // With gtid_mode = ON, MySQL refuses to send one.
    return /anonymous transaction/i.test(refusalIn(error)?.message ?? "");
  }
  return false;
}
