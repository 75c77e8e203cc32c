/** Values that the source holds and that a target of another family or version would change. */
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { mariadb10, mariadb11, mysql8, mysql9, useFourServers } from "../testing/four-servers.ts";
import { catchUp, check, copyWith, dumpAndLoad, prepare, reportedDifferences, warningsOf } from "../testing/history.ts";
import { expectEqual } from "../testing/running-unit.ts";

useFourServers();

test("a NULL that the target would replace with an id stops the task", async () => {
  const sql = "CREATE TABLE t (n INT AUTO_INCREMENT NULL, KEY (n)); INSERT INTO t VALUES (1); UPDATE t SET n = NULL";
  await check(mariadb10, mysql9, { copied: "", logged: sql, stopsWith: 36104 });
  await check(mariadb10, mysql9, { copied: sql, logged: "", stopsWith: 34019 });
});

test.each(["PRIMARY KEY", ""])("a time after 2038 arrives once the copy's own table (id %s) has a DATETIME", async (key) => {
  const logged = `CREATE TABLE t (id INT ${key}, at TIMESTAMP NULL); SET time_zone = '+00:00'; INSERT t VALUES (1, '2050-01-01')`;
  const config = { ...(await prepare(mariadb11, mariadb10, { copied: "DO 0", logged })), name: "late", mode: "all", meta: null } as const;
  await expect(copyWith(config)).rejects.toMatchObject({ code: 34019 });
  await mariadb10.sql("ALTER TABLE d.t MODIFY at DATETIME");
  await copyWith(config);
  expect(await mariadb10.sql("SELECT at FROM d.t")).toEqual([{ at: "2050-01-01 00:00:00" }]);
});

test("a time after 2038 arrives once the source's table has a DATETIME", async () => {
  const logged = "CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL); INSERT t VALUES (1, '2050-01-01')";
  const config = { ...(await prepare(mariadb11, mariadb10, { copied: "DO 0", logged })), name: "late", mode: "all", meta: null } as const;
  await expect(copyWith(config)).rejects.toMatchObject({ code: 34019 });
  await mariadb11.sql("ALTER TABLE d.t MODIFY at DATETIME");
  await copyWith(config);
  expect(await mariadb10.sql("SELECT at FROM d.t")).toEqual([{ at: "2050-01-01 00:00:00" }]);
});

test.each(["ujis", "eucjpms"])("a code of %s that only MySQL takes stops the task", async (charset) => {
  const create = `CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(5) CHARSET ${charset}); INSERT t VALUES (1, x'8ea1')`;
  const insert = "INSERT t VALUES (2, x'8ea0')";
  await check(mysql8, mariadb10, { copied: `${create}; ${insert}`, logged: "DO 0", stopsWith: 36159 });
  await check(mysql8, mariadb10, { copied: create, logged: insert, stopsWith: 36159 });
});

test("a byte that stands for no character stops a conversion to utf8mb4", async () => {
  const create = (charset: string) => `CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(5) CHARSET ${charset})`;
  const [prepared, copied] = [create("utf8mb4"), `${create("cp1251")}; INSERT t VALUES (1, x'd0')`];
  const insert = "INSERT t VALUES (2, x'd098')";
  for (const target of [mariadb11, mysql8, mysql9]) {
    await expect(prepare(mariadb10, target, { prepared, copied: `${copied}; ${insert}`, logged: "DO 0" })).rejects.toThrow("\\x98");
    await expect(catchUp(await prepare(mariadb10, target, { prepared, copied, logged: insert }))).rejects.toThrow("\\x98");
    expect(await target.sql("SELECT v FROM d.t")).toEqual([{ v: "Р" }]);
  }
});

test("a day that its month lacks can be the bound of a chunk", async () => {
  const rows = Array.from({ length: 1200 }, (_, at) => `('2021-02-30', ${at})`).join();
  const copied = `SET sql_mode = 'ALLOW_INVALID_DATES'; CREATE TABLE t (d DATE, n INT, PRIMARY KEY (d, n)); INSERT t VALUES ${rows}`;
  for (const source of [mysql8, mysql9]) await check(source, mariadb10, { copied, logged: "DO 0" });
});

test.each(["DATE", "DATETIME"])("a %s that its month lacks is found in a partitioned table", async (type) => {
  const partitions = "PARTITION a VALUES LESS THAN (TO_DAYS('2020-06-01')), PARTITION b VALUES LESS THAN MAXVALUE";
  const rows = "(1, '2021-02-29', 0), (2, '2021-04-31', 0), (3, '2021-02-30', 0), (4, '2021-03-31', 0)";
  const keys = Object.entries({ both: ", PRIMARY KEY (id, day)", day: ", PRIMARY KEY (day)", none: "" });
  const forEach = (sql: (table: string, key: string) => string) =>
    ["SET sql_mode = 'ALLOW_INVALID_DATES'", ...keys.map(([name, key]) => sql(`by_${name}`, key))].join(";");
  const copied = forEach(
    (table, key) =>
      `CREATE TABLE ${table} (id INT, day ${type}, v INT${key}) PARTITION BY RANGE (TO_DAYS(day)) (${partitions}); INSERT ${table} VALUES ${rows}`,
  );
  const logged = forEach((table) => `DELETE FROM ${table} WHERE id IN (1, 2); UPDATE ${table} SET id = 9, v = 1 WHERE id = 3`);
  for (const target of [mariadb10, mariadb11, mysql9]) await check(mysql8, target, { copied, logged });
});

test("an update keeps members apart that their names do not tell apart", async () => {
  const wide = Array.from({ length: 64 }, (_, at) => `'m${at}'`).join();
  const copied = `SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, e ENUM('m', 'M'), s SET('', 'a'), w SET(${wide})) CHARSET latin1;
    INSERT t VALUES (1, 1, 2, 1), (2, 1, 2, 1)`;
  const logged = "SET sql_mode = ''; UPDATE t SET e = IF(id = 1, 2, 0), s = 3, w = 'm0,m63'";
  const numbers = "SELECT e + 0 e, s + 0 s, w FROM d.t ORDER BY id";
  for (const [source, target] of [
    [mariadb10, mariadb11],
    [mariadb11, mariadb10],
    [mysql8, mysql9],
    [mysql9, mysql8],
  ] as const) {
    await catchUp(await prepare(source, target, { copied, logged }));
    expect(await target.sql(numbers)).toEqual(["2", "0"].map((e) => ({ e, s: "3", w: "m0,m63" })));
  }
});

test("an sql_mode in the target's session changes no value", async () => {
  const logged = "SET sql_mode = 'ALLOW_INVALID_DATES'; INSERT t VALUES (1, '1980-00-00'), (2, '2020-02-30')";
  const config = await prepare(mariadb10, mariadb11, { copied: "CREATE TABLE t (id INT PRIMARY KEY, d DATE)", logged });
  await catchUp({ ...config, to: { ...config.to, session: { sql_mode: "ANSI_QUOTES,NO_ZERO_IN_DATE,NO_ZERO_DATE" } } });
  expect(await expectEqual(mariadb10, mariadb11, "d")).toBe(2);
});

test.each([
  ["BIT(8)", "INT"],
  ["BIT(8)", "VARCHAR(9)"],
  ["INT", "BIT(16)"],
])("%s keeps its number in a target's %s, copied or replicated", async (own, there) => {
  const create = (type: string) => `CREATE TABLE t (id INT PRIMARY KEY, v ${type})`;
  // Enough rows to fill a prepared statement.
  const copied = `${create(own)}; INSERT t SELECT seq, 49 FROM seq_1_to_1500`;
  await catchUp(await prepare(mariadb10, mariadb11, { prepared: create(there), copied, logged: "INSERT t VALUES (0, 49)" }));
  expect(await mariadb11.sql("SELECT DISTINCT v + 0 n FROM d.t")).toEqual([{ n: "49" }]);
});

test("a load into MariaDB stops at a BIT for an integer column", async () => {
  const load = dumpAndLoad(mariadb10, mariadb11, "CREATE TABLE t (v BIT(8)); INSERT t VALUES (49)", "CREATE TABLE t (v INT)");
  await expect(load).rejects.toMatchObject({ code: 36104 });
});

describe("values that MySQL changes when it copies a table", () => {
  const repeatedHour = `CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL, note TEXT, FULLTEXT (note));
    SET time_zone = '+00:00'; INSERT INTO t VALUES (1, '2020-10-25 00:30:00', ''), (2, '2020-10-25 01:30:00', '')`;
  beforeAll(async () => {
    await mysql8.sql(`USE mysql; INSERT INTO time_zone VALUES (1, 'N'); INSERT INTO time_zone_name VALUES ('Europe/Berlin', 1);
      INSERT INTO time_zone_transition_type VALUES (1, 0, 3600, 0, 'CET'), (1, 1, 7200, 1, 'CEST');
      INSERT INTO time_zone_transition VALUES (1, 1585443600, 1), (1, 1603587600, 0)`);
  });

  test("a large table without a key is in doubt within the family too, if the source's zone has summer time", async () => {
    const copied = `SET cte_max_recursion_depth = 1000000; CREATE TABLE t (n INT, at TIMESTAMP NULL);
      INSERT t WITH RECURSIVE s (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < 200000) SELECT n, NULL FROM s`;
    const history = { copied, logged: "ALTER TABLE t MODIFY n BIGINT" };
    onTestFinished(async () => void (await mysql8.sql("SET GLOBAL time_zone = DEFAULT")));
    await mysql8.sql("SET GLOBAL time_zone = '+01:00'");
    expect(await warningsOf(await prepare(mysql8, mysql9, history))).toEqual([]);
    await mysql8.sql("SET GLOBAL time_zone = 'Europe/Berlin'");
    expect(await warningsOf(await prepare(mysql8, mysql9, history))).toMatchObject([
      { code: 36173, detail: expect.stringContaining("summer time") },
    ]);
  });

  test.each(["ALTER TABLE t MODIFY id BIGINT", "OPTIMIZE TABLE t"])("a time in the repeated hour is reported after %s", async (sql) => {
    const config = await prepare(mysql8, mariadb10, { copied: repeatedHour, logged: `SET time_zone = 'Europe/Berlin'; ${sql}` });
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining("at is") }]);
  });

  test("an invalid date is reported", async () => {
    const copied =
      "SET sql_mode = ALLOW_INVALID_DATES; CREATE TABLE t (id INT PRIMARY KEY, day DATE); INSERT INTO t VALUES (1, '2021-02-30')";
    const config = await prepare(mariadb10, mysql9, { copied, logged: "SET sql_mode = ''; ALTER TABLE t MODIFY id BIGINT" });
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining('"0000-00-00" in the target') }]);
  });
});

test("texts beside a vector of MySQL keep their charsets", () =>
  check(mysql9, mariadb11, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, v VECTOR(1), a CHAR(1) CHARSET latin1, b CHAR(2), c TEXT, d TEXT, w VECTOR(1))",
    logged: "INSERT t VALUES (1, x'0000803f', 'é', 'é', '😀', 'ü', x'0000803f')",
  }));

test("vectors without a key are found in MySQL", async () => {
  const copied = "CREATE TABLE t (n INT, v VECTOR(1)); INSERT t VALUES (1, x'0000803f'), (1, x'00000040'), (1, x'00004040')";
  const logged = `UPDATE t SET n = 2 WHERE HEX(v) = '00000040'; DELETE FROM t WHERE HEX(v) = '0000803F';
    INSERT t SELECT seq, x'0000803f' FROM seq_3_to_300; UPDATE t SET n = -n WHERE n > 9; DELETE FROM t WHERE n < -99`;
  await check(mariadb11, mysql9, { copied, logged });
});

test.each([
  ["[1.3e19, 1.3e19]", undefined],
  ["[1.31e19, -1.31e19]", 36159],
])("the vector %s reaches MariaDB unchanged or stops with %s", async (vector, stopsWith) => {
  const sql = `CREATE TABLE t (id INT PRIMARY KEY, v VECTOR(2)); INSERT t VALUES (1, STRING_TO_VECTOR('${vector}'))`;
  const end = stopsWith === undefined ? {} : { stopsWith };
  await check(mysql9, mariadb11, { copied: "", logged: sql, ...end });
  await check(mysql9, mariadb11, { copied: sql, logged: "DO 0", ...end });
});

test("MariaDB's REF_SYSTEM_ID restricts no values in MySQL either", async () => {
  const logged = `CREATE TABLE t (id INT PRIMARY KEY, p POINT REF_SYSTEM_ID=4326); ALTER TABLE t ADD q POINT REF_SYSTEM_ID=4326;
    INSERT t VALUES (1, POINT(1, 2), POINT(3, 4))`;
  await check(mariadb10, mysql9, { copied: "", logged });
});

test("CHAR keys that only MariaDB's 0900 collation tells apart stop the task", async () => {
  const sql = "CREATE TABLE t (k CHAR(6) COLLATE utf8mb4_0900_ai_ci PRIMARY KEY); INSERT t VALUES ('ss'), ('ß')";
  await check(mariadb11, mysql9, { copied: sql, logged: "DO 0", stopsWith: 36105 });
  await check(mariadb11, mysql9, { copied: "", logged: sql, stopsWith: 36105 });
  await expect(dumpAndLoad(mariadb11, mysql8, sql)).rejects.toMatchObject({ code: 36105 });
});

test("the copy keeps the sign of a FLOAT's zero", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, f FLOAT); INSERT t VALUES (1, ROUND(-0.4e0))";
  await prepare(mysql8, mysql9, { copied, logged: "DO 0" });
  expect(await mysql9.sql("SELECT CAST(f AS CHAR) f FROM d.t")).toEqual([{ f: "-0" }]);
});

test("zero dates in old rows do not stop an ALTER that MySQL ran without reading them", async () => {
  const copied = "SET sql_mode = ''; CREATE TABLE t (id INT NOT NULL, at DATETIME, g INT AS (1)); INSERT t (id, at) VALUES (1, 0)";
  await check(mysql8, mariadb10, {
    copied,
    logged: "SET sql_mode = DEFAULT; ALTER TABLE t ADD n INT AFTER id; ALTER TABLE t ADD PRIMARY KEY (id)",
  });
});

test("old rows get the document null in a JSON NOT NULL column that MySQL adds", async () => {
  const copied = "CREATE TABLE t (n INT); INSERT t VALUES (1), (2), (3)";
  const logged = "ALTER TABLE t ADD j JSON NOT NULL FIRST, RENAME TO u; UPDATE u SET n = 4 WHERE n = 1; DELETE FROM u WHERE n = 2";
  for (const source of [mysql8, mysql9]) expect(await reportedDifferences(source, mariadb11, { copied, logged })).toEqual([]);
});

test.each([
  ["VARCHAR(9)", "CHAR(9)", "' a'", "'a '"],
  ["VARBINARY(2)", "BINARY(2)", "'ab'", "'a'"],
  ["INT", "YEAR", "2005", "5"],
  ["INT", "ENUM('5','2')", "2", "1"],
  ["VARCHAR(9)", "ENUM('é','b')", "'é'", "'B'"],
  ["ENUM('1','y')", "ENUM('x','y')", "'y'", "'1'"],
  ["DATETIME", "TIME", "NULL", "'2024-01-01 10:00:00'"],
])("a %s that a %s of the target would convert stops a copy, a load and replication", async (own, there, kept, changed) => {
  const table = (type: string) => `CREATE TABLE t (id INT PRIMARY KEY, v ${type}) CHARSET utf8mb4 COLLATE utf8mb4_general_ci`;
  const [prepared, copied] = [table(there), `${table(own)}; INSERT t VALUES (1, ${kept})`];
  await check(mariadb10, mysql8, { prepared, copied, logged: `INSERT t VALUES (2, ${kept})` });
  const refused = `INSERT t VALUES (2, ${changed})`;
  await check(mariadb10, mysql8, { prepared, copied, logged: refused, stopsWith: 36104 });
  await check(mariadb10, mysql8, { prepared, copied: `${copied}; ${refused}`, logged: "DO 0", stopsWith: 36104 });
  await expect(dumpAndLoad(mariadb10, mysql8, `${copied}; ${refused}`, prepared)).rejects.toMatchObject({ code: 36104 });
});

test("members of a binary ENUM that are not UTF-8 are replicated between versions of MySQL", () =>
  check(mysql8, mysql9, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, e ENUM('a', x'ff') CHARSET binary)",
    logged: "INSERT t VALUES (1, 2), (2, 1)",
  }));
