import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { prepare } from "../sync/testing/history.ts";
import { never, start, synced, world } from "../sync/testing/running-unit.ts";
import { subtaskStatus } from "../worker/status.ts";
import { repair } from "./repair.ts";

test("a repair sets members of an ENUM or SET that their names do not tell apart", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const copied = `SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, size ENUM('m', 'M'), marks SET('e', 'é'), state ENUM('a', ''))
    CHARSET latin1 COLLATE latin1_german1_ci; INSERT INTO t VALUES (1, 2, 2, 2)`;
  const config = await prepare(source, target, { copied, logged: "DO 0" });
  await target.sql("SET sql_mode = ''; UPDATE d.t SET size = 1, marks = 1, state = 0");
  const running = start(config);
  await using stopping = new AsyncDisposableStack();
  stopping.defer(running.kill);
  await synced(running, config);
  const state = { stage: "Running", result: null } as const;
  const status = async () => subtaskStatus({ name: config.name, state, step: "sync", unit: running.unit.status(), epoch: 1 });
  const task = { world, subtasks: [config], status } as const;

  const { plan } = await repair(task, { allRows: true, apply: "" }, never);
  expect(await repair(task, { allRows: true, apply: plan }, never)).toMatchObject({ repaired: 1, remaining: [] });
  expect(await target.sql("SELECT size + 0 size, marks + 0 marks, state + 0 state FROM d.t")).toEqual([
    { size: "2", marks: "2", state: "2" },
  ]);
});
