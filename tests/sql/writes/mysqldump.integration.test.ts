import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { makePrivateFolder, sql } from "@skein/servers";
import { openDatabase } from "@skein/sql/testing";
import { expect, test } from "vitest";
import { expectRoundTrip, runTool } from "./dump-round-trip.ts";

test("mysqldump carries a database to tidb-server and back", () =>
  expectRoundTrip(async (from, to, file) => {
    await runTool("mariadb-dump", from, ["--single-transaction", `--result-file=${file}`, "--databases", "shop"]);
    await runTool("mariadb", to, [`--execute=source ${file}`]);
  }));

test("a dump of all databases restores a generated column, and a view over another database's table", async () => {
  const world = nodeWorld();
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await makePrivateFolder(world, "dump"), (path) => world.disk.remove(path, { recursive: true }));
  const file = join(folder, "all.sql");
  const start = async () => ({ host: "127.0.0.1", port: await cleanup.use(await openDatabase()).listen(), user: "root", password: "" });
  const [from, to] = [await start(), await start()];
  await sql(from, "USE test; CREATE TABLE sale (n INT, twice INT AS (n * 2)); INSERT INTO sale (n) VALUES (7)");
  await sql(from, "USE test; CREATE DATABASE reports; CREATE VIEW reports.sales AS SELECT * FROM sale");
  await runTool("mariadb-dump", from, ["--single-transaction", `--result-file=${file}`, "--all-databases"]);
  await runTool("mariadb", to, [`--execute=source ${file}`]);
  expect(await sql(to, "SELECT * FROM reports.sales")).toEqual([{ n: "7", twice: "14" }]);
});

test("a dump of the accounts restores their passwords and privileges", async () => {
  const world = nodeWorld();
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await makePrivateFolder(world, "dump"), (path) => world.disk.remove(path, { recursive: true }));
  const file = join(folder, "users.sql");
  const start = async () => ({ host: "127.0.0.1", port: await cleanup.use(await openDatabase()).listen(), user: "root", password: "" });
  const [from, to] = [await start(), await start()];
  await sql(from, "CREATE USER app IDENTIFIED WITH caching_sha2_password BY 'secret'; GRANT SELECT, INSERT ON test.* TO app");
  await runTool("mariadb-dump", from, ["--system=users", "--insert-ignore", `--result-file=${file}`]);
  const { stdout } = await world.processes.run("grep", ["-vE", " ROLE |_ROLE\\(|_import_role", file]);
  await world.disk.writeFileAtomic(file, stdout);
  await runTool("mariadb", to, [`--execute=source ${file}`]);
  for (const query of ["SHOW CREATE USER app", "SHOW GRANTS FOR app"]) expect(await sql(to, query)).toEqual(await sql(from, query));
});

test("a raw binary default loads, mysqlimport leaves bytes unconverted, and a dump in ANSI mode succeeds", async () => {
  const world = nodeWorld();
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await makePrivateFolder(world, "dump"), (path) => world.disk.remove(path, { recursive: true }));
  const [schema, rows] = [join(folder, "schema.sql"), join(folder, "t.txt")];
  const server = { host: "127.0.0.1", port: await cleanup.use(await openDatabase()).listen(), user: "root", password: "" };
  const create = "CREATE TABLE test.t (word TEXT CHARSET latin1, bytes VARBINARY(9) DEFAULT '\\0\xff''');";
  await world.disk.writeFileAtomic(schema, Buffer.from(create, "latin1"));
  await world.disk.writeFileAtomic(rows, Buffer.from("\xe9\n", "latin1"));
  await runTool("mariadb", server, ["--default-character-set=utf8mb4", `--execute=source ${schema}`]);
  await runTool("mariadb-import", server, ["--local", "--lock-tables", "--columns=word", "test", rows]);
  expect(await sql(server, "SELECT word, HEX(bytes) AS hex FROM test.t")).toEqual([{ word: "é", hex: "00FF27" }]);
  await runTool("mariadb-dump", server, ["--compatible=ansi", `--result-file=${schema}`, "test"]);
});
