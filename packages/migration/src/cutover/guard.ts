/** Keeps other commands from disturbing a cutover, and from running both directions at once. */
import type { Message } from "@skein/rpc";
import { parseTask } from "../config/task-yaml.ts";
import { backSuffix } from "../config/way-back-names.ts";
import { dmErrors } from "../errors.ts";
import { sourcesOfTask } from "../master/core/scheduler.ts";
import { answering, text } from "../master/request.ts";
import type { MasterCall, MasterService, ServiceContext } from "../master/service-context.ts";
import { prefixes } from "../wire/keys.ts";
import { describeRecord, openRecord } from "./record.ts";

export function withCutoverGuard(context: ServiceContext, service: MasterService): MasterService {
  const guarded = (call: MasterCall, nameOf: (request: Message) => string, starts: (request: Message) => boolean): MasterCall => {
    const check = answering(async (request) => {
      await context.leader();
      // Most clusters have no cutover, and their task files need not be parsed twice.
      const { items } = await context.store.range({ prefix: prefixes.cutover });
      if (items.length > 0) await checkCommand(context, nameOf(request), starts(request));
      return { result: true };
    }, {});
    return async (request, signal) => {
      const answer = await check(request, signal);
      return answer.result ? call(request, signal) : answer;
    };
  };
  const inFile = (request: Message) => parseTask(text(request, "task"), { file: text(request, "file") || "task.yaml" }).name;
  const named = (request: Message) => text(request, "name");
  return {
    ...service,
    StartTask: guarded(service.StartTask, inFile, () => true),
    RestartTask: guarded(service.RestartTask, named, () => true),
    UpdateTask: guarded(service.UpdateTask, inFile, () => false),
    OperateTask: guarded(service.OperateTask, named, (request) => request["op"] === "Resume" || request["op"] === "Pause"),
  };
}

async function checkCommand(context: ServiceContext, name: string, starts: boolean): Promise<void> {
  const { state } = await context.leader();
  const exists = (task: string) => sourcesOfTask(state, task).length > 0;
  for (const task of name.endsWith(backSuffix) ? [name, name.slice(0, -backSuffix.length)] : [name]) {
    const store = await openRecord(context.store, task);
    const record = store.value;
    if (record === null) continue;
    if (record.phase !== "done") throw dmErrors.cutoverState([task, describeRecord(record)]);
    if (!starts) continue;
    const [active, retired] = record.back ? [task, task + backSuffix] : [task + backSuffix, task];
    // Once both tasks are gone, the name is free for a new migration.
    if (!exists(active) && !exists(retired)) await store.save(null);
    else if (name === retired || record.wayBack === null) {
      const why = `${describeRecord(record)}, so ${name} would overwrite the side in use; to start over, remove its tasks with stop-task`;
      throw dmErrors.cutoverState([task, why]);
    }
  }
}
