/**
 * Compares samples of rows at the end of a `full` task, for differences that no check of definitions foresees. Without replication, that
 * proves something only while the source still is as it was copied.
 */

import { type CodedError, timeLimit } from "@skein/base";
import { type Connection, currentPosition, formatPosition, quoteTable } from "@skein/mysql";
import { readCatalog } from "../compare/catalog.ts";
import { type ComparedTable, canBeSampled } from "../compare/core/compared-table.ts";
import { describeDifference } from "../compare/core/rows.ts";
import { SampleWindow } from "../compare/core/sample-window.ts";
import { scopeOfTask } from "../compare/core/scope.ts";
import { isSmall, RowComparer } from "../compare/row-comparer.ts";
import { countBothSides } from "../compare/row-counts.ts";
import { createServers, type Servers } from "../compare/servers.ts";
import { dmErrors, isServerFault } from "../errors.ts";
import type { CopyRun, CopyTable } from "./copy-run.ts";
import { overwrittenRows } from "./overwritten-rows.ts";
import { unloggedWrites } from "./unlogged-writes.ts";

/** An application may be waiting for the task to finish. */
const samplingMsMax = 10_000;

export async function sampleWarnings(run: CopyRun, source: Connection, signal: AbortSignal): Promise<CodedError[]> {
  if (run.config.syncer.compareRows === false) return [];
  const lost: CodedError[] = [];
  const complete: CopyTable[] = [];
  for (const table of run.tables) {
    const warning = await overwrittenRows(run, table, signal);
    if (warning === null) complete.push(table);
    else lost.push(warning);
  }
  const warnings = [...lost, ...(await compareUnchanged(run, complete, source, signal))];
  for (const error of warnings) run.world.log.warn("copied rows differ in the target", { task: run.config.name, error });
  return warnings;
}

async function compareUnchanged(
  run: CopyRun,
  tables: readonly CopyTable[],
  source: Connection,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const { world, config } = run;
  if ((await unloggedWrites(source, run.tables, signal)) !== "never") return [];
  const position = async () => formatPosition(await currentPosition(source, signal));
  const before = await position();
  const unchanged = tables.filter(({ kind, row }) => kind === "table" && row.low !== null && formatPosition(row.low) === before);
  if (unchanged.length === 0) return [];
  const warnings: CodedError[] = [];
  using limit = timeLimit(world.clock, samplingMsMax, [signal]);
  try {
    for await (const warning of differingTables(run, unchanged, limit.signal)) warnings.push(warning);
  } catch (error) {
    signal.throwIfAborted();
    if (!limit.isOver && !isServerFault(error)) throw error;
    world.log.info("not all copied tables were sampled", { task: config.name, error });
  }
  return (await position()) === before ? warnings : [];
}

async function* differingTables(
  { world, config, router }: CopyRun,
  tables: readonly CopyTable[],
  signal: AbortSignal,
): AsyncGenerator<CodedError> {
  await using servers = createServers(world, [config.from], config.to, 1);
  const names = new Set(tables.map(({ schema, table }) => quoteTable(schema, table)));
  const scope = {
    ...scopeOfTask(config),
    includes: (schema: string, table: string) => names.has(quoteTable(schema, table)),
    route: (schema: string, table: string) => router.route(schema, table),
  };
  const comparer = new RowComparer(servers);
  for (const { id, table } of await readCatalog({ servers, scopes: [scope], keysOnly: false }, new Map(), signal)) {
    if (table === null) continue;
    const sample = (await isSmall(servers, table, signal)) ? undefined : new SampleWindow();
    const missing = sample === undefined ? null : await missingRows(servers, id, table, signal);
    if (missing !== null) yield missing;
    if (missing !== null || (sample !== undefined && !canBeSampled(table))) continue;
    // Rows that only the target has are from other sources, or were there before.
    const { differences } = await comparer.scan(table, signal, { sample, counts: ({ source }) => source.length > 0 });
    if (differences[0] !== undefined) yield dmErrors.copiedRowsDiffer([id, differences.length, describeDifference(table, differences[0])]);
  }
}

/** A sample would pass over a range that the source has answered wrongly. */
async function missingRows(servers: Servers, id: string, table: ComparedTable, signal: AbortSignal): Promise<CodedError | null> {
  const counts = await countBothSides(servers, table, signal);
  if (counts === null || counts.source <= counts.target) return null;
  const { source, target } = counts;
  return dmErrors.copiedRowsDiffer([
    id,
    source - target,
    `those that its count lacks: ${source} rows in the source, and ${target} in the target`,
  ]);
}
