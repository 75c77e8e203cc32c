/** Offers `nextWork` only the tables that can win, so that a step costs no more with 50,000 tables than with five. */
import type { TableState } from "./table-state.ts";

export class WorkQueue<T extends { readonly state: TableState }> {
  /** Tables that nobody has taken, the next one last. */
  readonly #lines: T[][] = [];
  /** Each was once the first of its line. */
  readonly #begun = new Set<T>();

  /** Waiting tables whose turns come in this order, and which may be read at the same times. */
  addLine(tables: readonly T[]): void {
    this.#lines.push(tables.toReversed());
  }

  /** Every table in progress, and the first that waits in each line. */
  candidates(): T[] {
    for (const line of this.#lines) while (line.length > 0 && line.at(-1)?.state.kind !== "waiting") this.#begun.add(line.pop() as T);
    for (const table of this.#begun) if (table.state.kind === "finished" || table.state.kind === "parked") this.#begun.delete(table);
    return [...this.#begun, ...this.#lines.flatMap((line) => line.at(-1) ?? [])];
  }
}
