import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { expect, onTestFinished, test } from "vitest";
import { openDatabase } from "../testing/open-database.ts";

const times = (count: number, item: (at: number) => string) => Array.from({ length: count }, (_, at) => item(at));

test("statements of several batches touch each row once", async () => {
  await using database = await openDatabase();
  const session = await database.connect();
  const affected = async (sql: string) => (await session.execute(sql)).affectedRows;
  await affected("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE, n INT)");
  const insert = `INSERT INTO t (u, n) VALUES ${times(5000, (at) => `(${at % 2500}, 1)`).join()}`;
  expect(await affected(`${insert} ON DUPLICATE KEY UPDATE n = n + 1`)).toBe(2500 + 2 * 2500);
  expect(await affected("UPDATE t SET id = id + 10000, u = u + 10000 WHERE u >= 0")).toBe(2500);
  expect(await affected("INSERT INTO t (n) SELECT n FROM t")).toBe(2500);
  await expect(affected(insert)).rejects.toMatchObject({ errno: 1062 });
  expect(await session.query("ADMIN CHECK TABLE t; SELECT COUNT(*), SUM(n), MAX(id) FROM t")).toEqual([["5000", "10000", "15000"]]);
});

test("a file of several batches with a byte order mark loads whole", async () => {
  const { disk, random } = nodeWorld();
  const file = join(tmpdir(), `skein-load-${random.u32()}.tsv`);
  await disk.writeFileAtomic(file, `\ufeff${times(1000, (at) => `${at + 1}\t${"é".repeat(400)}\n`).join("")}`);
  onTestFinished(() => disk.remove(file));
  await using database = await openDatabase();
  const session = await database.connect();
  const { info } = await session.execute(`CREATE TABLE t (id INT, s TEXT); LOAD DATA LOCAL INFILE '${file}' INTO TABLE t`);
  expect(info).toBe("Records: 1000  Deleted: 0  Skipped: 0  Warnings: 0");
  expect(await session.query("SELECT SUM(id), SUM(s = REPEAT('é', 400)) FROM t")).toEqual([["500500", "1000"]]);
});

test.each([
  ["a chain of operators", `SELECT a${" + a".repeat(490)} FROM t`, "491"],
  ["nested calls", `SELECT ${"ABS(".repeat(195)}a${")".repeat(195)} FROM t`, "1"],
  ["a chain of unions", `SELECT COUNT(*) FROM (${"SELECT a FROM t UNION ALL ".repeat(490)} SELECT 1) u`, "491"],
])("%s just within the parser's limits runs", async (_name, sql, result) => {
  await using database = await openDatabase();
  const session = await database.connect();
  expect(await session.query(`CREATE TABLE t (a INT); INSERT INTO t VALUES (1); ${sql}`)).toEqual([[result]]);
});
