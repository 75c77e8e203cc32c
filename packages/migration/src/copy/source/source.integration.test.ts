import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { never, world } from "../../sync/testing/running-unit.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { openSource } from "./source.ts";

test.each([
  ["max_statement_time", startMariadb],
  ["max_execution_time", startMysql],
])("the copy's sessions have no %s", async (limit, start) => {
  await using source = await start(world, { settings: { [limit]: "5000" } });
  await using connection = await openSource(world, testSubtask(source, source).from, never);
  expect((await connection.query(`SELECT @@GLOBAL.${limit} = 0, @@${limit} = 0`)).rows).toEqual([["0", "1"]]);
});
