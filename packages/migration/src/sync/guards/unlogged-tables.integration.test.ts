import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { checkTask } from "../../check/check-task.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { doubtsOf, prepare } from "../testing/history.ts";
import { world } from "../testing/running-unit.ts";

test.each([
  [{ "binlog-ignore-db": "d" }, [36173]],
  [{ "binlog-ignore-db": "D" }, []],
  [{ "binlog-ignore-db": "other" }, []],
])("a source with %j has the warnings %j", async (settings, codes) => {
  await using source = await startMariadb(world, { settings });
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "INSERT t VALUES (1)" });
  expect((await doubtsOf(config)).map(({ code }) => code)).toEqual(codes);
});

test.each([
  ["D", "the binlog excludes these schemas of the task: d"],
  ["d,e", "that is one name and nothing is logged"],
])("the prechecks see through binlog-do-db=%s", async (names, problem) => {
  await using source = await startMariadb(world, { settings: { "binlog-do-db": names } });
  await source.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY)");
  expect((await checkTask(world, [testSubtask(source, source, { mode: "all" })])).text).toContain(problem);
});
