/** Operators' commands to sync units: `binlog` and `binlog-schema`. */
import type { Message } from "@skein/rpc";
import { asCodedError } from "../../errors.ts";
import type { CommonWorkerResponse, SourcesAnswer } from "../../wire/messages.ts";
import { sourcesOfTask, workerOf } from "../core/scheduler.ts";
import type { Leader } from "../leader.ts";
import { answering, list, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import type { WorkerQuestions } from "../worker-questions.ts";

export function syncControlCommands(
  context: ServiceContext,
  questions: WorkerQuestions,
): Pick<MasterService, "HandleError" | "OperateSchema"> {
  async function eachSource(
    leader: Leader,
    request: Message,
    method: "HandleError" | "OperateSchema",
    make: (source: string) => Message,
    signal: AbortSignal,
  ): Promise<SourcesAnswer & Message> {
    const task = text(request, "task");
    const wanted = list(request, "sources");
    const sources = (wanted.length > 0 ? [...wanted] : sourcesOfTask(leader.state, task)).toSorted();
    if (sources.length === 0)
      return { result: false, msg: `task ${task} has no source or not exist, please check the task name and status`, sources: [] };
    const answers = await Promise.all(
      sources.map(async (source): Promise<CommonWorkerResponse> => {
        const worker = workerOf(leader.state, source);
        if (worker === null) return { result: false, msg: `source ${source} has no reachable dm-worker`, source, worker: "" };
        try {
          const answer = (await questions.ask(leader.state, source, method, make(source), signal)) as unknown as CommonWorkerResponse;
          return { ...answer, source, worker };
        } catch (error) {
          return { result: false, msg: asCodedError(error).message, source, worker };
        }
      }),
    );
    return { result: true, msg: "", sources: answers };
  }
  return {
    HandleError: answering(
      async (request, signal) => {
        const { op, binlogPos, sqls } = request;
        const worker = { op: op ?? "InvalidErrorOp", task: text(request, "task"), binlogPos: binlogPos ?? "", sqls: sqls ?? [] };
        return eachSource(await context.leader(), request, "HandleError", () => worker, signal);
      },
      { sources: [] },
    ),
    OperateSchema: answering(
      async (request, signal) => {
        if (list(request, "sources").length === 0) return { result: false, msg: "must specify at least one source", sources: [] };
        const { sources: _sources, ...rest } = request;
        return eachSource(await context.leader(), request, "OperateSchema", (source) => ({ ...rest, source }), signal);
      },
      { sources: [] },
    ),
  };
}
