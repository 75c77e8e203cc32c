import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { checkTask } from "../../check/check-task.ts";
import { catchUp, doubtsOf, prepare, reportedDifferences, warningsOf } from "../testing/history.ts";
import { world } from "../testing/running-unit.ts";

test("pt-online-schema-change may spell a table with capitals that the source ignores", async () => {
  await using source = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  await using target = await startMariadb(world);
  const config = await prepare(source, target, {
    copied: "CREATE TABLE Items (id INT PRIMARY KEY); INSERT Items VALUES (1)",
    logged: `CREATE TABLE _Items_new LIKE Items; ALTER TABLE D._Items_new ADD z INT DEFAULT 2; ALTER TABLE _Items_new ADD KEY (z);
      CREATE TRIGGER pt_osc_D_Items_ins AFTER INSERT ON Items FOR EACH ROW REPLACE _Items_new (id) VALUES (NEW.id);
      INSERT _Items_new (id) SELECT id FROM Items; RENAME TABLE Items TO _Items_old, _Items_new TO Items; DROP TABLE _Items_old`,
  });
  await catchUp(config);
  expect(JSON.stringify((await checkTask(world, [config])).report)).toContain("code=26145");
  expect(await target.sql("SELECT * FROM d.items")).toEqual([{ id: "1", z: "2" }]);
});

test.each([
  ["MariaDB 11", () => startMariadb(world, { release: "mariadb-11" })],
  ["MySQL", () => startMysql(world, { settings: { "explicit-defaults-for-timestamp": "OFF" } })],
])("the ALTER of a tool has the defaults of %s, which its swap is logged without", async (_name, startSource) => {
  await using source = await startSource();
  await using target = await startMariadb(world);
  const differences = await reportedDifferences(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(9)) CHARSET utf8mb3",
    logged: `CREATE TABLE _t_ghc (id INT); CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho CONVERT TO CHARSET utf8mb4;
      ALTER TABLE _t_gho ADD at TIMESTAMP; RENAME TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del, _t_ghc`,
  });
  expect(differences).toEqual([]);
});

test.each(["", "pessimistic"] as const)("a shadow that is put aside leaves its table as it is, with shard-mode '%s'", async (shardMode) => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, note TEXT); INSERT t VALUES (1, 'kept')",
    logged: `CREATE DATABASE trash; CREATE TABLE _t_new LIKE t; ALTER TABLE _t_new DROP note;
      CREATE TRIGGER pt_osc_d_t_ins AFTER INSERT ON t FOR EACH ROW REPLACE _t_new VALUES (NEW.id);
      DROP TRIGGER pt_osc_d_t_ins; RENAME TABLE _t_new TO trash.t`,
  });
  await catchUp({ ...config, shardMode, blockAllowList: { ...config.blockAllowList, ignoreDbs: ["trash"] } });
  expect(await target.sql("SELECT * FROM d.t")).toEqual([{ id: "1", note: "kept" }]);
});

test("a cascading key that the tool adds is in doubt until the rows are found equal", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const history = (meanwhile: string) => ({
    copied: "CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c LIKE p; INSERT p VALUES (1), (2); INSERT c VALUES (1), (2)",
    logged: `SET foreign_key_checks = 0; CREATE TABLE _c_new LIKE c; ALTER TABLE _c_new ADD CONSTRAINT f FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE;
      CREATE TRIGGER pt_osc_d_c_ins AFTER INSERT ON c FOR EACH ROW REPLACE _c_new VALUES (NEW.id); INSERT _c_new SELECT id FROM c;
      SET foreign_key_checks = 1; ${meanwhile}; SET foreign_key_checks = 0; RENAME TABLE c TO _c_old, _c_new TO c; DROP TABLE _c_old`,
  });
  expect(await doubtsOf(await prepare(source, target, history("DELETE FROM p WHERE id = 1")))).toMatchObject([{ code: 36147 }]);
  expect(await warningsOf(await prepare(source, target, history("DO 0")))).toEqual([]);
});

test("a cascading key that the tool drops is in doubt until the rows are found equal", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const child = (name: string, key: string) =>
    `CREATE TABLE ${name} (id INT PRIMARY KEY, CONSTRAINT ${key} FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE)`;
  const history = (meanwhile: string) => ({
    copied: `CREATE TABLE p (id INT PRIMARY KEY); ${child("c", "f")}; INSERT p VALUES (1), (2); INSERT c VALUES (1), (2)`,
    logged: `${child("_c_new", "_f")}; ALTER TABLE _c_new DROP FOREIGN KEY _f;
      CREATE TRIGGER pt_osc_d_c_ins AFTER INSERT ON c FOR EACH ROW REPLACE _c_new VALUES (NEW.id); INSERT _c_new SELECT id FROM c;
      ${meanwhile}; RENAME TABLE c TO _c_old, _c_new TO c; DROP TABLE _c_old`,
  });
  const doubts = await doubtsOf(await prepare(source, target, history("DELETE FROM p WHERE id = 1")));
  expect(doubts.map(({ code }) => code)).toContain(36147);
  expect(await warningsOf(await prepare(source, target, history("DO 0")))).toEqual([]);
});

test("event filters see only the ALTER of a tool, and a user's table with such a name as it is", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const history = {
    copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1)",
    logged: `DROP TABLE IF EXISTS _t_ghc; CREATE TABLE _t_new (id INT PRIMARY KEY); ALTER TABLE _t_new ADD z INT DEFAULT 2; DROP TRIGGER IF EXISTS pt_osc_d_t_ins;
      CREATE TRIGGER pt_osc_d_t_ins AFTER INSERT ON t FOR EACH ROW REPLACE _t_new (id) VALUES (NEW.id);
      INSERT _t_new (id) SELECT id FROM t; RENAME TABLE t TO _t_old, _t_new TO t; DROP TABLE _t_old`,
  };
  const withFilter = async (events: string[], action: "Do" | "Ignore" | "Error", logged = history.logged) => ({
    ...(await prepare(source, target, { ...history, logged })),
    filters: [{ schemaPattern: "d", tablePattern: "", events, sqlPatterns: [], action }],
  });
  for (const [events, action] of [
    [["incompatible ddl changes"], "Error"],
    [["create table"], "Ignore"],
    [["drop table"], "Ignore"],
    [["all dml", "alter table"], "Do"],
  ] as const) {
    expect(await doubtsOf(await withFilter([...events], action)), action).toEqual([]);
    expect(await target.sql("SELECT * FROM d.t")).toEqual([{ id: "1", z: "2" }]);
    expect(await target.sql("SHOW TABLES FROM d")).toHaveLength(1);
  }
  await catchUp(await withFilter(["drop table"], "Ignore", "CREATE TABLE _t_new (id INT); INSERT _t_new VALUES (7)"));
  expect(await target.sql("SELECT * FROM d._t_new")).toEqual([{ id: "7" }]);
  const later = await withFilter(["all"], "Ignore", `DROP TABLE t; ${history.copied}; ${history.logged}`);
  await target.sql("DROP TABLE d.t");
  await catchUp(later);
  expect(await target.sql("SHOW TABLES FROM d")).toEqual([]);
  const again = "CREATE TABLE _t_new (n INT); INSERT _t_new VALUES (1); CREATE OR REPLACE TABLE _t_new (n INT); DROP TABLE _t_new";
  await catchUp(await withFilter(["drop database"], "Ignore", again));
  expect(await target.sql("SHOW TABLES FROM d")).toHaveLength(1);
  await catchUp(
    await withFilter(
      ["incompatible ddl changes"],
      "Error",
      `${history.logged}; ${history.logged.replace("(id INT PRIMARY KEY)", "LIKE t").replace("z INT DEFAULT 2", "y INT")}`,
    ),
  );
  expect(await target.sql("SELECT * FROM d.t")).toEqual([{ id: "1", z: "2", y: null }]);
  const second = history.logged.replaceAll("_t_new", "__t_new");
  await catchUp(await withFilter(["drop database"], "Ignore", second));
  expect(await target.sql("SELECT * FROM d.t")).toEqual([{ id: "1", z: "2" }]);
  const exchange = `CREATE TABLE p (id INT PRIMARY KEY) PARTITION BY HASH (id); INSERT p VALUES (1);
    CREATE TABLE _p_new LIKE t; ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE _p_new; DROP TABLE _p_new`;
  await catchUp(await withFilter(["drop database"], "Ignore", exchange));
  expect(await target.sql("SELECT * FROM d.p")).toEqual([]);
  await catchUp(
    await withFilter(["drop database"], "Ignore", "CREATE TABLE _t_new (n INT); CREATE TABLE u LIKE _t_new; DROP TABLE _t_new"),
  );
  expect(await target.sql("SHOW COLUMNS FROM d.u")).toMatchObject([{ Field: "n" }]);
});

test("a run that was given up ends with its database", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const table = "CREATE TABLE t (id INT PRIMARY KEY)";
  const logged = `CREATE /* gh-ost */ TABLE _t_gho LIKE t; DROP DATABASE d; CREATE DATABASE d; USE d; ${table};
    CREATE TABLE _t_gho LIKE t; INSERT _t_gho VALUES (1)`;
  await catchUp(await prepare(source, target, { copied: table, logged }));
  expect(await target.sql("SELECT id FROM d._t_gho")).toEqual([{ id: "1" }]);
});
