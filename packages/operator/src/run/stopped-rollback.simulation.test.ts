import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import { operationErrors } from "../errors/operation-errors.ts";
import { forced, type Plan, shell } from "../plan/plan.ts";
import { beginJournal, beginning } from "./journal.ts";
import { runOperation } from "./operation.ts";
import type { Runner } from "./runner.ts";

const target = { manageHost: "a.invalid", sshPort: 22 };
const job = { label: "a", target, steps: [shell("admit", "false")], undo: [shell("remove", "false")] };

/** Every step fails. */
function run(plan: Plan): Promise<unknown> {
  const simulation = new Simulation({ seed: 1 });
  const { clock, disk } = simulation.world("control");
  const runner: Runner = {
    clock,
    concurrency: 1,
    signal: new AbortController().signal,
    progress: { stage: () => {}, warn: () => {}, job: (_, work) => work(() => {}) },
    perform: ({ steps }) => Promise.reject(operationErrors.stepFailed([steps === job.undo ? "remove" : "admit", "a reason"])),
  };
  const operation = { command: "add", identity: "", metaText: "", plan, success: "" };
  const course = { direction: "forward", rollsBackOnFailure: true, commandFor: String } as const;
  const outcome = beginJournal(disk, "/cluster", operation).then(() =>
    runOperation(runner, disk, "/cluster", { ...operation, position: beginning }, course),
  );
  return simulation.complete(outcome.catch((error: unknown) => error));
}

test("the error names the first failure, and its advice what stopped the rollback", async () => {
  expect(await run([{ title: "Admit", jobs: [job] }])).toMatchObject({
    detail: expect.stringContaining("admit"),
    workaround: expect.stringMatching(/^The rollback stopped: .*remove.*unfinished.*Add --force/s),
  });
});

test("--force neither skips an essential stage nor is offered for it", async () => {
  expect(await run(forced([{ title: "Admit", jobs: [job], isEssential: true }]))).toMatchObject({
    workaround: expect.stringMatching(/^The rollback stopped: .*`rollback`\.$/s),
  });
});
