import { openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { loadCopyState } from "../../../copy/copy-store.ts";
import { endpointOf } from "../../../endpoint.ts";
import { onDuplicate, testSubtask } from "../../../testing/subtask.ts";
import { operatorsOf, runOperatorCommand } from "../../error-commands.ts";
import { catchUp, copyWith, doubtsOf, dumpAndLoad, prepare } from "../../testing/history.ts";
import { never, world } from "../../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const keep = (server: DatabaseServer) => servers.use(server);
  [source, target] = await Promise.all([startMariadb(world).then(keep), startMariadb(world).then(keep)]);
});
afterAll(() => servers.disposeAsync());

test.each([
  ["DROP DATABASE d", "INSERT mine VALUES (1)", 36061],
  ["DROP TABLE IF EXISTS mine, t", "INSERT mine VALUES (1)", 36061],
  ["CREATE OR REPLACE TABLE mine (id INT)", "INSERT mine VALUES (1)", 36061],
  ["CREATE OR REPLACE SEQUENCE mine", "INSERT mine VALUES (1)", 36061],
  ["BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1051 BEGIN END; DROP TABLE t, mine; END", "INSERT mine VALUES (1)", 36061],
  ["SET sql_if_exists = 1; RENAME TABLE mine TO other; DROP TABLE other", "INSERT mine VALUES (1)", 36061],
  ["CREATE TABLE u LIKE t; DROP TABLE t, u; DROP DATABASE d", "DO 0", null],
  ["RENAME TABLE IF EXISTS mine TO mysql.other", "INSERT mine VALUES (1)", 36061],
  ["RENAME TABLE IF EXISTS mine TO other", "INSERT mine VALUES (1)", 36061],
  ["DROP TABLE IF EXISTS mine, t, never", "DO 0", null],
  [
    "CREATE SEQUENCE q; CREATE OR REPLACE SEQUENCE q; RENAME TABLE IF EXISTS q TO r; DROP SEQUENCE IF EXISTS r; DROP DATABASE d",
    "DO 0",
    null,
  ],
  ["CREATE OR REPLACE TABLE t SELECT 1 a; RENAME TABLE IF EXISTS t TO u; ALTER TABLE IF EXISTS u ADD b INT; DROP DATABASE d", "DO 0", null],
  [
    "CREATE TABLE m (a INT) ENGINE MERGE UNION (p); CREATE TABLE p (a INT) ENGINE MyISAM; INSERT p VALUES (1); DROP TABLE t; DROP TABLE m, p; DROP DATABASE d",
    "DO 0",
    null,
  ],
  ["RENAME TABLE t TO u; CREATE TABLE v SELECT 1 a; DROP TABLE IF EXISTS v; DROP DATABASE d", "DO 0", null],
])("after a copy, %s beside the user's own table (%s) gives the error %s", async (logged, rows, code) => {
  const copied = "CREATE TABLE t (id INT); INSERT t VALUES (1)";
  await prepare(source, target, { prepared: `CREATE TABLE mine (id INT); ${rows}`, copied, logged });
  const config = testSubtask(source, target, { mode: "all" });
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const replication = catchUp(config, world, await loadCopyState(connection, config, "mariadb"));
  await (code === null ? replication : expect(replication).rejects.toMatchObject({ code }));
  expect(await target.sql("SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'd'")).toHaveLength(code === null ? 0 : 2);
});

test.each(
  (["pessimistic", "optimistic"] as const).flatMap((shardMode) =>
    [
      "DROP TABLE IF EXISTS mine",
      "DROP TABLE IF EXISTS t, mine",
      "CREATE OR REPLACE TABLE mine (id INT)",
      "RENAME TABLE IF EXISTS mine TO x",
    ].map((sql) => ({ shardMode, sql })),
  ),
)("with shard-mode $shardMode, $sql does not take a table that only the target has", async ({ shardMode, sql }) => {
  const usual = await prepare(source, target, {
    prepared: "CREATE TABLE mine SELECT 1 id",
    copied: "CREATE TABLE t SELECT 1 id",
    logged: sql,
  });
  const config = { ...usual, shardMode };
  await using reader = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const copy = await loadCopyState(reader, config, "mariadb", never);
  for (let tries = 0; tries < 2; tries++) await expect(catchUp(config, world, copy)).rejects.toThrow(/36061.*the task did not write there/);
  expect(await target.sql("SELECT id FROM d.mine")).toEqual([{ id: "1" }]);
  await target.sql("RENAME TABLE d.mine TO d.saved");
  await catchUp(config, world, copy);
});

const create = "CREATE TABLE t (id INT PRIMARY KEY, owner TEXT)";
const [own, sources] = [`${create}; INSERT t VALUES (1, 'target')`, `${create}; INSERT t VALUES (1, 'source'), (2, 'source')`];
const owners = async () => (await target.sql("SELECT owner FROM d.t ORDER BY id")).map(({ owner }) => owner);

test("a copy writes to a table that has rows only if the task file says what happens to them", async () => {
  await expect(prepare(source, target, { prepared: own, copied: sources, logged: "" })).rejects.toMatchObject({ code: 34032 });
  const config = testSubtask(source, target, { mode: "full" });
  await expect(copyWith(config), "also when it is resumed").rejects.toMatchObject({ code: 34032 });
  await expect(copyWith(onDuplicate(config, "error"))).rejects.toThrow(/Duplicate entry/);
  expect(await owners()).toEqual(["target"]);
  await copyWith(onDuplicate(config, "replace"));
  expect(await owners()).toEqual(["source", "source"]);
});

test("a load does not begin with a table that has rows", async () => {
  await expect(dumpAndLoad(source, target, sources, own)).rejects.toMatchObject({ code: 34032 });
  expect(await owners()).toEqual(["target"]);
});

test.each(["TRUNCATE t", "DROP TABLE t", "DROP DATABASE d"])("%s does not take the rows that a copy was told to keep", async (sql) => {
  await prepare(source, target, { prepared: own, copied: "", logged: sources });
  await target.sql("DROP DATABASE dm_meta");
  const config = onDuplicate(testSubtask(source, target, { mode: "all" }), "ignore");
  await copyWith(config);
  await source.sql(`USE d; ${sql}`);
  await using reader = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  await expect(catchUp(config, world, await loadCopyState(reader, config, "mariadb"))).rejects.toThrow(/36061.*before the copy/);
  expect(await owners()).toEqual(["target", "source"]);
});

test.each(["", "pessimistic"] as const)("with shard-mode '%s', a new table does not take over the target's rows", async (shardMode) => {
  const config = { ...(await prepare(source, target, { prepared: own, copied: "", logged: create })), shardMode };
  await expect(catchUp(config)).rejects.toThrow(/36061.*the task did not write there/);
  expect(await doubtsOf(onDuplicate(config, "replace"))).toMatchObject([{ code: 36156 }]);
});

test.each(["DROP DATABASE d", "DROP TABLE IF EXISTS t", "CREATE OR REPLACE TABLE t (id INT)"])(
  "an incremental task does not let %s take a table that only the target has",
  async (logged) => {
    const config = await prepare(source, target, { prepared: own, copied: "", logged });
    await target.sql("DROP DATABASE dm_meta");
    await expect(catchUp(config)).rejects.toThrow(/36061.*the task did not write there/);
    expect(await owners()).toEqual(["target"]);
  },
);

test("an incremental task knows the tables that the source had when it caught up", async () => {
  const config = await prepare(source, target, { copied: sources, logged: "DO 0" });
  await target.sql("DROP DATABASE dm_meta");
  await doubtsOf(config);
  await source.sql("DROP DATABASE d");
  await catchUp(config);
  expect(await target.sql("SHOW DATABASES LIKE 'd'")).toEqual([]);
});

test.each([
  ["VIEW", "AS SELECT 1"],
  ["PROCEDURE", "() DO 1"],
  ["EVENT", "ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1"],
])("DROP DATABASE waits until the target's own %s is gone", async (kind, rest) => {
  const config = await prepare(source, target, { prepared: `CREATE ${kind} mine ${rest}`, copied: sources, logged: "DROP DATABASE d" });
  await expect(catchUp(config)).rejects.toThrow(/36061.*`d`.`mine`, which the task did not create/);
  await target.sql(`DROP ${kind} d.mine`);
  await catchUp(config);
  expect(await target.sql("SHOW DATABASES LIKE 'd'")).toEqual([]);
});

test.each(["", "pessimistic", "optimistic"] as const)(
  "with shard-mode '%s', the rows that a filter keeps from CREATE OR REPLACE are reported",
  async (shardMode) => {
    const logged = "INSERT t VALUES (1); DROP TABLE t; CREATE OR REPLACE TABLE t (id INT PRIMARY KEY)";
    const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged });
    const filters = [{ schemaPattern: "d", tablePattern: "t", events: ["drop table"], sqlPatterns: [], action: "Ignore" as const }];
    expect((await doubtsOf({ ...config, shardMode, filters })).map(({ code }) => code)).toContain(36156);
    expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
  },
);

test.each(
  (["", "pessimistic", "optimistic"] as const).flatMap((shardMode) =>
    ["RENAME TABLE mine TO v", "RENAME TABLE t TO u, mine TO v", "RENAME TABLE mine TO v; DROP VIEW v"].map((sql) => ({ shardMode, sql })),
  ),
)("with shard-mode '$shardMode', a table with a view's name stays at $sql", async ({ shardMode, sql }) => {
  const usual = await prepare(source, target, {
    prepared: "CREATE TABLE mine SELECT 1 id",
    copied: "CREATE TABLE t SELECT 1 id; CREATE VIEW mine AS SELECT 2 id",
    logged: sql,
  });
  await expect(catchUp({ ...usual, shardMode })).rejects.toThrow(/36061.*the source has a view of that name/);
  expect(await target.sql("SELECT id FROM d.mine")).toEqual([{ id: "1" }]);
});

test.each([
  ["DROP TABLE t; DROP DATABASE d", "RENAME TABLE d.t TO d.saved", "saved"],
  ["TRUNCATE t; DROP TABLE IF EXISTS saved", "RENAME TABLE d.t TO d.saved; CREATE TABLE d.t LIKE d.saved", "saved"],
  ["DROP TABLE t; DROP TABLE IF EXISTS t", "ALTER TABLE d.t COMMENT 'kept'", "t"],
])("the rows that `binlog replace` has saved outlast %s", async (logged, instead, saved) => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t SELECT 1 id", logged });
  const command = { op: "Replace", binlogPos: `${config.meta?.binlogName}:${config.meta?.binlogPos}`, sqls: [instead] } as const;
  runOperatorCommand(operatorsOf(world, config), command, { sourceId: config.sourceId, flavor: "mariadb" });
  await using reader = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  await expect(catchUp(config, world, await loadCopyState(reader, config, "mariadb"))).rejects.toThrow(/36061.*which has rows/);
  expect(await target.sql(`SELECT id FROM d.${saved}`)).toEqual([{ id: "1" }]);
});
