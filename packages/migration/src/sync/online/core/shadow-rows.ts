/** Counts the rows of tables that may be the shadows of an online schema change, from their creation on. A restart forgets the counts. */
import { isCodedError } from "@skein/base";
import { createRowDecoder, type RowsEvent } from "@skein/mysql";
import { keyOf } from "../../rows/core/table-key.ts";

/** The target has to scan as many rows for the comparison, while replication waits. */
const rowsMax = 1_000_000;

export class ShadowRows {
  readonly #counts = new Map<string, number>();

  begin(schema: string, table: string): void {
    this.#counts.set(keyOf(schema, table), 0);
  }

  note(event: RowsEvent): void {
    if (this.#counts.size === 0 || event.action === "update") return;
    const key = keyOf(event.table.schema, event.table.table);
    const before = this.#counts.get(key);
    if (before === undefined) return;
    this.#counts.delete(key);
    try {
      const { length } = createRowDecoder(event.table, null).decodePartial(event);
      const count = before + (event.action === "insert" ? length : -length);
      if (count <= rowsMax) this.#counts.set(key, count);
    } catch (error) {
      // Some formats cannot be read without the table's definition.
      if (!isCodedError(error)) throw error;
    }
  }

  /** Undefined if the table was not counted to the end. */
  take(schema: string, table: string): number | undefined {
    const count = this.#counts.get(keyOf(schema, table));
    this.#counts.delete(keyOf(schema, table));
    return count;
  }
}
