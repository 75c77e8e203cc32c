/** Task file validation shared by `check-task`, `start-task` and `update-task`. */
import { inFile } from "./place.ts";
import type { SourceConfig } from "./source-config.ts";
import type { SubtaskConfig } from "./subtask-config.ts";
import { makeSubtasks, parseTask, type Task } from "./task-yaml.ts";

export interface AdmittedTask {
  readonly task: Task;
  /** With passwords as the user typed them: the form that is stored. */
  readonly stored: readonly SubtaskConfig[];
  /** With passwords in clear: the form that runs. */
  readonly ready: readonly SubtaskConfig[];
}

/** `file`: its name, for messages. Throws for whatever is wrong with the text and its sources. */
export function admitTask(
  yaml: string,
  sources: ReadonlyMap<string, SourceConfig>,
  { decrypt, file }: { readonly decrypt: (text: string) => string; readonly file?: string },
): AdmittedTask {
  const task = parseTask(yaml, file === undefined ? {} : { file });
  return inFile(yaml, file, () => {
    const ready = makeSubtasks(task, sources, { decrypt });
    return { task, stored: makeSubtasks(task, sources), ready };
  });
}
