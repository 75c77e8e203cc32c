/** Tasks: made, changed, started, stopped, removed. */

import { checkHead } from "../check/core/report.ts";
import { parseTask } from "../config/task-yaml.ts";
import { dmErrors } from "../errors.ts";
import type { ApiTask } from "./api-task.ts";
import { type ApiContext, type ApiHandler, type ApiRequest, ask, list, param, textField } from "./ask-master.ts";
import { checkDeletedCheckpoints, dropMeta, forgetDeletedCheckpoints } from "./deleted-tasks.ts";
import { disabledSources } from "./source-handlers.ts";
import { knownTask, taskYamls } from "./stored-tasks.ts";
import { idleFilters } from "./table-rules.ts";
import { shownTask, taskFromYaml, taskYaml } from "./task-conversion.ts";
import { apiStatus, subtasks } from "./task-status.ts";

const stagesOfRunning = new Set(["Running", "Pausing", "Resuming", "Stopping"]);

export const taskHandlers: Readonly<Record<string, ApiHandler>> = {
  convertTask: async ({ body }) => {
    const file = textField(body, "task_config_file");
    if (body["task"] === undefined && file === "")
      throw dmErrors.openapiCommon(["request body is invalid one of `task` or `task_config_file` must be entered."]);
    if (body["task"] === undefined) {
      parseTask(file);
      return { task: taskFromYaml(file), task_config_file: file };
    }
    const task = body["task"] as ApiTask;
    const yaml = taskYaml(task);
    parseTask(yaml);
    return { task: shownTask(task), task_config_file: yaml };
  },
  createTask: async (request, context) => {
    const task = request.body["task"] as ApiTask | undefined;
    if (task === undefined) throw dmErrors.openapiCommon(["the request has no `task`"]);
    const gaps = await checkDeletedCheckpoints(context, task);
    const answer = await ask(context, "StartTask", { task: taskYaml(task), createOnly: true }, request.signal);
    await forgetDeletedCheckpoints(context, task);
    return { check_result: checkResult(request, textField(answer, "checkResult"), ...gaps, ...idleFilters(task)), task: shownTask(task) };
  },
  getTasks: async ({ query, signal }, context) => {
    const shown: object[] = [];
    for (const [name, yaml] of await taskYamls(context, signal)) {
      const task = taskFromYaml(yaml);
      const sources = wantedSources(query);
      if (sources.length > 0 && !task.source_config.source_conf.some((each) => sources.includes(each.source_name))) continue;
      if (query["stage"] !== undefined) {
        const stages = (await subtasks(context, name, [], signal)).map(({ status }) => status.stage);
        if (!stages.some((stage) => stage === query["stage"])) continue;
      }
      shown.push(await withStatus(context, task, query["with_status"] === true, signal));
    }
    return list(shown);
  },
  getTask: async (request, context) => {
    const yaml = await knownTask(context, param(request, "task-name"), request.signal);
    return withStatus(context, taskFromYaml(yaml), request.query["with_status"] === true, request.signal);
  },
  updateTask: async (request, context) => {
    const name = param(request, "task-name");
    const before = await knownTask(context, name, request.signal);
    const task = request.body["task"] as ApiTask;
    if (task.name !== name) throw dmErrors.openapiCommon([`the task's name is ${name} and cannot be changed to ${task.name}`]);
    for (const { source, status } of await subtasks(context, name, [], request.signal))
      if (stagesOfRunning.has(status.stage)) throw dmErrors.updateRunning([name, source.sourceStatus?.source ?? ""]);
    const notes = keptSources(task, taskFromYaml(before));
    const changed = taskYaml(task, before);
    const answer = await ask(context, "UpdateTask", { task: changed }, request.signal);
    const { security = null } = taskFromYaml(changed).target_config;
    return {
      check_result: checkResult(request, textField(answer, "checkResult"), ...notes, ...idleFilters(task)),
      task: shownTask({ ...task, target_config: { ...task.target_config, security } }),
    };
  },
  deleteTask,
  getTaskStatus: async (request, context) => {
    const name = param(request, "task-name");
    await knownTask(context, name, request.signal);
    return list((await subtasks(context, name, wantedSources(request.query), request.signal)).map(apiStatus));
  },
  startTask,
  stopTask: async (request, context) => {
    const name = param(request, "task-name");
    await knownTask(context, name, request.signal);
    await ask(context, "OperateTask", { op: "Pause", name, sources: wantedSources(request.body) }, request.signal);
  },
};

const wantedSources = (fields: Readonly<Record<string, unknown>>) => (fields["source_name_list"] ?? []) as readonly string[];

const fieldsShownMax = 20;

/** A misplaced field, such as a start position, would otherwise go unnoticed. */
function checkResult({ unknownFields }: ApiRequest, ...found: readonly string[]): string {
  const ignored = unknownFields.length === 0 ? "" : `unknown fields were ignored: ${unknownFields.slice(0, fieldsShownMax).join(", ")}`;
  return [...found, ignored].filter((text) => text !== "").join("\n");
}

/** An update changes the subtasks that there are. Throws 49001 for a new source, and names those that it leaves out. */
function keptSources(task: ApiTask, before: ApiTask): string[] {
  const namesIn = (each: ApiTask) => each.source_config.source_conf.map(({ source_name }) => source_name);
  const onlyIn = (one: ApiTask, other: ApiTask) => namesIn(one).filter((source) => !namesIn(other).includes(source));
  const remedy = "delete the task, and create it again";
  const [added] = onlyIn(task, before);
  if (added !== undefined) throw dmErrors.openapiCommon([`an update cannot add source ${added}; ${remedy}`]);
  return onlyIn(before, task).map((source) => `source ${source} stays in the task as it was; to remove it, ${remedy}`);
}

/** The answer has a body only if there is something to warn of. */
async function startTask(request: ApiRequest, context: ApiContext): Promise<object | undefined> {
  const name = param(request, "task-name");
  const yaml = await knownTask(context, name, request.signal);
  const sources = wantedSources(request.body);
  const startTime = textField(request.body, "start_time");
  const safeModeDuration = textField(request.body, "safe_mode_time_duration");
  const present = await subtasks(context, name, [], request.signal);
  const all = present.map(({ source }) => source.sourceStatus?.source ?? "");
  const disabled = await disabledSources(context, sources.length === 0 ? all : sources, request.signal);
  if (disabled.length > 0) throw dmErrors.taskCannotStart([name, `source: ${disabled.join(",")} is not enabled`]);
  const removeMeta = request.body["remove_meta"] === true;
  if (startTime === "" && safeModeDuration === "" && !removeMeta) {
    const stages = present.flatMap(({ status }, at) => (sources.length === 0 || sources.includes(all[at] ?? "") ? status.stage : []));
    // A finished copy is not repeated, which the prechecks report.
    if (stages.every((stage) => stage === "Finished")) await ask(context, "CheckTask", { task: yaml }, request.signal);
    return startAnswer(request, textField(await ask(context, "OperateTask", { op: "Resume", name, sources }, request.signal), "msg"));
  }
  if (present.some(({ status }) => stagesOfRunning.has(status.stage)))
    throw dmErrors.openapiCommon([`task ${name} have running subtasks, please stop them first`]);
  const [silent] = present.filter(({ source }) => !source.result);
  if (silent !== undefined) throw dmErrors.taskCannotStart([name, `no worker answers for source ${silent.source.sourceStatus?.source}`]);
  const answer = await ask(context, "RestartTask", { name, sources, removeMeta, startTime, safeModeDuration }, request.signal);
  const found = (answer["checkResults"] as readonly string[]).filter((text) => text.startsWith(checkHead));
  return startAnswer(request, found.join("\n"));
}

function startAnswer(request: ApiRequest, found: string): object | undefined {
  const text = checkResult(request, found);
  return text === "" ? undefined : { check_result: text };
}

async function deleteTask(request: ApiRequest, context: ApiContext): Promise<undefined> {
  const name = param(request, "task-name");
  const yaml = await knownTask(context, name, request.signal);
  const present = await subtasks(context, name, [], request.signal);
  if (request.query["force"] !== true && present.some(({ status }) => stagesOfRunning.has(status.stage)))
    throw dmErrors.openapiCommon([`task ${name} have running subtasks, please stop them or delete task with force.`]);
  await ask(context, "OperateTask", { op: "Delete", name }, request.signal);
  // Without its checkpoints, a task that is created again would apply its changes twice. TiDB DM drops them by default.
  if (request.query["keep_meta"] === false) await dropMeta(context, yaml, request.signal);
  return undefined;
}

async function withStatus(context: ApiContext, task: ApiTask, isAsked: boolean, signal: AbortSignal): Promise<object> {
  if (!isAsked) return shownTask(task);
  return { ...shownTask(task), status_list: (await subtasks(context, task.name, [], signal)).map(apiStatus) };
}
