import type { SubtaskConfig } from "../config/subtask-config.ts";
import { expectSources, hasLocks } from "../shard/task-locks.ts";
import { sourcesOfTask } from "./core/scheduler.ts";
import type { Leader } from "./leader.ts";
import type { ServiceContext } from "./service-context.ts";

/** Call before a merging task's subtasks run, so that none of them resolves a lock without the others. */
export async function expectShards({ world }: ServiceContext, leader: Leader, ready: readonly SubtaskConfig[], signal: AbortSignal) {
  const [first] = ready;
  if (first === undefined || !hasLocks(first)) return;
  const sources = new Set([...ready.map(({ sourceId }) => sourceId), ...sourcesOfTask(leader.state, first.name)]);
  await expectSources(world, first, [...sources], signal);
}
