/**
 * The target computes generated columns by its own rules and settings, and no list of the differences is complete. A row whose other values
 * are equal on both sides shows one whenever it is read, so the source may have changed since the copy or the dump.
 */
import type { CodedError } from "@skein/base";
import type { TableDefinition } from "@skein/mysql";
import { bySourceKey, isComputedByTarget } from "../compare/core/compared-table.ts";
import { type Difference, describeDifference, isOnlyComputed } from "../compare/core/rows.ts";
import { SampleWindow } from "../compare/core/sample-window.ts";
import { isSmall, oneStatementRowsMax, RowComparer } from "../compare/row-comparer.ts";
import { dmErrors } from "../errors.ts";
import { type CopiedRun, compareCopied, comparingMsMax, type Pass } from "./compare-copied.ts";

/** Takes at most as long as the copy did, which began at `startedMs` of the monotonic clock. */
export async function computedRowWarnings(
  run: CopiedRun,
  definitions: readonly TableDefinition[],
  startedMs: number,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const { world, config } = run;
  if (config.syncer.compareRows === false) return [];
  const tables = definitions
    .filter(({ columns }) => columns.some(({ generated }) => generated !== undefined))
    .map(({ schema, name }) => ({ schema, table: name }));
  const msMax = Math.max(comparingMsMax, world.clock.monotonicMs() - startedMs);
  const warnings = [...(await compareCopied(run, { tables, msMax, scope: { isFiltered: () => false }, passes }, signal)).values()];
  for (const error of warnings) world.log.warn("generated columns differ in the target", { task: config.name, error });
  return warnings;
}

/** The time may run out in a large table, so the small ones go first. */
const passes = [true, false].map(
  (takesSmall): Pass =>
    async (servers, id, table, signal) => {
      const isComputed = table.columns.some((_, at) => isComputedByTarget(table, at));
      const isDue = isComputed && (await isSmall(servers, table, signal, oneStatementRowsMax)) === takesSmall;
      if (!isDue) return null;
      const isWhole = takesSmall || table.hasShortRanges;
      if (!isWhole && bySourceKey(table) === null) return null;
      const sample = isWhole ? undefined : new SampleWindow({ hasAllKeys: true });
      const counts = (found: Difference) => isOnlyComputed(table, found);
      const { differences } = await new RowComparer(servers).scan(table, signal, { sample, counts });
      const [first] = differences;
      return first === undefined ? null : dmErrors.copiedRowsDiffer([id, differences.length, describeDifference(table, first)]);
    },
);
