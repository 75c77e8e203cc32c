/** Stores the new rows of INSERT, REPLACE and LOAD DATA, and resolves their conflicts with existing rows. */
import { type Integer, intHandle, type Row, type Value } from "@skein/expression";
import type { Index } from "../catalog/table.ts";
import { assignAutoIncrement, idOf, raiseAutoIncrement } from "./auto-increment.ts";
import { BatchWriter } from "./batch-writer.ts";
import { idRangesOf } from "./id-ranges.ts";
import { findConflict, insertUnchecked, type RowChange } from "./row-change.ts";
import { codecOf, type StoredRow, type TableCodec } from "./table-codec.ts";
import type { DraftRow, TableRules } from "./table-rules.ts";
import type { WriteRun } from "./write-run.ts";

/** ON DUPLICATE KEY UPDATE: the new values of the existing row, or undefined if it stays as it is. */
export type Upsert = (existing: Row, inserted: Row, run: WriteRun) => Value[] | undefined;

export type OnConflict = "reject" | "replace" | Upsert;

interface Insertion extends RowChange {
  readonly after: StoredRow;
}

const batchRowsMax = 2048;

export class Inserter {
  readonly counts = { given: 0, inserted: 0, deleted: 0, updated: 0, unchanged: 0 };
  readonly #rules: TableRules;
  readonly #codec: TableCodec;
  readonly #onConflict: OnConflict;
  readonly #run: WriteRun;
  #pending: Value[][] = [];
  #withGeneratedId: ReadonlySet<Row> = new Set();
  #firstGeneratedId: Integer | undefined;
  #lastId: Integer = 0;

  constructor(rules: TableRules, onConflict: OnConflict, run: WriteRun) {
    this.#rules = rules;
    this.#codec = codecOf(rules.table);
    this.#onConflict = onConflict;
    this.#run = run;
  }

  /** `fill` sets the columns that the statement gives. Values that it appends after the table's columns are passed to the upsert. */
  add(fill: (draft: DraftRow) => void): void {
    this.#run.rowNumber = ++this.counts.given;
    const draft = this.#rules.emptyDraft();
    fill(draft);
    const row = this.#rules.completeInsert(draft, this.#run);
    if (this.#rules.passesChecks(row, this.#run)) this.#pending.push(row);
  }

  /** Writes the rows added since the last call. Their generated ids are consecutive. */
  async flush(): Promise<void> {
    const rows = this.#pending;
    this.#pending = [];
    this.#withGeneratedId = await assignAutoIncrement(this.#rules, rows, this.#run);
    this.#run.rowNumber = this.counts.given - rows.length;
    for (let start = 0; start < rows.length; start += batchRowsMax) {
      if (start > 0) await this.#run.pause();
      await this.#write(await this.#withHandles(rows.slice(start, start + batchRowsMax)));
    }
  }

  /** Sets LAST_INSERT_ID(), and returns what the client is told. */
  finish(): { affectedRows: number; insertId: Integer } {
    const { inserted, deleted, updated, unchanged } = this.counts;
    const { client, evaluation } = this.#run.context;
    if (this.#firstGeneratedId !== undefined) evaluation.session.setLastInsertId(this.#firstGeneratedId);
    const affectedRows = inserted + deleted + 2 * updated + (client.countsFoundRows ? unchanged : 0);
    return { affectedRows, insertId: this.#run.chosenInsertId ?? (inserted + updated > 0 ? this.#lastId : 0) };
  }

  async #withHandles(rows: readonly Row[]): Promise<StoredRow[]> {
    const { table } = this.#rules;
    const firstRowId = table.primaryKey === undefined ? Number(await idRangesOf(table, this.#run.context).rowIds.take(rows.length)) : 0;
    return rows.map((row, at) => this.#codec.stored(row, this.#codec.handleOf(row) ?? intHandle(firstRowId + at)));
  }

  async #write(rows: readonly StoredRow[]): Promise<void> {
    const { settings, transaction } = this.#run.context;
    const hasParents = settings.foreignKeyChecks && this.#rules.table.foreignKeys.length > 0;
    if (this.#onConflict === "reject" && !this.#run.ignore && !hasParents) {
      insertUnchecked(this.#codec, rows, transaction);
      for (const row of rows) this.#countInserted(row);
      return;
    }
    const writer = new BatchWriter(this.#run);
    const insertions = rows.map((after) => ({ codec: this.#codec, before: undefined, after }));
    if (this.#onConflict === "reject") {
      for (const { after } of await writer.applyAll(insertions)) this.#countInserted(after);
      return;
    }
    await this.#lockConflictingRows(insertions, writer);
    for (const insertion of insertions) {
      this.#run.rowNumber++;
      await (this.#onConflict === "replace" ? this.#replace(insertion, writer) : this.#upsert(insertion, this.#onConflict, writer));
    }
  }

  /** Three round trips for the batch: the new keys, the rows that hold them, and the other unique keys of those rows. */
  async #lockConflictingRows(insertions: readonly Insertion[], writer: BatchWriter): Promise<void> {
    const codec = this.#codec;
    await writer.lockFor(insertions);
    const keys = insertions
      .flatMap((insertion) => findConflict(insertion, writer.locked) ?? [])
      .map((conflict) => codec.recordKeyOf(conflict));
    await writer.locked.lock(keys);
    if (keys.length < 2 || !codec.table.indexes.some(({ unique }) => unique)) return;
    const removals = keys.flatMap((key) => {
      const record = writer.locked.get(key);
      return record === null ? [] : { codec, before: codec.read(key, record), after: undefined };
    });
    await writer.lockFor(removals);
  }

  async #replace(insertion: Insertion, writer: BatchWriter): Promise<void> {
    const { codec, after } = insertion;
    for (
      let conflict = await writer.conflictOf(insertion);
      conflict?.index.state === "public";
      conflict = await writer.conflictOf(insertion)
    ) {
      const before = await writer.rowOf(codec, conflict);
      if (this.#mayOverwrite(conflict.index, after)) return this.#overwrite(before, after, writer);
      await writer.apply({ codec, before, after: undefined });
      this.counts.deleted++;
    }
    await writer.apply(insertion);
    this.#countInserted(after);
  }

  /** Like MySQL, REPLACE updates in place when no further key can conflict and no foreign key would notice a deletion. */
  #mayOverwrite(index: Index, row: StoredRow): boolean {
    const lastUnique = row.entries.findLast((entry) => entry.index.unique)?.index ?? this.#codec.recordIndex;
    return index === lastUnique && this.#run.context.schema.referencesTo(this.#codec.table).length === 0;
  }

  async #overwrite(before: StoredRow, row: StoredRow, writer: BatchWriter): Promise<void> {
    if (before.values.some((value, offset) => value !== row.values[offset])) {
      await writer.apply({ codec: this.#codec, before, after: this.#codec.updated(before, row.values) });
      this.counts.deleted++;
    }
    this.#countInserted(row);
  }

  async #upsert(insertion: Insertion, upsert: Upsert, writer: BatchWriter): Promise<void> {
    const { codec, after: inserted } = insertion;
    const conflict = await writer.conflictOf(insertion);
    // An index that is still being built may yet be rolled back, so it refuses a row rather than choose another to change.
    if (conflict?.index.state !== "public") {
      if (await writer.apply(insertion)) this.#countInserted(inserted);
      return;
    }
    const before = await writer.rowOf(codec, conflict);
    const values = upsert(before.values, inserted.values, this.#run);
    this.#noteId(values ?? before.values);
    if (values === undefined) this.counts.unchanged++;
    else if (this.#rules.passesChecks(values, this.#run) && (await writer.apply({ codec, before, after: codec.updated(before, values) }))) {
      this.counts.updated++;
      await raiseAutoIncrement(this.#rules, [values], this.#run);
    }
  }

  #countInserted({ values }: StoredRow): void {
    this.counts.inserted++;
    this.#noteId(values);
    if (this.#firstGeneratedId === undefined && this.#withGeneratedId.has(values)) this.#firstGeneratedId = this.#lastId;
  }

  #noteId(row: Row): void {
    const { autoIncrement } = this.#rules;
    if (autoIncrement !== undefined) this.#lastId = idOf(row, autoIncrement);
  }
}
