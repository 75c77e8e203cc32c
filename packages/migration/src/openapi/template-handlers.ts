/** Templates: tasks that are kept for later. */

import { hexKey, textOf } from "@skein/metastore";
import { dmErrors } from "../errors.ts";
import { prefixes } from "../wire/keys.ts";
import type { ApiTask } from "./api-task.ts";
import { type ApiContext, type ApiHandler, list, param } from "./ask-master.ts";
import { withKeptSecrets } from "./security-conversion.ts";
import { taskYamls } from "./stored-tasks.ts";
import { shownTask, taskFromYaml } from "./task-conversion.ts";

export const templateHandlers: Readonly<Record<string, ApiHandler>> = {
  createTaskTemplate: async ({ body }, context) => {
    const task = body as unknown as ApiTask;
    await saveTemplate(context, task, false);
    return shownTask(task);
  },
  getTaskTemplates: async (_request, context) => {
    const { items } = await context.store.range({ prefix: prefixes.taskTemplate });
    return list(items.map((item) => shownTask(JSON.parse(textOf(item)) as ApiTask)));
  },
  importTaskTemplates: async ({ body, signal }, context) => {
    const done: string[] = [];
    const failed: object[] = [];
    for (const [name, yaml] of await taskYamls(context, signal)) {
      try {
        await saveTemplate(context, taskFromYaml(yaml), body["overwrite"] === true);
        done.push(name);
      } catch (error) {
        if (!dmErrors.openapiTaskExists.is(error)) throw error;
        failed.push({ task_name: name, error_msg: error.message });
      }
    }
    return { success_task_list: done, failed_task_list: failed };
  },
  getTaskTemplate: async (request, context) => shownTask(await template(context, param(request, "task-name"))),
  updateTaskTemplate: async (request, context) => {
    const before = await template(context, param(request, "task-name"));
    const task = request.body as unknown as ApiTask;
    const changed = { ...task, target_config: withKeptSecrets(task.target_config, before.target_config) };
    await saveTemplate(context, changed, true);
    return shownTask(changed);
  },
  deleteTaskTemplate: async (request, context) => {
    await template(context, param(request, "task-name"));
    await context.store.delete({ key: templateKey(param(request, "task-name")) });
  },
};

const templateKey = (name: string) => hexKey(prefixes.taskTemplate, name);

async function saveTemplate(context: ApiContext, task: ApiTask, isOverwrite: boolean): Promise<void> {
  const key = templateKey(task.name);
  const { succeeded } = await context.store.txn({
    compare: isOverwrite ? [] : [{ key, target: "createRevision", is: "=", value: 0 }],
    success: [{ op: "put", key, value: JSON.stringify(task) }],
  });
  if (!succeeded) throw dmErrors.openapiTaskExists([task.name]);
}

async function template(context: ApiContext, name: string): Promise<ApiTask> {
  const item = await context.store.get(templateKey(name));
  if (item === null) throw dmErrors.openapiTaskMissing([name]);
  return JSON.parse(textOf(item)) as ApiTask;
}
