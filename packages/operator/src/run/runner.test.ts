import { nodeWorld } from "@skein/base";
import { expect, test, vi } from "vitest";
import type { Stage } from "../plan/plan.ts";
import { type Runner, runPlan } from "./runner.ts";

test("jobs that fail for the same reason give one warning", async () => {
  const warn = vi.fn<(message: string) => void>();
  const runner: Runner = {
    clock: nodeWorld().clock,
    progress: { stage: () => {}, job: (_label, work) => work(() => {}), warn },
    concurrency: 4,
    signal: new AbortController().signal,
    perform: ({ label }) => Promise.reject(new Error(`${label} is down`)),
  };
  const stage: Stage = { title: "Start", jobs: ["a", "a", "b"].map((label) => ({ label, steps: [] })), tolerates: "failures" };
  await runPlan(runner, [stage, stage]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining("a is down")], [expect.stringContaining("b is down")]]);
});
