/** Sources whose GTIDs stop telling where a task stands. */
import { mkdir, mkdtempDisposable, readFile, rmdir, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { catchUp, doubtsOf } from "../testing/history.ts";
import { start, synced, world } from "../testing/running-unit.ts";

let target: DatabaseServer;
beforeAll(async () => {
  target = await startMariadb(world);
});
afterAll(() => target[Symbol.asyncDispose]());

/** Returns a task that has replicated the statements, and is paused. */
async function pausedAfter(source: DatabaseServer, sql: string, enableGtid = true) {
  await target.sql("DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS skein_mark");
  const config = testSubtask(source, target, { enableGtid });
  await catchUp(config);
  await source.sql("CREATE DATABASE d CHARSET latin1; CREATE TABLE d.t (id INT PRIMARY KEY); INSERT d.t VALUES (1)");
  const running = start(config);
  await synced(running, config);
  await source.sql(`${sql}; INSERT d.t VALUES (9)`);
  await expect.poll(() => target.sql("SELECT 1 FROM d.t WHERE id = 9"), { timeout: 30_000 }).toHaveLength(1);
  await running.unit.stop(10_000);
  return config;
}

const seam = (fault: string) => expect.objectContaining({ code: 36200, detail: expect.stringContaining(fault) }) as unknown;

test("new files and restarts are no seam", async () => {
  await using source = await startMariadb(world, { gtid: true });
  const config = await pausedAfter(source, "FLUSH LOGS");
  await source.sql("FLUSH LOGS; FLUSH LOGS; INSERT d.t VALUES (2)");
  await source.stop();
  await source.restart();
  expect(await doubtsOf(config)).toEqual([]);
});

test("transactions that MySQL has logged without GTIDs are reported", async () => {
  await using source = await startMysql(world, { gtid: true });
  const config = await pausedAfter(source, "DO 0");
  const through = (...modes: string[]) => modes.map((mode) => `SET GLOBAL gtid_mode = ${mode}`).join(";");
  await source.sql(`${through("ON_PERMISSIVE", "OFF_PERMISSIVE")}; INSERT d.t VALUES (2); ${through("ON_PERMISSIVE", "ON")}`);
  expect(await doubtsOf(config)).toEqual([seam("left out")]);
});

/** As in the output of mariadb-binlog. */
const replayed = "SET GLOBAL gtid_strict_mode = 0; SET gtid_seq_no = 2";

test("so are those that MariaDB passes over because an old GTID follows them", async () => {
  await using source = await startMariadb(world, { gtid: true });
  const config = await pausedAfter(source, "DO 0");
  await source.sql(`INSERT d.t VALUES (2); ${replayed}; INSERT d.t VALUES (3); FLUSH LOGS; INSERT d.t VALUES (4)`);
  expect(await doubtsOf(config)).toContainEqual(seam("left out"));
});

test("and those that it sends again, from the first use of that GTID on", async () => {
  await using source = await startMariadb(world, { gtid: true });
  const config = await pausedAfter(source, replayed);
  const running = start({ ...config, syncer: { ...config.syncer, safeMode: true } });
  try {
    await expect
      .poll(() => running.unit.status(), { timeout: 30_000 })
      .toMatchObject({ sync: { warnings: expect.arrayContaining([seam("repeated")]) } });
  } finally {
    await running.kill();
  }
});

test("a MariaDB that numbers its transactions anew under another binlog name stops the task", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-seams-`);
  const options = { dataFolder: `${folder.path}/data`, serverId: 7, gtid: true };
  await using before = await startMariadb(world, options);
  const config = await pausedAfter(before, "DO 0");
  await before.stop();
  await using after = await startMariadb(world, { ...options, port: before.port, settings: { "log-bin": "renamed" } });
  await after.sql(Array.from({ length: 50 }, (_, at) => `INSERT d.t VALUES (${100 + at})`).join(";"));
  await expect(catchUp(config)).rejects.toMatchObject({ code: 36155 });
});

test.each([
  ["is purged", "FLUSH LOGS; INSERT d.t VALUES (2)", null],
  [
    "is reset and purged",
    `RESET MASTER; FLUSH LOGS; ${Array.from({ length: 50 }, (_, at) => `INSERT d.t VALUES (${100 + at})`).join(";")}`,
    36155,
  ],
])("while a task is paused, the file of its checkpoint %s", async (_, sql, code) => {
  await using source = await startMariadb(world, { gtid: true });
  const config = await pausedAfter(source, "DO 0");
  await source.sql(sql);
  // The server keeps a file until its transactions are durable and its replicas have left it.
  const purge = () => source.sql("PURGE BINARY LOGS TO 'mysql-bin.000002'").then(() => source.sql("SHOW BINARY LOGS"));
  await expect.poll(purge, { timeout: 30_000 }).toHaveLength(1);
  if (code === null) expect(await doubtsOf(config)).toEqual([]);
  else await expect(catchUp(config)).rejects.toMatchObject({ code });
});

test("a MariaDB that turns its binlog off after a failed rotation leaves a warning", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-seams-`);
  await using source = await startMariadb(world, { dataFolder: `${folder.path}/data`, gtid: true });
  const config = await pausedAfter(source, "DO 0");
  const running = start(config);
  await synced(running, config);
  const index = await source.sql("SELECT @@log_bin_index AS path");
  const obstacle = `${index[0]?.["path"]}`.replace(/index$/, "~rec~");
  await mkdir(obstacle);
  await expect(source.sql("FLUSH BINARY LOGS")).rejects.toThrow();
  expect(String((await running.ended).error)).toContain("binary logging");
  await source.stop();
  await rmdir(obstacle);
  await source.restart();
  expect(await doubtsOf(config)).toContainEqual(expect.objectContaining({ code: 36199 }));
});

test.each([
  ["MariaDB", startMariadb, false],
  ["MariaDB with GTIDs", startMariadb, true],
  ["MySQL", startMysql, false],
])("a file that is taken out of the index of %s is reported", async (_, startSource, gtid) => {
  await using source = await startSource(world, { gtid });
  const config = await pausedAfter(source, "DO 0", gtid);
  await source.sql("FLUSH LOGS; INSERT d.t VALUES (2); FLUSH LOGS; INSERT d.t VALUES (3)");
  const index = `${(await source.sql("SELECT @@log_bin_index AS path"))[0]?.["path"]}`;
  await source.stop();
  const files = (await readFile(index, "utf8")).trim().split("\n");
  await writeFile(index, `${files.toSpliced(-2, 1).join("\n")}\n`);
  await source.restart();
  expect(await doubtsOf(config)).toContainEqual(expect.objectContaining({ code: 36208 }));
});
