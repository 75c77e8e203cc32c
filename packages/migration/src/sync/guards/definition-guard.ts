/**
 * The last line of defence against a table that differs in the target. It trusts neither the copy, the translation nor the tracker: both
 * servers must show the same table. It runs beside replication and stores no results, since each run starts by comparing all tables.
 *
 *   marked ──▶ read in the source ──▶ wait until replication is that far ──▶ read in the target ──▶ warnings, checked again later
 *      ▲                                   │
 *      └────── a statement names it ───────┘
 */

import { type CodedError, type Logger, TaskGroup, unlessAborted, type World } from "@skein/base";
import {
  type Connection,
  currentPosition,
  type MysqlEndpoint,
  openConnection,
  type Position,
  quoteTable,
  type TableDefinition,
} from "@skein/mysql";
import type { FilterRisks } from "../../check/core/filter-risks.ts";
import { memberRisks } from "../../check/core/value-risks.ts";
import { readRoutedSchemas, schemaRisks } from "../../check/schema-defaults.ts";
import { type Migration, tableRisks } from "../../check/table-risks.ts";
import { type WrittenTableRisks, writtenTableRisks } from "../../check/target-contents.ts";
import { compareDefinition, type Shown, showTable, type TargetNames } from "../../compare/definitions.ts";
import { tableKind, takesSequences } from "../../copy/core/row-rules.ts";
import { listTables, logsCascades } from "../../copy/source/source.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import type { TableFilter } from "../../filter/core/table-filter.ts";
import { mayRead } from "../../live/servers.ts";
import { tableName } from "../../shard/core/group.ts";
import { bytesOf, textOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import type { SyncStatus } from "../../unit.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { keyOf } from "../rows/core/table-key.ts";
import type { Tables } from "../tables/tables.ts";
import { misreadColumns } from "./core/misread-columns.ts";
import { KeyGuard } from "./key-guard.ts";
import type { RowWarnings } from "./row-warnings.ts";
import { StallAlarm } from "./stall-alarm.ts";
import { warnOfUnloggedTables } from "./unlogged-tables.ts";
import { watchTarget } from "./watch-target.ts";

export interface Replication extends TargetNames {
  readonly target: Target;
  readonly filter: TableFilter;
  /** The target is the source's own server. */
  readonly isOwnSource: boolean;
  /** Other sources may write to the same schemas. */
  readonly sharesSchemas: (signal: AbortSignal) => Promise<boolean>;
  readonly tables: Pick<Tables, "isWanted" | "hasLoggedCascades" | "witness" | "forgetWitnessed">;
  /** The structure that rows are read with now. Null if none is known yet, or if shards wait. */
  readonly tracked: (schema: string, table: string) => TableDefinition | null;
  readonly filterRisks: FilterRisks;
  /** The target may be meant to keep the table when the source drops or renames it. */
  readonly mayKeep: (schema: string, table: string) => boolean;
  readonly hasApplied: (position: Position) => boolean;
}

type Endpoints = Readonly<Record<"source" | "target", MysqlEndpoint>>;

const leftOver = "the target still has the table, which is gone or unreadable in the source";

const pollMs = 200;
const retryMs = 5000;
const roundTablesMax = 1000;
/** An operator, or the worker of another shard, may remove a difference at any time. */
const recheckMs = 5000;
const recheckMsPerTable = 100;
/** An operator may also bring a difference about, so all tables take turns. */
const routineMs = 30_000;
const routineTablesMax = 200;

export class DefinitionGuard {
  readonly #world: World;
  readonly #log: Logger;
  readonly #endpoints: Endpoints;
  readonly #rowWarnings: RowWarnings;
  /** All by `keyOf`. Each mark is a new object, which tells a comparison that it is out of date. */
  readonly #marked = new Map<string, PlaceName>();
  /** The marks of the first listing. The prechecks have seen those tables. */
  readonly #firstMarks = new WeakSet<PlaceName>();
  readonly #warned = new Map<string, { readonly place: PlaceName; readonly warnings: readonly CodedError[] }>();
  readonly #known = new Map<string, PlaceName>();
  /** Those that the target can hold. */
  readonly #sequences = new Map<string, PlaceName>();
  readonly #myisamTables = new Map<string, PlaceName>();
  readonly #keys = new KeyGuard();
  #targetWarnings: readonly CodedError[] = [];
  /** One mark for all schemas, since one query reads them. */
  #schemasMark: object | null = {};
  #schemaWarnings: readonly CodedError[] = [];
  /** Where the turns go on among the known tables. */
  #routineAt = 0;
  #isListed = false;
  /** A table can appear without a trace in the binlog, as when a dump is restored with `sql_log_bin = 0`. */
  #isListDue = true;
  #replication: Replication | null = null;
  #hasChanged: ((schema: string, table: string) => boolean) | null = null;
  #onApplied: (() => void) | null = null;

  constructor(world: World, log: Logger, endpoints: Endpoints, rowWarnings: RowWarnings) {
    this.#world = world;
    this.#log = log;
    this.#endpoints = endpoints;
    this.#rowWarnings = rowWarnings;
  }

  get sequences(): PlaceName[] {
    return [...this.#sequences.values()];
  }

  get myisamTables(): PlaceName[] {
    return [...this.#myisamTables.values()];
  }

  /** Call before a statement changes these tables in the target. */
  mark(places: readonly PlaceName[]): void {
    for (const { schema, name } of places) {
      const key = keyOf(schema, name);
      for (const tables of [this.#marked, this.#known]) tables.set(key, { schema, name });
      this.#replication?.tables.forgetWitnessed({ schema, name });
      for (const child of this.#keys.takeChildren({ schema, name })) this.#marked.set(keyOf(child.schema, child.name), { ...child });
    }
  }

  /** Call before a statement creates, alters or drops a schema. `emptied` loses its tables without the statement naming them. */
  markSchemas(emptied: string | null): void {
    this.#schemasMark = {};
    if (emptied !== null) this.mark([...this.#known.values(), ...this.sequences].filter(({ schema }) => schema === emptied));
  }

  /** Call whenever the applied position has moved. */
  noteApplied(): void {
    this.#onApplied?.();
  }

  /** For what no comparison of definitions finds. The warning stays until it is cleared. */
  warn(key: string, warning: () => CodedError): void {
    this.#rowWarnings.raise(key, warning);
  }

  /** The warning with that key; null if there is none. */
  standing(key: string): CodedError | null {
    return this.#rowWarnings.get(key);
  }

  /** Certain differences come before possible ones. `altered` are the tables whose rows are still to be compared; null if unknown. */
  status(altered: readonly PlaceName[] | null): Pick<SyncStatus, "warnings" | "uncomparedTables"> {
    const all = [...this.#warned].sort(([a], [b]) => (a < b ? -1 : 1)).flatMap(([, { warnings }]) => warnings);
    const possible = [...this.#rowWarnings.all, ...this.#targetWarnings, ...this.#keys.warnings, ...this.#schemaWarnings];
    const isCertain = (warning: CodedError): boolean => dmErrors.definitionDiffers.is(warning);
    const others = (altered ?? []).filter(({ schema, name }) => !this.#marked.has(keyOf(schema, name)));
    return {
      warnings: [...all.filter(isCertain), ...possible, ...all.filter((warning) => !isCertain(warning))],
      uncomparedTables: Math.max(
        this.#marked.size + others.length,
        this.#isListed && this.#schemasMark === null && altered !== null ? 0 : 1,
      ),
    };
  }

  async watch(replication: Replication, signal: AbortSignal): Promise<never> {
    this.#replication = replication;
    await using beside = new TaskGroup(signal);
    const { target, foldName } = replication;
    const report = (risks: WrittenTableRisks) => this.#noteTarget(risks);
    const written = () => this.#writtenTables(replication);
    beside.spawn((own) => watchTarget({ clock: this.#world.clock, log: this.#log, target, foldName, written, report }, own));
    return await this.#watchDefinitions(replication, beside.signal);
  }

  /** After replication has ended for good. Tables that the source `hasChanged` since cannot be compared, and keep their warnings. */
  async finish(hasChanged: (schema: string, table: string) => boolean, signal: AbortSignal): Promise<void> {
    if (this.#replication === null) return;
    const replication = { ...this.#replication, hasApplied: () => true };
    const { foldName } = replication;
    this.#hasChanged = hasChanged;
    do await this.#round(replication, false, [], signal);
    while (this.#nextMarked().size > 0);
    await using target = await this.#connect("target", signal);
    this.#noteTarget(await writtenTableRisks(target, this.#writtenTables(replication), foldName, signal, textOf));
  }

  /** Dropping a trigger or an event does not undo what it has written, so its warning is stored. */
  #noteTarget({ sameTables, programs }: WrittenTableRisks): void {
    this.#logNew(this.#targetWarnings, sameTables);
    this.#targetWarnings = sameTables;
    for (const risk of programs) if (this.#rowWarnings.get(risk.detail) === null) this.warn(risk.detail, () => risk);
  }

  /** The quoted names of the target's tables that replication writes. */
  #writtenTables({ router, tables }: Replication): Set<string> {
    const written = new Set<string>();
    for (const { schema, name } of this.#known.values()) {
      const route = router.route(schema, name);
      if (tables.isWanted(schema, name)) written.add(quoteTable(route.schema, route.table));
    }
    return written;
  }

  async #watchDefinitions(replication: Replication, signal: AbortSignal): Promise<never> {
    const { clock } = this.#world;
    const alarm = new StallAlarm("definitions", this.#rowWarnings);
    let recheckedMs = clock.monotonicMs();
    let routineDueMs = recheckedMs + routineMs;
    for (;;) {
      const warnedCount = this.#warned.size + this.#schemaWarnings.length;
      const isDue = warnedCount > 0 && clock.monotonicMs() > recheckedMs + recheckMs + recheckMsPerTable * warnedCount;
      try {
        const isRoutineDue = clock.monotonicMs() > routineDueMs;
        const routine = isRoutineDue ? this.#nextInTurn() : [];
        if (this.#isListDue || this.#marked.size > 0 || this.#schemasMark !== null || isDue || routine.length > 0)
          await this.#round(replication, isDue, routine, signal);
        if (isRoutineDue) routineDueMs = clock.monotonicMs() + routineMs;
        if (isDue) recheckedMs = clock.monotonicMs();
        alarm.passed();
      } catch (error) {
        signal.throwIfAborted();
        // Replication has its own connections and decides whether a server is lost. The tables stay marked.
        if (!isServerFault(error)) throw error;
        this.#log.warn("definitions are compared later", { error });
        alarm.failed(error);
        await clock.sleep(retryMs, signal);
      }
      await clock.sleep(pollMs, signal);
    }
  }

  #nextMarked(): Map<string, PlaceName> {
    const comparable = this.#marked.entries().filter(([, { schema, name }]) => this.#hasChanged?.(schema, name) !== true);
    return new Map(comparable.take(roundTablesMax));
  }

  #nextInTurn(): PlaceName[] {
    if (this.#routineAt >= this.#known.size) {
      this.#routineAt = 0;
      this.#isListDue = true;
    }
    const places = this.#known.values().drop(this.#routineAt).take(routineTablesMax).toArray();
    this.#routineAt += places.length;
    return places;
  }

  async #round(replication: Replication, withWarned: boolean, routine: readonly PlaceName[], signal: AbortSignal): Promise<void> {
    const schemasMark = this.#schemasMark;
    const { read, schemas, end, hasCascades, source } = await this.#readSource(replication, withWarned, routine, signal);
    await this.#untilApplied(replication, end, signal);
    await using target = await this.#connect("target", signal);
    const targetLogsCascades = await logsCascades(target, signal);
    for (const { place, shown } of read) this.#keys.noteRead(place, shown?.definition ?? null);
    const migration: Migration = {
      source,
      target,
      logsCascades: { source: hasCascades, target: targetLogsCascades },
      definitionOf: replication.tracked,
      routesWithin: replication.isOwnSource ? replication.router : null,
      replication: {
        isMigrated: (schema, table) => replication.tables.isWanted(schema, table),
        cascadesUpdates: (table) => this.#keys.cascadesUpdates(table),
        filterRisks: replication.filterRisks,
      },
    };
    const keyWarnings = this.#keys.warnings;
    await this.#keys.judgeCascades(migration, () => this.#writtenTables(replication), replication.foldName, signal);
    for (const { place, mark, shown: found, isHidden } of read) {
      const key = keyOf(place.schema, place.name);
      // A statement that was under way when the table was read may have shown it to be an online tool's.
      const shown = replication.tables.isWanted(place.schema, place.name) ? found : null;
      if (this.#marked.get(key) !== mark) continue;
      const isLeft = shown === null && !isHidden && (await this.#isLeftOver(replication, place, target, signal));
      const {
        warnings,
        there,
        storageNotes = [],
      }: Findings = shown === null ? { warnings: [], there: null } : await findingsOf(migration, replication, shown, signal);
      if (isLeft) warnings.push(dmErrors.definitionDiffers([quoteTable(place.schema, place.name), [leftOver]]));
      if (this.#marked.get(key) !== mark) continue;
      this.#marked.delete(key);
      for (const note of mark === undefined || this.#firstMarks.has(mark) ? [] : storageNotes)
        this.warn(note, () => dmErrors.storageDiffers([quoteTable(place.schema, place.name), note]));
      if (isHidden && replication.tracked(place.schema, place.name) !== null)
        this.warn(`hidden ${key}`, () => dmErrors.hiddenTable([quoteTable(place.schema, place.name)]));
      else this.#rowWarnings.withdraw(`hidden ${key}`);
      if (shown === null) this.#known.delete(key);
      else replication.tables.witness(shown.definition);
      this.#keys.noteCompared(place, shown?.definition ?? null, there);
      this.#note(place, warnings);
    }
    this.#keys.judgeOrder(migration);
    this.#logNew(keyWarnings, this.#keys.warnings);
    if (schemas === null) return;
    const warnings = await schemaRisks(target, schemas, replication.target.metaSchema, replication.foldName, signal, textOf);
    if (this.#schemasMark !== schemasMark) return;
    this.#schemasMark = null;
    this.#logNew(this.#schemaWarnings, warnings);
    this.#schemaWarnings = warnings;
  }

  /** For a table that the source does not show. */
  async #isLeftOver(replication: Replication, { schema, name }: PlaceName, target: Connection, signal: AbortSignal): Promise<boolean> {
    const { tables, router, foldName, mayKeep } = replication;
    const route = router.route(schema, name);
    if (!tables.isWanted(schema, name) || mayKeep(schema, name)) return false;
    if ((await showTable(target, { schema: route.schema, name: route.table }, signal)) === null) return false;
    const others = this.#known.values().filter((other) => other.schema !== schema || other.name !== name);
    return !others.some((other) => foldName(tableName(router.route(other.schema, other.name))) === foldName(tableName(route)));
  }

  async #untilApplied({ hasApplied }: Replication, end: Position, signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onApplied = () => {
      if (hasApplied(end)) resolve();
    };
    this.#onApplied();
    try {
      await unlessAborted(promise, signal);
    } finally {
      this.#onApplied = null;
    }
  }

  /** A server shows a change only once it is logged, so the definitions hold nothing that comes after `end`. */
  async #readSource(replication: Replication, withWarned: boolean, routine: readonly PlaceName[], signal: AbortSignal) {
    const { tables, target, sharesSchemas } = replication;
    await using source = await this.#connect("source", signal);
    for (const { schema, table, kind } of this.#isListDue ? await listTables(source, signal) : []) {
      const isNew = !this.#isListed || !this.#known.has(keyOf(schema, table));
      if (!isNew || !tables.isWanted(schema, table)) continue;
      if (kind === "sequence" && takesSequences(target)) this.#sequences.set(keyOf(schema, table), { schema, name: table });
      else this.#markListed({ schema, name: table });
    }
    this.#isListed = true;
    this.#isListDue = false;
    const places = this.#nextMarked();
    if (withWarned) for (const [key, { place }] of this.#warned) places.set(key, place);
    for (const place of routine) places.set(keyOf(place.schema, place.name), place);
    const read = [];
    for (const [key, place] of places) {
      const mark = this.#marked.get(key);
      const isWanted = tables.isWanted(place.schema, place.name);
      const shown = isWanted ? await showTable(source, place, signal) : null;
      if (shown !== null && tableKind(shown.definition) === "sequence" && takesSequences(target)) this.#sequences.set(key, place);
      else this.#sequences.delete(key);
      if (shown?.definition.engine?.toLowerCase() === "myisam") this.#myisamTables.set(key, place);
      else this.#myisamTables.delete(key);
      const isHidden = isWanted && shown === null && !(await mayRead(source, bytesOf(quoteTable(place.schema, place.name)), signal));
      read.push({ place, mark, shown, isHidden });
    }
    const present = read.flatMap(({ place, shown }) => (shown === null ? [] : place));
    await warnOfUnloggedTables(source, present, this.#rowWarnings, signal);
    const withSchemas = this.#schemasMark !== null || (withWarned && this.#schemaWarnings.length > 0);
    const readSchemas = async () => ((await sharesSchemas(signal)) ? [] : readRoutedSchemas(source, replication, signal, textOf));
    const schemas = withSchemas ? await readSchemas() : null;
    const hasCascades = await tables.hasLoggedCascades(source, signal);
    const { flavor, serverVersion, isTiDB } = source;
    return { read, schemas, hasCascades, source: { flavor, serverVersion, isTiDB }, end: await currentPosition(source, signal) };
  }

  #markListed(place: PlaceName): void {
    const key = keyOf(place.schema, place.name);
    const isFirst = !this.#isListed && !this.#marked.has(key);
    this.mark([place]);
    if (isFirst) this.#firstMarks.add(this.#marked.get(key) as PlaceName);
  }

  /** Servers print the default of a TIMESTAMP in the session's zone. */
  #connect(server: keyof Endpoints, signal: AbortSignal): Promise<Connection> {
    return openConnection(this.#world, this.#endpoints[server], { mode: "bytes", signal, session: { time_zone: "+00:00" } });
  }

  #note(place: PlaceName, warnings: readonly CodedError[]): void {
    const key = keyOf(place.schema, place.name);
    this.#logNew(this.#warned.get(key)?.warnings ?? [], warnings);
    if (warnings.length === 0) this.#warned.delete(key);
    else this.#warned.set(key, { place, warnings });
  }

  #logNew(before: readonly CodedError[], warnings: readonly CodedError[]): void {
    const logged = new Set(before.map(({ message }) => message));
    for (const error of warnings) if (!logged.has(error.message)) this.#log.warn("a table may differ in the target", { error });
  }
}

interface Findings {
  readonly warnings: CodedError[];
  readonly there: TableDefinition | null;
  readonly storageNotes?: readonly string[];
}

async function findingsOf(migration: Migration, { tracked, ...names }: Replication, own: Shown, signal: AbortSignal): Promise<Findings> {
  const { target } = migration;
  const { schema, name } = own.definition;
  if (tableKind(own.definition) === "sequence" && !takesSequences(target))
    return { warnings: [dmErrors.sequenceOmitted([quoteTable(schema, name)])], there: null };
  const { there, warning, storageNotes } = await compareDefinition(own, target, names, signal);
  const warnings = warning === null ? [] : [warning];
  const misread = misreadColumns(tracked(schema, name) ?? own.definition, own.definition, own.flavor);
  if (misread.length > 0) warnings.push(dmErrors.outdatedStructure([quoteTable(schema, name), misread.join(", ")]));
  for (const { column, value } of names.router.route(schema, name).extracted)
    if (value === "") warnings.push(dmErrors.emptyExtract([quoteTable(schema, name), column]));
  if (there === null) return { warnings, there };
  warnings.push(...(await tableRisks(own.definition, there, migration, signal)), ...memberRisks(own.definition, there));
  return { warnings, there, storageNotes };
}
