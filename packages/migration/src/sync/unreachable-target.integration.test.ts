import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { testSubtask } from "../testing/subtask.ts";
import { catchUp } from "./testing/history.ts";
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

test("a target that comes back in another series ends the run, so that new tables keep their collation", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-upgrade-`);
  const dataFolder = `${folder.path}/data`;
  await using source = await startMariadb(world, { release: "mariadb" });
  await using before = await startMariadb(world, { release: "mariadb", dataFolder });
  const config = testSubtask(source, before);
  const running = start(config);
  await synced(running, config);
  await source.sql("CREATE DATABASE d; CREATE TABLE d.early (s CHAR(1) CHARSET utf8mb4)");
  await synced(running, config);
  await before.stop();
  await using after = await startMariadb(world, { release: "mariadb-11", dataFolder, port: before.port });
  await source.sql("CREATE TABLE d.t (s CHAR(1) CHARSET utf8mb4)");
  expect((await running.ended).error).toMatchObject({ code: 36204 });
  await catchUp(config);
  expect(await after.sql("SHOW FULL COLUMNS FROM d.t")).toMatchObject([{ Collation: "utf8mb4_general_ci" }]);
});
