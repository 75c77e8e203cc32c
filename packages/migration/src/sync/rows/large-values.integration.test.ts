/** Values that outgrow a server's packets, and documents whose text does not tell all of them. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import type { DatabaseServer } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { compareServers } from "../../compare/compare-servers.ts";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { createDumpUnit } from "../../copy/dump/dump-unit.ts";
import { catchUp, check, copyWith, dumpAndLoad, prepare } from "../testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "../testing/lean-servers.ts";
import { contents, expectEqual, never, world } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

/** Catches up while the target's packets have 1 MiB. */
async function withSmallPackets(target: DatabaseServer, config: SubtaskConfig): Promise<void> {
  const [{ bytes } = {}] = await target.sql("SELECT @@max_allowed_packet bytes");
  await target.sql("SET GLOBAL max_allowed_packet = 1048576");
  try {
    await catchUp(config);
  } finally {
    await target.sql(`SET GLOBAL max_allowed_packet = ${bytes}`);
  }
}

test.each([1024, 0])("a document that the source sends empty stops a copy, a comparison and a dump (max_error_count %i)", async (count) => {
  // Each character is stored in one byte, and printed in six.
  const logged = "INSERT t VALUES (1, JSON_ARRAY(REPEAT(CHAR(1 USING utf8mb4), 200000)))";
  const config = await prepare(mysql, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY, j JSON)", logged });
  const [{ bytes } = {}] = await mysql.sql("SELECT @@max_allowed_packet bytes");
  await mysql.sql(`SET GLOBAL max_allowed_packet = 1048576, GLOBAL max_error_count = ${count}`);
  try {
    const cut = { code: 32032, message: expect.stringContaining("`d`.`t`") };
    await expect(copyWith({ ...config, name: "again", mode: "full", meta: null })).rejects.toMatchObject(cut);
    const request = { source: config.from, target: config.to, schemas: ["d"] };
    await expect(Array.fromAsync(compareServers(world, request, never))).rejects.toMatchObject(cut);
    await using folder = await mkdtempDisposable(`${tmpdir()}/skein-json-`);
    await using dump = createDumpUnit(world, { ...config, mode: "dump", loader: { ...config.loader, dir: `${folder.path}/dump` } });
    await expect(dump.run(never)).rejects.toMatchObject(cut);
  } finally {
    await mysql.sql(`SET GLOBAL max_allowed_packet = ${bytes}, GLOBAL max_error_count = DEFAULT`);
  }
});

test.each(["mariadb", "mysql"])("text that outgrows a packet only in the target's charset is stored and found in %s", async (family) => {
  const target = family === "mysql" ? mysql : other;
  const config = await prepare(mariadb, target, {
    prepared: "CREATE TABLE t (n INT, v LONGTEXT) CHARSET utf8mb4",
    copied: "CREATE TABLE t (n INT, v LONGTEXT) CHARSET latin1; INSERT INTO t VALUES (1, REPEAT(_latin1 x'e9', 600000))",
    logged: "UPDATE t SET n = 2; INSERT INTO t VALUES (3, REPEAT(_latin1 x'e9', 1048576))",
  });
  await withSmallPackets(target, config);
  const rows = "SELECT n, CHAR_LENGTH(v) length FROM d.t ORDER BY n";
  expect(await target.sql(rows)).toEqual(await mariadb.sql(rows));
});

test.each([
  ["LONGTEXT", "a", "A"],
  ["JSON", "10", "10.0"],
])("large %s values that differ only in %s and %s are different rows", async (type, first, second) => {
  const row = (end: string) => `(1, CONCAT('["', REPEAT("'", 600000), '", ${end}]'))`;
  const config = await prepare(mysql8, mysql, {
    copied: `CREATE TABLE t (n INT, v ${type}); INSERT t VALUES ${row(first)}, ${row(second)}`,
    logged: `UPDATE t SET n = 2 WHERE RIGHT(v, 6) COLLATE utf8mb4_bin LIKE '%${second}%'`,
  });
  await withSmallPackets(mysql, config);
  const rows = "SELECT RIGHT(v, 6) FROM d.t WHERE n = 2";
  expect(await mysql.sql(rows)).toEqual(await mysql8.sql(rows));
});

test("a JSON document that a patch makes larger than a packet stops the task in MySQL, and arrives in MariaDB", async () => {
  const history = {
    copied:
      "CREATE TABLE t (id INT PRIMARY KEY, j JSON); INSERT INTO t VALUES (1, JSON_OBJECT('a', REPEAT('x', 900000), 'b', REPEAT('y', 400000)))",
    logged: `SET binlog_row_image = MINIMAL, binlog_row_value_options = PARTIAL_JSON; UPDATE t SET j = JSON_REPLACE(j, '$.b', 'z');
      UPDATE t SET j = JSON_REPLACE(j, '$.b', REPEAT('w', 300000))`,
  };
  await expect(withSmallPackets(mysql, await prepare(mysql8, mysql, history))).rejects.toMatchObject({ code: 10006 });
  await withSmallPackets(other, await prepare(mysql8, other, history));
  const digest = "SELECT MD5(j) digest FROM d.t";
  expect(await other.sql(digest)).toEqual(await mysql8.sql(digest));
});

test("a value beyond the target's packet size stops the task until that is raised", async () => {
  const history = {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, b LONGTEXT)",
    logged: "INSERT INTO t VALUES (1, REPEAT('x', 1048576)), (2, REPEAT('x', 1048577))",
  };
  const config = await prepare(mariadb, mysql8, history);
  await expect(withSmallPackets(mysql8, config)).rejects.toMatchObject({
    code: 36158,
    detail: expect.stringContaining("b has 1048577 bytes"),
  });
  await catchUp(config);
  await expectEqual(mariadb, mysql8, "d");
});

describe("values inside MySQL JSON", () => {
  const documents = [
    `JSON_OBJECT('price', 1.50, 'at', JSON_ARRAY(DATE'2024-02-29', '2024-02-29', JSON_OBJECT('t', TIME'-1:02:03.4'), JSON_ARRAY(2.10)),
      'é"*/', 'it''s; /* \\\\ \\t😀', 'z', JSON_ARRAY(TRUE, NULL, 1e0, -7, JSON_OBJECT(), TIMESTAMP'2024-01-01 10:00:00'))`,
    "CAST(12345678901234567890.123456789 AS JSON)",
    "CAST(CAST(5 AS DECIMAL) AS JSON)",
    "CAST(DATE'2024-02-29' AS JSON)",
    "(SELECT JSON_ARRAY(x'ff', flag, id, body) FROM kinds)",
    `JSON_ARRAY(${Array.from({ length: 50 }, (_, at) => `RAND(${at})`).join()}, 1.1e-300, -0e0)`,
    `'{"plain": [1.5, " 1e5"]}'`,
    "NULL",
  ];
  const insert = (from: number) =>
    ["t", "keyless"].flatMap((table) => documents.map((sql, at) => `INSERT INTO ${table} VALUES (${from + at}, ${sql});`)).join("");
  const copied = `CREATE TABLE kinds (flag BIT(9), id BINARY(2), body BLOB); INSERT INTO kinds VALUES (5, x'ff', REPEAT(x'80', 99));
    CREATE TABLE t (id INT PRIMARY KEY, j JSON); CREATE TABLE keyless (id INT, j JSON); ${insert(0)} ${insert(10)}`;
  const values = (server: DatabaseServer) =>
    server.sql(`SELECT id, JSON_TYPE(v) type, CAST(v AS CHAR) text FROM (SELECT * FROM d.t UNION ALL SELECT id + 1000, j FROM d.keyless) r,
      JSON_TABLE(JSON_EXTRACT(j, '$', '$**.*', '$**[*]'), '$[*]' COLUMNS (n FOR ORDINALITY, v JSON PATH '$')) v ORDER BY id, n`);

  test("keep their types and digits when copied and replicated", async () => {
    const logged = `${insert(20)} UPDATE keyless SET id = id + 100 WHERE id < 10;
      SET binlog_row_value_options = PARTIAL_JSON; UPDATE t SET j = JSON_REPLACE(j, '$.price', 2.50) WHERE id = 0`;
    for (const [source, target] of [
      [mysql8, mysql],
      [mysql, mysql8],
    ] as const) {
      await check(source, target, { copied, logged });
      expect(await values(target)).toEqual(await values(source));
    }
  });

  test.each(["", ", ADD extra INT"])("find a row without a key that was loaded as text%s", async (extra) => {
    const config = await prepare(mysql8, mysql, { copied, logged: "DELETE FROM keyless" });
    await mysql.sql(`UPDATE d.keyless SET j = CAST(j AS CHAR) WHERE id < 10; ALTER TABLE d.keyless FORCE${extra}`);
    await catchUp(config);
    expect(await contents(mysql, "d.keyless")).toEqual([]);
  });

  test.each(["", ", ADD extra INT"])("tell rows without a key apart that are equal by value%s", async (extra) => {
    const pairs = [
      ["'[10]'", "'[10.0]'"],
      ["JSON_ARRAY(1.5e0)", "JSON_ARRAY(1.50)"],
      ["JSON_ARRAY(2.50)", "JSON_ARRAY(2.5e0)"],
    ];
    const rows = pairs.flatMap((pair, id) => [id, id + 10].flatMap((key) => pair.map((sql) => `(${key}, ${sql})`)));
    const second = pairs.map(([, sql], id) => `id % 10 = ${id} AND CAST(j AS CHAR) = CAST(${sql} AS CHAR)`).join(" OR ");
    const config = await prepare(mysql8, mysql, {
      copied: `${copied} DELETE FROM keyless; INSERT keyless VALUES ${rows.join()}`,
      logged: `DELETE FROM keyless WHERE id < 10 AND (${second}); UPDATE keyless SET id = id + 10 WHERE ${second}`,
    });
    await mysql.sql(`ALTER TABLE d.keyless FORCE${extra}`);
    await catchUp(config);
    const texts = (server: DatabaseServer) => server.sql("SELECT id, CAST(j AS CHAR) FROM d.keyless ORDER BY 1, 2");
    expect(await texts(mysql)).toEqual(await texts(mysql8));
  });

  test("survive a dump, which MariaDB can load too", async () => {
    for (const target of [mysql, other]) {
      await dumpAndLoad(mysql8, target, copied);
      await expectEqual(mysql8, target, "d");
    }
    expect(await values(mysql)).toEqual(await values(mysql8));
  });
});

describe.each(["FULL", "MINIMAL"])("with %s row images, a document that changes only the form of a number arrives", (image) => {
  const child = "CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE); INSERT c VALUES (1)";
  const twice = `UPDATE t SET j = '{"p": 11}' WHERE id = 1; UPDATE t SET j = '{"p": 10.0}' WHERE id = 1`;
  test.each([
    ["by a delete and an insert", "DO 0", `DELETE FROM t WHERE id = 1; INSERT t VALUES (1, '{"p": 10.0}')`],
    ["by REPLACE", "DO 0", `REPLACE t VALUES (1, JSON_OBJECT('p', 10.00)), (2, '[-0.0]')`],
    ["by two updates", "DO 0", twice],
    ["in a parent table", child, twice],
  ])("%s", async (_name, more, changes) => {
    const copied = `CREATE TABLE t (id INT PRIMARY KEY, j JSON); INSERT t VALUES (1, '{"p": 10}'), (2, '[0.0]'); ${more}`;
    const logged = `SET binlog_row_image = ${image}; BEGIN; ${changes}; COMMIT; SET binlog_row_image = DEFAULT`;
    await catchUp(await prepare(mysql8, mysql, { copied, logged }));
    const printed = "SELECT id, CAST(j AS CHAR) AS j FROM d.t ORDER BY id";
    expect(await mysql.sql(printed)).toEqual(await mysql8.sql(printed));
    await expectEqual(mysql8, mysql, "d");
  });
});

test("so does MariaDB's text in a parent table with a JSON column of MySQL, which keeps its children", async () => {
  const tables =
    "CREATE TABLE t (id INT PRIMARY KEY, j JSON); CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE)";
  const copied = `${tables}; INSERT t VALUES (1, '{"a": 1, "p": 10}'); INSERT c VALUES (1)`;
  await catchUp(await prepare(mariadb, mysql8, { prepared: tables, copied, logged: `UPDATE t SET j = '{"p":10.0,"a":1}'` }));
  expect(await mysql8.sql("SELECT CAST(j AS CHAR) AS j FROM d.t JOIN d.c USING (id)")).toEqual([{ j: '{"a": 1, "p": 10.0}' }]);
});
