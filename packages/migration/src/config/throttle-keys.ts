/** The `throttle` block of task.yaml. */
import { block, optional, text, whole } from "./keys.ts";

export const throttleKeys = block({
  sourceThreadsRunningMax: whole(
    "source-threads-running",
    0,
    "the task waits while the source's `Threads_running` is higher; 0 is no limit",
  ),
  targetThreadsRunningMax: whole("target-threads-running", 0, "the same for the target"),
  sourceQuery: text("source-query", "", "the task waits while this query returns a number above 0 in the source"),
  targetQuery: text("target-query", "", "the same in the target"),
});

export const throttleKey = optional("throttle", throttleKeys, "when the task waits for a busy server");
