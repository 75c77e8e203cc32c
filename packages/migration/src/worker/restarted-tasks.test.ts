import { metastoreErrors, openMetastore } from "@skein/metastore";
import { parsePosition } from "@skein/mysql";
import { Simulation } from "@skein/sim";
import { expect, test } from "vitest";
import type { SourceConfig } from "../config/source-config.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { operatorsOf } from "../sync/error-commands.ts";
import { encode, keys } from "../wire/keys.ts";
import { stageNumbers } from "../wire/messages.ts";
import { SourceWorker } from "./source-worker.ts";

const source = { sourceId: "src", checker: { checkEnable: false, checkIntervalMs: 1000 } } as unknown as SourceConfig;

test.each(["sees", "misses"])("`binlog skip` lasts as long as its task, if the worker %s that it is removed", async (kind) => {
  const simulation = new Simulation({ seed: 1 });
  const world = simulation.world("worker");
  await using store = await openMetastore(world, { kind: "embedded", path: ":memory:" });
  const lostHistory = () => ({
    [Symbol.asyncIterator]: () => ({ next: () => world.clock.sleep(50).then(() => Promise.reject(metastoreErrors.compacted([1, 2]))) }),
  });
  const deaf = new Proxy(store, { get: (target, name) => (name === "watch" ? lostHistory : target[name as "get"].bind(target)) });
  const skipsFound: number[] = [];
  const worker = new SourceWorker({
    world,
    store: kind === "sees" ? store : deaf,
    source,
    worker: "w",
    units: {
      firstStep: async () => 0,
      openUnit: async (_step, { config, startId }) => {
        const operators = operatorsOf(world, config, startId);
        skipsFound.push(operators.list().length);
        operators.set({ kind: "skip", position: parsePosition("bin.000001:4"), sqls: [] });
        const stopped = Promise.withResolvers<void>();
        return {
          kind: "Dump",
          run: () => stopped.promise,
          stop: async () => stopped.resolve(),
          status: () => ({ kind: "Dump" }) as never,
          [Symbol.asyncDispose]: async () => {},
        };
      },
    },
    readSubtask: () => ({ name: "t", mode: "incremental", sourceId: "src", validator: { mode: "none" } }) as SubtaskConfig,
    startOptions: () => ({ startTime: "", safeModeDurationMs: null, waitTimeOnStopMs: 10 }),
    log: world.log,
    onBroken: (error) => {
      throw error;
    },
  });
  const key = keys.stage("src", "t");
  const start = async () => {
    await store.delete({ key });
    await store.put(key, encode.stage({ expect: stageNumbers.Running, source: "src", task: "t" }));
  };
  await simulation.complete(store.put(keys.subtask("src", "t"), ""));
  await simulation.complete(start());
  await simulation.pass(200);
  await simulation.complete(worker.reload("t"));
  await simulation.pass(200);
  expect(skipsFound).toEqual([0, 1]);
  await simulation.complete(start());
  await simulation.pass(200);
  expect(skipsFound).toEqual([0, 1, 0]);
  await simulation.complete(worker.stop());
});
