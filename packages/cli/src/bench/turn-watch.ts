/** Measures the longest stall of the event loop, which would delay heartbeats, by how late a timer fires. */
import type { World } from "@skein/base";
import type { Metric } from "./benchmark.ts";

const longestTurn: Metric = { name: "longest turn", unit: "ms", better: "lower" };
/** Tells the code's own work from the wait for a core, which the servers under test compete for. */
const busiestTurn: Metric = { name: "most CPU in a turn", unit: "ms", better: "lower" };
export const turnMetrics: readonly Metric[] = [longestTurn, busiestTurn];

const lookMs = 5;

function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** The returned function stops watching and returns the figures of `turnMetrics`. */
export function watchTurns(clock: World["clock"], cpuMs = threadCpuMs): () => Record<string, number> {
  let longestMs = 0;
  let busiestMs = 0;
  let last = { nowMs: clock.monotonicMs(), cpuMs: cpuMs() };
  const measure = () => {
    const present = { nowMs: clock.monotonicMs(), cpuMs: cpuMs() };
    longestMs = Math.max(longestMs, present.nowMs - last.nowMs - lookMs);
    busiestMs = Math.max(busiestMs, present.cpuMs - last.cpuMs);
    last = present;
  };
  const look = () => {
    measure();
    timer = clock.timer(lookMs, look);
  };
  let timer = clock.timer(lookMs, look);
  return () => {
    timer.cancel();
    measure();
    return { [longestTurn.name]: longestMs, [busiestTurn.name]: busiestMs };
  };
}
