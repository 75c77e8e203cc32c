import { TaskGroup } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { prepare } from "../sync/testing/history.ts";
import { never, world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import type { Pace } from "../unit.ts";
import { Throttle } from "./throttle.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
});
afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

test.each([
  ["InnoDB", "ALTER TABLE d.t ADD x INT"],
  ["MyISAM", "INSERT d.t VALUES (0)"],
])("a throttled copy of %s tables goes on while this waits for its snapshot: %s", async (engine, sql) => {
  const logged = `CREATE TABLE t (v INT) ENGINE ${engine}; CREATE TABLE u LIKE t; INSERT t VALUES (1); INSERT u VALUES (2)`;
  await prepare(source, target, { copied: "DO 0", logged });
  const usual = testSubtask(source, target, { mode: "all", name: "held" });
  const config = { ...usual, dumper: { ...usual.dumper, threads: 1, extraArgs: "--consistency auto" } };
  const limits = { sourceThreadsRunningMax: 0, targetThreadsRunningMax: 0, sourceQuery: "", targetQuery: "SELECT 1" };
  const throttle = new Throttle(world, config, limits);
  await using watch = new TaskGroup(never);
  watch.spawn((signal) => throttle.watch(signal));
  let waiting: Promise<unknown> | undefined;
  const pace: Pace = async (signal, holdsLocks) => {
    const status = copy.status();
    if (status.kind !== "Load" || status.load.finishedRows !== 1) return;
    waiting ??= source.sql(sql);
    await Promise.race([throttle.pace(signal, holdsLocks), waiting]);
  };
  await using copy = createCopyUnit(world, config, { worker: "w1", pace });
  await copy.run(never);
  await (waiting ?? expect.unreachable());
  expect(await target.sql("SELECT v FROM d.u")).toEqual([{ v: "2" }]);
  expect(throttle.blocker?.what).toBe("throttled: target-query returned 1");
});
