/** A merged table can hold rows that no shard has any more, and then often their only copy. */

import { unquoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import { selectionOf } from "../filter/core/table-selection.ts";
import { recordedTables } from "../live/recorded-tables.ts";
import { isOfRows } from "../target/core/omission.ts";
import { listOmissions } from "../target/omission-store.ts";
import type { Target } from "../target/target.ts";
import { isMissingTable } from "../target/target-errors.ts";
import { type TableRef, tableName } from "./core/group.ts";
import { groupStoreOf } from "./group-store.ts";
import type { KeyCollisions } from "./key-collisions.ts";

/** Whether the task has kept rows in `merged`, or has brought some from a shard that is gone or no longer in the task. */
export async function mayHaveFormerRows(
  { config, target, collisions }: { readonly config: SubtaskConfig; readonly target: Target; readonly collisions: KeyCollisions },
  merged: TableRef,
  signal: AbortSignal,
): Promise<boolean> {
  const subtasks = await collisions.subtasks();
  const group = config.shardMode === "" ? null : await groupStoreOf(target, config, signal).read(merged).catch(nullIfMissing);
  if (group?.hasKeptRows === true || group?.members.some(({ source }) => subtasks.every(({ sourceId }) => sourceId !== source)))
    return true;
  for (const subtask of subtasks) {
    const { router } = selectionOf(subtask);
    const goesThere = ({ schema, table }: TableRef) => tableName(router.route(schema, table)) === tableName(merged);
    const omitted = (await listOmissions(target, subtask, signal)).filter(isOfRows).map(({ table }) => unquoteTable(table));
    if (omitted.some(({ schema, name }) => goesThere({ schema, table: name }))) return true;
    const recorded = (await recordedTables(target, "bytes", subtask, signal)).filter(goesThere);
    const present = new Set(recorded.length === 0 ? [] : (await collisions.shardsOf(subtask)).map(tableName));
    if (recorded.some((table) => !present.has(tableName(table)))) return true;
  }
  return false;
}

/** The usual advice of 36144, to start again with empty tables, would destroy such rows. */
export function formerRowError(merged: TableRef, problem: string): Error {
  const workaround =
    "The row in the target may be its only copy. Please give it another key there, or delete it if you do not need it, and use `resume-task`.";
  return dmErrors
    .shardKeysCollide([tableName(merged), `${problem}, which may be a kept row, or one of a shard that has left`])
    .with({ workaround });
}

function nullIfMissing(error: unknown): null {
  if (isMissingTable(error)) return null;
  throw error;
}
