/** A task file has no key for `--until`, so an export keeps it in a comment, which other readers of the file ignore. */
import type { SubtaskConfig } from "./subtask-config.ts";

const endLine = /^# until: (\{.*\})\r?$/m;

export function withEnds(yaml: string, subtasks: readonly Pick<SubtaskConfig, "sourceId" | "until">[]): string {
  if (subtasks.every(({ until }) => until === undefined)) return yaml;
  return `# until: ${JSON.stringify(Object.fromEntries(subtasks.map(({ sourceId, until = "" }) => [sourceId, until])))}\n${yaml}`;
}

/** The arguments of the starts that restore the task. */
export function startsOf(yaml: string): { readonly sources?: readonly string[]; readonly until?: string }[] {
  const [, ends] = endLine.exec(yaml) ?? [];
  if (ends === undefined) return [{}];
  return Object.entries(JSON.parse(ends) as Record<string, string>).map(([source, until]) => ({ sources: [source], until }));
}
