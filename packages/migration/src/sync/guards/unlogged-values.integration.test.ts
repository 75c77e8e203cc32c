/** Values that each server works out by itself at a schema change. */
import { expect, onTestFinished, test } from "vitest";
import { catchUp, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { mariadb, mysql, other, useLeanServers } from "../testing/lean-servers.ts";

const servers = useLeanServers("mariadb", "mysql", "other");

test.each([
  ["ALTER TABLE t ADD w INT DEFAULT (EXTRACT(WEEK FROM d))", ["the default of the new column `w`"]],
  ["ALTER TABLE t ADD r INT DEFAULT (s REGEXP 'a.b')", ["the default of the new column `r`"]],
  ["ALTER TABLE t ADD c VARCHAR(9) DEFAULT 'regexp'", []],
  [
    `CREATE TABLE u (v TEXT); ALTER DATABASE d CHARSET ascii; CREATE TABLE n (v TEXT) CHARSET utf8mb4;
      RENAME TABLE u TO old, n TO u; DROP TABLE old`,
    ["the charset with which it was created is unknown"],
  ],
])("what the binlog does not tell about %s is a doubt", async (logged, doubts) => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, d DATE, s VARCHAR(9)); INSERT t VALUES (1, 20210103, 'a')";
  const config = await prepare(mariadb, other, { copied, logged });
  const found = (await doubtsOf(config)).filter(({ code }) => code === 36173);
  expect(found.map(({ detail }) => detail)).toEqual(doubts.map((doubt) => expect.stringContaining(doubt)));
});

test.each([
  ["MODIFY price DOUBLE(10, 2)", [36173]],
  ["CHANGE price cost DOUBLE(10, 2)", [36173]],
  ["MODIFY price DOUBLE(12, 6)", []],
])("between families, %s gives the doubts %j", async (change, codes) => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, price DOUBLE(10, 4)); INSERT t VALUES (1, 19.9876)";
  const config = await prepare(mariadb, mysql, { copied, logged: `ALTER TABLE t ${change}` });
  expect((await doubtsOf(config)).map(({ code }) => code)).toEqual(codes);
});

test.each(["other", "mysql"] as const)("a new column gets the source's month names, although the target %s has others", async (name) => {
  const target = servers[name];
  const config = await prepare(mariadb, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, d DATE); INSERT t VALUES (1, 20200301)",
    logged: "ALTER TABLE t ADD m VARCHAR(12) DEFAULT (MONTHNAME(d))",
  });
  await target.sql("SET GLOBAL lc_time_names = 'de_DE'");
  onTestFinished(async () => void (await target.sql("SET GLOBAL lc_time_names = 'en_US'")));
  await catchUp(config);
  expect(await target.sql("SELECT m FROM d.t")).toEqual([{ m: "March" }]);
});

const uncompared = expect.stringContaining("each server has converted or computed values by itself");

test.each([
  ["SET old_mode = ZERO_DATE_TIME_CAST; ALTER TABLE t MODIFY at DATETIME", [uncompared]],
  ["SET old_alter_table = 1; ALTER TABLE t CHANGE price cost DOUBLE(10, 2)", [uncompared]],
  ["ALTER TABLE t ADD m INT DEFAULT (n + 1)", [uncompared]],
  ["ALTER TABLE t MODIFY n SMALLINT NOT NULL, MODIFY s VARCHAR(5) CHARSET utf8mb4, MODIFY at TIME(3), MODIFY e ENUM('b', 'a')", []],
  ["ALTER TABLE t ADD made DATETIME DEFAULT NOW(), ADD m INT DEFAULT 1, DROP s, ADD INDEX (n), FORCE", []],
  ["DELETE FROM t; ALTER TABLE t MODIFY at DATETIME", []],
])("in a table with filtered rows, %s", async (logged, expected) => {
  const copied = `CREATE TABLE t (id INT PRIMARY KEY, at TIME, price DOUBLE(10, 4), n INT, s VARCHAR(9), e ENUM('a', 'b'));
    INSERT t VALUES (1, '10:00', 19.9876, 1, 'a', 'a')`;
  const config = await prepare(mariadb, other, { copied, logged });
  const filters = [{ schemaPattern: "d", tablePattern: "t", events: ["update"], sqlPatterns: [], action: "Ignore" as const }];
  const doubts = (await warningsOf({ ...config, filters })).filter(({ code }) => code === 36173);
  expect(doubts.map(({ detail }) => detail)).toEqual(expected);
});

test.each([
  ["DOUBLE", 10, []],
  ["DOUBLE", 210_000, [uncompared]],
  ["VARCHAR(9) NOT NULL", 210_000, [uncompared]],
])("a lenient change to %s of %i rows without a key is a doubt only if they are too many to compare", async (type, count, expected) => {
  const copied = `CREATE TABLE t (v VARCHAR(9)); INSERT t SELECT seq FROM seq_1_to_${count}`;
  const config = await prepare(mariadb, other, { copied, logged: `SET sql_mode = ''; ALTER TABLE t MODIFY v ${type}` });
  expect((await warningsOf(config)).map(({ detail }) => detail)).toEqual(expected);
});
