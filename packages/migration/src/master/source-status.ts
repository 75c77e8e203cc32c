/** The status of a source with an unresponsive worker or none, including the cause and the next step. */
import { asCodedError } from "../errors.ts";
import type { QueryStatusMessage, SubTaskStatusMessage } from "../wire/messages.ts";
import { type SchedulerState, workerOf } from "./core/scheduler.ts";

/** The overview of a source that no worker has: an entry for each task that waits. */
export function unanswered(state: SchedulerState, source: string, error: unknown): QueryStatusMessage {
  return {
    result: false,
    msg: asCodedError(error).message,
    sourceStatus: { source, worker: "", result: null, relayStatus: null },
    subTaskStatus: [],
    blockers: [blockerOf(state, source)],
  };
}

export function unboundStatus(state: SchedulerState, source: string): QueryStatusMessage {
  const tasks = [...(state.subtasks.get(source)?.keys() ?? [])].toSorted();
  const shown = tasks[0] ?? "";
  return {
    result: false,
    msg: `can't find task=${shown} from dm-worker for source=${source}, please use dmctl list-member to check if worker is offline.`,
    sourceStatus: { source, worker: "source not bound", result: null, relayStatus: null },
    subTaskStatus: tasks.map(
      (name): SubTaskStatusMessage => ({ name, stage: "InvalidStage", unit: "InvalidUnit", result: null, unresolvedDDLLockID: "" }),
    ),
    blockers: [blockerOf(state, source)],
  };
}

function blockerOf(state: SchedulerState, source: string): { what: string; nextStep: string } {
  const worker = workerOf(state, source);
  if (worker !== null)
    return { what: `worker ${worker} does not answer`, nextStep: "wait a few seconds for a free worker to take over; see list-member" };
  const online = [...state.workers.values()].filter((each) => each.isOnline).length;
  const what = online === 0 ? "no worker is online" : `all ${online} online workers handle other sources`;
  return { what: `source ${source} is not bound: ${what}`, nextStep: "start another dm-worker; it will pick up the source automatically" };
}
