/** Defaults of columns that the families and their versions read or print differently. */

import { describe, expect, test } from "vitest";
import { oneRow } from "../../testing/dialect-histories.ts";
import { mariadb10, mariadb11, mysql8, mysql9, useFourServers } from "../../testing/four-servers.ts";
import { check, doubtsOf, dumpAndLoad, type History, prepare, reportedDifferences, warningsOf } from "../../testing/history.ts";
import { expectEqual } from "../../testing/running-unit.ts";

useFourServers();

test("between versions of MySQL, a default with a division is reported", async () => {
  const config = await prepare(mysql8, mysql9, { copied: oneRow, logged: "ALTER TABLE t ADD q DOUBLE DEFAULT (a / 3)" });
  expect(await doubtsOf(config)).toMatchObject([{ code: 36173 }, { code: 26135 }]);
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

test("the emoji that MariaDB's CREATE TABLE … SELECT loses in a default is reported", async () => {
  const logged = "CREATE TABLE t (s CHAR(1) CHARSET utf8mb4 DEFAULT '👍'); CREATE TABLE u SELECT * FROM t";
  const warnings = await doubtsOf(await prepare(mariadb10, mariadb11, { copied: "", logged }));
  expect(warnings).toMatchObject([
    { code: 26107, detail: expect.stringContaining("column s: default is '👍' in the source and '?' in the target") },
    { code: 26102, detail: expect.stringContaining("`d`.`u`.`s`") },
  ]);
});

test("within MariaDB, a column from an outer join or an aggregate has no default in the target either", async () => {
  const made = (name: string) => `CREATE TABLE ${name} (KEY (\`größe\`)) SELECT b.\`größe\`, a.id, b.e, MAX(a.id) top, b.t
    FROM t a LEFT JOIN t b ON FALSE; INSERT ${name} (id, \`größe\`, e, top, t) VALUES (2, 3, 'é', 4, 'x');`;
  const table = "CREATE TABLE t (id INT NOT NULL, `größe` INT NOT NULL, e ENUM('é') NOT NULL COMMENT 'a,', t TEXT NOT NULL);";
  const history = {
    copied: `${table} INSERT t VALUES (1, 1, 'é', ''); ${made("copied")}`,
    logged: `${made("logged")} SET binlog_row_image = MINIMAL, sql_mode = ''; INSERT logged (id) VALUES (5); ALTER TABLE logged ADD n INT`,
  };
  for (const [source, target] of [
    [mariadb10, mariadb11],
    [mariadb11, mariadb10],
  ] as const) {
    expect(await reportedDifferences(source, target, history)).toEqual([]);
    for (const name of ["copied", "logged"])
      await expect(target.sql(`SET sql_mode = STRICT_ALL_TABLES; INSERT d.${name} (id) VALUES (9)`)).rejects.toThrow(
        "doesn't have a default",
      );
  }
});
