import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { emptyTableFilter } from "../config/subtask-config.ts";
import { start as startUnit, world } from "../sync/testing/running-unit.ts";
import { follow } from "../testing/follow.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

const blockAllowList = { ...emptyTableFilter, doDbs: ["d"] };

test.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
])("%s's own replication between a source and its target is warned of, in either direction", async (_name, start) => {
  const settings = { "log-slave-updates": "1", "replicate-wild-do-table": "d.%" };
  await using primary = await start(world, { serverId: 1, settings });
  await using replica = await start(world, { serverId: 2, settings });
  await using namesake = await start(world, { serverId: 1, settings });
  const codes = async (source: DatabaseServer, target: DatabaseServer) =>
    (await checkTask(world, [testSubtask(source, target, { blockAllowList })])).text.match(/(?<=code=)2616[01]/g) ?? [];
  expect(await codes(replica, primary)).toEqual([]);
  const running = startUnit(testSubtask(replica, primary, { blockAllowList: { ...emptyTableFilter, doDbs: ["none"] } }));
  try {
    await follow(replica, primary);
    await expect.poll(() => running.unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { warnings: [{ code: 26160 }] } });
  } finally {
    await running.kill();
  }
  expect(await codes(replica, primary)).toEqual(["26160"]);
  expect(await codes(primary, replica)).toEqual(["26161"]);
  expect(await codes(replica, namesake)).toEqual([]);
  expect(await codes(namesake, replica)).toEqual([]);
  await replica.sql("STOP REPLICA");
  expect(await codes(replica, primary)).toEqual([]);
});

test("a MariaDB replica as the source is warned of if a table has no transactions", async () => {
  const settings = { "log-slave-updates": "1" };
  await using primary = await startMariadb(world, { serverId: 1 });
  await using replica = await startMariadb(world, { serverId: 2, settings });
  await using target = await startMariadb(world, { serverId: 3 });
  await follow(replica, primary);
  const report = async (mode: "all" | "full") => (await checkTask(world, [testSubtask(replica, target, { blockAllowList, mode })])).text;
  await replica.sql("CREATE TABLE d.safe (id INT PRIMARY KEY)");
  expect(await report("all")).not.toContain("26163");
  await replica.sql("CREATE TABLE d.plain (id INT PRIMARY KEY) ENGINE=MyISAM");
  expect(await report("all")).toMatch(/26163.*`d`.`plain`/);
  expect(await report("full")).not.toContain("26163");
  await replica.sql("STOP REPLICA");
  expect(await report("all")).not.toContain("26163");
});
