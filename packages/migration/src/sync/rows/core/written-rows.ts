/**
 * The keys of some rows that replication has written, for the next sample of their table. The sample's own window takes long to reach
 * a given row of a large table, and a difference that comes from writing shows first in such rows.
 */
import { type ColumnDefinition, findColumn, type Row, type RowsEvent, type TableDefinition } from "@skein/mysql";
import { keyOf } from "./table-key.ts";
import type { TablePlan } from "./table-plan.ts";

type KeyedTable = Pick<TablePlan, "sourceKey" | "sourceColumns" | "key"> & {
  readonly columns: readonly { readonly sourceIndex: number }[];
};

/** Counts rows of one kind. `next` is the number of the next one to keep. */
interface Spacing {
  count: number;
  next: number;
}

interface Written {
  readonly columns: readonly ColumnDefinition[];
  readonly keyIndexes: readonly number[];
  readonly keys: Row[];
  readonly insert: Spacing;
  readonly update: Spacing;
}

/** After so many rows the gaps grow, so that a million rows leave about 300 keys. */
const firstRows = 100;
const gapGrowth = 1.05;
const keysMax = 100_000;

export class WrittenRows {
  #tables = new Map<string, Written>();
  #size = 0;

  /** Updates come as pairs of images. */
  note(plan: KeyedTable, action: RowsEvent["action"], rows: readonly Row[]): void {
    if (action === "delete" || plan.key === null) return;
    const written = this.#writtenOf(plan, plan.key);
    const spacing = written[action];
    const images = action === "update" ? 2 : 1;
    const first = spacing.count;
    spacing.count += rows.length / images;
    while (spacing.next < spacing.count) {
      const at = (spacing.next - first) * images;
      spacing.next = spacing.next < firstRows ? spacing.next + 1 : Math.ceil(spacing.next * gapGrowth);
      if (this.#size >= keysMax) continue;
      this.#size++;
      // A partial after image lacks the key unless that has changed.
      written.keys.push(written.keyIndexes.map((index) => rows[at + images - 1]?.[index] ?? rows[at]?.[index] ?? null));
    }
  }

  /** Forgets them here. The function gives a table's rows, with values only in the columns that are still those of the key. */
  take(): (table: TableDefinition) => Partial<Row>[] {
    const tables = this.#tables;
    [this.#tables, this.#size] = [new Map<string, Written>(), 0];
    return ({ schema, name, columns }) => {
      const written = tables.get(keyOf(schema, name));
      if (written === undefined) return [];
      const former = written.keyIndexes.map((index) => written.columns[index] as ColumnDefinition);
      const places = columns.map((column) => {
        const own = findColumn(former, column.name);
        return own?.type.name === column.type.name && own.type.charset === column.type.charset ? former.indexOf(own) : -1;
      });
      return written.keys.map((key) => places.map((at) => key[at]));
    };
  }

  #writtenOf({ sourceKey, sourceColumns, columns }: KeyedTable, key: readonly number[]): Written {
    const known = this.#tables.get(sourceKey);
    if (known?.columns === sourceColumns) return known;
    this.#size -= known?.keys.length ?? 0;
    const keyIndexes = key.map((at) => columns[at]?.sourceIndex ?? -1).filter((index) => index >= 0);
    const written = { columns: sourceColumns, keyIndexes, keys: [], insert: { count: 0, next: 0 }, update: { count: 0, next: 0 } };
    this.#tables.set(sourceKey, written);
    return written;
  }
}
