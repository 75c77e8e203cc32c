/** Which source tables go where, over all sources of a task. */
import type { World } from "@skein/base";
import { metastoreErrors } from "@skein/metastore";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { listTables, openSource } from "../copy/source/source.ts";
import { dmErrors } from "../errors.ts";
import { routedTables, selectionOf } from "../filter/core/table-selection.ts";
import { recordedTables } from "../live/recorded-tables.ts";
import { droppedTables } from "../target/core/omission.ts";
import { listOmissions } from "../target/omission-store.ts";
import type { Target } from "../target/target.ts";
import { type TableRef, tableName } from "./core/group.ts";
import { addressOf, type RoutedShard, type TaskSubtasks } from "./key-collisions.ts";

export interface TaskTable extends RoutedShard {
  readonly source: string;
  readonly isOwnSource: boolean;
}

/**
 * The present tables of all the task's sources; none if no two can meet in the target. Without `shard-mode`, also those that another
 * source has lost, since their rows may still be there. Throws 36152 if no master answers.
 */
export async function readTaskTables(
  world: World,
  config: SubtaskConfig,
  target: Pick<Target, "query">,
  readSubtasks: TaskSubtasks | undefined,
  signal: AbortSignal,
): Promise<TaskTable[]> {
  const all = await readSubtasks?.(signal).catch((error: unknown) => {
    throw metastoreErrors.unavailable.is(error) ? dmErrors.shardsUnknown([], error) : error;
  });
  const others = (all ?? []).filter((each) => addressOf(each) !== addressOf(config));
  if (others.length === 0 && config.routes.length === 0) return [];
  const tables: TaskTable[][] = [];
  for (const subtask of [config, ...others]) {
    await using connection = await openSource(world, subtask.from, signal);
    const recorded = subtask === config || config.shardMode !== "" ? [] : await knownTables(target, subtask, signal);
    const named = new Map([...recorded, ...(await listTables(connection, signal))].map((each) => [tableName(each), each]));
    const shards = routedTables({ subtask, tables: [...named.values()] });
    tables.push(shards.map((shard) => ({ ...shard, source: subtask.sourceId, isOwnSource: subtask === config })));
  }
  return tables.flat();
}

/** Those on record, and those that were kept when the source dropped them. */
async function knownTables(target: Pick<Target, "query">, subtask: SubtaskConfig, signal: AbortSignal): Promise<TableRef[]> {
  const dropped = droppedTables(await listOmissions(target, subtask, signal)).map(({ schema, name }) => ({ schema, table: name }));
  return [...(await recordedTables(target, "bytes", subtask, signal)), ...dropped];
}

/** Of the tables that were taken out of the task, those that a route has merged into another. Their rows are still there. */
export function formerShards(config: SubtaskConfig, removed: readonly TableRef[]): TaskTable[] {
  return ownTables(config, removed).filter(({ schema, table, route }) => route.schema !== schema || route.table !== table);
}

export function ownTables(config: SubtaskConfig, tables: readonly TableRef[]): TaskTable[] {
  const { router } = selectionOf(config);
  return tables.map(({ schema, table }) => ({
    schema,
    table,
    route: router.route(schema, table),
    source: config.sourceId,
    isOwnSource: true,
  }));
}
