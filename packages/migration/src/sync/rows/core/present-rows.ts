/**
 * System-versioned tables log their history, too. Only the current rows matter to the target:
 *
 *   UPDATE   the row with its new values, then an insert of the old ones as history     → the update alone
 *   DELETE   an update that ends the row's time                                         → a delete
 */
import type { Row } from "@skein/mysql";

type Action = "insert" | "update" | "delete";

export interface RowChanges {
  readonly action: Action;
  /** In decoder order: updates alternate between before and after images. */
  readonly rows: readonly Row[];
}

/** The end of time of 32 and of 64 bits. */
const endsOfTime: ReadonlySet<unknown> = new Set(["2038-01-19 03:14:07.999999", "2106-02-07 06:28:15.999999"]);

/** Returns runs of changes of the same kind, in order. `endAt` is the index of the row-end column. */
export function presentChanges({ action, rows }: RowChanges, endAt: number): RowChanges[] {
  const isPresent = (row: Row | undefined) => endsOfTime.has(row?.[endAt]);
  if (action !== "update") return [{ action, rows: rows.filter(isPresent) }];
  const runs: { readonly action: Action; readonly rows: Row[] }[] = [];
  for (let at = 0; at + 1 < rows.length; at += 2) {
    const before = rows[at] as Row;
    const after = rows[at + 1] as Row;
    if (!isPresent(before)) continue;
    const kind = isPresent(after) ? "update" : "delete";
    let run = runs.at(-1);
    if (run?.action !== kind) {
      run = { action: kind, rows: [] };
      runs.push(run);
    }
    run.rows.push(...(kind === "update" ? [before, after] : [before]));
  }
  return runs;
}
