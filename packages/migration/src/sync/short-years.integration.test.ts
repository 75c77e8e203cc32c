/** MariaDB's YEAR(2), whose values print without their century. */
import { expect, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { check, prepare, warningsOf } from "./testing/history.ts";
import { mariadb, mysql, other, useLeanServers } from "./testing/lean-servers.ts";

useLeanServers("mariadb", "other", "mysql");

test("the zero of a YEAR(2) is not the year 2000", async () => {
  const logged = "SET sql_mode = ''; INSERT INTO t VALUES (2000), (1900)";
  await check(mariadb, other, { copied: "CREATE TABLE t (y YEAR(2), UNIQUE (y))", logged });
});

test("a YEAR(2) is copied with its century", async () => {
  const copied =
    "SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, y YEAR(2)); INSERT INTO t VALUES (1, 2000), (2, 1965), (3, NULL), (4, 1900)";
  await prepare(mariadb, mysql, { copied, logged: "DO 0" });
  expect((await mysql.sql("SELECT CAST(y AS CHAR) y FROM d.t ORDER BY id")).map(({ y }) => y)).toEqual(["2000", "1965", null, "0000"]);
  await prepare(mariadb, other, { copied, logged: "DO 0" });
  const years = "SELECT YEAR(y) y FROM d.t ORDER BY id";
  expect(await other.sql(years)).toEqual(await mariadb.sql(years));
});

test.each(["v", "v, KEY (y)", "v, UNIQUE (y, v)", "v, PRIMARY KEY (y, v)", "v, PRIMARY KEY (v, y)", "v, PRIMARY KEY (y)"])(
  "changes find their rows by the century of a YEAR(2), with %s",
  async (keys) => {
    const rows = [1900, 2000, 2100, 1901, 2001, 1999, 2099, 1970, 2070, 1950, 2050, 2155].map((year) => `(${year}, 1)`);
    const copied = `SET sql_mode = ''; CREATE TABLE t (y YEAR(2), ${keys.replace("v", "v INT")}); INSERT INTO t VALUES ${rows.join()}`;
    // Each ALTER ends a batch: one row, then a list of them.
    const logged = `SET sql_mode = ''; DELETE FROM t WHERE YEAR(y) = 2001; ALTER TABLE t COMMENT 'a'; UPDATE t SET v = 2 WHERE YEAR(y) = 1900;
      ALTER TABLE t COMMENT 'b'; DELETE FROM t WHERE YEAR(y) IN (1900, 2099, 2070, 2050, 2155); UPDATE t SET v = 3 WHERE YEAR(y) > 1990`;
    const years = "SELECT YEAR(y) y, v FROM d.t ORDER BY 1";
    expect(await warningsOf(await prepare(mariadb, other, { copied, logged }))).toEqual([]);
    expect(await other.sql(years)).toEqual(await mariadb.sql(years));
  },
);

test("the chunks of a copy miss no century of a YEAR(2) key", async () => {
  const copied = `SET sql_mode = ''; CREATE TABLE t (y YEAR(2), n INT, PRIMARY KEY (y, n));
    INSERT INTO t SELECT y.seq, n.seq FROM seq_1900_to_2155 y, seq_1_to_100 n`;
  await prepare(mariadb, other, { copied, logged: "DO 0" });
  expect(await other.sql("SELECT COUNT(*) n FROM d.t")).toEqual([{ n: "25600" }]);
});

test("a comparison sees the century of a YEAR(2)", async () => {
  const copied = "SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, y YEAR(2)); INSERT INTO t VALUES (1, 2001), (2, 1900), (3, 2000)";
  const differences = async (config: SubtaskConfig) => (await warningsOf(config)).filter(({ code }) => code === 36174);
  expect(await differences(await prepare(mariadb, mysql, { copied, logged: "DO 0" }))).toEqual([]);
  const config = await prepare(mariadb, other, { copied, logged: "DO 0" });
  await other.sql("SET sql_mode = ''; UPDATE d.t SET y = 1901 WHERE id = 1");
  expect(await differences(config)).toHaveLength(1);
});
