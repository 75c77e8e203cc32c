/** The source is upgraded in place while a task runs: the same files and id, and a stream that just reconnects. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { catchUp, doubtsOf } from "../testing/history.ts";
import { expectEqual, start, synced, world } from "../testing/running-unit.ts";

test("statements are read by the version and the defaults that the source has after its upgrade", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "skein-upgraded-"));
  const kept = { dataFolder: join(folder.path, "data"), serverId: 7 };
  await using old = await startMariadb(world, { ...kept, release: "mariadb" });
  await using target = await startMariadb(world, { release: "mariadb" });
  const config = testSubtask(old, target);
  const running = start(config, "w1");
  try {
    await synced(running, config);
    await old.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY)");
    await synced(running, config);
    await old.stop();
    await using source = await startMariadb(world, { ...kept, release: "mariadb-11", port: old.port });
    await source.sql(`CREATE TABLE d.u (s VARCHAR(9) PRIMARY KEY) CHARSET utf8mb4; INSERT d.u VALUES ('ß'), ('s');
      ALTER TABLE d.t ADD a INT /*M!110400 , ADD b INT */; INSERT d.t VALUES (1, 2, 3)`);
    await synced(running, config);
    expect(await expectEqual(source, target, "d")).toBe(3);
  } finally {
    await running.kill();
  }
});

test("a table that was made before the upgrade, and is replicated after it, keeps the old default collation", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "skein-upgraded-"));
  const kept = { dataFolder: join(folder.path, "data"), serverId: 7 };
  await using old = await startMariadb(world, { ...kept, release: "mariadb" });
  await using target = await startMariadb(world, { release: "mariadb-11" });
  const config = testSubtask(old, target);
  await catchUp(config);
  await old.sql("CREATE DATABASE d; CREATE TABLE d.u (s VARCHAR(9) PRIMARY KEY) CHARSET utf8mb4; INSERT d.u VALUES ('s')");
  await old.stop();
  await using _source = await startMariadb(world, { ...kept, release: "mariadb-11", port: old.port });
  expect(await doubtsOf(config)).toEqual([]);
  expect(await target.sql("SHOW FULL COLUMNS FROM d.u")).toMatchObject([{ Collation: "utf8mb4_general_ci" }]);
});
