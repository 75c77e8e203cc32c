import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { testSubtask } from "../testing/subtask.ts";
import { start, synced, world } from "./testing/running-unit.ts";

test("a dead target is the blocker until it is back, even before a table's first change", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  await using runs = new AsyncDisposableStack();
  for (const server of [source, target]) await server.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY)");
  const config = testSubtask(source, target);
  const running = runs.adopt(start(config), ({ kill }) => kill());
  await synced(running, config);
  await target.stop();
  await source.sql("INSERT d.t VALUES (1)");
  const blocker = { what: expect.stringContaining("the target cannot be reached"), nextStep: expect.stringContaining("keeps retrying") };
  await expect.poll(() => running.unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { blocker } });
  await target.restart();
  await synced(running, config);
  await expect.poll(() => running.unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { blocker: null } });
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});
