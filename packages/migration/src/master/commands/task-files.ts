/** The commands that take a task file: `start-task`, `update-task` and `check-task`. */

import type { Message } from "@skein/rpc";
import type { CheckOutcome } from "../../check/check-task.ts";
import { type AdmittedTask, admitTask } from "../../config/admit-task.ts";
import { subtaskToToml } from "../../config/stored.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { blockingNames, checkedAccept } from "../../findings.ts";
import { checkUntil } from "../../live/check-until.ts";
import { withUntil } from "../../live/core/until.ts";
import { updateInPlace } from "../../live/update-task.ts";
import { sourcesOfTask, workerOf } from "../core/scheduler.ts";
import { expectShards } from "../expect-shards.ts";
import type { Leader } from "../leader.ts";
import { recordOrigins } from "../record-origins.ts";
import { refuseCutOver } from "../refuse-cut-over.ts";
import { answering, checkedStartTime, latched, list, startArguments, taskError, text } from "../request.ts";
import type { MasterParts, MasterService, ServiceContext } from "../service-context.ts";
import { chosen, clusterSubtasks, foreignSource, sourcesOf, subtasksOf } from "../stored-configs.ts";
import type { WorkerQuestions } from "../worker-questions.ts";

export function taskFileCommands(
  context: ServiceContext,
  questions: WorkerQuestions,
  latches: Set<string>,
): Pick<MasterService, "StartTask" | "UpdateTask" | "CheckTask"> {
  const { cipher, parts } = context;
  const { ask, waitForStage } = questions;
  const admit = (leader: Leader, request: Message): AdmittedTask => {
    const file = text(request, "file");
    const options = { decrypt: (password: string) => cipher.decrypt(password), ...(file === "" ? {} : { file }) };
    const { task, stored, ready } = admitTask(text(request, "task"), sourcesOf(leader.state), options);
    const flags = checkedAccept(list(request, "accept"));
    const accepting = (each: SubtaskConfig) =>
      flags.length === 0 ? each : { ...each, accept: [...new Set([...(each.accept ?? []), ...flags])] };
    return { task, stored: stored.map(accepting), ready: ready.map(accepting) };
  };
  /** For a task that exists. Its file has no key for `--until` or for what a cutover has told a way back, which must stay. */
  const admitAgain = (leader: Leader, request: Message): AdmittedTask => {
    const admitted = admit(leader, request);
    const { name } = admitted.task;
    const present = subtasksOf(leader.state, name, sourcesOfTask(leader.state, name), (password) => password);
    const completed = (each: SubtaskConfig) => {
      const { until, filteredTables, formerCollations } = present.find(({ sourceId }) => sourceId === each.sourceId) ?? {};
      return { ...each, until, filteredTables, formerCollations };
    };
    return { ...admitted, stored: admitted.stored.map(completed), ready: admitted.ready.map(completed) };
  };
  const subtasksIn = (leader: Leader) => clusterSubtasks(leader.state, (password) => cipher.decrypt(password));
  /** What blocks the task already must not refuse an update, which may mend or accept a part of it. */
  const bringsBlocking = async (
    leader: Leader,
    after: readonly SubtaskConfig[],
    check: CheckOutcome,
    options: Parameters<MasterParts["checkTask"]>[1],
  ) => {
    const [{ name, mode, accept }] = after as [SubtaskConfig];
    const present = subtasksOf(leader.state, name, sourcesOfTask(leader.state, name), (password) => cipher.decrypt(password));
    // After a cutover back, the file still has the task's first mode.
    const before = await parts.checkTask(
      present.map((each) => ({ ...each, mode, accept: [] })),
      options,
    );
    return !new Set(blockingNames(check.findings, accept)).isSubsetOf(new Set(blockingNames(before.findings)));
  };

  return {
    StartTask: answering(
      async (request, signal) => {
        const leader = await context.leader();
        const { task, stored, ready } = admit(leader, request);
        const cliArgs = startArguments(request);
        const startTime = text(request, "startTime");
        return latched(latches, task.name, "starting the task", async () => {
          const wanted = list(request, "sources");
          const { subtasks: named, unknown } = chosen(stored, wanted);
          const subtasks = withUntil(named, text(request, "until"));
          const clear = ready.filter((each) => subtasks.some((other) => other.sourceId === each.sourceId));
          const failures = unknown.map(foreignSource);
          if (subtasks.length === 0) return { result: true, msg: "", sources: failures, checkResult: "" };
          const removesMeta = request["removeMeta"] === true || task.shape["remove-meta"];
          if (request["isImport"] === true && !removesMeta) await refuseCutOver(context.world, clear, signal);
          const others = subtasksIn(leader);
          const check = await parts.checkTask(clear, { errorCount: 10, warnCount: 10, startTime, removesMeta, ...others, signal });
          // What blocks depends on how the task is started, so that of a created one is left to the check at its start.
          const isRefused = request["createOnly"] === true ? check.report.summary.failed > 0 : !check.passed;
          if (isRefused) return { result: false, msg: "", sources: [], checkResult: check.text };
          for (const each of withUntil(clear, text(request, "until"))) await checkUntil(context.world, each, signal);
          const present = sourcesOfTask(leader.state, task.name);
          if (removesMeta) {
            if (present.length > 0) throw dmErrors.subtasksExist([task.name, present]).with({ annotate: "while remove-meta is true" });
            for (const subtask of clear.slice(0, 1)) await parts.removeMeta(subtask, signal);
          }
          await expectShards(context, leader, ready, signal);
          const fresh = subtasks.filter(({ sourceId }) => !present.includes(sourceId));
          const starting = clear.filter((each) => fresh.some(({ sourceId }) => sourceId === each.sourceId));
          if (startTime === "" && request["createOnly"] !== true) await recordOrigins(context, starting, signal);
          await leader.apply({
            kind: "addSubtasks",
            subtasks: subtasks.map((each) => ({ source: each.sourceId, task: task.name, toml: subtaskToToml(each) })),
            stage: request["createOnly"] === true ? "Stopped" : "Running",
            cliArgs,
          });
          if (request["createOnly"] === true)
            return { result: true, msg: task.warnings.join("; "), sources: failures, checkResult: check.text };
          const started = await Promise.all(
            fresh
              .map((each) => each.sourceId)
              .toSorted()
              .map((source) => waitForStage(leader, task.name, source, "Start", signal)),
          );
          const sources = [...failures, ...started].toSorted((a, b) => (a.source < b.source ? -1 : 1));
          return { result: true, msg: task.warnings.join("; "), sources, checkResult: check.text };
        });
      },
      { sources: [], checkResult: "" },
      taskError,
    ),

    UpdateTask: answering(
      async (request, signal) => {
        const leader = await context.leader();
        const { task, stored, ready } = admitAgain(leader, request);
        const { subtasks, unknown } = chosen(stored, list(request, "sources"));
        const options = { errorCount: 10, warnCount: 10, startTime: "", ...subtasksIn(leader), signal };
        const check = await parts.checkTask(ready, options);
        if (!check.passed && (check.report.summary.failed > 0 || (await bringsBlocking(leader, ready, check, options))))
          return { result: false, msg: "", sources: [], checkResult: check.text };
        const sources = unknown.map(foreignSource);
        if (request["inPlace"] === true) {
          const update = () => updateInPlace({ context, questions, leader, signal }, { task, stored, ready }, request);
          sources.push(...(await latched(latches, task.name, "updating the task", update)));
          const msg = request["dryRun"] === true ? "dry run: nothing was changed" : "";
          return { result: sources.every(({ result }) => result), msg, sources, checkResult: check.text };
        }
        await expectShards(context, leader, ready, signal);
        for (const subtask of subtasks) {
          const toml = subtaskToToml(subtask);
          const worker = workerOf(leader.state, subtask.sourceId) ?? "";
          const can = (await ask(leader.state, subtask.sourceId, "CheckSubtasksCanUpdate", { subtaskCfgTomlString: toml }, signal)) as {
            readonly success?: boolean;
            readonly msg?: string;
          };
          if (can.success === true && leader.state.stages.get(subtask.sourceId)?.get(task.name) === "Running")
            throw dmErrors.updateRunning([task.name, subtask.sourceId]);
          if (can.success === true)
            await leader.apply({ kind: "updateSubtasks", subtasks: [{ source: subtask.sourceId, task: task.name, toml }] });
          sources.push({ result: can.success === true, msg: can.msg ?? "", source: subtask.sourceId, worker });
        }
        return { result: true, msg: task.warnings.join("; "), sources, checkResult: check.text };
      },
      { sources: [], checkResult: "" },
      taskError,
    ),

    CheckTask: answering(
      async (request, signal) => {
        const leader = await context.leader();
        const { task, ready } = admit(leader, request);
        const count = (field: string) => (request[field] === undefined ? 10 : Number(request[field]));
        const outcome = await parts.checkTask(ready, {
          errorCount: count("errCnt"),
          warnCount: count("warnCnt"),
          startTime: checkedStartTime(request),
          removesMeta: request["removeMeta"] === true || task.shape["remove-meta"],
          ...subtasksIn(leader),
          signal,
        });
        // It still passes, since the file may be meant for `update-task`, or for a worker that is yet to start.
        const present = sourcesOfTask(leader.state, task.name);
        const exists = ready.every(({ sourceId }) => present.includes(sourceId));
        const notes = exists ? [`task ${task.name} exists, so start-task would refuse it: use update-task, or stop-task first`] : [];
        const unbound = ready.map(({ sourceId }) => sourceId).filter((source) => workerOf(leader.state, source) === null);
        if (unbound.length > 0) notes.push(`start-task would refuse it for now: ${dmErrors.sourcesNotBound([unbound.toSorted()]).detail}`);
        return { result: outcome.passed, msg: [...task.warnings, ...notes, outcome.text].join("; ") };
      },
      {},
      taskError,
    ),
  };
}
