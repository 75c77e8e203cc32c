/** Applies the assignments of an UPDATE to the selected rows. */
import type { Row, Value } from "@skein/expression";
import type { Column } from "../catalog/table.ts";
import type { TargetTable } from "../plan/target-rows.ts";
import { raiseAutoIncrement } from "./auto-increment.ts";
import { BatchWriter } from "./batch-writer.ts";
import type { RowChange } from "./row-change.ts";
import { codecOf, type StoredRow } from "./table-codec.ts";
import { checkNull, type Setter, type TableRules } from "./table-rules.ts";
import { currentRow, lockRecords, recordKeyIn, storedRowIn, valuesIn } from "./targets.ts";
import type { WriteRun } from "./write-run.ts";

export interface UpdateTarget extends TargetTable {
  readonly rules: TableRules;
  /** They read the selected row. */
  readonly setters: readonly Setter[];
  readonly assigned: ReadonlySet<Column>;
}

interface RowUpdate extends RowChange {
  readonly after: StoredRow;
}

export class Updater {
  matched = 0;
  changed = 0;
  readonly #run: WriteRun;
  /** A join may return a row many times, and it is updated once under each name. */
  readonly #visited = new Set<string>();

  constructor(run: WriteRun) {
    this.#run = run;
  }

  /** With one table, each assignment sees those to its left. */
  async update(rows: readonly Row[], target: UpdateTarget): Promise<void> {
    const updates = rows.flatMap((selected) => {
      const row = [...selected];
      this.#assign(target, row, row, target.offset);
      return this.#updateOf(target, storedRowIn(selected, target), valuesIn(row, target)) ?? [];
    });
    await this.#apply(updates, target, new BatchWriter(this.#run));
  }

  /** With several tables, all assignments see the rows as they were selected. */
  async updateJoined(rows: readonly Row[], targets: readonly UpdateTarget[]): Promise<void> {
    const writer = new BatchWriter(this.#run);
    await lockRecords(rows, targets, writer);
    for (const target of targets) {
      const updates: RowUpdate[] = [];
      for (const row of rows) {
        // The row may have been changed under another name, or by a cascade from another target.
        const before = this.#isFirstVisit(row, target) ? await currentRow(row, target, writer) : undefined;
        if (before === undefined) continue;
        const values = [...before.values];
        this.#assign(target, row, values, 0);
        const update = this.#updateOf(target, before, values);
        if (update !== undefined) updates.push(update);
      }
      await this.#apply(updates, target, writer);
    }
  }

  #isFirstVisit(row: Row, target: UpdateTarget): boolean {
    const visit = `${target.offset} ${recordKeyIn(row, target)}`;
    if (this.#visited.has(visit)) return false;
    this.#visited.add(visit);
    return true;
  }

  #assign({ setters }: UpdateTarget, selected: Row, output: Value[], outputOffset: number): void {
    const run = this.#run;
    run.rowNumber = ++this.matched;
    for (const { column, value } of setters) output[outputOffset + column.offset] = checkNull(value(selected, run), column, run);
  }

  #updateOf({ rules, assigned, table }: UpdateTarget, before: StoredRow, values: Value[]): RowUpdate | undefined {
    if (!rules.completeUpdate(before.values, values, assigned, this.#run) || !rules.passesChecks(values, this.#run)) return undefined;
    const codec = codecOf(table);
    return { codec, before, after: codec.updated(before, values) };
  }

  /** The rows stay current while they wait for their turn, because an update never cascades back to its own table. */
  async #apply(updates: readonly RowUpdate[], { rules, assigned }: UpdateTarget, writer: BatchWriter): Promise<void> {
    const applied = await writer.applyAll(updates);
    this.changed += applied.length;
    if (rules.autoIncrement === undefined || !assigned.has(rules.autoIncrement)) return;
    await raiseAutoIncrement(
      rules,
      applied.map(({ after }) => after.values),
      this.#run,
    );
  }
}
