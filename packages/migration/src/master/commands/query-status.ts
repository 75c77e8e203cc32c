/** `query-status`. */
import type { Message } from "@skein/rpc";
import { explainStops } from "../../cutover/explain-stops.ts";
import type { QueryStatusListMessage } from "../../wire/messages.ts";
import { relayWorkersOf, sourcesOfTask, workerOf } from "../core/scheduler.ts";
import type { Leader } from "../leader.ts";
import { answering, list, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import { unboundStatus } from "../source-status.ts";
import type { WorkerQuestions } from "../worker-questions.ts";

export function queryStatusCommands(context: ServiceContext, questions: WorkerQuestions): Pick<MasterService, "QueryStatus"> {
  return {
    QueryStatus: answering(
      async (request, signal) => {
        const leader = await context.leader();
        const status = await queryStatus(context, questions, leader, request, signal);
        return { ...(await explainStops(context.store, status as unknown as QueryStatusListMessage)) };
      },
      { sources: [] },
    ),
  };
}

export async function queryStatus(
  context: ServiceContext,
  questions: WorkerQuestions,
  leader: Pick<Leader, "state" | "isDoubted">,
  request: Message,
  signal: AbortSignal,
): Promise<Message> {
  const { state } = leader;
  const task = text(request, "name");
  const wanted = list(request, "sources");
  const unknown = wanted.filter((source) => !state.sources.has(source));
  if (unknown.length > 0) return { result: false, msg: `sources [${unknown.join(" ")}] haven't been added`, sources: [] };
  let sources = wanted.length > 0 ? [...wanted] : task !== "" ? sourcesOfTask(state, task) : [...state.sources.keys()];
  if (task !== "" && sources.length === 0) return { result: false, msg: `task ${task} has no source or not exist`, sources: [] };
  sources = [...new Set(sources)].toSorted();
  const isOverview = task === "" && wanted.length === 0;
  const answers = await Promise.all(
    sources.map(async (source) =>
      isOverview && workerOf(state, source) === null
        ? unboundStatus(state, source)
        : questions.queryUnlessDoubted(leader, source, task, signal),
    ),
  );
  for (const source of task === "" ? new Set(wanted) : []) {
    const others = relayWorkersOf(state, source).filter((worker) => worker !== workerOf(state, source));
    answers.push(...(await Promise.all(others.map((worker) => questions.queryWorker(state, worker, source, signal)))));
  }
  return { result: true, msg: isOverview ? context.notice() : "", sources: answers.map((status) => ({ ...status })) };
}
