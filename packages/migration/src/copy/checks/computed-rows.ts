/**
 * The target computes generated columns by its own rules and settings, and no list of the differences is complete. A row whose other values
 * are equal on both sides shows one whenever it is read, so the source may have changed since the copy or the dump.
 */
import type { CodedError } from "@skein/base";
import type { TableDefinition } from "@skein/mysql";
import { canBeSampled, isComputedByTarget } from "../../compare/core/compared-table.ts";
import { isOnlyComputed } from "../../compare/core/rows.ts";
import { SampleWindow } from "../../compare/core/sample-window.ts";
import { isSmall, oneStatementRowsMax, RowComparer } from "../../compare/row-comparer.ts";
import type { Pace } from "../../unit.ts";
import { type CopiedRun, compareCopied, comparingMsMax, type Pass, warningOf } from "./compare-copied.ts";

export interface CopyTiming {
  /** By the monotonic clock. */
  readonly startedMs: number;
  readonly pace: Pace | undefined;
}

/** Takes at most as long as the copy did. */
export async function computedRowWarnings(
  run: CopiedRun,
  definitions: readonly TableDefinition[],
  { startedMs, pace }: CopyTiming,
  signal: AbortSignal,
): Promise<CodedError[]> {
  const { world, config } = run;
  if (config.syncer.compareRows === false) return [];
  const tables = definitions
    .filter(({ columns }) => columns.some(({ generated }) => generated !== undefined))
    .map(({ schema, name }) => ({ schema, table: name }));
  const msMax = Math.max(comparingMsMax, world.clock.monotonicMs() - startedMs);
  // The time may run out in a large table.
  const passes = [passOver("small", pace), passOver("large", pace)];
  const warnings = [...(await compareCopied(run, { tables, msMax, scope: { isFiltered: () => false }, passes }, signal)).values()];
  for (const error of warnings) world.log.warn("generated columns differ in the target", { task: config.name, error });
  return warnings;
}

function passOver(size: "small" | "large", pace: Pace | undefined): Pass {
  return async (servers, id, table, signal) => {
    if (!table.columns.some((_, at) => isComputedByTarget(table, at))) return null;
    await pace?.(signal);
    if ((await isSmall(servers, table, signal, oneStatementRowsMax)) !== (size === "small")) return null;
    const isWhole = size === "small" || table.hasShortRanges;
    if (!isWhole && !canBeSampled(table)) return null;
    const findings = await new RowComparer(servers).scan(table, signal, {
      sample: isWhole ? undefined : new SampleWindow({ hasAllKeys: true }),
      counts: (found) => isOnlyComputed(table, found),
      betweenRanges: async () => await pace?.(signal),
    });
    return warningOf(id, table, findings);
  };
}
