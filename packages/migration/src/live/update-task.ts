/** `update-task`: plans the change for every source, then stores it and has the workers continue with it. */

import type { Message } from "@skein/rpc";
import type { AdmittedTask } from "../config/admit-task.ts";
import { subtaskToToml } from "../config/stored.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { openRecord } from "../cutover/record.ts";
import { asCodedError } from "../errors.ts";
import { workerOf } from "../master/core/scheduler.ts";
import type { Leader } from "../master/leader.ts";
import { list, text } from "../master/request.ts";
import type { ServiceContext } from "../master/service-context.ts";
import { chosen, subtasksOf } from "../master/stored-configs.ts";
import type { WorkerQuestions } from "../master/worker-questions.ts";
import type { CommonWorkerResponse } from "../wire/messages.ts";
import { stepsOf } from "../worker/core/subtask.ts";
import { withUntil } from "./core/until.ts";
import { planUpdate } from "./plan-update.ts";
import { acceptScope, loadScopes, saveScope } from "./saved-scopes.ts";
import { connect } from "./servers.ts";

export interface Leading {
  readonly context: ServiceContext;
  readonly questions: WorkerQuestions;
  readonly leader: Leader;
  readonly signal: AbortSignal;
}

/** One answer per source, with its plan as the message. */
export async function updateInPlace(leading: Leading, admitted: AdmittedTask, request: Message): Promise<CommonWorkerResponse[]> {
  const { context, leader, signal } = leading;
  const task = admitted.task.name;
  const present = (source: string) => subtasksOf(leader.state, task, [source], (each) => context.cipher.decrypt(each))[0] as SubtaskConfig;
  // A cutover back restarts the task in incremental mode, whatever its file says.
  const cutover = (await openRecord(context.store, task)).value;
  const wanted = chosen(admitted.ready, list(request, "sources")).subtasks;
  const plans = await Promise.all(
    withUntil(wanted, text(request, "until")).map(async (asked) => {
      const source = asked.sourceId;
      const before = present(source);
      const wasRestarted = cutover !== null && before.mode === "incremental" && asked.mode !== "incremental";
      const start = wasRestarted ? { mode: before.mode, meta: before.meta } : {};
      const after = { ...asked, ...start };
      const isStopped = leader.state.stages.get(source)?.get(task) === "Stopped";
      const losesCopy = wasRestarted || (cutover?.back === false && asked.mode !== "incremental");
      const update = { before, after, isStopped, losesCopy, wantsHistory: request["noHistory"] !== true };
      const stored = admitted.stored.find(({ sourceId }) => sourceId === source) as SubtaskConfig;
      return {
        source,
        task,
        toml: subtaskToToml({ ...stored, ...start, until: after.until }),
        ...update,
        ...(await planUpdate(context.world, update, signal)),
      };
    }),
  );
  const isReal = request["dryRun"] !== true;
  if (isReal) {
    for (const { before, after, copiesHistory, wantsHistory } of plans) {
      if (wantsHistory && !copiesHistory) continue;
      await using target = await connect(context.world, after.to, signal);
      if (copiesHistory) await saveScope(target, before, "former_scope", signal);
      else if ((await loadScopes(target, after, "used_scope", signal)).length > 0) await acceptScope(target, after, signal);
    }
    await leader.apply({ kind: "updateSubtasks", subtasks: plans.map(({ source, toml }) => ({ source, task, toml })) });
  }
  return Promise.all(
    plans.map(async ({ source, lines, after }) => {
      const problem = isReal ? await reload(leading, after) : null;
      return { result: problem === null, msg: problem ?? lines.join("; "), source, worker: workerOf(leader.state, source) ?? "" };
    }),
  );
}

/** Returns the problem, if there is one. A subtask that is paused or has no worker reads its configuration when it next runs. */
export async function reload(
  { questions, leader, signal }: Leading,
  { sourceId: source, name: task, mode }: SubtaskConfig,
): Promise<string | null> {
  if (leader.state.stages.get(source)?.get(task) !== "Running" || workerOf(leader.state, source) === null) return null;
  // A finished copy, dump or load must not run again.
  const { subTaskStatus } = await questions.queryOne(leader.state, source, task, signal);
  if (subTaskStatus[0]?.stage === "Finished" && !stepsOf(mode).includes("sync")) return null;
  const answer = await questions
    .ask(leader.state, source, "ReloadSubtask", { task }, signal)
    .catch((error: unknown) => ({ result: false, msg: asCodedError(error).message }));
  if (answer["result"] === true) return null;
  return `the update is stored, but the worker has not confirmed it; please repeat the command: ${text(answer, "msg")}`;
}
