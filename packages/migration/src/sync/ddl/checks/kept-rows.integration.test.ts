/** Rows that a filter, a skip or a change of the task has left in the target and not in the source. */
import { openConnection } from "@skein/mysql";
import { expect, onTestFinished, test } from "vitest";
import { loadCopyState } from "../../../copy/copy-store.ts";
import { endpointOf } from "../../../endpoint.ts";
import { catchUp, copyWith, doubtsOf, prepare, skipNext } from "../../testing/history.ts";
import { mariadb, mysql, other, useLeanServers } from "../../testing/lean-servers.ts";
import { comparedWarnings, never, start, synced, world } from "../../testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql");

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
  ["SET STATEMENT sql_mode = '', lock_wait_timeout = 9 FOR ALTER TABLE t MODIFY s VARCHAR(3)", /10006.*column 's'/],
  ["SET sql_mode = TRADITIONAL; SET STATEMENT sql_mode = '' FOR ALTER TABLE t MODIFY s VARCHAR(3)", /10006.*column 's'/],
  ["ALTER TABLE t ENGINE = MERGE", /36061.*drop them all/],
  ["ALTER TABLE t MODIFY n INT AS (v * 2) STORED", /36061.*computed ones/],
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

test("without a filter, the mode of SET STATEMENT decides, not that of the source's session", async () => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9)); INSERT t VALUES (1, 'abcdefgh')";
  const logged = "SET sql_mode = TRADITIONAL; SET STATEMENT sql_mode = '' FOR ALTER TABLE t MODIFY s VARCHAR(3)";
  await catchUp(await prepare(mariadb, other, { copied, logged }));
  expect(await other.sql("SELECT s FROM d.t")).toEqual([{ s: "abc" }]);
});

test.each([
  ["a filter", { filters: [ruleFor(["delete"], "Ignore")] }],
  ["the filter before a way back", { filteredTables: ["`d`.`t`"] }],
])("a row that %s has kept is protected under its table's next names, also by the next run", async (_, settings) => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9))";
  const config = { ...(await prepare(mariadb, other, { copied, logged: "RENAME TABLE t TO u; ALTER TABLE u RENAME w" })), ...settings };
  await other.sql("INSERT d.t VALUES (1, 'abcdefgh')");
  await catchUp(config);
  await mariadb.sql("SET sql_mode = ''; ALTER TABLE d.w MODIFY s VARCHAR(3)");
  await expect(catchUp(config)).rejects.toThrow(/10006.*column 's'/);
  expect(await other.sql("SELECT s FROM d.w")).toEqual([{ s: "abcdefgh" }]);
});

test.each([
  ["SET sql_mode = ''; ALTER TABLE c MODIFY s VARCHAR(3)", /10006.*column 's'/],
  ["ALTER IGNORE TABLE c ADD CHECK (k > 1)", /36061.*break the new rule/],
])("a row that stays with its filtered parent is not changed by %s", async (alter, problem) => {
  const copied = `CREATE TABLE t (k INT PRIMARY KEY); INSERT t VALUES (1);
    CREATE TABLE c (k INT PRIMARY KEY, s VARCHAR(9), FOREIGN KEY (k) REFERENCES t (k) ON DELETE CASCADE); INSERT c VALUES (1, 'abcdefgh')`;
  const config = await prepare(mariadb, other, { copied, logged: `DELETE FROM t; ${alter}` });
  await expect(catchUp({ ...config, filters: [ruleFor(["delete"], "Ignore")] })).rejects.toThrow(problem);
  expect(await other.sql("SELECT s FROM d.c")).toEqual([{ s: "abcdefgh" }]);
});

test("a way back still protects such a row once its configuration has been exported and imported", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9))",
    logged: "INSERT t VALUES (2, '')",
  });
  await other.sql("INSERT d.t VALUES (1, 'abcdefgh')");
  await catchUp({ ...config, filteredTables: ["`d`.`t`"] });
  await mariadb.sql("SET sql_mode = ''; ALTER TABLE d.t MODIFY s VARCHAR(3)");
  await expect(catchUp(config)).rejects.toThrow(/10006.*column 's'/);
});

const deleteRule = { name: "e", schema: "d", table: "t", insertValueExpr: "", updateOldValueExpr: "", updateNewValueExpr: "" };
const anyTable = (...events: string[]) => ({ filters: [{ ...ruleFor(events, "Ignore"), tablePattern: "" }] });
const family = `CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9)); INSERT t VALUES (1, 'abcdefgh');
  CREATE TABLE c (k INT PRIMARY KEY, s VARCHAR(9), FOREIGN KEY (k) REFERENCES t (k) ON DELETE CASCADE); INSERT c SELECT * FROM t;
  CREATE TABLE p (k INT PRIMARY KEY, s VARCHAR(9)) PARTITION BY LIST (k) (PARTITION one VALUES IN (1), PARTITION two VALUES IN (2));
  INSERT p SELECT * FROM t`;
const anew = "CREATE TABLE p (k INT PRIMARY KEY, s VARCHAR(9))";

test.each([
  ["DELETE FROM t", "t", anyTable("delete")],
  ["DELETE FROM t", "c", anyTable("delete")],
  ["DELETE FROM t", "t", { expressionFilters: [{ ...deleteRule, deleteValueExpr: "k = 1" }] }],
  ["UPDATE p SET k = 2, s = ''", "p", anyTable("update")],
  ["TRUNCATE p", "p", anyTable("truncate table")],
  ["ALTER TABLE p TRUNCATE PARTITION one", "p", anyTable("truncate table partition")],
  [`DROP TABLE p; ${anew}`, "p", anyTable("drop table")],
  [`DROP DATABASE d; CREATE DATABASE d; USE d; ${anew}`, "p", anyTable("drop database")],
  [`DROP DATABASE d; CREATE DATABASE d; USE d; ${anew}`, "p", { filters: [{ ...ruleFor(["drop table"], "Ignore"), tablePattern: "p" }] }],
  ["TRUNCATE p; RENAME TABLE p TO q", "q", anyTable("truncate table")],
])("what a filter has left of %s stays protected in %s once the filter is removed (case %#)", async (logged, table, filters) => {
  const config = await prepare(mariadb, other, { copied: family, logged });
  await catchUp({ ...config, ...filters });
  await mariadb.sql(`SET sql_mode = ''; ALTER TABLE d.${table} MODIFY s VARCHAR(3)`);
  await expect(catchUp(config)).rejects.toThrow(/10006.*column 's'/);
  expect(await other.sql(`SELECT s FROM d.${table}`)).toEqual([{ s: "abcdefgh" }]);
});

test("a removed filter that has left out nothing of a table does not hold up its ALTER", async () => {
  const config = await prepare(mariadb, other, { copied: family, logged: "DELETE FROM t" });
  await catchUp({ ...config, ...anyTable("delete") });
  await mariadb.sql("SET sql_mode = ''; ALTER TABLE d.p MODIFY s VARCHAR(3)");
  await catchUp(config);
  expect(await other.sql("SELECT s FROM d.p")).toEqual([{ s: "abc" }]);
});

test.each([
  ["TRUNCATE d.p", "SET sql_mode = ''; ALTER TABLE d.p MODIFY s VARCHAR(3)", /10006.*column 's'/],
  ["TRUNCATE d.p", "ALTER IGNORE TABLE d.p ADD CHECK (k > 1)", /36061.*binlog skip.*break the new rule/],
  ["TRUNCATE d.p", "RENAME TABLE d.p TO d.q; ALTER IGNORE TABLE d.q ADD CHECK (k > 1)", /36061.*binlog skip.*break the new rule/],
  ["ALTER TABLE d.p ADD KEY (s)", "SET sql_mode = ''; ALTER TABLE d.p MODIFY s VARCHAR(3)", null],
])("after `binlog skip` of %s, the next run meets %s with %s", async (skipped, alter, problem) => {
  const config = await prepare(mariadb, other, { copied: family, logged: "DO 0" });
  const running = start(config);
  try {
    await skipNext(running, config, mariadb, skipped);
  } finally {
    await running.kill();
  }
  await mariadb.sql(alter);
  await (problem === null ? catchUp(config) : expect(catchUp(config)).rejects.toThrow(problem));
});

test.each(["MODIFY at TIMESTAMP NOT NULL", "CHANGE at done TIMESTAMP NOT NULL", "DROP PRIMARY KEY, ADD PRIMARY KEY (k, at)"])(
  "a kept row's NULL does not become the current time by %s",
  async (change) => {
    const copied = "CREATE TABLE t (k INT PRIMARY KEY, at TIMESTAMP NULL); INSERT t VALUES (1, NULL)";
    const config = await prepare(mariadb, other, { copied, logged: `DELETE FROM t; ALTER TABLE t ${change}` });
    await expect(catchUp({ ...config, ...anyTable("delete") })).rejects.toThrow(/36061.*current time/);
    expect(await other.sql("SELECT at FROM d.t")).toEqual([{ at: null }]);
  },
);

test.each([
  ["RENAME TABLE IF EXISTS t TO old; DROP TABLE IF EXISTS old", true],
  ["ALTER TABLE IF EXISTS t DROP s; RENAME TABLE IF EXISTS t TO old", true],
  ["CREATE VIEW t AS SELECT 1; RENAME TABLE t TO v; DROP VIEW v; DROP TABLE IF EXISTS v", true],
  ["CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9)); RENAME TABLE IF EXISTS t TO u; RENAME TABLE u TO t", false],
])("a table that a filter has kept from DROP is not taken by %s", async (later, stops) => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9))";
  const usual = await prepare(mariadb, other, { copied, logged: `INSERT t VALUES (1, 'a'); DROP TABLE t; ${later}` });
  const config = { ...usual, filters: [ruleFor(["drop table"], "Ignore")] };
  for (const run of ["the first run", "the next"])
    await (stops ? expect(catchUp(config), run).rejects.toThrow(/36061.*kept when the source dropped/) : catchUp(config));
  expect(await other.sql("SELECT * FROM d.t")).toEqual([{ k: "1", s: "a" }]);
});

test.each([
  ["DROP TABLE d.t", "DROP TABLE IF EXISTS d.t"],
  ["DROP TABLE d.t", "DROP DATABASE IF EXISTS d"],
  ["DROP TABLE d.t", "CREATE OR REPLACE TABLE d.t (k INT)"],
])("a table that `binlog skip` has kept from %s is not taken by %s", async (skipped, later) => {
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (k INT PRIMARY KEY)", logged: "INSERT t VALUES (1)" });
  const running = start(config);
  try {
    await skipNext(running, config, mariadb, skipped);
    await mariadb.sql(later);
    expect((await running.ended).error).toMatchObject({ message: expect.stringMatching(/36061.*kept when the source dropped/) });
  } finally {
    await running.kill();
  }
  expect(await other.sql("SELECT k FROM d.t")).toEqual([{ k: "1" }]);
});

test("kept rows are not lost without a warning in a rebuild that renames their table first", async () => {
  const logged = "DELETE FROM p; RENAME TABLE p TO old; CREATE TABLE p LIKE old; INSERT p SELECT * FROM old; DROP TABLE old";
  const config = await prepare(mariadb, other, { copied: family, logged });
  const details = (await doubtsOf({ ...config, ...anyTable("delete") })).map(({ detail }) => detail);
  expect(details).toContainEqual(expect.stringMatching(/`d`.`p` may differ.*kept rows were dropped with `d`.`old`/));
});

test.each([
  ["s", "中", "SET sql_mode = ''; ALTER TABLE t MODIFY s VARCHAR(20), DEFAULT CHARSET latin1", /10006.*`s`/],
  ["at", null, "SET explicit_defaults_for_timestamp = 0; ALTER TABLE t MODIFY at TIMESTAMP DEFAULT NOW()", /36061.*current time/],
])("a kept row's %s stays %s through what a MODIFY only implies", async (column, value, alter, problem) => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, s VARCHAR(9), at TIMESTAMP NULL) CHARSET utf8mb4; INSERT t VALUES (1, '中', NULL)";
  const config = await prepare(mariadb, other, { copied, logged: `DELETE FROM t; ${alter}` });
  await expect(catchUp({ ...config, ...anyTable("delete") })).rejects.toThrow(problem);
  expect(await other.sql(`SELECT ${column} FROM d.t`)).toEqual([{ [column]: value }]);
});

test("a partition that `binlog skip` has kept is not dropped by a repeat with IF EXISTS, unlike one that the source still has", async () => {
  const copied = `${family}; ALTER TABLE p ADD PARTITION (PARTITION three VALUES IN (3)); INSERT p VALUES (2, ''), (3, '')`;
  const config = await prepare(mariadb, other, { copied, logged: "DO 0" });
  const running = start(config);
  try {
    await skipNext(running, config, mariadb, "ALTER TABLE d.p DROP PARTITION one");
  } finally {
    await running.kill();
  }
  await mariadb.sql("ALTER TABLE d.p DROP PARTITION IF EXISTS one; ALTER TABLE d.p DROP PARTITION IF EXISTS one, two");
  await catchUp(config);
  expect(await other.sql("SELECT k FROM d.p ORDER BY k")).toEqual([{ k: "1" }, { k: "3" }]);
});

test("rows that an ignored statement has kept are not lost without a warning when their table is rebuilt", async () => {
  const logged = `ALTER TABLE p DROP PARTITION one; CREATE TABLE n LIKE p; INSERT n SELECT * FROM p;
    RENAME TABLE p TO old; RENAME TABLE n TO p; DROP TABLE old`;
  const config = await prepare(mariadb, other, { copied: family, logged });
  const details = (await doubtsOf({ ...config, ...anyTable("drop table partition") })).map(({ detail }) => detail);
  expect(details).toContain("rows of `d`.`p` may differ in the target: it was replaced by `d`.`n`, which lacks its kept rows");
});

test("nor is its NULL replaced for a primary key", async () => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, n INT); INSERT t VALUES (1, NULL)";
  const logged = "DELETE FROM t; SET sql_mode = ''; ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (k, n)";
  const config = { ...(await prepare(mariadb, other, { copied, logged })), filters: [ruleFor(["delete"], "Ignore")] };
  await expect(catchUp(config)).rejects.toMatchObject({ code: 10006 });
  expect(await other.sql("SELECT n FROM d.t")).toEqual([{ n: null }]);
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
    await skipNext(running, config, mariadb, statement);
    expect((await comparedWarnings(running)).map(({ code }) => code)).toEqual(codes);
  } finally {
    await running.kill();
  }
  expect(await other.sql("SELECT * FROM d.t")).toHaveLength(rows);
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

test.each(["DELETE FROM d.t", "DELETE a FROM t a", "DELETE FROM v"])(
  "`binlog skip` of %s, logged as a statement, leaves a warning",
  async (sql) => {
    const copied = "CREATE TABLE t (k INT PRIMARY KEY); INSERT t VALUES (1); CREATE VIEW v AS SELECT * FROM t";
    const config = await prepare(mariadb, other, { copied, logged: "DO 0" });
    const running = start(config);
    try {
      await skipNext(running, config, mariadb, `USE d; SET binlog_format = STATEMENT; ${sql}`);
      expect(await comparedWarnings(running)).toMatchObject([{ code: 36173, detail: expect.stringContaining(`has left out ${sql}`) }]);
    } finally {
      await running.kill();
    }
  },
);

test("a unique key that newer rows break names the command that skips it, and not only their removal", async () => {
  const copied = "CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT t VALUES (1, 1), (2, 2)";
  const logged = "ALTER TABLE t ADD UNIQUE u (v); ALTER TABLE t DROP KEY u; UPDATE t SET v = 1";
  const config = await prepare(mariadb, other, { copied, logged });
  await other.sql("UPDATE d.t SET v = 1");
  await expect(catchUp(config)).rejects.toMatchObject({ code: 10006, workaround: expect.stringMatching(/keep rows .*binlog skip .* -b /) });
});

test.each([
  ["truncate table", "TRUNCATE t; ALTER TABLE t ADD id INT AUTO_INCREMENT, ADD KEY (id)", /36061.*other numbers/],
  [
    "truncate table partition",
    "ALTER TABLE t TRUNCATE PARTITION p; ALTER TABLE t REORGANIZE PARTITION p INTO (PARTITION p VALUES IN (2))",
    /36061.*no longer listed/,
  ],
  [
    "precision decrease",
    "ALTER TABLE t MODIFY n DECIMAL(9, 2); ALTER TABLE t MODIFY n DECIMAL(9, 2) COMMENT 'price'",
    /36061.*round the digits/,
  ],
])("what a filter has kept from %s is not lost in a later ALTER", async (event, logged, problem) => {
  const copied =
    "CREATE TABLE t (k INT, n DECIMAL(9, 4)) PARTITION BY LIST (k) (PARTITION p VALUES IN (1, 2)); INSERT t VALUES (1, 1.2345)";
  const config = { ...(await prepare(mariadb, other, { copied, logged })), filters: [ruleFor([event], "Ignore")] };
  await expect(catchUp(config)).rejects.toThrow(problem);
  await expect(catchUp(config), "after a restart").rejects.toThrow(problem);
  expect(await other.sql("SELECT * FROM d.t")).toEqual([{ k: "1", n: "1.2345" }]);
});

test.each([
  ["DELETE FROM c", "ON DELETE CASCADE", 1],
  ["DELETE FROM c", "ON UPDATE SET NULL", 1],
  ["DELETE FROM c", "", 0],
  ["DO 0", "ON DELETE CASCADE", 0],
])("after a filter for %s is removed, a new foreign key %s gives %i warnings", async (logged, action, count) => {
  const copied =
    "CREATE TABLE t (k INT PRIMARY KEY); INSERT t VALUES (1); CREATE TABLE c (k INT PRIMARY KEY, t INT); INSERT c VALUES (1, 1)";
  const config = await prepare(mariadb, other, { copied, logged });
  await catchUp({ ...config, ...anyTable("delete") });
  await mariadb.sql(`ALTER TABLE d.c ADD FOREIGN KEY (t) REFERENCES t (k) ${action}`);
  const details = (await doubtsOf(config)).filter(({ code }) => code === 26131).map(({ detail }) => detail);
  expect(details).toEqual(Array(count).fill(expect.stringMatching(/`d`.`c` .* new foreign key/)));
});

test.each([
  ["DELETE FROM t; ALTER TABLE t ADD n TEXT; UPDATE t SET n = s; ALTER TABLE t DROP s", anyTable("delete"), ["t"]],
  ["DELETE FROM t; ALTER TABLE c DROP s, ADD s INT", anyTable("delete"), ["c"]],
  ["TRUNCATE p; ALTER TABLE p DROP s", anyTable("truncate table"), ["p"]],
  ["DELETE FROM t; ALTER TABLE p DROP s", anyTable("delete"), []],
  ["DELETE FROM t; ALTER TABLE t DROP s", anyTable("delete", "drop column"), []],
  ["DELETE FROM t; ALTER TABLE t ADD n INT; ALTER TABLE t DROP n", anyTable("delete"), []],
  [
    "INSERT t VALUES (2, 'b'); ALTER TABLE t DROP s",
    { expressionFilters: [{ ...deleteRule, insertValueExpr: "k = 2", deleteValueExpr: "" }] },
    [],
  ],
])("%s is reported if it takes the values of kept rows (case %#)", async (logged, filters, tables) => {
  const warnings = await doubtsOf({ ...(await prepare(mariadb, other, { copied: family, logged })), ...filters });
  const lost = warnings.filter(({ code }) => code === 36211).map(({ detail }) => detail.split(",")[0]);
  expect(lost).toEqual(tables.map((table) => `\`d\`.\`${table}\` has lost its column \`s\``));
});

test("a rebuild that brings in the rows which `where` has left out is reported", async () => {
  const usual = await prepare(mariadb, other, { copied: "", logged: "CREATE TABLE t (k INT PRIMARY KEY); INSERT t VALUES (1), (2)" });
  await other.sql("DROP DATABASE dm_meta");
  const config = { ...usual, mode: "all" as const, meta: null, dumper: { ...usual.dumper, where: "k > 1" } };
  await copyWith(config);
  await mariadb.sql("USE d; CREATE TABLE n LIKE t; INSERT n SELECT * FROM t; RENAME TABLE t TO o, n TO t");
  await using reader = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const running = start(config, "w1", world, await loadCopyState(reader, config, "mariadb", never));
  onTestFinished(running.kill);
  await synced(running, config);
  expect(await comparedWarnings(running)).toMatchObject([{ code: 36173, detail: expect.stringContaining("replaced by `d`.`n`") }]);
});

test.each(["DROP TABLE d.c", "TRUNCATE d.c"])("a cascade into the rows that `binlog skip` keeps from %s is warned of", async (skipped) => {
  const config = await prepare(mariadb, other, { copied: family, logged: "DO 0" });
  const running = start(config);
  onTestFinished(running.kill);
  await skipNext(running, config, mariadb, skipped);
  expect(await comparedWarnings(running)).toContainEqual(
    expect.objectContaining({ code: 26131, detail: expect.stringMatching(/`d`.`c` .* still cascades/) }),
  );
});
