/** The text of `--until`. */

import { comparePositions, type GtidSet, gtidSetHas, type Position, parseBinlogFileName, parseGtidSet } from "@skein/mysql";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { dmErrors } from "../../errors.ts";
import { parseStartTime } from "../../sync/log/core/start-time-text.ts";
import { stepsOf } from "../../worker/core/subtask.ts";

export type Until = { readonly by: "time" } | { readonly by: "file" | "gtid"; readonly position: Position };

/** Throws 38154. */
export function parseUntil(text: string, config: Pick<SubtaskConfig, "mode" | "flavor" | "enableGtid">): Until {
  const refusal = (problem: string, cause?: unknown) => dmErrors.untilInvalid([text, problem], cause);
  if (!stepsOf(config.mode).includes("sync")) throw refusal(`task-mode ${config.mode} does not replicate`);
  if (parseStartTime(text) !== null) return { by: "time" };
  // The second form is the one that `query-status` prints.
  const [, file, offset] = /^(\S+\.\d+):(\d+)$/.exec(text) ?? /^\((\S+\.\d+), ?(\d+)\)$/.exec(text) ?? [];
  if (file !== undefined) return { by: "file", position: { file, offset: Number(offset), gtidSet: null } };
  if (/^\d{4}-\d\d-\d\d(?:[ T]|$)/.test(text)) throw refusal("it is not a complete, valid time");
  let gtidSet: GtidSet;
  try {
    gtidSet = parseGtidSet(text, config.flavor || "mysql");
  } catch (error) {
    throw refusal(`it is neither a time, a position nor a GTID set of ${config.flavor}`, error);
  }
  if (gtidSet.isEmpty) throw refusal("it is empty");
  if (!config.enableGtid) throw refusal("the source does not have `enable-gtid`");
  return { by: "gtid", position: { file: "", offset: 0, gtidSet } };
}

/** A file of another name sorts before or after all of the source's, so the task would never end, or at once. Throws 38154. */
export function refuseForeignFile(text: string, file: string, sourceFile: string): void {
  if (parseBinlogFileName(file)?.base !== parseBinlogFileName(sourceFile)?.base)
    throw dmErrors.untilInvalid([text, `the source's binlog files have names like ${sourceFile}`]);
}

/** The end of each subtask: `text` is a new one, "none" removes it, and "" keeps what they have. */
export function withUntil(subtasks: readonly SubtaskConfig[], text: string): readonly SubtaskConfig[] {
  if (text === "") return subtasks;
  return subtasks.map((subtask) => {
    if (text === "none") return { ...subtask, until: undefined };
    if (parseUntil(text, subtask).by !== "time" && subtasks.length > 1)
      throw dmErrors.untilInvalid([text, "it belongs to one source; name that with -s"]);
    return { ...subtask, until: text };
  });
}

/**
 * Whether `position` includes transactions after the end. If it `isFirst` to reach a GTID set, some of the set's servers or domains may have
 * had to move on for the last one to arrive.
 */
export function isPast(position: Position, end: Position, isFirst: boolean): boolean {
  if (end.gtidSet === null) return comparePositions(position, end) > 0;
  const { gtidSet } = position;
  const successor = (part: string) =>
    part
      .trim()
      .replace(/:[\d:-]*?(\d+)$/, ":$1")
      .replace(/\d+$/, (last) => String(BigInt(last) + 1n));
  const parts = end.gtidSet.toString().split(",");
  const hasMovedOn = (part: string) => gtidSet !== null && !gtidSet.isEmpty && gtidSetHas(gtidSet, successor(part));
  return isFirst ? parts.every(hasMovedOn) : parts.some(hasMovedOn);
}
