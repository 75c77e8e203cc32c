import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { catchUp, check, prepare } from "../testing/history.ts";
import { expectEqual, world } from "../testing/running-unit.ts";

test.each([
  "RENAME TABLE w TO w2, t TO w; CREATE VIEW t AS SELECT * FROM w; INSERT t VALUES (2)",
  "DROP VIEW w; RENAME TABLE t TO w; CREATE VIEW t AS SELECT * FROM w",
  "DROP VIEW w; RENAME TABLE t TO w; CREATE OR REPLACE VIEW d.t AS SELECT * FROM w",
])("a table whose name a view takes for a while was no temporary one: %s", async (swap) => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  await check(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1); CREATE VIEW w AS SELECT 1",
    logged: `${swap}; CREATE TABLE n SELECT 3 id; RENAME TABLE t TO view, n TO t; DROP TABLE w`,
  });
  expect(await target.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: "t" }]);
});

const hidden = "CREATE TEMPORARY TABLE t (id INT); RENAME TABLE t TO scratch";

test.each([
  `${hidden}; RENAME TABLE t TO old`,
  `${hidden}; INSERT t VALUES (2); DROP TABLE t`,
  `RENAME TABLE t TO old; ${hidden}; INSERT old VALUES (2); RENAME TABLE old TO older`,
  "RENAME TABLE t TO old; DROP TABLE IF EXISTS old",
  `${hidden}; DROP TABLE IF EXISTS t`,
  `${hidden}; DROP TABLE t, u; CREATE TABLE t SELECT 5 id`,
  `${hidden}; RENAME TABLE scratch TO other`,
  `${hidden}; CREATE OR REPLACE TABLE t SELECT 5 id`,
  `RENAME TABLE t TO old; ${hidden}; CREATE TABLE t SELECT 5 id`,
  `${hidden}; DROP TEMPORARY TABLE scratch; RENAME TABLE t TO scratch, u TO t; DROP TABLE scratch`,
  "CREATE DATABASE e; CREATE TABLE e.t SELECT 1 id; CREATE TEMPORARY TABLE e.t (id INT); RENAME TABLE e.t TO scratch; DROP DATABASE e",
])("a temporary table is told from the real one although that has left its name since: %s", async (logged) => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  await check(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1); CREATE TABLE u SELECT 1 id", logged });
});

test("a DROP that fails for a renamed table does not make its rename a temporary one's", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const copied = "CREATE TABLE t SELECT 1 id; CREATE TABLE u SELECT 2 id";
  const config = await prepare(source, target, { copied, logged: "RENAME TABLE t TO old" });
  await expect(source.sql("DROP TABLE d.t, d.u")).rejects.toThrow("Unknown table");
  await source.sql("CREATE TABLE d.t SELECT 3 id");
  await catchUp(config);
  expect(await expectEqual(source, target, "d")).toBe(2);
});

test.each([
  "CREATE OR REPLACE DATABASE e",
  `CREATE TABLE e.p (id INT NOT NULL) PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (0));
   ALTER TABLE e.p CONVERT TABLE e.t TO PARTITION p1 VALUES LESS THAN (9)`,
])("a view that takes the new name says nothing once the table has gone by %s", async (removal) => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  await check(source, target, {
    copied: "CREATE TABLE t SELECT 1 id; CREATE TABLE u SELECT 2 id",
    logged: `CREATE DATABASE e; RENAME TABLE t TO e.t; ${removal}; CREATE VIEW e.t AS SELECT 1`,
  });
  expect(await target.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: "u" }]);
});
