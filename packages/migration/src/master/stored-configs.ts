/** The scheduler's stored texts as configurations. */
import type { SourceConfig } from "../config/source-config.ts";
import { sourceFromToml, subtaskFromToml } from "../config/stored.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
import type { CommonWorkerResponse } from "../wire/messages.ts";
import type { SchedulerState } from "./core/scheduler.ts";

export function sourcesOf(state: SchedulerState): ReadonlyMap<string, SourceConfig> {
  return new Map([...state.sources].map(([id, toml]) => [id, sourceFromToml(toml)]));
}

export function subtasksOf(
  state: SchedulerState,
  task: string,
  sources: readonly string[],
  decrypt: (text: string) => string,
): SubtaskConfig[] {
  return sources.map((source) => {
    const toml = state.subtasks.get(source)?.get(task);
    const sourceToml = state.sources.get(source);
    if (toml === undefined) throw dmErrors.subtasksMissing([task]);
    return subtaskFromToml(toml, sourceToml === undefined ? null : sourceFromToml(sourceToml), { decrypt });
  });
}

/** All of the cluster's, for the prechecks. */
export function clusterSubtasks(
  state: SchedulerState,
  decrypt: (text: string) => string,
  exceptTask?: string,
): Record<"started" | "stopped", SubtaskConfig[]> {
  const all = [...state.subtasks].flatMap(([source, tasks]) =>
    [...tasks.keys()].flatMap((task) => (task === exceptTask ? [] : subtasksOf(state, task, [source], decrypt))),
  );
  const { started = [], stopped = [] } = Object.groupBy(all, ({ sourceId, name }) =>
    state.stages.get(sourceId)?.get(name) === "Stopped" ? "stopped" : "started",
  );
  return { started, stopped };
}

/** Selects the instances named in a request. The second list holds sources that are not in the task. */
export function chosen(all: readonly SubtaskConfig[], sources: readonly string[]) {
  return {
    subtasks: sources.length === 0 ? all : all.filter((each) => sources.includes(each.sourceId)),
    unknown: sources.filter((source) => !all.some((each) => each.sourceId === source)).toSorted(),
  };
}

/** The answer for such a source. */
export const foreignSource = (source: string): CommonWorkerResponse => ({
  result: false,
  msg: "source not found in task's config",
  source,
  worker: "",
});

/** With `start-task -s`, each source may have been given a target of its own. */
export function byTarget(subtasks: readonly SubtaskConfig[]) {
  const groups = Map.groupBy(subtasks, ({ to, metaSchema }) => JSON.stringify([to.host, to.port, metaSchema]));
  return [...groups.values()] as [SubtaskConfig, ...SubtaskConfig[]][];
}
