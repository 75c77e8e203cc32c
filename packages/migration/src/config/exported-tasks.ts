/**
 * A task file has no key for `--until`, a pause, or what a cutover has told a way back. So an export keeps them in comments, which other
 * readers of the file ignore.
 */
import { Type } from "@sinclair/typebox";
import { Value } from "@sinclair/typebox/value";
import { dmErrors } from "../errors.ts";
import type { PrintOptions } from "./endpoint.ts";
import type { SubtaskConfig } from "./subtask-config.ts";
import { taskToShape, taskToYaml } from "./task-yaml.ts";

/** The arguments of a start that restores a task. */
export interface RestoringStart {
  readonly sources?: readonly string[];
  readonly until?: string;
  readonly createOnly?: boolean;
}

type WayBackFacts = Pick<SubtaskConfig, "filteredTables" | "formerCollations">;

const closed = { additionalProperties: false };
const names = Type.Optional(Type.Array(Type.String()));
const wayBackShape = Type.Object({ filteredTables: names, formerCollations: names }, closed);
const startsShape = Type.Array(
  Type.Object({ sources: names, until: Type.Optional(Type.String()), createOnly: Type.Optional(Type.Boolean()) }, closed),
);
const wayBackLine = /^# way-back: (.*)$/m;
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
    const [{ name, sourceId, filteredTables = [], formerCollations }] = group as [SubtaskConfig];
    const starts = group.map((each) => ({ sources: [each.sourceId], until: each.until ?? "", createOnly: isHalted(each.sourceId) }));
    const comment = starts.some(({ until, createOnly }) => until !== "" || createOnly) ? `# starts: ${JSON.stringify(starts)}\n` : "";
    const hasFacts = filteredTables.length > 0 || formerCollations !== undefined;
    const wayBack = hasFacts ? `# way-back: ${JSON.stringify({ filteredTables, formerCollations })}\n` : "";
    return [at === 0 ? name : `${name}@${sourceId}`, comment + wayBack + taskToYaml(group, options)];
  });
}

/** Null if the comment is damaged. */
export function startsOf(yaml: string): RestoringStart[] | null {
  const starts = commentOf(yaml, startsLine) ?? [{}];
  return Value.Check(startsShape, starts) ? starts : null;
}

/** Throws 20003 if the comment is damaged. */
export function wayBackFactsOf(yaml: string): WayBackFacts {
  const facts = commentOf(yaml, wayBackLine) ?? {};
  if (Value.Check(wayBackShape, facts)) return facts;
  throw dmErrors.configYaml(["the line `# way-back:` is damaged"]).with({ workaround: "Please export the configuration again." });
}

/** Undefined if there is no such line, and its text if that is no JSON. */
function commentOf(yaml: string, line: RegExp): unknown {
  const [, text] = line.exec(yaml) ?? [];
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch {
    return text;
  }
}
