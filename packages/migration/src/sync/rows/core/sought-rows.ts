/** The source found every row that it updated or deleted. A target that finds fewer differs from it, whatever the cause. */
import type { ByteString } from "@skein/mysql";
import type { TablePlan } from "./table-plan.ts";

const searchedTable = /^(?:DELETE FROM|UPDATE) (`(?:[^`]|``)+`\.`(?:[^`]|``)+`) /;

/** What one try of a transaction has matched. Deletes that only make room count too: they can hide a miss, but never feign one. */
export class FoundRows {
  readonly #counts = new Map<ByteString, number>();

  in(target: ByteString): number {
    return this.#counts.get(target) ?? 0;
  }

  add(target: ByteString, count: number): void {
    this.#counts.set(target, this.in(target) + count);
  }

  /** Sessions ask for the rows that an update matches, whether it changes them or not. */
  addResults(statements: readonly ByteString[], results: readonly { readonly affectedRows: number }[]): void {
    for (const [at, statement] of statements.entries()) {
      const target = searchedTable.exec(statement)?.[1];
      if (target !== undefined) this.add(target, results[at]?.affectedRows ?? 0);
    }
  }
}

/** How many rows a lane's statements have to find. Changes in safe mode do not count, since the target may have them already. */
export class SoughtRows {
  readonly #counts = new Map<TablePlan, number>();

  add(plan: TablePlan, count: number): void {
    this.#counts.set(plan, (this.#counts.get(plan) ?? 0) + count);
  }

  /** For each table of the target in which too few were found, the plans that looked for some. */
  misses(found: FoundRows): TablePlan[][] {
    return [...Map.groupBy(this.#counts, ([{ target }]) => target)]
      .filter(([target, counts]) => found.in(target) < counts.reduce((sum, [, count]) => sum + count, 0))
      .map(([, counts]) => counts.map(([plan]) => plan));
  }
}
