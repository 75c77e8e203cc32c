/** Values that each server works out by itself at a schema change. */
import { expect, onTestFinished, test } from "vitest";
import { catchUp, doubtsOf, prepare } from "../testing/history.ts";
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
