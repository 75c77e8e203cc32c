import type { World } from "@skein/base";
import { expect, test } from "vitest";
import { watchTurns } from "./turn-watch.ts";

test("the longest turn is the longest timer delay, including that of an overdue timer", () => {
  let nowMs = 100;
  let due = () => {};
  const clock = {
    monotonicMs: () => nowMs,
    timer: (_ms: number, run: () => void) => {
      due = run;
      return { cancel: () => {} };
    },
  } as unknown as World["clock"];
  const stop = watchTurns(clock);
  for (const ms of [105, 150, 156]) {
    nowMs = ms;
    due();
  }
  expect(stop()).toBe(40);
  nowMs = 261;
  expect(stop()).toBe(100);
});
