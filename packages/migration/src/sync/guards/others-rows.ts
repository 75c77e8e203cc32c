/** Whether a table of the target may rightly have rows that the source lacks. If it may not, such a row is a lost delete. */

import type { Pairing } from "../../compare/catalog.ts";
import { nameOf } from "../../compare/core/compared-table.ts";
import { onlyRenamesSchemas } from "../../compare/core/kept-rows.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import type { TaskSubtasks } from "../../shard/key-collisions.ts";
import { textLiteral, textOf } from "../../target/core/meta-tables.ts";
import type { Target } from "../../target/target.ts";
import type { PlaceName } from "../ddl/core/written-statement.ts";
import type { Tables } from "../tables/tables.ts";

interface Task {
  readonly config: SubtaskConfig;
  readonly subtasks: TaskSubtasks | undefined;
  readonly target: Target;
  readonly isMeantToKeepRows: (table: PlaceName) => boolean;
  readonly tables: Pick<Tables, "originOf">;
}

/** Other tasks and sources, tables that are dropped or being added, and ignored statements leave such rows. */
export async function mayHaveOthersRows(task: Task, { id, sources }: Pairing, signal: AbortSignal): Promise<boolean> {
  const { config, subtasks, tables, isMeantToKeepRows } = task;
  if (config.shardMode !== "" || ((await subtasks?.(signal))?.length ?? 1) > 1) return true;
  if (sources.some(isMeantToKeepRows)) return true;
  if (sources.every((source) => nameOf(source) === id)) return false;
  const wasEmpty = config.mode === "all" && sources.every(({ schema, name }) => !tables.originOf(schema, name).hadRows);
  return !wasEmpty || !onlyRenamesSchemas(config) || (await hasOtherTasks(task, signal));
}

async function hasOtherTasks({ config: { metaSchema, name }, target }: Task, signal: AbortSignal): Promise<boolean> {
  const { rows } = await target.query(
    `SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${textLiteral(metaSchema)}`,
    signal,
  );
  const owners = rows.flatMap(([table]) => /^(.*)_(?:syncer_checkpoint|copy_table)$/s.exec(textOf(table ?? ""))?.[1] ?? []);
  return owners.some((owner) => owner.toLowerCase() !== name.toLowerCase());
}
