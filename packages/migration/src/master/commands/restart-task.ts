/** Starts a stored task anew, from another position or without its checkpoints. The sources that do not start stay stopped. */

import { dmErrors } from "../../errors.ts";
import { sourcesOfTask } from "../core/scheduler.ts";
import { expectShards } from "../expect-shards.ts";
import type { Leader } from "../leader.ts";
import { recordOrigins } from "../record-origins.ts";
import { answering, latched, list, startArguments, taskError, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import { byTarget, chosen, clusterSubtasks, foreignSource, subtasksOf } from "../stored-configs.ts";
import type { WorkerQuestions } from "../worker-questions.ts";

export function restartTaskCommands(
  context: ServiceContext,
  { waitForStage }: WorkerQuestions,
  latches: Set<string>,
): Pick<MasterService, "RestartTask"> {
  const { cipher, parts } = context;
  const decrypt = (password: string) => cipher.decrypt(password);
  /** Leaves the task as if it had just been created, so that nothing is lost if its start fails. */
  const reset = async (leader: Leader, task: string, signal: AbortSignal) => {
    const sources = sourcesOfTask(leader.state, task);
    await leader.apply({ kind: "forgetRuns", task, sources });
    await leader.apply({ kind: "setStage", task, sources, stage: "Stopped" });
    const answers = await Promise.all(sources.map((source) => waitForStage(leader, task, source, "Stop", signal)));
    const failed = answers.find(({ result }) => !result);
    if (failed !== undefined) throw dmErrors.taskCannotStart([task, failed.msg]);
  };

  return {
    RestartTask: answering(
      async (request, signal) => {
        const leader = await context.leader();
        const task = text(request, "name");
        const cliArgs = startArguments(request);
        const startTime = text(request, "startTime");
        const removesMeta = request["removeMeta"] === true;
        return latched(latches, task, "starting the task", async () => {
          const all = subtasksOf(leader.state, task, sourcesOfTask(leader.state, task), decrypt);
          if (all.length === 0) throw dmErrors.taskMissing([task]);
          const { subtasks, unknown } = chosen(all, list(request, "sources"));
          if (unknown.length > 0) return { result: true, msg: "", sources: unknown.map(foreignSource), checkResults: [] };
          const others = clusterSubtasks(leader.state, decrypt, task);
          const groups = byTarget(subtasks);
          const checkResults: string[] = [];
          for (const group of groups) {
            const check = await parts.checkTask(group, { errorCount: 10, warnCount: 10, startTime, removesMeta, ...others, signal });
            if (!check.passed) return { result: false, msg: check.text, sources: [], checkResults: [] };
            checkResults.push(check.text);
          }
          await reset(leader, task, signal);
          for (const group of groups) {
            if (removesMeta) await parts.removeMeta(group[0], signal);
            await expectShards(context, leader, group, signal);
          }
          if (startTime === "") await recordOrigins(context, subtasks, signal);
          const sources = subtasks.map(({ sourceId }) => sourceId).toSorted();
          await leader.apply({ kind: "runSubtasks", task, sources, cliArgs });
          const started = await Promise.all(sources.map((source) => waitForStage(leader, task, source, "Start", signal)));
          return { result: true, msg: "", sources: started, checkResults };
        });
      },
      { sources: [], checkResults: [] },
      taskError,
    ),
  };
}
