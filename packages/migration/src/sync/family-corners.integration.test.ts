/** Small histories that meet a difference between MariaDB and MySQL, or a habit of MySQL's. */
import { describe, expect, test } from "vitest";
import { checkTask } from "../check/check-task.ts";
import { betweenFamilies, child, parent, toMysql, twoRows, withSubpartitions } from "./testing/corner-histories.ts";
import { catchUp, check, doubtsOf, dumpAndLoad, prepare, warningsOf } from "./testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "./testing/lean-servers.ts";
import { expectEqual, start, world } from "./testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

test.each(Object.entries(toMysql))("to MySQL: %s", (_name, history) => check(mariadb, mysql, history));

test("a generated column that versions of MySQL compute differently raises a warning", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, a TIME(3), g VARCHAR(30) AS (a + 0) STORED, h INT AS (id + 1) STORED)";
  const config = await prepare(mysql8, mysql, { copied, logged: "DO 0" });
  const expected = (await mysql.sql("SELECT 1 FROM DUAL WHERE VERSION() LIKE '8.0.%'")).length > 0 ? [] : ["`d`.`t`.`g`"];
  const named = (text: string) => text.match(/(?<=generated column )\S+/g) ?? [];
  expect(named((await doubtsOf(config)).map(({ detail }) => detail).join())).toEqual(expected);
  expect(named((await checkTask(world, [config], {})).text)).toEqual(expected);
});

describe("a target that runs cascades outside InnoDB", () => {
  const hasOwnCascades = async () => (await mysql.sql("SHOW VARIABLES LIKE 'innodb_native_foreign_keys'")).length > 0;

  test.each(["FULL", "MINIMAL"])("stops the task if it drops an update, with %s row images", async (image) => {
    const copied = `CREATE TABLE p (id INT PRIMARY KEY, e VARCHAR(9) UNIQUE) COLLATE utf8mb4_general_ci;
      CREATE TABLE c (id INT PRIMARY KEY, e VARCHAR(9), FOREIGN KEY (e) REFERENCES p (e) ON UPDATE CASCADE) COLLATE utf8mb4_general_ci;
      INSERT p VALUES (1, 'Bob'), (2, 'Al'); INSERT c VALUES (1, 'bob'), (2, 'Bob'), (3, 'Al')`;
    const update = (id: number) => `SET binlog_row_image = ${image}; UPDATE p SET e = LOWER(e) WHERE id = ${id}`;
    await check(mariadb, mysql, { copied, logged: `${update(2)}; UPDATE p SET e = 'Éva ', id = 3 WHERE id = 2` });
    await check(mariadb, mysql, { copied, logged: update(1), ...((await hasOwnCascades()) && { stopsWith: 36185 }) });
  });

  test("gets a warning for a cascade between ENUM columns", async () => {
    const copied = `CREATE TABLE p (k ENUM('a', 'b') PRIMARY KEY); CREATE TABLE plain (k ENUM('b', 'a'), FOREIGN KEY (k) REFERENCES p (k));
      CREATE TABLE c (k ENUM('b', 'a'), FOREIGN KEY (k) REFERENCES p (k) ON UPDATE CASCADE)`;
    const config = await prepare(mariadb, mysql, { copied, logged: "DO 0" });
    const expected = (await hasOwnCascades()) ? ["rows of `d`.`c`, or"] : [];
    const named = (text: string) => text.match(/rows of \S+, or/g) ?? [];
    expect(named((await warningsOf(config)).map(({ detail }) => detail).join())).toEqual(expected);
    expect(named((await checkTask(world, [config], {})).text)).toEqual(expected);
  });

  test("gets a warning for a table through which a delete cascades", async () => {
    const key = (column: string, parent: string) => `${column} INT, FOREIGN KEY (${column}) REFERENCES ${parent} (id) ON DELETE CASCADE`;
    const copied = `CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE m (id INT PRIMARY KEY, ${key("a", "u")}, ${key("b", "u")});
      CREATE TABLE f (id INT PRIMARY KEY, ${key("m", "m")})`;
    const config = await prepare(mariadb, mysql, { copied, logged: "DO 0" });
    const expected = (await hasOwnCascades()) ? ["rows of `d`.`m`, or"] : [];
    const named = (text: string) => text.match(/rows of \S+, or/g) ?? [];
    expect(named((await warningsOf(config)).map(({ detail }) => detail).join())).toEqual(expected);
    expect(named((await checkTask(world, [config], {})).text)).toEqual(expected);
  });
});

test.each([
  ["TEXT CHARACTER SET utf8mb4", "X'61EDA0BDEDB88062'", "X'ED959C'"],
  ["VARCHAR(9) CHARACTER SET ascii", "X'636166E9'", "'cafe'"],
  ["TEXT CHARACTER SET utf32", "X'000000610000D83D'", "X'000000D80001D800'"],
  ["TIME(6)", "'838:59:59.999999'", "'838:59:59'"],
  ["TIMESTAMP(6) NULL", "FROM_UNIXTIME(0.5)", "FROM_UNIXTIME(1.5)"],
])(
  "to MySQL: a %s that it would cut stops the copy, a load and replication, and its neighbour arrives",
  async (type, foreign, neighbour) => {
    const create = `CREATE TABLE t (k INT PRIMARY KEY, v ${type}); CREATE TABLE keyless (v ${type})`;
    const stopsWith = 36159;
    await check(mariadb, mysql, { copied: `${create}; INSERT INTO t VALUES (1, ${foreign})`, logged: "DO 0", stopsWith });
    await check(mariadb, mysql, { copied: `${create}; INSERT INTO keyless VALUES (${foreign})`, logged: "DO 0", stopsWith });
    await check(mariadb, mysql, { copied: create, logged: `INSERT INTO t VALUES (1, ${foreign})`, stopsWith });
    await expect(dumpAndLoad(mariadb, mysql, `${create}; INSERT INTO t VALUES (1, ${foreign})`)).rejects.toMatchObject({ code: stopsWith });
    await dumpAndLoad(mariadb, mysql, `CREATE TABLE t (b BLOB, v ${type}); INSERT INTO t VALUES (${foreign}, ${neighbour})`);
    await expectEqual(mariadb, mysql, "d");
    await check(mariadb, mysql, {
      copied: `${create}; INSERT INTO t VALUES (1, ${neighbour})`,
      logged: `INSERT INTO t VALUES (2, ${neighbour})`,
    });
  },
);

test.each(Object.entries(betweenFamilies))("between families: %s", async (_name, history) => {
  await check(mariadb, mysql, history);
  await check(mysql, other, history);
});

test("from MySQL: a subpartition by KEY is truncated", async () => {
  await check(mysql, other, { copied: withSubpartitions, logged: "ALTER TABLE t TRUNCATE PARTITION psp1", stopsWith: 36061 });
});

test("between families: the spelling of partitions' values is no difference", async () => {
  const history = {
    copied: `CREATE TABLE r (at DATETIME, s CHAR(9)) CHARSET utf8mb4 PARTITION BY RANGE COLUMNS (at, s) (PARTITION a VALUES LESS THAN ('2020-1-10', 'é'),
        PARTITION b VALUES LESS THAN ('2021-01-01 10:00', 'it''s (1)'), PARTITION z VALUES LESS THAN (MAXVALUE, MAXVALUE));
      CREATE TABLE l (n INT) PARTITION BY LIST (n) (PARTITION a VALUES IN (3, NULL, -1), PARTITION b VALUES IN (2))`,
    logged: `CREATE TABLE m (d DATE, s CHAR(9)) PARTITION BY LIST COLUMNS (d, s) (PARTITION a VALUES IN (('20200102', 'x'), ('2020-01-03', NULL)));
      CREATE TABLE y (d DATE) PARTITION BY RANGE (TO_DAYS(d)) (PARTITION a VALUES LESS THAN (TO_DAYS('2020-01-01')), PARTITION z VALUES LESS THAN MAXVALUE);
      INSERT INTO l VALUES (2)`,
  };
  expect(await warningsOf(await prepare(mariadb, mysql, history))).toEqual([]);
  expect(await warningsOf(await prepare(mysql, other, history))).toEqual([]);
});

test("between families: an insert with a minimal image gets all digits of a FLOAT's default", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, f FLOAT DEFAULT 1.2345678)";
  for (const [source, target] of [
    [mariadb, mysql],
    [mysql, other],
  ] as const) {
    await catchUp(await prepare(source, target, { copied, logged: "SET binlog_row_image = MINIMAL; INSERT INTO t (id) VALUES (1)" }));
    expect(await target.sql("SELECT ROUND(f, 7) f FROM d.t")).toEqual([{ f: "1.2345678" }]);
  }
});

test.each(["to MySQL", "to MariaDB"])("a statement that ends with a zero byte arrives, %s", async (way) => {
  const [source, target] = way === "to MySQL" ? [mariadb, mysql] : [mysql8, other];
  const config = await prepare(source, target, { copied: "DO 0", logged: "CREATE TABLE t (v INT)\0" });
  await source.sql("ALTER TABLE d.t ADD w INT\0");
  await source.sql("INSERT d.t VALUES (1, 2)");
  await catchUp(config);
  expect(await expectEqual(source, target, "d")).toBe(1);
});

test("within MySQL: an update changes only the sign of a zero", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, v DOUBLE); INSERT INTO t VALUES (1, 0)";
  await catchUp(await prepare(mysql8, mysql, { copied, logged: "UPDATE t SET v = -0e0" }));
  for (const server of [mysql8, mysql]) expect(await server.sql("SELECT CAST(v AS CHAR) v FROM d.t")).toEqual([{ v: "-0" }]);
});

test("from MySQL without GTIDs: a statement is told from the last one of the previous run", async () => {
  const config = await prepare(mysql8, other, { copied: `${twoRows}; ${parent}`, logged: "FLUSH LOGS; ALTER TABLE t ADD b INT" });
  const running = start(config);
  await expect.poll(() => other.sql("SHOW COLUMNS FROM d.t"), { timeout: 30_000 }).toHaveLength(3);
  await running.unit.stop(10_000);
  await mysql8.sql("FLUSH LOGS; ALTER TABLE d.p ADD c INT DEFAULT 3");
  await catchUp(config);
  await expectEqual(mysql8, other, "d");
});

test("to MySQL 8.0: an insert may omit the same columns as in the source", async () => {
  const logged = `ALTER TABLE t ADD b LONGBLOB NOT NULL DEFAULT (X''), ADD s TEXT DEFAULT 'x', ADD n INT DEFAULT 1;
    ALTER TABLE t ALTER s DROP DEFAULT, ALTER n DROP DEFAULT`;
  expect(await warningsOf(await prepare(mariadb, mysql8, { copied: twoRows, logged }))).toEqual([]);
  await mysql8.sql("INSERT INTO d.t (k) VALUES (9)");
  expect(await mysql8.sql("SELECT LENGTH(b) b, s, n FROM d.t WHERE k = 9")).toEqual([{ b: "0", s: null, n: null }]);
});

test("between families: a new column that the target cannot place stops the task", async () => {
  const config = await prepare(mariadb, mysql, { copied: twoRows, logged: "ALTER TABLE t ADD b INT" });
  await catchUp(config);
  await mysql.sql("ALTER TABLE d.t DROP b");
  await mariadb.sql("ALTER TABLE d.t ADD c INT DEFAULT 1 AFTER b");
  await expect(catchUp(config)).rejects.toMatchObject({ code: 36061 });
});

test("to MySQL 8.0: a delete cascades into a table that was copied before its parent", async () => {
  await check(mariadb, mysql8, { copied: `${parent}; ${child}; INSERT INTO c VALUES ('a', 1)`, logged: "DELETE FROM p WHERE id = 1" });
});

test("from MySQL: CREATE TABLE IF NOT EXISTS of a table that exists", () =>
  check(mysql, other, {
    copied: "CREATE TABLE t (a INT, b INT)",
    logged: "CREATE TABLE IF NOT EXISTS t (b INT, a INT); INSERT INTO t VALUES (1, 2)",
  }));

test("MySQL exchanges the names of two indexes", () =>
  check(mysql, other, {
    copied: "CREATE TABLE t (m INT, n INT, UNIQUE a (m), KEY b (n))",
    logged: "ALTER TABLE t RENAME INDEX a TO b, RENAME INDEX b TO a; ALTER TABLE t DROP INDEX b; INSERT t VALUES (1, 1), (1, 2)",
  }));

test("from MySQL: CREATE TABLE IF NOT EXISTS of a view, whose name another database then drops", async () => {
  const config = await prepare(mysql, other, {
    copied: `${twoRows}; CREATE VIEW v AS SELECT * FROM t`,
    logged: "CREATE TABLE IF NOT EXISTS v (id INT PRIMARY KEY); DROP TABLE IF EXISTS elsewhere.v",
  });
  await catchUp(config);
  expect(await other.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: "t" }]);
});
