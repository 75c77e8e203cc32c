/** Finds the binlog that tasks still need. Checkpoints are read from the targets, because a task may be paused or run elsewhere. */
import type { World } from "@skein/base";
import { quoteText } from "@skein/mysql";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { asCodedError } from "../errors.ts";
import { connect, metaName, rowsIfThere } from "../live/servers.ts";
import { stepsOf } from "../worker/core/subtask.ts";

export interface TaskNeeds {
  readonly files: readonly string[];
  /** One reason for each task whose position is unknown. */
  readonly doubts: readonly string[];
}

export async function readTaskNeeds(world: World, tasks: readonly SubtaskConfig[], signal: AbortSignal): Promise<TaskNeeds> {
  const files: string[] = [];
  const doubts: string[] = [];
  for (const task of tasks.filter(({ mode }) => stepsOf(mode).includes("sync"))) {
    try {
      await using target = await connect(world, task.to, signal);
      const sql = `SELECT binlog_name FROM ${metaName(task, "syncer_checkpoint")} WHERE id = ${quoteText(task.sourceId)} AND is_global = 1`;
      // In one statement, since the oldest position moves between the checkpoint and the shards that wait.
      const held = `SELECT binlog_name FROM ${metaName(task, "shard_source")} WHERE id = ${quoteText(task.sourceId)} AND binlog_name <> ''`;
      const needed = (await rowsIfThere(target, task.shardMode === "" ? sql : `${sql} UNION ALL ${held}`, signal))?.flat() ?? [];
      if (needed.length === 0 || needed.includes("")) doubts.push(`task ${task.name} has no checkpoint yet`);
      else files.push(...needed);
    } catch (error) {
      signal.throwIfAborted();
      doubts.push(`the checkpoint of task ${task.name} cannot be read: ${asCodedError(error).detail}`);
    }
  }
  return { files, doubts };
}
