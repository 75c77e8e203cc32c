/** The scheduler's state: how it is read from the store, queried and copied. */
import { decodeHexKey } from "@skein/metastore";
import { type BoundValue, prefixes, type StageValue } from "../../wire/keys.ts";
import { type Stage, stageOf } from "../../wire/messages.ts";

export interface WorkerFacts {
  readonly name: string;
  readonly addr: string;
  readonly isOnline: boolean;
}

export interface SchedulerState {
  readonly workers: ReadonlyMap<string, WorkerFacts>;
  /** Source id → its configuration as TOML. */
  readonly sources: ReadonlyMap<string, string>;
  /** Worker → source. */
  readonly bounds: ReadonlyMap<string, string>;
  /** Source → a worker that serves it in addition to its source in `bounds`. */
  readonly extraBounds: ReadonlyMap<string, string>;
  readonly sourcesPerWorkerMax: number;
  /** Unbound sources, the longest waiting first. */
  readonly waiting: readonly string[];
  /** Worker → the source that `start-relay` named it for. */
  readonly relays: ReadonlyMap<string, string>;
  /** Worker → the source that it handled last. */
  readonly lastBounds: ReadonlyMap<string, string>;
  /** Source → task → configuration as TOML. */
  readonly subtasks: ReadonlyMap<string, ReadonlyMap<string, string>>;
  /** Source → task → expected stage. */
  readonly stages: ReadonlyMap<string, ReadonlyMap<string, Stage>>;
  /** Source → task → the worker that holds its dump files: that copy cannot continue elsewhere. */
  readonly loadTasks: ReadonlyMap<string, ReadonlyMap<string, string>>;
}

export const emptyState: SchedulerState = {
  workers: new Map(),
  sources: new Map(),
  bounds: new Map(),
  extraBounds: new Map(),
  sourcesPerWorkerMax: 1,
  waiting: [],
  relays: new Map(),
  lastBounds: new Map(),
  subtasks: new Map(),
  stages: new Map(),
  loadTasks: new Map(),
};

/** Prefixes whose keys make up the state. */
export const statePrefixes = [
  prefixes.registration,
  prefixes.keepalive,
  prefixes.source,
  prefixes.bound,
  prefixes.extraBound,
  prefixes.waitingSources,
  prefixes.relayWorker,
  prefixes.lastBound,
  prefixes.subtask,
  prefixes.stage,
  prefixes.loadTask,
] as const;

/**
 * Loads the stored state. A keepalive key does not prove that a worker is online, so the caller probes first. Bindings of unknown workers
 * and sources are omitted; `repair` deletes their keys. Unreadable values are reported and skipped, because losing one task is better
 * than having no leader.
 */
export function stateFrom(
  items: readonly { readonly key: string; readonly text: string }[],
  onUnreadable: (key: string, error: unknown) => void,
): SchedulerState {
  const draft = draftOf(emptyState);
  for (const { key, text } of items) {
    try {
      readItem(draft, key, text);
    } catch (error) {
      onUnreadable(key, error);
    }
  }
  return draft;
}

function readItem(draft: Draft, key: string, text: string): void {
  const registration = decodeHexKey(prefixes.registration, key)?.[0];
  if (registration !== undefined) {
    const { addr } = JSON.parse(text) as { addr: string };
    draft.workers.set(registration, { name: registration, addr, isOnline: false });
  }
  const source = decodeHexKey(prefixes.source, key)?.[0];
  if (source !== undefined) draft.sources.set(source, text);
  const bound = decodeHexKey(prefixes.bound, key)?.[0];
  if (bound !== undefined) draft.bounds.set(bound, (JSON.parse(text) as BoundValue).source);
  const extra = decodeHexKey(prefixes.extraBound, key);
  if (extra?.length === 2) draft.extraBounds.set(extra[1] as string, extra[0] as string);
  if (key === prefixes.waitingSources) draft.waiting = (JSON.parse(text) as unknown[]).map(String);
  const relay = decodeHexKey(prefixes.relayWorker, key)?.[0];
  if (relay !== undefined) draft.relays.set(relay, text);
  const last = decodeHexKey(prefixes.lastBound, key)?.[0];
  if (last !== undefined) draft.lastBounds.set(last, (JSON.parse(text) as BoundValue).source);
  const subtask = decodeHexKey(prefixes.subtask, key);
  if (subtask?.length === 2) setNested(draft.subtasks, subtask[0] as string, subtask[1] as string, text);
  const stage = decodeHexKey(prefixes.stage, key);
  if (stage?.length === 2)
    setNested(draft.stages, stage[0] as string, stage[1] as string, stageOf((JSON.parse(text) as StageValue).expect));
  const load = decodeHexKey(prefixes.loadTask, key);
  if (load?.length === 2) setNested(draft.loadTasks, load[1] as string, load[0] as string, JSON.parse(text) as string);
}

export type WorkerStage = "offline" | "free" | "bound" | "relay";

export function workerStage(state: SchedulerState, worker: string): WorkerStage {
  if (state.workers.get(worker)?.isOnline !== true) return "offline";
  if (sourcesOfWorker(state, worker).length > 0) return "bound";
  return state.relays.has(worker) ? "relay" : "free";
}

export function sourcesOfWorker(state: SchedulerState, worker: string): string[] {
  const first = state.bounds.get(worker);
  return [...(first === undefined ? [] : [first]), ...keysWith(state.extraBounds, worker)];
}

/** The workers named in `start-relay`, sorted. */
export function relayWorkersOf(state: SchedulerState, source: string): string[] {
  return keysWith(state.relays, source);
}

function keysWith(map: ReadonlyMap<string, string>, value: string): string[] {
  return [...map.keys()].filter((key) => map.get(key) === value).toSorted();
}

/** The worker that handles a source, or null. */
export function workerOf(state: SchedulerState, source: string): string | null {
  for (const [worker, bound] of state.bounds) if (bound === source) return worker;
  return state.extraBounds.get(source) ?? null;
}

/** Sources of a task, sorted. */
export function sourcesOfTask(state: SchedulerState, task: string): string[] {
  return [...state.subtasks]
    .filter(([, tasks]) => tasks.has(task))
    .map(([source]) => source)
    .toSorted();
}

/** Task names, sorted. */
export function taskNames(state: SchedulerState): string[] {
  return [...new Set([...state.subtasks.values()].flatMap((tasks) => [...tasks.keys()]))].toSorted();
}

export interface Draft extends SchedulerState {
  readonly workers: Map<string, WorkerFacts>;
  readonly sources: Map<string, string>;
  readonly bounds: Map<string, string>;
  readonly extraBounds: Map<string, string>;
  waiting: readonly string[];
  readonly relays: Map<string, string>;
  readonly lastBounds: Map<string, string>;
  readonly subtasks: Map<string, ReadonlyMap<string, string>>;
  readonly stages: Map<string, ReadonlyMap<string, Stage>>;
  readonly loadTasks: Map<string, ReadonlyMap<string, string>>;
}

export function draftOf(state: SchedulerState): Draft {
  return {
    ...state,
    workers: new Map(state.workers),
    extraBounds: new Map(state.extraBounds),
    relays: new Map(state.relays),
    sources: new Map(state.sources),
    bounds: new Map(state.bounds),
    lastBounds: new Map(state.lastBounds),
    subtasks: new Map(state.subtasks),
    stages: new Map(state.stages),
    loadTasks: new Map(state.loadTasks),
  };
}

export function setNested<T>(nested: Map<string, ReadonlyMap<string, T>>, first: string, second: string, value: T): void {
  nested.set(first, new Map(nested.get(first)).set(second, value));
}

export function deleteNested<T>(nested: Map<string, ReadonlyMap<string, T>>, first: string, second: string): void {
  const copy = new Map(nested.get(first));
  copy.delete(second);
  if (copy.size === 0) nested.delete(first);
  else nested.set(first, copy);
}
