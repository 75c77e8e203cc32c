/**
 * Reads the source's log event by event. Rows wait for their transaction's end, since the log has what was rolled back, too;
 * then they go to the applier. Statements run on their own, and reading stops only where a transaction ends.
 *
 *   rows ──▶ held ──▶ commit: applied · rollback: dropped · XA prepare: kept by name until XA COMMIT or XA ROLLBACK
 *             └ too large to hold: its outcome is looked up in the log, and the rest passes or is left out
 */

import { type Logger, type World, yieldInOrder } from "@skein/base";
import {
  type BinlogEvent,
  compareBinlogFiles,
  formatPosition,
  type Position,
  type QueryEvent,
  quoteTable,
  type Row,
  type RowsEvent,
} from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { RowFilter } from "../../expression/core/expression-filter.ts";
import type { SourceShards } from "../../shard/source-shards.ts";
import type { Operators } from "../core/operators.ts";
import { mayMoveWords } from "../ddl/core/moved-words.ts";
import type { DefinitionGuard } from "../guards/definition-guard.ts";
import type { Omissions } from "../omissions.ts";
import type { ShadowRows } from "../online/core/shadow-rows.ts";
import type { Progress } from "../progress.ts";
import type { Applier } from "../rows/applier.ts";
import { BatchDelay, delayMsMax } from "../rows/core/batch-delay.ts";
import { ChangeCounts } from "../rows/core/change-counts.ts";
import { hasOwnColumns, orderedUpdates } from "../rows/core/own-columns.ts";
import { guardedFilter, lacksComputedColumn, mayHideReplace, partialChanges, withDefaults } from "../rows/core/partial-rows.ts";
import { presentChanges } from "../rows/core/present-rows.ts";
import { SequenceStates } from "../rows/core/sequence-states.ts";
import type { TablePlaces } from "../rows/core/table-places.ts";
import type { WrittenRows } from "../rows/core/written-rows.ts";
import type { RowDoubts } from "../rows/row-doubts.ts";
import type { Statements } from "../statements.ts";
import type { TableState, Tables } from "../tables/tables.ts";
import { isRenamedBack } from "./core/binlog-names.ts";
import type { EventPlace, LogOrder } from "./core/log-order.ts";
import type { PositionGuard } from "./core/position-guard.ts";
import { TransactionOutline } from "./core/transaction-outline.ts";
import { type LogHistory, type PreparedRows, type TransactionEnd, xidOf } from "./log-history.ts";

export interface LogReaderOptions {
  readonly log: Logger;
  readonly clock: Pick<World["clock"], "afterTurn" | "timer">;
  /** Events from `start` on, without an end. */
  readonly open: (signal: AbortSignal) => AsyncIterable<readonly BinlogEvent[]>;
  readonly start: Position;
  readonly order: LogOrder;
  readonly applier: Applier;
  readonly guard: PositionGuard;
  readonly tables: Pick<Tables, "cached" | "isCopied" | "resolve" | "repeatsCascades" | "repeatCascades">;
  readonly shards?: Pick<SourceShards, "skips"> | null;
  readonly definitions?: Pick<DefinitionGuard, "warn">;
  readonly doubts?: RowDoubts;
  readonly omissions?: Pick<Omissions, "noteFilteredRows">;
  /** Absent if no rows are compared. */
  readonly written?: WrittenRows | undefined;
  readonly shadowRows?: ShadowRows;
  readonly places: TablePlaces;
  readonly statements: Pick<Statements, "handle">;
  readonly operators: Operators;
  readonly history: Pick<LogHistory, "endOf" | "preparedRows">;
  readonly progress: Pick<Progress, "events" | "bytes" | "rows" | "transactions" | "blocker" | "notePending">;
  /** Called before a transaction whose number goes back, with everything before it applied. */
  readonly onSetback?: (before: Position, gtid: string) => void;
  readonly limits?: HoldLimits;
}

export interface HoldLimits {
  /** Bytes of row events buffered until their transaction ends. */
  readonly heldBytesMax: number;
  /** Total for all prepared transactions. */
  readonly preparedBytesMax: number;
}

const usualLimits: HoldLimits = { heldBytesMax: 4 * 1024 * 1024, preparedBytesMax: 16 * 1024 * 1024 };

const preparedBytesEach = 1024;
/** Limit on decoding events before yielding to the event loop. Shorter turns slow a backlog of small transactions. */
const turnBytesMax = 64 * 1024;
/** A large transaction has more rows to the byte, and the same turn may also build a full batch. */
const largeTurnBytesMax = 16 * 1024;
const largeTransactionBytesMin = 256 * 1024;

interface Transaction {
  readonly gtid: string | null;
  readonly start: Position;
  readonly outline: TransactionOutline;
  held: RowsEvent[];
  heldBytes: number;
  /** Looked up in advance, because the transaction was too large to buffer. */
  knownEnd: TransactionEnd | null;
  /** Changes so far, by `keyOf`. */
  readonly changes: ChangeCounts;
}

const noChanges: ReadonlyMap<string, number> = new Map();

export class LogReader {
  readonly #options: LogReaderOptions;
  /** Spares each filtered event the making of a key. */
  readonly #omitted = new WeakSet<TableState>();
  readonly #sequences = new SequenceStates();
  readonly #delay = new BatchDelay();
  readonly #limits: HoldLimits;
  readonly #prepared = new Map<string, { readonly rows: readonly PreparedRows[]; readonly bytes: number }>();
  #isStopAsked = false;
  #isWoken = false;
  #wakeUp: (() => void) | null = null;
  #file: string;
  #transaction: Transaction | null = null;
  #committedMs = 0;
  #turnBytes = 0;

  constructor(options: LogReaderOptions) {
    this.#options = options;
    this.#limits = options.limits ?? usualLimits;
    this.#file = options.start.file;
  }

  /** Where the transaction at hand begins. */
  get position(): Position {
    return this.#transaction?.start ?? this.#options.applier.applied;
  }

  /** `follow` returns at the next end of a transaction. */
  stop(): void {
    this.#isStopAsked = true;
    this.#wakeUp?.();
  }

  /** Has it write a checkpoint that has become due without an event. */
  wake(): void {
    this.#isWoken = true;
    this.#wakeUp?.();
  }

  /** Reads until it is asked to stop; then everything read is applied, and the checkpoint is exact. */
  async follow(signal: AbortSignal): Promise<void> {
    const { applier, progress } = this.#options;
    const reading = new AbortController();
    const iterator = this.#options.open(AbortSignal.any([signal, reading.signal]))[Symbol.asyncIterator]();
    let next = iterator.next();
    next.catch(() => {}); // it is awaited below; until then it must not count as unhandled
    try {
      for (;;) {
        if (this.#isStopAsked && this.#transaction === null) break;
        const ready = await this.#either(next);
        this.#isWoken = false;
        if (ready !== null) {
          if (ready.done === true) break;
          progress.blocker = null;
          const stopped = await this.#handle(ready.value, signal);
          if (stopped) break;
          this.#delay.noteArrival(ready.value.length);
          next = iterator.next();
          next.catch(() => {});
        }
        // Flush as soon as the applier is idle, so that batches grow with the load.
        if (applier.isIdle && !this.#delay.isOn && (!applier.isPartial || applier.isOverfull)) await this.#dispatch();
        if (applier.isIdle && !this.#delay.isOn && applier.isFlushDue) await applier.flush();
        progress.notePending();
      }
      await applier.drain();
      await applier.flush();
    } finally {
      reading.abort(new DOMException("reading ends", "AbortError"));
      await iterator.return?.(undefined).catch(() => {}); // its end is what was asked for
    }
  }

  #dispatch(): Promise<void> {
    this.#delay.release();
    return this.#options.applier.dispatch();
  }

  /** The next events, or null when the batch in flight is done, a delay has ended or someone called. */
  async #either<T>(next: Promise<T>): Promise<T | null> {
    const { applier } = this.#options;
    const called = Promise.withResolvers<null>();
    this.#wakeUp = () => called.resolve(null);
    if (this.#isWoken || (this.#isStopAsked && this.#transaction === null)) return null;
    // The batch in flight keeps the race and its result alive, so that result must not be the events.
    const waits: Promise<true | null>[] = [next.then(() => true), called.promise];
    // The checkpoint and the lag must be updated even if no further event arrives.
    if (!applier.isIdle) waits.push(applier.settled.then(() => null));
    const endDelay = () => {
      this.#delay.release();
      called.resolve(null);
    };
    const timer = this.#delay.isOn ? this.#options.clock.timer(delayMsMax, endDelay) : null;
    try {
      return (await Promise.race(waits)) && (await next);
    } finally {
      timer?.cancel();
      this.#wakeUp = null;
    }
  }

  /** True once a requested stop has reached a transaction boundary. */
  async #handle(events: readonly BinlogEvent[], signal: AbortSignal): Promise<boolean> {
    const { applier, progress } = this.#options;
    for (const event of events) {
      progress.events++;
      progress.bytes += event.sizeBytes;
      // Most events are handled synchronously, and awaiting each would double their cost.
      const work = this.#handleOne(event, signal);
      if (work !== null) await work;
      if (this.#endsTurn(event)) await yieldInOrder(this.#options.clock);
      if (event.endsTransaction) {
        progress.transactions++;
        this.#transaction = null;
      }
      if (this.#transaction !== null) continue;
      if (event.end.file !== "" && !this.#isKnownHead(event))
        applier.advance({ end: event.end, gtid: null, rowsEvent: 0, changes: noChanges }, true);
      if (applier.isFull) await this.#dispatch();
      if (this.#isStopAsked) return true;
    }
    return false;
  }

  /** With a backlog the next events are always at hand, so the reader would otherwise decode megabytes without waiting once. */
  #endsTurn({ sizeBytes }: BinlogEvent): boolean {
    this.#turnBytes += sizeBytes;
    const isLarge = (this.#transaction?.heldBytes ?? 0) > largeTransactionBytesMin;
    if (this.#turnBytes < (isLarge ? largeTurnBytesMax : turnBytesMax)) return false;
    this.#turnBytes = 0;
    return true;
  }

  #handleOne(event: BinlogEvent, signal: AbortSignal): Promise<void> | null {
    switch (event.kind) {
      case "rows":
        return this.#handleRows(event, this.#begin(event), signal);
      case "gtid": {
        this.#transaction = null;
        // Only a relay brings one. Every position would seem to cover it.
        if (event.gtid === null && this.#options.order.by === "gtid")
          throw dmErrors.anonymousTransaction([formatPosition(this.#startOf(event))]);
        const { start } = this.#begin(event, event.gtid);
        this.#committedMs =
          event.originalCommitTimestampUs !== null ? Number(event.originalCommitTimestampUs / 1000n) : event.timestamp * 1000;
        return event.gtid !== null && this.#options.order.goesBack(start, event.gtid) ? this.#passSetback(start, event.gtid) : null;
      }
      case "query":
        return this.#handleQuery(event, signal);
      case "xid":
        return this.#commit(signal);
      case "xaPrepare":
        if (event.onePhase) return this.#commit(signal);
        this.#prepare(event.xid);
        return null;
      case "rotate":
        this.#file = event.nextFile;
        return this.#options.order.by === "file" && isRenamedBack(this.position.file, event.nextFile)
          ? this.#refuseName(event.nextFile)
          : null;
      case "incident":
        throw dmErrors.binlogEvent([`the source lost events: ${event.message}`]);
      case "tableMap":
      case "format":
      case "previousGtids":
      case "heartbeat":
      case "rowsQuery":
      case "statementContext":
      case "stop":
      case "other":
        return null;
    }
  }

  #handleQuery(event: QueryEvent, signal: AbortSignal): Promise<void> | null {
    switch (event.role) {
      case "statement":
        return this.#options.statements.handle(event, this.#placeOf(event), signal);
      case "begin":
        this.#begin(event);
        return null;
      case "commit":
        return this.#commit(signal);
      case "savepoint":
        this.#begin(event).outline.addSavepoint(event.sql);
        return null;
      case "xa":
        if (/^\s*XA\s+COMMIT\b/i.test(event.sql)) return this.#commitPrepared(event, signal);
        if (/^\s*XA\s+ROLLBACK\b/i.test(event.sql)) this.#prepared.delete(xidOf(event.sql));
        else this.#begin(event);
        return null;
      case "rollback": // what was held is forgotten with the transaction
      case "announced":
        return null;
    }
  }

  // ── transactions ──

  /** The current transaction, started by this event if there is none. */
  #begin(event: BinlogEvent, gtid: string | null = null): Transaction {
    this.#transaction ??= {
      gtid,
      start: this.#startOf(event, event.end.gtidSet),
      outline: new TransactionOutline(),
      held: [],
      heldBytes: 0,
      knownEnd: null,
      changes: new ChangeCounts(),
    };
    return this.#transaction;
  }

  /** The checkpoint is made exact, so that no restart has to order transactions from both sides. */
  async #passSetback(before: Position, gtid: string): Promise<void> {
    const { applier, onSetback } = this.#options;
    await applier.drain();
    onSetback?.(before, gtid);
    await applier.flush();
  }

  /** The checkpoint then stands at the end of the former name's last file, so the task can go on from the new one. */
  async #refuseName(nextFile: string): Promise<never> {
    const { applier } = this.#options;
    await applier.drain();
    await applier.flush();
    throw dmErrors.logRenamed([applier.applied.file, nextFile]);
  }

  #handleRows(event: RowsEvent, transaction: Transaction, signal: AbortSignal): Promise<void> | null {
    const number = transaction.outline.addRows();
    const { knownEnd } = transaction;
    if (knownEnd !== null) {
      return knownEnd.kind === "committed" && knownEnd.outline.isKept(number) ? this.#applyRows(event, number, transaction, signal) : null;
    }
    transaction.held.push(event);
    transaction.heldBytes += event.sizeBytes;
    return transaction.heldBytes > this.#limits.heldBytesMax ? this.#learnEnd(transaction, signal) : null;
  }

  /** Too large to buffer, but its outcome is already in the binlog. */
  async #learnEnd(transaction: Transaction, signal: AbortSignal): Promise<void> {
    transaction.knownEnd = await this.#options.history.endOf(transaction.start, signal);
    if (transaction.knownEnd.kind === "committed") await this.#applyHeld(transaction, transaction.knownEnd.outline, signal);
    transaction.held = [];
  }

  #commit(signal: AbortSignal): Promise<void> | null {
    const transaction = this.#transaction;
    if (transaction === null || transaction.knownEnd !== null) return null;
    const { held, outline } = transaction;
    const [only] = held;
    if (held.length === 1 && only !== undefined && outline.isKept(1)) return this.#applyRows(only, 1, transaction, signal);
    return held.length === 0 ? null : this.#applyHeld(transaction, outline, signal);
  }

  async #applyHeld(transaction: Transaction, outline: TransactionOutline, signal: AbortSignal): Promise<void> {
    let number = 0;
    for (const event of transaction.held) {
      const work = outline.isKept(++number) ? this.#applyRows(event, number, transaction, signal) : null;
      if (work !== null) await work;
      if (this.#endsTurn(event)) await yieldInOrder(this.#options.clock);
    }
  }

  /** Its rows are buffered under its name. If they exceed the limit, they are reread from the binlog at commit. */
  #prepare(xid: string): void {
    const transaction = this.#transaction;
    if (transaction === null || transaction.knownEnd !== null) return;
    const { held, outline } = transaction;
    const rows = held.flatMap((event, at) =>
      outline.isKept(at + 1) ? { event: ownBytes(event), mayBeUndone: outline.mayBeUndone(at + 1) } : [],
    );
    this.#prepared.delete(xid);
    this.#prepared.set(xid, { rows, bytes: transaction.heldBytes + preparedBytesEach });
    let bytes = 0;
    for (const one of this.#prepared.values()) bytes += one.bytes;
    for (const [oldest, one] of this.#prepared) {
      if (bytes <= this.#limits.preparedBytesMax) break;
      this.#prepared.delete(oldest);
      bytes -= one.bytes;
    }
  }

  async #commitPrepared(event: QueryEvent, signal: AbortSignal): Promise<void> {
    const { history, operators, log } = this.#options;
    const transaction = this.#begin(event);
    const xid = xidOf(event.sql);
    const known = this.#prepared.get(xid);
    this.#prepared.delete(xid);
    // All its rows take effect here, wherever they were logged.
    const at: EventPlace = {
      start: this.#startOf(event),
      end: { ...event.end, gtidSet: transaction.start.gtidSet },
      gtid: transaction.gtid,
    };
    if (
      known === undefined &&
      [at.start, transaction.start].some((position) => operators.meet(position).some(({ kind }) => kind === "skip"))
    ) {
      log.info("a prepared transaction is skipped on request", { xid });
      return;
    }
    for await (const { event: rows, mayBeUndone } of known?.rows ?? history.preparedRows(xid, at.start, signal)) {
      await this.#applyRows(rows, transaction.outline.addRows(mayBeUndone), transaction, signal, at);
      if (this.#endsTurn(rows)) await yieldInOrder(this.#options.clock);
    }
  }

  // ── rows ──

  /** `number`: of the rows event in its transaction. Null when it is done. */
  #applyRows(
    event: RowsEvent,
    number: number,
    transaction: Transaction,
    signal: AbortSignal,
    at = this.#placeOf(event),
  ): Promise<void> | null {
    const { applier, tables, shards, shadowRows, doubts } = this.#options;
    if (event.hasCascades !== true && !tables.repeatsCascades) {
      return applier.drain().then(() => {
        tables.repeatCascades();
        return this.#applyRows(event, number, transaction, signal, at) ?? undefined;
      });
    }
    if (shards?.skips(event.table, at) === true) return null;
    shadowRows?.note(event);
    doubts?.read(event, at);
    const { schema, table } = event.table;
    const state = tables.cached(event.table, at);
    if (state !== undefined) return this.#changeRows(event, number, transaction, at, state);
    // Before its low watermark a table may have had another structure than the one that is known: such rows are not even looked at.
    if (tables.isCopied(schema, table, at.end, at.gtid)) {
      doubts?.skipped(schema, table);
      return null;
    }
    return tables
      .resolve(event.table, event.timestamp, signal)
      .then((resolved) => this.#changeRows(event, number, transaction, at, resolved) ?? undefined);
  }

  #changeRows(event: RowsEvent, number: number, transaction: Transaction, at: EventPlace, state: TableState): Promise<void> | null {
    const { applier, guard, order, places, progress, doubts, written } = this.#options;
    const { action } = event;
    const { rows } = state;
    if (rows === null) return null;
    // A versioned table logs a delete as an update, and an update with an insert, so its changes are judged once they are decoded.
    if (rows.periodEnd === null && isIgnored(state, action)) {
      this.#noteOmission(state);
      return null;
    }
    guard.observe(at, event.timestamp);
    const isPartial =
      !rows.decoder.isComplete(event) ||
      lacksComputedColumn(rows.plan, event) ||
      (rows.filter !== null && lacksComputedColumn(rows.filter, event));
    let changes = isPartial ? withDefaults(rows.plan, event, rows.decoder.decodePartial(event)) : rows.decoder.decode(event);
    if (action === "update" && applier.hasWords && mayMoveWords(rows.plan, changes))
      return applier.dispatch().then(() => this.#changeRows(event, number, transaction, at, state) ?? undefined);
    const { sourceKey } = rows.plan;
    if (isPartial && mayHideReplace(rows.plan, event))
      this.#options.definitions?.warn(sourceKey, () => dmErrors.hiddenReplace([quoteTable(event.table.schema, event.table.table)]));
    if ((transaction.knownEnd ?? transaction).outline.mayBeUndone(number)) this.#warnOfSavepoint(state);
    const perChange = action === "update" ? 2 : 1;
    const count = changes.length / perChange;
    const before = transaction.changes.add(sourceKey, count);
    const passed = places.passed(sourceKey, { event: at, rowsEvent: number, before, count });
    if (passed > 0) changes = changes.slice(passed * perChange);
    if (rows.plan.isSequence) changes = changes.filter((row) => !this.#sequences.isOvertaken(rows.plan, row, event.timestamp));
    if (this.#committedMs === 0) this.#committedMs = event.timestamp * 1000;
    const isSafe = guard.isSafe || (state.safeUntil !== null && order.isWithin(at, state.safeUntil));
    const facts = { isSafe, sizeBytes: event.sizeBytes, committedMs: this.#committedMs };
    // With foreign_key_checks = 0 the source cascaded nothing.
    const hidesCascades = event.foreignKeyChecks && event.hasCascades !== true;
    const plan =
      rows.plan.cascades && !hidesCascades && action !== "insert" ? { ...rows.plan, cascades: false, cascadesUpdates: false } : rows.plan;
    const filter = isPartial && rows.filter !== null ? guardedFilter(plan, rows.filter) : rows.filter;
    const mayBeCopied = state.safeUntil !== null && order.wasLogged(at, state.safeUntil);
    const mayBeApplied = mayBeCopied || guard.overlaps(at);
    let isEmpty = true;
    for (const run of rows.periodEnd === null ? [{ action, rows: changes }] : presentChanges({ action, rows: changes }, rows.periodEnd)) {
      if (run.rows.length === 0) continue;
      const kept = isIgnored(state, run.action) ? [] : filter === null ? run.rows : keptRows(run.action, run.rows, filter);
      if (kept.length < run.rows.length) this.#noteOmission(state);
      if (kept.length === 0) continue;
      isEmpty = false;
      if (mayBeCopied) doubts?.replayed(plan, run.action);
      else if (mayBeApplied) doubts?.overlapped(plan, run.action);
      else if (guard.isReplay) doubts?.interrupted(plan, isPartial);
      written?.note(plan, run.action, kept);
      progress.rows += run.action === "update" ? kept.length / 2 : kept.length;
      if (isPartial) {
        applier.addPartialRows(plan, partialChanges(plan, run.action, kept, { omittedColumns: event.omittedColumns, mayBeApplied }), facts);
      } else if (run.action === "update" && hasOwnColumns(plan)) applier.addPartialRows(plan, orderedUpdates(plan, kept), facts);
      else applier.addRows(run.action, plan, kept, facts);
    }
    if (isEmpty) return null;
    applier.advance({ end: at.end, gtid: transaction.gtid, rowsEvent: number, changes: transaction.changes }, false);
    // A large transaction is applied in parts anyway; small ones keep the process busy for less time at once.
    return (transaction.heldBytes > largeTransactionBytesMin ? applier.isFull : applier.isOverfull) ? applier.dispatch() : null;
  }

  #noteOmission(state: TableState): void {
    if (this.#omitted.has(state)) return;
    this.#omitted.add(state);
    this.#options.omissions?.noteFilteredRows({ schema: state.schema, name: state.table });
  }

  #warnOfSavepoint({ schema, table }: TableState): void {
    const name = quoteTable(schema, table);
    const reason = "a rollback to a savepoint whose name was set twice has undone more rows if a trigger or function set the later one";
    this.#options.definitions?.warn(`${name} savepoint`, () => dmErrors.rowsInDoubt([name, reason]));
  }

  #placeOf(event: BinlogEvent): EventPlace {
    return { start: this.#startOf(event), end: event.end, gtid: this.#transaction?.gtid ?? null };
  }

  #startOf(event: BinlogEvent, gtidSet: Position["gtidSet"] = null): Position {
    return { file: event.end.file === "" ? this.#file : event.end.file, offset: event.startOffset, gtidSet };
  }

  /**
   * A stream by GTID begins with the head of the file that holds the next transaction, though all before that transaction is
   * applied: the place in the file must not go back to the head.
   */
  #isKnownHead(event: BinlogEvent): boolean {
    if (event.kind !== "format" && event.kind !== "previousGtids" && event.kind !== "rotate" && event.kind !== "heartbeat") return false;
    const { applied } = this.#options.applier;
    if (applied.file === "" || this.#options.order.by === "file") return false;
    const order = compareBinlogFiles(event.end.file, applied.file);
    return order < 0 || (order === 0 && event.end.offset < applied.offset);
  }
}

/** By the event filter. Throws if that stops the task. */
function isIgnored({ schema, table, rows }: TableState, action: RowsEvent["action"]): boolean {
  if (rows?.decisions[action] === "error") throw dmErrors.eventFilter([action, quoteTable(schema, table)]);
  return rows?.decisions[action] === "ignore";
}

/** The event is a view into a much larger socket buffer, which it must not keep alive. */
function ownBytes(event: RowsEvent): RowsEvent {
  return { ...event, rowBytes: Buffer.from(event.rowBytes) };
}

/** Rows as the decoder gives them (an update's before and after by turns), without those that the expressions drop. */
function keptRows(action: "insert" | "update" | "delete", rows: readonly Row[], filter: RowFilter): readonly Row[] {
  if (action === "insert") return rows.filter((row) => filter.keepRow("insert", null, row));
  if (action === "delete") return rows.filter((row) => filter.keepRow("delete", row, null));
  const kept: Row[] = [];
  for (let at = 0; at + 1 < rows.length; at += 2) {
    const before = rows[at] as Row;
    const after = rows[at + 1] as Row;
    if (filter.keepRow("update", before, after)) kept.push(before, after);
  }
  return kept;
}
