/**
 * A batch of net changes as lanes: lists of statements, each for one transaction, that may run at the same time.
 *
 *   lane 0:  what must keep an order: tables without a key, rows that hand a unique value to each other
 *   lane n:  the rest, cut so that lanes are about equally long and each has neighbouring keys
 *
 * In every lane rows are removed before rows are put.
 */

import type { ByteString, Row } from "@skein/mysql";
import { advanceCounter } from "./advance-counter.ts";
import { copiesIn, countedInserts, type RemovalList, removalLists } from "./counted-rows.ts";
import { maySeemUnchanged } from "./equal-documents.ts";
import type { CountedChanges, Entry, NetChanges, SerialChange } from "./net-changes.ts";
import { isUpserted } from "./own-columns.ts";
import { hasAll } from "./partial-rows.ts";
import type { PlanColumn } from "./plan-column.ts";
import { obstacles, rivals } from "./rows-in-the-way.ts";
import { serialStatements } from "./serial-statements.ts";
import { type FoundRows, SoughtRows } from "./sought-rows.ts";
import { StatementGroups, type StatementLimits } from "./statement-groups.ts";
import { keyOf } from "./table-key.ts";
import { numberIn, type TablePlan } from "./table-plan.ts";

export interface BatchLimits extends StatementLimits {
  /** The maximum number of lanes. */
  readonly lanesMax: number;
  /** Fewer rows than this are not worth another lane. */
  readonly laneRowsMin: number;
}

export interface Lane {
  /** Built on first use: a batch as a whole would keep the process busy for long. */
  readonly statements: readonly ByteString[];
  /** Rows of tables without a key, to be removed before the statements run. */
  readonly removals: readonly RemovalList[];
  /** The lane in the order of execution. With GTIDs, MySQL refuses a write to MyISAM once the transaction has written to InnoDB. */
  readonly parts: readonly Pick<Lane, "statements" | "removals">[];
  /** Builds the safe-mode form of the statements, which can be replayed after a partial run. */
  repeat(): readonly ByteString[];
  /** After `removals` and `statements` have run: see `SoughtRows`. */
  misses(found: FoundRows): TablePlan[][];
  /** Source tables whose changes in this lane are right only when they run once; without any the lane may be repeated. */
  readonly onceTables: readonly SourceTable[];
  readonly rowCount: number;
  /** A rollback undoes all of it. */
  readonly isTransactional: boolean;
  /** Tables of the target, quoted, that may refuse a row because their key is stricter than the source's. */
  readonly stricterTables: readonly ByteString[];
}

export interface SourceTable {
  readonly schema: string;
  readonly table: string;
}

interface LaneWork {
  readonly items: Item[];
  readonly serial: readonly SerialChange[];
  readonly counted: ReadonlyMap<TablePlan, CountedChanges>;
  /** Short-lived rows that must still advance the target's counter. */
  readonly passing: PassingRow[];
}

type PassingRow = Pick<Entry, "plan" | "image">;

interface Item {
  readonly entry: Entry;
  readonly isSafe: boolean;
  /** Only some of the row's columns are known. */
  readonly isPatch: boolean;
}

export function planBatch(changes: NetChanges, limits: BatchLimits): Lane[] {
  const counted = new Map([...changes.counted].filter(([, { inPlace }]) => inPlace === null));
  const serial = [...changes.counted.values()].flatMap(({ inPlace }) => inPlace ?? []).concat(changes.serial);
  const ordered: LaneWork = { items: [], serial, counted, passing: [] };
  let isOnce = changes.serial.length > 0 || changes.counted.size > 0;
  const free: Item[] = [];
  for (const { entries, isSafe } of changes.tables.values()) {
    const items: Item[] = [];
    const passing = new PassingNumber();
    let uniques = 0;
    for (const entry of entries.values()) {
      if (entry.before === null && entry.after === null) {
        passing.see(entry);
        if (!isSafe) continue; // came and went
      } else if (entry.after !== null) passing.put(entry.after.plan, entry.after.row);
      items.push({ entry, isSafe, isPatch: changes.hasPatches && entry.after !== null && !hasAll(entry.after.plan, entry.after.row) });
      // A replay could hit a unique value that has since moved to another row, which looks like a real collision.
      isOnce ||= entry.plan.hasStricterKey;
      uniques ||= entry.plan.uniques.length;
    }
    if (passing.highest !== null) ordered.passing.push(passing.highest);
    items.sort(byKey);
    if (uniques === 0) for (const item of items) free.push(item);
    else {
      const bound = findBound(items);
      for (const item of items) (bound.has(item.entry) ? ordered.items : free).push(item);
    }
  }
  for (const [plan, { rows }] of counted) {
    if (plan.counterIndex < 0) continue;
    const passing = new PassingNumber();
    for (const { row, count } of rows.values()) {
      if (count === 0) passing.see({ plan, image: row });
      else passing.put(plan, row);
    }
    if (passing.highest !== null) ordered.passing.push(passing.highest);
  }
  // Tables without a key must commit together with their progress, so they all share one transaction.
  if (isOnce) ordered.items.push(...free.splice(0));
  const works: LaneWork[] = [];
  if (ordered.items.length > 0 || isOnce || ordered.passing.length > 0) works.push(ordered);
  const laneCount = Math.max(1, Math.min(limits.lanesMax - works.length, Math.ceil(free.length / limits.laneRowsMin)));
  if (free.length > 0 && free.length <= limits.laneRowsMin && works.length > 0) ordered.items.push(...free);
  else if (free.length > 0) {
    const size = Math.ceil(free.length / laneCount);
    for (let at = 0; at < free.length; at += size)
      works.push({ items: free.slice(at, at + size), serial: [], counted: new Map(), passing: [] });
  }
  return works.map((work) => new PlannedLane(work, limits));
}

class PlannedLane implements Lane {
  readonly #work: LaneWork;
  readonly #limits: BatchLimits;
  readonly onceTables: readonly SourceTable[];
  readonly rowCount: number;
  readonly isTransactional: boolean;
  readonly removals: readonly RemovalList[];
  readonly parts: readonly PlannedLane[];
  readonly #sought = new SoughtRows();
  #usual: readonly ByteString[] | null = null;

  constructor(work: LaneWork, limits: BatchLimits) {
    this.#work = work;
    this.#limits = limits;
    this.onceTables = sourceTables(work);
    const kinds = new Set([...plansOf(work)].map(({ isTransactional }) => isTransactional));
    this.isTransactional = !kinds.has(false);
    this.parts = kinds.size > 1 ? [false, true].map((kind) => new PlannedLane(partOf(work, kind), limits)) : [this];
    this.removals = this.parts.length > 1 ? this.parts.flatMap(({ removals }) => removals) : removalLists(work.counted, limits);
    for (const list of this.removals) if (work.counted.get(list.plan)?.isSafe === false) this.#sought.add(list.plan, copiesIn(list));
    this.rowCount = work.items.length + work.serial.length + [...work.counted.values()].reduce((sum, { rows }) => sum + rows.size, 0);
  }

  get statements(): readonly ByteString[] {
    this.#usual ??=
      this.parts.length > 1 ? this.parts.flatMap(({ statements }) => statements) : laneStatements(this.#work, this.#limits, this.#sought);
    return this.#usual;
  }
  get stricterTables(): readonly ByteString[] {
    return [...new Set([...plansOf(this.#work)].filter((plan) => plan.hasStricterKey).map(({ target }) => target))];
  }

  repeat(): readonly ByteString[] {
    return this.parts.flatMap((part) => laneStatements(part.#work, this.#limits, null));
  }

  misses(found: FoundRows): TablePlan[][] {
    return this.parts.flatMap((part) => part.#sought.misses(found));
  }
}

function plansOf({ items, serial, counted, passing }: LaneWork): Set<TablePlan> {
  const plans = new Set(counted.keys());
  for (const { entry } of items) plans.add(entry.plan);
  for (const { plan } of [...serial, ...passing]) plans.add(plan);
  return plans;
}

/** The part without transactions comes first. */
function partOf(work: LaneWork, isTransactional: boolean): LaneWork {
  const { items, serial, counted, passing } = work;
  const isRefused = [...plansOf(work)].some(({ refusesSavepoints }) => refusesSavepoints);
  const usable = (plan: TablePlan) => (isRefused ? { ...plan, hasSavepoints: false } : plan);
  const belongs = ({ plan }: { readonly plan: TablePlan }) => plan.isTransactional === isTransactional;
  return {
    items: items.filter(({ entry }) => belongs(entry)),
    serial: serial.filter(belongs),
    counted: new Map([...counted].filter(([plan]) => belongs({ plan })).map(([plan, rows]) => [usable(plan), rows])),
    passing: passing.filter(belongs).map(({ plan, image }) => ({ plan: usable(plan), image })),
  };
}

function sourceTables({ items, serial, counted }: LaneWork): SourceTable[] {
  const plans = new Set(counted.keys());
  for (const { plan } of serial) plans.add(plan);
  const serialTargets = new Set([...plans].map(({ target }) => target));
  for (const { entry } of items) {
    if (entry.plan.hasStricterKey || serialTargets.has(entry.plan.target)) plans.add(entry.plan).add(entry.after?.plan ?? entry.plan);
  }
  const found = new Map<string, SourceTable>();
  for (const { sourceSchema: schema, sourceTable: table } of plans) found.set(keyOf(schema, table), { schema, table });
  return [...found.values()];
}

/**
 * The highest auto-increment id of a deleted row, if it exceeds those of all inserted rows. The source never reuses it, and neither may the
 * target if it takes over.
 */
class PassingNumber {
  #highest: { readonly entry: PassingRow; readonly number: number | bigint } | null = null;
  #put: number | bigint = 0;

  get highest(): PassingRow | null {
    return this.#highest !== null && this.#highest.number > this.#put ? this.#highest.entry : null;
  }

  see(entry: PassingRow): void {
    const number = numberIn(entry.plan, entry.image);
    if (number !== null && (this.#highest === null || number > this.#highest.number)) this.#highest = { entry, number };
  }

  put(plan: TablePlan, row: Row): void {
    const number = numberIn(plan, row);
    if (number !== null && number > this.#put) this.#put = number;
  }
}

/** Neighbours in the target's index are handled together; for texts any fixed order will do. */
function byKey(a: Item, b: Item): number {
  for (const part of a.entry.plan.key ?? []) {
    const index = (a.entry.plan.columns[part] as PlanColumn).sourceIndex;
    const left = a.entry.image[index] ?? 0;
    const right = b.entry.image[index] ?? 0;
    if (left !== right) return left < right ? -1 : 1;
  }
  return 0;
}

/**
 * Entries where one releases a unique value that another takes. Safe mode also deletes a row that came and went, and so hits any row
 * whose key is another spelling of its own.
 */
function findBound(items: readonly Item[]): Set<Entry> {
  const bound = new Set<Entry>();
  const uniqueCount = Math.max(...items.map(({ entry }) => entry.plan.uniques.length));
  const cameAndWent = ({ before, after }: Entry) => before === null && after === null;
  const hasPassing = items.some(({ entry }) => cameAndWent(entry));
  for (let number = 0; number < uniqueCount; number++) {
    const givers = new Map<string, Entry[]>();
    const moving: Entry[] = [];
    const takers: { readonly entry: Entry; readonly value: string }[] = [];
    let isUnknown = false;
    for (const { entry } of items) {
      if (!hasPassing && isSameKey(entry, number)) continue;
      const given = cameAndWent(entry) ? { plan: entry.plan, row: entry.image } : entry.before;
      const from = given === null ? null : given.plan.uniques[number]?.fold(given.row);
      const to = entry.after === null ? null : entry.after.plan.uniques[number]?.fold(entry.after.row);
      if (from === null && to === null) continue;
      moving.push(entry);
      if (from === undefined || to === undefined) isUnknown = true;
      if (typeof from === "string") {
        const others = givers.get(from);
        if (others === undefined) givers.set(from, [entry]);
        else others.push(entry);
      }
      if (typeof to === "string") takers.push({ entry, value: to });
    }
    if (isUnknown) for (const entry of moving) bound.add(entry);
    for (const { entry, value } of takers) {
      for (const giver of givers.get(value) ?? []) {
        if (giver === entry) continue;
        bound.add(giver);
        bound.add(entry);
      }
    }
  }
  return bound;
}

/** Byte for byte the same values in a unique key. */
function isSameKey({ before, after }: Entry, unique: number): boolean {
  if (before === null || after === null || before.plan !== after.plan) return false;
  const columns = before.plan.uniques[unique]?.columns ?? null;
  if (columns === null) return false;
  return columns.every((part) => {
    const index = (before.plan.columns[part] as PlanColumn).sourceIndex;
    return before.row[index] === after.row[index];
  });
}

function movesUniqueValue(entry: Entry): boolean {
  return entry.plan.uniques.some((_, number) => !isSameKey(entry, number));
}

/** `sought` is null for a repeat. */
function laneStatements({ items, serial, counted, passing }: LaneWork, limits: BatchLimits, sought: SoughtRows | null): ByteString[] {
  const isRepeat = sought === null;
  const removals = new StatementGroups(limits);
  const puts = new StatementGroups(limits);
  const updates = new Updates();
  const patches: SerialChange[] = [];
  for (const { entry, isSafe, isPatch } of items) {
    const { before, after } = entry;
    const safe = isSafe || isRepeat;
    if (after === null) {
      removals.add("delete", entry.plan, entry.image);
      if (!safe && !entry.plan.mayBeDeletedTwice) sought.add(entry.plan, 1);
    } else if (isPatch) patches.push({ plan: after.plan, before: entry.image, after: after.row, isSafe });
    else if (after.plan.plainInserts) {
      if (safe && after.plan.key !== null) removals.add("delete", after.plan, after.row);
      if (before !== null && before.plan.key !== null) removals.add("delete", before.plan, before.row);
      puts.add("insert", after.plan, after.row);
    } else if (safe && after.plan.hasStricterKey) {
      removals.add("delete", after.plan, after.row);
      puts.add("insert", after.plan, after.row);
    } else if (safe && isUpserted(after.plan)) {
      removals.deleteWhere(after.plan, rivals(after.plan, after.row, after.row));
      puts.add("update", after.plan, after.row, after.plan.columns);
    } else if (safe) {
      removals.deleteWhere(after.plan, obstacles(after.plan, after.row));
      puts.add("replace", after.plan, after.row);
    } else if (before === null) puts.add("insert", after.plan, after.row);
    else if (before.plan !== after.plan || movesUniqueValue(entry) || maySeemUnchanged(after.plan, before.row, after.row)) {
      removals.add("delete", before.plan, before.row);
      sought.add(before.plan, 1);
      puts.add("insert", after.plan, after.row);
    } else updates.add(after.plan, before.row, after.row);
  }
  updates.addTo(puts);
  const ordered = [...patches, ...serial];
  for (const { plan, before, after, isSafe } of ordered)
    if (before !== null && !isSafe && (after !== null || !plan.mayBeDeletedTwice)) sought?.add(plan, 1);
  const net = [...countedInserts(counted, limits), ...removals.statements(), ...puts.statements()];
  // Before the ordered changes, which may bring a passing row back.
  const seen = passing.flatMap(({ plan, image }) => advanceCounter(plan, image, limits));
  return [...net, ...seen, ...serialStatements(ordered, limits, isRepeat)];
}

/** A table's updates share their statements, whichever columns each changes: with few rows, statements are what takes the time. */
class Updates {
  readonly #tables = new Map<TablePlan, { readonly rows: Row[]; readonly changed: Set<PlanColumn> }>();

  add(plan: TablePlan, before: Row, after: Row): void {
    const table = this.#tables.get(plan) ?? { rows: [], changed: new Set<PlanColumn>() };
    let isChanged = false;
    for (const column of plan.columns) {
      const { sourceIndex: index } = column;
      if (index < 0 || (Object.is(before[index], after[index]) && !plan.mayBeStale)) continue;
      table.changed.add(column);
      isChanged = true;
    }
    if (isChanged && table.rows.push(after) === 1) this.#tables.set(plan, table);
  }

  addTo(groups: StatementGroups): void {
    for (const [plan, { rows, changed }] of this.#tables) {
      // The target would change a touched column itself.
      const assigned = plan.columns.filter((column) => changed.has(column) || (column.isTouched && column.sourceIndex >= 0));
      for (const row of rows) groups.add("update", plan, row, assigned);
    }
  }
}
