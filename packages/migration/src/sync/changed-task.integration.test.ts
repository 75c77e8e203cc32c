/** A task that is started again with other settings, or on a target that an earlier one has filled. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { currentPosition, openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { loadCopyState } from "../copy/copy-store.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { createDumpUnit } from "../copy/dump/dump-unit.ts";
import { createLoadUnit } from "../copy/dump/load-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { listWarnings } from "../target/row-warning-store.ts";
import { onDuplicate, testSubtask } from "../testing/subtask.ts";
import { twoRows } from "./testing/corner-histories.ts";
import { catchUp, copyWith, doubtsOf, dumpAndLoad, prepare, warningsOf } from "./testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "./testing/lean-servers.ts";
import { expectEqual, never, world } from "./testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

test.each([
  ["copy", "UPDATE dm_meta.task_copy_table SET state = 'copying' WHERE cp_table = 't'"],
  ["load", "UPDATE dm_meta.task_loader_checkpoint SET `offset` = 0"],
])("does not replicate after half a %s", async (_name, unfinish) => {
  await dumpAndLoad(mariadb, other, twoRows);
  await other.sql(unfinish);
  await expect(catchUp(testSubtask(mariadb, other))).rejects.toMatchObject({ code: 36181 });
});

test.each([
  "TRUNCATE d.t; TRUNCATE d.u; ALTER TABLE d.t DROP KEY a",
  "DROP DATABASE d",
  "CREATE OR REPLACE TABLE d.t (k BIGINT PRIMARY KEY, a INT)",
])("copies tables again after %s in the middle of the copy", async (change) => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, a INT, KEY (a)); INSERT t VALUES (1, 1); CREATE TABLE u SELECT * FROM t";
  const config = await prepare(mariadb, other, { copied, logged: "DO 0" });
  await other.sql(`UPDATE dm_meta.task_copy_table SET state = 'copying', high_file = NULL WHERE cp_table = 't'; ${change}`);
  await copyWith({ ...config, mode: "full" });
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
  expect(await other.sql("SHOW INDEX FROM d.t")).toHaveLength(2);
  expect(JSON.stringify(await other.sql("SHOW CREATE TABLE d.t")).includes("bigint")).toBe(change.includes("BIGINT"));
});

test("after a load, warns of tables that the dump lacks, or that needed a snapshot", async () => {
  await dumpAndLoad(mariadb, other, `${twoRows}; CREATE TABLE loose (a INT); CREATE TABLE unseen (a INT PRIMARY KEY)`);
  await mariadb.sql("INSERT d.loose VALUES (1); DELETE FROM d.t");
  const [end] = await mariadb.sql("SHOW MASTER STATUS");
  await other.sql(`DELETE FROM dm_meta.task_copy_table WHERE cp_table = 'unseen';
      UPDATE dm_meta.task_copy_table SET high_pos = ${end?.["Position"]} WHERE cp_table <> ''`);
  await mariadb.sql("CREATE TABLE d.late (a INT PRIMARY KEY); RENAME TABLE d.late TO d.later; CREATE TABLE d.late LIKE d.t");
  const config = testSubtask(mariadb, other, { mode: "load&sync" });
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  await catchUp(config, world, await loadCopyState(connection, config, "mariadb", never));
  expect((await listWarnings(connection, config, never)).map(({ warning }) => warning.detail).sort()).toEqual([
    expect.stringMatching(/`loose`.*not a snapshot/),
    expect.stringMatching(/`unseen`.*the dump lacks it/),
  ]);
});

test("warns if its `meta` lies before the copy", async () => {
  const { meta } = await prepare(mariadb, other, { copied: "CREATE TABLE t (a INT)", logged: "INSERT t VALUES (1)" });
  await other.sql("DROP DATABASE dm_meta; DROP DATABASE d");
  await using copy = createCopyUnit(world, testSubtask(mariadb, other, { mode: "full" }), { worker: "w1" });
  await copy.run(never);
  expect(await doubtsOf(testSubtask(mariadb, other, { meta }))).toMatchObject([{ code: 36171 }]);
});

test("warns if its `meta` lies after the copy", async () => {
  const config = await prepare(mariadb, other, { copied: twoRows, logged: "DELETE FROM t LIMIT 1" });
  await using connection = await openConnection(world, endpointOf(config.from), { mode: "text" });
  const { file, offset } = await currentPosition(connection);
  const meta = { binlogName: file, binlogPos: offset, binlogGtid: "" };
  expect(await warningsOf({ ...config, meta })).toMatchObject([{ code: 36183 }, { code: 36174 }]);
});

test.each([
  ["all", true, "copying", 32031],
  ["all", false, "copying", 36102],
  ["all", false, "waiting", 36102],
  ["full", false, "copying", 32031],
  ["full", false, "waiting", 32031],
] as const)(
  "in mode %s with enable-gtid %s, does not read a %s table on a server that is behind",
  async (mode, enableGtid, state, code) => {
    for (const source of [mysql8, mysql]) await prepare(source, other, { copied: "DO 0", logged: twoRows });
    await other.sql("DROP DATABASE dm_meta");
    await copyWith(testSubtask(mysql, other, { mode, enableGtid }));
    await other.sql(`UPDATE dm_meta.task_copy_table SET state = '${state}', high_file = NULL WHERE cp_table = 't'`);
    await expect(copyWith(testSubtask(mysql8, other, { mode, enableGtid }))).rejects.toMatchObject({ code });
  },
);

test("does not read a table on a MariaDB server that has other transactions under the copy's numbers", async () => {
  await using first = await startMariadb(world);
  await using diverged = await startMariadb(world);
  for (const source of [diverged, first]) await prepare(source, other, { copied: twoRows, logged: "DO 0" });
  await diverged.sql("DELETE FROM d.t");
  await other.sql("UPDATE dm_meta.task_copy_table SET state = 'copying', high_file = NULL WHERE cp_table = 't'");
  await expect(copyWith(testSubtask(diverged, other, { mode: "full" }))).rejects.toMatchObject({ code: 32031 });
});

test.each([true, false])("with enable-gtid %s, reads no table on an older clone of the source", async (enableGtid) => {
  await using first = await startMariadb(world, { serverId: 7 });
  await using clone = await startMariadb(world, { serverId: 7 });
  for (const source of [clone, first]) await prepare(source, other, { copied: "DO 0", logged: twoRows });
  await first.sql("DELETE FROM d.t LIMIT 1; CREATE TABLE d.u (id INT PRIMARY KEY)");
  await other.sql("DROP DATABASE dm_meta");
  const copyFrom = (source: DatabaseServer) => copyWith(testSubtask(source, other, { mode: "all", enableGtid }));
  await copyFrom(first);
  await other.sql("UPDATE dm_meta.task_copy_table SET state = 'copying', high_file = NULL WHERE cp_table IN ('t', 'u')");
  await expect(copyFrom(clone)).rejects.toMatchObject({ code: 36155 });
  await copyFrom(first);
  expect(await expectEqual(first, other, "d")).toBe(1);
});

test("becomes incremental only after it has passed the copy", async () => {
  const incremental = await prepare(mariadb, other, { copied: twoRows, logged: "DELETE FROM t LIMIT 1" });
  const config = { ...incremental, mode: "all" as const };
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  await catchUp(config, world, await loadCopyState(connection, config, "mariadb", never));
  await other.sql("UPDATE dm_meta.task_copy_table SET high_pos = high_pos + 1000000");
  await expect(catchUp(incremental)).rejects.toMatchObject({ code: 36181 });
  await other.sql("UPDATE dm_meta.task_copy_table SET high_pos = high_pos - 1000000");
  await catchUp(incremental);
});

test("warns if it was incremental, and now asks for a copy that it does not make", async () => {
  const config = await prepare(mariadb, other, { copied: twoRows, logged: "DO 0" });
  await catchUp(config);
  expect(await warningsOf({ ...config, mode: "all" })).toMatchObject([{ code: 26119 }]);
});

test("copies a table by another plan only if it has no rows yet", async () => {
  await prepare(mariadb, other, { copied: "", logged: twoRows });
  const config = testSubtask(mariadb, other, { mode: "full" });
  const where = (condition: string) => copyWith({ ...config, dumper: { ...config.dumper, where: condition } });
  await where("1 = 0");
  await where("");
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
  await expect(where("k = 1")).rejects.toMatchObject({ code: 36181 });
});

test.each(["DO 0", "INSERT t VALUES (1, 1, 2)"])("reads a table anew that was altered outside the task, after %s", async (logged) => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY, x INT, y INT)", logged });
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const copy = await loadCopyState(connection, config, "mariadb");
  await catchUp(config, world, copy);
  for (const server of [mariadb, other]) await server.sql("ALTER TABLE d.t MODIFY y INT AFTER id");
  await catchUp({ ...config, blockAllowList: { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "t" }] } }, world, copy);
  await mariadb.sql("INSERT d.t (id, x, y) VALUES (2, 10, 20)");
  await catchUp(config, world, copy);
  expect(await other.sql("SELECT x, y FROM d.t WHERE id = 2")).toEqual([{ x: "10", y: "20" }]);
});

test("a copy and a load store a warning for a table that had rows, which ends when all rows are equal", async () => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY) SELECT 1 k; CREATE TABLE u LIKE t";
  const config = await prepare(mariadb, other, { prepared: copied, duplicates: "replace", copied, logged: "DO 0" });
  expect(await doubtsOf(config)).toMatchObject([{ code: 26113, detail: expect.stringContaining("`t`") }]);
  expect(await warningsOf(config)).toEqual([]);
  await dumpAndLoad(mariadb, other, copied, copied, world, "replace");
  expect(await doubtsOf(testSubtask(mariadb, other))).toMatchObject([{ code: 26113 }]);
});

test("after a full task, warns of tables that it left out", async () => {
  const config = await prepare(mariadb, other, { copied: twoRows, logged: "CREATE TABLE late LIKE t" });
  await other.sql("DELETE FROM dm_meta.task_copy_table WHERE cp_table = 't'");
  expect(await doubtsOf(config)).toMatchObject([{ code: 36173, detail: expect.stringMatching(/`t`.*only later changes/) }]);
});

test("under another source id, warns of the rows that it copied under the first", async () => {
  const config = { ...(await prepare(mariadb, other, { copied: "CREATE TABLE t SELECT 1 a", logged: "DO 0" })), sourceId: "anew" };
  await expect(copyWith({ ...config, mode: "full" })).rejects.toMatchObject({ code: 34032 });
  await copyWith(onDuplicate({ ...config, mode: "full" }, "replace"));
  expect(await doubtsOf(config)).toMatchObject([{ code: 26113 }]);
});

test.each([
  ["nothing", "DO 0"],
  ["a table from a load that stopped", "CREATE TABLE d.e (id INT PRIMARY KEY, mood VARCHAR(9) DEFAULT '?') COLLATE utf8mb4_general_ci"],
])("a load reports the risks of the dump's tables, which the source may no longer have, if the target has %s", async (_name, left) => {
  const logged = `SET NAMES utf8mb4; CREATE SEQUENCE s; CREATE TABLE g (id INT PRIMARY KEY, at TIMESTAMP NULL, day DATE AS (DATE(at)) STORED);
    CREATE TABLE e (id INT PRIMARY KEY, mood VARCHAR(9) DEFAULT '?') CHARSET utf8mb4`;
  const usual = await prepare(mariadb, mysql, { copied: "DO 0", logged });
  await mysql.sql(`DROP DATABASE dm_meta; ${left}`);
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-risks-`);
  const config = { ...usual, mode: "load" as const, loader: { ...usual.loader, dir: `${folder.path}/dump` } };
  await using dump = createDumpUnit(world, config);
  await dump.run(never);
  await mariadb.sql("DROP DATABASE d");
  await using load = createLoadUnit(world, config, { worker: "w1" });
  await load.run(never);
  expect(load.status()).toMatchObject({ load: { warnings: [{ code: 26102 }, { code: 26143 }, { code: 26101 }] } });
});
