/** A stored task, as commands see it that compare its servers. */
import type { RunningTask } from "../compare/task-comparison.ts";
import { dmErrors } from "../errors.ts";
import { sourcesOfTask } from "./core/scheduler.ts";
import type { Leader } from "./leader.ts";
import type { ServiceContext } from "./service-context.ts";
import { subtasksOf } from "./stored-configs.ts";
import type { WorkerQuestions } from "./worker-questions.ts";

const statusDeadlineMs = 3000;

export function runningTask({ world, cipher }: ServiceContext, questions: WorkerQuestions, leader: Leader, name: string): RunningTask {
  const [first, ...others] = subtasksOf(leader.state, name, sourcesOfTask(leader.state, name).toSorted(), (text) => cipher.decrypt(text));
  if (first === undefined) throw dmErrors.subtasksMissing([name]);
  return {
    world,
    subtasks: [first, ...others],
    status: async (source, signal) => {
      const answer = await questions.queryOne(leader.state, source, name, signal, statusDeadlineMs);
      return answer.result ? answer.subTaskStatus[0] : undefined;
    },
  };
}
