/**
 * Applies batches of net changes, one batch at a time, each over several connections.
 *
 *   building (open for changes) ── dispatch ──▶ in flight (lanes commit on their own) ──▶ applied
 *
 * Order of effects: the checkpoint that allows a batch (its horizon) is durable before the batch begins; the checkpoint that counts a batch
 * as done is written after all its lanes are committed, or, for a batch of one lane, in its transaction. Changes that may be applied only
 * once record their position in the same transaction.
 */

import { type World, yieldInOrder } from "@skein/base";
import { type Connection, type Position, quoteTable, type Row } from "@skein/mysql";
import { dmErrors } from "../../errors.ts";
import type { SourceShards } from "../../shard/source-shards.ts";
import type { CheckpointStore } from "../../target/checkpoint-store.ts";
import { statementHead } from "../../target/core/classify.ts";
import { textOf } from "../../target/core/meta-tables.ts";
import type { Target, TransactionOptions } from "../../target/target.ts";
import { duplicateIn, refusalIn } from "../../target/target-errors.ts";
import type { LogOrder } from "../log/core/log-order.ts";
import type { PositionGuard } from "../log/core/position-guard.ts";
import { NetChanges } from "./core/net-changes.ts";
import type { PartialChange } from "./core/partial-rows.ts";
import { failedCheckErrno } from "./core/partial-statements.ts";
import { type BatchLimits, type Lane, planBatch, type SourceTable } from "./core/plan-batch.ts";
import { droppedUpdateErrno } from "./core/serial-statements.ts";
import { keyOf } from "./core/table-key.ts";
import type { TablePlace } from "./core/table-places.ts";
import type { TablePlan } from "./core/table-plan.ts";
import { runLane } from "./run-lane.ts";

export interface ApplierOptions {
  readonly world: World;
  readonly target: Target;
  readonly store: CheckpointStore;
  readonly order: LogOrder;
  readonly guard: PositionGuard;
  readonly limits: BatchLimits;
  /** A batch is full at this many row changes, or this many bytes of events. */
  readonly batchChangesMax: number;
  readonly batchBytesMax: number;
  readonly flushIntervalMs: number;
  /** Everything up to here is in the target. */
  readonly start: Position;
  /** Called whenever `applied` has moved. */
  readonly onApplied?: () => void;
  /** Called with the plans for a table in which an update or delete found no row. */
  readonly onMiss?: (plans: readonly TablePlan[]) => void;
  /** A delete may have taken the rows of another writer of this table. */
  readonly onRace?: (plan: TablePlan) => void;
  /** Makes durable what no checkpoint may pass without. */
  readonly beforeCheckpoint?: () => Promise<void>;
  /** Statements to include in the next checkpoint, which save table definitions. */
  readonly extraStatements: () => readonly string[];
  /** Whether those must not wait for the checkpoint to move. */
  readonly hasUrgentStatements?: () => boolean;
  /** The statement that advances a table's checkpoint row to this position. */
  readonly placeStatement: (table: SourceTable, place: TablePlace) => string;
  /** Null for a task without `shard-mode`. */
  readonly shards?: Pick<SourceShards, "refuseCollisions"> | null;
  readonly signal: AbortSignal;
}

/** The position after an accepted event. */
export interface BatchPlace {
  readonly end: Position;
  /** The transaction still open at this position; null at a boundary. */
  readonly gtid: string | null;
  /** Number of the rows event in its transaction. */
  readonly rowsEvent: number;
  /** Changes of that transaction so far, by `keyOf`. The reader goes on counting in it. */
  readonly changes: Iterable<readonly [string, number]>;
}

export interface RowFacts {
  readonly isSafe: boolean;
  readonly sizeBytes: number;
  readonly committedMs: number;
}

interface Batch {
  readonly changes: NetChanges;
  /** After the last event that is in it. */
  readonly place: BatchPlace;
  /** After the last whole transaction that is in it; null when it has none. */
  readonly boundary: Position | null;
  /** It holds changes of a transaction that continues after it. */
  readonly isPartial: boolean;
}

const turnRowsMax = 8_000;
/** Smaller batches are planned too quickly to hold up anything else. */
const ownTurnChangesMin = 1_000;
/** While batches follow each other. A worker that keeps losing its source would otherwise repeat the same changes forever. */
const busyFlushMsMax = 2000;

export class Applier {
  readonly #options: ApplierOptions;
  #changes = new NetChanges();
  #bytes = 0;
  #hasWords = false;
  #place: BatchPlace;
  #boundary: Position | null = null;
  /** Changes were taken in since the last boundary. */
  #isPartial = false;
  /** The end of applied changes whose transaction is not complete yet; null when there are none. */
  #partialEnd: BatchPlace | null = null;
  #oldestMs: number | null = null;
  #inFlightOldestMs: number | null = null;
  #inFlight: Promise<void> | null = null;
  #failure: { readonly error: unknown } | null = null;
  #applied: Position;
  #flushed: Position | null = null;
  #flushedMs: number;
  #appliedChanges = 0;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#place = { end: options.start, gtid: null, rowsEvent: 0, changes: new Map() };
    this.#applied = options.start;
    this.#flushedMs = options.world.clock.monotonicMs();
  }

  /** Everything before it is in the target. */
  get applied(): Position {
    return this.#applied;
  }
  /** The position from which a restart would resume. */
  get flushed(): Position | null {
    return this.#flushed;
  }
  get appliedChanges(): number {
    return this.#appliedChanges;
  }
  /** Commit time of the oldest change that is not applied, by the source's clock; null when there is none. */
  get oldestPendingMs(): number | null {
    return this.#inFlightOldestMs ?? this.#oldestMs;
  }
  get isFull(): boolean {
    return this.#changes.changeCount >= this.#options.batchChangesMax || this.#bytes >= this.#options.batchBytesMax;
  }
  /** Beyond this, a batch does not wait for the end of a transaction. */
  get isOverfull(): boolean {
    return this.#changes.changeCount >= 2 * this.#options.batchChangesMax || this.#bytes >= 2 * this.#options.batchBytesMax;
  }
  /** Whether it has accepted changes of an unfinished transaction. */
  get isPartial(): boolean {
    return this.#isPartial;
  }
  /** Whether the batch that is being built writes to a table with a full-text index. */
  get hasWords(): boolean {
    return this.#hasWords;
  }
  get isIdle(): boolean {
    return this.#inFlight === null;
  }
  get isBuilding(): boolean {
    return !this.#changes.isEmpty;
  }
  /** Settles when the batch in flight is done; at once when there is none. Failures show at the next call of another method. */
  get settled(): Promise<void> {
    return this.#inFlight ?? Promise.resolve();
  }

  addRows(action: "insert" | "update" | "delete", plan: TablePlan, rows: readonly Row[], facts: RowFacts): void {
    const changes = this.#changes;
    this.#note(plan, facts);
    switch (action) {
      case "insert":
        for (const row of rows) changes.insert(plan, row, facts.isSafe);
        return;
      case "delete":
        for (const row of rows) changes.delete(plan, row, facts.isSafe);
        return;
      case "update":
        for (let at = 0; at + 1 < rows.length; at += 2) changes.update(plan, rows[at] as Row, rows[at + 1] as Row, facts.isSafe);
        return;
    }
  }

  /** For row images that lack columns. */
  addPartialRows(plan: TablePlan, changes: readonly PartialChange[], facts: RowFacts): void {
    this.#note(plan, facts);
    for (const change of changes) this.#changes.addPartial(plan, change, facts.isSafe);
  }

  #note({ hasFullText }: TablePlan, { committedMs, sizeBytes }: RowFacts): void {
    this.#hasWords ||= hasFullText;
    this.#isPartial = true;
    this.#oldestMs ??= committedMs;
    this.#bytes += sizeBytes;
  }

  /** Records an accepted event. `isBoundary` means that it completes a transaction. */
  advance(place: BatchPlace, isBoundary: boolean): void {
    this.#place = place;
    if (!isBoundary) return;
    const { end } = place;
    this.#isPartial = false;
    if (this.#changes.isEmpty && this.#inFlight === null && this.#failure === null) {
      this.#partialEnd = null;
      this.#reach(end);
      this.#boundary = null;
    } else this.#boundary = end;
  }

  /** Waits for the previous batch, then starts this one without waiting for it. */
  async dispatch(): Promise<void> {
    await this.#finishInFlight();
    this.#hasWords = false;
    if (this.#changes.isEmpty) {
      this.#settleBoundary();
      return;
    }
    const batch: Batch = {
      changes: this.#changes,
      place: { ...this.#place, changes: [...this.#place.changes] },
      boundary: this.#boundary,
      isPartial: this.#isPartial,
    };
    this.#changes = new NetChanges();
    this.#bytes = 0;
    this.#boundary = null;
    this.#inFlightOldestMs = this.#oldestMs;
    this.#oldestMs = null;
    this.#inFlight = this.#apply(batch).then(
      () => {
        if (batch.boundary !== null) this.#reach(batch.boundary);
        this.#partialEnd = batch.isPartial ? batch.place : null;
        this.#appliedChanges += batch.changes.changeCount;
        this.#inFlightOldestMs = null;
        this.#inFlight = null;
      },
      (error: unknown) => {
        this.#failure = { error };
        this.#inFlight = null;
      },
    );
  }

  /** Everything that was taken in is in the target when it returns. */
  async drain(): Promise<void> {
    await this.dispatch();
    await this.#finishInFlight();
    this.#settleBoundary();
  }

  /** The exact checkpoint; only after `drain`. `horizon`: how far the next step may get. */
  async flush(statements: readonly string[] = [], horizon: Position | null = null): Promise<void> {
    await this.#save(statements, horizon);
  }

  /** A batch is due to be written down, although nothing asks for it. */
  get isFlushDue(): boolean {
    return this.#isOlderThan(this.#options.flushIntervalMs) || this.#options.hasUrgentStatements?.() === true;
  }

  /** Whether the checkpoint is behind, and was written at least this long ago. */
  #isOlderThan(ageMs: number): boolean {
    return this.#options.world.clock.monotonicMs() - this.#flushedMs >= ageMs && this.#flushed !== this.#applied;
  }

  #reach(position: Position): void {
    this.#applied = position;
    this.#options.onApplied?.();
  }

  /** Nothing is held and nothing is in flight: the last boundary is reached. */
  #settleBoundary(): void {
    if (this.#boundary === null) return;
    this.#reach(this.#boundary);
    this.#boundary = null;
    this.#partialEnd = null;
  }

  async #finishInFlight(): Promise<void> {
    if (this.#inFlight !== null) await this.#inFlight;
    if (this.#failure !== null) throw this.#failure.error;
  }

  async #save(statements: readonly string[], wanted: Position | null): Promise<void> {
    const { store, order, guard, extraStatements, signal, world } = this.#options;
    const position = this.#applied;
    // Changes that an earlier run may have applied stay in safe mode, even across another restart. So do the applied parts of an
    // incomplete transaction.
    const partial = this.#partialEnd === null ? null : guard.nextHorizon(this.#partialEnd);
    const horizon = order.further(order.further(wanted, guard.pendingSafeUntil), partial);
    await this.#options.beforeCheckpoint?.();
    await store.save({ position, horizon }, [...extraStatements(), ...statements], signal);
    guard.recorded(horizon);
    this.#flushed = position;
    this.#flushedMs = world.clock.monotonicMs();
  }

  async #apply(batch: Batch): Promise<void> {
    const { limits, world, shards, signal } = this.#options;
    if (batch.changes.changeCount >= ownTurnChangesMin) await yieldInOrder(world.clock);
    const lanes = planBatch(batch.changes, limits);
    if (lanes.length === 0) return;
    await world.faults.at("sync:batch");
    if (shards) await shards.refuseCollisions(batch.changes, true, signal);
    try {
      await this.#applyLanes(batch, lanes);
    } catch (error) {
      if (duplicateIn(error) !== null) await shards?.refuseCollisions(batch.changes, false, signal);
      throw explained(error, lanes);
    }
  }

  async #applyLanes(batch: Batch, lanes: readonly Lane[]): Promise<void> {
    const { guard, signal, world } = this.#options;
    const only = lanes.length === 1 ? lanes[0] : undefined;
    const boundary = batch.isPartial ? null : batch.boundary;
    // With one lane, the checkpoint commits with the rows, so they are applied exactly once (SPEC.md S6). This includes a batch that
    // completes a partly applied transaction.
    if (only?.isTransactional === true && boundary !== null) return await this.#applyWithCheckpoint(only, boundary);
    if (!guard.mayApply(batch.place) || this.#isOlderThan(Math.min(busyFlushMsMax, this.#options.flushIntervalMs)))
      await this.#save([], guard.nextHorizon(batch.place));
    // Rows that no rollback takes back need the horizon, and the others still need the checkpoint.
    if (only !== undefined && only.onceTables.length > 0 && boundary !== null) return await this.#applyWithCheckpoint(only, boundary);
    const running: Promise<unknown>[] = [];
    let rows = 0;
    for (const lane of lanes) {
      const run =
        lane.onceTables.length > 0 ? this.#applyOnce(lane, batch.place) : this.#run(lane, [], { signal, repeat: () => lane.repeat() });
      run.catch(() => {}); // it is looked at below, with the others
      running.push(run);
      // Yields to the event loop after building the statements for this many rows.
      rows += lane.rowCount;
      if (rows < turnRowsMax) continue;
      rows = 0;
      await yieldInOrder(world.clock);
    }
    const results = await Promise.allSettled(running);
    const failed = results.find((result) => result.status === "rejected");
    if (failed !== undefined) throw failed.reason;
  }

  async #run(lane: Lane, checkpoint: readonly string[], options: TransactionOptions): Promise<void> {
    const { onMiss, onRace } = this.#options;
    const { misses, raced } = await runLane(this.#options, lane, checkpoint, options);
    for (const plans of misses) onMiss?.(plans);
    for (const plan of raced) onRace?.(plan);
  }

  /** The checkpoint lags behind this batch, so its tables record their own progress. */
  async #applyOnce(lane: Lane, { end, gtid, rowsEvent, changes }: BatchPlace): Promise<void> {
    const { store, placeStatement, signal } = this.#options;
    const counts = new Map(changes);
    const placeOf = ({ schema, table }: SourceTable) => ({
      position: end,
      rowsEvent,
      gtid,
      changes: counts.get(keyOf(schema, table)) ?? 0,
    });
    const [table] = lane.onceTables;
    if (table === undefined) return;
    const places = lane.onceTables.map((each) => placeStatement(each, placeOf(each)));
    const wasApplied = (connection: Connection) => store.isRecorded(connection, { ...table, ...placeOf(table) });
    await this.#run(lane, places, { signal, wasApplied });
  }

  async #applyWithCheckpoint(lane: Lane, boundary: Position): Promise<void> {
    const { store, guard, extraStatements, signal, world } = this.#options;
    await this.#options.beforeCheckpoint?.();
    const horizon = guard.pendingSafeUntil;
    const checkpoint = [...extraStatements(), store.globalStatement({ position: boundary, horizon })];
    const wasApplied = (connection: Connection) => store.isRecorded(connection, { position: boundary });
    await this.#run(lane, checkpoint, { signal, wasApplied });
    guard.recorded(horizon ?? boundary);
    this.#flushed = boundary;
    this.#flushedMs = world.clock.monotonicMs();
  }
}

/** The server reports only the duplicate value. Add the reason and the remedy. */
function explained(error: unknown, lanes: readonly Lane[]): unknown {
  const cause = refusalIn(error);
  if (cause === null) return error;
  if (cause.errno === failedCheckErrno) {
    const sources = lanes.flatMap(({ onceTables }) => onceTables.map(({ schema, table }) => quoteTable(schema, table)));
    return dmErrors.rowImageLacking(
      [sources.join(" or "), "its columns match several target rows, or the target cannot edit its JSON"],
      error,
    );
  }
  if (cause.errno === droppedUpdateErrno) return dmErrors.updateDropped([], error);
  if (duplicateIn(error) === null) return error;
  // The error quotes the refused statement. A duplicate in another table of the batch has another reason.
  const stricter = new Set(lanes.flatMap(({ stricterTables }) => stricterTables));
  const tables = [...stricter].filter((name) => String(error).includes(statementHead(name)));
  return tables.length === 0 ? error : dmErrors.stricterKey([tables.map(textOf).join(", "), cause.message], cause);
}
