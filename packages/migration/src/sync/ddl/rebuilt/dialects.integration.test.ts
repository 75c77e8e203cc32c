/** Statements that the source and the target both accept, but would interpret differently. */

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { type DatabaseServer } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { betweenFamilies, cascade, conversion, fromMariadb, fromMysql, oneRow, withParent } from "../../testing/dialect-histories.ts";
import { mariadb10, mariadb11, mysql8, mysql9, useFourServers } from "../../testing/four-servers.ts";
import { catchUp, check, comparingRows, doubtsOf, dumpAndLoad, prepare, reportedDifferences, warningsOf } from "../../testing/history.ts";
import { comparedWarnings, expectEqual, expectSameStructures, start, synced } from "../../testing/running-unit.ts";

useFourServers();

test.each([
  ["INT", "1600000000", "DATETIME"],
  ["TEXT", "'02.01.2020'", "DATE"],
  ["TEXT", "'2020-01-02 23:59:59.9'", "DATE"],
  ["TEXT", "REPEAT('é', 200)", "TINYTEXT"],
  ["BLOB", "'1.5'", "INT"],
  ["JSON", "'12.5'", "INT"],
  ["JSON", "NULL", "JSON NOT NULL"],
])("%s %s becomes another %s in each family", (from, value, to) =>
  check(mysql8, mariadb10, { ...conversion(from, value, to), stopsWith: 36061 }),
);

test("dates in their usual forms are converted between families", () =>
  check(mariadb10, mysql9, conversion("TEXT", "'2020-01-02'), ('2020-01-02T03:04:05.6'), ('20200102'), (''", "DATETIME")));

test("a cascade over a key that loses its padding is reported", async () => {
  const key = "k VARCHAR(9) COLLATE utf8mb4_uca1400_ai_ci";
  const logged = `CREATE TABLE p (${key} PRIMARY KEY); CREATE TABLE c (${key}, FOREIGN KEY (k) REFERENCES p (k) ON DELETE CASCADE)`;
  expect(await warningsOf(await prepare(mariadb11, mysql9, { copied: oneRow, logged }))).toMatchObject([{ code: 26110 }, { code: 26135 }]);
});

test("a MariaDB that lacks the names of MySQL's collations gets its own", async () => {
  const logged = `ALTER DATABASE d COLLATE utf8mb4_0900_as_cs; CREATE TABLE u (a CHAR(1), b CHAR(1) COLLATE 'utf8mb4_0900_bin') COLLATE=utf8mb4_0900_ai_ci;
    INSERT u VALUES ('é', 'b'); ALTER TABLE u ADD c TEXT COLLATE utf8mb4_es_0900_ai_ci;
    SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci, collation_server = utf8mb4_0900_ai_ci; CREATE TABLE v (a CHAR(1))`;
  expect(await reportedDifferences(mariadb11, mariadb10, { copied: oneRow, logged })).toEqual([]);
  const sql =
    "SELECT COLLATION_NAME c FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'd' AND TABLE_NAME > 't' ORDER BY TABLE_NAME, COLUMN_NAME";
  const collations = ["uca1400_nopad_ai_ci", "nopad_bin", "uca1400_spanish_nopad_ai_ci", "uca1400_nopad_as_cs"];
  expect(await mariadb10.sql(sql)).toEqual(collations.map((name) => ({ c: `utf8mb4_${name}` })));
});

test.each(Object.entries({ ...betweenFamilies, ...fromMariadb }))("to MySQL: %s", (_name, history) => check(mariadb10, mysql9, history));
test.each(Object.entries({ ...betweenFamilies, ...fromMysql }))("to MariaDB: %s", (_name, history) => check(mysql8, mariadb10, history));

test.each([
  "SET auto_increment_increment = 2; ALTER TABLE t ADD n INT AUTO_INCREMENT, ADD KEY (n), ALGORITHM=COPY",
  "ALTER TABLE t ALGORITHM=COPY, DROP PARTITION p",
])("between families, rows that depend on the algorithm are a warning: %s", async (logged) => {
  const copied = `CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY RANGE (id)
    (PARTITION p VALUES LESS THAN (10), PARTITION q VALUES LESS THAN MAXVALUE); INSERT t VALUES (1), (11)`;
  expect(await doubtsOf(await prepare(mysql8, mariadb10, { copied, logged }))).toMatchObject([{ code: 36173 }]);
});

test.each(["DROP PARTITION p", "TRUNCATE PARTITION p"])("MariaDB does not issue ids again after MySQL's %s", async (change) => {
  const copied = `CREATE TABLE t (id INT AUTO_INCREMENT, d INT, PRIMARY KEY (id, d))
    PARTITION BY RANGE (d) (PARTITION p VALUES LESS THAN (10), PARTITION q VALUES LESS THAN MAXVALUE); INSERT t (d) VALUES (20), (1), (1)`;
  for (const target of [mariadb10, mariadb11]) {
    await check(mysql9, target, { copied, logged: `INSERT t (d) VALUES (1); ALTER TABLE t ${change}` });
    expect(await target.sql("INSERT d.t (d) VALUES (30) RETURNING id")).toEqual([{ id: "5" }]);
  }
});

test.each(["RENAME COLUMN a TO n, RENAME COLUMN s TO z", "RENAME COLUMN a TO n, CHANGE s z TEXT"])(
  "MySQL's expressions follow the columns of MariaDB's %s",
  async (change) => {
    const copied = `CREATE TABLE t (id INT PRIMARY KEY, a INT CHECK (a < 9), s TEXT, g INT AS (a + 1) STORED, e INT DEFAULT (a * 2),
      UNIQUE (s), CONSTRAINT ck CHECK (a >= 0 AND s <> 'a')); INSERT t (id, a, s) VALUES (1, 1, 'x')`;
    const logged = `ALTER TABLE t ${change}; INSERT t (id, n, z) VALUES (2, 2, 'y')`;
    for (const target of [mysql8, mysql9]) expect(await reportedDifferences(mariadb11, target, { copied, logged })).toEqual([]);
  },
);

test("a JSON column is known as such to a task that has not copied it", async () => {
  const copied = "CREATE TABLE t (j JSON); INSERT t VALUES ('[]')";
  await check(mariadb11, mysql8, { copied, logged: "ALTER TABLE t MODIFY j LONGTEXT; INSERT t VALUES ('no')" });
  const logged = "ALTER TABLE t CONVERT TO CHARSET utf8mb4 COLLATE utf8mb4_unicode_ci; ALTER TABLE t RENAME COLUMN j TO k";
  await check(mysql9, mariadb10, { copied, logged });
  expect(await mariadb10.sql("SELECT COLLATION(k) c FROM d.t")).toEqual([{ c: "utf8mb4_bin" }]);
});

test("a translated foreign key follows its parent's route", async () => {
  const logged = `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT ${cascade});
    INSERT INTO p VALUES (1), (2); INSERT INTO c VALUES (1), (2); DELETE FROM p WHERE id = 1`;
  const config = await prepare(mariadb10, mysql9, { copied: oneRow, logged });
  const route = { schemaPattern: "d", tablePattern: "p", targetSchema: "d", targetTable: "parents" };
  await catchUp({ ...config, routes: [{ ...route, extractTable: null, extractSchema: null, extractSource: null }] });
  expect(await mysql9.sql("SELECT p FROM d.c")).toEqual([{ p: "2" }]);
});

test.each([
  ["DECIMAL(12,2)", "FLOAT", "1234567.89"],
  ["DOUBLE", "DOUBLE(9,2)", "1.255"],
  ["CHAR(5)", "INT", "007"],
  ["VARCHAR(9)", "VARCHAR(3)", "abc "],
  ["TEXT CHARSET latin1", "VARCHAR(3)", "abc\\n"],
])("copying %s into an existing %s stops at %s", async (from, to, value) => {
  const copied = `CREATE TABLE t (a ${from}); INSERT INTO t VALUES ('${value}')`;
  await expect(prepare(mysql9, mariadb10, { prepared: `CREATE TABLE t (a ${to})`, copied, logged: "DO 0" })).rejects.toThrow("too narrow");
});

test("replication stops at spaces that do not fit into a shorter VARCHAR", async () => {
  const history = { prepared: "CREATE TABLE t (a VARCHAR(3))", copied: "CREATE TABLE t (a VARCHAR(9)); INSERT t VALUES ('éé ')" };
  await catchUp(await prepare(mysql9, mariadb10, { ...history, logged: "INSERT t VALUES ('üü ')" }));
  expect(await mariadb10.sql("SELECT a FROM d.t")).toEqual([{ a: "éé " }, { a: "üü " }]);
  await expect(catchUp(await prepare(mysql9, mariadb10, { ...history, logged: "INSERT t VALUES ('abc ')" }))).rejects.toThrow("36104");
});

test("using a sequence does not stop replication to MySQL", async () => {
  await catchUp(
    await prepare(mariadb10, mysql9, { copied: `${oneRow}; CREATE SEQUENCE q START 7`, logged: "UPDATE t SET a = NEXTVAL(q)" }),
  );
  expect(await mysql9.sql("SELECT a FROM d.t")).toEqual([{ a: "7" }]);
});

describe("between versions", () => {
  test("REFERENCES in a column creates a foreign key only if it did in the source", async () => {
    const logged = `CREATE TABLE c (p INT ${cascade}); INSERT INTO c VALUES (1);
      ALTER TABLE t ADD p INT DEFAULT 1 ${cascade}; DELETE FROM p WHERE id = 1`;
    await check(mysql8, mysql9, { copied: withParent, logged });
    await check(mariadb10, mysql8, { copied: withParent, logged });
  });

  test("an older target follows the source's versioned comments and default collations", async () => {
    const logged = "ALTER TABLE t ADD n INT /*M!110000 DEFAULT 11 */; ALTER TABLE t ADD u CHAR(1) CHARSET utf8mb4";
    const implied = `CREATE TABLE n (a NCHAR(1)); CREATE TABLE m (a CHAR(1) CHARSET utf8mb4, b CHAR(1) COLLATE latin1_bin);
      ALTER DATABASE d CHARSET utf8mb3; CREATE TABLE o (a CHAR(1))`;
    await check(mariadb11, mariadb10, { copied: oneRow, logged: `${logged}; ${implied}` });
    await expectSameStructures(mariadb11, mariadb10, "d");
  });

  test("a TIMESTAMP after 2038 stops the task if the target cannot hold it", async () => {
    const withTime = (time: string) => `CREATE TABLE t (at TIMESTAMP NULL); SET time_zone = '+00:00'; INSERT INTO t VALUES ('${time}')`;
    const tooLate = withTime("2038-01-19 03:14:08");
    await check(mariadb11, mariadb10, { copied: withTime("2038-01-19 03:14:07"), logged: "INSERT INTO t SELECT * FROM t" });
    await check(mariadb11, mariadb10, { copied: tooLate, logged: "", stopsWith: 34019 });
    await check(mariadb11, mariadb10, { copied: "", logged: tooLate, stopsWith: 36104 });
    await expect(dumpAndLoad(mariadb11, mariadb10, tooLate)).rejects.toMatchObject({ code: 36104 });
  });

  test("a late DATETIME beside a TIMESTAMP does not keep a load from writing an ENUM's error value", async () => {
    const rows = `SET sql_mode = '', time_zone = '+00:00'; CREATE TABLE t (at TIMESTAMP NULL, until DATETIME, state ENUM('a'));
      INSERT INTO t VALUES ('2038-01-19 03:14:07', '2099-12-31', 'none')`;
    await dumpAndLoad(mariadb11, mariadb10, rows);
    expect(await mariadb10.sql("SELECT UNIX_TIMESTAMP(at) at, until, state + 0 state FROM d.t")).toEqual([
      { at: "2147483647", until: "2099-12-31 00:00:00", state: "0" },
    ]);
  });

  test("a lenient ALTER that makes such a TIMESTAMP stops the task, in either direction", async () => {
    const dated = (at: string) => `CREATE TABLE t (id INT PRIMARY KEY, at DATETIME); INSERT INTO t VALUES (1, '${at}')`;
    const logged = "SET sql_mode = ''; ALTER TABLE t MODIFY at TIMESTAMP NULL";
    await check(mariadb11, mariadb10, { copied: dated("2037-12-31"), logged });
    await check(mariadb11, mariadb10, { copied: dated("2050-01-01"), logged, stopsWith: 36061 });
    await check(mariadb10, mariadb11, { copied: dated("2050-01-01"), logged, stopsWith: 36061 });
    const added = (years: number) => `SET sql_mode = ''; ALTER TABLE t ADD until TIMESTAMP NULL DEFAULT (at + INTERVAL ${years} YEAR)`;
    await check(mariadb11, mariadb10, { copied: dated("2020-01-01"), logged: added(1) });
    await check(mariadb11, mariadb10, { copied: dated("2020-01-01"), logged: added(30), stopsWith: 36061 });
  });
});

test.each(
  Object.entries({
    "a selected column without a default": "ALTER TABLE t ALTER a DROP DEFAULT; CREATE TABLE u SELECT * FROM t",
    "a sequence with the session's default compression": "SET innodb_compression_default = 1; CREATE SEQUENCE u",
    "equal rows without a key that are numbered later": `CREATE TABLE u (a INT); INSERT INTO u VALUES (1), (2), (1), (3), (2), (1);
      ALTER TABLE u ADD id SERIAL`,
    "the session's engine, if the table is renamed later":
      "SET default_storage_engine = MyISAM; CREATE TABLE u (a INT, INDEX (a)); RENAME TABLE u TO v; CREATE SEQUENCE q",
    "CREATE … SELECT in a session with other escapes and another charset": String.raw`ALTER TABLE t ALTER s SET DEFAULT 'é\\';
    SET NAMES latin1, sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE TABLE u SELECT * FROM t`,
    "the charset of a temporary table": "CREATE TEMPORARY TABLE tmp (s TEXT) CHARSET latin1; CREATE TABLE u LIKE tmp",
    "the session's default compression": "SET innodb_compression_default = 1; CREATE TABLE u (a INT)",
    "a table whose only column becomes AUTO_INCREMENT":
      "CREATE TABLE u (a INT); INSERT INTO u VALUES (1), (2); ALTER TABLE u MODIFY a SERIAL",
    "a column that changes type after its first logged row": "UPDATE t SET s = '::a'; ALTER TABLE t MODIFY s INET6",
    "a table that reuses the name of a sequence": "CREATE SEQUENCE u; DROP SEQUENCE u; CREATE TABLE u (a INT)",
  }),
)("the definition is exact for %s", async (_name, logged) => {
  await check(mariadb10, mariadb11, { copied: oneRow, logged });
  await expectSameStructures(mariadb10, mariadb11, "d");
});

test("a copied table keeps an option of its former engine", async () => {
  await check(mariadb10, mariadb11, {
    copied: `${oneRow}; ALTER TABLE t ADD KEY (a), ENGINE=Aria; ALTER TABLE t ENGINE=MyISAM`,
    logged: "DO 0",
  });
  await expectSameStructures(mariadb10, mariadb11, "d");
});

test("indexes are added after the copy although a virtual column has an invalid value", async () => {
  const copied = `SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, d DATE, later DATE AS (d + INTERVAL 1 DAY), KEY (later));
    INSERT INTO t (id, d) VALUES (1, '0000-00-00')`;
  await check(mariadb10, mariadb11, { copied, logged: "DO 0" });
  await expectSameStructures(mariadb10, mariadb11, "d");
});

test("a dump keeps empty schemas, counters and reference systems", async () => {
  await dumpAndLoad(mariadb10, mysql9, "CREATE DATABASE unused; CREATE TABLE t (id SERIAL, p POINT REF_SYSTEM_ID=4326) AUTO_INCREMENT=70");
  expect(await mysql9.sql("SHOW DATABASES LIKE 'unused'")).toHaveLength(1);
  expect((await mysql9.sql("SHOW CREATE TABLE d.t"))[0]?.["Create Table"]).toContain("AUTO_INCREMENT=70");
  await dumpAndLoad(mariadb10, mariadb11, "CREATE TABLE t (p POINT REF_SYSTEM_ID=4326)");
  expect(await mariadb11.sql("SELECT SRID FROM information_schema.GEOMETRY_COLUMNS WHERE G_TABLE_SCHEMA = 'd'")).toEqual([
    { SRID: "4326" },
  ]);
});

test("MySQL's CREATE TABLE … SELECT arrives with table options and partitions", () =>
  check(mysql8, mysql9, {
    copied: oneRow,
    logged: `CREATE TABLE u ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COMMENT 'no START TRANSACTION' SELECT * FROM t;
      CREATE TABLE v PARTITION BY HASH (id) PARTITIONS 2 SELECT * FROM t; CREATE TABLE w ROW_FORMAT=COMPACT SELECT * FROM t WHERE 0`,
  }));

describe.each([
  ["MariaDB", () => [mariadb10, mariadb11] as const],
  ["MySQL", () => [mysql8, mysql9] as const],
  ["MariaDB to MySQL", () => [mariadb11, mysql8] as const],
])("%s: a table made like one that is not migrated", (_family, pair) => {
  async function migrate(logged: string) {
    const pattern = "CREATE TABLE p (id INT PRIMARY KEY, s CHAR(3) CHARSET latin1, KEY (s), CHECK (id > 0))";
    const config = await prepare(...pair(), { copied: oneRow, logged: `${pattern}; ${logged}` });
    const ignoreTables = [{ schema: "d", table: "p" }];
    return await warningsOf({ ...config, blockAllowList: { ...config.blockAllowList, ignoreTables } });
  }

  test("gets the source's definition", async () => {
    const [source, target] = pair();
    expect(await migrate("CREATE TABLE x LIKE p; INSERT x VALUES (1, 'é'); CREATE TABLE y LIKE p")).toEqual([]);
    await source.sql("DROP TABLE d.p");
    await expectEqual(source, target, "d");
  });

  test("stops the task if that has changed since", () =>
    expect(migrate("CREATE TABLE x LIKE p; ALTER TABLE p ADD n INT FIRST")).rejects.toMatchObject({ code: 10006 }));
});

test("tables and partitions with folders of their own get those of the other family's server", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-folder-`);
  const there = `DATA DIRECTORY '${folder.path}'`;
  const tables = (name: string) => `CREATE TABLE ${name} (id INT PRIMARY KEY) ${there}; INSERT ${name} VALUES (1);
    CREATE TABLE ${name}_parts (id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION p VALUES IN (1) ${there});
    ALTER TABLE ${name}_parts ADD PARTITION (PARTITION q VALUES IN (2) ${there}); INSERT ${name}_parts VALUES (1), (2)`;
  await check(mariadb10, mysql8, { copied: tables("t"), logged: tables("u") });
  await mariadb10.sql("DROP DATABASE d");
});

describe("the index that a copied foreign key has brought", () => {
  const key = "FOREIGN KEY (a) REFERENCES p (id)";
  test.each([
    ["goes when another serves", "", "CREATE INDEX wide ON t (a, s)"],
    ["is renamed with a new key", "", `ALTER TABLE t DROP FOREIGN KEY k; ALTER TABLE t ADD CONSTRAINT k2 ${key}`],
    ["is renamed with a new key that has no name", "", `ALTER TABLE t DROP FOREIGN KEY k; ALTER TABLE t ADD ${key}`],
    ["stays if it was named", "ADD KEY k (a),", `CREATE INDEX wide ON t (a, s); ALTER TABLE t ADD CONSTRAINT k2 ${key}`],
    ["waits for a statement that renames it", "ADD KEY k (a),", "CREATE INDEX wide ON t (a, s); ALTER TABLE t RENAME INDEX k TO n"],
  ])("%s", async (_name, index, logged) => {
    const copied = `${withParent}; ALTER TABLE t ${index} ADD CONSTRAINT k ${key}`;
    for (const [source, target] of [
      [mysql8, mysql9],
      [mysql9, mariadb10],
      [mariadb10, mariadb11],
    ] as const)
      expect(await reportedDifferences(source, target, { copied, logged }), source.version).toEqual([]);
  });
});

test("partitions that are chosen by another function are a difference", async () => {
  const table = (name: string, by: string) => `CREATE TABLE ${name} (id INT, d DATE) PARTITION BY ${by};`;
  const ranges = "(PARTITION p VALUES LESS THAN (9), PARTITION q VALUES LESS THAN MAXVALUE)";
  const alike = table("u", `RANGE (YEAR(d) * 100 + MONTH(d)) SUBPARTITION BY HASH (TO_DAYS(d) % 7) SUBPARTITIONS 2 ${ranges}`);
  const history = { prepared: table("t", "HASH (id DIV 10)"), copied: table("t", "HASH (id)") + alike, logged: "DO 0" };
  expect(await reportedDifferences(mysql8, mariadb11, history)).toEqual([expect.stringMatching(/`t` .* partitioning function is/)]);
});

test.each([
  ["InnoDB", "SET old_alter_table = 1; OPTIMIZE TABLE d.t"],
  ["MyISAM", "CREATE INDEX i ON d.t (d)"],
])("dates of %s that only MySQL changes are found after %s", async (engine, sql) => {
  const copied = `CREATE TABLE t (id INT PRIMARY KEY, d DATE) ENGINE ${engine};
    SET sql_mode = 'ALLOW_INVALID_DATES'; INSERT t VALUES (1, '2021-02-30')`;
  const config = comparingRows(await prepare(mysql8, mariadb10, { copied, logged: "DO 0" }));
  const running = start(config);
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toEqual([]);
    await mysql8.sql(`SET sql_mode = ''; ${sql}`);
    await synced(running, config);
    expect(await comparedWarnings(running)).toMatchObject([{ code: 36174 }]);
  } finally {
    await running.kill();
  }
});

test("a large table without a key is in doubt after each family has rewritten it", async () => {
  const copied = "CREATE TABLE t SELECT CAST(seq AS SIGNED) n FROM seq_1_to_200001";
  const warnings = await warningsOf(await prepare(mariadb10, mysql9, { copied, logged: "ALTER TABLE t MODIFY n DECIMAL(9)" }));
  expect(warnings).toMatchObject([{ code: 36173, detail: expect.stringContaining("too large to be compared") }]);
});

test.each([
  ["2021-02-28", []],
  ["2021-02-30", [36174]],
])("a table without a key that is too large for a sample is compared whole after an ALTER copies %s", async (date, codes) => {
  const copied = `CREATE TABLE t (n INT, d DATE); INSERT t SELECT seq, NULL FROM seq_1_to_25000;
    SET sql_mode = 'ALLOW_INVALID_DATES'; INSERT t VALUES (0, '${date}')`;
  const warnings = await warningsOf(
    await prepare(mariadb10, mysql9, { copied, logged: "SET sql_mode = ''; ALTER TABLE t MODIFY n BIGINT" }),
  );
  expect(warnings.map(({ code }) => code)).toEqual(codes);
});

test.each([
  ["PRIMARY KEY (e, n)", "MODIFY v BIGINT"],
  ["UNIQUE (v)", "MODIFY n BIGINT NOT NULL"],
  ["PRIMARY KEY (n)", "COMMENT 'no statement that is known to copy'"],
])("a row in the middle of a large table with %s is compared after %s", async (key, clause) => {
  const copied = `CREATE TABLE t (e ENUM('a') NOT NULL, n INT NOT NULL, v INT, w INT, ${key}); INSERT t SELECT 'a', seq, seq, 0 FROM seq_1_to_25000`;
  const config = await prepare(mariadb10, mysql9, { copied, logged: `ALTER TABLE t ${clause}` });
  await mysql9.sql("UPDATE d.t SET w = 1 WHERE n = 22000");
  expect(await warningsOf(config)).toMatchObject([{ code: 36174 }]);
});

test("a cascade over a CHAR key without padding is reported where it misses a row", async () => {
  const copied = `CREATE TABLE p (k CHAR(9) PRIMARY KEY) COLLATE utf8mb4_0900_ai_ci; INSERT p VALUES ('Straße');
    CREATE TABLE c (id INT PRIMARY KEY, k CHAR(9), FOREIGN KEY (k) REFERENCES p (k) ON DELETE SET NULL) COLLATE utf8mb4_0900_ai_ci;
    INSERT c VALUES (1, 'Strasse')`;
  const seen = async (target: DatabaseServer) => {
    const doubts = await doubtsOf(await prepare(mysql8, target, { copied, logged: "DELETE FROM p" }));
    return [(await target.sql("SELECT k FROM d.c"))[0]?.["k"], doubts.some(({ detail }) => detail.includes("ß for ss"))];
  };
  for (const target of [mariadb10, mariadb11]) expect(await seen(target)).toEqual(["Strasse", true]);
  expect(await seen(mysql9)).toEqual([null, false]);
});

test("between versions of MariaDB, INET4 addresses that become INET6 are reported", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, ip INET4); INSERT t VALUES (1, '1.2.3.4')";
  const config = await prepare(mariadb10, mariadb11, { copied, logged: "SET sql_mode = ''; ALTER TABLE t MODIFY ip INET6" });
  expect(await doubtsOf(config)).toMatchObject([{ code: 36173, detail: expect.stringContaining("INET4 addresses of `ip`") }]);
});
