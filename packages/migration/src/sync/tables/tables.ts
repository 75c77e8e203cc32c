/** Resolves each table in the binlog: its current definition, target table, row decoder, write plan and filters. */

import {
  type Connection,
  columnType,
  createRowDecoder,
  type DdlStatement,
  dialectOf,
  hasHiddenPeriod,
  isRowEnd,
  type Position,
  quoteTable,
  quoteText,
  type RowDecoder,
  type RowsEvent,
  type SchemaTracker,
  statementTables,
  type TableDefinition,
  type TableMap,
} from "@skein/mysql";
import { tableKind } from "../../copy/core/row-rules.ts";
import { listTables, logsCascades } from "../../copy/source/source.ts";
import { dmErrors } from "../../errors.ts";
import type { ExpressionFilter, RowFilter } from "../../expression/core/expression-filter.ts";
import type { EventFilter, FilterDecision } from "../../filter/core/event-filter.ts";
import type { OnlineDdl } from "../../filter/core/online-ddl.ts";
import { isSystemSchema, type TableFilter } from "../../filter/core/table-filter.ts";
import type { Member, TableRef } from "../../shard/core/group.ts";
import type { Landmark } from "../../target/checkpoint-store.ts";
import type { RefuseOwnSource } from "../../target/own-source.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import { hasJsonTable, hasLongTimestamps } from "../ddl/server-defaults.ts";
import type { EventPlace, LogOrder } from "../log/core/log-order.ts";
import { foldedKeyOf, keyOf } from "../rows/core/table-key.ts";
import { planTable, type TablePlan, underFilters } from "../rows/core/table-plan.ts";
import { lacksMembers, withLoggedCharsets } from "./core/first-structure.ts";
import { withLoggedKinds, withLoggedRoom } from "./core/logged-types.ts";
import { PastStructures, type PastStructuresOptions } from "./past-structures.ts";

/** The positions at which the full copy read each table. */
export interface CopyWatermarks {
  /** Where the copy began. What happened to whole databases since then is only in the binlog. Default: `lowest`. */
  readonly begin?: Position;
  /** The rows of every table are from here or later. */
  readonly lowest: Position;
  /** Every table that was there at this position is known. */
  readonly end: Position;
  readonly tables?: readonly { readonly schema: string; readonly table: string }[];
  /** The source's binlog when the copy began; dumps of other tools do not tell. */
  readonly landmark?: Landmark | undefined;
  /** Null if the copy does not know this table. */
  table(
    schema: string,
    table: string,
  ): {
    readonly low: Position;
    readonly high: Position;
    /** At the low watermark. */
    readonly definition: TableDefinition | null;
    readonly isTargetOurs?: boolean;
    readonly hadRows?: boolean;
  } | null;
}

export interface TableState {
  readonly schema: string;
  readonly table: string;
  readonly map: TableMap;
  /** Null if the table's rows are not replicated. */
  readonly rows: {
    readonly plan: TablePlan;
    readonly decoder: RowDecoder;
    /** The index of a system-versioned table's row-end column. */
    readonly periodEnd: number | null;
    /** Null if no expression filter applies to this table. */
    readonly filter: RowFilter | null;
    readonly decisions: Readonly<Record<RowsEvent["action"], FilterDecision>>;
  } | null;
  /** Up to here its rows came with the copy. */
  readonly copiedUntil: Position | null;
  /** From `copiedUntil` to here the copy may have seen some of the changes. */
  readonly safeUntil: Position | null;
}

export interface TablesOptions extends PastStructuresOptions {
  readonly order: LogOrder;
  readonly tracker: SchemaTracker;
  readonly readPattern: (place: PlaceName, signal: AbortSignal) => Promise<TableDefinition | null>;
  readonly filter: TableFilter;
  readonly eventFilter: EventFilter;
  readonly expressionFilter: ExpressionFilter;
  /** The copy has left rows out. */
  readonly isPartialCopy?: boolean;
  /** Null if `online-ddl` is off. */
  readonly online: OnlineDdl | null;
  /** Structures of an earlier run at the checkpoint, by `keyOf`. */
  readonly saved: ReadonlyMap<string, TableDefinition | null>;
  readonly copy: CopyWatermarks | null;
  readonly refuseOwnSource?: RefuseOwnSource | null;
  readonly onWitnessed?: () => void;
  /** Null without `shard-mode`. */
  readonly shards: {
    readonly isPessimistic: boolean;
    admit(definition: TableDefinition): Promise<void>;
    member(table: TableRef): Member | undefined;
  } | null;
}

export class Tables {
  readonly #options: TablesOptions;
  readonly #past: PastStructures;
  readonly #states = new Map<string, TableState>();
  /** Structures that were read and are not in the checkpoint yet. */
  readonly #unsaved = new Map<string, TableDefinition>();
  /** See `witness`. They are not in the checkpoint yet either. */
  readonly #witnessed = new Map<string, TableDefinition>();
  /** The keys of the tables that rows were read for, each with the last `markWritten` before that. */
  readonly #written = new Map<string, number>();
  /** A key that is joined anew has to be hashed anew. */
  readonly #keys = new WeakMap<TableMap, string>();
  #mark = 0;

  constructor(options: TablesOptions) {
    this.#options = options;
    this.#past = new PastStructures(options);
  }

  /** The cached resolution, if the table map is unchanged and the full copy does not include this change. */
  cached(map: TableMap, at: EventPlace): TableState | undefined {
    let key = this.#keys.get(map);
    if (key === undefined) {
      key = keyOf(map.schema, map.table);
      this.#keys.set(map, key);
    }
    const state = this.#states.get(key);
    if (state === undefined || (state.map !== map && state.map.fingerprint !== map.fingerprint)) return undefined;
    if (state.copiedUntil !== null && this.#options.order.isCovered(at, state.copiedUntil)) return undefined;
    this.#written.set(key, this.#mark);
    return state;
  }

  /** `loggedSeconds`: when its rows were logged, by the source's clock. */
  async resolve(map: TableMap, loggedSeconds: number, signal: AbortSignal): Promise<TableState> {
    const { schema, table } = map;
    const isMigrated =
      this.isWanted(schema, table) && !(await this.#isOmittedSequence(map, signal)) && !(await this.#isLeftOut(map, signal));
    const state = isMigrated ? await this.#resolveWanted(map, loggedSeconds, signal) : skipped(map);
    this.#states.set(keyOf(schema, table), state);
    this.#written.set(keyOf(schema, table), this.#mark);
    return state;
  }

  /** According to the block-allow list. Always false for gh-ost and pt tables. */
  isWanted(schema: string, table: string): boolean {
    const { filter, online } = this.#options;
    if (isSystemSchema(schema)) return false;
    if (online?.isToolTable(schema, table)) return false;
    return filter.tableAllowed(schema, table);
  }

  /** Whether the change ending there is included in the full copy or irrelevant to it. */
  isCopied(schema: string, table: string, end: Position, gtid: string | null = null): boolean {
    const { copy, order } = this.#options;
    if (copy === null) return false;
    // The table was created and removed during the copy. Its rows are either gone or in a copied table.
    return order.isCovered({ end, gtid }, copy.table(schema, table)?.low ?? copy.end);
  }

  /** Whether the copy brought a table of this name to the target before the change ending there. */
  wasCopiedBefore(schema: string, table: string, end: Position): boolean {
    const { copy, filter } = this.#options;
    return copy?.table(schema, table) != null && filter.tableAllowed(schema, table) && !this.isCopied(schema, table, end);
  }

  /** The tables that the copy brought to the target after the change ending there. */
  copiedAfter(end: Position): readonly TableRef[] {
    const { copy } = this.#options;
    return (copy?.tables ?? []).filter(
      ({ schema, table }) => copy?.table(schema, table)?.definition != null && this.isCopied(schema, table, end),
    );
  }

  definitionsCopiedAfter(end: Position): TableDefinition[] {
    return this.copiedAfter(end).flatMap(({ schema, table }) => this.#options.copy?.table(schema, table)?.definition ?? []);
  }

  /** The names, in lower case, of the foreign keys and checks in this schema that the copy created after the change ending there. */
  constraintsCopiedAfter(schema: string, end: Position): string[] {
    return this.definitionsCopiedAfter(end)
      .filter((each) => each.schema === schema)
      .flatMap(({ foreignKeys, checks }) => [...foreignKeys, ...checks].map(({ name }) => name.toLowerCase()));
  }

  /** How the copy found the target's table. One that it has not copied was made by replication. */
  originOf(schema: string, table: string): { readonly isTargetOurs: boolean; readonly hadRows: boolean } {
    const copied = this.#options.copy?.table(schema, table);
    const { isTargetOurs = true, hadRows = false } = copied?.definition == null ? {} : copied;
    return { isTargetOurs, hadRows };
  }

  /** Whether the copy found the target's table empty, or made it. */
  hasOnlyCopiedRows(schema: string, table: string): boolean {
    return this.#options.copy?.table(schema, table)?.definition != null && !this.originOf(schema, table).hadRows;
  }

  /** The tables of this schema that the copy or replication has met. After a copy these are all, unless the copy was told to omit some. */
  seenIn(schema: string): { readonly names: readonly string[]; readonly isComplete: boolean } {
    const { copy, tracker } = this.#options;
    const names = [...this.recorded, ...tracker.tables(schema)].filter((each) => each.schema === schema).map(({ name }) => name);
    return { names, isComplete: copy?.tables !== undefined };
  }

  /** The tables of the copy, also those that were dropped since, and those whose structure goes with the checkpoint. */
  get recorded(): PlaceName[] {
    const { copy, saved } = this.#options;
    const copied = (copy?.tables ?? []).map(({ schema, table }) => ({ schema, name: table }));
    return [...copied, ...saved.values().filter((each) => each !== null), ...this.#unsaved.values()];
  }

  /** Whether replication has met the table, and no statement has dropped it since. */
  isTracked(schema: string, table: string): boolean {
    return (this.#options.tracker.table(schema, table) ?? this.#options.saved.get(keyOf(schema, table))) != null;
  }

  /** Whether the change ending there came before the copy's end. */
  isDuringCopy(end: Position): boolean {
    const { copy, order } = this.#options;
    return copy !== null && order.isCovered({ end, gtid: null }, copy.end);
  }

  /** Whether the copy may have read some of the table's rows after the change ending there. */
  mayBeCopied(schema: string, table: string, end: Position): boolean {
    const { copy, order } = this.#options;
    return copy !== null && order.isCovered({ end, gtid: null }, copy.table(schema, table)?.high ?? copy.end);
  }

  /** A structure in the tracker as it is before the statement at hand. `renamed` is what that statement calls the table. */
  async track(schema: string, table: string, signal: AbortSignal, renamed: PlaceName | null = null): Promise<TableDefinition | null> {
    const tracked = this.#options.tracker.table(schema, table);
    if (tracked !== undefined) return tracked;
    const definition = this.#known(schema, table) ?? (await this.#past.beforeStatement({ schema, name: table }, renamed, signal));
    if (definition !== null) await this.#adopt(definition, signal);
    return definition;
  }

  /**
   * Tracks a table that is not migrated, for the one statement that uses it as a pattern. The target's table of that name may be out of
   * date. Null if the source has changed it since.
   */
  async borrow(schema: string, table: string, signal: AbortSignal): Promise<Disposable | null> {
    const { tracker, pending, readPattern } = this.#options;
    if (this.isWanted(schema, table)) return null;
    const present = await readPattern({ schema, name: table }, signal);
    const changed = (await pending.list(signal)).flatMap((statement) =>
      statement.kind === "dropDatabase" ? [{ schema: statement.name, name: table }] : statementTables(statement),
    );
    const key = keyOf(schema, table);
    if (present === null || changed.some((each) => foldedKeyOf(each.schema ?? "", each.name) === foldedKeyOf(schema, table))) return null;
    tracker.removeTable(schema, table);
    await this.#adopt(present, signal);
    // Its later changes are not followed.
    this.#unsaved.delete(key);
    return { [Symbol.dispose]: () => tracker.removeTable(schema, table) };
  }

  /** The migrated tables where replication starts. Without a copy or a checkpoint, their structures can only be guessed. */
  async starting(signal: AbortSignal): Promise<{ readonly definition: TableDefinition; readonly isGuess: boolean }[]> {
    const { copy, saved } = this.#options;
    const found = [];
    // The copy's list is out of date once replication has run.
    for (const { schema, table } of (saved.size === 0 ? copy?.tables : undefined) ??
      (await listTables(await this.#options.source(), signal)).filter(({ kind }) => kind !== "sequence")) {
      if (!this.isWanted(schema, table)) continue;
      const known = this.#known(schema, table);
      const definition = known ?? (await this.#past.guess(schema, table, signal));
      if (definition !== null) found.push({ definition, isGuess: known === null });
    }
    return found;
  }

  /** What the source has done to its tables since the start, so that `starting` may lack some. Empty if that is a copy's list. */
  async changesSinceStart(signal: AbortSignal): Promise<DdlStatement[]> {
    const { copy, saved, pending } = this.#options;
    return saved.size === 0 && copy?.tables !== undefined ? [] : await pending.list(signal);
  }

  /**
   * The source has shown this structure at a position that replication has reached, and no statement has named the table since. That of
   * a table that was not copied would otherwise be worked out at its first change, when the source may have moved on.
   */
  witness(definition: TableDefinition): void {
    const { schema, name } = definition;
    if (this.#options.shards !== null || this.current(schema, name) !== null) return;
    this.#witnessed.set(keyOf(schema, name), definition);
    this.#options.onWitnessed?.();
  }

  /** Unlike the other unsaved structures, these cannot be found again by a run that repeats the binlog. */
  get hasWitnessed(): boolean {
    return this.#witnessed.size > 0;
  }

  /** Call before a statement changes the table. */
  forgetWitnessed({ schema, name }: PlaceName): void {
    this.#witnessed.delete(keyOf(schema, name));
  }

  /** The structures that a checkpoint has to keep from now on. */
  takeUnsaved(): TableDefinition[] {
    const unsaved = [...new Map([...this.#witnessed, ...this.#unsaved]).values()];
    this.#witnessed.clear();
    this.#unsaved.clear();
    return unsaved;
  }

  /** Call after a DDL to discard everything compiled from the definitions. `altered`: all that it changed in the target, if known. */
  forget(altered?: readonly PlaceName[]): void {
    this.#states.clear();
    this.#options.targets.forget(altered);
    this.#written.clear();
  }

  get repeatsCascades(): boolean {
    return this.#options.targets.repeatsCascades;
  }

  /** Whether the source logs its cascades, and no rows have come without theirs. */
  async hasLoggedCascades(source: Connection, signal: AbortSignal): Promise<boolean> {
    return !this.repeatsCascades && (await logsCascades(source, signal));
  }

  /** Plans keep the order of joined tables from now on, so the rows of earlier plans must be applied. */
  repeatCascades(): void {
    this.#options.targets.repeatCascades();
    this.forget();
  }

  /** The source's tables that go to this one, if rows were read for them that `forgetWritten` has not cleared. */
  writtenTo(target: PlaceName): PlaceName[] {
    return [...this.#states].flatMap(([key, { schema, table, rows }]) => {
      const route = rows === null || !this.#written.has(key) ? null : this.#options.router.route(schema, table);
      return route?.schema === target.schema && route.table === target.name ? { schema, name: table } : [];
    });
  }

  markWritten(): number {
    return this.#mark++;
  }

  /** The rows that were read before the mark were written by plans that fit. */
  forgetWritten(mark: number): void {
    for (const [key, last] of this.#written) if (last <= mark) this.#written.delete(key);
  }

  /** Reads it again, since another source may have changed the table. */
  presentTargetDefinition(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    return this.#options.targets.refresh(schema, table, signal);
  }

  targetDefinition(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    return this.#options.targets.get(schema, table, signal);
  }

  /** A filter that ignores all its rows may have ignored its CREATE too. */
  async #isLeftOut({ schema, table }: TableMap, signal: AbortSignal): Promise<boolean> {
    const { eventFilter, router } = this.#options;
    if (!eventFilter.ignoresAllRows(schema, table)) return false;
    const route = router.route(schema, table);
    return (await this.targetDefinition(route.schema, route.table, signal)) === null;
  }

  /** Sequences are created only in MariaDB targets, but their counters are logged as rows. */
  async #isOmittedSequence({ schema, table, columns }: TableMap, signal: AbortSignal): Promise<boolean> {
    const { sourceFlavor, target, router } = this.#options;
    if (sourceFlavor !== "mariadb" || target.flavor === "mariadb" || !fitsSequence(columns)) return false;
    const route = router.route(schema, table);
    if ((await this.targetDefinition(route.schema, route.table, signal)) !== null) return false;
    // The source may have dropped or renamed it since.
    const present = await this.#past.present(schema, table, signal);
    return present?.columns.length !== columns.length || tableKind(present) === "sequence";
  }

  async #resolveWanted(map: TableMap, loggedSeconds: number, signal: AbortSignal): Promise<TableState> {
    const { router, eventFilter, expressionFilter, copy, order } = this.#options;
    const { schema, table } = map;
    if (!eventFilter.ignoresAllRows(schema, table)) this.#options.refuseOwnSource?.(schema, table);
    const route = router.route(schema, table);
    const tracked = await this.#definitionFor(map, loggedSeconds, signal);
    const logged = tracked && withLoggedCharsets(withLoggedKinds(tracked, map), map);
    const definition = logged && withLoggedRoom(await this.#past.withCharsets(logged, loggedSeconds, signal), map);
    const unknown = (why: string) =>
      dmErrors.trackerTarget([quoteTable(route.schema, route.table), quoteTable(schema, table)], new Error(why));
    if (definition === null)
      throw unknown(
        "the source has changed or dropped the table since, and the binlog does not tell which columns and members these rows had",
      );
    if (lacksMembers(definition, map)) throw unknown("neither the binlog nor the target tells the members that an ENUM or SET had");
    await this.#options.shards?.admit(definition);
    const target = await this.targetDefinition(route.schema, route.table, signal);
    if (target === null) throw unknown("the target has no such table");
    const decide = (eventType: string) => eventFilter.decide({ schema, table, eventType });
    const copied = copy?.table(schema, table) ?? null;
    const server = this.#options.target;
    const role = await this.#options.targets.role(route.schema, route.table, signal);
    const jsonColumns = hasJsonTable(server) ? map.columns.flatMap(({ type }, at) => (type === columnType.json ? [at] : [])) : [];
    const plan = planTable(definition, target, route.extracted, role, dialectOf(server), {
      isFromMariadb: this.#options.sourceFlavor === "mariadb",
      jsonColumns,
      hasLongTimestamps: hasLongTimestamps(server),
      hasOwnCascades: role === "cascadesUpdates" && (await this.#options.targets.hasOwnCascades(signal)),
      hasOthersColumns: this.#options.shards?.isPessimistic === false,
    });
    const filter = expressionFilter.isEmpty ? null : expressionFilter.forTable(definition);
    const exactJson = plan.columns.filter(({ isExactJson }) => isExactJson).map(({ sourceIndex }) => sourceIndex);
    return {
      schema,
      table,
      map,
      rows: {
        plan: underFilters(plan, {
          skipsInserts: filter?.skipsInserts === true || decide("insert") === "ignore",
          mayBeStale: filter?.skipsUpdates === true || decide("update") === "ignore" || this.#options.isPartialCopy === true,
        }),
        decoder: createRowDecoder(map, definition, exactJson),
        periodEnd: periodEndOf(definition),
        filter,
        decisions: { insert: decide("insert"), update: decide("update"), delete: decide("delete") },
      },
      copiedUntil: copied?.low ?? null,
      safeUntil: copied === null || order.reaches(copied.low, copied.high) ? null : order.seenUntil(copied.high),
    };
  }

  async #definitionFor(map: TableMap, loggedSeconds: number, signal: AbortSignal): Promise<TableDefinition | null> {
    const { schema, table } = map;
    const tracked = this.#options.tracker.table(schema, table) ?? this.#known(schema, table);
    if (tracked !== undefined && tracked !== null) {
      await this.#adopt(tracked, signal);
      return tracked;
    }
    const definition = await this.#past.ofRows(map, loggedSeconds, signal);
    if (definition !== null) await this.#adopt(definition, signal);
    return definition;
  }

  /** As the source has it now, which may be after statements that replication has yet to reach. */
  present(schema: string, table: string, signal: AbortSignal): Promise<TableDefinition | null> {
    return this.#past.present(schema, table, signal);
  }

  /** Without asking a server. */
  current(schema: string, table: string): TableDefinition | null {
    return this.#options.tracker.table(schema, table) ?? this.#known(schema, table);
  }

  #known(schema: string, table: string): TableDefinition | null {
    const saved = this.#options.saved.get(keyOf(schema, table));
    const kept = saved === undefined ? this.#options.copy?.table(schema, table)?.definition : saved;
    return kept ?? this.#witnessed.get(keyOf(schema, table)) ?? null;
  }

  async #adopt(definition: TableDefinition, signal: AbortSignal): Promise<void> {
    const { tracker } = this.#options;
    if (tracker.table(definition.schema, definition.name) !== undefined) return;
    if (tracker.schema(definition.schema) === undefined) {
      // One table's settings imply nothing about future tables in the schema.
      const source = await this.#options.source();
      const { rows } = await source.query(
        `SELECT DEFAULT_CHARACTER_SET_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = ${quoteText(definition.schema)}`,
        signal,
      );
      const [charset, collation] = rows[0] ?? [];
      tracker.setSchema({ name: definition.schema, charset: charset ?? definition.charset, collation: collation ?? definition.collation });
    }
    tracker.setTable(definition);
    this.#unsaved.set(keyOf(definition.schema, definition.name), definition);
  }
}

/** Four values of the sequence's own type, then its step, its cache, whether it cycles, and its round. */
function fitsSequence(columns: TableMap["columns"]): boolean {
  const { longlong, tiny } = columnType;
  const own = columns[0]?.type;
  const types = [own, own, own, own, longlong, longlong, tiny, longlong];
  return columns.length === types.length && columns.every(({ type, nullable }, at) => type === types[at] && !nullable);
}

function periodEndOf(definition: TableDefinition): number | null {
  if (hasHiddenPeriod(definition)) return definition.columns.length + 1; // row_start, row_end
  const own = definition.columns.findIndex(isRowEnd);
  return own < 0 ? null : own;
}

function skipped(map: TableMap): TableState {
  return { schema: map.schema, table: map.table, map, rows: null, copiedUntil: null, safeUntil: null };
}
