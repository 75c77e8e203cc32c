/** Results that depend on the settings of a server or a session. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { type Logger, silentLogger } from "@skein/base";
import { expect, test, vi } from "vitest";
import { twoRows } from "./testing/corner-histories.ts";
import { catchUp, check, doubtsOf, prepare, warningsOf } from "./testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "./testing/lean-servers.ts";
import { expectEqual, expectSameStructures, world } from "./testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

test.each(["to MySQL", "to MariaDB"])("tables that InnoDB takes only outside its strict mode arrive, %s", async (way) => {
  const wide = Array.from({ length: 12 }, (_, at) => `c${at} TEXT`).join();
  const tables = (name: string) => `SET innodb_strict_mode = 0;
    CREATE TABLE ${name}_wide (id INT PRIMARY KEY, ${wide}) ROW_FORMAT=COMPACT; INSERT ${name}_wide (id) VALUES (1);
    CREATE TABLE ${name}_blocks (id INT PRIMARY KEY) ROW_FORMAT=DYNAMIC KEY_BLOCK_SIZE=8;
    CREATE TABLE ${name}_fixed (id INT PRIMARY KEY) ENGINE=MyISAM ROW_FORMAT=FIXED; ALTER TABLE ${name}_fixed ENGINE=InnoDB`;
  const [source, target] = way === "to MySQL" ? [mariadb, mysql] : [mysql, other];
  await check(source, target, { copied: tables("a"), logged: tables("b") });
});

test("tables and partitions with folders of their own get the target's, with a warning", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-folder-`);
  const there = `DATA DIRECTORY '${folder.path}'`;
  const logged = `CREATE TABLE t (id INT PRIMARY KEY) ${there}, ENGINE InnoDB; CREATE TABLE u LIKE t; INSERT INTO t VALUES (1);
    ALTER TABLE u PARTITION BY KEY (id) (PARTITION p ${there}, PARTITION q); INSERT INTO u VALUES (2)`;
  expect(await warningsOf(await prepare(mariadb, other, { copied: "DO 0", logged }))).toMatchObject([{ code: 26146 }]);
  expect(await other.sql("SELECT id FROM d.t UNION ALL SELECT id FROM d.u")).toEqual([{ id: "1" }, { id: "2" }]);
  await mariadb.sql("DROP DATABASE d");
});

test("a new column that depends on the time zone is reported once", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (at TIMESTAMP NULL)",
    logged: "ALTER TABLE t ADD day DATE AS (DATE(at)) STORED; ALTER TABLE t ADD n INT",
  });
  const warn = vi.fn<Logger["warn"]>();
  const log: Logger = { ...silentLogger, warn, with: () => log };
  expect(await warningsOf(config, { ...world, log })).toMatchObject([{ code: 26101 }]);
  expect(warn.mock.calls.flatMap(([, fields]) => fields?.["error"] ?? [])).toMatchObject([{ code: 26101 }]);
});

test("from MySQL: a virtual column that depends on the time zone is reported when it fills a new one", async () => {
  const copied = "CREATE TABLE t (at TIMESTAMP NULL, v DATE AS (DATE(at)))";
  const config = await prepare(mysql8, mysql, { copied, logged: "ALTER TABLE t ADD day DATE DEFAULT (v)" });
  expect(await warningsOf(config)).toMatchObject([{ code: 36173, detail: expect.stringContaining("`d`.`t`.`v`") }]);
});

test("global settings of the servers change nothing", async () => {
  const setAll = (settings: string) => Promise.all([mariadb, other].map((server) => server.sql(`SET GLOBAL ${settings}`)));
  await setAll("sql_select_limit = 1, sql_mode = 'ANSI', completion_type = 'RELEASE'");
  try {
    await catchUp(await prepare(mariadb, other, { copied: twoRows, logged: "ALTER TABLE t ADD b INT; UPDATE t SET b = 1" }));
  } finally {
    await setAll("sql_select_limit = DEFAULT, sql_mode = DEFAULT, completion_type = DEFAULT");
  }
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
});

test("a table gets the default engine of the session that created it", async () => {
  await check(mariadb, other, {
    copied: twoRows,
    logged: `CREATE TABLE altered (b BLOB); ALTER TABLE altered MODIFY b INT, ENGINE=MEMORY;
      CREATE TABLE replaced (b BLOB); CREATE OR REPLACE TABLE replaced (b INT) ENGINE=MEMORY;
      SET default_storage_engine = MyISAM; CREATE TABLE m (a INT); CREATE OR REPLACE TABLE n (a INT)`,
  });
  await expectSameStructures(mariadb, other, "d");
});

test("a dropped partition loses its rows, whatever the target's old_alter_table is", async () => {
  await mysql.sql("SET GLOBAL old_alter_table = 1");
  try {
    await check(mariadb, mysql, {
      copied: `CREATE TABLE t (k INT PRIMARY KEY) PARTITION BY RANGE (k) (PARTITION a VALUES LESS THAN (9), PARTITION b VALUES LESS THAN (99));
        INSERT t VALUES (1), (11)`,
      logged: "ALTER TABLE t DROP PARTITION a",
    });
  } finally {
    await mysql.sql("SET GLOBAL old_alter_table = 0");
  }
});

test("a source that shows the default row format, and a target that passes over missing tables", async () => {
  await Promise.all([mysql.sql("SET GLOBAL show_create_table_verbosity = ON"), other.sql("SET GLOBAL sql_if_exists = ON")]);
  try {
    const history = { copied: "CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE u LIKE t", logged: "ALTER TABLE u ADD v INT" };
    await prepare(mysql, mysql8, history);
    expect(JSON.stringify(await mysql8.sql("SHOW CREATE TABLE d.t"))).not.toContain("ROW_FORMAT");
    const config = await prepare(mariadb, other, history);
    await other.sql("DROP TABLE d.u");
    await expect(catchUp(config)).rejects.toThrow("Table 'd.u' doesn't exist");
  } finally {
    await Promise.all([mysql.sql("SET GLOBAL show_create_table_verbosity = DEFAULT"), other.sql("SET GLOBAL sql_if_exists = DEFAULT")]);
  }
});

test("MariaDB's constant defaults are reported if they depend on the session that made the table", async () => {
  const doubtful = {
    a: "TIMESTAMP NOT NULL DEFAULT CAST('2037-12-31' AS DATETIME)",
    b: "BIGINT DEFAULT UNIX_TIMESTAMP('2020-01-01')",
    c: "VARCHAR(9) DEFAULT HEX('é')",
    e: "VARCHAR(9) DEFAULT CONCAT(_latin1 x'e9', 'x')",
    f: "DOUBLE DEFAULT (1 / 3)",
    g: "VARCHAR(9) DEFAULT MONTHNAME('2020-01-01')",
  };
  const harmless = `h BIGINT DEFAULT UNIX_TIMESTAMP(), i TIMESTAMP NULL DEFAULT (NOW() + INTERVAL 1 DAY), j TIMESTAMP NULL DEFAULT '2020-01-01',
    k DATETIME DEFAULT CAST('2037-12-31' AS DATETIME), l VARCHAR(9) DEFAULT CONCAT('é', 'a/b'), m TEXT DEFAULT 'é', n INT DEFAULT (1 + 2),
    o BIGINT DEFAULT UNIX_TIMESTAMP(k), p TIMESTAMP NULL DEFAULT UTC_TIMESTAMP(), q JSON DEFAULT JSON_ARRAY()`;
  const columns = [...Object.entries(doubtful).map((each) => each.join(" ")), harmless].join();
  const [warning, ...more] = await doubtsOf(await prepare(mariadb, other, { copied: `CREATE TABLE t (${columns})`, logged: "DO 0" }));
  expect([warning?.code, more]).toEqual([26135, []]);
  expect(warning?.detail.match(/(?<=default of )\w+/g)).toEqual(Object.keys(doubtful));
});

test("so are MySQL's, which it computes for each row, if the target is MariaDB", async () => {
  const copied = `CREATE TABLE t (a BIGINT DEFAULT (UNIX_TIMESTAMP('2020-01-01')), b TEXT DEFAULT ('é'), c BIGINT DEFAULT (UNIX_TIMESTAMP()),
    e VARCHAR(9) DEFAULT (CONCAT('é', 'x')), f INT DEFAULT (1 + 2)) CHARSET utf8mb4 COLLATE utf8mb4_bin`;
  const warnings = await doubtsOf(await prepare(mysql, other, { copied, logged: "DO 0" }));
  expect(warnings.flatMap(({ detail }) => detail.match(/(?<=default of )\w+(?= depends on .* of the session that made)/g) ?? [])).toEqual([
    "a",
  ]);
});
