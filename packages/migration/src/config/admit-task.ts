/** Task file validation shared by `check-task`, `start-task` and `update-task`. */
import { wayBackFactsOf } from "./exported-tasks.ts";
import { inFile } from "./place.ts";
import type { SourceConfig } from "./source-config.ts";
import type { SubtaskConfig } from "./subtask-config.ts";
import { makeSubtasks, parseTask, type Task } from "./task-yaml.ts";
import { forwardTaskOf } from "./way-back-names.ts";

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
    // A file that was made from a way back's may still have its comment.
    const completed = (subtask: SubtaskConfig) => (forwardTaskOf(subtask) === null ? subtask : { ...subtask, ...wayBackFactsOf(yaml) });
    const ready = makeSubtasks(task, sources, { decrypt }).map(completed);
    return { task, stored: makeSubtasks(task, sources).map(completed), ready };
  });
}
