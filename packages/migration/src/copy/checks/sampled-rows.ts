/**
 * Compares samples of a `full` task's rows, for differences that no check of definitions foresees. Without replication, that proves
 * something only against the source as it was copied: in the snapshot, or else if nothing has been written since.
 */

import type { CodedError } from "@skein/base";
import { type Connection, currentPosition, formatPosition, quoteTable } from "@skein/mysql";
import { type ComparedTable, canBeSampled } from "../../compare/core/compared-table.ts";
import { type Difference, isOnlyComputed } from "../../compare/core/rows.ts";
import { SampleWindow } from "../../compare/core/sample-window.ts";
import { isSmall, RowComparer } from "../../compare/row-comparer.ts";
import { countBothSides } from "../../compare/row-counts.ts";
import { type Readers, withSourceConnection } from "../../compare/servers.ts";
import { dmErrors } from "../../errors.ts";
import type { CopyRun, CopyTable } from "../copy-run.ts";
import { isRead } from "../core/table-state.ts";
import { presentDefinition } from "../source/read-definitions.ts";
import type { SharedSnapshot } from "../source/shared-snapshot.ts";
import { unloggedWrites } from "../source/unlogged-writes.ts";
import { type CopiedRun, compareCopied, comparingMsMax, type Pass, warningOf } from "./compare-copied.ts";
import { overwrittenRows } from "./overwritten-rows.ts";

const idOf = ({ route }: CopyTable): string => quoteTable(route.schema, route.table);

/** Call when its tables are read and one of its connections is free. `control` is outside the snapshot. */
export async function sampleInSnapshot(run: CopyRun, shared: SharedSnapshot, control: Connection, signal: AbortSignal): Promise<void> {
  await run.world.faults.at("copy:sample");
  const tables = run.tables.filter(({ readIn, state }) => readIn === shared && isRead(state));
  const inSnapshot: Pass = async (servers, id, table, limited) => {
    if (shared.failure !== null) return null;
    await using lease = shared.lease(true, limited);
    return await examine(withSourceConnection(servers, await lease.get()), id, table, limited);
  };
  const differences = await compareCopied(run, { tables, msMax: comparingMsMax, passes: [inSnapshot] }, signal);
  // A snapshot does not keep names and definitions.
  for (const table of tables) {
    const { snapshot } = table;
    if (snapshot === null || !differences.has(idOf(table))) continue;
    const now = await presentDefinition(control, table, signal);
    if (now?.text !== snapshot.source.text || (await snapshot.changes.hasChanged(snapshot.source, now, control, signal)))
      differences.delete(idOf(table));
  }
  shared.differences = differences;
}

export async function sampleWarnings(run: CopyRun, source: Connection, signal: AbortSignal): Promise<CodedError[]> {
  if (run.config.syncer.compareRows === false) return [];
  const found = new Map<string, CodedError>();
  const unsampled: CopyTable[] = [];
  for (const table of run.tables) {
    const differences = table.readIn?.differences ?? null;
    const warning = (await overwrittenRows(run, table, signal)) ?? differences?.get(idOf(table));
    if (warning !== undefined) found.set(idOf(table), warning);
    else if (differences === null) unsampled.push(table);
  }
  const warnings = [...found.values()];
  const readAt = (now: string) =>
    unsampled.filter(({ kind, row }) => kind === "table" && row.low !== null && formatPosition(row.low) === now);
  if ((await unloggedWrites(source, run.tables, signal)) === "never")
    warnings.push(...(await compareUnchanged(run, source, readAt, signal)));
  for (const error of warnings) run.world.log.warn("copied rows differ in the target", { task: run.config.name, error });
  return warnings;
}

/** `readAt` gives the tables that were read at that position of the source's log. Nothing counts if the source moves on meanwhile. */
export async function compareUnchanged(
  run: CopiedRun,
  source: Connection,
  readAt: (position: string) => readonly { readonly schema: string; readonly table: string }[],
  signal: AbortSignal,
): Promise<CodedError[]> {
  const position = async () => formatPosition(await currentPosition(source, signal));
  const before = await position();
  const warnings = await compareCopied(run, { tables: readAt(before), msMax: comparingMsMax, passes: [examine] }, signal);
  return (await position()) === before ? [...warnings.values()] : [];
}

async function examine(servers: Readers, id: string, table: ComparedTable, signal: AbortSignal): Promise<CodedError | null> {
  const sample = (await isSmall(servers, table, signal)) ? undefined : new SampleWindow();
  const missing = sample === undefined ? null : await missingRows(servers, id, table, signal);
  if (missing !== null || (sample !== undefined && !canBeSampled(table))) return missing;
  // Rows that only the target has are from other sources, or were there before. Generated columns have a comparison of their own.
  const counts = (found: Difference) => found.source.length > 0 && !isOnlyComputed(table, found);
  return warningOf(id, table, await new RowComparer(servers).scan(table, signal, { sample, counts }));
}

/** A sample would pass over a range that the source has answered wrongly. */
async function missingRows(servers: Readers, id: string, table: ComparedTable, signal: AbortSignal): Promise<CodedError | null> {
  const counts = await countBothSides(servers, table, signal);
  if (counts === null || counts.source <= counts.target) return null;
  const { source, target } = counts;
  return dmErrors.copiedRowsDiffer([
    id,
    source - target,
    `those that its count lacks: ${source} rows in the source, and ${target} in the target`,
  ]);
}
