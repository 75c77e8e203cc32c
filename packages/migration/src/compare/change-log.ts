/** Reads one server's binlog, a stretch at a time, for the rows that it changes. */

import type { World } from "@skein/base";
import {
  type BinlogEvent,
  type Connection,
  comparePositions,
  currentPosition,
  listBinlogs,
  logOwner,
  logStatus,
  openBinlogStream,
  type Position,
  type RowsEvent,
} from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { LogHistory, xidOf } from "../sync/log/log-history.ts";
import { refusalIn } from "../target/target-errors.ts";
import type { ChangeReader, Changes } from "./core/changes.ts";
import type { Server } from "./servers.ts";

/** A position that can be stored as JSON. */
export interface LogMark {
  readonly file: string;
  readonly offset: number;
  readonly gtids: string;
  /** The server that wrote the log. */
  readonly owner: string;
}

export const positionOf = ({ file, offset }: LogMark): Position => ({ file, offset, gtidSet: null });
export const isAtOrAfter = (a: LogMark, b: LogMark): boolean => comparePositions(positionOf(a), positionOf(b)) >= 0;

export function markOf({ file, offset, gtidSet }: Position, owner: string): LogMark {
  return { file, offset, gtids: gtidSet?.toString() ?? "", owner };
}

/** A busy MariaDB server may have to read its log to find the GTIDs, so they are optional. */
export async function logEnd(server: Server, signal: AbortSignal, withGtids = false): Promise<LogMark> {
  using lease = await server.pool.acquire(signal);
  const owner = await logOwner(lease.connection, signal);
  const status = withGtids ? undefined : await logStatus(lease.connection, signal);
  if (status === undefined) return markOf(await currentPosition(lease.connection, signal), owner);
  return { file: status["File"] ?? "", offset: Number(status["Position"]), gtids: "", owner };
}

/** Null if the server logs the changes of all schemas, and this account may read them. Otherwise the reason, to follow the server's name. */
export async function whyLogIncomplete(world: World, server: Server, signal: AbortSignal): Promise<string | null> {
  try {
    using lease = await server.pool.acquire(signal);
    const status = lease.connection.isTiDB ? undefined : await logStatus(lease.connection, signal);
    if (status == null) return "has no binlog";
    if (status["Binlog_Do_DB"] !== "" || status["Binlog_Ignore_DB"] !== "") return "filters its binlog";
    const start = { file: status["File"] ?? "", offset: Number(status["Position"]), gtidSet: null };
    for await (const _events of readFrom(world, server, start, signal)) break;
    return null;
  } catch (error) {
    if (refusalIn(error) === null) throw error;
    return "does not let its account read the binlog, which needs REPLICATION SLAVE and REPLICATION CLIENT";
  }
}

const heldBytesMax = 64 * 1024;
const preparedCountMax = 256;

export class ChangeLog {
  readonly server: Server;
  readonly #world: World;
  /** The rows of an XA transaction are logged when it is prepared, but change when it commits. */
  readonly #prepared = new Map<string, readonly RowsEvent[]>();
  #held: RowsEvent[] = [];
  #heldBytes = 0;
  #mark: LogMark;

  constructor(world: World, server: Server, start: LogMark) {
    this.#world = world;
    this.server = server;
    this.#mark = start;
  }

  /** Everything before it has been read. */
  get mark(): LogMark {
    return this.#mark;
  }

  /** Reads up to `end`, or until this many more keys have been found. */
  async read(end: LogMark, reader: ChangeReader, changes: Changes, keysMax: number, signal: AbortSignal): Promise<void> {
    using lease = await this.server.pool.acquire(signal);
    const { connection } = lease;
    if (!(await this.#isReadable(connection, end, signal))) {
      reader.addEverything(changes);
      this.#mark = end;
    }
    if (isAtOrAfter(this.#mark, end)) return;
    const goal = positionOf(end);
    const keyCountMax = changes.keyCount + keysMax;
    let isInside = false;
    for await (const events of readFrom(this.#world, this.server, positionOf(this.#mark), signal)) {
      for (const event of events) {
        if (isXaCommit(event)) await this.#addPrepared(xidOf(event.sql), event.end, connection, reader, changes, signal);
        this.#add(event, connection, reader, changes);
        // All events of a compressed transaction have the same end.
        isInside = !event.endsTransaction && (isInside || event.kind === "gtid" || event.kind === "query");
        if (isInside || event.end.file === "") continue;
        const isAtEnd = comparePositions(event.end, goal) >= 0;
        if (!isAtEnd && !(event.endsTransaction && changes.keyCount >= keyCountMax)) continue;
        this.#mark = isAtEnd ? end : { ...markOf(event.end, end.owner), gtids: this.#mark.gtids };
        return;
      }
    }
    // The stream ended early. The mark stays, so the stretch is read again.
  }

  /** False after a failover, a purge or a reset. */
  async #isReadable(connection: Connection, end: LogMark, signal: AbortSignal): Promise<boolean> {
    const { owner, file, offset } = this.#mark;
    if (owner !== end.owner) return false;
    if (file === end.file && offset <= end.offset) return true;
    return (await listBinlogs(connection, signal)).some((each) => each.file === file && each.sizeBytes >= offset);
  }

  #add(event: BinlogEvent, { flavor }: Connection, reader: ChangeReader, changes: Changes): void {
    if (event.kind === "rows") {
      reader.addRows(event, changes);
      this.#heldBytes += event.sizeBytes;
      if (this.#heldBytes <= heldBytesMax) this.#held.push(event);
    } else if (event.kind === "query" && event.role === "statement") reader.addStatement(event, flavor, changes);
    else if (event.kind === "incident" || (event.kind === "statementContext" && event.what === "loadData")) reader.addEverything(changes);
    else if (event.kind === "xaPrepare") {
      if (this.#prepared.size >= preparedCountMax) this.#prepared.clear();
      if (this.#heldBytes <= heldBytesMax) this.#prepared.set(event.xid, this.#held);
      else this.#prepared.delete(event.xid);
    }
    if (!event.endsTransaction) return;
    this.#held = [];
    this.#heldBytes = 0;
  }

  async #addPrepared(xid: string, at: Position, connection: Connection, reader: ChangeReader, changes: Changes, signal: AbortSignal) {
    const history = new LogHistory(this.#world, this.server.endpoint, async () => connection);
    try {
      const held = this.#prepared.get(xid)?.map((event) => ({ event }));
      for await (const { event } of held ?? history.preparedRows(xid, at, signal)) reader.addRows(event, changes);
    } catch (error) {
      if (!dmErrors.transactionGone.is(error)) throw error;
      reader.addEverything(changes);
    }
    this.#prepared.delete(xid);
  }
}

function isXaCommit(event: BinlogEvent): event is BinlogEvent & { readonly sql: string } {
  return event.kind === "query" && event.role === "xa" && /^\s*XA\s+COMMIT\b/i.test(event.sql);
}

/** Server id 0 does not register as a replica, so it displaces none. */
function readFrom(world: World, { endpoint }: Server, start: Position, signal: AbortSignal) {
  return openBinlogStream(world, endpoint, { serverId: 0, start, by: "position", untilEnd: true, retryCountMax: 3, signal });
}
