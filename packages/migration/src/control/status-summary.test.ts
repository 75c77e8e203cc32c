import { expect, test } from "vitest";
import { startAgain } from "../next-step.ts";
import type { QueryStatusListMessage, SubTaskStatusMessage } from "../wire/messages.ts";
import { whyText } from "./status-summary.ts";

function linesOf(change: Partial<SubTaskStatusMessage>, relayStatus: object | null = null): string[] {
  const detail = { lagMs: 71, rowsPerSecond: 119, etaSeconds: 0, blockers: [], tables: [] };
  const subTaskStatus = [{ name: "shop", unit: "Sync", detail, ...change }];
  const status = { result: true, msg: "", sources: [{ result: true, msg: "", sourceStatus: { source: "b", relayStatus }, subTaskStatus }] };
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

test("a paused or failed relay is named as the blocker", () => {
  const linesWith = (binlogType: string, stage: string, result: object | null) =>
    linesOf({ stage: "Running", sync: { binlogType } }, { stage, result }).filter((line) => !line.startsWith("task"));
  expect(linesWith("local", "Running", null)).toEqual(["nothing blocks it"]);
  expect(linesWith("local", "Paused", { isCanceled: true, errors: [] })).toEqual([
    "blocked: the relay is paused",
    "next: dmctl resume-relay -s b",
    "it waits for the relay",
  ]);
  const errors = [{ ErrCode: 30015, ErrClass: "relay-unit", Message: "cannot write", RawCause: "disk full", Workaround: "advice" }];
  expect(linesWith("remote", "Paused", { isCanceled: false, errors })).toEqual([
    "blocked: the relay has failed with error 30015 (relay-unit): cannot write: disk full",
    "next: advice",
    "next: it retries by itself once the cause is gone; check with dmctl query-status -s b",
    "it reads from the source instead of the relay",
  ]);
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

test("a task whose binlog was purged is not told to resume", () => {
  const errors = [{ ErrCode: 36069, ErrClass: "", ErrScope: "", ErrLevel: "", Message: "", RawCause: "", Workaround: startAgain }];
  expect(linesOf({ stage: "Paused", result: { isCanceled: false, errors } }).at(-1)).toBe(`next: ${startAgain}`);
});

test("validation errors count until they are ignored or resolved", () => {
  const withErrors = (counts: string) =>
    linesOf({ stage: "Running", validation: { stage: "Running", errorRowsStatus: `new/ignored/resolved: ${counts}` } });
  expect(withErrors("15/1/2")).toContain("rows that validation found to differ: 15");
  expect(withErrors("0/1/2")).toHaveLength(2);
});
