/** Another tool's dump does not list its files, so only the source can show that one was lost. */
import { type CodedError, timeLimit } from "@skein/base";
import { formatPosition, type Position, quoteTable } from "@skein/mysql";
import { countBothSides } from "../../compare/row-counts.ts";
import { dmErrors, isServerFault } from "../../errors.ts";
import { selectionOf } from "../../filter/core/table-selection.ts";
import { hasRows } from "../../live/servers.ts";
import { type DumpFile, skipsNumber } from "../dump/core/dump-files.ts";
import { listTables, openSource, sourceTable } from "../source/source.ts";
import { type CopiedRun, compareCopied, comparingMsMax, type Pass } from "./compare-copied.ts";
import { compareUnchanged } from "./sampled-rows.ts";

/** Each count has a limit of its own, and no table should go unchecked because others came first. */
const countingMsMax = 3_600_000;

/**
 * Names the source's tables that have rows but no data file, in the databases of the dump, and those whose files skip a
 * number that the source does not explain. If the source is still at the dump's `position`, the other tables are compared too. A source that cannot
 * be reached shows nothing: the dump may be all that is left of it.
 */
export async function undumpedRowWarnings(
  run: CopiedRun,
  files: readonly DumpFile[],
  position: Position | null,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const { world, config } = run;
  const { filter } = selectionOf(config);
  const schemas = new Set(files.flatMap((file) => ("schema" in file ? file.schema : [])));
  const dumped = Map.groupBy(
    files.filter((file) => file.kind === "data"),
    ({ schema, table }) => quoteTable(schema, table),
  );
  const warnings: CodedError[] = [];
  using limit = timeLimit(world.clock, comparingMsMax, [signal]);
  try {
    await using source = await openSource(world, config.from, limit.signal);
    const tables = (await listTables(source, signal)).filter(
      ({ schema, table, kind }) => kind === "table" && schemas.has(schema) && filter.tableAllowed(schema, table),
    );
    const { loaded = [], absent = [] } = Object.groupBy(tables, ({ schema, table }) =>
      dumped.has(quoteTable(schema, table)) ? "loaded" : "absent",
    );
    for (const { schema, table } of absent)
      if (await hasRows(source, sourceTable(schema, table), signal))
        warnings.push(
          dmErrors.dumpFileInDoubt([`with the rows of ${quoteTable(schema, table)}`, "is missing, and the source has such rows"]),
        );
    const { gapped = [], whole = [] } = Object.groupBy(loaded, ({ schema, table }) =>
      skipsNumber(dumped.get(quoteTable(schema, table))?.map(({ number }) => number) ?? []) ? "gapped" : "whole",
    );
    warnings.push(...(await compareCopied(run, { tables: gapped, msMax: countingMsMax, passes: [explainGap] }, signal)).values());
    const readAt = (now: string) => (position !== null && formatPosition(position) === now ? whole : []);
    if (config.syncer.compareRows !== false) warnings.push(...(await compareUnchanged(run, source, readAt, signal)));
  } catch (error) {
    signal.throwIfAborted();
    if (!limit.isOver && !isServerFault(error)) throw error;
    world.log.info("the dump was not compared with the source", { task: config.name, error });
  }
  return warnings;
}

const explainGap: Pass = async (servers, id, table, signal) => {
  const counts = await countBothSides(servers, table, signal);
  // Fewer rows in the source prove nothing either: later deletes can outweigh a lost file.
  if (counts !== null && counts.source === counts.target) return null;
  const evidence =
    counts === null ? "the table is too large to count" : `the source has ${counts.source} rows, the target ${counts.target}`;
  return dmErrors.dumpFileInDoubt([
    `with some rows of ${id}`,
    `may be missing: its files skip a number, as they also do for a range without rows, and ${evidence}`,
  ]);
};
