/** A task file has no key for `--until` or a pause, so an export keeps them in comments, which other readers of the file ignore. */
import type { PrintOptions } from "./endpoint.ts";
import type { SubtaskConfig } from "./subtask-config.ts";
import { taskToShape, taskToYaml } from "./task-yaml.ts";

/** The arguments of a start that restores a task. */
export interface RestoringStart {
  readonly sources?: readonly string[];
  readonly until?: string;
  readonly createOnly?: boolean;
}

const startsLine = /^# starts: (.*)$/m;
const sourceKeys = /^(?:mysql-instances|routes|filters|expression-filter|block-allow-list|mydumpers|loaders|syncers|validators)$/;

/** By file name. Sources that were started with other task-wide settings, such as another target, get a file of their own. */
export function exportedFiles(
  subtasks: readonly SubtaskConfig[],
  isHalted: (sourceId: string) => boolean,
  options: PrintOptions,
): [name: string, yaml: string][] {
  const taskWide = (subtask: SubtaskConfig) =>
    JSON.stringify(Object.entries(taskToShape([subtask])).filter(([key]) => !sourceKeys.test(key)));
  return [...Map.groupBy(subtasks, taskWide).values()].map((group, at) => {
    const [{ name, sourceId }] = group as [SubtaskConfig];
    const starts = group.map((each) => ({ sources: [each.sourceId], until: each.until ?? "", createOnly: isHalted(each.sourceId) }));
    const comment = starts.some(({ until, createOnly }) => until !== "" || createOnly) ? `# starts: ${JSON.stringify(starts)}\n` : "";
    return [at === 0 ? name : `${name}@${sourceId}`, comment + taskToYaml(group, options)];
  });
}

/** Null if the comment is damaged. */
export function startsOf(yaml: string): RestoringStart[] | null {
  const [, starts] = startsLine.exec(yaml) ?? [];
  if (starts === undefined) return [{}];
  try {
    return (JSON.parse(starts) as Required<RestoringStart>[]).map(({ sources, until, createOnly }) => ({ sources, until, createOnly }));
  } catch {
    return null;
  }
}
