/**
 * Implements `pb.Master` for dmctl, the JSON gateway, the OpenAPI and workers. Valid requests get `result` and `msg` even if they fail;
 * only a cluster without a leader throws.
 */

import { withCutoverGuard } from "../cutover/guard.ts";
import { configurationCommands } from "./commands/configurations.ts";
import { cutoverCommands } from "./commands/cutover.ts";
import { memberCommands } from "./commands/members.ts";
import { operateSourceCommands } from "./commands/operate-source.ts";
import { operateTaskCommands } from "./commands/operate-task.ts";
import { queryStatusCommands } from "./commands/query-status.ts";
import { relayCommands } from "./commands/relay.ts";
import { restartTaskCommands } from "./commands/restart-task.ts";
import { shardLockCommands } from "./commands/shard-locks.ts";
import { syncControlCommands } from "./commands/sync-control.ts";
import { taskFileCommands } from "./commands/task-files.ts";
import { transferSourceCommands } from "./commands/transfer-source.ts";
import { validationCommands } from "./commands/validation.ts";
import type { MasterService, ServiceContext } from "./service-context.ts";
import { createWorkerQuestions } from "./worker-questions.ts";

/** The methods as the leader carries them out; `forwarding` puts followers before it. */
export function createMasterService(context: ServiceContext): MasterService {
  const questions = createWorkerQuestions(context);
  const busyTasks = new Set<string>();
  return withCutoverGuard(context, {
    ...taskFileCommands(context, questions, busyTasks),
    ...restartTaskCommands(context, questions, busyTasks),
    ...operateTaskCommands(context, questions),
    ...queryStatusCommands(context, questions),
    ...operateSourceCommands(context, questions),
    ...transferSourceCommands(context, questions),
    ...memberCommands(context),
    ...configurationCommands(context),
    ...syncControlCommands(context, questions),
    ...shardLockCommands(context),
    ...relayCommands(context, questions),
    ...validationCommands(context, questions),
    ...cutoverCommands(context, questions),
  });
}
