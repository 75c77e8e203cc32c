/** A table that was copied or translated behaves like the source's for the rows that an application writes after switching over. */

import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createCopyUnit } from "../../../copy/copy-unit.ts";
import { testSubtask } from "../../../testing/subtask.ts";
import { check, doubtsOf, dumpAndLoad, type History, prepare, reportedDifferences } from "../../testing/history.ts";
import { never, world } from "../../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let mariadb: DatabaseServer;
let mysql8: DatabaseServer;
let mysql9: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [mariadb, mysql8, mysql9] = await Promise.all([
    startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG" } }).then(own),
    startMysql(world, { release: "mysql-8", settings: { "binlog-row-metadata": "MINIMAL" } }).then(own),
    startMysql(world).then(own),
  ]);
});
afterAll(() => servers.disposeAsync());

const families = () => [[mariadb, mysql9] as const, [mysql8, mariadb] as const];
const table = (columns: string) => `CREATE TABLE t (id INT PRIMARY KEY, ${columns})`;
const copiedAndLogged = (sql: string): History[] => [
  { copied: sql, logged: "DO 0" },
  { copied: "DO 0", logged: sql },
];

async function setGlobal(server: DatabaseServer, name: string, value: string, afterwards: string): Promise<AsyncDisposable> {
  await server.sql(`SET GLOBAL ${name} = ${value}`);
  return {
    async [Symbol.asyncDispose]() {
      await server.sql(`SET GLOBAL ${name} = ${afterwards}`);
    },
  };
}

async function expectAlike(source: DatabaseServer, target: DatabaseServer, history: History): Promise<void> {
  expect(await reportedDifferences(source, target, history)).toEqual([]);
}

async function expectSameDefaults(source: DatabaseServer, target: DatabaseServer, sql: string): Promise<void> {
  const newRow = async (server: DatabaseServer) => {
    await server.sql("INSERT d.t (id) VALUES (7)");
    return await server.sql("SELECT HEX(CONCAT(a)) a, HEX(CONCAT(b)) b FROM d.t");
  };
  for (const history of copiedAndLogged(sql)) {
    await expectAlike(source, target, history);
    expect(await newRow(target)).toEqual(await newRow(source));
  }
}

test.each([
  "CONVERT TO CHARSET utf8mb4, COLLATE utf8mb4_unicode_ci, ADD b CHAR(2)",
  "COLLATE utf8mb4_unicode_ci, CONVERT TO CHARSET utf8mb4",
  "CONVERT TO CHARSET utf8mb4 COLLATE utf8mb4_bin, DEFAULT CHARSET utf8mb4",
  "COLLATE utf8mb4_unicode_ci, COMMENT 'c' CHARSET utf8mb4, ADD b CHAR(2)",
])("columns and table get the source's collations from %s", async (changes) => {
  for (const pair of families())
    await expectAlike(...pair, { copied: `${table("a CHAR(3)")} CHARSET latin1`, logged: `ALTER TABLE t ${changes}` });
});

test("unnamed keys and checks are numbered in the order written", async () => {
  const logged = `CREATE TABLE p (a INT, b INT, PRIMARY KEY (a, b));
    ${table("a INT, b INT, FOREIGN KEY (a, b) REFERENCES p (a, b), KEY (a), KEY (c, a), CHECK (a > 0), c INT UNIQUE CHECK (c > 1)")};
    ALTER TABLE t ADD KEY (e, a), ADD e INT UNIQUE; ALTER TABLE t DROP KEY c, DROP KEY a_2, DROP KEY e_2`;
  await expectAlike(mariadb, mysql9, { copied: "DO 0", logged });
  await expectAlike(mysql8, mariadb, { copied: "DO 0", logged: `${logged}, DROP CHECK t_chk_1` });
});

test.each([
  ["latin1", "é"],
  ["latin1", "Ã©"],
  ["gbk", "未知"],
])("strings of a %s session keep their characters: %s", async (charset, text) => {
  const create = table(`a CHAR(9) DEFAULT (CONCAT('${text}', 'x')), b TEXT DEFAULT ('${text}'), CHECK (b = '${text}')`);
  const sql = `SET @create = "${create} CHARSET utf8mb4"; SET NAMES ${charset}; PREPARE s FROM @create; EXECUTE s`;
  for (const target of [mysql9, mariadb]) await expectSameDefaults(mysql8, target, sql);
});

test("JSON defaults keep their booleans and documents", async () => {
  const flags = "a JSON DEFAULT (JSON_OBJECT('on', TRUE, 'others', JSON_ARRAY(false, 'true')))";
  await expectSameDefaults(mysql8, mariadb, table(`${flags}, b JSON DEFAULT (CAST('[1,2]' AS JSON))`));
  await expectSameDefaults(mariadb, mysql9, table(`${flags}, b INT`));
});

test.each([
  ["a CHAR(36) COLLATE utf8mb4_bin", "a CHAR(36)", "column a: collation is utf8mb4_bin in the source and utf8mb4_general_ci in the target"],
  ["a LONGTEXT", "a LONGTEXT CHECK (json_valid(a))", "number of checks is 0 in the source and 1 in the target"],
])("%s is not taken for a stand-in of UUID or JSON", async (own, other, difference) => {
  const [copied = "", prepared = ""] = [own, other].map((column) => `${table(column)} COLLATE utf8mb4_general_ci`);
  expect(await reportedDifferences(mariadb, mysql9, { copied, prepared, logged: "DO 0" })).toEqual([expect.stringContaining(difference)]);
});

test.each([
  ["a POINT SRID 4326", "SRID is 4326 in the source and none in the target"],
  ["a ENUM(0xff, 'x') CHARSET binary", "members that are not UTF-8"],
])("what MariaDB does not get of %s is reported", async (column, difference) => {
  expect(await reportedDifferences(mysql8, mariadb, { copied: table(column), logged: "DO 0" })).toEqual([
    expect.stringContaining(difference),
  ]);
});

describe.each([
  ["rows", "INSERT t (id) VALUES (1)"],
  ["a statement", "DO 0"],
])("an incremental task that begins with %s", (_, first) => {
  test.each([
    [table("a JSON"), "MODIFY a TEXT", "'no json'"],
    [table("a INT CHECK (a > 0)"), "CHANGE a a BIGINT", "-1"],
    [table("a INT, CHECK (a > 0)"), "MODIFY a BIGINT", "1"],
    [table("a INT CHECK (a < 9), CHECK (a > 0), CHECK (a <> 5)"), "DROP CONSTRAINT CONSTRAINT_2", "5"],
    [table("a INT CHECK (a < 9), CHECK (a <> 10)"), "DROP CONSTRAINT CONSTRAINT_1, MODIFY a INT", "10"],
    [table("a INT, b INT"), "ADD IF NOT EXISTS n INT, ADD IF NOT EXISTS a INT, DROP IF EXISTS b, DROP IF EXISTS z", "1"],
    [`${table("a INT")} WITH SYSTEM VERSIONING`, "DROP SYSTEM VERSIONING", "1"],
    [`${table("a INT")} WITH SYSTEM VERSIONING`, "COMMENT 'c'", "1"],
    [table("a INT"), "ADD SYSTEM VERSIONING", "1"],
  ])("follows MariaDB's %s through %s", (copied, changes, value) =>
    expectAlike(mariadb, mysql9, { copied, logged: `${first}; ALTER TABLE t ${changes}; INSERT t (id, a) VALUES (2, ${value})` }),
  );

  test.each([
    "ALTER TABLE t CHANGE a b JSON; ALTER TABLE t MODIFY b TEXT",
    `UPDATE t SET a = '["ü"]'; CREATE TABLE u SELECT * FROM t; DROP TABLE t`,
  ])("follows MySQL's JSON through %s", (later) =>
    expectAlike(mysql8, mariadb, { copied: `${table("a JSON")}; INSERT t VALUES (9, '{"k":"é"}')`, logged: `${first}; ${later}` }),
  );
});

test("strings keep their characters after MySQL has converted them to their column's charset", async () => {
  const columns = "a CHAR(9) DEFAULT 'Bär', b CHAR(9) AS (REPLACE(a, 'ä', 'ae')), CHECK (a IN ('x', 'Bär'))";
  for (const target of [mysql9, mariadb])
    await expectSameDefaults(mysql8, target, `${table(columns)} CHARSET latin1; ALTER TABLE t ADD z INT`);
});

test.each([
  ["a INT, b INT CHECK (b > a), c TEXT CHECK (LENGTH(c))", "ADD e INT CHECK (IF(a > 0, e > a, 1))"],
  ["a INT, CHECK (CASE WHEN a > 0 THEN a < 9 ELSE 1 END)", "DROP CONSTRAINT CONSTRAINT_1"],
  ["a TEXT, b VARCHAR(768), UNIQUE (a(1000)), UNIQUE (id, b)", "MODIFY a MEDIUMTEXT"],
  ["a TEXT, b VARCHAR(900), KEY (b)", "ADD KEY (a)"],
  ["a VARCHAR(9), b VARCHAR(9), KEY (a), UNIQUE (b)", "MODIFY a TEXT, CHANGE b c VARCHAR(2000)"],
  ["a VARCHAR(700), b VARCHAR(700), c TEXT UNIQUE, UNIQUE (a, b)", "DROP c, RENAME COLUMN a TO e"],
  ["a JSON, b CHAR(9) AS (JSON_VALUE(a, '$.b')), c TEXT COLLATE utf8mb4_unicode_520_nopad_ci", "MODIFY id BIGINT NULL DEFAULT NULL"],
])("MySQL gets MariaDB's %s, and then %s", async (columns, changes) => {
  const alter = `ALTER TABLE t ${changes}`;
  await expectAlike(mariadb, mysql9, { copied: table(columns), logged: alter });
  await expectAlike(mariadb, mysql9, { copied: "DO 0", logged: `${table(columns)}; ${alter}` });
});

test("synonyms in expressions reach the other family", async () => {
  const computing = (...expressions: string[]): History => ({
    copied: table("n INT"),
    logged: `${expressions.map((each, at) => `ALTER TABLE t ADD g${at} TEXT AS (${each});`).join("")} INSERT t (id, n) VALUES (1, 16777217)`,
  });
  await expectAlike(mariadb, mysql8, computing("NVL(CAST(n AS INT), 0)", "LENGTHB(CONVERT(n, VARCHAR(9)))"));
  await expectAlike(mysql8, mariadb, computing("CAST(n AS REAL) - CAST(n AS FLOAT(24))", "CONVERT(n, FLOAT(25)) - 1"));
});

test("MariaDB gets MySQL's JSON_VALUE() and kana-sensitive collation", () =>
  expectAlike(mysql8, mariadb, {
    copied: table("a JSON, b CHAR(9) AS (JSON_VALUE(a, '$.b')), c TEXT COLLATE utf8mb4_ja_0900_as_cs_ks"),
    logged: "DO 0",
  }));

test.each([
  ["TEXT", null],
  ["VARCHAR(9)", "a"],
])("the hash of a unique BLOB follows its column to %s", async (type, column) => {
  await expectAlike(mariadb, mysql9, {
    copied: `${table("a BLOB UNIQUE")}; INSERT t VALUES (1, 'a')`,
    logged: `ALTER TABLE t MODIFY a ${type}`,
  });
  await expect(mysql9.sql("INSERT d.t VALUES (2, 'A')")).rejects.toThrow("Duplicate entry");
  expect(await mysql9.sql("SHOW KEYS FROM d.t WHERE Key_name = 'a'")).toMatchObject([{ Column_name: column }]);
});

test("what may treat new rows differently is named, and nothing else", async () => {
  const usual = `j JSON, n INT CHECK (n BETWEEN 0 AND 9), s CHAR(36) DEFAULT UUID() UNIQUE, x TEXT DEFAULT 'a/b', d DATE DEFAULT CURDATE(),
    m DATETIME(6) DEFAULT NOW(6), e DATETIME DEFAULT (NOW() + INTERVAL 1 DAY), CHECK (s IN ('a', 'b') OR x LIKE '%@%' OR d > '2020-01-01')`;
  const others = `u UUID, g POINT, r TIME DEFAULT CURTIME(3), x2 DATETIME DEFAULT (e),
    p TEXT CHECK (p REGEXP '[[:punct:]]'), k VARCHAR(9) COLLATE uca1400_ai_ci UNIQUE,
    member_key ENUM('a') COLLATE uca1400_ai_ci UNIQUE,
    CONSTRAINT c CHECK (JSON_EXTRACT(j, '$.k') = 'a')`;
  const [warning, ...more] = await doubtsOf(await prepare(mariadb, mysql9, { copied: table(`${usual}, ${others}`), logged: "DO 0" }));
  expect([warning?.code, more]).toEqual([26135, []]);
  expect(warning?.detail.split(/[:;] /).slice(1)).toEqual([
    "j is text, which JSON_OBJECT() quotes",
    "u is text, not UUID",
    "only MySQL puts latitude first if a value of g has an SRID",
    "the default of r may give other values",
    "the default of x2 may give other values",
    "the check of p may accept other rows",
    "check c may accept other rows",
    "key k no longer ignores trailing spaces",
  ]);
});

describe.each(["FLOAT", "DOUBLE"])("a %s(M,D)", (type) => {
  const filled = (value: string) => `${table(`a ${type}`)}; INSERT t VALUES (1, ${value})`;
  const alter = `ALTER TABLE t MODIFY a ${type}(8,2)`;

  test.each(["1.23456", "12345678"])("that an ALTER has left with %s is not rounded in silence", async (value) => {
    const copied = `${filled(value)}; ${alter}`;
    await check(mysql8, mysql9, { copied, logged: "DO 0", stopsWith: 36104 });
    await check(mysql8, mysql9, { copied: filled(value), logged: `${alter}; UPDATE t SET id = 2`, stopsWith: 36104 });
    await expect(dumpAndLoad(mysql8, mysql9, copied)).rejects.toMatchObject({ code: 36104 });
    await prepare(mysql8, mysql9, { prepared: table(`a ${type}`), copied, logged: "DO 0" });
    expect(await mysql9.sql("SELECT a + 0e0 FROM d.t")).toEqual(await mysql8.sql("SELECT a + 0e0 FROM d.t"));
  });

  test("takes every value that the server has rounded", () => {
    const sizes = ["8,2", "3,3", "10,0", "20,10", "30,25", "255,30"];
    const values = sizes.map((_, at) => `(RAND(${at}) - 0.5) * POW(10, CAST(seq % 30 AS SIGNED) - 9)`);
    const fill = (rows: string) => `INSERT IGNORE t SELECT seq, ${values.join()} FROM seq_${rows}`;
    const create = table(sizes.map((size, at) => `c${at} ${type}(${size})`).join());
    return check(mariadb, mysql9, { copied: `${create}; ${fill("1_to_2000")}`, logged: fill("2002_to_4000") });
  });
});

test("a DOUBLE with 15 decimals keeps its last bit", async () => {
  const create = table("a DOUBLE(18,15), bits DOUBLE AS (a) STORED");
  const numbers = "WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < 999)";
  const fill = (first: number) => `INSERT t (id, a) ${numbers} SELECT ${first} + n, 8 * SIN(${first} + n) FROM s`;
  for (const pair of families()) await check(...pair, { copied: `${create}; ${fill(0)}`, logged: fill(1000) });
});

test("a target with implicit TIMESTAMP defaults adds none", async () => {
  const columns = "a TIMESTAMP NOT NULL, b TIMESTAMP NOT NULL, KEY (b)";
  const history = { copied: table(columns), logged: `ALTER TABLE t ADD c TIMESTAMP NOT NULL; CREATE TABLE u (${columns})` };
  for (const [source, target] of [...families(), [mysql8, mysql9] as const]) {
    await using _setting = await setGlobal(target, "explicit_defaults_for_timestamp", "0", "1");
    await expectAlike(source, target, history);
  }
});

test("a full task shows differences in its status, also those of an earlier run", async () => {
  await prepare(mysql8, mariadb, { copied: table("a INT, g INT AS (a + 1) STORED NOT NULL"), logged: "DO 0" });
  await using copy = createCopyUnit(world, testSubtask(mysql8, mariadb, { mode: "full" }), { worker: "w2" });
  await copy.run(never);
  const detail = expect.stringContaining("column g: nullability is NOT NULL in the source and NULL in the target");
  expect(copy.status()).toMatchObject({ load: { warnings: [{ code: 26107, detail }] } });
});

test("between series of MySQL, a check with a division is reported", async () => {
  const copied = table("a INT, r DECIMAL(9,4), s TEXT, CONSTRAINT c CHECK (r = a / 3), CHECK (s <> 'n/a')");
  const detail = expect.stringContaining("check c may accept other rows");
  expect(await doubtsOf(await prepare(mysql8, mysql9, { copied, logged: "DO 0" }))).toMatchObject([{ code: 26135, detail }]);
});

test("a unique prefix that MySQL cannot index is not cut", () => {
  const rows = "(1, CONCAT(REPEAT('x', 999), 'a')), (2, CONCAT(REPEAT('x', 999), 'b'))";
  return expectAlike(mariadb, mysql9, { copied: `${table("a TEXT, UNIQUE (a(1000))")}; INSERT t VALUES ${rows}`, logged: "DO 0" });
});

test("a string whose bytes matter keeps its charset", async () => {
  const create = `${table("a CHAR(9), b BIGINT AS (CRC32(CONCAT(a, '§')))")} CHARSET latin1`;
  const copied = `${create}; INSERT t (id, a) VALUES (1, 'ä'); ALTER TABLE t ADD z INT`;
  for (const target of [mysql9, mariadb]) await check(mysql8, target, { copied, logged: "DO 0" });
});

test("indexes and checks that depend on the session are named", async () => {
  const copied =
    table(`a TIMESTAMP, b TIMESTAMP, d DATETIME, KEY (a), KEY ((DATE(d))), CHECK (b IS NULL OR b > a), CHECK (d > '2020-01-01'),
    KEY day ((DATE(a))), KEY third ((id / 3)), CONSTRAINT mixed CHECK (d <= a), CONSTRAINT since CHECK (a > '2020-01-01')`);
  const warnings = await doubtsOf(await prepare(mysql8, mysql9, { copied, logged: "DO 0" }));
  expect(warnings.map(({ code, detail }) => `${code} ${detail.split(",")[0]}`)).toEqual([
    "26136 index day of `d`.`t` may depend on the time zone",
    "26136 index third of `d`.`t` may depend on div_precision_increment",
    "26136 check mixed of `d`.`t` may depend on the time zone",
    "26136 check since of `d`.`t` may depend on the time zone",
  ]);
});

test("the target's time zone makes no TIMESTAMP default differ", async () => {
  await using _setting = await setGlobal(mysql9, "time_zone", "'+09:00'", "SYSTEM");
  const history = { copied: table("a TIMESTAMP NULL DEFAULT '2020-06-01 10:00:00'"), logged: "INSERT t (id) VALUES (1); DELETE FROM t" };
  await expectAlike(mariadb, mysql9, history);
});

test("two foreign keys to one parent are reported if their order decides a delete", async () => {
  const keys = (rule: string) => `a INT, b INT, FOREIGN KEY (a) REFERENCES p (id) ON DELETE ${rule}, FOREIGN KEY (b) REFERENCES p (id)`;
  const copied = `CREATE TABLE p (id INT PRIMARY KEY); ${table(keys("CASCADE"))}; CREATE TABLE u (${keys("RESTRICT")})`;
  const warnings = async (source: DatabaseServer, target: DatabaseServer) =>
    await doubtsOf(await prepare(source, target, { copied, logged: "DO 0" }));
  expect(await warnings(mysql8, mysql9)).toMatchObject([{ code: 26166 }]);
  expect(await warnings(mysql9, mariadb)).toMatchObject([{ code: 26166 }]);
  expect(await warnings(mysql8, mariadb)).toEqual([]);
});

test.each(["UNIQUE ((DATE(a)))", "d DATE AS (DATE(a)), UNIQUE (d)"])("rows that collide in %s only in UTC stop the task", async (key) => {
  const sql = `${table(`a TIMESTAMP NOT NULL, ${key}`)}; SET time_zone = '+08:00';
    INSERT t (id, a) VALUES (1, '2024-01-01 09:00'), (2, '2024-01-02 07:30')`;
  for (const history of copiedAndLogged(sql)) await check(mysql8, mysql9, { ...history, stopsWith: 36105 });
  await expect(dumpAndLoad(mysql8, mysql9, sql)).rejects.toMatchObject({ code: 36105 });
});

test("a key on a value that all sessions compute alike lets the copy replace rows", () => {
  const create = table("a VARCHAR(9), gone TIMESTAMP, live INT AS (IF(gone IS NULL, 1, NULL)), UNIQUE (live, (LOWER(a)))");
  const [prepared = "", copied = ""] = ["old", "new"].map((value) => `${create}; INSERT t (id, a) VALUES (1, '${value}')`);
  return check(mysql8, mysql9, { prepared, duplicates: "replace", copied, logged: "DO 0" });
});

test("the copy tells members apart that their collation does not", () =>
  check(mysql8, mysql9, {
    copied: `SET sql_mode = ''; ${table("a ENUM('a', 'A') UNIQUE")}; INSERT t VALUES (1, 1), (2, 2)`,
    logged: "DO 0",
  }));
