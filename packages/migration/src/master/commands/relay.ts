/** `start-relay`, `stop-relay`, `pause-relay`, `resume-relay` and `purge-relay`. */
import type { Message } from "@skein/rpc";
import { sourceFromToml, sourceToToml } from "../../config/stored.ts";
import { asCodedError, dmErrors } from "../../errors.ts";
import type { CommonWorkerResponse, RelayStatusMessage } from "../../wire/messages.ts";
import { relayWorkersOf, type SchedulerState, workerOf } from "../core/scheduler.ts";
import type { Leader } from "../leader.ts";
import { answering, list, text } from "../request.ts";
import type { MasterService, ServiceContext } from "../service-context.ts";
import { type WorkerQuestions, workerErrorText } from "../worker-questions.ts";

type Goal = "Running" | "Paused" | "Stopped";

export function relayCommands(
  context: ServiceContext,
  questions: WorkerQuestions,
): Pick<MasterService, "OperateWorkerRelayTask" | "PurgeWorkerRelay" | "OperateRelay"> {
  const waitFor = (leader: Leader, source: string, workers: readonly string[], goal: Goal, signal: AbortSignal) =>
    Promise.all(
      workers.map(async (worker): Promise<CommonWorkerResponse> => {
        if (leader.state.workers.get(worker)?.isOnline !== true)
          return { result: true, msg: "the worker is offline; the change applies when it returns", source, worker };
        const problem = await questions.poll(async () => {
          const status = await questions.queryWorker(leader.state, worker, source, signal);
          return status.sourceStatus?.worker === worker ? outcome(status.sourceStatus.relayStatus ?? null, goal) : null;
        }, signal);
        return { result: problem === "", msg: problem ?? dmErrors.unexpectedResult([]).message, source, worker };
      }),
    );

  const setStage = async (leader: Leader, source: string, stage: "Running" | "Paused", signal: AbortSignal) => {
    if (!configOf(leader.state, source).enableRelay && relayWorkersOf(leader.state, source).length === 0) {
      const msg = dmErrors.workerError(["relay is disabled for this source"]).message;
      return [{ result: false, msg, source, worker: workerOf(leader.state, source) ?? "" }];
    }
    await leader.apply({ kind: "relayStage", source, stage });
    return waitFor(leader, source, pullers(leader.state, source), stage, signal);
  };

  const purge = async (state: SchedulerState, source: string, request: Message, signal: AbortSignal): Promise<Message[]> => {
    const workers = pullers(state, source);
    if (workers.length === 0)
      return [{ result: false, msg: `relay worker for source ${source} not found, please \`start-relay\` first`, source, worker: "" }];
    const failed = (worker: string) => (error: unknown) => ({ result: false, msg: asCodedError(error).message, source, worker });
    return Promise.all(
      workers.map((worker) => questions.askWorker(state, worker, source, "PurgeRelay", request, signal).catch(failed(worker))),
    );
  };

  return {
    OperateRelay: answering(
      async (request, signal) => {
        const leader = await context.leader();
        const isOn = checkedOp(request, "StartRelayV2", "StopRelayV2") === "StartRelayV2";
        const [source, named] = [text(request, "source"), list(request, "worker")];
        await switchRelay(leader, request, isOn);
        const workers = named.length > 0 ? named : pullers(leader.state, source);
        const answers = await waitFor(leader, source, workers, isOn ? "Running" : "Stopped", signal);
        return { result: true, msg: "", sources: answers.filter(({ result }) => named.length > 0 || !result) };
      },
      { sources: [] },
    ),

    OperateWorkerRelayTask: (asked, outer) =>
      answering(
        async (request, signal) => {
          const leader = await context.leader();
          const op = checkedOp(request, "PauseRelay", "ResumeRelay");
          const sources = list(request, "sources").toSorted();
          const unknown = sources.filter((source) => !leader.state.sources.has(source));
          if (unknown.length > 0) throw dmErrors.relaySourcesMissing([unknown]);
          const answers = sources.map((source) => setStage(leader, source, op === "PauseRelay" ? "Paused" : "Running", signal));
          return { op, result: true, msg: "", sources: (await Promise.all(answers)).flat() };
        },
        { op: asked["op"], sources: [] },
      )(asked, outer),

    PurgeWorkerRelay: answering(
      async (request, signal) => {
        const { state } = await context.leader();
        const { sources: _, ...rule } = request;
        const answers = await Promise.all(list(request, "sources").map((source) => purge(state, source, rule, signal)));
        return { result: true, msg: "", sources: answers.flat() };
      },
      { sources: [] },
    ),
  };
}

/** A relay either follows the source's binding or runs on named workers, never both. */
async function switchRelay(leader: Leader, request: Message, isOn: boolean): Promise<void> {
  const [source, workers] = [text(request, "source"), list(request, "worker")];
  const config = configOf(leader.state, source);
  const named = relayWorkersOf(leader.state, source);
  if (workers.length > 0 && config.enableRelay) throw (isOn ? dmErrors.startRelayNamed : dmErrors.stopRelayNamed)([source]);
  if (workers.length === 0 && named.length > 0) throw (isOn ? dmErrors.startRelayWorkers : dmErrors.stopRelayWorkers)([named]);
  const toml = sourceToToml({
    ...config,
    enableRelay: isOn && workers.length === 0,
    relayBinlogName: text(request, "binlogName") || config.relayBinlogName,
    relayBinlogGtid: text(request, "binlogGtid") || config.relayBinlogGtid,
    relayDir: text(request, "relayDir") || config.relayDir,
  });
  sourceFromToml(toml); // workers must be able to read what is stored
  await leader.apply({ kind: "switchRelay", source, toml, workers, isOn });
}

/** Null while the worker has not reacted, empty on success, otherwise the problem. */
function outcome(status: RelayStatusMessage | null, goal: Goal): string | null {
  if (goal === "Stopped" || status === null) return goal === "Stopped" && status === null ? "" : null;
  if (status.result?.isCanceled === true) return goal === "Paused" ? "" : null;
  if (goal === "Paused") return null;
  if (status.stage !== "Running") return workerErrorText(status.result?.errors ?? []);
  return status.relaySubDir === "" ? null : "";
}

function pullers(state: SchedulerState, source: string): readonly string[] {
  const [named, bound] = [relayWorkersOf(state, source), workerOf(state, source)];
  return named.length > 0 || bound === null ? named : [bound];
}

function configOf(state: SchedulerState, source: string) {
  const toml = state.sources.get(source);
  if (toml === undefined) throw dmErrors.sourceMissing([source]);
  return sourceFromToml(toml);
}

function checkedOp(request: Message, ...known: string[]): string {
  const op = text(request, "op");
  if (!known.includes(op)) throw dmErrors.openapiCommon([`the operation must be ${known.join(" or ")}`]);
  return op;
}
