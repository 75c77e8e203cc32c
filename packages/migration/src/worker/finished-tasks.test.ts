import { openMetastore } from "@skein/metastore";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import type { SourceConfig } from "../config/source-config.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { emptyState, type SchedulerEvent, step } from "../master/core/scheduler.ts";
import { keys, prefixes } from "../wire/keys.ts";
import { SourceWorker } from "./source-worker.ts";

const source = { sourceId: "src", checker: { checkEnable: false, checkIntervalMs: 1000 } } as unknown as SourceConfig;

test.each(["dump", "load", "full"])("a finished %s task runs again after a new start, and not on a new worker", async (mode) => {
  const simulation = new Simulation({ seed: 1 });
  const world = simulation.world("worker");
  await using store = await openMetastore(world, { kind: "embedded", path: ":memory:" });
  let state = emptyState;
  const command = async (event: SchedulerEvent) => {
    const decision = step(state, event);
    state = decision.state;
    await simulation.complete(store.txn({ success: decision.operations }));
  };
  let runCount = 0;
  /** Lets a new worker finish the task, and returns how often it has run. */
  const takeOver = async () => {
    const worker = new SourceWorker({
      world,
      store,
      source,
      worker: "w",
      units: {
        firstStep: async () => 0,
        openUnit: async () => ({
          kind: "Dump",
          run: async () => void runCount++,
          stop: async () => {},
          status: () => ({ kind: "Dump", dump: { finishedRows: 7, blocker: null } }) as never,
          [Symbol.asyncDispose]: async () => {},
        }),
      },
      readSubtask: () => ({ name: "t", mode, sourceId: "src", loader: { dir: "dump" } }) as SubtaskConfig,
      startOptions: () => ({ startTime: "", safeModeDurationMs: null, waitTimeOnStopMs: 10 }),
      log: world.log,
      onBroken: (error) => {
        throw error;
      },
    });
    await simulation.pass(100);
    const [status] = worker.status("t");
    await simulation.complete(worker.stop());
    expect(status).toMatchObject({ stage: "Finished", dump: { finishedRows: 7 } });
    return runCount;
  };
  const task = { task: "t", sources: ["src"] };
  const start = () => command({ kind: "addSubtasks", subtasks: [{ source: "src", task: "t", toml: "" }], stage: "Running", cliArgs: null });
  await command({ kind: "register", name: "w", addr: "w:1" });
  await command({ kind: "online", worker: "w" });
  await command({ kind: "addSource", source: "src", toml: "", worker: "" });
  await simulation.complete(store.delete({ key: keys.source("src") })); // the worker then uses the source that it was given

  await start();
  expect([await takeOver(), await takeOver()]).toEqual([1, 1]);
  await command({ kind: "setStage", ...task, stage: "Running" });
  expect(await takeOver()).toBe(1);

  await command({ kind: "setStage", ...task, stage: "Stopped" });
  await command({ kind: "setStage", ...task, stage: "Running" });
  expect([await takeOver(), await takeOver()]).toEqual([2, 2]);

  await command({ kind: "removeSubtasks", ...task });
  expect((await simulation.complete(store.range({ prefix: prefixes.finished }))).items).toEqual([]);
  await start();
  expect(await takeOver()).toBe(3);
});
