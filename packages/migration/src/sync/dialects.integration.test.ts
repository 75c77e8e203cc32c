/** Statements that the source and the target both accept, but would interpret differently. */

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { checkTask } from "../check/check-task.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { asCodedError } from "../errors.ts";
import { withNextStep } from "../next-step.ts";
import { testSubtask } from "../testing/subtask.ts";
import { betweenFamilies, cascade, conversion, fromMariadb, fromMysql, oneRow, withParent } from "./testing/dialect-histories.ts";
import {
  catchUp,
  check,
  comparingRows,
  doubtsOf,
  dumpAndLoad,
  type History,
  prepare,
  reportedDifferences,
  warningsOf,
} from "./testing/history.ts";
import { comparedWarnings, expectEqual, expectSameStructures, never, start, synced, world } from "./testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let mariadb10: DatabaseServer;
let mariadb11: DatabaseServer;
let mysql8: DatabaseServer;
let mysql9: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [mariadb10, mariadb11, mysql8, mysql9] = await Promise.all([
    startMariadb(world, { release: "mariadb" }).then(own),
    startMariadb(world, { release: "mariadb-11" }).then(own),
    startMysql(world, { release: "mysql-8" }).then(own),
    startMysql(world, { release: "mysql-9" }).then(own),
  ]);
});
afterAll(() => servers.disposeAsync());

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

test("a database that keeps the target's collation is reported, and one that got the nearest is not", async () => {
  const config = await prepare(mysql8, mariadb10, { copied: oneRow, logged: "DO 0" });
  await mariadb10.sql("CREATE DATABASE é CHARSET latin1");
  await mysql8.sql("CREATE DATABASE IF NOT EXISTS é COLLATE utf8mb4_0900_as_cs");
  const warnings = await warningsOf(config);
  for (const server of [mysql8, mariadb10]) await server.sql("DROP DATABASE é");
  const alter = "ALTER DATABASE `é` CHARACTER SET utf8mb4 COLLATE utf8mb4_uca1400_nopad_as_cs";
  expect(warnings).toMatchObject([{ code: 26121, detail: expect.stringContaining(alter) }]);
});

test("between versions of MySQL, a default with a division is reported", async () => {
  const config = await prepare(mysql8, mysql9, { copied: oneRow, logged: "ALTER TABLE t ADD q DOUBLE DEFAULT (a / 3)" });
  expect(await doubtsOf(config)).toMatchObject([{ code: 36173 }, { code: 26135 }]);
});

test("tables that MySQL cannot have fail the precheck by name, unless the target has them", async () => {
  const logged = `CREATE SEQUENCE s; CREATE TABLE n (id INT PRIMARY KEY DEFAULT NEXTVAL(s));
    CREATE TABLE p (id INT PRIMARY KEY, a DATE, b DATE, PERIOD FOR span (a, b));
    CREATE TABLE q (id INT PRIMARY KEY, v CHAR(20) DEFAULT 'nextval(s)'); CREATE TABLE own LIKE n`;
  const config = await prepare(mariadb10, mysql9, { prepared: "CREATE TABLE own (id INT PRIMARY KEY)", copied: "DO 0", logged });
  const { report } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  const problems = report.results.flatMap(({ errors = [] }) => errors);
  expect(problems.filter(({ severity }) => severity === "fail").map(({ short_error }) => short_error)).toEqual([
    expect.stringMatching(/44020.*table `d`.`n`: .* the sequence in the default of column id/),
    expect.stringMatching(/44020.*table `d`.`p`: .* the period span/),
  ]);
});

test.each([
  ["MariaDB", "ENUM('a ', 'b') CHARSET binary", "a member of a binary enum that ends in a space"],
  ["MySQL", "DECIMAL(50, 38)", "a decimal with 38 decimals"],
])("%s cannot have a column %s, copied or replicated", async (family, type, reason) => {
  const [source, target] = family === "MySQL" ? [mariadb10, mysql9] : [mysql8, mariadb10];
  const config = await prepare(source, target, { copied: "DO 0", logged: `CREATE TABLE t (id INT PRIMARY KEY, v ${type})` });
  expect((await checkTask(world, [{ ...config, mode: "all", name: "fresh" }])).text).toContain(reason);
  await expect(catchUp(config)).rejects.toThrow(reason);
});

test("nor such a member of a binary table", () =>
  check(mysql8, mariadb10, { copied: "DO 0", logged: "CREATE TABLE t (v ENUM('a ', 'b')) CHARSET binary", stopsWith: 44020 }));

test("a charset, a collation or a type that the target lacks fails the precheck by name", async () => {
  const logged = "CREATE TABLE g (id INT PRIMARY KEY, s CHAR(2) CHARSET gb18030); CREATE TABLE v (id INT PRIMARY KEY, e VECTOR(2))";
  const failures = async (target: DatabaseServer, source = mysql9, tables = logged) => {
    const config = await prepare(source, target, { copied: "DO 0", logged: tables });
    const { report } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
    return report.results
      .flatMap(({ errors = [] }) => errors)
      .flatMap(({ severity, short_error }) => (severity === "fail" ? short_error : []));
  };
  expect(await failures(mariadb11)).toEqual([expect.stringContaining("ALTER TABLE `d`.`g` CONVERT TO")]);
  expect(await failures(mysql8)).toEqual([expect.stringMatching(/44020.*table `d`.`v`: .* the type vector/)]);
  const collated = await failures(mariadb10, mariadb11, "CREATE TABLE c (id INT PRIMARY KEY, s TEXT COLLATE utf8mb4_general1400_as_ci)");
  expect(collated).toEqual([expect.stringMatching(/44020.*table `d`.`c`: .* the collation utf8mb4_general1400_as_ci/)]);
});

test.each([
  {
    advice: "DROP CHECK",
    pair: () => [mariadb10, mysql9] as const,
    copied: "CREATE TABLE t (id INT); INSERT t VALUES (1); ALTER TABLE t ADD j JSON NOT NULL",
    remedy: "ALTER TABLE d.t DROP CHECK t_chk_1",
  },
  {
    advice: "LONGBLOB",
    pair: () => [mariadb10, mysql9] as const,
    copied: "CREATE TABLE t (id INT); INSERT t VALUES (1); ALTER TABLE t ADD g POINT NOT NULL",
    remedy: "ALTER TABLE d.t MODIFY g LONGBLOB NOT NULL",
  },
  {
    advice: "plain column",
    pair: () => [mysql8, mariadb10] as const,
    copied: "CREATE TABLE t (id INT PRIMARY KEY, c CHAR(5), n INT AS (LENGTH(c)), KEY (n)); INSERT t (id, c) VALUES (1, 'a')",
    remedy: "CREATE TABLE d.t (id INT PRIMARY KEY, c CHAR(5), n INT)",
  },
])("a copy that stops with the advice $advice resumes once that is followed", async ({ advice, pair, copied, remedy }) => {
  const [source, target] = pair();
  const error = await prepare(source, target, { copied, logged: "DO 0" }).catch((thrown: unknown) => withNextStep(asCodedError(thrown)));
  expect(error).toMatchObject({ detail: expect.stringContaining("`d`.`t`"), workaround: expect.stringContaining(advice) });
  await target.sql(remedy);
  await using copy = createCopyUnit(world, testSubtask(source, target, { mode: "full" }), { worker: "w1" });
  await copy.run(never);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});

describe("defaults that the servers read differently", () => {
  const member = "ADD e ENUM('0', '1', '2') NOT NULL DEFAULT 1";
  const bytes = String.raw`ADD b BLOB DEFAULT (_binary'\0ab'), ADD c BLOB DEFAULT (_binary'ü'), ADD k BLOB DEFAULT (_binary'a\\b\n')`;
  const added = (columns: string): History => ({ copied: oneRow, logged: `ALTER TABLE t ${columns}` });
  const created = "CREATE TABLE u (e ENUM('0', '1', '2') DEFAULT 1)";

  test("from MySQL, members and bytes arrive equal", async () => {
    const history = added(`${member}, ${bytes}; ${created}`);
    expect(await warningsOf(await prepare(mysql9, mariadb11, history))).toEqual([]);
    await expectEqual(mysql9, mariadb11, "d");
  });

  test("between versions of MySQL, members arrive equal", async () => {
    expect(await warningsOf(await prepare(mysql8, mysql9, added(`${member}; ${created}`)))).toEqual([]);
    await expectEqual(mysql8, mysql9, "d");
  });

  test("from MariaDB, members and the current time arrive equal", async () => {
    const times = "ADD f DATETIME(6) DEFAULT NOW() ON UPDATE NOW(), ADD g DATE DEFAULT NOW(), ADD h DATETIME(6) DEFAULT NOW(3)";
    const history = added(`${member}, ${times}; ${created}; CREATE TABLE v (f DATETIME(6) DEFAULT NOW())`);
    expect(await warningsOf(await prepare(mariadb10, mysql9, history))).toEqual([]);
    await expectEqual(mariadb10, mysql9, "d");
  });

  test.each([
    ["MySQL", ["TEXT DEFAULT (_latin1'ü')", "DATETIME DEFAULT (NOW(6))", "DATE DEFAULT '2020-01-01 23:59:59.7'"]],
    ["MariaDB", [String.raw`BLOB DEFAULT _binary'\0ab'`, "TEXT DEFAULT (_utf8mb4'ü')", "DATETIME(6) DEFAULT (NOW())", "INT DEFAULT x'31'"]],
  ])("from %s, the others are reported after they are gone", async (family, columns) => {
    const [source, target] = family === "MySQL" ? [mysql8, mariadb11] : [mariadb10, mysql9];
    const adds = columns.map((column, at) => `ADD c${at} ${column}`).join();
    const drops = columns.map((_, at) => `ALTER c${at} DROP DEFAULT`).join();
    const warnings = await warningsOf(await prepare(source, target, added(`${adds}; ALTER TABLE t ${drops}`)));
    expect(warnings.filter(({ code }) => code === 36173)).toHaveLength(columns.length);
  });
});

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

test("defaults that the families only print differently are no difference", async () => {
  const columns = `a BOOL DEFAULT (TRUE), b DECIMAL(4,2) DEFAULT (false), c BINARY(3) DEFAULT ('a'), d DATETIME DEFAULT '2020-12-31 23:59:59.9'`;
  const history = { copied: `CREATE TABLE t (${columns})`, logged: `CREATE TABLE u (${columns})` };
  expect(await reportedDifferences(mysql8, mariadb10, history)).toEqual([]);
});

test("a JSON column that CREATE TABLE … SELECT leaves without a default is reported", async () => {
  const copied = "CREATE TABLE t (id INT, j JSON); ALTER TABLE t ALTER j DROP DEFAULT";
  const differences = await reportedDifferences(mysql8, mysql9, { copied, logged: "CREATE TABLE u SELECT * FROM t" });
  expect(differences).toEqual([expect.stringContaining("column j: default is none in the source and NULL in the target")]);
});

test("an empty default that MySQL ignores does not reach the target", async () => {
  const columns = ["a TEXT NOT NULL DEFAULT ''", "b BLOB DEFAULT ''"];
  const logged = `SET sql_mode = ''; CREATE TABLE u (${columns.join()}); ALTER TABLE t ADD (${columns.join()})`;
  const copied = "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1)";
  for (const target of [mariadb10, mysql9]) expect(await reportedDifferences(mysql8, target, { copied, logged })).toEqual([]);
});

test("MariaDB's sequences, comments on databases, JSON and newest collations are reported for MySQL", async () => {
  const copied = `ALTER DATABASE d COMMENT 'shop'; CREATE SEQUENCE early;
    CREATE TABLE t (j JSON, s VARCHAR(9)) COLLATE utf8mb4_uca1400_ai_ci`;
  const config = await prepare(mariadb11, mysql9, { copied, logged: "CREATE SEQUENCE late" });
  expect((await doubtsOf(config)).map(({ code, detail }) => `${code} ${/`d`.`(\w+)`/.exec(detail)?.[1]}`)).toEqual([
    "26143 early",
    "26143 late",
    "26135 t",
  ]);
  const report = JSON.stringify((await checkTask(world, [{ ...config, mode: "all", name: "fresh" }])).report);
  expect(report).toContain("sequence `d`.`early` is not migrated");
  expect(report).toContain("`d` differently: the comment of the schema is left out");
  expect(report).toContain("utf8mb4_uca1400_ai_ci gets utf8mb4_0900_ai_ci");
});

test("a database whose new tables would no longer be encrypted is named by the precheck", async () => {
  const config = await prepare(mysql9, mariadb11, { copied: "ALTER DATABASE d ENCRYPTION 'Y'", logged: "DO 0" });
  const { text } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  expect(text).toContain("`d` differently: ENCRYPTION='Y' of the schema is left out");
});

test("a database that would no longer be read-only is named by the precheck, also within MySQL", async () => {
  const config = await prepare(mysql9, mysql8, { copied: "ALTER DATABASE d READ ONLY = 1", logged: "DO 0" });
  const { text } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  await mysql9.sql("ALTER DATABASE d READ ONLY = 0");
  expect(text).toContain("`d` differently: READ ONLY of the schema is left out");
});

test.each([
  ["MariaDB", "ALTER TABLE t ENGINE MyISAM", () => [mariadb10, mariadb11] as const],
  ["MySQL", "INSERT t (id) VALUES (2)", () => [mariadb11, mysql8] as const],
  ["an older MariaDB", "DO 0", () => [mariadb11, mariadb10] as const],
])("the copy gives %s the emoji of a default, which MariaDB prints as a question mark", async (_name, more, pair) => {
  const columns = "a VARCHAR(9) DEFAULT 'é👍?', b CHAR(2) CHARSET utf16 NOT NULL DEFAULT '👎', c CHAR(1) DEFAULT '?'";
  const copied = `CREATE TABLE t (id INT PRIMARY KEY, ${columns}) CHARSET utf8mb4; ${more}`;
  expect(await doubtsOf(await prepare(...pair(), { copied, logged: "DO 0" }))).toEqual([]);
  await pair()[1].sql("INSERT d.t (id) VALUES (1)");
  expect(await pair()[1].sql("SELECT HEX(a) a, HEX(b) b, c FROM d.t WHERE id = 1")).toEqual([
    { a: "C3A9F09F918D3F", b: "D83DDC4E", c: "?" },
  ]);
});

test.each([
  ["MariaDB", () => mariadb11],
  ["MySQL", () => mysql8],
])("a dump gives %s the emoji of a default", async (_name, target) => {
  const columns = "a VARCHAR(9) NOT NULL DEFAULT '''👍\\\\' COMMENT 'x', b CHAR(2) CHARSET utf16 DEFAULT '👎'";
  await dumpAndLoad(mariadb10, target(), `CREATE TABLE t (id INT PRIMARY KEY, ${columns}) CHARSET utf8mb4`);
  await target().sql("INSERT d.t (id) VALUES (1)");
  expect(await target().sql("SELECT HEX(a) a, HEX(b) b FROM d.t")).toEqual([{ a: "27F09F918D5C", b: "D83DDC4E" }]);
});

test.each([
  ["MariaDB", () => [mariadb10, mariadb11] as const],
  ["MariaDB and MySQL", () => [mariadb11, mysql9] as const],
  ["MySQL and MariaDB", () => [mysql8, mariadb10] as const],
  ["MySQL", () => [mysql9, mysql8] as const],
])("the emoji of defaults are compared in %s", async (_name, pair) => {
  const table = (a: string, b: string) => `CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(9) DEFAULT '${a}', f FLOAT DEFAULT 1234567,
    b CHAR(2) CHARSET utf16 COLLATE utf16_bin DEFAULT '${b}', same VARCHAR(9) DEFAULT 'it''s 👍?') CHARSET utf8mb4 COLLATE utf8mb4_bin`;
  const config = await prepare(...pair(), { prepared: table("?", "👎"), copied: table("👍", "👍"), logged: "DO 0" });
  const differences = (await warningsOf(config)).filter(({ code }) => code === 26107).map(({ detail }) => detail);
  expect(differences).toEqual([
    "the definition of `d`.`t` differs in the target: column a: default is '👍' in the source and '?' in the target; column b: default is '👍' in the source and '👎' in the target",
  ]);
});

test("an insert that omits a column gets the emoji of its default in MySQL, and stops if the target has another default", async () => {
  const table = (icon: string) => `CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(9) NOT NULL DEFAULT '${icon}',
    b VARCHAR(9) CHARSET utf16 DEFAULT 'it''s 👎', c CHAR(1) DEFAULT '?') CHARSET utf8mb4 COLLATE utf8mb4_bin`;
  const history = { copied: table("👍"), logged: "SET binlog_row_image = MINIMAL; INSERT t (id) VALUES (1)" };
  await check(mariadb11, mysql8, history);
  await check(mariadb11, mysql8, { ...history, prepared: table("x"), stopsWith: 36107 });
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

test("the emoji that MariaDB's CREATE TABLE … SELECT loses in a default is reported", async () => {
  const logged = "CREATE TABLE t (s CHAR(1) CHARSET utf8mb4 DEFAULT '👍'); CREATE TABLE u SELECT * FROM t";
  const warnings = await doubtsOf(await prepare(mariadb10, mariadb11, { copied: "", logged }));
  expect(warnings).toMatchObject([
    { code: 26107, detail: expect.stringContaining("column s: default is '👍' in the source and '?' in the target") },
    { code: 26102, detail: expect.stringContaining("`d`.`u`.`s`") },
  ]);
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
  ["CREATE TABLE n (v INT) PAGE_COMPRESSED = 1", 26146, "`d`.`n` differently: table option PAGE_COMPRESSED is left out"],
  ["ALTER TABLE t ENGINE = Aria", 26146, "`d`.`t` differently: storage engine Aria becomes InnoDB"],
  ["CREATE TABLE n (y YEAR(2))", 26146, "`d`.`n` differently: type year(2) becomes year"],
  ["ALTER TABLE t ADD y YEAR(2)", 26146, "`d`.`t` differently: type year(2) becomes year"],
  ["ALTER DATABASE d COMMENT 'shop'", 26146, "`d` differently: the comment of the schema is left out"],
  ["ALTER TABLE t ADD s VARCHAR(9) COLLATE utf8mb4_uca1400_as_cs", 26144, "utf8mb4_uca1400_as_cs gets utf8mb4_0900_as_cs"],
  ["ALTER TABLE t ADD s VARCHAR(9) COLLATE utf8mb4_uca1400_swedish_nopad_ai_ci", 26144, "gets utf8mb4_sv_0900_ai_ci"],
  ["ALTER TABLE t ADD s VARCHAR(9) COLLATE utf8mb4_sv_0900_ai_ci", 26144, "gets another utf8mb4_sv_0900_ai_ci"],
  ["ALTER DATABASE d COLLATE utf8mb4_uca1400_as_ci", 26144, "utf8mb4_uca1400_as_ci gets utf8mb4_0900_as_ci"],
])("what MySQL lacks for %s is in the status, since no precheck saw it", async (logged, code, detail) => {
  const warnings = await warningsOf(await prepare(mariadb11, mysql9, { copied: "CREATE TABLE t (id INT)", logged }));
  expect(warnings).toMatchObject([{ code, detail: expect.stringContaining(detail) }]);
});

test("a new table with the collation of its schema does not repeat the precheck's warning", async () => {
  expect(await warningsOf(await prepare(mariadb11, mysql9, { copied: "DO 0", logged: "CREATE TABLE t (s TEXT)" }))).toEqual([]);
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

test("a cascade from a CHAR without padding into a VARCHAR is named by the precheck", async () => {
  const copied = `ALTER DATABASE d COLLATE utf8mb4_0900_ai_ci; CREATE TABLE p (k CHAR(4) PRIMARY KEY);
    CREATE TABLE c (k VARCHAR(9), FOREIGN KEY (k) REFERENCES p (k) ON DELETE SET NULL)`;
  const config = await prepare(mysql8, mariadb10, { copied, logged: "DO 0" });
  expect((await checkTask(world, [{ ...config, mode: "all", name: "fresh" }])).text).toMatch(/26130.*`d`.`c`.`k`/);
});
