/**
 * The full phase: tables in key-range chunks, each read in its own short transaction and written in one
 * transaction of the target together with its progress row, under the fence. Any worker can continue from the last committed chunk.
 *
 *   waiting ─▶ low watermark, structure, target table ─▶ copying: chunks ─▶ high watermark, same structure? ─▶ finished
 *      ▲                                                                           │ no
 *      └───────────────────────── rows and chunks of this table are removed ◀──────┘
 *
 * A table without a usable key, and every table when `--consistency` is asked for, is read whole in a snapshot whose position is
 * known: low and high are that position. Such a table starts again when its worker is lost. In a `full` task the other tables are read in
 * that snapshot too, and continue in a new one.
 */

import { type CodedError, Semaphore, TaskGroup, type World } from "@skein/base";
import { type Connection, formatPosition, type Position } from "@skein/mysql";
import { omittedObjects } from "../check/omitted-objects.ts";
import type { Shown } from "../compare/definitions.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf, type TableSelection } from "../filter/core/table-selection.ts";
import { findingName } from "../findings.ts";
import type { TaskSubtasks } from "../shard/key-collisions.ts";
import { hasJsonTable } from "../sync/ddl/server-defaults.ts";
import type { Landmark } from "../target/checkpoint-store.ts";
import { guardOwnSource } from "../target/own-source.ts";
import { listWarnings, storeWarning } from "../target/row-warning-store.ts";
import { openTarget, type Target } from "../target/target.ts";
import { unreachableBlocker } from "../target/unreachable-blocker.ts";
import type { Blocker, LoadStatus, Pace, TableProgress, Unit, UnitStatus } from "../unit.ts";
import { type CopyTiming, computedRowWarnings } from "./checks/computed-rows.ts";
import { momentWarnings, readStorage, type Storage } from "./checks/one-moment.ts";
import { doubtOverwrittenRows } from "./checks/overwritten-rows.ts";
import { sampleWarnings } from "./checks/sampled-rows.ts";
import { showCopied, tableDifferences } from "./checks/table-differences.ts";
import { translationRisks } from "./checks/target-risks.ts";
import { type CopyRun, type CopyTable, move, saveWhole, type TableReading } from "./copy-run.ts";
import { type CopyTableRow, createCopyStore, createCopyTables } from "./copy-store.ts";
import { argumentsOf, askedTables, type Consistency } from "./core/extra-args.ts";
import { etaSeconds, openTotal, RateMeter } from "./core/rate.ts";
import { type NextWork, nextWork } from "./core/table-state.ts";
import { WorkQueue } from "./core/work-queue.ts";
import { copyChunk, cutChunk } from "./rows/copy-chunk.ts";
import { PreparedStatements } from "./rows/prepared-writer.ts";
import { replacesDuplicates } from "./rows/row-writer.ts";
import { openSnapshots, planSnapshots, type SnapshotPlan } from "./rows/snapshot-tables.ts";
import { createAdmission, readLandmark } from "./source/other-server.ts";
import { readRowCondition } from "./source/row-condition.ts";
import { countMoves, isUnlogged, lockWaitSeconds, lowWatermark, type SourceTable } from "./source/source.ts";
import { type Admission, SourceLink, type SourceReader, sourceWork } from "./source/source-link.ts";
import { refuseUnlogged } from "./source/unlogged-writes.ts";
import { registerTables } from "./tables/register-tables.ts";
import { followRenamedParents } from "./tables/renamed-parents.ts";
import { parkReplacedTables } from "./tables/replaced-tables.ts";
import { linkForeignKeys } from "./tables/structures.ts";
import { copyAgain, forgetEmptiedTables, warnOfGoneTables } from "./tables/table-place.ts";
import { beginInSnapshot, beginTable, endTable } from "./tables/table-steps.ts";

export interface CopyUnitOptions {
  /** Name of the worker: shown in the fence. */
  readonly worker: string;
  /** Replaces the task's tables and routes. */
  readonly selection?: TableSelection;
  /** Whom to ask about a duplicate key in a merged table. Default: only this source. */
  readonly subtasks?: TaskSubtasks | undefined;
  readonly pace?: Pace | undefined;
  /** Size of a chunk, and therefore of a target transaction. */
  readonly chunkBytes?: number;
  /** Size of a statement sent to the target. A single large row may exceed it. */
  readonly statementBytes?: number;
  /** How long a lock in the source may keep a snapshot idle. */
  readonly heldUpSeconds?: number;
  /** `auto`: prepared statements, with TiDB LOAD DATA, where it is as exact as `insert`, which is text. */
  readonly writer?: "auto" | "load" | "insert";
}

const defaultChunkBytes = 16 * 1024 * 1024;
const defaultStatementBytes = 512 * 1024;
/** Each round copies the tables that were created or changed during the one before. */
const roundsMax = 1000;

export function createCopyUnit(world: World, config: SubtaskConfig, options: CopyUnitOptions): Unit {
  return new CopyUnit(world, config, options);
}

class CopyUnit implements Unit {
  readonly #world: World;
  readonly #config: SubtaskConfig;
  readonly #options: CopyUnitOptions;
  readonly #committedMeter = new RateMeter();
  /** Includes open transactions: a chunk can take longer than the meter's window. */
  readonly #sentMeter = new RateMeter();
  readonly #open = { rows: 0, bytes: 0 };
  readonly #kill = new AbortController();
  readonly #tables: CopyTable[] = [];
  readonly #statements = new PreparedStatements();
  #target: Target | null = null;
  #begin: Position | null = null;
  /** Null if the copy began in an earlier run. */
  #movesBeforeBegin: string | null = null;
  #landmark: Landmark | undefined;
  #warnings: readonly CodedError[] = [];
  #stopping = false;
  #ended: Promise<void> = Promise.resolve();
  #wake: (() => void)[] = [];
  #hasStarted = false;
  /** More snapshots are pending, and will release more tables. */
  #isOpening = false;

  constructor(world: World, config: SubtaskConfig, options: CopyUnitOptions) {
    this.#world = world;
    this.#config = config;
    this.#options = options;
  }

  get kind(): "Dump" | "Load" {
    return this.#hasStarted ? "Load" : "Dump";
  }

  /** Raised by the take-over in the target; 0 before. */
  get epoch(): number {
    return this.#target?.epoch ?? 0;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#ended = promise;
    this.#stopping = false;
    const either = AbortSignal.any([signal, this.#kill.signal]);
    try {
      await this.#copy(either);
    } catch (error) {
      if (this.#kill.signal.aborted && !signal.aborted) return; // asked to stop, and the grace was over
      throw error;
    } finally {
      resolve();
    }
  }

  async stop(graceMs: number): Promise<void> {
    this.#stopping = true;
    this.#wakeAll();
    const timer = this.#world.clock.timer(graceMs, () => this.#kill.abort(new DOMException("the grace period has expired", "AbortError")));
    await this.#ended;
    timer.cancel();
  }

  status(): UnitStatus {
    const rows = this.#tables.reduce((sum, table) => sum + table.rows, 0);
    const bytes = this.#tables.reduce((sum, table) => sum + table.bytes, 0);
    const knownRows = this.#tables.reduce((sum, table) => sum + totalOf(table, "rows"), 0);
    const isFinished = this.#tables.every(({ state }) => state.kind === "finished");
    const totalRows = isFinished ? knownRows : openTotal(knownRows, rows);
    const totalBytes = this.#tables.reduce((sum, table) => sum + totalOf(table, "bytes"), 0);
    const nowMs = this.#world.clock.monotonicMs();
    const [sentRows, sentBytes] = [rows + this.#open.rows, bytes + this.#open.bytes];
    const rates = this.#sentMeter.rates(nowMs, sentRows, sentBytes);
    // Past the server's estimate, and while indexes are built, nothing says how much work is left.
    const isMeasurable = knownRows > sentRows || isFinished;
    const eta = this.#hasStarted && isMeasurable ? etaSeconds(totalRows - sentRows, rates.rowsPerSecond) : null;
    const progress = { ...rates, etaSeconds: eta, blocker: this.#blocker(this.#committedMeter.rates(nowMs, rows, bytes).rowsPerSecond) };
    if (!this.#hasStarted) {
      return {
        kind: "Dump",
        dump: {
          ...progress,
          totalTables: this.#tables.length,
          completedTables: this.#tables.filter(({ state }) => state.kind === "finished").length,
          finishedBytes: bytes,
          finishedRows: rows,
          estimateTotalRows: totalRows,
        },
      };
    }
    const lowest = this.#begin;
    const load: LoadStatus = {
      ...progress,
      finishedBytes: bytes,
      sentBytes,
      totalBytes,
      finishedRows: rows,
      totalRows,
      metaBinlog: lowest === null ? "" : formatPosition(lowest),
      metaBinlogGtid: lowest?.gtidSet?.toString() ?? "",
      warnings: this.#warnings,
      movable: this.#tables.every(({ state, snapshot }) => snapshot?.isOptional !== false || state.kind === "finished"),
      tables: this.#tables.map((table) => ({
        source: `\`${table.schema}\`.\`${table.table}\``,
        target: `\`${table.route.schema}\`.\`${table.route.table}\``,
        finishedRows: table.rows,
        totalRows: totalOf(table, "rows"),
        state: shownState(table),
      })),
    };
    return { kind: "Load", load };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill.abort(new DOMException("the unit is closed", "AbortError"));
    await this.#ended;
    await this.#target?.[Symbol.asyncDispose]();
    this.#target = null;
  }

  #blocker(rowsPerSecond: number): Blocker | null {
    const retries = this.#target?.retries;
    if (retries === undefined || retries.count === 0 || rowsPerSecond > 0) return null;
    const nextStep = "The worker retries automatically. If this persists, check SHOW PROCESSLIST on the target.";
    return unreachableBlocker(retries) ?? { what: `the target: ${retries.last}`, nextStep };
  }

  async #copy(signal: AbortSignal): Promise<void> {
    const config = this.#config;
    const timing = { startedMs: this.#world.clock.monotonicMs(), pace: this.#options.pace };
    const asked = argumentsOf(config);
    const threads = asked.threads ?? config.dumper.threads;
    const target = await this.#openTarget(threads, signal);
    await target.takeOver(signal);
    // Before any snapshot is opened, since that burdens the source even while it is not read.
    await this.#options.pace?.(signal);
    await target.ensure(createCopyTables(config), signal);
    await using control = new SourceLink(this.#world, config.from, signal);
    const writer = this.#options.writer ?? "auto";
    const source = await control.get();
    const { flavor } = source;
    const { filter, router } = this.#options.selection ?? selectionOf(config);
    const run: CopyRun = {
      world: this.#world,
      config,
      subtasks: this.#options.subtasks ?? (async () => [config]),
      limits: {
        chunkBytes: this.#options.chunkBytes ?? defaultChunkBytes,
        statementBytes: this.#options.statementBytes ?? defaultStatementBytes,
        heldUpSeconds: this.#options.heldUpSeconds ?? lockWaitSeconds,
      },
      target,
      store: createCopyStore(target, config, flavor),
      flavor,
      referenced: new Set(),
      schemaTurn: new Semaphore(1),
      isJsonExact: hasJsonTable(source) && hasJsonTable(target),
      router,
      refuseOwnSource:
        config.mode === "full" ? null : await sourceWork(() => guardOwnSource(this.#world, config, { source, target }, signal), signal),
      tables: this.#tables,
      byTarget: new Map(),
      where: await sourceWork(() => readRowCondition(source, config, this.#world.clock.nowMs(), signal), signal),
      canPrepare: writer === "auto" && !target.isTiDB, // it plans a prepared statement again for each execution
      wantsOneMoment: config.mode === "full" && asked.consistency === null,
      canLoad: writer !== "insert" && replacesDuplicates(config) && (await takesLocalFiles(target, signal)),
      count: (table, rows, bytes) => {
        table.rows += rows;
        table.bytes += bytes;
        this.#note();
      },
      countOpen: (rows, bytes) => {
        this.#open.rows += rows;
        this.#open.bytes += bytes;
        if (rows > 0) this.#note();
      },
    };
    const storage = config.mode === "full" ? await sourceWork(() => readStorage(source, signal), signal) : null;
    /** Every table that was there at this position is known. */
    let end: Position | null = null;
    for (let round = 0; ; round++) {
      const known = await run.store.tables(signal);
      await this.#findBegin(run, await control.get(), known, signal);
      const present = await registerTables(
        run,
        await control.get(),
        known,
        askedTables(asked, filter, this.#options.selection !== undefined),
        signal,
      );
      if (config.mode !== "full") refuseUnlogged(this.#begin as Position, this.#tables);
      if (round === 0) await forgetEmptiedTables(run, signal);
      for (const table of this.#tables) if (table.outdated === table.row.definition) await copyAgain(run, table, signal);
      if (end !== null && config.mode !== "full") {
        const since = { begin: this.#begin ?? end, movesBefore: this.#movesBeforeBegin };
        await parkReplacedTables(run, { connection: await control.get(), ...since }, signal);
      }
      const snapshots = await planSnapshots(run, await control.get(), asked.consistency, signal);
      if (end !== null && this.#tables.every(({ state }) => state.kind === "finished")) {
        for (const table of this.#tables) {
          const { isTargetOurs, definition } = table.row;
          if (!isTargetOurs || definition === null) continue;
          if (config.mode !== "full") await followRenamedParents(run, table, await control.get(), signal);
          await linkForeignKeys(target, definition, table.route, signal);
        }
        await warnOfGoneTables(run, signal);
        if (storage === null) await doubtOverwrittenRows(run, signal);
        const found = storage === null ? [] : await fullTaskWarnings(run, { storage, present, timing }, await control.get(), signal);
        // The snapshot that showed these is gone when the task is resumed, and it would then finish over them.
        const { lasting = [], others = [] } = Object.groupBy(found, (each) =>
          dmErrors.copiedRowsDiffer.is(each) || dmErrors.notOfOneMoment.is(each) ? "lasting" : "others",
        );
        for (const warning of lasting) await storeWarning(run, findingName(warning), warning, signal);
        this.#warnings = [...others, ...(await listWarnings(target, config, signal)).map(({ warning }) => warning)];
        return await saveWhole(run, this.#begin ?? end, end, this.#landmark);
      }
      if (round === roundsMax) {
        const problem = `after ${roundsMax} passes, the source still has new or changed tables`;
        throw dmErrors.dumpRun([`${problem}; resume the task when that has ended, or exclude short-lived tables`]);
      }
      this.#hasStarted = true;
      this.#note();
      await this.#copyTables(run, snapshots, asked.consistency, threads, signal);
      if (this.#stopping) return;
      const connection = await control.get();
      end = await sourceWork(() => lowWatermark(this.#world, connection, signal), signal);
    }
  }

  /** Returns when every table is finished, or has to be planned again. */
  async #copyTables(
    run: CopyRun,
    snapshots: readonly SnapshotPlan[],
    consistency: Consistency | null,
    threads: number,
    signal: AbortSignal,
  ): Promise<void> {
    const check = createAdmission(run, this.#begin as Position, this.#landmark);
    const own = new Set<Connection>();
    const admit: Admission = (connection, inner) => {
      for (const each of own) if (!each.isOpen) own.delete(each);
      own.add(connection);
      return check(connection, inner);
    };
    const queue = new WorkQueue<CopyTable>();
    const release = (tables: readonly CopyTable[]) => {
      for (const line of Map.groupBy(tables, ({ kind }) => kind).values()) queue.addLine(line);
      this.#wakeAll();
    };
    release(this.#tables.filter(({ state }) => state.kind === "waiting"));
    const turnOf = turns(this.#tables);
    const next = (takes: "rows first" | "indexes") => nextWork(queue.candidates(), takes, turnOf);
    await using group = new TaskGroup(signal);
    this.#isOpening = snapshots.length > 0;
    group.spawn(async (inner) => {
      const isStopping = () => this.#stopping;
      const moved = (waiting: AbortSignal) => this.#sleepUntilWoken(waiting);
      await openSnapshots(run, snapshots, { consistency, threads, admit, own, isStopping, release, moved }, inner);
      this.#isOpening = false;
      this.#wakeAll();
    });
    for (let index = 0; index < threads; index++) group.spawn((inner) => this.#work(run, () => next("rows first"), admit, inner));
    for (let index = 0; index < builders(threads); index++) group.spawn((inner) => this.#work(run, () => next("indexes"), admit, inner));
    await group.join();
  }

  async #openTarget(threads: number, signal: AbortSignal): Promise<Target> {
    await this.#target?.[Symbol.asyncDispose]();
    const { to, name, sourceId, metaSchema } = this.#config;
    this.#target = await openTarget(
      this.#world,
      {
        endpoint: endpointOf(to),
        task: name,
        sourceId,
        metaSchema,
        connectionsMax: threads + builders(threads),
        session: to.session,
      },
      { role: "copy", worker: this.#options.worker, signal },
    );
    return this.#target;
  }

  /** Fixes the position at which the copy begins, unless an earlier run has. */
  async #findBegin(run: CopyRun, connection: Connection, known: readonly CopyTableRow[], signal: AbortSignal): Promise<void> {
    const begin = known.find(({ schema }) => schema === "");
    this.#landmark = begin?.landmark;
    if (begin !== undefined) {
      this.#begin = begin.low;
      return;
    }
    this.#movesBeforeBegin = await sourceWork(() => countMoves(connection, signal), signal);
    const low = await sourceWork(() => lowWatermark(this.#world, connection, signal), signal);
    if (this.#config.mode !== "full" && isUnlogged(low)) throw dmErrors.emptyMasterStatus([]);
    this.#begin = low;
    this.#landmark = await sourceWork(() => readLandmark(this.#world, this.#config, connection, low, signal), signal);
    await saveWhole(run, low, low, this.#landmark);
  }

  /**
   * A worker copies chunks over its own source connection until none remain. A builder only finishes tables: index builds use one core
   * and wait for the disk, so overlapping them with row copies saves time.
   */
  async #work(run: CopyRun, take: () => NextWork<CopyTable>, admit: Admission, signal: AbortSignal): Promise<void> {
    await using link = new SourceLink(this.#world, this.#config.from, signal, admit);
    for (;;) {
      await this.#options.pace?.(signal, this.#isOpening);
      if (this.#stopping) return;
      const next = take();
      if (next.kind === "done" && !this.#isOpening) return;
      if (next.kind === "wait" || next.kind === "done") {
        await this.#sleepUntilWoken(signal);
        continue;
      }
      try {
        await this.#step(run, next, link, signal);
      } finally {
        this.#wakeAll();
      }
    }
  }

  async #step(
    run: CopyRun,
    { kind, table }: { readonly kind: "begin" | "chunk" | "end"; readonly table: CopyTable },
    link: SourceLink,
    signal: AbortSignal,
  ): Promise<void> {
    if (kind === "end") return await endTable(run, table, link, signal);
    if (kind === "begin") move(table, { kind: "take" });
    const { snapshot } = table;
    if (kind === "begin" && snapshot === null) return await beginTable(run, table, link, signal);
    await using lease = snapshot?.shared.lease(snapshot.isOptional, signal);
    if (kind === "begin" && snapshot !== null) return await beginInSnapshot(run, table, snapshot, lease as SourceReader, link, signal);
    const reading = table.reading as TableReading;
    const chunk = await cutChunk(table, reading, lease ?? link, signal, () => this.#wakeAll());
    if (chunk !== null) await copyChunk(run, this.#statements, table, reading, chunk, lease ?? link, signal);
  }

  #sum(what: "rows" | "bytes"): number {
    return this.#tables.reduce((sum, table) => sum + table[what], 0);
  }

  #note(): void {
    const nowMs = this.#world.clock.monotonicMs();
    if (!this.#sentMeter.isDue(nowMs)) return;
    const [rows, bytes] = [this.#sum("rows"), this.#sum("bytes")];
    this.#committedMeter.note(nowMs, rows, bytes);
    this.#sentMeter.note(nowMs, rows + this.#open.rows, bytes + this.#open.bytes);
  }

  #wakeAll(): void {
    for (const wake of this.#wake.splice(0)) wake();
  }

  #sleepUntilWoken(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const onAbort = () => reject(signal.reason as Error);
      if (signal.aborted) return onAbort();
      signal.addEventListener("abort", onAbort, { once: true });
      this.#wake.push(() => {
        signal.removeEventListener("abort", onAbort);
        resolve();
      });
    });
  }
}

/**
 * Sequences go first because defaults refer to them; MERGE tables follow their underlying tables. Tables in a snapshot go before the
 * rest, so that the snapshot is released early.
 */
function turns(tables: readonly CopyTable[]): (table: CopyTable) => number | null {
  const unfinished = Map.groupBy(tables, ({ kind }) => kind);
  const isOpen = (kind: CopyTable["kind"]) => {
    const left = unfinished.get(kind) ?? [];
    while (left.at(-1)?.state.kind === "finished") left.pop();
    return left.length > 0;
  };
  return ({ kind, snapshot }) => {
    if (kind === "sequence") return 0;
    if (isOpen("sequence") || (kind === "merge" && isOpen("table"))) return null;
    return snapshot === null ? 2 : snapshot.shared.isFree ? 1 : null;
  };
}

/** In addition to the threads that copy rows. */
function builders(threads: number): number {
  return Math.max(1, Math.floor(threads / 2));
}

function shownState({ state }: CopyTable): TableProgress["state"] {
  if (state.kind === "finished") return "finished";
  return state.kind === "waiting" || state.kind === "parked" ? "waiting" : "copying";
}

/** The server's estimate, or what was seen when that is more; exact when finished. */
function totalOf(table: CopyTable, what: "rows" | "bytes"): number {
  const estimate = what === "rows" ? table.rowsEstimate : table.bytesEstimate;
  return table.state.kind === "finished" ? table[what] : Math.max(estimate, table[what]);
}

async function takesLocalFiles(target: Target, signal: AbortSignal): Promise<boolean> {
  const { rows } = await target.query("SELECT @@global.local_infile", signal);
  return rows[0]?.[0] === "1";
}

/** What replication would put right or report, if the task had any. */
async function fullTaskWarnings(
  run: CopyRun,
  { storage, present, timing }: { readonly storage: Storage; readonly present: readonly SourceTable[]; readonly timing: CopyTiming },
  source: Connection,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const log = run.world.log.with({ component: "copy", task: run.config.name, source: run.config.sourceId });
  const copied: Shown[] = [];
  const definitions = run.tables.flatMap(({ row }) => row.definition ?? []);
  for (const definition of definitions) copied.push(await sourceWork(() => showCopied(source, definition, signal), signal));
  return [
    ...(await sourceWork(() => momentWarnings(run, storage, present, source, signal), signal)),
    ...(await tableDifferences({ ...run, log }, copied, signal)),
    ...(await sourceWork(() => sampleWarnings(run, source, signal), signal)),
    ...(await computedRowWarnings(run, definitions, timing, signal)),
    ...translationRisks(run),
    ...(await sourceWork(() => omittedObjects(source, selectionOf(run.config).filter, run.target, signal), signal)),
  ];
}
