/**
 * Who handles which source, as a function: (state, event) → (state, operations on the metadata store).
 *
 *   worker:  offline ⇄ free or relay ⇄ bound          source:  waiting ⇄ bound
 *
 * S1 A source is bound by at most one worker, a worker binds at most `sourcesPerWorkerMax`, and both are known.
 * S2 Only a worker that is online is bound.
 * S3 No source stays unbound while a worker is free.
 * S4 The operations of one step are one transaction: state in memory and in the store change together or not at all.
 *
 * A request that cannot be carried out throws its coded error, and changes nothing.
 */

import { dmErrors } from "../../errors.ts";
import { type CliArgsValue, encode, keys } from "../../wire/keys.ts";
import { type Stage, stageNumbers } from "../../wire/messages.ts";
import { type Decision, Work } from "./bindings.ts";
import { type RelaySwitch, switchRelay } from "./relay-workers.ts";
import { deleteNested, relayWorkersOf, type SchedulerState, setNested, sourcesOfTask, workerOf, workerStage } from "./scheduler-state.ts";
import { settle } from "./sharing.ts";

export type { Decision } from "./bindings.ts";
export {
  emptyState,
  relayWorkersOf,
  type SchedulerState,
  sourcesOfTask,
  sourcesOfWorker,
  stateFrom,
  statePrefixes,
  taskNames,
  workerOf,
  workerStage,
} from "./scheduler-state.ts";

export interface NewSubtask {
  readonly source: string;
  readonly task: string;
  readonly toml: string;
}

export type SchedulerEvent =
  | { readonly kind: "register"; readonly name: string; readonly addr: string }
  | { readonly kind: "online"; readonly worker: string }
  /** Its keepalive ended, or it does not answer. `evict` also removes its keepalive key, so that it notices when it wakes. */
  | { readonly kind: "offline"; readonly worker: string; readonly evict: boolean }
  | { readonly kind: "removeWorker"; readonly worker: string }
  | { readonly kind: "updateSource"; readonly source: string; readonly toml: string }
  | { readonly kind: "addSource"; readonly source: string; readonly toml: string; readonly worker: string }
  | { readonly kind: "removeSource"; readonly source: string }
  | {
      readonly kind: "addSubtasks";
      readonly subtasks: readonly NewSubtask[];
      readonly stage: Stage;
      readonly cliArgs: CliArgsValue | null;
    }
  /** Starts subtasks that exist. */
  | { readonly kind: "runSubtasks"; readonly task: string; readonly sources: readonly string[]; readonly cliArgs: CliArgsValue | null }
  | { readonly kind: "updateSubtasks"; readonly subtasks: readonly NewSubtask[] }
  | { readonly kind: "setStage"; readonly task: string; readonly sources: readonly string[]; readonly stage: Stage }
  /** `forgetRuns` keeps the configurations. A stage must follow, which the worker takes for a new task's. */
  | { readonly kind: "removeSubtasks" | "forgetRuns"; readonly task: string; readonly sources: readonly string[] }
  | ({ readonly kind: "switchRelay" } & RelaySwitch)
  | { readonly kind: "relayStage"; readonly source: string; readonly stage: Stage }
  | { readonly kind: "transfer"; readonly source: string; readonly worker: string }
  | { readonly kind: "loadTask"; readonly source: string; readonly task: string; readonly worker: string | null };

/**
 * Runs once on a new leader, with the workers that answered. Deletes invalid bindings, rewrites valid ones in case a worker missed them,
 * and assigns unbound sources to free workers.
 */
export function repair(state: SchedulerState, online: ReadonlySet<string>): Decision {
  const work = new Work(state);
  for (const worker of sorted(work.draft.workers.values(), (each) => each.name))
    work.draft.workers.set(worker.name, { ...worker, isOnline: online.has(worker.name) });
  const taken = new Set<string>();
  for (const [worker, source] of [...work.draft.bounds].toSorted(byFirst)) {
    if (!online.has(worker) || !work.draft.workers.has(worker) || !work.draft.sources.has(source) || taken.has(source))
      work.unbind(worker, "its worker is away, or it is not known any more");
    else {
      taken.add(source);
      work.operations.push({ op: "put", key: keys.bound(worker), value: encode.bound({ source, worker }) });
    }
  }
  for (const source of taken) if (work.draft.extraBounds.has(source)) work.release(source, "another worker has it");
  // The previous leader ended right after `forgetRuns`, or the stage is unreadable. Stopped, the task is listed and can be resumed.
  for (const [source, tasks] of work.draft.subtasks)
    for (const task of tasks.keys()) if (work.draft.stages.get(source)?.has(task) !== true) work.putStage(source, task, "Stopped");
  work.fill();
  settle(work);
  return work.decision();
}

export function step(state: SchedulerState, event: SchedulerEvent): Decision {
  const work = new Work(state);
  const { draft, operations } = work;
  switch (event.kind) {
    case "register": {
      const known = draft.workers.get(event.name);
      if (known !== undefined && known.addr !== event.addr) throw dmErrors.workerExists([encode.registration(known)]);
      if (known === undefined) {
        draft.workers.set(event.name, { name: event.name, addr: event.addr, isOnline: false });
        operations.push({ op: "put", key: keys.registration(event.name), value: encode.registration(event) });
      }
      break;
    }
    case "online": {
      const worker = draft.workers.get(event.worker);
      if (worker === undefined) break;
      draft.workers.set(worker.name, { ...worker, isOnline: true });
      const source = draft.bounds.get(worker.name);
      // The worker may have restarted unnoticed. Rewriting the binding makes it start its source again.
      if (source !== undefined)
        operations.push({ op: "put", key: keys.bound(worker.name), value: encode.bound({ source, worker: worker.name }) });
      else work.bindSomethingTo(worker.name);
      break;
    }
    case "offline": {
      const worker = draft.workers.get(event.worker);
      if (worker === undefined) break;
      draft.workers.set(worker.name, { ...worker, isOnline: false });
      if (event.evict) operations.push({ op: "delete", select: { key: keys.keepalive(worker.name) } });
      const source = draft.bounds.get(worker.name);
      if (source === undefined) break;
      work.unbind(worker.name, event.evict ? "its worker does not answer" : "its worker went offline");
      work.bindSource(source);
      break;
    }
    case "removeWorker": {
      const worker = draft.workers.get(event.worker);
      if (worker === undefined) throw dmErrors.workerMissing([event.worker]);
      if (worker.isOnline) throw dmErrors.workerOnline([event.worker]);
      draft.workers.delete(event.worker);
      draft.bounds.delete(event.worker);
      draft.relays.delete(event.worker);
      for (const key of [keys.registration(event.worker), keys.bound(event.worker), keys.relayWorker(event.worker)])
        operations.push({ op: "delete", select: { key } });
      break;
    }
    case "addSource": {
      if (event.worker !== "") {
        const worker = draft.workers.get(event.worker);
        if (worker === undefined) throw dmErrors.workerMissing([event.worker]);
        if (workerStage(draft, event.worker) !== "free") throw dmErrors.workerNotFree([event.worker]);
      }
      if (draft.sources.has(event.source)) throw dmErrors.sourceExists([event.source]);
      draft.sources.set(event.source, event.toml);
      operations.push({ op: "put", key: keys.source(event.source), value: event.toml });
      if (event.worker !== "") work.bind(event.worker, event.source, "asked for");
      else work.bindSource(event.source);
      break;
    }
    case "updateSource": {
      if (!draft.sources.has(event.source)) throw dmErrors.sourceMissing([event.source]);
      draft.sources.set(event.source, event.toml);
      operations.push({ op: "put", key: keys.source(event.source), value: event.toml });
      break;
    }
    case "removeSource": {
      if (!draft.sources.has(event.source)) throw dmErrors.sourceMissing([event.source]);
      const tasks = [...(draft.subtasks.get(event.source)?.keys() ?? [])].toSorted();
      if (tasks.length > 0) throw dmErrors.sourceHasTasks([event.source, tasks]);
      const relays = relayWorkersOf(draft, event.source);
      if (relays.length > 0) throw dmErrors.sourceHasRelay([event.source, `[${relays.join(" ")}]`]);
      draft.sources.delete(event.source);
      operations.push({ op: "delete", select: { key: keys.relayStage(event.source) } });
      operations.push({ op: "delete", select: { key: keys.source(event.source) } });
      const worker = workerOf(draft, event.source);
      if (worker !== null) {
        work.release(event.source, "the source is removed");
        work.bindSomethingTo(worker);
      }
      break;
    }
    case "addSubtasks": {
      const tasks = new Set(event.subtasks.map((each) => each.task));
      if (tasks.size > 1) throw dmErrors.subtasksMixed([[...tasks].toSorted()]);
      const fresh = event.subtasks.filter((each) => draft.subtasks.get(each.source)?.has(each.task) !== true);
      if (fresh.length === 0 && event.subtasks.length > 0) {
        const sources = event.subtasks.map((each) => each.source).toSorted();
        throw dmErrors.subtasksExist([[...tasks].join(""), sources]);
      }
      requireWorkers(
        draft,
        fresh.map((each) => each.source),
      );
      for (const each of fresh) {
        setNested(draft.subtasks, each.source, each.task, each.toml);
        // Write the configuration before the stage, so that anyone who sees the stage finds it.
        operations.push({ op: "put", key: keys.subtask(each.source, each.task), value: each.toml });
        work.putStage(each.source, each.task, event.stage, event.cliArgs);
      }
      break;
    }
    case "runSubtasks":
      requireSubtasks(draft, event.task, event.sources);
      requireWorkers(draft, event.sources);
      for (const source of event.sources) work.putStage(source, event.task, "Running", event.cliArgs);
      break;
    case "updateSubtasks":
      for (const each of event.subtasks) {
        if (draft.subtasks.get(each.source)?.has(each.task) !== true) throw dmErrors.subtasksMissing([each.task]);
        setNested(draft.subtasks, each.source, each.task, each.toml);
        operations.push({ op: "put", key: keys.subtask(each.source, each.task), value: each.toml });
      }
      break;
    case "setStage": {
      requireSubtasks(draft, event.task, event.sources);
      for (const source of event.sources) {
        // A start after a stop is a new run. This comes before the stage, so that anyone who sees the stage finds it gone.
        if (event.stage === "Stopped") operations.push({ op: "delete", select: { key: keys.finished(source, event.task) } });
        work.putStage(source, event.task, event.stage);
      }
      break;
    }
    case "forgetRuns":
    case "removeSubtasks": {
      requireSubtasks(draft, event.task, event.sources);
      for (const source of event.sources) {
        if (event.kind === "removeSubtasks") {
          deleteNested(draft.subtasks, source, event.task);
          operations.push({ op: "delete", select: { key: keys.subtask(source, event.task) } });
        }
        for (const nested of [draft.stages, draft.loadTasks]) deleteNested<unknown>(nested, source, event.task);
        for (const key of [
          keys.stage(source, event.task),
          keys.cliArgs(event.task, source),
          keys.origin(source, event.task),
          keys.loadTask(event.task, source),
          keys.validatorStage(source, event.task),
          keys.streamId(source, event.task),
          keys.finished(source, event.task),
          keys.reached(source, event.task),
          keys.instructions(source, event.task),
        ])
          operations.push({ op: "delete", select: { key } });
      }
      break;
    }
    case "switchRelay":
      switchRelay(work, event);
      break;
    case "relayStage": {
      const value = JSON.stringify({ expect: stageNumbers[event.stage], source: event.source });
      operations.push({ op: "put", key: keys.relayStage(event.source), value });
      break;
    }
    case "transfer": {
      const from = checkTransfer(draft, event.source, event.worker);
      if (from === event.worker) break;
      work.release(event.source, "transferred");
      work.bind(event.worker, event.source, "transferred");
      if (from !== null) work.bindSomethingTo(from);
      break;
    }
    case "loadTask": {
      if (event.worker === null) deleteNested(draft.loadTasks, event.source, event.task);
      else setNested(draft.loadTasks, event.source, event.task, event.worker);
      const holder = event.worker;
      if (holder !== null && workerStage(draft, holder) === "free") work.bindSomethingTo(holder);
      break;
    }
  }
  settle(work);
  return work.decision();
}

/** Returns the source's current worker, or null. Throws if the source cannot move there. */
export function checkTransfer(state: SchedulerState, source: string, worker: string): string | null {
  if (!state.sources.has(source)) throw dmErrors.sourceMissing([source]);
  if (!state.workers.has(worker)) throw dmErrors.workerMissing([worker]);
  const from = workerOf(state, source);
  if (from === worker) return from;
  const stage = workerStage(state, worker);
  const relayed = state.relays.get(worker) ?? source;
  if (stage === "relay" && relayed !== source) throw dmErrors.transferRelay([worker, relayed]);
  if (stage !== "free" && stage !== "relay") throw dmErrors.workerTransformation([worker, stage, "bound"]);
  return from;
}

function requireWorkers(state: SchedulerState, sources: readonly string[]): void {
  const unbound = sources.filter((source) => workerOf(state, source) === null);
  if (unbound.length > 0) throw dmErrors.sourcesNotBound([unbound.toSorted()]);
}

function requireSubtasks(state: SchedulerState, task: string, sources: readonly string[]): void {
  if (sourcesOfTask(state, task).length === 0) throw dmErrors.subtasksMissing([task]);
  const missing = sources.filter((source) => state.subtasks.get(source)?.has(task) !== true);
  if (missing.length > 0) throw dmErrors.sourcesMissing([missing]);
}

function sorted<T>(items: Iterable<T>, name: (item: T) => string): T[] {
  return [...items].toSorted((a, b) => (name(a) < name(b) ? -1 : 1));
}

function byFirst(a: readonly [string, string], b: readonly [string, string]): number {
  return a[0] < b[0] ? -1 : 1;
}
