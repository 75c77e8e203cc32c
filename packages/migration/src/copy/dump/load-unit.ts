/**
 * `task-mode: load` and `load&sync`: the files of a dump into the target. Progress is a file's offset, committed in the target with
 * the rows before it; a worker that has the files resumes from there.
 */

import { type CodedError, TaskGroup, type World } from "@skein/base";
import { comparePositions, formatPosition, type Position, quoteTable, type TableDefinition } from "@skein/mysql";
import { defaultRisks, jsonRisks } from "../../check/core/value-risks.ts";
import { isUrl } from "../../config/object-url.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { dmErrors } from "../../errors.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { protectsShards, type TaskSubtasks } from "../../shard/key-collisions.ts";
import { excerpt } from "../../sync/core/excerpt.ts";
import { metaTable } from "../../target/core/meta-tables.ts";
import { listWarnings, type StoredWarning, storeWarning } from "../../target/row-warning-store.ts";
import { openTarget, type Target } from "../../target/target.ts";
import type { Pace, Unit, UnitStatus } from "../../unit.ts";
import { computedRowWarnings } from "../checks/computed-rows.ts";
import { countDumpedRows, mayDoubleRows, warnOfDoubledRows } from "../checks/doubled-rows.ts";
import { checkOtherShards } from "../checks/lost-shards.ts";
import { tableDifferences } from "../checks/table-differences.ts";
import { dumpRisks, warnOfOtherWriters } from "../checks/target-risks.ts";
import { undumpedRowWarnings } from "../checks/undumped-rows.ts";
import { claimPlans } from "../copy-plans.ts";
import { createCopyStore, createCopyTables, saveAll } from "../copy-store.ts";
import { chunkKey } from "../core/chunk-plan.ts";
import { nextNumberOf } from "../core/counter-text.ts";
import { floatDefaultsIn } from "../core/create-text.ts";
import { inexactValues } from "../core/inexact-values.ts";
import { etaSeconds, RateMeter } from "../core/rate.ts";
import { hasRowsWithoutTransactions, tableKind } from "../core/row-rules.ts";
import { emptiedTables } from "../tables/emptied-tables.ts";
import { finishFullText } from "../tables/full-text.ts";
import { registerTargets } from "../tables/register-targets.ts";
import { explainDuplicate, finishTargetTable, linkForeignKeys, targetName } from "../tables/structures.ts";
import { type DumpMetadata, isOfReplica, isOwnDump, missingDefinitions, parseMetadata } from "./core/dump-files.ts";
import { type DumpContents, readDumpContents } from "./dump-contents.ts";
import { type DumpFolder, isOwnerFile, ownerFile } from "./dump-folder.ts";
import { type DataFile, type FileLoad, loadFile } from "./load-file.ts";
import { claimOffsets, createCheckpointTable, type LoadedDump, openLoadedDump, removeOffsets, saveDump, wasLoaded } from "./loaded-dump.ts";
import { type LoadedTable, prepareLoadedTables } from "./loaded-tables.ts";
import { openDumpFolder } from "./open-dump-folder.ts";

/** More connections do not help: a few saturate the target. */
const connectionsMax = 16;

interface LoadOptions {
  readonly worker: string;
  readonly subtasks?: TaskSubtasks | undefined;
}

export function createLoadUnit(world: World, config: SubtaskConfig, options: LoadOptions, pace?: Pace): Unit {
  return new LoadUnit(world, config, options, pace);
}

interface LoadedFiles extends Pick<DumpContents, "files"> {
  /** One of the files whose tables the task does not migrate. */
  readonly leftOut: string | undefined;
}

class LoadUnit implements Unit {
  readonly kind = "Load";
  readonly #world: World;
  readonly #config: SubtaskConfig;
  readonly #worker: string;
  readonly #subtasks: TaskSubtasks | undefined;
  readonly #pace: Pace | undefined;
  readonly #flavor: "mysql" | "mariadb";
  readonly #threads: number;
  readonly #checkpoint: string;
  readonly #meter = new RateMeter();
  readonly #cut = new AbortController();
  #ended: Promise<void> = Promise.resolve();
  #target: Target | null = null;
  #stopping = false;
  #files: DataFile[] = [];
  #position: Position | null = null;
  #rows = 0;
  #warnings: readonly StoredWarning[] = [];
  #differences: readonly CodedError[] = [];

  constructor(world: World, config: SubtaskConfig, { worker, subtasks }: LoadOptions, pace?: Pace) {
    this.#subtasks = subtasks;
    this.#pace = pace;
    this.#world = world;
    this.#config = config;
    this.#worker = worker;
    this.#flavor = config.flavor === "mysql" ? "mysql" : "mariadb";
    this.#threads = Math.min(connectionsMax, config.loader.poolSize);
    this.#checkpoint = metaTable(config.metaSchema, config.name, "loader_checkpoint");
  }

  get epoch(): number {
    return this.#target?.epoch ?? 0;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#ended = promise;
    this.#stopping = false;
    try {
      await this.#load(AbortSignal.any([signal, this.#cut.signal]));
    } catch (error) {
      if (this.#cut.signal.aborted && !signal.aborted) return;
      throw error;
    } finally {
      resolve();
    }
  }

  async stop(graceMs: number): Promise<void> {
    this.#stopping = true;
    const timer = this.#world.clock.timer(graceMs, () => this.#cut.abort(new DOMException("the grace period has expired", "AbortError")));
    await this.#ended;
    timer.cancel();
  }

  status(): UnitStatus {
    const done = this.#doneBytes;
    const total = this.#files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const rates = this.#meter.rates(this.#world.clock.monotonicMs(), this.#rows, done);
    const tables = new Map<string, { doneBytes: number; sizeBytes: number }>();
    for (const file of this.#files) {
      const key = `\`${file.schema}\`.\`${file.table}\``;
      const sum = tables.get(key) ?? { doneBytes: 0, sizeBytes: 0 };
      tables.set(key, { doneBytes: sum.doneBytes + file.doneBytes, sizeBytes: sum.sizeBytes + file.sizeBytes });
    }
    return {
      kind: "Load",
      load: {
        ...rates,
        etaSeconds: etaSeconds(total - done, rates.bytesPerSecond),
        blocker: null,
        finishedBytes: done,
        totalBytes: total,
        finishedRows: this.#rows,
        totalRows: done === 0 ? 0 : Math.round((this.#rows * total) / done),
        metaBinlog: this.#position === null ? "" : formatPosition(this.#position),
        metaBinlogGtid: this.#position?.gtidSet?.toString() ?? "",
        warnings: [...this.#warnings.map(({ warning }) => warning), ...this.#differences],
        movable: isUrl(this.#config.loader.dir),
        tables: [...tables].map(([source, sum]) => ({
          source,
          target: source,
          finishedRows: 0,
          totalRows: 0,
          state: sum.doneBytes >= sum.sizeBytes ? "finished" : sum.doneBytes === 0 ? "waiting" : "copying",
        })),
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cut.abort(new DOMException("the unit is closed", "AbortError"));
    await this.#ended;
    await this.#target?.[Symbol.asyncDispose]();
    this.#target = null;
  }

  async #load(signal: AbortSignal): Promise<void> {
    const { mode, cleanDumpFile } = this.#config;
    using folder = await openDumpFolder(this.#world, this.#config, signal);
    const target = await this.#takeOver(signal);
    // A worker may die after the dump is removed and before replication has a checkpoint.
    if (mode === "load&sync" && (await wasLoaded(target, this.#checkpoint, signal)) && (await folder.list())?.has("metadata") !== true)
      return;
    const dump = await openLoadedDump(folder);
    await this.#refuseOthersDump(dump, signal);
    const loaded = await this.#loadDump(dump, target, signal).catch(async (error: unknown) => {
      // Files that are being replaced fail in many ways, and none of those errors names the cause.
      const cause = signal.aborted ? null : await dump.confirm().catch((found: unknown) => found);
      throw dmErrors.dumpReplaced.is(cause) ? cause : error;
    });
    this.#warnings = await listWarnings(target, this.#config, signal);
    if (loaded !== null && mode === "load&sync" && cleanDumpFile) await this.#clean(folder, loaded);
  }

  /** The dump may be the only copy of a table that was left out, and a warning about a file asks the user to correct it. */
  async #clean(folder: DumpFolder, { files, leftOut }: LoadedFiles): Promise<void> {
    const doubt = this.#warnings.find(({ warning }) => dmErrors.dumpFileInDoubt.is(warning));
    const reason = leftOut === undefined ? doubt?.warning.detail : `${leftOut} was not loaded`;
    if (reason === undefined) await folder.remove((name) => name === "metadata" || files.has(name));
    else this.#log.warn("the dump is kept despite clean-dump-file", { path: folder.path, reason });
  }

  /** A dump may be loaded under another source's name, but not in place of a source of the same task. */
  async #refuseOthersDump({ folder, sizes }: LoadedDump, signal: AbortSignal): Promise<void> {
    const mark = sizes.keys().find(isOwnerFile);
    if (mark === undefined || sizes.has(ownerFile(this.#config.sourceId))) return;
    const subtasks = (await this.#subtasks?.(signal)) ?? [];
    if (subtasks.some(({ sourceId }) => ownerFile(sourceId) === mark)) throw dmErrors.dumpFolderShared([folder.path, mark]);
  }

  async #takeOver(signal: AbortSignal): Promise<Target> {
    const { to, name, sourceId, metaSchema } = this.#config;
    await this.#target?.[Symbol.asyncDispose]();
    const target = await openTarget(
      this.#world,
      { endpoint: endpointOf(to), task: name, sourceId, metaSchema, connectionsMax: this.#threads, session: to.session },
      { role: "load", worker: this.#worker, signal },
    );
    this.#target = target;
    await target.takeOver(signal);
    await target.ensure([...createCopyTables(this.#config), createCheckpointTable(this.#checkpoint)], signal);
    return target;
  }

  /** Returns null if it was stopped before the end. */
  async #loadDump(dump: LoadedDump, target: Target, signal: AbortSignal): Promise<LoadedFiles | null> {
    const config = this.#config;
    const timing = { startedMs: this.#world.clock.monotonicMs(), pace: this.#pace };
    const checkpoint = this.#checkpoint;
    const { folder, sizes } = dump;
    const flavor = this.#flavor;
    const metadata = this.#metadata(dump, flavor);
    this.#position = metadata?.position ?? null;
    const { done, doubts } = await claimOffsets(target, checkpoint, dump, signal);
    for (const { file, reason } of doubts) await this.#warnOfFile(target, `changed ${file}`, file, reason, signal);

    const { files, strays } = await readDumpContents(folder, [...sizes.keys()]);
    const warnOfFile = (file: string, reason: string) => this.#warnOfFile(target, file, file, reason, signal);
    if (config.mode !== "load" && isOfReplica(dump.metadata.toString("utf8")))
      await warnOfFile(
        "metadata",
        "was written on a replica, and its SHOW MASTER STATUS is right only if that replica is the task's source",
      );
    const omitted: CodedError[] = [];
    const omit = (sequence: string) => omitted.push(dmErrors.sequenceOmitted([sequence]));
    const structures = await prepareLoadedTables({ config, folder, files, target, flavor, log: this.#log, warnOfFile, omit }, signal);
    const lost = missingDefinitions(dump.metadata.toString("utf8"), sizes);
    if (lost > 0)
      await this.#warnOfFile(target, "definitions", "metadata", `counts ${lost} more tables or databases than the folder defines`, signal);
    const { tables } = structures;
    const begun = [...done].flatMap(([name, offset]) => (offset > 0 ? (files.get(name) ?? []) : []));
    const filled = new Set(begun.flatMap((file) => (file.kind === "data" ? `${file.schema}\0${file.table}` : [])));
    const planned = [...tables].map(([key, table]) => ({ ...table, hasRows: filled.has(key) }));
    await claimPlans(target, planned, {}, signal);
    const store = createCopyStore(target, config, flavor);
    const withRows = planned.filter(({ hasRows }) => hasRows);
    const emptied = await emptiedTables(target, store, withRows, signal);
    await saveAll(
      target,
      emptied.map((table) => removeOffsets(checkpoint, config.sourceId, table)),
    );
    const restarted = new Set(emptied.map(({ schema, table }) => `${schema}\0${table}`));
    const isOwn = isOwnDump(dump.metadata.toString("utf8"));
    await this.#warnOfInexactValues(target, planned, isOwn, signal);
    const byTarget = Map.groupBy(tables.values(), ({ route }) => targetName(route));
    // A load that continues may have been given more tables.
    const registered = await store.registeredTargets(signal);
    const places = planned.map(({ route, definition, hasRows }) => ({
      route,
      isFresh: !hasRows && !registered.has(quoteTable(route.schema, route.table)) && tableKind(definition) === "table",
    }));
    const run = { world: this.#world, config, target, store, subtasks: this.#subtasks ?? (async () => [config]) };
    await registerTargets(run, places, signal);
    await checkOtherShards(
      run,
      planned.filter(({ hasRows }) => !hasRows),
      signal,
    );
    const isProtected = async ({ route }: LoadedTable) =>
      protectsShards(config) &&
      (byTarget.get(targetName(route))?.length !== 1 || (await store.otherSources(route.schema, route.table, signal)).length > 0);
    this.#files = [];
    for (const [fileName, sizeBytes] of sizes) {
      const file = files.get(fileName);
      if (file?.kind !== "data" || !tables.has(`${file.schema}\0${file.table}`)) continue;
      this.#files.push({
        name: fileName,
        schema: file.schema,
        table: file.table,
        sizeBytes,
        writtenRows: 0,
        doneBytes: restarted.has(`${file.schema}\0${file.table}`) ? 0 : Math.min(sizeBytes, done.get(fileName) ?? 0),
      });
    }
    const load: FileLoad = {
      config,
      flavor,
      target,
      checkpoint,
      dump,
      isProtected,
      pace: this.#pace,
      isStopping: () => this.#stopping,
      warn: (key, file, reason) => this.#warnOfFile(target, key, file, reason, signal),
      onCommit: (rows) => this.#count(rows),
    };
    const waiting = this.#files.filter((file) => file.doneBytes < file.sizeBytes);
    await using group = new TaskGroup(signal);
    for (let index = 0; index < this.#threads; index++) {
      group.spawn(async (inner) => {
        for (let file = waiting.shift(); file !== undefined && !this.#stopping; file = waiting.shift()) {
          const table = tables.get(`${file.schema}\0${file.table}`) as LoadedTable;
          await loadFile(load, file, table, inner).catch((error: unknown) => {
            throw explainDuplicate(error, table.place);
          });
        }
      });
    }
    await group.join();
    if (this.#stopping) return null;
    await dump.confirm();
    for (const shards of byTarget.values()) {
      const { route, place } = shards[0] as LoadedTable;
      await finishFullText(target, place, shards.length > 1, signal);
      if (!mayDoubleRows(place.definition, target.flavor) || (await store.otherSources(route.schema, route.table, signal)).length > 0)
        continue;
      const own = this.#files.filter((file) => shards.some(({ schema, table }) => schema === file.schema && table === file.table));
      const written = own.reduce((sum, { writtenRows }) => sum + writtenRows, 0);
      const accountsFor = async (count: number) => count <= written || count <= (await countDumpedRows(folder, own, signal));
      await warnOfDoubledRows(run, route, accountsFor, signal);
    }
    await this.#warnOfFiles(target, "strays", strays, "is not understood and was not loaded", signal);
    const empty = isOwn ? [] : this.#files.filter(({ sizeBytes }) => sizeBytes === 0).map(({ name }) => name);
    await this.#warnOfFiles(target, "empty", empty, "is empty and may have lost its rows", signal);
    for (const { definition, route, create } of tables.values()) {
      await finishTargetTable(target, definition, route, { isOurs: false, nextNumber: nextNumberOf(create) }, signal);
      await linkForeignKeys(target, definition, route, signal);
    }
    await warnOfOtherWriters(run, tables.values(), signal);
    const dumped = tables.values().map(({ create: text, definition }) => ({
      flavor,
      text,
      definition,
      // Other tools write the defaults that servers print.
      exactDefaults: isOwn ? floatDefaultsIn(text) : null,
      keyCollations: null,
    }));
    const { router } = selectionOf(config);
    const definitions = planned.map(({ definition }) => definition);
    if (this.#config.mode !== "load&sync")
      this.#differences = [
        ...omitted,
        ...(metadata === null ? [] : laterRowWarnings(metadata, tables.values())),
        ...(await tableDifferences({ target, router, log: this.#log }, dumped, signal)),
        ...(await dumpRisks({ config, target, flavor }, structures, signal)),
        ...(await computedRowWarnings({ ...run, router }, definitions, timing, signal)),
        ...(isOwn ? [] : await undumpedRowWarnings({ ...run, router }, [...files.values()], this.#position, signal)),
      ];
    if (metadata !== null) await this.#saveWatermarks(target, metadata, tables, flavor);
    await saveDump(target, checkpoint, dump, "loaded");
    const [leftOut] = [...files].find(([, file]) => "table" in file && !tables.has(`${file.schema}\0${file.table}`)) ?? [];
    return { files, leftOut };
  }

  get #doneBytes(): number {
    return this.#files.reduce((sum, { doneBytes }) => sum + doneBytes, 0);
  }

  #count(rows: number): void {
    this.#rows += rows;
    this.#meter.note(this.#world.clock.monotonicMs(), this.#rows, this.#doneBytes);
  }

  get #log() {
    return this.#world.log.with({ component: "load", task: this.#config.name, source: this.#config.sourceId });
  }

  #warnOfFile(target: Target, key: string, file: string, reason: string, signal: AbortSignal): Promise<void> {
    return storeWarning(
      { world: this.#world, target, config: this.#config },
      `dump ${key}`,
      dmErrors.dumpFileInDoubt([file, reason]),
      signal,
    );
  }

  async #warnOfFiles(target: Target, key: string, [first, ...others]: readonly string[], reason: string, signal: AbortSignal) {
    if (first !== undefined)
      await this.#warnOfFile(target, key, first, others.length === 0 ? reason : `${reason}, like ${others.length} more`, signal);
  }

  async #warnOfInexactValues(target: Target, tables: readonly LoadedTable[], isOwn: boolean, signal: AbortSignal): Promise<void> {
    for (const { schema, table, definition, place } of tables) {
      const name = quoteTable(schema, table);
      const warn = (key: string, error: CodedError) =>
        storeWarning({ world: this.#world, target, config: this.#config }, `${name} ${key}`, error, signal);
      for (const { key, reason } of inexactValues(definition, place.definition, isOwn))
        await warn(key, dmErrors.rowsInDoubt([name, reason]));
      if (
        !isOwn &&
        this.#config.mode === "load&sync" &&
        hasRowsWithoutTransactions(definition) &&
        chunkKey(definition, this.#flavor) === null
      )
        await warn(
          "moment",
          dmErrors.rowsInDoubt([name, "it has neither a key nor transactions, and the dump does not say that it was locked"]),
        );
      for (const risk of defaultRisks(definition, place.definition)) await warn(risk.detail, risk);
      if (isOwn || this.#flavor !== "mysql") continue;
      for (const [at, risk] of jsonRisks(definition, place.definition).entries()) await warn(`json ${at}`, risk);
    }
  }

  #metadata(dump: LoadedDump, flavor: "mysql" | "mariadb"): DumpMetadata | null {
    const text = dump.metadata.toString("utf8");
    let metadata: DumpMetadata | null;
    try {
      metadata = parseMetadata(text, flavor);
    } catch (error) {
      throw dmErrors.dumpMetadata([(error as Error).message, excerpt(text)], error);
    }
    if (metadata === null && this.#config.mode !== "load") throw dmErrors.dumpLocationMissing([`${dump.folder.path}/metadata`]);
    return metadata;
  }

  /** Lets replication start at the dump's position. */
  async #saveWatermarks(
    target: Target,
    metadata: DumpMetadata,
    tables: ReadonlyMap<string, LoadedTable>,
    flavor: "mysql" | "mariadb",
  ): Promise<void> {
    const store = createCopyStore(target, this.#config, flavor);
    const at = { state: "finished" as const, low: metadata.position, high: metadata.after ?? metadata.position };
    const statements = [
      store.saveTable({ schema: "", table: "", ...at, definition: null, landmark: metadata.landmark, isTargetOurs: false }),
      ...[...tables.values()].map(({ schema, table, definition, place }) =>
        store.saveTable({ schema, table, ...at, high: readUntil(metadata, definition), definition, isTargetOurs: place.isNew }),
      ),
    ];
    await saveAll(target, statements);
  }
}

/** The table's rows may have changes up to here. */
function readUntil({ position, after, afterOtherEngines }: DumpMetadata, definition: TableDefinition): Position {
  return (hasRowsWithoutTransactions(definition) ? afterOtherEngines : null) ?? after ?? position;
}

/** Not stored: if the task goes on to replicate, that brings the tables to one moment. */
function laterRowWarnings(metadata: DumpMetadata, tables: Iterable<LoadedTable>): CodedError[] {
  const [first, ...others] = [...tables].filter(
    ({ definition }) => comparePositions(readUntil(metadata, definition), metadata.position) > 0,
  );
  if (first === undefined) return [];
  const names = quoteTable(first.schema, first.table) + (others.length === 0 ? "" : ` and ${others.length} more`);
  return [
    dmErrors.dumpFileInDoubt(["metadata", `shows that the source was written to during the dump, which read ${names} without a snapshot`]),
  ];
}
