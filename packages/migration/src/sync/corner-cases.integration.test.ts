/** Small histories whose tables are copied first, and whose changes are replicated by a task that is behind. */
import { currentPosition, openConnection } from "@skein/mysql";
import { openSql } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { onDuplicate, testSubtask } from "../testing/subtask.ts";
import { child, parent, twoRows, withinMariadb } from "./testing/corner-histories.ts";
import { catchUp, check, doubtsOf, dumpAndLoad, prepare, warningsOf } from "./testing/history.ts";
import { mariadb, mysql, other, useLeanServers } from "./testing/lean-servers.ts";
import { contents, expectEqual, expectSameStructures, never, start, world } from "./testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql");

test.each(Object.entries(withinMariadb))("%s", (_name, history) => check(mariadb, other, history));

test("a table that is copied again keeps the rows that it had before, until the user empties it", async () => {
  const table = "CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE e LIKE t";
  await prepare(mariadb, other, {
    prepared: `${table}; INSERT t VALUES (-1)`,
    duplicates: "error",
    copied: `${table}; INSERT t VALUES (1); INSERT e VALUES (1)`,
    logged: "ALTER TABLE t ADD KEY k (id); ALTER TABLE e ADD KEY k (id)",
  });
  await other.sql("UPDATE dm_meta.task_copy_table SET state = 'copying', high_file = NULL WHERE cp_schema = 'd'");
  const resume = async () => {
    await using copy = createCopyUnit(world, testSubtask(mariadb, other, { mode: "full" }), { worker: "w1" });
    await copy.run(never);
  };
  const ids = () => other.sql("SELECT GROUP_CONCAT(id ORDER BY id) ids FROM d.t");
  await expect(resume()).rejects.toMatchObject({ code: 34032, detail: expect.stringContaining("`d`.`t`") });
  expect(await ids()).toEqual([{ ids: "-1,1" }]);
  await other.sql("DELETE FROM d.t");
  await resume();
  expect([await ids(), await other.sql("SELECT id FROM d.e")]).toEqual([[{ ids: "1" }], [{ id: "1" }]]);
});

describe("a rollback to a name that a trigger has also given to a savepoint raises a warning", () => {
  const copied = `CREATE TABLE kept (a LONGTEXT); CREATE TABLE undone LIKE kept; CREATE TABLE plain (a INT) ENGINE=MyISAM;
    CREATE TRIGGER sets AFTER INSERT ON undone FOR EACH ROW BEGIN SAVEPOINT s; INSERT plain VALUES (1); END`;
  const work = "INSERT kept VALUES (1); SAVEPOINT s; INSERT undone VALUES (1); ROLLBACK TO s; INSERT kept VALUES (2)";
  const inXa = (statements: string) => `XA START 'x'; ${statements}; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'`;

  test.each([
    ["an ordinary transaction", `BEGIN; ${work}; COMMIT`],
    ["an XA transaction", inXa(work)],
    ["an XA transaction that is too large to hold", inXa(`${work}, (REPEAT('x', 5000000))`)],
  ])("in %s", async (_name, logged) => {
    const warnings = await doubtsOf(await prepare(mariadb, other, { copied, logged }));
    expect(warnings).toMatchObject([{ code: 36173, detail: expect.stringContaining("`d`.`undone`") }]);
  });
});

const unusual = (name: string) => `SET sql_mode = 'IGNORE_BAD_TABLE_OPTIONS';
  CREATE TABLE ${name}_options (a INT shade='dark', UNIQUE (a) tone='low'); INSERT INTO ${name}_options VALUES (1);
  CREATE TABLE ${name}_counting (a INT DEFAULT (@n := @n + 1) COMMENT 'next', b INT); INSERT INTO ${name}_counting VALUES (1, 2);
  CREATE TABLE ${name}_computed (a INT AS (1), b INT AS (2) STORED); INSERT INTO ${name}_computed VALUES (), (), ();
  DELETE FROM ${name}_computed LIMIT 1;
  SET sql_mode = MSSQL; CREATE TABLE [${name} [x]]] ([it's] INT); INSERT INTO [${name} [x]]] VALUES (1); SET sql_mode = DEFAULT`;

test("unusual definitions are copied and replicated", async () => {
  await check(mariadb, other, { copied: unusual("copied"), logged: unusual("logged") });
  await expectSameStructures(mariadb, other, "d");
});

test("the rows of a table whose columns are all computed are dumped and loaded", async () => {
  await dumpAndLoad(mariadb, other, "CREATE TABLE t (a INT AS (1)); INSERT INTO t VALUES (), ()");
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
});

test.each([
  ["after an update", "UPDATE t SET v = 7 WHERE v = 1; ALTER TABLE t ADD id SERIAL"],
  ["and renamed", "ALTER TABLE t ADD id SERIAL; RENAME TABLE t TO u"],
  ["and replaced", "ALTER TABLE t ADD id SERIAL; DROP TABLE t; CREATE TABLE t (w INT); INSERT INTO t VALUES (1)"],
])("rows without a key are numbered %s", (_name, logged) =>
  check(mariadb, other, { copied: "CREATE TABLE t (v INT); INSERT INTO t VALUES (1), (2), (3)", logged }),
);

describe.each(["", "pessimistic", "optimistic"] as const)("with shard-mode '%s'", (shardMode) => {
  test.each(["to MySQL", "to MariaDB"])("the partitions of a table that does not exist yet are maintained, %s", async (way) => {
    const target = way === "to MySQL" ? mysql : other;
    const logged = `ALTER TABLE t ANALYZE PARTITION ALL; ALTER TABLE IF EXISTS u REPAIR PARTITION ALL; CREATE TABLE u (id INT PRIMARY KEY);
      CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY, origin CHAR(3), goal CHAR(3)); INSERT t VALUES (1, 'OSL', 'LIS');
      ALTER TABLE t MODIFY goal CHAR(3) AFTER id`;
    await catchUp({ ...(await prepare(mariadb, target, { copied: "DO 0", logged })), shardMode });
    expect(await target.sql("SELECT origin, goal FROM d.t")).toEqual([{ origin: "OSL", goal: "LIS" }]);
  });
});

test("a row that the target refuses is not blamed on a later statement that a filter ignores", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY)",
    logged: "INSERT t VALUES (1); TRUNCATE t",
  });
  await other.sql("CREATE TRIGGER d.refuses BEFORE INSERT ON d.t FOR EACH ROW SIGNAL SQLSTATE '45000'");
  const filters = [{ schemaPattern: "d", tablePattern: "", events: ["truncate table"], sqlPatterns: [], action: "Ignore" } as const];
  await expect(catchUp({ ...config, filters })).rejects.toMatchObject({ code: 10006, message: expect.not.stringContaining("TRUNCATE") });
});

test("a task is not synced while a transaction that the source has just committed is on its way", async () => {
  const running = start(await prepare(mariadb, other, { copied: "CREATE TABLE t (v LONGTEXT)", logged: "DO 0" }));
  await using _ = { [Symbol.asyncDispose]: running.kill };
  const isSynced = async () => {
    await running.unit.confirmSynced();
    const status = running.unit.status();
    return status.kind === "Sync" && status.sync.synced;
  };
  for (let count = 0; count < 4; count++) {
    await expect.poll(isSynced, { timeout: 60_000 }).toBe(true);
    expect(await other.sql("SELECT COUNT(*) n FROM d.t")).toEqual([{ n: String(count * 6) }]);
    await mariadb.sql("INSERT d.t SELECT REPEAT('x', 1000000) FROM d.seq_1_to_6");
  }
});

test("a new table that may have rows in the target is reported", async () => {
  const history = {
    prepared: "CREATE TABLE n SELECT 5 a; CREATE TABLE e (a INT)",
    copied: twoRows,
    logged: "CREATE TABLE n SELECT 1 a; CREATE TABLE e (a INT)",
  };
  expect(await warningsOf(onDuplicate(await prepare(mariadb, other, history), "error"))).toMatchObject([
    { code: 36156, detail: expect.stringContaining("`n`") },
    { code: 36174 },
  ]);
});

test("an update brings its whole row after a row filter has skipped an earlier one", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, title TEXT, draft BOOL); INSERT INTO t VALUES (1, 'first', TRUE)",
    logged: "UPDATE t SET title = 'final'; UPDATE t SET draft = FALSE",
  });
  const unused = { insertValueExpr: "", updateOldValueExpr: "", deleteValueExpr: "" };
  await catchUp({ ...config, expressionFilters: [{ name: "drafts", schema: "d", table: "t", updateNewValueExpr: "draft", ...unused }] });
  await expectEqual(mariadb, other, "d");
});

test.each(["", "pessimistic"] as const)("an SQL pattern filters the ALTER of gh-ost, with shard-mode '%s'", async (shardMode) => {
  const config = await prepare(mariadb, other, {
    copied: twoRows,
    logged: "CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER TABLE _t_gho DROP COLUMN a; RENAME TABLE t TO _t_del, _t_gho TO t",
  });
  const rule = {
    schemaPattern: "d",
    tablePattern: "t",
    events: [],
    sqlPatterns: ["^ALTER TABLE .* DROP COLUMN"],
    action: "Ignore",
  } as const;
  await catchUp({ ...config, shardMode, filters: [rule] });
  expect(await other.sql("SELECT a FROM d.t WHERE k = 0")).toEqual([{ a: "1.55" }]);
});

test.each([
  ["VARCHAR(9) CHARSET latin1", "VARCHAR(9) CHARSET utf8mb4", "'café'", "'cafe'"],
  ["DECIMAL(5,2)", "DECIMAL(5,1)", "1.25", "1.20"],
  ["TIMESTAMP NULL", "TIMESTAMP NOT NULL", "NULL", "'2020-01-01'"],
])("a load of %s into %s stops at %s, and takes %s", async (own, there, changed, kept) => {
  const load = (value: string) =>
    dumpAndLoad(mariadb, other, `CREATE TABLE t (v ${own}); INSERT INTO t VALUES (${value})`, `CREATE TABLE t (v ${there})`);
  await expect(load(changed)).rejects.toMatchObject({ code: 36104 });
  await load(kept);
  expect(await other.sql(`SELECT 1 FROM d.t WHERE v = ${kept}`)).toHaveLength(1);
});

test("a temporary table is still known after a restart", async () => {
  const config = await prepare(mariadb, other, { copied: twoRows, logged: "DO 0" });
  await using session = await openSql(mariadb, { database: "d" });
  await session.query("SET binlog_format = MIXED; CREATE TEMPORARY TABLE t (k INT); CREATE TEMPORARY TABLE own (k INT)");
  await catchUp(config);
  await session.query("TRUNCATE t; ALTER TABLE own ADD a INT; DROP TABLE t");
  await catchUp(config);
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
  // Within a routine, MariaDB marks the statement like one on a temporary table.
  await session.query("BEGIN NOT ATOMIC TRUNCATE own; TRUNCATE t; END");
  await catchUp(config);
  expect(await expectEqual(mariadb, other, "d")).toBe(0);
});

test("CREATE TABLE … SELECT is told from the transaction before it", async () => {
  const config = { ...(await prepare(mariadb, other, { copied: twoRows, logged: "DO 0" })), enableGtid: true, meta: null };
  await using connection = await openConnection(world, endpointOf(config.from), { mode: "text" });
  const end = await currentPosition(connection);
  await mariadb.sql("CREATE OR REPLACE TABLE d.t (k INT PRIMARY KEY) SELECT 7 k");
  await catchUp(config, world, { lowest: end, end, table: () => null });
  await expectEqual(mariadb, other, "d");
});

test.each(["", "pessimistic"] as const)(
  "a database that is created again has its new collation, with shard-mode '%s'",
  async (shardMode) => {
    const logged = `CREATE DATABASE e; RENAME TABLE t TO e.t; DROP DATABASE e;
      CREATE DATABASE e COLLATE latin1_german1_ci; CREATE TABLE e.n (v CHAR(1)); INSERT e.n VALUES ('a')`;
    try {
      await catchUp({ ...(await prepare(mariadb, mysql, { copied: twoRows, logged })), shardMode });
      expect(await mysql.sql("SELECT COLLATION(v) c FROM e.n")).toEqual([{ c: "latin1_german1_ci" }]);
    } finally {
      for (const server of [mariadb, mysql]) await server.sql("DROP DATABASE IF EXISTS e");
    }
  },
);

test("under shard-mode, a table that is renamed before the task has seen it keeps its structure", async () => {
  const logged = "RENAME TABLE b TO x, c TO b; INSERT b VALUES (1, 2); RENAME TABLE b TO y; INSERT y VALUES (3, 4); DROP TABLE y";
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE b (id INT, v INT); CREATE TABLE c LIKE b", logged });
  const keepsTables = { schemaPattern: "d", tablePattern: "y", events: ["drop table"], sqlPatterns: [], action: "Ignore" } as const;
  await catchUp({ ...config, shardMode: "pessimistic", filters: [keepsTables] });
  expect(await other.sql("SELECT CONCAT(id, v) AS r FROM d.y")).toEqual([{ r: "12" }, { r: "34" }]);
});

test("statements that follow a deadlock are applied once", async () => {
  const config = await prepare(mariadb, other, {
    copied: `${parent}; ${child}; ${twoRows}`,
    logged: "BEGIN; UPDATE t SET a = 9; INSERT INTO c VALUES ('once', 1); COMMIT",
  });
  // The larger transaction survives a deadlock.
  await using rival = await openSql(other, { database: "d" });
  await rival.query("BEGIN; INSERT INTO p SELECT seq FROM seq_10_to_999; UPDATE t SET a = 0 WHERE k = 5");
  const replication = catchUp(config);
  const waits = async () => (await other.sql("SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'"))[0]?.["Value"];
  await expect.poll(waits, { timeout: 30_000 }).toBe("1");
  await rival.query("UPDATE t SET a = 0 WHERE k = 0; ROLLBACK");
  await replication;
  expect(await contents(other, "d.c")).toEqual(await contents(mariadb, "d.c"));
});

test("binary defaults that are not UTF-8", async () => {
  const copied = "CREATE TABLE t (b BINARY(2) DEFAULT x'ff80', v VARBINARY(9) NOT NULL DEFAULT x'e9275c000a0d1a')";
  for (const [source, target] of [
    [mariadb, other],
    [mariadb, mysql],
    [mysql, other],
  ] as const) {
    await check(source, target, { copied, logged: "ALTER TABLE t ADD c BINARY(1) DEFAULT 0xfe; INSERT INTO t () VALUES ()" });
    await target.sql("INSERT INTO d.t () VALUES ()");
    expect(await target.sql("SELECT DISTINCT HEX(CONCAT(b, v, c)) h FROM d.t")).toEqual([{ h: "FF80E9275C000A0D1AFE" }]);
  }
});

test("a row that the target refuses in the copy is reported with its table", async () => {
  const history = { copied: twoRows, prepared: "CREATE TABLE t (k INT PRIMARY KEY, a DECIMAL(5,2), CHECK (k > 99))", logged: "DO 0" };
  await expect(prepare(mariadb, mysql, history)).rejects.toMatchObject({ code: 10006, detail: expect.stringContaining("`d`.`t`") });
});

test("an index is renamed from the name that a second foreign key gave it", async () => {
  const history = {
    copied: `${parent}; CREATE TABLE t (p INT, FOREIGN KEY (p) REFERENCES p (id))`,
    logged: "ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (p) REFERENCES p (id); ALTER TABLE t RENAME INDEX f TO g; INSERT t VALUES (1)",
  };
  await check(mariadb, other, history);
  await check(mysql, other, history);
  await check(mariadb, mysql, history);
});

test.each([
  ["DROP TABLE d.é", ["`d`.`é` is neither migrated nor in the target"]],
  ["DO 0", []],
  ["DROP TABLE d.é; ALTER TABLE d.c DROP FOREIGN KEY f", []],
])("a foreign key whose parent is not migrated, after %s in the target, gives %j", async (change, texts) => {
  const copied = "CREATE TABLE é (id INT PRIMARY KEY); CREATE TABLE c (p INT, CONSTRAINT f FOREIGN KEY (p) REFERENCES é (id))";
  const config = await prepare(mariadb, other, { copied, logged: "DO 0" });
  await other.sql(`SET foreign_key_checks = 0; ${change}; SET foreign_key_checks = 1`);
  const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "é" }] };
  const warnings = (await doubtsOf({ ...config, blockAllowList })).filter(({ code }) => code === 26135);
  expect(warnings.map(({ detail }) => detail)).toEqual(texts.map((text) => expect.stringContaining(text) as unknown));
});
