/** The scheduler's stored texts as configurations. */
import type { SourceConfig } from "../config/source-config.ts";
import { sourceFromToml, subtaskFromToml } from "../config/stored.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { dmErrors } from "../errors.ts";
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

/** All that are not stopped. Their passwords stay as they are stored. */
export function startedSubtasks(state: SchedulerState): SubtaskConfig[] {
  return [...state.subtasks].flatMap(([source, tasks]) =>
    [...tasks.keys()].flatMap((task) =>
      state.stages.get(source)?.get(task) === "Stopped" ? [] : subtasksOf(state, task, [source], (text) => text),
    ),
  );
}

/** Selects the instances named in a request. The second list holds sources that are not in the task. */
export function chosen(all: readonly SubtaskConfig[], sources: readonly string[]) {
  return {
    subtasks: sources.length === 0 ? all : all.filter((each) => sources.includes(each.sourceId)),
    unknown: sources.filter((source) => !all.some((each) => each.sourceId === source)).toSorted(),
  };
}
