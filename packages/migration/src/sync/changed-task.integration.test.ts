/** A task that is started again with other settings. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { nodeWorld } from "@skein/base";
import { currentPosition, openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { subtaskFromToml, subtaskToToml } from "../config/stored.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { loadCopyState } from "../copy/copy-store.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { createDumpUnit } from "../copy/dump-unit.ts";
import { createLoadUnit } from "../copy/load-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { listWarnings } from "../target/row-warning-store.ts";
import { testSubtask } from "../testing/subtask.ts";
import { twoRows } from "./testing/corner-histories.ts";
import { catchUp, doubtsOf, dumpAndLoad, prepare, warningsOf } from "./testing/history.ts";
import { comparedWarnings, expectEqual, never, start, synced, world } from "./testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let mariadb: DatabaseServer;
let other: DatabaseServer;
let mysql: DatabaseServer;
let mysql8: DatabaseServer;
beforeAll(async () => {
  [mariadb, other, mysql, mysql8] = await Promise.all([
    startMariadb(world, { settings: { "binlog-row-metadata": "NO_LOG" } }).then((server) => servers.use(server)),
    startMariadb(world).then((server) => servers.use(server)),
    startMysql(world, { settings: { "binlog-row-metadata": "MINIMAL" }, gtid: true }).then((server) => servers.use(server)),
    startMysql(world, { release: "mysql-8", settings: { "binlog-row-metadata": "MINIMAL" } }).then((server) => servers.use(server)),
  ]);
});
afterAll(() => servers.disposeAsync());

const copyWith = async (config: SubtaskConfig) => {
  await using copy = createCopyUnit(world, config, { worker: "w1" });
  await copy.run(never);
};

test.each([
  ["copy", "UPDATE dm_meta.task_copy_table SET state = 'copying' WHERE cp_table = 't'"],
  ["load", "UPDATE dm_meta.task_loader_checkpoint SET `offset` = 0"],
])("does not replicate after half a %s", async (_name, unfinish) => {
  await dumpAndLoad(mariadb, other, twoRows);
  await other.sql(unfinish);
  await expect(catchUp(testSubtask(mariadb, other))).rejects.toMatchObject({ code: 36181 });
});

test.each([
  "TRUNCATE d.t; TRUNCATE d.u; ALTER TABLE d.t DROP KEY a",
  "DROP DATABASE d",
  "CREATE OR REPLACE TABLE d.t (k BIGINT PRIMARY KEY, a INT)",
])("copies tables again after %s in the middle of the copy", async (change) => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, a INT, KEY (a)); INSERT t VALUES (1, 1); CREATE TABLE u SELECT * FROM t";
  const config = await prepare(mariadb, other, { copied, logged: "DO 0" });
  await other.sql(`UPDATE dm_meta.task_copy_table SET state = 'copying', high_file = NULL WHERE cp_table = 't'; ${change}`);
  await copyWith({ ...config, mode: "full" });
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
  expect(await other.sql("SHOW INDEX FROM d.t")).toHaveLength(2);
  expect(JSON.stringify(await other.sql("SHOW CREATE TABLE d.t")).includes("bigint")).toBe(change.includes("BIGINT"));
});

test("after a load, warns of tables that the dump lacks, or that needed a snapshot", async () => {
  await dumpAndLoad(mariadb, other, `${twoRows}; CREATE TABLE loose (a INT); CREATE TABLE unseen (a INT PRIMARY KEY)`);
  await mariadb.sql("INSERT d.loose VALUES (1); DELETE FROM d.t");
  const [end] = await mariadb.sql("SHOW MASTER STATUS");
  await other.sql(`DELETE FROM dm_meta.task_copy_table WHERE cp_table = 'unseen';
      UPDATE dm_meta.task_copy_table SET high_pos = ${end?.["Position"]} WHERE cp_table <> ''`);
  await mariadb.sql("CREATE TABLE d.late (a INT PRIMARY KEY); RENAME TABLE d.late TO d.later; CREATE TABLE d.late LIKE d.t");
  const config = testSubtask(mariadb, other, { mode: "load&sync" });
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  await catchUp(config, world, await loadCopyState(connection, config, "mariadb", never));
  expect((await listWarnings(connection, config, never)).map(({ warning }) => warning.detail).sort()).toEqual([
    expect.stringMatching(/`loose`.*not a snapshot/),
    expect.stringMatching(/`unseen`.*the dump lacks it/),
  ]);
});

test("warns if its `meta` lies before the copy", async () => {
  const { meta } = await prepare(mariadb, other, { copied: "CREATE TABLE t (a INT)", logged: "INSERT t VALUES (1)" });
  await other.sql("DROP DATABASE dm_meta; DROP DATABASE d");
  await using copy = createCopyUnit(world, testSubtask(mariadb, other, { mode: "full" }), { worker: "w1" });
  await copy.run(never);
  expect(await doubtsOf(testSubtask(mariadb, other, { meta }))).toMatchObject([{ code: 36171 }]);
});

test("warns if its `meta` lies after the copy", async () => {
  const config = await prepare(mariadb, other, { copied: twoRows, logged: "DELETE FROM t LIMIT 1" });
  await using connection = await openConnection(world, endpointOf(config.from), { mode: "text" });
  const { file, offset } = await currentPosition(connection);
  const meta = { binlogName: file, binlogPos: offset, binlogGtid: "" };
  expect(await warningsOf({ ...config, meta })).toMatchObject([{ code: 36183 }, { code: 36174 }]);
});

test.each([
  ["all", true, "copying", 32031],
  ["all", false, "copying", 36102],
  ["all", false, "waiting", 36102],
  ["full", false, "copying", 32031],
  ["full", false, "waiting", 32031],
] as const)(
  "in mode %s with enable-gtid %s, does not read a %s table on a server that is behind",
  async (mode, enableGtid, state, code) => {
    for (const source of [mysql8, mysql]) await prepare(source, other, { copied: "DO 0", logged: twoRows });
    await other.sql("DROP DATABASE dm_meta");
    await copyWith(testSubtask(mysql, other, { mode, enableGtid }));
    await other.sql(`UPDATE dm_meta.task_copy_table SET state = '${state}', high_file = NULL WHERE cp_table = 't'`);
    await expect(copyWith(testSubtask(mysql8, other, { mode, enableGtid }))).rejects.toMatchObject({ code });
  },
);

test("does not read a table on a MariaDB server that has other transactions under the copy's numbers", async () => {
  await using first = await startMariadb(world);
  await using diverged = await startMariadb(world);
  for (const source of [diverged, first]) await prepare(source, other, { copied: twoRows, logged: "DO 0" });
  await diverged.sql("DELETE FROM d.t");
  await other.sql("UPDATE dm_meta.task_copy_table SET state = 'copying', high_file = NULL WHERE cp_table = 't'");
  await expect(copyWith(testSubtask(diverged, other, { mode: "full" }))).rejects.toMatchObject({ code: 32031 });
});

test("becomes incremental only after it has passed the copy", async () => {
  const incremental = await prepare(mariadb, other, { copied: twoRows, logged: "DELETE FROM t LIMIT 1" });
  const config = { ...incremental, mode: "all" as const };
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  await catchUp(config, world, await loadCopyState(connection, config, "mariadb", never));
  await other.sql("UPDATE dm_meta.task_copy_table SET high_pos = high_pos + 1000000");
  await expect(catchUp(incremental)).rejects.toMatchObject({ code: 36181 });
  await other.sql("UPDATE dm_meta.task_copy_table SET high_pos = high_pos - 1000000");
  await catchUp(incremental);
});

test("warns if it was incremental, and now asks for a copy that it does not make", async () => {
  const config = await prepare(mariadb, other, { copied: twoRows, logged: "DO 0" });
  await catchUp(config);
  expect(await warningsOf({ ...config, mode: "all" })).toMatchObject([{ code: 26119 }]);
});

test("copies a table by another plan only if it has no rows yet", async () => {
  await prepare(mariadb, other, { copied: "", logged: twoRows });
  const config = testSubtask(mariadb, other, { mode: "full" });
  const where = (condition: string) => copyWith({ ...config, dumper: { ...config.dumper, where: condition } });
  await where("1 = 0");
  await where("");
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
  await expect(where("k = 1")).rejects.toMatchObject({ code: 36181 });
});

test.each(["DO 0", "INSERT t VALUES (1, 1, 2)"])("reads a table anew that was altered outside the task, after %s", async (logged) => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY, x INT, y INT)", logged });
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const copy = await loadCopyState(connection, config, "mariadb");
  await catchUp(config, world, copy);
  for (const server of [mariadb, other]) await server.sql("ALTER TABLE d.t MODIFY y INT AFTER id");
  await catchUp({ ...config, blockAllowList: { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "t" }] } }, world, copy);
  await mariadb.sql("INSERT d.t (id, x, y) VALUES (2, 10, 20)");
  await catchUp(config, world, copy);
  expect(await other.sql("SELECT x, y FROM d.t WHERE id = 2")).toEqual([{ x: "10", y: "20" }]);
});

const columns = "id INT PRIMARY KEY, e ENUM('a', 'b'), x INT, y INT, s TEXT CHARSET latin1";
const reordering = "MODIFY e ENUM('new', 'a', 'b'), MODIFY y INT AFTER e";

test.each([
  ["Skip", [], `CREATE TABLE n (${columns}); ALTER TABLE n ${reordering}; RENAME TABLE t TO o, n TO t`],
  ["Replace", ["ALTER TABLE d.t COMMENT 'by hand'"], `ALTER TABLE t ${reordering}, ADD UNIQUE (x)`],
] as const)("reads rows as the source logs them after %s", async (op, sqls, statement) => {
  const logged = "INSERT t (id, x) VALUES (1, 1)";
  const usual = await prepare(mariadb, other, { copied: `CREATE TABLE t (${columns})`, logged });
  const config = { ...usual, blockAllowList: { ...usual.blockAllowList, ignoreTables: [{ schema: "d", table: "n" }] } };
  await catchUp(config);
  await mariadb.sql(`USE d; ${statement}; INSERT t (id, e, x, y) VALUES (2, 'a', 10, 20)`);
  await other.sql("INSERT d.t (id, x) VALUES (9, 1)");
  const stopped = start(config);
  expect((await stopped.ended).error).toMatchObject({ message: expect.stringMatching(/ADD UNIQUE|RENAME TABLE/) });
  await other.sql(`ALTER TABLE d.t ${reordering}`);
  await stopped.unit.handleError({ op, binlogPos: "", sqls });
  await catchUp(config);
  expect(await other.sql("SELECT e, x, y FROM d.t WHERE id = 2")).toEqual([{ e: "a", x: "10", y: "20" }]);
});

test("warns of a structure that an ALTER outside the binlog has outdated", async () => {
  const config = await prepare(mariadb, other, { copied: `CREATE TABLE t (${columns})`, logged: "INSERT t (id) VALUES (1)" });
  expect(await doubtsOf(config)).toEqual([]);
  for (const server of [mariadb, other])
    await server.sql(`SET sql_log_bin = 0; ALTER TABLE d.t ${reordering}, MODIFY s TEXT CHARSET utf8mb4`);
  expect(await doubtsOf(config)).toMatchObject([{ code: 36187, detail: expect.stringContaining("in e, y, x, s") }]);
});

test("repeats the cascades that a promoted replica got from an older primary, between those that it logs", async () => {
  await using replica = await startMysql(world, { settings: { "gtid-mode": "OFF_PERMISSIVE" } });
  const copied = `CREATE TABLE t (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE);
    INSERT t VALUES (1, NULL), (2, 1), (3, NULL), (4, 3), (5, NULL)`;
  const { meta } = await prepare(mysql8, other, { copied, logged: "DELETE FROM t WHERE id = 1" });
  const [end] = await mysql8.sql("SHOW MASTER STATUS");
  const logged = `INSERT t VALUES (6, 1);
    CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ${mysql8.port}, SOURCE_USER = '${mysql8.user}',
      SOURCE_PASSWORD = '${mysql8.password}', GET_SOURCE_PUBLIC_KEY = 1, SOURCE_SSL = 0,
      SOURCE_LOG_FILE = '${meta?.binlogName}', SOURCE_LOG_POS = ${meta?.binlogPos}, SOURCE_AUTO_POSITION = 0;
    START REPLICA; DO SOURCE_POS_WAIT('${end?.["File"]}', ${end?.["Position"]}, 30); STOP REPLICA; RESET REPLICA ALL;
    DELETE FROM t WHERE id = 3`;
  await catchUp(await prepare(replica, other, { copied, logged }));
  expect(await other.sql("SELECT id FROM d.t")).toEqual([{ id: "5" }]);
});

test("warns of a member that was renamed outside the binlog", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, e ENUM('a'))",
    logged: "INSERT t (id) VALUES (1)",
  });
  await catchUp(config);
  for (const server of [mariadb, other]) await server.sql("SET sql_log_bin = 0; ALTER TABLE d.t MODIFY e ENUM('b')");
  expect(await doubtsOf(config)).toMatchObject([{ code: 36187 }]);
});

test.each([
  ["PRIMARY KEY", []],
  ["UNIQUE", [36173]],
])("a deleted row that was its own parent by a %s gives the warnings %j", async (key, codes) => {
  const copied = `CREATE TABLE t (id INT ${key}, p INT, FOREIGN KEY (p) REFERENCES t (id) ON DELETE SET NULL); INSERT t VALUES (1, 1)`;
  const warnings = await doubtsOf(await prepare(mysql, mysql8, { copied, logged: "DELETE FROM t" }));
  expect(warnings.map(({ code }) => code)).toEqual(codes);
  expect(await mysql8.sql("SELECT id FROM d.t")).toHaveLength(codes.length);
});

test("a copy and a load store a warning for a table that had rows, which ends when all rows are equal", async () => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY) SELECT 1 k; CREATE TABLE u LIKE t";
  const config = await prepare(mariadb, other, { prepared: copied, copied, logged: "DO 0" });
  expect(await doubtsOf(config)).toMatchObject([{ code: 26113, detail: expect.stringContaining("`t`") }]);
  expect(await warningsOf(config)).toEqual([]);
  await dumpAndLoad(mariadb, other, copied, copied);
  expect(await doubtsOf(testSubtask(mariadb, other))).toMatchObject([{ code: 26113 }]);
});

test("after a full task, warns of tables that it left out", async () => {
  const config = await prepare(mariadb, other, { copied: twoRows, logged: "CREATE TABLE late LIKE t" });
  await other.sql("DELETE FROM dm_meta.task_copy_table WHERE cp_table = 't'");
  expect(await doubtsOf(config)).toMatchObject([{ code: 36173, detail: expect.stringMatching(/`t`.*only later changes/) }]);
});

test("under another source id, warns of the rows that it copied under the first", async () => {
  const config = { ...(await prepare(mariadb, other, { copied: "CREATE TABLE t SELECT 1 a", logged: "DO 0" })), sourceId: "anew" };
  await copyWith({ ...config, mode: "full" });
  expect(await doubtsOf(config)).toMatchObject([{ code: 26113 }]);
});

const ruleFor = (events: string[], action: "Ignore" | "Error") => ({
  schemaPattern: "d",
  tablePattern: "t",
  events,
  sqlPatterns: [],
  action,
});

test.each([
  ["ALTER TABLE t DROP PRIMARY KEY, ADD id INT AUTO_INCREMENT PRIMARY KEY", /36061.*other numbers/],
  ["ALTER TABLE t MODIFY n INT AUTO_INCREMENT UNIQUE", /36061.*other numbers/],
  ["ALTER IGNORE TABLE t ADD UNIQUE (v)", /36061.*other duplicates/],
  ["SET sql_mode = ''; ALTER TABLE t MODIFY s VARCHAR(3)", /10006.*column 's'/],
  ["SET sql_mode = ''; ALTER TABLE t MODIFY s VARCHAR(20)", null],
  ["SET sql_mode = ''; ALTER TABLE t MODIFY s VARCHAR(70000)", null],
  ["ALTER IGNORE TABLE t ADD CHECK (k > 1)", /36061.*break the new rule/],
  ["ALTER TABLE t MODIFY k INT AUTO_INCREMENT", null],
  ["ALTER IGNORE TABLE t ADD KEY (v)", null],
])("a row that a filter has kept is not changed by %s", async (alter, problem) => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, v INT, n INT, s VARCHAR(9)); INSERT t VALUES (1, 5, NULL, 'abcdefgh')";
  const logged = `DELETE FROM t; INSERT t VALUES (2, 5, NULL, 'a'); ${alter}`;
  const migration = catchUp({ ...(await prepare(mariadb, other, { copied, logged })), filters: [ruleFor(["delete"], "Ignore")] });
  await (problem === null ? migration : expect(migration).rejects.toThrow(problem));
  expect(await other.sql("SELECT k, n, s FROM d.t ORDER BY k")).toEqual([
    { k: "1", n: null, s: "abcdefgh" },
    { k: "2", n: null, s: "a" },
  ]);
});

test("nor is it deleted with a value that the partitions no longer list", async () => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY) PARTITION BY LIST (k) (PARTITION p VALUES IN (1, 2)); INSERT t VALUES (1)";
  const logged = "DELETE FROM t; ALTER TABLE t REORGANIZE PARTITION p INTO (PARTITION p VALUES IN (2))";
  const config = { ...(await prepare(mariadb, other, { copied, logged })), filters: [ruleFor(["delete"], "Ignore")] };
  await expect(catchUp(config)).rejects.toThrow(/36061.*no longer listed/);
});

test("an operator's statement passes the filter that stopped the task, but has to name a migrated table", async () => {
  const usual = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY, x INT)", logged: "ALTER TABLE t DROP x" });
  const config = { ...usual, filters: [ruleFor(["drop column"], "Error")], blockAllowList: { ...usual.blockAllowList, doDbs: ["d"] } };
  for (const [error, instead] of [
    [/36015/, "ALTER TABLE typo.t DROP x"],
    [/36061.*`typo`.`t`, which the task does not migrate/, "RENAME TABLE d.t TO archive.t"],
    [/36061.*`archive`.`t`, which the task does not migrate/, "ALTER TABLE d.t DROP x"],
  ] as const) {
    const stopped = start(config);
    expect((await stopped.ended).error).toMatchObject({ message: expect.stringMatching(error) });
    await stopped.unit.handleError({ op: "Replace", binlogPos: "", sqls: [instead] });
  }
  await catchUp({ ...config, blockAllowList: usual.blockAllowList });
  expect(await other.sql("SHOW COLUMNS FROM d.t")).toHaveLength(1);
});

test.each([
  ["SET sql_mode = ''; ALTER", /10006.*column 's'/],
  ["ALTER IGNORE", /36061.*break the new rule/],
])("rows that an ignored TRUNCATE has kept are not cut by %s", async (alter, problem) => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9)); INSERT t VALUES (1, 'abcdefgh')";
  const config = await prepare(mariadb, other, { copied, logged: `TRUNCATE t; ${alter} TABLE t MODIFY s VARCHAR(3)` });
  await expect(catchUp({ ...config, filters: [ruleFor(["truncate table"], "Ignore")] })).rejects.toThrow(problem);
});

test.each([
  ["TRUNCATE d.t", 1, []],
  ["DELETE FROM d.t", 0, [36196]],
])("`binlog skip` at the start of the transaction of %s leaves %i rows, and the warnings %j", async (statement, rows, codes) => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (k INT PRIMARY KEY); INSERT t VALUES (1)", logged: "DO 0" });
  const running = start(config);
  try {
    await synced(running, config);
    const [end] = await mariadb.sql("SHOW MASTER STATUS");
    const binlogPos = `${end?.["File"]}:${end?.["Position"]}`;
    await running.unit.handleError({ op: "Skip", binlogPos, sqls: [] });
    await mariadb.sql(statement);
    await synced(running, config);
    expect((await comparedWarnings(running)).map(({ code }) => code)).toEqual(codes);
  } finally {
    await running.kill();
  }
  expect(await other.sql("SELECT * FROM d.t")).toHaveLength(rows);
});

test.each([
  ["d.m", /36061.*`there`.`m`/],
  ["m", null],
])("a translated UNION = (%s) does not lead past a route", async (part, problem) => {
  const logged = `CREATE TABLE m (a INT) ENGINE=MyISAM; CREATE TABLE u (a INT) ENGINE=MERGE UNION=(${part})`;
  const extracts = { extractTable: null, extractSchema: null, extractSource: null };
  const routes = [{ schemaPattern: "d", tablePattern: "", targetSchema: "there", targetTable: "", ...extracts }];
  const prepared = "DROP DATABASE IF EXISTS there; CREATE DATABASE there";
  const migration = catchUp({ ...(await prepare(mysql8, other, { prepared, copied: "DO 0", logged })), routes });
  await (problem === null ? migration : expect(migration).rejects.toThrow(problem));
  expect(await other.sql("SHOW TABLES FROM there")).toHaveLength(problem === null ? 2 : 1);
});

test.each([
  ["InnoDB", () => other],
  ["MyISAM", () => other],
  ["MyISAM", () => mysql],
])("a short-lived row does not take a row with its id that only the target has, in %s", async (engine, targetOf) => {
  const target = targetOf();
  const logged = "BEGIN; INSERT t VALUES (NULL, 9); DELETE FROM t; COMMIT";
  const copied = `CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT) ENGINE ${engine}; CREATE TABLE u LIKE t`;
  const usual = await prepare(mariadb, target, { copied, logged: `${logged}; ${logged.replaceAll(/\bt\b/g, "u")}` });
  await target.sql("INSERT d.t VALUES (1, 1)");
  await catchUp({ ...usual, syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
  await target.sql("INSERT d.u VALUES (NULL, 2)");
  expect(await target.sql("SELECT id, v FROM d.t UNION ALL SELECT id, v FROM d.u")).toEqual([
    { id: "1", v: "1" },
    { id: "2", v: "2" },
  ]);
});

test("a row that is deleted and inserted again arrives, although a filter ignored the update before", async () => {
  const logged = "UPDATE t SET v = 2; BEGIN; DELETE FROM t; INSERT t VALUES (1, 2); COMMIT";
  const usual = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT t VALUES (1, 1)", logged });
  await catchUp({ ...usual, filters: [ruleFor(["update"], "Ignore")], syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
  expect(await other.sql("SELECT v FROM d.t")).toEqual([{ v: "2" }]);
});

test("so does one that `where` has left out of the copy", async () => {
  const logged = "BEGIN; DELETE FROM t; INSERT t VALUES (1); COMMIT";
  const usual = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1)", logged });
  await other.sql("DELETE FROM d.t");
  await catchUp({ ...usual, dumper: { ...usual.dumper, where: "id > 1" }, syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
  expect(await other.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});

test.each([
  ["MODIFY s VARCHAR(3)", /10006.*column 's'/],
  ["ADD id INT AUTO_INCREMENT UNIQUE", /36061.*other numbers/],
])("a row that a filter has kept is not changed by an online tool's %s", async (change, problem) => {
  const table = "/* gh-ost */ TABLE";
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9)); INSERT t VALUES (1, 'abcdefgh')";
  const logged = `DELETE FROM t; SET sql_mode = ''; CREATE ${table} _t_gho LIKE t; ALTER ${table} _t_gho ${change};
    RENAME ${table} t TO _t_del, _t_gho TO t`;
  const config = { ...(await prepare(mariadb, other, { copied, logged })), filters: [ruleFor(["delete"], "Ignore")] };
  await expect(catchUp(config)).rejects.toThrow(problem);
  expect(await other.sql("SELECT * FROM d.t")).toEqual([{ k: "1", s: "abcdefgh" }]);
});

test("a structure that is taken from the source comes with a warning while an ALTER that moves a column lies ahead", async () => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY, x INT, y INT)", logged: "DO 0" });
  const running = start(config);
  await synced(running, config);
  await running.unit.stop(1000);
  const update = () =>
    running.unit.operateSchema({ op: "SetSchema", database: "d", table: "t", schema: "", fromSource: true, fromTarget: false });
  expect(await update()).toBe("");
  await mariadb.sql("INSERT d.t VALUES (1, 2, 3); ALTER TABLE d.t MODIFY y INT AFTER id");
  expect(await update()).toMatch(/^warning: .*use --from-target/);
});

test.each(["MariaDB", "MySQL"])(
  "a row stays in a full-text index of %s although a short-lived one has borrowed its unique value",
  async (family) => {
    const target = family === "MySQL" ? mysql8 : other;
    const copied = `CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, slug CHAR(9) UNIQUE, body TEXT, FULLTEXT (body));
    INSERT t VALUES (1, 'home', 'apple')`;
    const logged = `BEGIN; UPDATE t SET slug = 'old'; INSERT t VALUES (2, 'home', 'draft'); DELETE FROM t WHERE id = 2;
    UPDATE t SET slug = 'home'; COMMIT`;
    const usual = await prepare(mariadb, target, { copied, logged });
    await catchUp({ ...usual, syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
    await target.sql("INSERT d.t VALUES (NULL, 'next', 'apple')");
    expect(await target.sql("SELECT id FROM d.t WHERE MATCH (body) AGAINST ('apple' IN BOOLEAN MODE) ORDER BY id")).toEqual([
      { id: "1" },
      { id: "3" },
    ]);
  },
);

test("a shard that was taken out of the task keeps its rows when another is truncated", async () => {
  const usual = await prepare(mariadb, other, {
    prepared: "CREATE TABLE t (id INT PRIMARY KEY)",
    copied: "DO 0",
    logged: "CREATE TABLE t1 (id INT PRIMARY KEY); CREATE TABLE t2 LIKE t1; INSERT t1 VALUES (1); INSERT t2 VALUES (2)",
  });
  const extracts = { extractTable: null, extractSchema: null, extractSource: null };
  const config = { ...usual, routes: [{ schemaPattern: "d", tablePattern: "t?", targetSchema: "d", targetTable: "t", ...extracts }] };
  await catchUp(config);
  await mariadb.sql("TRUNCATE d.t1");
  const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "t2" }] };
  await expect(catchUp({ ...config, blockAllowList })).rejects.toMatchObject({ code: 36140 });
  expect(await other.sql("SELECT id FROM d.t")).toHaveLength(2);
});

const searched =
  "CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body)); INSERT t VALUES (1, 'apple'), (2, 'apple'), (3, 'apple')";
const found = async (word: string) => (await mysql.sql(`SELECT id FROM d.t WHERE MATCH (body) AGAINST ('${word}' IN BOOLEAN MODE)`)).length;

test.each([false, true])("a full-text index of MySQL 9 follows every update of a batch, with safe mode %s", async (safeMode) => {
  const usual = await prepare(mariadb, mysql, { copied: searched, logged: "UPDATE t SET body = 'cherry'" });
  await catchUp({ ...usual, syncer: { ...usual.syncer, safeMode } });
  expect([await found("apple"), await found("cherry")]).toEqual([0, 3]);
});

test.each([
  ["a partial image", "SET binlog_row_image = MINIMAL; UPDATE t SET body = 'cherry' WHERE id = 3; UPDATE t SET id = 0 WHERE id = 3", ""],
  [
    "a parent",
    "INSERT t VALUES (4, 'cherry'); UPDATE t SET id = 0 WHERE id = 4",
    "CREATE TABLE c (t INT, FOREIGN KEY (t) REFERENCES t (id) ON DELETE CASCADE)",
  ],
  [
    "a cascade",
    "UPDATE t SET body = 'cherry' WHERE id = 3; UPDATE p SET id = 0 WHERE id = 3",
    "CREATE TABLE p (PRIMARY KEY (id)) SELECT id FROM t; ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES p (id) ON UPDATE CASCADE",
  ],
])("it has the new text of a row whose key changes next, in %s", async (_name, logged, more) => {
  for (const target of [mysql, mysql8, other]) {
    const usual = await prepare(mariadb, target, { copied: `${searched}; ${more || "DO 0"}`, logged: `BEGIN; ${logged}; COMMIT` });
    await catchUp({ ...usual, syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
    expect(await target.sql("SELECT id FROM d.t WHERE MATCH (body) AGAINST ('cherry' IN BOOLEAN MODE)")).toHaveLength(1);
  }
});

test("it has them too if it is added in the target while the task runs", async () => {
  const copied = searched.replace(", FULLTEXT (body)", "");
  const config = await prepare(mariadb, mysql, { copied, logged: "DO 0" });
  const running = start(config);
  try {
    await synced(running, config);
    // Plans are made for the first change after a schema change.
    await mariadb.sql("UPDATE d.t SET body = 'melon'");
    await expect.poll(() => mysql.sql("SELECT id FROM d.t WHERE body = 'melon'"), { timeout: 30_000 }).toHaveLength(3);
    await mysql.sql("ALTER TABLE d.t ADD FULLTEXT (body)");
    await mariadb.sql("UPDATE d.t SET body = 'cherry'");
    await expect.poll(() => found("cherry"), { timeout: 30_000 }).toBe(3);
  } finally {
    await running.kill();
  }
});

test("it also has all rows of a copy or a load that meets an existing one", async () => {
  const prepared = "CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body)); INSERT t VALUES (3, 'old')";
  await prepare(mariadb, mysql, { prepared, copied: searched, logged: "DO 0" });
  expect(await found("apple")).toBe(3);
  await dumpAndLoad(mariadb, mysql, searched, prepared);
  expect(await found("apple")).toBe(3);
});

test("and those of merged tables whose last one is dropped before it is read", async () => {
  const prepared = `${searched}; DELETE FROM t WHERE id < 3`;
  await prepare(mariadb, mysql, { prepared, copied: "DO 0", logged: `${searched}; CREATE TABLE t2 LIKE t` });
  await mysql.sql("DROP DATABASE dm_meta");
  const extracts = { extractTable: null, extractSchema: null, extractSource: null };
  const routes = [{ schemaPattern: "d", tablePattern: "t*", targetSchema: "d", targetTable: "t", ...extracts }];
  const finished = () => mysql.sql("SELECT 1 FROM dm_meta.task_copy_table WHERE cp_table = 't' AND state = 'finished'");
  let begun = 0;
  const at = async (point: string) => {
    if (point !== "copy:begin" || ++begun !== 2) return;
    await expect.poll(finished, { timeout: 30_000 }).toHaveLength(1);
    await mariadb.sql("DROP TABLE d.t2");
  };
  const usual = testSubtask(mariadb, mysql, { mode: "all" });
  const config = { ...usual, routes, loader: { ...usual.loader, onDuplicateLogical: "ignore" as const } };
  await using copy = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1" });
  await copy.run(never);
  expect([begun, await found("apple")]).toEqual([2, 3]);
});

test("a short-lived row raises its counter in a batch that also writes to Aria", async () => {
  const copied = "CREATE TABLE log (v INT) ENGINE Aria; CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)";
  const usual = await prepare(mariadb, other, { copied, logged: "INSERT log VALUES (1); INSERT t VALUES (NULL); DELETE FROM t" });
  await catchUp({ ...usual, syncer: { ...usual.syncer, safeModeDurationMs: 0 } });
  await other.sql("INSERT d.t VALUES (NULL)");
  expect(await other.sql("SELECT id, v FROM d.t, d.log")).toEqual([{ id: "2", v: "1" }]);
});

test("a copy of locked tables ends although FLUSH TABLES waits for its lock", async () => {
  const copied = "CREATE TABLE t (v INT) ENGINE MyISAM; INSERT t VALUES (1)";
  let flush: Promise<unknown> | undefined;
  const isWaiting = async () => (await mysql8.sql("SHOW PROCESSLIST")).some((row) => row["State"] === "Waiting for table flush");
  const at = async (point: string) => {
    if (point !== "copy:snapshot" || flush !== undefined) return;
    flush = mysql8.sql("FLUSH LOCAL TABLES");
    await expect.poll(isWaiting, { timeout: 30_000 }).toBe(true);
  };
  await prepare(mysql8, other, { copied, logged: "DO 0" }, nodeWorld({ faults: { at } }));
  await flush;
  expect(await expectEqual(mysql8, other, "d")).toBe(1);
});

test.each([
  { later: -5, state: "11, 1, 99999", next: "31" },
  { later: 1, state: "11, 1, 99999", next: "11" },
  { later: 0, state: "11, 1, 99999", next: "31" },
  { later: 0, state: "15, 1, 99999", next: "15" },
  { later: 0, state: "1, 1, 99999", next: "1" },
  { later: 0, state: "11, 1, 500", next: "11" },
])("a sequence's older state $state, logged by a statement that began $later s later, leaves $next", async ({ later, state, next }) => {
  const refills = "SET timestamp = UNIX_TIMESTAMP(); DO SETVAL(s, 20); DO NEXTVAL(s)";
  const logged = `${refills}; SET timestamp = @@timestamp + ${later}; INSERT s VALUES (${state}, 1, 1, 10, 0, 0)`;
  await catchUp(await prepare(mariadb, other, { copied: "CREATE SEQUENCE s CACHE 10 MAXVALUE 99999", logged }));
  expect(await other.sql("SELECT next_not_cached_value n FROM d.s")).toEqual([{ n: next }]);
});

test("an ALTER that copies a child table passes although the target lacks its rows' parents", async () => {
  const copied = `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT, n INT, FOREIGN KEY (p) REFERENCES p (id));
    SET foreign_key_checks = 0; INSERT c VALUES (9, 0)`;
  await catchUp(await prepare(mysql8, mysql, { copied, logged: "SET foreign_key_checks = 1; ALTER TABLE c MODIFY n BIGINT" }));
  expect(await expectEqual(mysql8, mysql, "d")).toBeGreaterThan(0);
});

test("a table that is versioned only in the target takes MySQL's ALTER, as on the way back", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY)";
  await catchUp(await prepare(mysql, other, { prepared: `${copied} WITH SYSTEM VERSIONING`, copied, logged: "ALTER TABLE t ADD w INT" }));
  expect(await other.sql("SHOW COLUMNS FROM d.t LIKE 'w'")).toHaveLength(1);
});

const cartWithItems = (rule: string) => `CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE s LIKE u;
  CREATE TABLE cart (id INT PRIMARY KEY, u INT, s INT, FOREIGN KEY (u) REFERENCES u (id) ON DELETE CASCADE ON UPDATE CASCADE,
    FOREIGN KEY (s) REFERENCES s (id));
  CREATE TABLE item (cart INT, FOREIGN KEY (cart) REFERENCES cart (id) ${rule});
  INSERT u VALUES (1), (2); INSERT s VALUES (1), (2); INSERT cart VALUES (1, 1, 1), (2, 2, 1); INSERT item VALUES (1), (2)`;

async function withoutSessions(copied: string, logged: string): Promise<SubtaskConfig> {
  const usual = await prepare(mariadb, other, { copied, logged });
  await other.sql("SET foreign_key_checks = 0; DROP TABLE d.s");
  return { ...usual, blockAllowList: { ...usual.blockAllowList, ignoreTables: [{ schema: "d", table: "s" }] } };
}

test("a key to a table that is left out can change in a table that takes part in cascades", async () => {
  const logged = "UPDATE cart SET s = 2; UPDATE u SET id = 3 WHERE id = 2; DELETE FROM u WHERE id = 1";
  expect(await doubtsOf(await withoutSessions(cartWithItems("ON DELETE CASCADE"), logged))).toEqual([]);
  expect(await other.sql("SELECT CONCAT_WS(' ', id, u, s, (SELECT GROUP_CONCAT(cart) FROM d.item)) AS v FROM d.cart")).toEqual([
    { v: "2 3 2 2" },
  ]);
});

test("such a key is reported if the table's own updates cascade", async () => {
  const config = await withoutSessions(cartWithItems("ON UPDATE CASCADE"), "DO 0");
  expect(await doubtsOf(config)).toMatchObject([{ code: 26151, detail: expect.stringContaining("`d`.`cart`") }]);
});

test.each([
  ["ON UPDATE CASCADE", ["`computed`", "`hashed`"]],
  ["ON DELETE SET NULL", ["`computed`", "`hashed`"]],
  ["ON DELETE CASCADE", []],
])("indexes that MariaDB may corrupt with %s are reported", async (rule, indexes) => {
  const copied = `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT, n INT, v INT AS (n * 2), s INT AS (n * 3) STORED, url TEXT,
    KEY computed (v), KEY (s), UNIQUE hashed (url), FOREIGN KEY (p) REFERENCES p (id) ${rule})`;
  const warnings = await doubtsOf(await prepare(mariadb, other, { copied, logged: "DO 0" }));
  expect(warnings.map(({ detail }) => /corrupt index (\S+)/.exec(detail)?.[1] ?? detail).sort()).toEqual(indexes);
});

test("a task for a whole server leaves out the checkpoints of its own way back", async () => {
  const usual = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  await mariadb.sql(
    "CREATE DATABASE dm_meta; CREATE TABLE dm_meta.`task-back_fence` (id INT); INSERT dm_meta.`task-back_fence` VALUES (1)",
  );
  const whole = { ...usual, blockAllowList: { doDbs: [], ignoreDbs: [], doTables: [], ignoreTables: [] } };
  await catchUp(whole);
  expect(await other.sql("SHOW TABLES FROM dm_meta LIKE '%back%'")).toEqual([]);
  await other.sql("DROP DATABASE dm_meta; DROP DATABASE d");
  await copyWith({ ...whole, mode: "full", meta: null });
  expect(await other.sql("SHOW TABLES FROM dm_meta LIKE '%back%'")).toEqual([]);
});

test("on a way back, a new table gets the collation that MySQL had replaced, and can reference the old tables", async () => {
  const copied = "CREATE TABLE parent (code VARCHAR(9) PRIMARY KEY) CHARSET utf8mb4";
  const logged = `CREATE TABLE child (code VARCHAR(9), note TEXT COLLATE utf8mb4_0900_as_cs, FOREIGN KEY (code) REFERENCES parent (code));
    INSERT parent VALUES ('a'); INSERT child VALUES ('A', 'n')`;
  const prepared = `ALTER DATABASE d COLLATE utf8mb4_uca1400_ai_ci; ${copied} COLLATE utf8mb4_uca1400_ai_ci`;
  const usual = await prepare(mysql, other, { prepared, copied, logged });
  const wayBack = subtaskFromToml(subtaskToToml({ ...usual, formerCollations: ["utf8mb4_uca1400_ai_ci"] }), null);
  expect(await doubtsOf(wayBack)).toEqual([]);
  expect(await other.sql("SELECT COLLATION(child.code) AS code, COLLATION(note) AS note FROM d.parent JOIN d.child USING (code)")).toEqual([
    { code: "utf8mb4_uca1400_ai_ci", note: "utf8mb4_uca1400_nopad_as_cs" },
  ]);
});

test("a full-text index that MySQL 8.0 leaves out of date in a cascade is reported, and the remedy renews it", async () => {
  const copied = `CREATE TABLE topic (id INT PRIMARY KEY, title TEXT, FULLTEXT (title));
    CREATE TABLE post (id INT PRIMARY KEY, topic INT, body TEXT, FULLTEXT (body), FOREIGN KEY (topic) REFERENCES topic (id) ON DELETE CASCADE);
    INSERT topic VALUES (1, 'a'), (2, 'b'); INSERT post VALUES (1, 1, 'apple'), (2, 2, 'apple')`;
  const warnings = await doubtsOf(await prepare(mariadb, mysql8, { copied, logged: "DELETE FROM topic WHERE id = 1" }));
  expect(warnings).toMatchObject([{ code: 26153, detail: expect.stringContaining("`d`.`post`") }]);
  const found = () => mysql8.sql("SELECT COUNT(*) AS n FROM d.post WHERE MATCH (body) AGAINST ('apple')");
  expect(await found()).toEqual([{ n: "2" }]);
  await mysql8.sql("ALTER TABLE d.post FORCE");
  expect(await found()).toEqual([{ n: "1" }]);
});

test("under shard-mode, a database that the only source creates again with another charset is reported", async () => {
  const logged = "DROP DATABASE d; CREATE DATABASE d CHARSET ascii";
  const config = { ...(await prepare(mariadb, other, { copied: "DO 0", logged })), shardMode: "optimistic" as const };
  const running = start(config, "w1", world, null, async () => [config]);
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toMatchObject([{ code: 26121, detail: expect.stringContaining("ascii") }]);
  } finally {
    await running.kill();
  }
});

test("a load reports the risks of the dump's tables, which the source may no longer have", async () => {
  const logged = `SET NAMES utf8mb4; CREATE SEQUENCE s; CREATE TABLE g (id INT PRIMARY KEY, at TIMESTAMP NULL, day DATE AS (DATE(at)) STORED);
    CREATE TABLE e (id INT PRIMARY KEY, mood VARCHAR(9) DEFAULT '👍') CHARSET utf8mb4`;
  const usual = await prepare(mariadb, mysql, { copied: "DO 0", logged });
  await mysql.sql("DROP DATABASE dm_meta");
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-risks-`);
  const config = { ...usual, mode: "load" as const, loader: { ...usual.loader, dir: `${folder.path}/dump` } };
  await using dump = createDumpUnit(world, config);
  await dump.run(never);
  await mariadb.sql("DROP DATABASE d");
  await using load = createLoadUnit(world, config, { worker: "w1" });
  await load.run(never);
  expect(load.status()).toMatchObject({ load: { warnings: [{ code: 26102 }, { code: 26143 }, { code: 26101 }] } });
});

test("a FLOAT's default that a partial row image omits keeps its value in a DOUBLE", async () => {
  const table = (type: string) => `CREATE TABLE t (id INT PRIMARY KEY, f ${type} DEFAULT 1.1)`;
  const logged = "SET binlog_row_image = MINIMAL; INSERT t (id) VALUES (1)";
  await catchUp(await prepare(mariadb, other, { prepared: table("DOUBLE"), copied: table("FLOAT"), logged }));
  expect(await other.sql("SELECT f FROM d.t")).toEqual([{ f: "1.100000023841858" }]);
});
