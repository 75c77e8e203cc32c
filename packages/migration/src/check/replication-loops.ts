/** Two tasks in opposite directions send each change round without end, and overwrite newer rows with it. */
import { type CodedError, type World } from "@skein/base";
import { type Connection, quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { backSourceId } from "../cutover/core/reverse-task.ts";
import { dmErrors } from "../errors.ts";
import { backSuffix } from "../filter/core/back-tables.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import { leadsTo } from "./same-server.ts";
import type { Source } from "./source-facts.ts";

/** For each of the cluster's `replicating` tasks that brings a table of the target back to one that this task reads. */
export async function loopFaults(
  world: World,
  source: Source,
  target: Connection,
  replicating: readonly SubtaskConfig[],
  signal: AbortSignal,
): Promise<CodedError[]> {
  const { subtask } = source;
  const { filter } = selectionOf(subtask);
  const written = subtask.mode === "dump" ? [] : routedTables(source).map(({ route }) => route);
  const faults: CodedError[] = [];
  for (const other of replicating) {
    // A cutover lets only one of a task and its way back run.
    if (other.name === subtask.name || isWayBackOf(other, subtask) || isWayBackOf(subtask, other)) continue;
    const back = routedTables({ subtask: other, tables: written }).find(({ route }) => filter.tableAllowed(route.schema, route.table));
    if (back === undefined || !(await leadsTo(world, other.from, subtask.to, target, signal))) continue;
    if (await leadsTo(world, other.to, subtask.from, source.connection, signal))
      faults.push(dmErrors.replicatedBack([other.name, quoteTable(back.schema, back.table), subtask.sourceId]));
  }
  return faults;
}

/** A fallback that was made by hand may have the name too. */
const isWayBackOf = (back: SubtaskConfig, { name }: SubtaskConfig): boolean =>
  back.name === name + backSuffix && back.sourceId === backSourceId(name);
