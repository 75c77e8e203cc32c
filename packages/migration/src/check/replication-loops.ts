/** Two tasks in opposite directions send each change round without end, and overwrite newer rows with it. */

import { type CodedError, type World } from "@skein/base";
import { type Connection, quoteTable } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { doesSync } from "../config/task-mode.ts";
import { forwardTaskOf } from "../config/way-back-names.ts";
import { dmErrors } from "../errors.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import { leadsTo } from "./same-server.ts";
import type { Source } from "./source-facts.ts";

interface Table {
  readonly schema: string;
  readonly table: string;
}

/**
 * The other replicating tasks that bring a table of the target back to one that this task reads. It is only a risk if that task is
 * `stopped`, or if no such table exists yet.
 */
export async function findLoops(
  world: World,
  source: Source,
  target: Connection,
  started: readonly SubtaskConfig[],
  stopped: readonly SubtaskConfig[],
  signal: AbortSignal,
): Promise<Record<"faults" | "risks", CodedError[]>> {
  const { subtask, connection, tables } = source;
  const loops: Record<"faults" | "risks", CodedError[]> = { faults: [], risks: [] };
  for (const other of subtask.mode === "dump" ? [] : [...started, ...stopped]) {
    // A cutover lets only one of a task and its way back run.
    if (other.name === subtask.name || forwardTaskOf(other) === subtask.name || forwardTaskOf(subtask) === other.name) continue;
    const present = firstReturned(subtask, other, tables);
    const returned = present ?? (doesSync(subtask) ? firstReturned(subtask, other, tablesToCome(subtask, other)) : undefined);
    if (returned === undefined || !(await leadsTo(world, other.from, subtask.to, target, signal))) continue;
    if (!(await leadsTo(world, other.to, subtask.from, connection, signal))) continue;
    const error = dmErrors.replicatedBack([other.name, quoteTable(returned.schema, returned.table), subtask.sourceId]);
    loops[present !== undefined && started.includes(other) ? "faults" : "risks"].push(error);
  }
  return loops;
}

/** By its name in the target. */
function firstReturned(subtask: SubtaskConfig, other: SubtaskConfig, tables: readonly Table[]): Table | undefined {
  const { filter } = selectionOf(subtask);
  const written = routedTables({ subtask, tables }).map(({ route }) => route);
  return routedTables({ subtask: other, tables: written }).find(({ route }) => filter.tableAllowed(route.schema, route.table));
}

/** A pattern stands for the names that it matches, since a wildcard matches itself. */
function tablesToCome(...subtasks: readonly SubtaskConfig[]): Table[] {
  const named = subtasks.flatMap(({ blockAllowList: { doDbs, doTables }, routes }) => [
    ...doTables,
    ...[...doDbs, ...routes.map(({ schemaPattern }) => schemaPattern)].map((schema) => ({ schema, table: "*" })),
  ]);
  return [...named, { schema: "*", table: "*" }];
}
