import type { World } from "@skein/base";
import { expect, test } from "vitest";
import { watchTurns } from "./turn-watch.ts";

test("the longest turn is the longest timer delay, including that of an overdue timer; waiting is not CPU time", () => {
  let nowMs = 100;
  let cpuMs = 7;
  let due = () => {};
  const clock = {
    monotonicMs: () => nowMs,
    timer: (_ms: number, run: () => void) => {
      due = run;
      return { cancel: () => {} };
    },
  } as unknown as World["clock"];
  const stop = watchTurns(clock, () => cpuMs);
  for (const ms of [105, 150, 156]) {
    nowMs = ms;
    cpuMs += 3;
    due();
  }
  expect(stop()).toEqual({ "longest turn": 40, "most CPU in a turn": 3 });
  nowMs = 261;
  cpuMs += 60;
  expect(stop()).toEqual({ "longest turn": 100, "most CPU in a turn": 60 });
});
