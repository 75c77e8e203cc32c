/**
 * Incremental replication of one source: reads the binlog, keeps net changes, applies them in batches, and
 * stops only at transaction ends. This file puts the parts together; each does one job:
 *
 *   start-point ──▶ log-reader ──▶ tables (structure, filter, route, decode) ──▶ applier (net changes, lanes) ──▶ target
 *                       └────────▶ statements (drain, ddl, checkpoint with structures)
 *   progress: status and lag     definition-guard: warnings     error-commands: `binlog`     schema-commands: `binlog-schema`
 *   log-watch: a binlog that was reset     row-guard: rows at a start and after schema changes     row-warnings: warnings that outlast the unit
 *   filter-guard: row filters that disagree with the source     sequence-guard: numbers that the source does not log
 *   follow-stream: runs the reader and these watchers
 *
 * While one batch is in flight the next one grows: a slow target makes large batches, a quick one small ones. Memory is bounded
 * by the batch limits: a transaction that is larger is applied in parts, with the checkpoint staying before it.
 */

import { type Logger, type World } from "@skein/base";
import { type BinlogEvent, comparePositions, currentPosition, formatPosition, logOwner, type Position } from "@skein/mysql";
import { createFilterRisks } from "../check/core/filter-risks.ts";
import { scopeOfTask } from "../compare/core/scope.ts";
import type { StartOptions, SubtaskConfig } from "../config/subtask-config.ts";
import { whereOf } from "../copy/core/extra-args.ts";
import { endpointOf } from "../endpoint.ts";
import { dmErrors } from "../errors.ts";
import { createExpressionFilter } from "../expression/core/expression-filter.ts";
import { createEventFilter } from "../filter/core/event-filter.ts";
import { createOnlineTables, OnlineDdl } from "../filter/core/online-ddl.ts";
import { selectionOf, type TableSelection } from "../filter/core/table-selection.ts";
import { galeraNode } from "../galera.ts";
import type { Relay } from "../relay/relay.ts";
import { openRelayedStream } from "../relay/relayed-stream.ts";
import type { TaskSubtasks } from "../shard/key-collisions.ts";
import { openSourceShards, type SourceShards } from "../shard/source-shards.ts";
import { formerShards, readTaskTables } from "../shard/task-tables.ts";
import { createCheckpointStore } from "../target/checkpoint-store.ts";
import { replacedKey } from "../target/row-warning-store.ts";
import { openTarget, type Target } from "../target/target.ts";
import type { Unit, UnitStatus } from "../unit.ts";
import type { Operators } from "./core/operators.ts";
import { refuseReplayedAlters } from "./ddl/checks/replayed-alters.ts";
import { FilterEffects } from "./ddl/core/filter-effects.ts";
import { TemporaryTables } from "./ddl/core/temporary-tables.ts";
import { differInDefaults, nameFolding, readServerDefaults } from "./ddl/server-defaults.ts";
import { defaultZone } from "./ddl/time-zones.ts";
import { checkEarlierCopy } from "./earlier-copy.ts";
import { type OperatorCommand, operatorsOf, runOperatorCommand, withPlace } from "./error-commands.ts";
import { followStream } from "./follow-stream.ts";
import { ComparisonQueue } from "./guards/core/altered-tables.ts";
import { DefinitionGuard } from "./guards/definition-guard.ts";
import { FilterGuard } from "./guards/filter-guard.ts";
import { RowGuard } from "./guards/row-guard.ts";
import { RowWarnings } from "./guards/row-warnings.ts";
import { SequenceGuard } from "./guards/sequence-guard.ts";
import { warnOfUncopiedTables } from "./guards/uncopied-tables.ts";
import { watchReplicas } from "./guards/watch-replicas.ts";
import { LogOrder } from "./log/core/log-order.ts";
import { PositionGuard } from "./log/core/position-guard.ts";
import { LogHistory } from "./log/log-history.ts";
import { LogReader } from "./log/log-reader.ts";
import { LogWatch } from "./log/log-watch.ts";
import { warnOfMissingBinlog } from "./log/missing-binlog.ts";
import { findStartPoint, isAtStartTime, overlapEndOf, tableMarksOf, watermarksOf } from "./log/start-point.ts";
import { withSeamsChecked } from "./log/stream-seams.ts";
import { untilSourceMoves } from "./log/watch-address.ts";
import { ShadowRows } from "./online/core/shadow-rows.ts";
import { loadOnline, saveOnline } from "./online/online-store.ts";
import { Progress } from "./progress.ts";
import { Applier } from "./rows/applier.ts";
import { WrittenRows } from "./rows/core/written-rows.ts";
import { RowDoubts } from "./rows/row-doubts.ts";
import { applierSettings, readSourceFacts, targetConfig } from "./run-settings.ts";
import { SourceLink, sourceSeconds } from "./source-link.ts";
import { Statements } from "./statements.ts";
import { PendingAlters } from "./tables/pending-alters.ts";
import { runSchemaCommand, type SchemaCommand } from "./tables/schema-commands.ts";
import { Structures } from "./tables/structures.ts";
import { type CopyWatermarks, Tables } from "./tables/tables.ts";
import { TargetDefinitions } from "./tables/target-definitions.ts";

type Stream = AsyncIterable<readonly BinlogEvent[]>;

/** May hold the stream back, or end it between two transactions. */
export type StreamGate = (stream: Stream, start: Position, signal: AbortSignal) => Stream;

export interface SyncUnitOptions {
  readonly world: World;
  readonly config: SubtaskConfig;
  readonly start: StartOptions;
  /** Units share what `handleError` was told only if they have the same. */
  readonly startId?: number | undefined;
  /** Replaces the task's tables and routes. */
  readonly selection?: TableSelection;
  readonly gate?: StreamGate;
  /** Holds back the comparison of rows. */
  readonly pace?: ((signal: AbortSignal) => Promise<void>) | undefined;
  readonly relay?: (() => Relay | null) | undefined;
  readonly subtasks?: TaskSubtasks | undefined;
  readonly worker: string;
  readonly signal: AbortSignal;
  /** Watermarks of the preceding full copy; null in incremental mode. */
  readonly copy: CopyWatermarks | null;
  /** Called once the start time is checkpointed and safe mode has begun, so that later runs do not repeat either. */
  readonly flagsUsed?: () => Promise<void>;
  /** Called once the position at which it starts is checkpointed. */
  readonly onStarted?: (position: string) => void;
}

export interface SyncUnit extends Unit {
  /** Both are null until replication has started. */
  readonly applied: Position | null;
  readonly flushed: Position | null;
  /** Tables are beyond the stream's `position` if they were copied later, or if it has gone back for a shard. */
  furthest(position: Position): Position;
  /** Afterwards, the status says `synced` only if all that the source had committed at this call is applied. */
  confirmSynced(): Promise<void>;
  /** Once it has ended for good, brings the status up to date, except for the tables that the source `hasChanged` since. */
  compareDefinitions(hasChanged: (schema: string, table: string) => boolean, signal: AbortSignal): Promise<void>;
  /** Runs `binlog skip | replace | inject | revert | list` and returns the text to display. Works after the unit has stopped. */
  handleError(command: OperatorCommand): Promise<string>;
  /** Runs `binlog-schema` and returns the text to display. Works after the unit has stopped. */
  operateSchema(command: SchemaCommand): Promise<string>;
}

export function createSyncUnit(options: SyncUnitOptions): SyncUnit {
  return new Syncer(options);
}

class Syncer implements SyncUnit {
  readonly kind = "Sync";
  readonly #options: SyncUnitOptions;
  readonly #world: World;
  readonly #config: SubtaskConfig;
  readonly #log: Logger;
  readonly #operators: Operators;
  readonly #source: SourceLink;
  readonly #order: LogOrder;
  readonly #progress: Progress;
  readonly #rowWarnings: RowWarnings;
  readonly #definitions: DefinitionGuard;
  readonly #filterGuard: FilterGuard | null;
  readonly #kill = new AbortController();
  #flavor: "mysql" | "mariadb";
  #copy: CopyWatermarks | null = null;
  #target: Target | null = null;
  #applier: Applier | null = null;
  #statements: Statements | null = null;
  #reader: LogReader | null = null;
  #shards: SourceShards | null = null;
  #rowGuard: RowGuard | null = null;
  #sequenceGuard: SequenceGuard | null = null;
  readonly #written = new WrittenRows();
  #isStopAsked = false;
  #hasFailed = false;
  #ended: Promise<void> = Promise.resolve();
  #epoch = 0;

  constructor(options: SyncUnitOptions) {
    const { world, config } = options;
    this.#options = options;
    this.#world = world;
    this.#config = config;
    this.#flavor = config.flavor === "" ? "mysql" : config.flavor;
    this.#log = world.log.with({ component: "sync", task: config.name, source: config.sourceId });
    this.#operators = operatorsOf(world, config, options.startId);
    this.#source = new SourceLink(world, config);
    this.#order = new LogOrder(config.enableGtid ? "gtid" : "file");
    this.#progress = new Progress(world, this.#log, this.#source, this.#order);
    this.#rowWarnings = new RowWarnings(this.#log, config);
    const endpoints = { source: endpointOf(config.from), target: endpointOf(config.to) };
    this.#definitions = new DefinitionGuard(world, this.#log, endpoints, this.#rowWarnings);
    const checksFilters = config.syncer.compareRows !== false && config.expressionFilters.length > 0;
    this.#filterGuard = checksFilters
      ? new FilterGuard({ world, log: this.#log, source: endpoints.source, warnings: this.#rowWarnings })
      : null;
  }

  /** The fence's epoch; 0 before the take-over. */
  get epoch(): number {
    return this.#epoch;
  }

  get applied(): Position | null {
    const applied = this.#applier?.applied ?? null;
    return applied === null ? null : (this.#shards?.holds.wholly(applied) ?? applied);
  }

  get flushed(): Position | null {
    return this.#applier?.flushed ?? null;
  }

  furthest(position: Position): Position {
    const applied = this.#shards?.holds.furthest(position) ?? position;
    return tableMarksOf(this.#copy).reduce((furthest, { high }) => (this.#order.reaches(furthest, high) ? furthest : high), applied);
  }

  async run(outer: AbortSignal): Promise<void> {
    const done = Promise.withResolvers<void>();
    this.#ended = done.promise;
    const signal = AbortSignal.any([outer, this.#options.signal, this.#kill.signal]);
    try {
      let { start } = this.#options;
      while (await this.#run(start, signal)) {
        await this.#target?.[Symbol.asyncDispose]();
        start = { ...start, startTime: "", safeModeDurationMs: null };
      }
    } catch (error) {
      // Cut short by `stop` after its grace: nothing is lost, the checkpoint is where it was.
      if (this.#kill.signal.aborted && !outer.aborted) return;
      outer.throwIfAborted();
      this.#options.signal.throwIfAborted();
      const statement = this.#statements?.current ?? null;
      const position = statement?.start ?? this.#applier?.applied ?? null;
      this.#operators.noteError(position === null ? null : { position, isDdl: statement !== null });
      this.#hasFailed = true;
      await warnOfMissingBinlog(this.#options, targetConfig(this.#config, 1), error, signal);
      throw withPlace(error, statement, this.#config);
    } finally {
      this.#progress.end();
      await this.#close();
      done.resolve();
    }
  }

  async stop(graceMs: number): Promise<void> {
    this.#isStopAsked = true;
    this.#reader?.stop();
    const timer = this.#world.clock.timer(graceMs, () => this.#kill.abort(new DOMException("the grace period has expired", "AbortError")));
    await this.#ended;
    timer.cancel();
  }

  async confirmSynced(): Promise<void> {
    await this.#progress.confirmSynced();
    if (this.#progress.status().synced) await this.#sequenceGuard?.confirm();
  }

  compareDefinitions(hasChanged: (schema: string, table: string) => boolean, signal: AbortSignal): Promise<void> {
    return this.#definitions.finish(hasChanged, signal);
  }

  status(): UnitStatus {
    const unsampled = this.#rowGuard === null ? [] : this.#rowGuard.waiting;
    const waiting = unsampled && [...unsampled, ...(this.#filterGuard?.waiting ?? [])];
    const sync = { ...this.#progress.status(), ...this.#definitions.status(waiting) };
    return { kind: "Sync", sync: this.#shards?.amend(sync, this.#applier?.applied ?? null) ?? sync };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill.abort(new DOMException("the unit is closed", "AbortError"));
    await this.#ended;
    await this.#close();
  }

  async handleError(command: OperatorCommand): Promise<string> {
    const applied = this.#applier?.applied ?? null;
    if (applied !== null && !this.#hasFailed) this.#operators.noteApplied(applied);
    return runOperatorCommand(this.#operators, command, { sourceId: this.#config.sourceId, flavor: this.#flavor });
  }

  async operateSchema(command: SchemaCommand): Promise<string> {
    const { world, config, worker } = this.#options;
    const signal = AbortSignal.timeout(30_000);
    await using target = await openTarget(world, targetConfig(config, 1), { role: "binlog-schema", worker, signal });
    return await runSchemaCommand({ world, config, flavor: this.#flavor, target, router: this.#selection().router }, command, signal);
  }

  /** Returns true if the stream has to start again from its checkpoint: for released shards, for new plans, or on another server. */
  async #run(startOptions: StartOptions, signal: AbortSignal): Promise<boolean> {
    const { world, worker, copy, subtasks, gate = (stream) => stream } = this.#options;
    const config = this.#config;
    const { syncer, caseSensitive } = config;
    const log = this.#log;
    const order = this.#order;
    const source = await this.#source.get(signal);
    if (config.flavor === "") this.#flavor = source.flavor;
    const flavor = this.#flavor;
    const master = await currentPosition(source, signal);
    const { defaults, collationNames, tracker } = await readSourceFacts(source, flavor, signal);

    const target = await openTarget(world, targetConfig(config, syncer.workerCount), { role: "sync", worker, signal });
    this.#target = target;
    this.#epoch = await target.takeOver(signal);
    const targetDefaults = await readServerDefaults(target, signal);
    const foldName = nameFolding(targetDefaults);
    const server = await logOwner(source, signal);
    const store = createCheckpointStore(target, flavor, server);
    const stored = await store.load(signal);
    const warnings = this.#rowWarnings;
    await warnings.load(target, signal);
    warnings.withdraw("until");
    const isAnew = isAtStartTime(startOptions, copy);
    order.setback = isAnew ? null : (stored.global?.setback ?? null);
    const structures = new Structures(store, order, isAnew ? { global: null, tables: [] } : stored);
    const onlineTables = config.onlineDdl ? createOnlineTables(config.shadowTableRules, config.trashTableRules) : null;
    const online = onlineTables === null ? null : new OnlineDdl(onlineTables, []);
    if (online !== null) await loadOnline(target, online, signal);

    const { position: start, safeUntil } = await findStartPoint(
      { world, log, config, order, flavor, source, options: startOptions, copy, stored: stored.global, master, server, warnings },
      signal,
    );
    const { filter, router } = this.#selection();
    const earlierCopy = await checkEarlierCopy(
      { config, order, flavor, options: startOptions, copy, stored: stored.global, target, filter, start, warnings },
      signal,
    );
    const formerServer = stored.global?.server ?? earlierCopy?.landmark?.owner ?? server;
    // What an earlier run has brought into the target, if this one begins before that.
    const former = isAnew && stored.global !== null ? stored.global.position : earlierCopy?.lowest;
    const goesBack = former !== undefined && formerServer === server && start.file !== "" && comparePositions(start, former) < 0;
    // The binlog's watch knows only the server of a checkpoint or of this run's copy.
    const isUnwatched = isAnew || earlierCopy !== null;
    // Galera nodes may share an id.
    const formerNode = isUnwatched ? (stored.global ?? earlierCopy)?.landmark?.galera?.name : undefined;
    const [was, now] = formerNode === undefined ? [formerServer, server] : [formerNode, (await galeraNode(source, signal))?.name ?? server];
    if (isUnwatched && was !== now) warnings.raise(replacedKey, () => dmErrors.sourceReplaced([was, now]));
    if (goesBack) warnings.raise("replay", () => dmErrors.replayedChanges([formatPosition(former)]));
    const durationMs = startOptions.safeModeDurationMs;
    const overlapEnd = overlapEndOf({ config, options: startOptions, copy, stored: stored.global, master }, safeUntil);
    const temporaryTables = (isAnew ? undefined : stored.global?.temporaryTables) ?? [];
    store.keep({ overlapEnd, setback: order.setback, temporaryTables, mode: config.mode });
    const uncompared = stored.global?.alteredTables ?? [];
    const altered = syncer.compareRows !== false ? new ComparisonQueue(uncompared, (alteredTables) => store.keep({ alteredTables })) : null;
    // After `--start-time` on another server, the copy's files and offsets would pass for that server's.
    const placedCopy = order.by === "file" && (copy?.landmark?.owner ?? server) !== server ? null : copy;
    this.#copy = placedCopy;
    const watermarks = watermarksOf(placedCopy);
    const endpoint = endpointOf(config.from);
    let hasMoved = false;
    // Much of a run's state is in files and offsets of its server.
    const move = () => {
      log.warn("replication starts again, since the source is another server now, or has another version or defaults");
      hasMoved = true;
      this.#reader?.stop();
    };
    const logWatch = new LogWatch({
      world,
      endpoint,
      source: this.#source,
      order,
      landmark: isAnew ? null : ((stored.global ?? copy)?.landmark ?? null),
      keep: (landmark) => store.keep({ landmark }),
      applied: () => this.#applier?.applied ?? start,
      isMigrated: (schema, table) => filter.tableAllowed(schema, table),
      owner: server,
      defaults,
      onMoved: move,
      warnings,
    });
    await logWatch.check(watermarks, signal);
    const guard = new PositionGuard({
      order,
      overlapEnd,
      always: syncer.safeMode,
      safeUntil,
      safeUntilSeconds: durationMs === null ? null : (await sourceSeconds(source, signal)) + durationMs / 1000,
    });
    const wereIdle = stored.global === null ? (copy ?? earlierCopy) !== null : stored.global.areFiltersIdle === true;
    const filterEffects = new FilterEffects(config, wereIdle, (areFiltersIdle) => store.keep({ areFiltersIdle }));
    const eventFilter = filterEffects.watch(createEventFilter(config.filters, { caseSensitive }));
    const { isFiltered, isSequenceFiltered } = scopeOfTask(config);
    const mayHaveKeptRows = (schema: string, table: string) =>
      isFiltered(schema, table) || (!filterEffects.areIdle && eventFilter.hasRulesFor(schema, table));
    const filterZone =
      config.timezone !== "" || config.expressionFilters.length === 0 ? config.timezone : await defaultZone(target, signal);
    const expressionFilter = createExpressionFilter(config.expressionFilters, {
      caseSensitive,
      timezone: filterZone,
      judged: this.#filterGuard?.judged,
      nowMs: () => this.#world.clock.nowMs(),
      isMariadb: flavor === "mariadb",
    });
    const history = new LogHistory(world, endpoint, () => this.#source.get(signal), { relay: this.#options.relay, owner: server });
    const loaded = config.mode === "load&sync" && stored.global === null ? copy : earlierCopy;
    if (loaded !== null) await warnOfUncopiedTables({ source, history, filter, copy: loaded, start, warnings }, signal);
    const position = () => this.#reader?.position ?? start;
    const pending = new PendingAlters({
      history,
      flavor,
      sourceVersion: defaults.version,
      lowerCaseTableNames: defaults.lowerCaseTableNames,
      position,
    });
    if (goesBack) await refuseReplayedAlters(pending, former, filter, signal);
    const operators = this.#operators;
    const shards = await openSourceShards(
      { world, config, flavor, target, order, router, online, operators, isAnew, checkpoint: start, sourceEnd: master, subtasks },
      signal,
    );
    const targets = new TargetDefinitions({ target, foldName });
    const tables = new Tables({
      shards,
      pending,
      source: () => this.#source.get(signal),
      target,
      targets,
      order,
      tracker,
      sourceFlavor: flavor,
      filter,
      router,
      eventFilter,
      expressionFilter,
      isPartialCopy: whereOf(config) !== "",
      online,
      saved: structures.saved,
      copy: placedCopy,
    });
    this.#reader = null;
    await shards?.enrol(tables, signal);
    const doubts = new RowDoubts({ config, warnings, altered, copy: placedCopy, tables });
    if (stored.global === null) doubts.compareCopied(source.serverVersion !== target.serverVersion);
    const applier = new Applier({
      world,
      target,
      store,
      order,
      guard,
      shards,
      ...(await applierSettings(syncer, target, signal)),
      start,
      onApplied: () => {
        this.#definitions.noteApplied();
        // A waiting shard meets its statement only later.
        for (const at of shards === null ? operators.takeMissed(applier.applied).map(formatPosition) : [])
          warnings.raise(`told ${at}`, () => dmErrors.missedInstruction([at]));
      },
      onMiss: (plans) => doubts.missed(plans),
      onRace: (plan) => doubts.raced(plan),
      beforeCheckpoint: () => warnings.saveNew(target, signal),
      extraStatements: () => tables.takeUnsaved().map((table) => structures.keepStatement(table, applier.applied)),
      placeStatement: ({ schema, table }, place) => structures.placeStatement(schema, table, place, tracker.table(schema, table)),
      signal,
    });
    this.#applier = applier;
    this.#shards = shards;
    this.#progress.begin(master, target, applier);
    const shadowRows = new ShadowRows();
    const ofTask = selectionOf(config).filter;
    const removed = [...stored.tables, ...(copy?.tables ?? [])].filter(({ schema, table }) => !ofTask.tableAllowed(schema, table));
    const statements = new Statements({
      ddl: {
        pending,
        history,
        flavor,
        source: () => this.#source.get(signal),
        target,
        tracker,
        tables,
        temporary: new TemporaryTables(temporaryTables),
        definitions: this.#definitions,
        altered,
        filter,
        eventFilter,
        operatorFilter: createEventFilter(
          config.filters.filter(({ action }) => action !== "Error"),
          { caseSensitive },
        ),
        expressionFilter,
        isFiltered,
        mayHaveKeptRows,
        router,
        online,
        shadowRows,
        operators,
        shards,
        taskTables: async (asking) => [...(await readTaskTables(world, config, subtasks, asking)), ...formerShards(config, removed)],
        spellOut: config.collationCompatible === "strict" || differInDefaults(defaults, targetDefaults),
        sourceVersion: defaults.version,
        lowerCaseTableNames: defaults.lowerCaseTableNames,
        foldName,
        collationNames,
        timezone: config.timezone,
        log,
        clock: world.clock,
        saveOnline: (record, isForgotten) => saveOnline(target, record, isForgotten, signal),
      },
      order,
      applier,
      store,
      guard,
      structures,
      progress: this.#progress,
      transactionStart: position,
    });
    this.#statements = statements;
    const seams = { world, endpoint, order, start: formerServer === server ? start : null, isSameServer: () => !hasMoved, warnings };
    this.#reader = new LogReader({
      log,
      clock: world.clock,
      open: (s) => gate(withSeamsChecked(logWatch.checked(this.#openStream(start, server, logWatch, s), s), seams, s), start, s),
      start,
      order,
      applier,
      guard,
      tables,
      shards,
      definitions: this.#definitions,
      doubts,
      written: altered === null ? undefined : this.#written,
      shadowRows,
      places: structures.places,
      statements,
      operators,
      history,
      progress: this.#progress,
      onSetback: (before, gtid) => {
        const gtids = `${before.gtidSet?.toString()} to ${gtid}`;
        if (shards?.holds.isEmpty === false) throw dmErrors.gtidsOutOfOrder([gtids, "while shards wait for each other"]);
        if (!order.goBack(before, gtid, watermarks)) throw dmErrors.gtidsOutOfOrder([gtids, "during the copy"]);
        store.keep({ setback: order.setback });
      },
    });
    if (this.#isStopAsked) this.#reader.stop();
    const clearing = isAnew ? [store.clearStatement(), ...(shards === null ? [] : [shards.holdsStatement()])] : [];
    await applier.flush([...clearing, ...structures.outdateStatements(removed, start)]);
    this.#options.onStarted?.(formatPosition(start));
    if (isAnew || durationMs !== null) await this.#options.flagsUsed?.();
    log.info("replication starts", { position: formatPosition(start), safeMode: guard.isSafe });
    const reader = this.#reader;
    const hasApplied = (end: Position) => order.reaches(this.applied ?? start, end);
    const filterRisks = createFilterRisks({ ...config, where: whereOf(config) }, (schema, table) => tables.isWanted(schema, table));
    const tracked = (schema: string, table: string) => (shards?.holds.isEmpty === false ? null : tables.current(schema, table));
    const { pace } = this.#options;
    const sharesSchemas = async () => shards !== null && (await subtasks?.())?.length !== 1;
    const names = { foldName, router, formerCollations: config.formerCollations };
    const mayKeep = (schema: string, table: string) => shards !== null || eventFilter.hasRulesFor(schema, table);
    const replication = { ...names, tracked, target, filter, tables, filterRisks, hasApplied, sharesSchemas, mayKeep };
    const watched = { world, log, config, subtasks, warnings, target, router, filterEffects, tables, hasApplied, pace, mayHaveKeptRows };
    const rowGuard =
      altered === null
        ? null
        : new RowGuard({ ...watched, altered, written: this.#written, isOtherFamily: flavor !== target.flavor }, this.#rowGuard);
    this.#rowGuard = rowGuard;
    const sequences = () => this.#definitions.sequences.filter(({ schema, name }) => !isSequenceFiltered(schema, name));
    const sequenceGuard = new SequenceGuard({ world, log, config, router, sequences, hasApplied });
    this.#sequenceGuard = sequenceGuard;
    const guards = [
      async (s: AbortSignal) => {
        await untilSourceMoves({ world, endpoint, source: this.#source, hasApplied: (end) => order.reaches(applier.applied, end) }, s);
        move();
      },
      (s: AbortSignal) => this.#definitions.watch(replication, s),
      (s: AbortSignal) => logWatch.watch(s),
      (s: AbortSignal) => watchReplicas({ clock: world.clock, log, source: this.#source, target, warnings }, s),
      (s: AbortSignal) => sequenceGuard.watch(s),
      async (s: AbortSignal) => await rowGuard?.watch(s),
      async (s: AbortSignal) => await this.#filterGuard?.watch(filterZone, s),
    ];
    const parts = { log, order, target, reader, applier, statements, tables, targets, shards, altered, warnings };
    const wasStopped = await followStream({ ...parts, clock: world.clock, sourceEnd: master, progress: this.#progress }, guards, signal);
    await this.#filterGuard?.finish(filterZone, signal);
    const { until } = config;
    const mayBeAhead = [guard.pendingSafeUntil, master].every((end) => end !== null && !order.reaches(applier.applied, end));
    if (until !== undefined && mayBeAhead && !this.#isStopAsked) warnings.raise("until", () => dmErrors.mayBePastUntil([until]));
    await warnings.saveNew(target, signal);
    if (hasMoved) this.#source.close();
    else if (config.until !== undefined) await shards?.untilReleased(() => this.#isStopAsked, signal);
    return !this.#isStopAsked && ((await shards?.goBack(store, signal)) === true || wasStopped || hasMoved);
  }

  #openStream(start: Position, owner: string, logWatch: LogWatch, signal: AbortSignal): Stream {
    return openRelayedStream(this.#world, endpointOf(this.#config.from), {
      owner,
      relay: this.#options.relay,
      onSwitch: (type) => {
        if (type === "remote" && this.#progress.binlogType === "local") logWatch.noteReconnect();
        this.#progress.binlogType = type;
      },
      serverId: this.#config.serverId,
      start,
      by: this.#order.by === "gtid" && start.gtidSet !== null ? "gtid" : "position",
      signal,
      onReconnect: (error, from) => {
        logWatch.noteReconnect();
        this.#progress.blocker = {
          what: `the source's binlog connection was lost: ${error.message}`,
          nextStep: "The worker reconnects automatically. If this persists, check that the source is running and reachable.",
        };
        this.#log.warn("reopening the binlog stream", { from: formatPosition(from), error });
      },
    });
  }

  #selection(): TableSelection {
    return this.#options.selection ?? selectionOf(this.#config);
  }

  async #close(): Promise<void> {
    this.#source.close();
    await this.#target?.[Symbol.asyncDispose]();
    this.#target = null;
  }
}
