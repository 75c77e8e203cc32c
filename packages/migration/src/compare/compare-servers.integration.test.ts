import { nodeWorld } from "@skein/base";
import { openConnection } from "@skein/mysql";
import { startMariadb, startMysql } from "@skein/servers";
import { expect, test } from "vitest";
import { endpointOf } from "../endpoint.ts";
import { testSubtask } from "../testing/subtask.ts";
import { compareServers } from "./compare-servers.ts";

const world = nodeWorld();

/** A column's type in the source and in the target, and two values that are easily mistaken for each other. */
const cases = [
  ["FLOAT", "FLOAT", "1.0000001", "1.0000002"],
  ["BIGINT UNSIGNED", "DECIMAL(30,2)", "18446744073709551610", "18446744073709551611"],
  ["BIT(64)", "BIT(64)", "18446744073709551615", "18446744073709551614"],
  ["VARCHAR(9)", "VARCHAR(9)", "'a'", "'a '"],
  ["TEXT CHARSET latin1", "TEXT", "'ä€'", "'a€'"],
  ["TEXT CHARSET gbk", "TEXT", "'中'", "'?'"],
  ["BLOB", "BLOB", "NULL", "''"],
  ["DATETIME", "DATETIME(6)", "'2024-01-10'", "'2024-01-10 00:00:00.000001'"],
  ["JSON", "JSON", `'{"b":1.50,"a":9007199254740993}'`, `'{"b":1.50,"a":9007199254740992}'`],
  ["POINT", "POINT", "POINT(1,2)", "POINT(2,1)"],
  ["DOUBLE", "DECIMAL(9,3)", "1.5", "1.501"],
  ["FLOAT(5,2)", "DECIMAL(7,2)", "1.10", "1.11"],
  ["DECIMAL(9,3)", "DOUBLE", "1.5", "1.5001"],
] as const;

test("the smallest differences are found between families, also in tables that exceed the memory limit", async () => {
  await using source = await startMariadb(world);
  await using target = await startMysql(world);
  const rows = Array.from({ length: 40 }, (_, at) => `(${at % 3}, ${at}, ${cases.map((each) => each[2]).join()})`);
  for (const [side, server] of [source, target].entries())
    await server.sql(`CREATE DATABASE d CHARSET utf8mb4;
      CREATE TABLE d.t (part INT, id INT, ${cases.map((each, at) => `c${at} ${each[side]}`).join()}, PRIMARY KEY (part, id));
      INSERT INTO d.t VALUES ${rows.join()}; CREATE TABLE d.u (n INT); INSERT INTO d.u SELECT a.id * 40 + b.id FROM d.t a, d.t b`);
  const { from, to } = testSubtask(source, target);
  const request = { source: from, target: to, schemas: ["d"], limits: { rangeRowsMax: 7, heldBytesMax: 16_000 } };
  const compare = () => Array.fromAsync(compareServers(world, request, new AbortController().signal));
  await source.sql("SET GLOBAL TRANSACTION ISOLATION LEVEL READ UNCOMMITTED");
  await using writer = await openConnection(world, endpointOf(from), { mode: "text" });
  await writer.executeAll(["BEGIN", "DELETE FROM d.u WHERE n = 7"]);
  expect(await compare()).toEqual([
    { table: "`d`.`t`", rows: 40, differences: [] },
    { table: "`d`.`u`", rows: 1600, differences: [] },
  ]);

  for (const [at, each] of cases.entries()) await target.sql(`UPDATE d.t SET c${at} = ${each[3]} WHERE id = ${at * 3}`);
  await target.sql("INSERT INTO d.u VALUES (5), (5); CREATE TABLE d.v (n INT)");
  const [keyed, keyless, extra] = await compare();
  expect(keyed?.differences.map((line) => /different: (c\d+)/.exec(line)?.[1] ?? line).toSorted()).toEqual(
    cases.map((_, at) => `c${at}`).toSorted(),
  );
  expect(keyless?.differences).toEqual(['n="5": only in the target (2 copies)']);
  expect(extra?.differences).toEqual(["the source does not have this table"]);

  for (const [side, server] of [source, target].entries()) await server.sql(`UPDATE d.t SET c6 = REPEAT('${side}', 5000)`);
  const [overfull] = await compare();
  const rowLines = overfull?.differences.filter((line) => line.startsWith("part=")) ?? [];
  expect(new Set(rowLines.map((line) => /: ([a-z ]+)/.exec(line)?.[1]))).toEqual(new Set(["different"]));
});

test("text in upper case equals the UUID that MariaDB makes of it, unless its collation tells them apart", async () => {
  await using source = await startMysql(world);
  await using target = await startMariadb(world);
  const uuid = (last: string) => `'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A1${last}'`;
  for (const [server, type] of [
    [source, "CHAR(36)"],
    [target, "UUID"],
  ] as const)
    await server.sql(`CREATE DATABASE d; CREATE TABLE d.t (id ${type} PRIMARY KEY, other ${type});
      INSERT d.t VALUES (${uuid("1")}, ${uuid("F")}), (${uuid("2")}, ${uuid("F")})`);
  const { from, to } = testSubtask(source, target);
  const compare = () => Array.fromAsync(compareServers(world, { source: from, target: to, schemas: ["d"] }, new AbortController().signal));
  expect(await compare()).toEqual([{ table: "`d`.`t`", rows: 2, differences: [] }]);
  await target.sql(`UPDATE d.t SET other = ${uuid("E")} WHERE id = ${uuid("2")}`);
  expect(await compare()).toMatchObject([{ differences: [expect.stringContaining("different: other")] }]);
  await source.sql(`DELETE FROM d.t WHERE id = ${uuid("2")}; ALTER TABLE d.t MODIFY other CHAR(36) COLLATE utf8mb4_bin`);
  await target.sql(`DELETE FROM d.t WHERE id = ${uuid("2")}`);
  expect(await compare()).toMatchObject([{ differences: [expect.stringContaining("different: other")] }]);
});
