import { expect, test } from "vitest";
import { nodeClock, timeLimit } from "./index.ts";

test("aborts with its reason when the time is up, unless it was disposed", async () => {
  const disposed = timeLimit(nodeClock, 1);
  disposed[Symbol.dispose]();
  using limit = timeLimit(nodeClock, 1, [new AbortController().signal], () => new Error("too slow"));
  await expect(nodeClock.sleep(60_000, limit.signal)).rejects.toThrow("too slow");
  expect([limit.isOver, disposed.signal.aborted]).toEqual([true, false]);
});

test("an outer abort does not count as the end of the time", () => {
  const outer = new AbortController();
  using limit = timeLimit(nodeClock, 60_000, [outer.signal]);
  outer.abort("stopped");
  expect([limit.signal.reason, limit.isOver]).toEqual(["stopped", false]);
});
