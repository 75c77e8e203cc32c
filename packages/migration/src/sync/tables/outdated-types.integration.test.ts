/** Rows whose logged types are not those that replication has on record. */
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { catchUp, prepare } from "../testing/history.ts";
import { expectEqual, start, synced, world } from "../testing/running-unit.ts";

test("text from before a column was widened is not read as the UUID or address that the target has", async () => {
  await using source = await startMysql(world);
  await using target = await startMariadb(world);
  const row = { u: "123e4567-e89b-12d3-a456-426655440000", ip: "2001:db8::1:2:34" };
  const config = await prepare(source, target, {
    prepared: "CREATE TABLE t (u UUID, ip INET6)",
    copied: "CREATE TABLE t (u CHAR(36), ip VARCHAR(39))",
    logged: `INSERT t VALUES ('${row.u}', '${row.ip}'); ALTER TABLE t MODIFY u VARCHAR(40), MODIFY ip VARCHAR(60)`,
  });
  await catchUp(config);
  expect(await target.sql("SELECT * FROM d.t")).toEqual([row]);
});

describe.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
])("%s", (_family, startServer) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startServer(world), startServer(world)]);
  });
  afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

  test.each([
    ["INT", "VARCHAR(30)", ["'555-1234'", "'007'", "'(SELECT 1)'"]],
    ["DECIMAL(9,2)", "CHAR(9)", ["'1+1'", "'a''b'"]],
    ["INT", "DATE", ["'2024-01-31'"]],
    ["FLOAT", "DOUBLE", ["0.1234567890123"]],
  ])("values stay as they are after %s has become %s on both sides, unlogged", async (before, after, values) => {
    const config = await prepare(source, target, { copied: `CREATE TABLE t (v ${before})`, logged: "INSERT t VALUES (NULL)" });
    const first = start(config);
    await synced(first, config);
    await first.unit.stop(30_000);
    for (const server of [source, target]) await server.sql(`SET sql_log_bin = 0; ALTER TABLE d.t MODIFY v ${after}`);
    await source.sql(`INSERT d.t VALUES (${values.join("), (")})`);
    await catchUp(config);
    expect(await expectEqual(source, target, "d")).toBe(values.length + 1);
  });

  test("text from before a column became a number is not evaluated", async () => {
    const config = await prepare(source, target, {
      prepared: "CREATE TABLE t (id INT PRIMARY KEY, v INT)",
      copied: "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(9))",
      logged: "INSERT t VALUES (1, '10-3'); SET sql_mode = ''; ALTER TABLE t MODIFY v INT",
    });
    await expect(catchUp(config)).rejects.toThrow(/10-3|truncated/);
    expect(await target.sql("SELECT * FROM d.t")).toEqual([]);
  });
});
