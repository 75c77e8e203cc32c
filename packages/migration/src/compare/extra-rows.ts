/** Rows that only the target has, in tables that may be meant to keep them. A repair leaves them, and a cutover may accept them. */
import { metaName, rowsIfThere } from "../live/servers.ts";
import { bytesOf, textOf } from "../target/core/meta-tables.ts";
import { presentOmissions } from "../target/omission-store.ts";
import type { LogMark } from "./change-log.ts";
import { type KeptRows, keptRowsOf } from "./core/kept-rows.ts";
import { describeDifference, splitTarget } from "./core/rows.ts";
import type { LiveComparison } from "./live-comparison.ts";
import type { Servers } from "./servers.ts";
import { type RunningTask, settle } from "./task-comparison.ts";

export interface ExtraRows {
  /** The target table's quoted name. */
  readonly id: string;
  /** Names the table, one of the rows, and why they may be there. */
  readonly text: string;
}

/** `stop-task -s` removes a source from the task, and leaves its rows and its records. Shards also record one that was never started. */
export async function departedSources({ subtasks }: RunningTask, servers: Servers, signal: AbortSignal): Promise<string[]> {
  const recorded = new Set<string>();
  for (const records of ["syncer_checkpoint", "copy_table", "shard_source"]) {
    // Tables that were added to a source have ids of their own.
    const sql = `SELECT DISTINCT id FROM ${bytesOf(metaName(subtasks[0], records))} WHERE id NOT LIKE '+%' ORDER BY id`;
    for (const [id = ""] of (await rowsIfThere(servers.target.pool, sql, signal)) ?? []) recorded.add(textOf(id));
  }
  for (const { sourceId } of subtasks) recorded.delete(sourceId);
  return [...recorded];
}

export async function readKeptRows(task: RunningTask, servers: Servers, signal: AbortSignal): Promise<KeptRows> {
  const { all } = await presentOmissions(servers.target.pool, task.subtasks, signal);
  return keptRowsOf(task.subtasks, await departedSources(task, servers, signal), all);
}

/** One for each table in which the comparison has confirmed such rows. */
export function extraRows(live: LiveComparison, kept: KeptRows): ExtraRows[] {
  const found = live.confirmed.flatMap(({ pairing, table, difference }) => {
    const { extra } = splitTarget(table, difference);
    return extra.length === 0 ? [] : { pairing, table, difference: { key: difference.key, source: [], target: extra } };
  });
  return [...Map.groupBy(found, ({ pairing }) => pairing)].flatMap(([pairing, [first]]) => {
    const reason = kept(pairing);
    if (reason === null || first === undefined) return [];
    return [{ id: pairing.id, text: `${pairing.id} has extra rows (${describeDifference(first.table, first.difference)}), and ${reason}` }];
  });
}

/** Like `settle`, but compares the tables that have such rows again without them. Returns those tables. */
export async function settleWithoutExtraRows(
  live: LiveComparison,
  sourceEnds: () => Promise<LogMark[]>,
  kept: KeptRows,
  signal: AbortSignal,
): Promise<ExtraRows[]> {
  const ignored: ExtraRows[] = [];
  for (;;) {
    await settle(live, sourceEnds, signal);
    const count = ignored.length;
    for (const rows of extraRows(live, kept)) {
      const ledger = live.tables.get(rows.id)?.ledger;
      if (ledger?.allowsExtraRows !== false) continue;
      ledger.allowsExtraRows = true;
      ledger.changeAll();
      ignored.push(rows);
    }
    if (ignored.length === count) return ignored;
  }
}
