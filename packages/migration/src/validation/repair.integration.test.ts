import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { catchUp, comparingRows, prepare, skipNext } from "../sync/testing/history.ts";
import { comparedWarnings, never, start, synced, world } from "../sync/testing/running-unit.ts";
import { subtaskStatus } from "../worker/status.ts";
import { repair } from "./repair.ts";

function runningTask(config: SubtaskConfig) {
  const running = start(config);
  const state = { stage: "Running", result: null } as const;
  const status = async () => subtaskStatus({ name: config.name, state, step: "sync", unit: running.unit.status(), epoch: 1 });
  return { world, subtasks: [config], status, running, [Symbol.asyncDispose]: running.kill } as const;
}

test("a repair sets members of an ENUM or SET that their names do not tell apart", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const copied = `SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, size ENUM('m', 'M'), marks SET('e', 'é'), state ENUM('a', ''))
    CHARSET latin1 COLLATE latin1_german1_ci; INSERT INTO t VALUES (1, 2, 2, 2)`;
  const config = await prepare(source, target, { copied, logged: "DO 0" });
  await target.sql("SET sql_mode = ''; UPDATE d.t SET size = 1, marks = 1, state = 0");
  await using task = runningTask(config);
  await synced(task.running, config);

  const { plan } = await repair(task, { allRows: true, apply: "" }, never);
  expect(await repair(task, { allRows: true, apply: plan }, never)).toMatchObject({ repaired: 1, remaining: [] });
  expect(await target.sql("SELECT size + 0 size, marks + 0 marks, state + 0 state FROM d.t")).toEqual([
    { size: "2", marks: "2", state: "2" },
  ]);
});

test("a repair that exceeds the target's packet size says so, and works once that is raised", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const copied = "CREATE TABLE t (a LONGTEXT, b LONGTEXT); INSERT t VALUES (REPEAT('a', 700000), REPEAT('b', 700000))";
  const config = await prepare(source, target, { copied, logged: "DO 0" });
  await target.sql("DELETE FROM d.t; SET GLOBAL max_allowed_packet = 1048576");
  await using task = runningTask(config);
  await synced(task.running, config);

  const { plan } = await repair(task, { allRows: true, apply: "" }, never);
  await expect(repair(task, { allRows: true, apply: plan }, never)).rejects.toMatchObject({ code: 43115 });
  await target.sql("SET GLOBAL max_allowed_packet = 4194304");
  expect(await repair(task, { allRows: true, apply: plan }, never)).toMatchObject({ repaired: 1, remaining: [] });
});

test("one repair writes tables with and without transactions in a MySQL with GTIDs", async () => {
  await using source = await startMariadb(world);
  await using target = await startMysql(world, { gtid: true });
  const copied = "CREATE TABLE a (id INT PRIMARY KEY); INSERT a VALUES (1); CREATE TABLE m ENGINE MyISAM SELECT * FROM a";
  const config = await prepare(source, target, { copied, logged: "DO 0" });
  await target.sql("UPDATE d.a SET id = 2; UPDATE d.m SET id = 2");
  await using task = runningTask(config);
  await synced(task.running, config);

  const { plan } = await repair(task, { allRows: true, apply: "" }, never);
  expect(await repair(task, { allRows: true, apply: plan }, never)).toMatchObject({ repaired: 4, remaining: [] });
});

describe("rows that only the target has", () => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
  });
  afterAll(async () => {
    await source[Symbol.asyncDispose]();
    await target[Symbol.asyncDispose]();
  });
  const ignoring = (tablePattern: string, event: string): Partial<SubtaskConfig> => ({
    filters: [{ schemaPattern: "d", tablePattern, events: [event], sqlPatterns: [], action: "Ignore" }],
  });
  const route = { schemaPattern: "d", tablePattern: "shard*", targetSchema: "d", targetTable: "t" };
  const merging = { routes: [{ ...route, extractTable: null, extractSchema: null, extractSource: null }] };
  const ids = async () => (await target.sql("SELECT id FROM d.t ORDER BY id")).map(({ id }) => id).join();

  test.each([
    ["a filter", ignoring("former_name", "truncate table"), false],
    ["a filter", { filteredTables: ["`d`.`former_name`"] }, false],
    ["a shard that is gone", merging, false],
    ["source s2, which has left", {}, true],
  ])("are deleted only on request if they may come from %s", async (reason, settings, hasLeft) => {
    const copied = "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1), (2)";
    const config = { ...(await prepare(source, target, { copied, logged: "DO 0" })), ...settings };
    await target.sql("UPDATE d.t SET id = 7 WHERE id = 2");
    if (hasLeft) await target.sql(`UPDATE dm_meta.${config.name}_copy_table SET id = 's2'`);
    await using task = runningTask(config);
    await synced(task.running, config);
    const repairWith = async (deleteExtra: boolean) => {
      const { plan } = await repair(task, { allRows: true, deleteExtra, apply: "" }, never);
      return await repair(task, { allRows: true, deleteExtra, apply: plan }, never);
    };

    expect((await repairWith(false)).remaining).toEqual([expect.stringMatching(`id="7".*${reason}.*--delete-extra`)]);
    expect(await ids()).toBe("1,2,7");
    expect((await repairWith(true)).remaining).toEqual([]);
    expect(await ids()).toBe("1,2");
  });

  test.each(["a former filter", "`binlog skip`"])("are protected if %s has kept them, until a repair finds none", async (reason) => {
    const isSkipped = reason.includes("skip");
    const copied = "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(9)); INSERT t VALUES (7, '')";
    const config = await prepare(source, target, { copied, logged: isSkipped ? "DO 0" : "DELETE FROM t" });
    if (!isSkipped) await catchUp({ ...config, ...ignoring("t", "delete") });
    await using task = runningTask(config);
    await (isSkipped ? skipNext(task.running, config, source, "TRUNCATE d.t") : synced(task.running, config));

    const { plan, remaining } = await repair(task, { allRows: true, apply: "" }, never);
    expect({ plan, remaining }).toEqual({ plan: "", remaining: [expect.stringMatching(`id="7".*${reason}.*--delete-extra`)] });
    const asked = { allRows: true, deleteExtra: true };
    await repair(task, { ...asked, apply: (await repair(task, { ...asked, apply: "" }, never)).plan }, never);
    await source.sql("INSERT d.t VALUES (1, 'abcdefgh'); SET sql_mode = ''; ALTER TABLE d.t MODIFY s VARCHAR(3)");
    await synced(task.running, config);
    expect(await target.sql("SELECT * FROM d.t")).toEqual([{ id: "1", s: "abc" }]);
  });

  test("stay protected in a table that the source has dropped, although a repair finds all others equal", async () => {
    const copied = "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (7); CREATE TABLE u LIKE t";
    const config = await prepare(source, target, { copied, logged: "DO 0" });
    await using task = runningTask(config);
    await skipNext(task.running, config, source, "DROP TABLE d.t");
    expect(await repair(task, { allRows: true, apply: "" }, never)).toMatchObject({ plan: "", remaining: [] });
    await source.sql("DROP TABLE IF EXISTS d.t");
    expect((await task.running.ended).error).toMatchObject({ code: 36061 });
    expect(await ids()).toBe("7");
  });

  test.each([
    ["DOUBLE PRIMARY KEY", "DOUBLE PRIMARY KEY"],
    ["INT PRIMARY KEY", "VARCHAR(9) PRIMARY KEY"],
    ["TEXT", "TEXT"],
  ])("stay while others are repaired, although no row is found by a %s that the target has as %s", async (own, there) => {
    const prepared = `CREATE TABLE t (id ${there}, v INT)`;
    const copied = `CREATE TABLE t (id ${own}, v INT); INSERT t VALUES (1, 0), (2, 0), (3, 0)`;
    const config = { ...(await prepare(source, target, { prepared, copied, logged: "DO 0" })), ...ignoring("t", "truncate table") };
    await target.sql("UPDATE d.t SET id = 7 WHERE id = 2; INSERT d.t VALUES (8, 0)");
    const hasKey = own !== "TEXT";
    if (hasKey) await target.sql("UPDATE d.t SET v = 1 WHERE id = 3");
    await using task = runningTask(config);
    await synced(task.running, config);
    const repairWith = async (deleteExtra: boolean) => {
      const { plan } = await repair(task, { allRows: true, deleteExtra, apply: "" }, never);
      return await repair(task, { allRows: true, deleteExtra, apply: plan }, never);
    };

    const { lines, remaining } = await repairWith(false);
    expect(lines[0]).toBe(`\`d\`.\`t\`: insert 1${hasKey ? ", overwrite 1" : ""}`);
    expect(remaining).toEqual([expect.stringMatching(/only in the target.*--delete-extra/)]);
    expect(await ids()).toBe("1,2,3,7,8");
    expect(await repairWith(true)).toMatchObject({ repaired: 2, remaining: [] });
    expect(await ids()).toBe("1,2,3");
  });

  test("stay if the target's wider key lets them share the source's key with a missing row", async () => {
    const prepared = "CREATE TABLE t (id INT, year INT, v INT, PRIMARY KEY (id, year))";
    const copied = "CREATE TABLE t (id INT PRIMARY KEY, year INT NOT NULL, v INT); INSERT t VALUES (1, 2022, 0)";
    const config = { ...(await prepare(source, target, { prepared, copied, logged: "DO 0" })), ...ignoring("t", "truncate table") };
    await target.sql("UPDATE d.t SET year = 2020; INSERT d.t VALUES (1, 2021, 0)");
    await using task = runningTask(config);
    await synced(task.running, config);

    const { plan } = await repair(task, { allRows: true, apply: "" }, never);
    expect(await repair(task, { allRows: true, apply: plan }, never)).toMatchObject({ repaired: 1 });
    expect(await target.sql("SELECT GROUP_CONCAT(year ORDER BY year) years FROM d.t")).toEqual([{ years: "2020,2021,2022" }]);
  });

  test("lend no values to others: each repaired row keeps its own in a column that only the target has", async () => {
    const prepared = "CREATE TABLE t (id DOUBLE PRIMARY KEY, v INT, note INT)";
    const copied = "CREATE TABLE t (id DOUBLE PRIMARY KEY, v INT); INSERT t VALUES (1, 0), (2, 0), (3, 0)";
    const config = await prepare(source, target, { prepared, copied, logged: "DO 0" });
    await target.sql("UPDATE d.t SET note = id, v = 9, id = IF(id = 3, 7, id)");
    await using task = runningTask(config);
    await synced(task.running, config);

    const { plan } = await repair(task, { allRows: true, apply: "" }, never);
    const { lines, remaining } = await repair(task, { allRows: true, apply: plan }, never);
    expect(lines.join("\n")).toMatch(/delete 1, insert 1, overwrite 2[^]*id="7".*only in the target/);
    expect(remaining).toEqual([]);
    expect((await target.sql("SELECT note FROM d.t ORDER BY id")).map(({ note }) => note)).toEqual(["1", "2", null]);
  });

  test("that have exchanged unique values, and cannot be replaced, stop a repair until one has a free value", async () => {
    const prepared = "CREATE TABLE t (id INT PRIMARY KEY, v INT UNIQUE, note INT)";
    const copied = "CREATE TABLE t (id INT PRIMARY KEY, v INT UNIQUE); INSERT t VALUES (1, 1), (2, 2)";
    const config = await prepare(source, target, { prepared, copied, logged: "DO 0" });
    await target.sql("UPDATE d.t SET v = NULL, note = id; UPDATE d.t SET v = 3 - id");
    await using task = runningTask(config);
    await synced(task.running, config);
    const repairAll = async () =>
      repair(task, { allRows: true, apply: (await repair(task, { allRows: true, apply: "" }, never)).plan }, never);

    await expect(repairAll()).rejects.toThrow(/code=43116.*`d`.`t`.*Duplicate entry '1'/);
    await target.sql("UPDATE d.t SET v = 9 WHERE v = 1");
    expect(await repairAll()).toMatchObject({ repaired: 2, remaining: [] });
    expect(await target.sql("SELECT id FROM d.t WHERE v = id AND note = id")).toHaveLength(2);
  });

  test("are counted one by one, as are missing ones, if no key tells them apart", async () => {
    const copied = "CREATE TABLE t (id INT); INSERT t VALUES (1), (1), (1)";
    const config = await prepare(source, target, { copied, logged: "DO 0" });
    await target.sql("UPDATE d.t SET id = 7");
    await using task = runningTask(config);
    await synced(task.running, config);

    const { plan, lines } = await repair(task, { allRows: true, apply: "" }, never);
    expect(lines[0]).toBe("`d`.`t`: delete 3, insert 3");
    expect(await repair(task, { allRows: true, apply: plan }, never)).toMatchObject({ repaired: 6, remaining: [] });
  });

  test("are no difference in the children of a table whose deletes are filtered", async () => {
    const copied = `CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (1), (2);
      CREATE TABLE t (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE); INSERT t VALUES (1), (2)`;
    const prepared = await prepare(source, target, { copied, logged: "DELETE FROM p WHERE id = 1" });
    const config = comparingRows({ ...prepared, ...ignoring("p", "delete") });
    await using task = runningTask(config);
    await synced(task.running, config);

    expect((await comparedWarnings(task.running)).map(({ code }) => code)).not.toContain(36174);
    const { plan, remaining } = await repair(task, { allRows: true, deleteExtra: true, apply: "" }, never);
    expect(plan).toBe("");
    expect(remaining).toContain("`d`.`t` was not compared: the task filters deletes of `d`.`p`, which cascade into it");
    expect(await ids()).toBe("1,2");
  });
});

test.each([
  ["MariaDB", startMariadb, "master", "SET GLOBAL rpl_semi_sync_master_wait_point = 'AFTER_SYNC'"],
  ["MySQL", startMysql, "source", "INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'"],
] as const)("rows that wait in %s for a semi-synchronous replica are no difference", async (_name, startServer, role, setup) => {
  await using source = await startServer(world);
  await using target = await startServer(world);
  const copied = "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1), (2)";
  const config = comparingRows(await prepare(source, target, { copied, logged: "DO 0" }));
  await target.sql("DELETE FROM d.t WHERE id = 2");
  await source.sql(`${setup}; SET GLOBAL rpl_semi_sync_${role}_timeout = 170000, GLOBAL rpl_semi_sync_${role}_enabled = 1`);
  const committing = source.sql("INSERT d.t VALUES (3)");
  const isHanging = async () => (await source.sql("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_wait_sessions'"))[0]?.["Value"] === "1";
  await expect.poll(isHanging, { timeout: 30_000 }).toBe(true);
  await using task = runningTask(config);
  await expect.poll(() => target.sql("SELECT id FROM d.t WHERE id = 3"), { timeout: 30_000 }).toHaveLength(1);

  const [early, warnings] = await Promise.all([repair(task, { allRows: true, apply: "" }, never), comparedWarnings(task.running)]);
  expect(early).toMatchObject({ plan: "", remaining: ["`d`.`t`: 2 rows were changing and could not be compared"] });
  expect(warnings).toEqual([]);

  await source.sql(`SET GLOBAL rpl_semi_sync_${role}_enabled = 0`);
  await committing;
  expect((await repair(task, { allRows: true, apply: "" }, never)).lines[0]).toBe("`d`.`t`: insert 1");
});
