/** Measures the longest stall of the event loop, which would delay heartbeats, by how late a timer fires. */
import type { World } from "@skein/base";
import type { Metric } from "./benchmark.ts";

export const longestTurn: Metric = { name: "longest turn", unit: "ms", better: "lower" };

const lookMs = 5;

/** The returned function stops watching and returns the longest turn in milliseconds. */
export function watchTurns(clock: World["clock"]): () => number {
  let longestMs = 0;
  let dueMs = clock.monotonicMs() + lookMs;
  const look = () => {
    const nowMs = clock.monotonicMs();
    longestMs = Math.max(longestMs, nowMs - dueMs);
    dueMs = nowMs + lookMs;
    timer = clock.timer(lookMs, look);
  };
  let timer = clock.timer(lookMs, look);
  return () => {
    timer.cancel();
    return Math.max(longestMs, clock.monotonicMs() - dueMs);
  };
}
