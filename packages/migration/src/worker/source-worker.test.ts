import { unlessAborted } from "@skein/base";
import type { KeyValue, Metastore } from "@skein/metastore";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import type { SourceConfig } from "../config/source-config.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import type { Unit } from "../unit.ts";
import { keys } from "../wire/keys.ts";
import { SourceWorker } from "./source-worker.ts";

const checker = { checkEnable: false, backoffRollbackMs: 1000, backoffMaxMs: 1000, checkIntervalMs: 1000, backoffMinMs: 1000 };
const source = { sourceId: "src", checker: { ...checker, backoffJitter: false, backoffFactor: 2 } } as unknown as SourceConfig;

test("a resume waits for the current configuration, however slow the store is", async () => {
  const simulation = new Simulation({ seed: 1 });
  const world = simulation.world("worker");
  let text = "old";
  let answered: Promise<unknown> = Promise.resolve();
  const item = (value: string) => ({ value: new TextEncoder().encode(value) }) as KeyValue;
  const answers: Partial<Metastore> = {
    get: async (key) => {
      await answered;
      return key === keys.subtask("src", "t") ? item(text) : null;
    },
    range: async (selection) => {
      if (JSON.stringify(selection).includes("/stage/")) return new Promise(() => {});
      return { items: [], revision: 1 } as never;
    },
  };
  const silence = () => new Promise<never>(() => {});
  const runs: string[] = [];
  const unit = (): Unit => {
    const stopped = Promise.withResolvers<void>();
    return {
      kind: "Sync",
      run: (signal) => unlessAborted(stopped.promise, signal),
      stop: async () => stopped.resolve(),
      status: () => ({ kind: "Sync" }) as never,
      [Symbol.asyncDispose]: async () => stopped.resolve(),
    };
  };
  const worker = new SourceWorker({
    world,
    store: new Proxy(answers as Metastore, { get: (target, name) => Reflect.get(target, name) ?? silence }),
    source,
    worker: "w",
    units: {
      firstStep: async () => 0,
      openUnit: async (_step, { config }) => {
        runs.push(config.name);
        return unit();
      },
    },
    readSubtask: (toml) => ({ name: toml, mode: "incremental", sourceId: "src" }) as SubtaskConfig,
    startOptions: () => ({ startTime: "", safeModeDurationMs: null, waitOnStopMs: 10 }) as never,
    log: world.log,
    onBroken: (error) => {
      throw error;
    },
  });
  worker.resume("t");
  await simulation.pass(10);
  expect(runs).toEqual(["old"]);
  await simulation.complete(worker.subtask("t")?.pause() ?? Promise.reject(new Error("no subtask")));

  text = "new";
  const slow = Promise.withResolvers<void>();
  answered = slow.promise;
  worker.resume("t");
  await simulation.pass(10_000);
  slow.resolve();
  await simulation.pass(10);
  expect(runs).toEqual(["old", "new"]);
  await simulation.complete(worker[Symbol.asyncDispose]());
});
