/** `validation`. Stages go through the metadata store; questions go to the workers. */
import type { Message } from "@skein/rpc";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { asCodedError, dmErrors } from "../../errors.ts";
import { clearWarnings, repair } from "../../validation/repair.ts";
import { type ValidatorStage, validatorStage } from "../../validation/stage.ts";
import { keys } from "../../wire/keys.ts";
import { stageNumbers } from "../../wire/messages.ts";
import { workerOf } from "../core/scheduler.ts";
import type { Leader } from "../leader.ts";
import { answering, checkedStartTime, latched, list, text } from "../request.ts";
import { runningTask } from "../running-task.ts";
import type { MasterMethod, MasterService, ServiceContext } from "../service-context.ts";
import { subtasksOf } from "../stored-configs.ts";
import type { WorkerQuestions } from "../worker-questions.ts";

type ValidationMethod = Extract<MasterMethod, `${string}Validation${string}`>;

const followMsMax = 5000;
const followPollMs = 50;

export function validationCommands(context: ServiceContext, questions: WorkerQuestions): Pick<MasterService, ValidationMethod> {
  const { store, world } = context;
  const repairs = new Set<string>();

  const ask = (leader: Leader, source: string, method: string, request: Message, signal: AbortSignal) =>
    questions.ask(leader.state, source, method, request, signal).catch((error: unknown) => refusal(asCodedError(error).message));

  /** Joins the workers' answers, with their lists in `fields`. */
  const askAll = (method: string, ...fields: string[]) =>
    answering(async (request, signal) => {
      const leader = await context.leader();
      const subtasks = text(request, "taskName") === "" ? [] : chosenSubtasks(leader, request);
      if (subtasks.length === 0) return refusal(noSubtask(request));
      const answers = await Promise.all(subtasks.map(({ sourceId }) => ask(leader, sourceId, method, request, signal)));
      return {
        result: answers.every((answer) => answer["result"] === true),
        msg: answers.map((answer) => (text(answer, "msg") === "" ? "" : `${text(answer, "msg")}; `)).join(""),
        ...Object.fromEntries(fields.map((field) => [field, answers.flatMap((answer) => list(answer, field))])),
      };
    }, {});

  /** Waits a moment for the worker, so that changes made after the command are validated. One that is away follows later. */
  const setStage = async (leader: Leader, stage: ValidatorStage, signal: AbortSignal) => {
    const { source, task, expect } = stage;
    await store.txn({
      compare: [{ key: keys.subtask(source, task), target: "version", is: ">", value: 0 }],
      success: [{ op: "put", key: keys.validatorStage(source, task), value: JSON.stringify(stage) }],
    });
    const endMs = world.clock.monotonicMs() + followMsMax;
    while (world.clock.monotonicMs() < endMs) {
      const { result, subTaskStatus } = await questions.queryOne(leader.state, source, task, signal, followMsMax);
      if (!result || stageNumbers[subTaskStatus[0]?.validation?.stage ?? "InvalidStage"] === expect) return;
      await world.clock.sleep(followPollMs, signal);
    }
  };

  const changeStages = (decide: (request: Message, present: readonly Present[]) => ValidatorStage[] | string) =>
    answering(async (request, signal) => {
      const leader = await context.leader();
      const present: Present[] = [];
      for (const config of chosenSubtasks(leader, request)) {
        const { sourceId: source, name: task } = config;
        present.push({ source, task, stage: validatorStage(await store.get(keys.validatorStage(source, task)), config) });
      }
      if (present.length === 0) return refusal(`${noSubtask(request)} and sources \`[${list(request, "sources").join(" ")}]\``);
      const stages = decide(request, present);
      if (typeof stages === "string") return refusal(stages);
      await Promise.all(stages.map((stage) => setStage(leader, stage, signal)));
      return { result: true, msg: "success" };
    }, {});

  return {
    StartValidation: changeStages(started),
    StopValidation: changeStages(stopped),
    GetValidationStatus: askAll("GetWorkerValidatorStatus", "validators", "tableStatuses"),
    GetValidationError: askAll("GetValidatorError", "error"),
    OperateValidationError: askAll("OperateValidatorError"),
    UpdateValidation: answering(async (request, signal) => {
      const leader = await context.leader();
      const { sources: _sources, ...forWorker } = request;
      const answers = chosenSubtasks(leader, request).map(async ({ sourceId: source, enableGtid }) => {
        const answer =
          text(request, enableGtid ? "binlogGTID" : "binlogPos") === ""
            ? refusal(`source ${source} didn't specify cutover-binlog-${enableGtid ? "gtid" : "pos"} when enableGTID is ${enableGtid}`)
            : await ask(leader, source, "UpdateValidator", forWorker, signal);
        return { ...answer, source, worker: workerOf(leader.state, source) ?? "" };
      });
      return answers.length === 0 ? refusal(noSubtask(request)) : { result: true, msg: "", sources: await Promise.all(answers) };
    }, {}),
    RepairValidation: answering(async (request, signal) => {
      const name = text(request, "taskName");
      const leader = await context.leader();
      const task = runningTask(context, questions, leader, name);
      const wanted = { allRows: request["allRows"] === true, deleteExtra: request["deleteExtra"] === true, apply: text(request, "apply") };
      const outcome = await latched(repairs, name, "repairing the task", () => repair(task, wanted, signal));
      // `query-status` shows the errors as the workers last counted them, and this question makes them count again.
      const recount = ({ sourceId }: SubtaskConfig) => ask(leader, sourceId, "GetWorkerValidatorStatus", { taskName: name }, signal);
      if (wanted.apply !== "") await Promise.all(task.subtasks.map(recount));
      return { result: true, msg: "", ...outcome };
    }, {}),
    ClearValidationWarnings: answering(async (request, signal) => {
      const task = runningTask(context, questions, await context.leader(), text(request, "taskName"));
      return { result: true, msg: "", cleared: await clearWarnings(task, signal) };
    }, {}),
  };
}

interface Present {
  readonly source: string;
  readonly task: string;
  readonly stage: ValidatorStage | null;
}

/** The new stages, or the reason for refusing. */
function started(request: Message, present: readonly Present[]): ValidatorStage[] | string {
  const mode = text(request, "mode_value") || "full";
  if (mode !== "full" && mode !== "fast") throw dmErrors.validatorMode([mode]);
  const startTime = checkedStartTime({ startTime: text(request, "start_time_value") });
  const hasFlags = text(request, "mode_value") !== "" || startTime !== "";
  const enabled = present.flatMap(({ stage }) => stage ?? []);
  const expect = stageNumbers.Running;
  if (enabled[0] === undefined)
    return present.map(({ source, task }) => ({ expect, source, task, mode, ...(startTime === "" ? {} : { startTime }) }));
  if (enabled.length < present.length) {
    const verbs = hasFlags ? "enable" : "enable or start";
    return `some of target validator(${shown(enabled[0])}) has already enabled, so we can't ${verbs} them in one command`;
  }
  if (hasFlags) return "all target validator has enabled, cannot do 'validation start' with explicit mode or start-time";
  return enabled.map((stage) => ({ ...stage, expect }));
}

function stopped(_request: Message, present: readonly Present[]): ValidatorStage[] | string {
  const missing = present.find(({ stage }) => stage === null);
  if (missing !== undefined) return `some target validator(${shown(missing)}) is not enabled`;
  return present.flatMap(({ stage }) => (stage === null ? [] : [{ ...stage, expect: stageNumbers.Stopped }]));
}

/** No task name means all tasks, and no sources all sources. */
function chosenSubtasks({ state }: Leader, request: Message): SubtaskConfig[] {
  const name = text(request, "taskName");
  const wanted = list(request, "sources");
  const sources = [...state.subtasks.keys()].filter((source) => wanted.length === 0 || wanted.includes(source)).toSorted();
  return sources.flatMap((source) => {
    const tasks = [...(state.subtasks.get(source)?.keys() ?? [])].filter((task) => name === "" || task === name);
    return tasks.flatMap((task) => subtasksOf(state, task, [source], (password) => password));
  });
}

const refusal = (msg: string): Message => ({ result: false, msg });
const noSubtask = (request: Message) => `cannot get subtask by task name \`${text(request, "taskName")}\``;
const shown = ({ task, source }: Omit<Present, "stage">) => `${task} with source ${source}`;
