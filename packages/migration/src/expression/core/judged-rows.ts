/** A sample of the rows that filters have judged, kept until the source is asked about them. */
import type { Row, TableDefinition } from "@skein/mysql";

/** One expression of a rule, for one definition of its table. */
export interface Condition {
  readonly rule: string;
  readonly text: string;
  readonly table: TableDefinition;
  /** Indexes of the columns that it reads. */
  readonly columns: readonly number[];
}

interface Sample {
  /** With only the condition's columns, by their values. */
  readonly rows: Map<string, Row>;
  bytes: number;
}

const rowsMax = 500;
const bytesMax = 256 * 1024;
const conditionsMax = 10_000;

export class JudgedRows {
  readonly #samples = new Map<Condition, Sample>();

  get conditions(): Condition[] {
    return [...this.#samples.keys()];
  }

  /** Cheap enough to call for every row. */
  note(condition: Condition, row: Row): void {
    const known = this.#samples.get(condition);
    if (known === undefined ? this.#samples.size >= conditionsMax : known.rows.size >= rowsMax) return;
    const sample = known ?? { rows: new Map<string, Row>(), bytes: 0 };
    const values = condition.columns.map((at) => row[at] ?? null);
    const bytes = sizeOf(values);
    if (sample.bytes + bytes > bytesMax) return;
    const key = values.map((value) => (value === null ? "n" : `${String(value).length}:${value}`)).join();
    if (sample.rows.has(key)) return;
    sample.rows.set(key, values);
    sample.bytes += bytes;
    this.#samples.set(condition, sample);
  }

  rowsOf(condition: Condition): Row[] {
    return [...(this.#samples.get(condition)?.rows.values() ?? [])];
  }

  /** Drops the oldest rows. Others may have come while the source was asked. */
  forget(condition: Condition, count: number): void {
    const rows = new Map(this.#samples.get(condition)?.rows.entries().drop(count));
    if (rows.size === 0) this.#samples.delete(condition);
    else this.#samples.set(condition, { rows, bytes: sizeOf([...rows.values()].flat()) });
  }
}

const sizeOf = (values: Row) => values.reduce<number>((sum, value) => sum + (typeof value === "string" ? value.length : 8), 0);
