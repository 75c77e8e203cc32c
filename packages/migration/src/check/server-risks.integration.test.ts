import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { catchUp, prepare } from "../sync/testing/history.ts";
import { world } from "../sync/testing/running-unit.ts";
import { checkTask } from "./check-task.ts";

test("the prechecks name a target that logs statements, unless the task's sessions do not", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const subtask = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "INSERT t VALUES (1)" });
  const loggingRows = { ...subtask, to: { ...subtask.to, session: { binlog_format: "ROW" } } };
  const report = async (config: SubtaskConfig) => (await checkTask(world, [config], {})).text;
  expect(await report(subtask)).not.toContain("code=26167");
  await target.sql("SET GLOBAL binlog_format = STATEMENT");
  expect(await report(subtask)).toContain("code=26167");
  expect(await report(loggingRows)).not.toContain("code=26167");
  await catchUp(loggingRows);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});
