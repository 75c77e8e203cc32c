import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { never, world } from "../../sync/testing/running-unit.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { presentDefinition } from "./read-definitions.ts";
import { openSource } from "./source.ts";

test.each([
  ["max_statement_time", startMariadb],
  ["max_execution_time", startMysql],
])("the copy's sessions have no %s", async (limit, start) => {
  await using source = await start(world, { settings: { [limit]: "5000" } });
  await using connection = await openSource(world, testSubtask(source, source).from, never);
  expect((await connection.query(`SELECT @@GLOBAL.${limit} = 0, @@${limit} = 0`)).rows).toEqual([["0", "1"]]);
});

test("a definition is read again after it lost a deadlock with DROP DATABASE", async () => {
  await using source = await startMysql(world, { release: "mysql-8" });
  await source.sql("CREATE DATABASE d; CREATE TABLE d.a (v INT); CREATE TABLE d.b (v INT)");
  const { from } = testSubtask(source, source);
  await using holder = await openSource(world, from, never);
  await using reader = await openSource(world, from, never);
  const whenWaiting = async (sessions: number) => {
    const waiting = () => source.sql("SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for % lock'");
    await expect.poll(waiting, { timeout: 30_000 }).toHaveLength(sessions);
  };
  await holder.execute("BEGIN");
  await holder.query("SELECT * FROM d.a");
  const dropped = source.sql("DROP DATABASE d");
  await whenWaiting(1);
  const definition = presentDefinition(reader, { schema: "d", table: "b" }, never);
  await whenWaiting(2);
  await holder.execute("COMMIT");
  expect(await definition).toBeNull();
  await dropped;
});
