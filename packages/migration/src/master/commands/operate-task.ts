/** `pause-task`, `resume-task` and `stop-task`. */
import type { Message } from "@skein/rpc";
import { sourceFromToml } from "../../config/stored.ts";
import { dmErrors } from "../../errors.ts";
import type { TaskOp } from "../../wire/messages.ts";
import { type SchedulerState, sourcesOfTask, workerOf } from "../core/scheduler.ts";
import { recordOrigins } from "../record-origins.ts";
import { answering, list, noSignal, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import { byTarget, clusterSubtasks, subtasksOf } from "../stored-configs.ts";
import type { WorkerQuestions } from "../worker-questions.ts";

export function operateTaskCommands(context: ServiceContext, questions: WorkerQuestions): Pick<MasterService, "OperateTask"> {
  const { waitForStage } = questions;
  return {
    OperateTask: async (request, signal = noSignal) => {
      const op = text(request, "op") as TaskOp;
      const answer = await answering(
        async (): Promise<Message> => {
          const leader = await context.leader();
          const task = text(request, "name");
          const all = sourcesOfTask(leader.state, task);
          if (all.length === 0)
            return { result: false, msg: `task ${task} has no source or not exist, please check the task name and status`, sources: [] };
          const wanted = list(request, "sources");
          const sources = (wanted.length === 0 ? all : [...wanted]).toSorted();
          // A source that is not enabled runs no tasks; enabling it starts them.
          const disabled = op === "Resume" ? sources.filter((source) => isDisabled(leader.state, source)) : [];
          const stopped = sources.filter((source) => leader.state.stages.get(source)?.get(task) === "Stopped");
          const resting = op === "Pause" ? stopped : [];
          const operated = sources.filter((source) => !disabled.includes(source) && !resting.includes(source));
          const stage = op === "Pause" ? "Paused" : op === "Resume" ? "Running" : op === "Stop" ? "Stopped" : null;
          const remarks: string[] = [];
          if (op === "Resume") {
            const starting = operated.filter((source) => stopped.includes(source));
            const decrypt = (password: string) => context.cipher.decrypt(password);
            const subtasks = subtasksOf(leader.state, task, starting, decrypt);
            // This is the start of a task that was only created, and the servers may have changed since.
            for (const group of byTarget(subtasks)) {
              const others = clusterSubtasks(leader.state, decrypt, task);
              const check = await context.parts.checkTask(group, { errorCount: 10, warnCount: 10, startTime: "", ...others, signal });
              if (!check.passed) return { result: false, msg: check.text, sources: [] };
              if (check.report.summary.warning > 0) remarks.push(check.text);
            }
            await recordOrigins(context, subtasks, signal);
          }
          if (stage !== null) await leader.apply({ kind: "setStage", task, sources: operated, stage });
          else if (op === "Delete") await leader.apply({ kind: "removeSubtasks", task, sources });
          else return { result: false, msg: dmErrors.stageInvalid([op]).message, sources: [] };
          return {
            result: true,
            msg: remarks.join("\n"),
            sources: await Promise.all(
              sources.map(async (source) => {
                if (operated.includes(source)) return waitForStage(leader, task, source, op, signal);
                const worker = workerOf(leader.state, source) ?? "";
                if (resting.includes(source))
                  return { result: true, msg: "the subtask is stopped, so there is nothing to pause", source, worker };
                const msg = dmErrors.taskCannotStart([task, `source: ${source} is not enabled`]).message;
                return { result: false, msg, source, worker };
              }),
            ),
          };
        },
        { sources: [] },
      )(request, signal);
      return { op, ...answer };
    },
  };
}

function isDisabled(state: SchedulerState, source: string): boolean {
  const toml = state.sources.get(source);
  return toml !== undefined && !sourceFromToml(toml).enable;
}
