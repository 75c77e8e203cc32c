import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { endpointOf } from "../../endpoint.ts";
import { comparingRows, copyWith } from "../../sync/testing/history.ts";
import { comparedWarnings, start, synced } from "../../sync/testing/running-unit.ts";
import { onDuplicate, testSubtask } from "../../testing/subtask.ts";
import { loadCopyState } from "../copy-store.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { createDumpUnit } from "../dump/dump-unit.ts";
import { createLoadUnit } from "../dump/load-unit.ts";
import { everyType, never, world } from "../testing/fixture.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMysql(world, { release: "mysql-8" }), startMariadb(world)]);
});
afterAll(() => Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose]()]));

async function fill(inSource: string, inTarget = "DO 0"): Promise<void> {
  const drops = ["d", "dm_meta", "skein_mark"].map((schema) => `DROP DATABASE IF EXISTS ${schema};`).join("");
  const empty = `${drops} CREATE DATABASE d CHARSET utf8mb4; USE d`;
  await source.sql(`${empty}; SET sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+00:00'; ${inSource}`);
  await target.sql(`${empty}; ${inTarget}`);
}

async function findings(config = comparingRows(testSubtask(source, target, { mode: "full" })), inWorld = world): Promise<string[]> {
  await using copy = createCopyUnit(inWorld, config, { worker: "w" });
  await copy.run(never);
  const status = copy.status();
  if (status.kind !== "Load") throw new Error(`the unit is ${status.kind}`);
  return (status.load.warnings ?? []).filter(({ code }) => code === 34035).map(({ detail }) => detail);
}

const valuesUpTo = (count: number) => Array.from({ length: count }, (_, id) => `(${id})`).join();

const staleValue = `CREATE TABLE t (id INT PRIMARY KEY, a VARCHAR(9) COLLATE utf8mb4_general_ci, g INT AS (a = 'x') STORED);
  INSERT t (id, a) VALUES (1, 'X'); ALTER TABLE t MODIFY a VARCHAR(9) COLLATE utf8mb4_bin`;

test("a stored value that the target computes anew is reported, unless comparisons are off", async () => {
  await fill(staleValue);
  expect(await findings()).toEqual([expect.stringContaining("`d`.`t` differ in the target (1 found)")]);
  await fill(staleValue);
  expect(await findings(testSubtask(source, target, { mode: "full" }))).toEqual([]);
});

/** Only one row, beyond the first sample and below the highest keys, has a value that the target computes differently. */
const largeStale = `CREATE TABLE t (id INT PRIMARY KEY, n INT DEFAULT 0, a VARCHAR(9) COLLATE utf8mb4_general_ci, g INT AS (a = 'x') STORED);
  INSERT t (id) VALUES ${valuesUpTo(25_000)}; UPDATE t SET a = 'X' WHERE id = 21000; ALTER TABLE t MODIFY a VARCHAR(9) COLLATE utf8mb4_bin`;
const staleRow = expect.stringContaining('(1 found), such as id="21000": different: g is "1" in the source and "0" in the target');

test("a generated column is compared in every row although the source is busy", async () => {
  await fill(largeStale);
  const at = async (point: string) => {
    if (point === "target:commit") await source.sql("UPDATE d.t SET n = n + 1, a = CONCAT(n) WHERE id < 3");
  };
  expect(await findings(undefined, { ...world, faults: { at } })).toEqual([staleRow]);
});

test("a load compares generated columns with the source", async () => {
  await fill(largeStale);
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-computed-`);
  const usual = comparingRows(testSubtask(source, target, { mode: "dump" }));
  const config = { ...usual, loader: { ...usual.loader, dir: `${folder.path}/dump` } };
  await using dump = createDumpUnit(world, config);
  await dump.run(never);
  await source.sql("UPDATE d.t SET a = 'x' WHERE id = 1; DELETE FROM d.t WHERE id = 2");
  await using load = createLoadUnit(world, { ...config, mode: "load" }, { worker: "w" });
  await load.run(never);
  expect(load.status()).toMatchObject({ load: { warnings: expect.arrayContaining([expect.objectContaining({ detail: staleRow })]) } });
});

/** The warnings about rows once replication has compared its tables. The source runs `between` after the copy, and `meanwhile` until then. */
async function findingsOfAll(between = "DO 0", meanwhile?: string, change: Partial<SubtaskConfig> = {}): Promise<string[]> {
  const config = comparingRows(testSubtask(source, target, { mode: "all", meta: null, ...change }));
  // A second call meets the marker table that the first has replicated.
  await copyWith(onDuplicate(config, "replace"));
  await source.sql(between);
  await using reader = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const running = start(config, "w", world, await loadCopyState(reader, config, "mysql"));
  await using _ = { [Symbol.asyncDispose]: running.kill };
  await synced(running, config);
  const state = { isCompared: false };
  const warnings = comparedWarnings(running).finally(() => Object.assign(state, { isCompared: true }));
  if (meanwhile !== undefined) while (!state.isCompared) await source.sql(meanwhile);
  return (await warnings).filter(({ code }) => code === 36173 || code === 36174).map(({ detail }) => detail);
}

test("replication begins by comparing a generated column in every row", async () => {
  await fill(largeStale);
  expect(await findingsOfAll()).toEqual([staleRow]);
});

test.each([
  ["DO 0", [expect.stringContaining('(1 found), such as id="21000": missing in the target')]],
  ["DELETE FROM d.t WHERE id = 21000", []],
])("replication of a busy table looks for the rows that a unique key has overwritten in the copy: %s", async (between, expected) => {
  const create = "CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE) CHARSET latin1";
  await fill(`${create}; INSERT t (id) VALUES ${valuesUpTo(25_000)}; UPDATE t SET u = id WHERE id > 21000`, create);
  // The target gets this row's value twice, as from a source that was filled with unique_checks = 0.
  await target.sql("CREATE TRIGGER d.g BEFORE INSERT ON d.t FOR EACH ROW SET NEW.u = IF(NEW.id = 21000, 21001, NEW.u)");
  expect(await findingsOfAll(between, "INSERT d.t (id) SELECT MAX(id) + 1 FROM d.t")).toEqual(expected);
});

test.each([
  ["1", [expect.stringContaining("a unique key took 1 of the copied rows for duplicates")]],
  ["NEW.u", []],
])("the rows of a small table that is never compared are counted after the copy: u = %s", async (value, expected) => {
  const create = "CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE) CHARSET latin1";
  await fill(
    `${create}; INSERT t VALUES (1, 1), (2, 2)`,
    `${create}; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.u = ${value}`,
  );
  const filters = [{ schemaPattern: "d", tablePattern: "t", events: ["update"], sqlPatterns: [], action: "Ignore" as const }];
  expect(await findingsOfAll("DO 0", undefined, { filters })).toEqual(expected);
});

test("a difference stays reported while the rows that have it come and go", async () => {
  const create = (value: number) => `CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, g INT AS (${value}) STORED) CHARSET latin1`;
  await fill(`${create(1)}; INSERT t () VALUES (), ()`, create(2));
  expect(await findingsOfAll()).toHaveLength(1);
  expect(await findingsOfAll("DO 0", "INSERT d.t () VALUES (); DELETE FROM d.t ORDER BY id LIMIT 1")).toHaveLength(1);
});

test("the first and last rows of a large table are compared", async () => {
  const create = "CREATE TABLE t (id INT PRIMARY KEY, a INT DEFAULT 0)";
  const rows = valuesUpTo(25_000);
  await fill(
    `${create}; INSERT t (id) VALUES ${rows}`,
    `${create}; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.a = NEW.id IN (0, 24999)`,
  );
  expect(await findings()).toEqual([expect.stringContaining("(2 found)")]);
});

test("rows that are missing in the middle of a large table are found by their count", async () => {
  const create = "CREATE TABLE t (id INT PRIMARY KEY)";
  const rows = valuesUpTo(50_000);
  await fill(
    `${create}; INSERT t VALUES ${rows}`,
    `${create}; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.id = NEW.id - (NEW.id = 30000)`,
  );
  expect(await findings()).toEqual([expect.stringContaining("50000 rows in the source, and 49999 in the target")]);
});

test.each([
  ["CONCAT(NEW.id)", []],
  ["'same'", [expect.stringContaining("3 rows were read, and the target has 1")]],
])("rows that a unique key overwrites are counted although the source is busy: %s", async (email, expected) => {
  const create = "CREATE TABLE t (id INT PRIMARY KEY, email VARCHAR(9) CHARSET latin1 UNIQUE)";
  await fill(
    `${create}; INSERT t VALUES (1, '1'), (2, '2'), (3, '3')`,
    `${create}; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.email = ${email}`,
  );
  const at = async (point: string) => {
    if (point === "target:commit" && (await target.sql("SELECT 1 FROM d.t")).length > 0) await source.sql("UPDATE d.t SET id = id + 10");
  };
  expect(await findings(undefined, { ...world, faults: { at } })).toEqual(expected);
});

test.each([
  ["UPDATE d.t SET a = a + 1", [expect.stringContaining('(1 found), such as id="2": different: a is "0" in the source and "7"')]],
  // The name now leads to other rows, also in the snapshot.
  ["RENAME TABLE d.t TO d.x, d.u TO d.t, d.x TO d.u", []],
])("rows are compared in the snapshot, although the source goes on with %s", async (sql, expected) => {
  const create = "CREATE TABLE t (id INT PRIMARY KEY, a INT DEFAULT 0)";
  const trigger = "CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.a = IF(NEW.id = 2, 7, NEW.a)";
  await fill(
    `${create}; CREATE TABLE u LIKE t; INSERT t (id) VALUES (1), (2); INSERT u (id) VALUES (3)`,
    expected.length > 0 ? `${create}; ${trigger}` : create,
  );
  const at = async (point: string) => void (point === "copy:sample" && (await source.sql(sql)));
  expect(await findings(undefined, { ...world, faults: { at } })).toEqual(expected);
});

test("values of every type and rows that were there before are no difference", async () => {
  await fill(`${everyType} CREATE TABLE t SELECT 1 a`, "CREATE TABLE t SELECT 1 a UNION SELECT 2");
  expect(await findings(onDuplicate(comparingRows(testSubtask(source, target, { mode: "full" })), "replace"))).toEqual([]);
});

test("a change of the source after the snapshot is no difference", async () => {
  await fill("CREATE TABLE t SELECT 1 a");
  await findings();
  await source.sql("UPDATE d.t SET a = 2");
  expect(await findings()).toEqual([]);
});

test.each([false, true])("a table without key and transactions is counted; a surplus row: %s", async (hasSurplus) => {
  await fill("CREATE TABLE t (a INT) ENGINE=MyISAM; INSERT t VALUES (1)");
  const doubling = "INSERT d.t SELECT MIN(a) FROM d.t HAVING COUNT(*) = 1";
  const at = async (point: string) => void (hasSurplus && point === "target:commit" && (await target.sql(doubling).catch(() => [])));
  await using copy = createCopyUnit({ ...world, faults: { at } }, testSubtask(source, target, { mode: "full" }), { worker: "w" });
  await copy.run(never);
  expect(copy.status()).toMatchObject({ load: { warnings: hasSurplus ? [{ code: 34036 }] : [] } });
});

test.each([
  ["before", "full"],
  ["during", "full"],
  ["before", "all"],
] as const)("a trigger that the target has only %s the copy of its rows is reported in mode %s", async (when, mode) => {
  const create = "CREATE TABLE t (id INT PRIMARY KEY) CHARSET latin1";
  const trigger = "CREATE TRIGGER IF NOT EXISTS d.g BEFORE INSERT ON d.t FOR EACH ROW SET @a = 1";
  await fill(`${create}; INSERT t VALUES (1)`, when === "before" ? `${create}; ${trigger}` : create);
  let calls = 0;
  // The first call comes before the copy has looked at the target.
  const pace = async () => {
    if (++calls > 1) await target.sql(when === "before" ? "DROP TRIGGER IF EXISTS d.g" : trigger);
  };
  await using copy = createCopyUnit(world, testSubtask(source, target, { mode }), { worker: "w", pace });
  await copy.run(never);
  expect(copy.status()).toMatchObject({ load: { warnings: [{ code: 26112 }] } });
});
