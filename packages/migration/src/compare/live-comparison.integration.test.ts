import { nodeWorld } from "@skein/base";
import { startMariadb } from "@skein/servers";
import { expect, test } from "vitest";
import { testSubtask } from "../testing/subtask.ts";
import { logEnd } from "./change-log.ts";
import { scopeOfTask } from "./core/scope.ts";
import { openLiveComparison } from "./live-comparison.ts";
import { openTaskComparison, serversOf, settle } from "./task-comparison.ts";

const world = nodeWorld();
const { signal } = new AbortController();

/** A key's type, a value that is hard to look up, and the type in the target if it differs. */
const keys = [
  ["BIGINT UNSIGNED", "18446744073709551615"],
  ["INT(8) ZEROFILL", "7"],
  ["BIT(64)", "18446744073709551615"],
  ["YEAR", "0"],
  ["DECIMAL(40,20)", "-0.00000000000000000010", "DECIMAL(50,25)"],
  ["FLOAT", "0.1"],
  ["TIME(2)", "'-00:00:00.10'"],
  ["DATE", "'2024-02-31'"],
  ["TIMESTAMP(3) DEFAULT 0", "0"],
  ["DATETIME", "'2020-10-10'", "DATETIME(6)"],
  ["BINARY(4)", "x'5c27'"],
  ["CHAR(4) CHARSET ucs2", "'é '"],
  ["VARCHAR(4) CHARSET sjis", "'表'"],
  ["VARCHAR(4) CHARSET latin1", "x'8081e9'", "VARCHAR(4) CHARSET utf8mb4"],
  ["ENUM('', 'a')", "''"],
  ["ENUM('b', 'é') CHARSET latin1", "'é'", "VARCHAR(4) CHARSET utf8mb4"],
  ["ENUM('2', '1')", "'1'"],
  ["ENUM('a')", "0"],
  ["ENUM('😀', 'a') CHARSET utf8mb4", "1"],
  ["ENUM('a', '表') CHARSET sjis", "2"],
  ["SET('b', 'a')", "'a,b'"],
  ["SET('b', 'a')", "''"],
  ["UUID", "'123e4567-e89b-12d3-a456-426655440000'"],
  ["INET6", "'::1'"],
];

test("a change that the target missed is found, whatever the key and the log's format", async () => {
  await using server = await startMariadb(world);
  const eachTable = (sql: (name: string, key: readonly string[]) => string) => keys.map((key, at) => sql(`t${at}`, key)).join(";");
  const tables = eachTable(
    (
      name,
      [type, value, other = type],
    ) => `CREATE TABLE a.${name} (k ${type} PRIMARY KEY, v INT); INSERT INTO a.${name} VALUES (${value}, 0);
      CREATE TABLE b.${name} (k ${other} PRIMARY KEY, v INT) SELECT * FROM a.${name}`,
  );
  await server.sql(`SET sql_mode = 'ALLOW_INVALID_DATES'; CREATE DATABASE a; CREATE DATABASE b; ${tables}`);
  const route = { schemaPattern: "a", tablePattern: "", targetSchema: "b", targetTable: "" };
  const config = testSubtask(server, server, {
    blockAllowList: { doDbs: ["a"], ignoreDbs: [], doTables: [], ignoreTables: [] },
    routes: [{ ...route, extractTable: null, extractSchema: null, extractSource: null }],
  });
  const task = { world, subtasks: [config], status: async () => undefined } as const;
  await using servers = serversOf(task);
  const ends = async () => [await logEnd(servers.at(0), signal)];
  for (const setting of ["binlog_row_image = FULL", "binlog_row_image = MINIMAL", "binlog_format = STATEMENT"]) {
    const live = await openTaskComparison(task, servers, await ends(), signal);
    await server.sql(`SET ${setting}; ${eachTable((name) => `UPDATE a.${name} SET v = v + 1`)}; FLUSH BINARY LOGS`);
    await settle(live, ends, signal);
    expect(
      live.confirmed.map(({ pairing }) => pairing.id),
      setting,
    ).toEqual(keys.map((_, at) => `\`b\`.\`t${at}\``).toSorted());
    await server.sql(eachTable((name) => `UPDATE b.${name} SET v = v + 1`));
    await live.check(signal);
    expect(live.open.map(({ pairing }) => pairing.id)).toEqual([]);
  }
});

test("a function that writes while a statement-logged query fills a new table is noticed", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  for (const server of [source, target])
    await server.sql("CREATE DATABASE b; CREATE TABLE b.t (id INT PRIMARY KEY, v INT); INSERT b.t VALUES (1, 0)");
  await target.sql("CREATE DATABASE o; CREATE FUNCTION o.f() RETURNS INT DETERMINISTIC BEGIN UPDATE b.t SET v = v + 1; RETURN 1; END");
  const task = { world, subtasks: [testSubtask(source, target)], status: async () => undefined } as const;
  await using servers = serversOf(task);
  const ends = () => Promise.all([logEnd(servers.at(0), signal), logEnd(servers.target, signal)]);
  for (const kind of ["TABLE", "TEMPORARY TABLE"]) {
    const live = await openTaskComparison(task, servers, await ends(), signal);
    await target.sql(`SET binlog_format = STATEMENT; CREATE ${kind} o.x SELECT o.f() n`);
    expect((await live.read(await ends(), signal)).tables, kind).toEqual(["`b`.`t`"]);
  }
});

test("another source's row is no lost delete, unless the target's key rules out that sources repeat a key", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const targetKeys = { same: "PRIMARY KEY (id)", wider: "PRIMARY KEY (tenant, id)", plain: "KEY (id)" };
  for (const server of [source, target]) await server.sql("CREATE DATABASE b");
  for (const [name, key] of Object.entries(targetKeys)) {
    await source.sql(`CREATE TABLE b.${name} (id INT PRIMARY KEY, tenant INT NOT NULL); INSERT b.${name} VALUES (3, 1)`);
    await target.sql(`CREATE TABLE b.${name} (id INT NOT NULL, tenant INT NOT NULL, ${key}); INSERT b.${name} VALUES (3, 2)`);
  }
  const config = testSubtask(source, target);
  await using servers = serversOf({ world, subtasks: [config], status: async () => undefined });
  const ends = async () => [await logEnd(servers.at(0), signal)];
  const options = { world, servers, scopes: [scopeOfTask(config)], keysOnly: false, lookupKeysMax: 500, lanes: 1, scanRestFactor: 0 };
  const live = await openLiveComparison({ ...options, starts: await ends(), sharesTarget: true }, signal);
  for (const name of Object.keys(targetKeys)) await source.sql(`DELETE FROM b.${name}`);
  await settle(live, ends, signal);
  expect(live.confirmed.map(({ pairing }) => pairing.id)).toEqual(["`b`.`same`"]);
});

test("the rows of a large transaction are listed over several turns of the event loop", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  for (const server of [source, target]) await server.sql("CREATE DATABASE b; CREATE TABLE b.t (id INT PRIMARY KEY)");
  const listed = new Set<number>();
  const afterTurn = (run: () => void) => {
    listed.add(live.open[0]?.ledger.rows.size ?? 0);
    world.clock.afterTurn(run);
  };
  const task = {
    world: { ...world, clock: { ...world.clock, afterTurn } },
    subtasks: [testSubtask(source, target)],
    status: async () => undefined,
  } as const;
  await using servers = serversOf(task);
  const live = await openTaskComparison(task, servers, [await logEnd(servers.at(0), signal)], signal);
  await source.sql("INSERT INTO b.t SELECT seq FROM b.seq_1_to_25000");
  await live.read([await logEnd(servers.at(0), signal)], signal);
  expect([...listed].filter((count) => count > 0)).toEqual([10_000, 20_000]);
  expect(live.open[0]?.ledger.rows.size).toBe(25_000);
});
