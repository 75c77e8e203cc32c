import { expect, test } from "vitest";
import type { QueryStatusListMessage, SubTaskStatusMessage } from "../wire/messages.ts";
import { whyText } from "./status-summary.ts";

function linesOf(change: Partial<SubTaskStatusMessage>): string[] {
  const detail = { lagMs: 71, rowsPerSecond: 119, etaSeconds: 0, blockers: [], tables: [] };
  const subTaskStatus = [{ name: "shop", unit: "Sync", detail, ...change }];
  const status = { result: true, msg: "", sources: [{ result: true, msg: "", subTaskStatus }] };
  return whyText(status as unknown as QueryStatusListMessage)
    .trim()
    .split(/\n */)
    .slice(1);
}

test("only a task that runs shows its rates and has nothing in its way", () => {
  expect(linesOf({ stage: "Running" })).toEqual(["task shop: Running, Sync (lag 71 ms, 119 rows/s)", "nothing blocks it"]);
  expect(linesOf({ stage: "Stopped" })).toEqual(["task shop: Stopped, Sync", "blocked: it was stopped", "next: dmctl resume-task shop"]);
  expect(linesOf({ stage: "Finished" }).slice(0, 2)).toEqual(["task shop: Finished, Sync", "it has finished"]);
  expect(linesOf({ stage: "InvalidStage" })).toContain("blocked: the worker has not started it");
});

test("an end that was set is shown", () => {
  const detail = { lagMs: 0, rowsPerSecond: 0, etaSeconds: 0, blockers: [], tables: [], until: "0-1-7" };
  expect(linesOf({ stage: "Running", detail } as unknown as SubTaskStatusMessage)).toContain("it ends at --until 0-1-7");
});

test.each([
  [10006, "then: dmctl resume-task shop"],
  [36071, "next: advice"],
  [36140, "next: advice"],
])("the steps after error %i end with %s", (ErrCode, last) => {
  const errors = [{ ErrCode, ErrClass: "", ErrScope: "", ErrLevel: "", Message: "", RawCause: "", Workaround: "advice" }];
  expect(linesOf({ stage: "Paused", result: { isCanceled: false, errors } }).at(-1)).toBe(last);
});

test("validation errors count until they are ignored or resolved", () => {
  const withErrors = (counts: string) =>
    linesOf({ stage: "Running", validation: { stage: "Running", errorRowsStatus: `new/ignored/resolved: ${counts}` } });
  expect(withErrors("15/1/2")).toContain("rows that validation found to differ: 15");
  expect(withErrors("0/1/2")).toHaveLength(2);
});
