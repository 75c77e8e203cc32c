import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { world } from "../sync/testing/running-unit.ts";
import { testSubtask } from "../testing/subtask.ts";
import { checkTask } from "./check-task.ts";

test("the prechecks warn of two sources that read the same table of one server", async () => {
  await using one = await startMariadb(world, { serverId: 1 });
  await using other = await startMariadb(world, { serverId: 1 });
  await using target = await startMariadb(world);
  for (const server of [one, other]) await server.sql("CREATE DATABASE shop; CREATE TABLE shop.t (id INT); CREATE DATABASE blog");
  const east = testSubtask(one, target, { mode: "all", sourceId: "east" });
  const textWith = async (change: Partial<typeof east>) => (await checkTask(world, [east, { ...east, sourceId: "west", ...change }])).text;
  expect(await textWith({ from: { ...east.from, host: "localhost" } })).toMatch(/26159.*east and west .*`shop`.`t`/);
  expect(await textWith({ from: testSubtask(other, target).from })).not.toContain("26159");
  expect(await textWith({ blockAllowList: { ...east.blockAllowList, doDbs: ["blog"] } })).not.toContain("26159");
});
