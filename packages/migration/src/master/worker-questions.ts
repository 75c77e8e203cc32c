/** The leader's queries to workers: subtask status, and whether a command has taken effect. */
import { isCodedError } from "@skein/base";
import type { Message } from "@skein/rpc";
import { dmErrors } from "../errors.ts";
import type { CommonWorkerResponse, ProcessErrorMessage, QueryStatusMessage, TaskOp } from "../wire/messages.ts";
import { type SchedulerState, workerOf } from "./core/scheduler.ts";
import type { Leader } from "./leader.ts";
import type { ServiceContext } from "./service-context.ts";
import { unanswered } from "./source-status.ts";

const waitTriesMax = 12;
const pollDeadlineMs = 3000;
const doubtedDeadlineMs = 3000;
const doubtedPauseMs = 250;

const finishedText =
  "the subtask has finished, so nothing is left to run; to go past an `--until`, run `update-task` with a later one or `--until none`; " +
  "to copy again, `stop-task`, empty its tables in the target, then `start-task --remove-meta`";

export type WorkerQuestions = ReturnType<typeof createWorkerQuestions>;

export function createWorkerQuestions({ world, workers }: Pick<ServiceContext, "world" | "workers">) {
  const askWorker = async (
    state: SchedulerState,
    worker: string | null,
    source: string,
    method: string,
    request: Message,
    signal?: AbortSignal,
    deadlineMs?: number,
  ) => {
    const facts = worker === null ? undefined : state.workers.get(worker);
    if (facts === undefined) throw dmErrors.workerClientMissing([source]);
    return workers.call(facts.addr, method, request, signal, deadlineMs, source);
  };
  const ask = (state: SchedulerState, source: string, method: string, request: Message, signal?: AbortSignal, deadlineMs?: number) =>
    askWorker(state, workerOf(state, source), source, method, request, signal, deadlineMs);
  /** For a worker that may only relay the source. */
  const queryWorker = async (state: SchedulerState, worker: string, source: string, signal: AbortSignal): Promise<QueryStatusMessage> => {
    try {
      return (await askWorker(state, worker, source, "QueryStatus", { name: "" }, signal, pollDeadlineMs)) as unknown as QueryStatusMessage;
    } catch (error) {
      signal.throwIfAborted();
      return { ...unanswered(state, source, error), blockers: [{ what: `worker ${worker} does not answer`, nextStep: "list-member" }] };
    }
  };
  const queryOne = async (
    state: SchedulerState,
    source: string,
    task: string,
    signal?: AbortSignal,
    deadlineMs?: number,
  ): Promise<QueryStatusMessage> => {
    try {
      return (await ask(state, source, "QueryStatus", { name: task }, signal, deadlineMs)) as unknown as QueryStatusMessage;
    } catch (error) {
      signal?.throwIfAborted();
      return unanswered(state, source, error);
    }
  };

  /** Like `queryOne`, with a shorter timeout for a worker that also fails the leader's probes. */
  const queryUnlessDoubted = async (
    leader: Pick<Leader, "state" | "isDoubted">,
    source: string,
    task: string,
    signal: AbortSignal,
  ): Promise<QueryStatusMessage> => {
    const worker = workerOf(leader.state, source);
    if (worker === null) return queryOne(leader.state, source, task, signal);
    const givenUp = new AbortController();
    const answered = new AbortController();
    const watch = async () => {
      await world.clock.sleep(doubtedDeadlineMs, answered.signal);
      while (!leader.isDoubted(worker)) await world.clock.sleep(doubtedPauseMs, answered.signal);
      givenUp.abort(dmErrors.grpcRequest([], new Error(`worker ${worker} answers neither this call nor the leader's probes`)));
    };
    const watching = watch().catch(() => {}); // its only failure is that the answer came first
    try {
      return await queryOne(leader.state, source, task, AbortSignal.any([signal, givenUp.signal]));
    } catch (error) {
      signal.throwIfAborted();
      if (!givenUp.signal.aborted) throw error;
      return unanswered(leader.state, source, givenUp.signal.reason);
    } finally {
      answered.abort(new DOMException("the call is over", "AbortError"));
      await watching;
    }
  };

  /** Polls until a judgement is made, or the tries are used up. */
  const poll = async <T>(judge: (tryCount: number) => Promise<T | null>, signal: AbortSignal): Promise<T | null> => {
    for (let tryCount = 0; tryCount < waitTriesMax; tryCount++) {
      const verdict = await judge(tryCount);
      if (verdict !== null) return verdict;
      // Short at first, since most workers follow at once; then a second, 9 s in all.
      await world.clock.sleep(Math.min(1000, 50 * 2 ** tryCount), signal);
    }
    return null;
  };

  const waitForStage = async (
    leader: Leader,
    task: string,
    source: string,
    op: TaskOp,
    signal: AbortSignal,
  ): Promise<CommonWorkerResponse> => {
    const worker = workerOf(leader.state, source) ?? "";
    if (worker === "") return { result: false, msg: `${source} has no reachable dm-worker`, source, worker: "" };
    const done = (result: boolean, msg = ""): CommonWorkerResponse => ({
      result,
      msg,
      source,
      worker: workerOf(leader.state, source) ?? worker,
    });
    const verdict = await poll(async (tryCount) => {
      // Short: when the worker hangs, its source may be elsewhere at the next try.
      const status = await queryOne(leader.state, source, task, signal, pollDeadlineMs);
      if (!status.result) return null;
      const subtask = status.subTaskStatus.find((each) => each.name === task);
      const stage = subtask?.stage ?? "InvalidStage";
      if (op === "Delete") return stage === "InvalidStage" ? done(true) : null;
      const errors = subtask?.result?.errors ?? [];
      if (stage === "Paused" && op === "Pause") return done(true, errors.length === 0 ? "" : workerErrorText(errors));
      if (op === "Stop") return stage === "Stopped" ? done(true) : null;
      if (stage === "Finished" && op === "Resume") return done(true, finishedText);
      if (stage === "Finished" && op === "Pause") {
        // The next worker must not treat it as paused.
        await leader.apply({ kind: "setStage", task, sources: [source], stage: "Running" });
        return done(true, "the subtask has finished, so there is nothing to pause");
      }
      if (op === "Start" || op === "Resume" || op === "Update") {
        if (stage === "Running" || stage === "Finished") return done(true);
        // Give the worker a moment, so that the previous run's result is not mistaken for this one's.
        if (stage === "Paused" && errors.length > 0 && tryCount >= 5) return done(false, workerErrorText(errors));
      }
      return null;
    }, signal);
    return verdict ?? done(false, dmErrors.unexpectedResult([]).message);
  };

  const waitForSource = async (leader: Leader, source: string, worker: string, isBound: boolean, signal: AbortSignal) => {
    const addr = leader.state.workers.get(worker)?.addr;
    if (addr === undefined) return true;
    const verdict = await poll(async () => {
      try {
        const answer = (await workers.call(
          addr,
          "QueryStatus",
          { name: "" },
          signal,
          pollDeadlineMs,
          source,
        )) as unknown as QueryStatusMessage;
        return (answer.sourceStatus?.source === source) === isBound ? true : null;
      } catch (error) {
        if (isCodedError(error)) return null;
        throw error;
      }
    }, signal);
    return verdict === true;
  };

  return { ask, askWorker, poll, queryWorker, queryOne, queryUnlessDoubted, waitForStage, waitForSource };
}

/** 38032 with the errors in the standard format. */
export function workerErrorText(errors: readonly ProcessErrorMessage[]): string {
  const shown = errors.map((error) => {
    const parts = [`ErrCode:${error.ErrCode}`];
    for (const field of ["ErrClass", "ErrScope", "ErrLevel", "Message", "RawCause", "Workaround"] as const)
      if (error[field] !== "") parts.push(`${field}:${JSON.stringify(error[field])}`);
    return `${parts.join(" ")} `;
  });
  return dmErrors.workerError([shown.join("")]).message;
}
