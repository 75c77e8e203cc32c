/** The master's checks and cleanups in real sources and targets. */
import type { World } from "@skein/base";
import { checkTask } from "../check/check-task.ts";
import { endpointOf } from "../endpoint.ts";
import { removeMeta } from "../target/meta-schema.ts";
import type { MasterParts } from "./service-context.ts";

export function masterParts(world: World): MasterParts {
  return {
    checkTask: (subtasks, { errorCount, warnCount, ...options }) =>
      checkTask(world, subtasks, { errorsMax: errorCount, warningsMax: warnCount, ...options }),
    removeMeta: (subtask, signal) => removeMeta(world, endpointOf(subtask.to), subtask, signal),
  };
}
