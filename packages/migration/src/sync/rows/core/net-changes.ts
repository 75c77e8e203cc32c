/**
 * The net effect of a run of source transactions, row by row.
 *
 *   source:  insert a · update a · delete b · insert b' · update c (its key) …
 *   net:     a: was not, is   b: was, is (other values)   c: was, is not   c': was not, is
 *
 * A row that is identified by the target's key has one entry, whatever happened to it in between. Applying an entry needs no
 * order among entries, with one exception: a unique value must be given up before another row takes it. So a batch is applied
 * as "remove, then put" (`planBatch`), and the order of a key's changes is kept by there being only one (SPEC.md S1, S2).
 */
import type { Row } from "@skein/mysql";
import { hasAll, type PartialChange, patched } from "./partial-rows.ts";
import { numberIn, type TablePlan } from "./table-plan.ts";

export interface Entry {
  /** Before the batch; null if the row was not there. */
  readonly before: { readonly row: Row; readonly plan: TablePlan } | null;
  /** After the batch; null if the row is not there. With partial row images, it may be a patch. */
  after: { readonly row: Row; readonly plan: TablePlan } | null;
  /** An image of the row, for its key. */
  readonly image: Row;
  readonly plan: TablePlan;
}

export interface SerialChange {
  readonly plan: TablePlan;
  readonly before: Row | null;
  readonly after: Row | null;
  readonly isSafe: boolean;
}

/** The net change in the number of copies of a row, in a table without a key. */
export interface CountedRow {
  readonly row: Row;
  count: number;
}

export interface CountedChanges {
  /** Keyed by all values of the row. A count of 0 means that its changes cancel out. */
  readonly rows: ReadonlyMap<string, CountedRow>;
  /** One for each inserted copy, in the source's order. */
  readonly inserted: readonly CountedRow[];
  readonly isSafe: boolean;
  /** The changes one by one, if they are few and some are updates. A row that is updated keeps its place, as it does in the source. */
  readonly inPlace: readonly SerialChange[] | null;
}

/** Each update or delete scans the table. So does each row of a list that is this short. */
const inPlaceScansMax = 3;
const inPlaceChangesMax = 1000;

class Counted implements CountedChanges {
  readonly rows = new Map<string, CountedRow>();
  readonly inserted: CountedRow[] = [];
  isSafe = false;
  #changes: SerialChange[] | null = [];
  #scans = 0;

  get inPlace(): readonly SerialChange[] | null {
    return this.#changes?.some(({ before, after }) => before !== null && after !== null) === true ? this.#changes : null;
  }

  add(plan: TablePlan, before: Row | null, after: Row | null, isSafe: boolean): void {
    this.isSafe ||= isSafe;
    if (before !== null) this.#count(plan, before, -1);
    if (after !== null) this.inserted.push(this.#count(plan, after, 1));
    if (this.#changes === null) return;
    if (before !== null) this.#scans++;
    // A replay may not find the row, and must put it all the same.
    if (isSafe || plan.mayBeStale || this.#scans > inPlaceScansMax || this.#changes.length >= inPlaceChangesMax) this.#changes = null;
    else this.#changes.push({ plan, before, after, isSafe });
  }

  #count(plan: TablePlan, row: Row, by: 1 | -1): CountedRow {
    const image = plan.image(row);
    let counted = this.rows.get(image);
    if (counted === undefined) {
      counted = { row, count: 0 };
      this.rows.set(image, counted);
    }
    counted.count += by;
    return counted;
  }
}

/** A batch deletes before it inserts, so separate counts would leave a short-lived row behind. */
function hasSameImages(one: TablePlan, other: TablePlan): boolean {
  return (
    one.target === other.target &&
    one.sourceSchema === other.sourceSchema &&
    one.sourceTable === other.sourceTable &&
    one.columnList === other.columnList &&
    one.columns.every(({ sourceIndex }, at) => sourceIndex === other.columns[at]?.sourceIndex)
  );
}

export interface TableChanges {
  readonly entries: ReadonlyMap<string | number, Entry>;
  /** Some change of this batch is to be applied in safe mode: then all of this table's are. */
  readonly isSafe: boolean;
}

export class NetChanges {
  readonly #tables = new Map<string, { entries: Map<string | number, Entry>; isSafe: boolean }>();
  readonly #serial: SerialChange[] = [];
  readonly #counted = new Map<TablePlan, Counted>();
  /** Includes every plan. A rebuilt plan for the same rows shares the first one's counts. */
  readonly #countedOf = new Map<TablePlan, Counted>();
  /** Target tables whose remaining changes keep their order, because one had to. */
  readonly #ordered = new Set<string>();
  /** A MERGE table has changed. Any table without transactions may be a part of it, so their remaining changes keep their order. */
  #hasUnion = false;
  #hasPatches = false;
  #hasSharedKeys = false;
  #lastTarget = "";
  #lastTable: { entries: Map<string | number, Entry>; isSafe: boolean } | undefined;
  #changes = 0;

  get isEmpty(): boolean {
    return this.#changes === 0;
  }
  /** Row changes that went in. */
  get changeCount(): number {
    return this.#changes;
  }
  /** Rows that are held. */
  get rowCount(): number {
    let count = this.#serial.length;
    for (const { rows } of this.#counted.values()) count += rows.size;
    for (const { entries } of this.#tables.values()) count += entries.size;
    return count;
  }
  get hasPatches(): boolean {
    return this.#hasPatches;
  }
  /** Two source tables have written the same key of a merged table. */
  get hasSharedKeys(): boolean {
    return this.#hasSharedKeys;
  }
  get tables(): ReadonlyMap<string, TableChanges> {
    return this.#tables;
  }
  get counted(): ReadonlyMap<TablePlan, CountedChanges> {
    return this.#counted;
  }
  /** Changes that keep their order. */
  get serial(): readonly SerialChange[] {
    return this.#serial;
  }

  insert(plan: TablePlan, row: Row, isSafe: boolean): void {
    this.#changes++;
    if (plan.hasLooseCounter) this.#keepNumbers(plan, null, row);
    const isOrdered = this.#isOrdered(plan);
    if (plan.countsRows && !isOrdered) this.#countedFor(plan).add(plan, null, row, isSafe);
    else if (plan.identity === null || isOrdered) this.#serial.push({ plan, before: null, after: row, isSafe });
    else this.#put(plan.identity(row), plan, row, isSafe);
  }

  delete(plan: TablePlan, row: Row, isSafe: boolean): void {
    this.#changes++;
    if (plan.hasLooseCounter) this.#keepNumbers(plan, row, null);
    const isOrdered = this.#isOrdered(plan);
    if (plan.countsRows && !isOrdered) this.#countedFor(plan).add(plan, row, null, isSafe);
    else if (plan.identity === null || isOrdered) this.#serial.push({ plan, before: row, after: null, isSafe });
    else this.#remove(this.#table(plan, isSafe), plan.identity(row), plan, row);
  }

  update(plan: TablePlan, before: Row, after: Row, isSafe: boolean): void {
    this.#changes++;
    if (plan.hasLooseCounter) this.#keepNumbers(plan, before, after);
    const isOrdered = this.#isOrdered(plan);
    if (plan.countsRows && !isOrdered) return this.#countedFor(plan).add(plan, before, after, isSafe);
    if (plan.identity === null || isOrdered) {
      this.#serial.push({ plan, before, after, isSafe });
      return;
    }
    const entries = this.#table(plan, isSafe);
    const from = plan.identity(before);
    const to = plan.identity(after);
    if (from !== to) {
      this.#remove(entries, from, plan, before);
      return this.#put(to, plan, after, isSafe);
    }
    const entry = entries.get(to);
    if (entry === undefined) entries.set(to, { before: { row: before, plan }, after: { row: after, plan }, image: after, plan });
    // The other shard's insert collides in the target, unless this one gives the key up.
    else if (entry.before === null && isOtherShards(entry, plan)) this.#hasSharedKeys = true;
    else entry.after = { row: after, plan };
  }

  addPartial(plan: TablePlan, { before, after, needsOrder }: PartialChange, isSafe: boolean): void {
    if (needsOrder) this.#ordered.add(plan.target);
    if (before === null) this.insert(plan, after as Row, isSafe);
    else if (after === null) this.delete(plan, before, isSafe);
    else if (plan.identity === null || this.#isOrdered(plan) || hasAll(plan, after)) this.update(plan, before, after, isSafe);
    else this.#patch(plan, plan.identity(before), before, after, isSafe);
  }

  #patch(plan: TablePlan, key: string | number, before: Row, patch: Row, isSafe: boolean): void {
    const entries = this.#table(plan, isSafe);
    const entry = entries.get(key);
    const isRenumbered = plan.hasLooseCounter && numberIn(plan, patch) !== null;
    if (entry?.after != null && (entry.after.plan !== plan || isRenumbered))
      return this.addPartial(plan, { before, after: patch, needsOrder: true }, isSafe);
    this.#changes++;
    this.#hasPatches = true;
    if (entry === undefined) entries.set(key, { before: { row: before, plan }, after: { row: patch, plan }, image: before, plan });
    else if (entry.after !== null) entry.after = { row: patched(entry.after.row, patch), plan };
  }

  /** The target's counter must pass every id, so a change is not merged with an earlier one whose id it would hide. */
  #keepNumbers(plan: TablePlan, before: Row | null, after: Row | null): void {
    for (const row of [before, after]) {
      const entry = row === null || plan.identity === null ? undefined : this.#tables.get(plan.target)?.entries.get(plan.identity(row));
      if (entry !== undefined && hidesNumber(entry, after === null ? null : { row: after, plan })) this.#ordered.add(plan.target);
    }
  }

  #isOrdered({ target, isUnion, isTransactional }: TablePlan): boolean {
    this.#hasUnion ||= isUnion;
    return (this.#hasUnion && !isTransactional) || (this.#ordered.size > 0 && this.#ordered.has(target));
  }

  #countedFor(plan: TablePlan): Counted {
    let table = this.#countedOf.get(plan);
    if (table === undefined) {
      const twin = [...this.#counted].find(([other]) => hasSameImages(other, plan));
      table = twin?.[1] ?? new Counted();
      if (twin === undefined) this.#counted.set(plan, table);
      this.#countedOf.set(plan, table);
    }
    return table;
  }

  #table(plan: TablePlan, isSafe: boolean): Map<string | number, Entry> {
    let table = this.#lastTable;
    if (table === undefined || this.#lastTarget !== plan.target) {
      table = this.#tables.get(plan.target);
      if (table === undefined) {
        table = { entries: new Map(), isSafe: false };
        this.#tables.set(plan.target, table);
      }
      this.#lastTarget = plan.target;
      this.#lastTable = table;
    }
    if (isSafe) table.isSafe = true;
    return table.entries;
  }

  #put(key: string | number, plan: TablePlan, row: Row, isSafe: boolean): void {
    const entries = this.#table(plan, isSafe);
    const entry = entries.get(key);
    if (entry === undefined) entries.set(key, { before: null, after: { row, plan }, image: row, plan });
    else if (!isOtherShards(entry, plan) && !wouldInherit(entry, plan)) entry.after = { row, plan };
    else {
      // Merging the rows of two shards would lose one without the target ever seeing the duplicate.
      this.#hasSharedKeys ||= isOtherShards(entry, plan);
      this.#ordered.add(plan.target);
      this.#serial.push({ plan, before: null, after: row, isSafe });
    }
  }

  #remove(entries: Map<string | number, Entry>, key: string | number, plan: TablePlan, row: Row): void {
    const entry = entries.get(key);
    if (entry === undefined) entries.set(key, { before: { row, plan }, after: null, image: row, plan });
    else if (!isOtherShards(entry, plan)) entry.after = null;
    // The row has moved to another shard, whose copy takes the place of this one.
    else entries.set(key, { ...entry, before: entry.before ?? { row, plan } });
  }
}

function isOtherShards({ after }: Entry, plan: TablePlan): boolean {
  return after !== null && after.plan !== plan && after.plan.sourceKey !== plan.sourceKey;
}

/** A delete and an insert become an update, which would leave the old row's values in columns that only the target has. */
function wouldInherit({ before, after }: Entry, { isWhole }: TablePlan): boolean {
  return !isWhole && before !== null && after === null;
}

function hidesNumber({ before, after, image, plan }: Entry, next: Entry["after"]): boolean {
  const numberOf = (side: Entry["after"]) => (side === null ? 0 : (numberIn(side.plan, side.row) ?? 0));
  // Of a row that came and went, `planBatch` shows the target its first image.
  const passing = before === null ? { row: image, plan } : null;
  const due = numberOf(after ?? passing);
  return due > numberOf(before) && due > numberOf(next ?? passing);
}
