/** The part of a large table that a sample covers. It moves on between samples, so that every row has its turn. */
import type { ComparedTable } from "./compared-table.ts";
import type { RowKey, TextRow } from "./rows.ts";

export class SampleWindow {
  /** Where rows are looked up by their keys, it covers all that the source has. */
  readonly hasAllKeys: boolean;
  /** Rows outside the window that this turn covers too. */
  extraKeys: readonly RowKey[] = [];
  #order = "";
  #after: TextRow | null = null;
  #end: TextRow | null = null;
  #turn = 0;

  constructor({ hasAllKeys = false } = {}) {
    this.hasAllKeys = hasAllKeys;
  }

  /** Counts the windows since the table's first row. */
  get turn(): number {
    return this.#turn;
  }

  /** The bound before its first row; null at the table's start. A bound means nothing once the table has another key. */
  start({ order, target }: ComparedTable): TextRow | null {
    const present = JSON.stringify(order.map((at) => [target.columns[at]?.sql, target.columns[at]?.type]));
    if (present !== this.#order) [this.#order, this.#after, this.#turn] = [present, null, 0];
    return this.#after;
  }

  /** Null is the table's end. */
  noteReached(bound: TextRow | null): void {
    this.#end = bound;
  }

  moveOn(): void {
    this.#after = this.#end;
    this.#turn = this.#end === null ? 0 : this.#turn + 1;
    this.#end = null;
    this.extraKeys = [];
  }
}
