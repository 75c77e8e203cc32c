/**
 * Reads the binlog outside the main stream, to find the outcome of a transaction too large to buffer, or the rows of one that was
 * prepared long ago or before this run.
 */

import type { World } from "@skein/base";
import {
  type BinlogEvent,
  type Connection,
  listBinlogs,
  type MysqlEndpoint,
  type Position,
  type RowsEvent,
  type StatementOutline,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { Relay } from "../../relay/relay.ts";
import { openRelayedStream } from "../../relay/relayed-stream.ts";
import { binlogsIn } from "../../relay/segment.ts";
import { outlineEvent } from "../ddl/core/logged-statement.ts";
import { readLoggingServer } from "../ddl/server-defaults.ts";
import { TransactionOutline } from "./core/transaction-outline.ts";

export interface TransactionEnd {
  readonly kind: "committed" | "rolledBack" | "prepared";
  readonly outline: TransactionOutline;
}

export interface PreparedRows {
  readonly event: RowsEvent;
  /** As in `TransactionOutline`. */
  readonly mayBeUndone: boolean;
}

interface LogOrigin {
  readonly relay: (() => Relay | null) | undefined;
  /** The server whose files the positions name. */
  readonly owner?: string;
}

/** Servers do not count this id as a replica, so it disconnects no other. */
const readerServerId = 0;

export class LogHistory {
  readonly #world: World;
  readonly #endpoint: MysqlEndpoint;
  readonly #source: () => Promise<Connection>;
  readonly #origin: LogOrigin;

  constructor(world: World, endpoint: MysqlEndpoint, source: () => Promise<Connection>, origin: LogOrigin = { relay: undefined }) {
    this.#origin = origin;
    this.#world = world;
    this.#endpoint = endpoint;
    this.#source = source;
  }

  /** For the fully logged transaction that begins at `start`. */
  async endOf(start: Position, signal: AbortSignal): Promise<TransactionEnd> {
    const outline = new TransactionOutline();
    for await (const event of this.#transaction(start, signal)) {
      if (event.kind === "rows") outline.addRows();
      else if (event.kind === "query" && event.role === "savepoint") outline.addSavepoint(event.sql);
      if (!event.endsTransaction) continue;
      if (event.kind === "query" && event.role === "rollback") return { kind: "rolledBack", outline };
      return { kind: event.kind === "xaPrepare" && !event.onePhase ? "prepared" : "committed", outline };
    }
    throw dmErrors.binlogEvent([`the transaction at ${start.file}:${start.offset} has no end`]);
  }

  /** Rows events of the last transaction before `end` that was prepared under this name. */
  async *preparedRows(xid: string, end: Position, signal: AbortSignal): AsyncGenerator<PreparedRows, void, void> {
    const start = await this.#findPrepared(xid, end, signal);
    if (start === null) throw dmErrors.transactionGone([`XA transaction ${xid}, which ends at (${end.file}, ${end.offset}),`]);
    const { outline } = await this.endOf(start, signal);
    let number = 0;
    for await (const event of this.#transaction(start, signal))
      if (event.kind === "rows" && outline.isKept(++number)) yield { event, mayBeUndone: outline.mayBeUndone(number) };
  }

  async #findPrepared(xid: string, end: Position, signal: AbortSignal): Promise<Position | null> {
    const inSource = (await listBinlogs(await this.#source(), signal)).map(({ file }) => file);
    // A relay log may still have files that the source has purged.
    const segment = this.#origin.relay?.()?.segment ?? null;
    const inRelay = segment === null ? [] : await binlogsIn(this.#world, segment.path);
    const files = [...inRelay.filter((file) => !inSource.includes(file)), ...inSource];
    // Usually it was prepared a moment before: the newest file comes first.
    for (const file of files.slice(0, files.indexOf(end.file) + 1).reverse()) {
      let found: Position | null = null;
      let start: Position | null = null;
      for await (const event of this.#read({ file, offset: 4, gtidSet: null }, signal)) {
        if (event.end.file !== file || (file === end.file && event.end.offset >= end.offset)) break;
        if (event.kind === "gtid" || start === null) start = { file, offset: event.startOffset, gtidSet: null };
        if (event.kind === "xaPrepare" && event.xid === xid) found = start;
        if (event.endsTransaction) start = null;
      }
      if (found !== null) return found;
    }
    return null;
  }

  /** Reads the binlog from there to its current end. */
  since(start: Position, signal: AbortSignal): AsyncGenerator<BinlogEvent, void, void> {
    return this.#read(start, signal);
  }

  /** The same by GTID where possible, since the position may be from another server. */
  sinceAnywhere(start: Position, signal: AbortSignal): AsyncGenerator<BinlogEvent, void, void> {
    return this.#read(start, signal, start.gtidSet === null ? "position" : "gtid");
  }

  /** Each with its session's default schema. */
  async *statementsSince(start: Position, signal: AbortSignal): AsyncGenerator<{ outline: StatementOutline; defaultSchema: string }> {
    const server = await readLoggingServer(await this.#source(), signal);
    for await (const event of this.sinceAnywhere(start, signal)) {
      if (event.kind !== "query" || event.role !== "statement") continue;
      const outline = outlineEvent(event, server);
      if (outline !== null) yield { outline, defaultSchema: event.schema };
    }
  }

  async *#transaction(start: Position, signal: AbortSignal): AsyncGenerator<BinlogEvent, void, void> {
    for await (const event of this.#read(start, signal)) {
      yield event;
      if (event.endsTransaction) return;
    }
  }

  async *#read(start: Position, signal: AbortSignal, by: "position" | "gtid" = "position"): AsyncGenerator<BinlogEvent, void, void> {
    const options = { serverId: readerServerId, start, by, untilEnd: true, ...this.#origin, signal } as const;
    for await (const events of openRelayedStream(this.#world, this.#endpoint, options)) yield* events;
  }
}

/** The transaction's name in `XA COMMIT X'…',X'…',1`, in the form used by its prepare event. */
export function xidOf(sql: string): string {
  return sql.replace(/^\s*XA\s+(?:COMMIT|ROLLBACK)\s+/i, "").trim();
}
