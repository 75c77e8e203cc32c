import { Readable } from "node:stream";
import type { TestSession } from "@skein/sql/testing";
import { expect, test } from "vitest";
import { serve } from "./served.ts";

const untilRows = (session: TestSession, sql: string, rows: string[][]) =>
  expect.poll(() => session.query(sql), { timeout: 120_000 }).toEqual(rows);

const samples = [
  ["TINYINT", -128],
  ["SMALLINT UNSIGNED", 65_535],
  ["MEDIUMINT", -8_388_608],
  ["INT UNSIGNED", 4_294_967_295],
  ["BIGINT", -5_000_000_000],
  ["BIGINT", "-9223372036854775808"],
  ["BIGINT UNSIGNED", "18446744073709551615"],
  ["DECIMAL(30,10)", "-12345678901234567890.0000000001"],
  ["FLOAT", 1.5],
  ["DOUBLE", 1e-300],
  ["YEAR", 2155],
  ["DATE", "2024-02-29"],
  ["DATETIME", "1000-01-01 00:00:00"],
  ["DATETIME(6)", "9999-12-31 23:59:59.000001"],
  ["TIMESTAMP(3) NULL", "2024-01-01 01:02:03.450"],
  ["TIME(6)", "-838:59:58.000001"],
  ["BIT(12)", Buffer.from([0x0a, 0xbc])],
  ["VARCHAR(9)", "é😀'\\"],
  ["CHAR(3) CHARACTER SET latin1", "é€"],
  ["MEDIUMTEXT", "x".repeat(70_000)],
  ["BLOB", Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))],
  ["ENUM('a','b')", "b"],
  ["SET('a','b')", "a,b"],
  ["JSON", '{"é": [1, null]}'],
] as const;

test("every type survives the text and the binary protocol, in both directions", async () => {
  const client = await (await serve()).connect({ dateStrings: true, jsonStrings: true, supportBigNumbers: true });
  await client.query("SET time_zone = '+05:30'");
  await client.query(`CREATE TABLE t (${samples.map(([type], at) => `c${at} ${type}`).join()})`);
  const rows = [0, 1].map((parity) => samples.map(([, value], at) => (at % 2 === parity ? value : null)));
  const insert = `INSERT INTO t VALUES (${samples.map(() => "?").join()})`;
  for (const row of rows) await client.query(insert, row);
  for (const row of rows) await client.execute(insert, row);
  expect(await client.rows("SELECT * FROM t")).toEqual([...rows, ...rows]);
  expect((await client.execute("SELECT * FROM t"))[0]).toEqual([...rows, ...rows]);
});

test("columns are described as drivers expect", async () => {
  const client = await (await serve()).connect();
  await client.query("CREATE TABLE t (id INT UNSIGNED AUTO_INCREMENT PRIMARY KEY, flag BOOLEAN, d DECIMAL(5,2), s VARCHAR(9))");
  const [, columns] = await client.query("SELECT a.*, b.id AS other FROM t a LEFT JOIN t b ON FALSE");
  const [notNull, unsignedKey] = [1, 2 | 32 | 512];
  expect(columns.map(({ name, orgName, table, columnLength, flags }) => [name, orgName, table, columnLength, flags])).toEqual([
    ["id", "id", "a", 10, unsignedKey | notNull],
    ["flag", "flag", "a", 1, 0],
    ["d", "d", "a", 7, 0],
    ["s", "s", "a", 36, 0],
    ["other", "id", "b", 10, unsignedKey],
  ]);
});

test("a latin1 client's text is converted, and its binary strings are not", async () => {
  const { root, connect } = await serve();
  const client = await connect({ charset: "latin1" });
  await client.query("CREATE TABLE é (s TEXT, a BLOB, b BLOB)");
  await client.query("INSERT INTO é VALUES ('é', 'é', _binary'é')");
  expect(await root.query("SELECT s, HEX(a), HEX(b) FROM é")).toEqual([["é", "E9", "E9"]]);
  expect(await client.rows("SELECT s FROM é")).toEqual([["é"]]);
});

test("SET NAMES applies to the rest of its script", async () => {
  const client = await (await serve()).connect({ multipleStatements: true });
  await client.query("SET NAMES latin1; SET @a = CHAR_LENGTH('Á'); SET NAMES utf8mb4; SET @b = 'Á😀', @c = HEX(_binary'é')");
  expect(await client.rows("SELECT @a, @b, @c")).toEqual([[2, "Á😀", "C3A9"]]);
});

test("several statements run only if the client allows it, and stop at the first error", async () => {
  const { root, connect } = await serve();
  const [single, many] = [await connect(), await connect({ multipleStatements: true })];
  await expect(single.query("CREATE TABLE t (a INT); DO 1")).rejects.toMatchObject({ errno: 1064 });
  await expect(many.query("CREATE TABLE t (a INT); INSERT INTO t VALUES (1); oops; DELETE FROM t")).rejects.toMatchObject({ errno: 1064 });
  expect(await root.query("SELECT a FROM t")).toEqual([["1"]]);
  expect(await many.rows("SELECT 1; SELECT 2; -- done")).toEqual([[[1]], [[2]]]);
  expect(await single.rows("/* nothing */")).toMatchObject({ affectedRows: 0 });
  await expect(single.query(" ")).rejects.toMatchObject({ errno: 1065 });
});

test("a value that fills a packet exactly is continued, and max_allowed_packet is enforced", async () => {
  const { root, connect } = await serve();
  const value = "x".repeat(0xff_ffff - 4);
  const [rows] = await (await connect()).query("SELECT ? AS v", [value]);
  expect((rows as unknown[][])[0]?.[0] === value).toBe(true);
  await root.execute("SET GLOBAL max_allowed_packet = 1024");
  await expect((await connect()).query("SELECT ?", [value.slice(0, 500_000)])).rejects.toMatchObject({ errno: 1153 });
});

test("the rest of a file is not taken for commands when LOAD DATA fails", async () => {
  const { root, connect } = await serve();
  await root.execute("CREATE TABLE t (a BIGINT)");
  const client = await connect();
  const load = (assignment: string) =>
    client.query({
      sql: `LOAD DATA LOCAL INFILE 'f' INTO TABLE t (@v) SET a = ${assignment}`,
      infileStreamFactory: () => Readable.from(Array.from({ length: 5 }, () => Buffer.from("1\n".repeat(1000)))),
    });
  await expect(load("JSON_EXTRACT(@v, 'not a path')")).rejects.toMatchObject({ errno: 3143 });
  await load("@v");
  expect(await client.rows("SELECT COUNT(*) FROM t")).toEqual([[5000]]);
  await root.execute("SET GLOBAL local_infile = OFF");
  await expect(load("@v")).rejects.toMatchObject({ errno: 3948 });
});

test("KILL QUERY keeps the transaction; KILL and a lost client roll it back", async () => {
  const { root, connect } = await serve();
  await root.execute("CREATE TABLE t (id INT PRIMARY KEY); CREATE USER ann; BEGIN; INSERT INTO t VALUES (0)");
  const [killed, lost, ann] = [await connect(), await connect(), await connect({ user: "ann", database: "" })];
  for (const client of [killed, lost]) {
    await client.beginTransaction();
    await client.query("INSERT INTO t VALUES (CONNECTION_ID())");
  }
  const [interrupted] = [killed, lost].map((client) => client.query("DELETE FROM t WHERE id = 0").catch((error: unknown) => error));
  await untilRows(root, "SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'DELETE%'", [["2"]]);
  await expect(ann.query(`KILL ${killed.threadId}`)).rejects.toMatchObject({ errno: 1095 });
  await root.execute(`KILL QUERY ${killed.threadId}`);
  expect(await interrupted).toMatchObject({ errno: 1317 });
  expect(await killed.rows("SELECT id FROM t")).toEqual([[killed.threadId]]);

  await root.execute(`KILL ${killed.threadId}`);
  lost.destroy();
  await untilRows(root, "SELECT user FROM information_schema.processlist", [["root"], ["ann"]]);
  expect(await root.execute(`INSERT INTO t VALUES (${killed.threadId}), (${lost.threadId})`)).toMatchObject({ affectedRows: 2 });
});

const trillionRows =
  "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) SELECT REPEAT('x', 10000) AS v FROM n a, n b, n c, n d";

test("a query stops when its time is up, or when its client stops reading", async () => {
  const { root, connect } = await serve();
  const client = await connect();
  await client.query("SET max_execution_time = 20");
  await expect(client.query(`SELECT COUNT(*) FROM (${trillionRows}) big`)).rejects.toMatchObject({ errno: 3024 });
  await client.query("SET max_execution_time = 0, net_write_timeout = 1");
  void client.query(trillionRows).catch(() => {});
  client.pause();
  await untilRows(root, "SELECT COUNT(*) FROM information_schema.processlist", [["1"]]);
  client.destroy();
});
