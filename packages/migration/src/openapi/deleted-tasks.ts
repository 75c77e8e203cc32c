/** `keep_meta=false` drops a task's checkpoints. Their positions are remembered for a while, since clients often create the task again. */

import { timeLimit } from "@skein/base";
import { textOf } from "@skein/metastore";
import { type CheckpointPlace, forgottenCheckpoints, readCheckpointPlaces } from "../check/target-contents.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { blockingNames, refusalFor } from "../findings.ts";
import { connect } from "../live/servers.ts";
import { keys } from "../wire/keys.ts";
import type { ApiTask } from "./api-task.ts";
import type { ApiContext } from "./ask-master.ts";
import { subtaskConfigs } from "./stored-tasks.ts";

const rememberedSeconds = 30 * 86_400;

/** Takes at most 10 s, and a target that is away does not hold the deletion up. */
export async function dropMeta(context: ApiContext, yaml: string, signal: AbortSignal): Promise<void> {
  using limit = timeLimit(context.world.clock, 10_000, [signal], () => new DOMException("took too long", "TimeoutError"));
  try {
    const [subtask] = await subtaskConfigs(context, yaml, signal);
    if (subtask === undefined) return;
    await remember(context, subtask, limit.signal);
    await context.removeMeta(subtask, limit.signal);
  } catch (error) {
    context.world.log.warn("the checkpoints of a deleted task stay in its target", { component: "openapi", error });
  }
}

async function remember({ world, store }: ApiContext, subtask: SubtaskConfig, signal: AbortSignal): Promise<void> {
  await using target = await connect(world, subtask.to, signal);
  const checkpoints = await readCheckpointPlaces(subtask, target, signal);
  if (checkpoints.length === 0) return;
  const { id } = await store.grantLease(rememberedSeconds);
  await store.put(keys.deletedTask(subtask.name), JSON.stringify(checkpoints), { lease: id });
}

/** Call once the task is created. */
export async function forgetDeletedCheckpoints({ store }: ApiContext, task: ApiTask): Promise<void> {
  await store.delete({ key: keys.deletedTask(task.name) });
}

/** Refuses a task that does not continue where its deleted namesake stood. If that is accepted, returns the findings. */
export async function checkDeletedCheckpoints({ store }: ApiContext, task: ApiTask): Promise<string[]> {
  const item = await store.get(keys.deletedTask(task.name));
  if (item === null || task.task_mode.toLowerCase() !== "incremental") return [];
  const starts = task.source_config.source_conf.map((each) => ({
    source: each.source_name,
    file: each.binlog_name,
    offset: each.binlog_pos,
  }));
  const kept = (JSON.parse(textOf(item)) as CheckpointPlace[]).filter(({ source }) => starts.some((start) => start.source === source));
  const gaps = forgottenCheckpoints(kept, starts);
  const [blocking, messages] = [blockingNames(gaps, task.accept), gaps.map(({ message }) => message)];
  if (blocking.length > 0) throw refusalFor(blocking).with({ annotate: messages.join("; ") });
  return messages;
}
