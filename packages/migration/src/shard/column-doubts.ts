/** Columns whose values in a merged table may not be those that each shard computed. */
import { quoteIdentifier, type TableDefinition } from "@skein/mysql";
import { dmErrors } from "../errors.ts";
import { mayBeSameText } from "../sync/core/column-defaults.ts";
import type { DdlHandlerOptions } from "../sync/ddl/ddl-options.ts";
import { type TableRef, tableName } from "./core/group.ts";
import { addedClockColumns, columnOf, fillsAlike, nameOf, readsClock, rezonedColumns } from "./core/structure.ts";
import type { SourceShards } from "./source-shards.ts";

type Options = Pick<DdlHandlerOptions, "tables" | "definitions"> & { readonly shards: SourceShards };

/** A shard that joined late has got the target's present default in the columns that it lacks. */
export async function columnsWithOtherDefault(
  { shards, tables }: Options,
  table: TableRef,
  before: TableDefinition,
  after: TableDefinition,
  signal: AbortSignal,
): Promise<string[]> {
  const added = after.columns.filter((column) => column.generated === undefined && columnOf(before, nameOf(column)) === undefined);
  if (added.length === 0 || !(await shards.isMerged(table))) return [];
  const to = shards.targetOf(table);
  const target = await tables.presentTargetDefinition(to.schema, to.table, signal);
  return added.flatMap((column) => {
    const there = target === null ? undefined : columnOf(target, nameOf(column));
    return there === undefined || readsClock(column) || fillsAlike(column, there) || mayBeSameText(column, there) ? [] : column.name;
  });
}

export async function warnOfTimes(
  { shards, definitions }: Options,
  table: TableRef,
  before: TableDefinition,
  after: TableDefinition,
): Promise<void> {
  const timed = addedClockColumns(before, after);
  const rezoned = rezonedColumns(before, after);
  if (timed.length + rezoned.length === 0 || !(await shards.isMerged(table))) return;
  const target = tableName(shards.targetOf(table));
  for (const name of timed) definitions.warn(`${target} ${name}`, () => dmErrors.shardTimes([quoteIdentifier(name), target]));
  const reason = "they are converted in the time zone of one shard";
  for (const name of rezoned)
    definitions.warn(`${target} ${name} ${reason}`, () => dmErrors.shardValues([quoteIdentifier(name), target, reason]));
}
