import type { Blocker } from "../unit.ts";
import type { Target } from "./target.ts";

/** Null while the target answers. */
export function unreachableBlocker({ last, isUnreachable }: Target["retries"]): Blocker | null {
  if (!isUnreachable) return null;
  return {
    what: `the target cannot be reached (10001): ${last}`,
    nextStep: "Check that the target is running and reachable from the worker, which keeps retrying and resumes by itself.",
  };
}
