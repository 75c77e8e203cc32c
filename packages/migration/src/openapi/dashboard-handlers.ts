/** The operations that exist for the dashboard, and the rules for its own path to the OpenAPI. */
import { isRecord } from "@skein/base";
import { findingsIn } from "../check/core/report.ts";
import { parseSource } from "../config/source-yaml.ts";
import { parseTask } from "../config/task-yaml.ts";
import { differingRows } from "../control/status-summary.ts";
import { dmErrors } from "../errors.ts";
import type { QueryStatusListMessage } from "../wire/messages.ts";
import type { ApiTask } from "./api-task.ts";
import { type ApiHandler, ask, textField } from "./ask-master.ts";
import { sourceYamls } from "./source-handlers.ts";
import { taskYamls } from "./stored-tasks.ts";
import { shownTask, taskYaml } from "./task-conversion.ts";

/** The dashboard is always on, so it reaches only what the page uses. */
export const dashboardOperations: ReadonlySet<string> = new Set([
  "GET /cluster/overview",
  "GET /cluster/masters",
  "GET /cluster/workers",
  "POST /sources",
  "DELETE /sources/{source-name}",
  "GET /sources/{source-name}/schemas",
  "POST /tasks/check",
  "POST /tasks",
  "POST /tasks/{task-name}/start",
  "POST /tasks/{task-name}/stop",
  "DELETE /tasks/{task-name}",
  "GET /tasks/{task-name}/cutover",
  "POST /tasks/{task-name}/cutover/dry-run",
]);

/** The standard answer to a new source repeats the request, secrets included. */
export const withoutEchoes = (answer: unknown): unknown =>
  isRecord(answer) ? { ...answer, password: undefined, security: undefined } : answer;

export const dashboardHandlers: Readonly<Record<string, ApiHandler>> = {
  getOverview: async ({ signal }, context) => {
    const [status, { locks = [] }, sourceFiles, taskFiles] = await Promise.all([
      ask(context, "QueryStatus", {}, signal),
      ask(context, "ShowDDLLocks", {}, signal),
      sourceYamls(context, signal),
      taskYamls(context, signal),
    ]);
    // From the configuration, so that a task stays listed while its worker does not answer.
    const tasks = [...taskFiles.values()].map((yaml) => parseTask(yaml));
    const sources = [...sourceFiles].map(([name, yaml]) => {
      const { host, port } = parseSource(yaml).from;
      const own = (status as unknown as QueryStatusListMessage).sources.find(({ sourceStatus }) => sourceStatus?.source === name);
      return {
        name,
        address: `${host}:${port}`,
        tasks: tasks.filter(({ sourceIds }) => sourceIds.includes(name)).map((task) => task.name),
        worker: own?.result ? own.sourceStatus?.worker : "",
        blockers: own?.blockers ?? [],
        subtasks: own?.result ? own.subTaskStatus.map((subtask) => ({ ...subtask, differingRows: differingRows(subtask) })) : [],
      };
    });
    return { sources, locks };
  },
  checkTask: async ({ body, signal }, context) => {
    const task = body["task"] as ApiTask | undefined;
    if (task === undefined) throw dmErrors.openapiCommon(["the request has no `task`"]);
    const removeMeta = body["remove_meta"] === true;
    const answer = await context.service.CheckTask({ task: taskYaml(task), removeMeta, errCnt: 50, warnCnt: 50 }, signal);
    const text = textField(answer, "msg");
    return {
      passed: answer["result"] === true,
      check_result: text,
      findings: findingsIn(text),
      task_config_file: taskYaml(shownTask(task)),
    };
  },
};
