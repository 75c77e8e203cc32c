/** The names under which a cutover runs a task's way back. */
import { hexDigest } from "@skein/base";
import type { SubtaskConfig } from "./subtask-config.ts";

/** Added to a task's name, it names its way back. */
export const backSuffix = "-back";

const sourceIdLengthMax = 32;

export function backSourceId(task: string): string {
  const plain = `${task}-target`;
  return Buffer.byteLength(plain) <= sourceIdLengthMax ? plain : `target-${hexDigest("sha256", Buffer.from(task)).slice(0, 16)}`;
}

/** The task whose way back this subtask is; null for any other, even if its user has given it such a name. */
export function forwardTaskOf({ name, sourceId }: Pick<SubtaskConfig, "name" | "sourceId">): string | null {
  const forward = name.slice(0, -backSuffix.length);
  return name.endsWith(backSuffix) && sourceId === backSourceId(forward) ? forward : null;
}
