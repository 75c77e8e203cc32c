/** Small histories whose tables are copied first, and whose changes are replicated by a task that is behind. */

import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { type Logger, silentLogger } from "@skein/base";
import { currentPosition, openConnection } from "@skein/mysql";
import { openSql } from "@skein/servers";
import { describe, expect, test, vi } from "vitest";
import { checkTask } from "../check/check-task.ts";
import type { SubtaskConfig } from "../config/subtask-config.ts";
import { loadCopyState } from "../copy/copy-store.ts";
import { createCopyUnit } from "../copy/copy-unit.ts";
import { endpointOf } from "../endpoint.ts";
import { testSubtask } from "../testing/subtask.ts";
import { betweenFamilies, child, parent, toMysql, twoRows, withinMariadb, withSubpartitions } from "./testing/corner-histories.ts";
import { catchUp, check, doubtsOf, dumpAndLoad, prepare, warningsOf } from "./testing/history.ts";
import { mariadb, mysql, mysql8, other, useLeanServers } from "./testing/lean-servers.ts";
import { contents, expectEqual, expectSameStructures, never, start, world } from "./testing/running-unit.ts";

useLeanServers("mariadb", "other", "mysql", "mysql8");

test.each(Object.entries(withinMariadb))("%s", (_name, history) => check(mariadb, other, history));
test.each(Object.entries(toMysql))("to MySQL: %s", (_name, history) => check(mariadb, mysql, history));

test.each(["", "RENAME TABLE a TO o, n TO a; RENAME TABLE a TO n;"])(
  "a table LIKE one that differs in the target has the source's columns (%s)",
  async (rotation) => {
    const history = {
      prepared: "CREATE TABLE a (id INT PRIMARY KEY, u BIGINT, e VARCHAR(9))",
      copied: "CREATE TABLE a (id INT PRIMARY KEY, e ENUM('x', 'y'), u INT UNSIGNED)",
      logged: `CREATE TABLE n LIKE a; ${rotation} INSERT n VALUES (1, 'y', 4000000000)`,
    };
    await prepare(mariadb, other, history);
    const config = testSubtask(mariadb, other, { mode: "all" });
    await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
    await catchUp(config, world, await loadCopyState(connection, config, "mariadb", never));
    expect(await other.sql("SELECT e, CONCAT(u) u FROM d.n")).toEqual([{ e: "y", u: "4000000000" }]);
  },
);

test("a table LIKE one that is not migrated has the source's columns, although the target has an older pattern", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE a (id INT PRIMARY KEY, u BIGINT)",
    logged: "ALTER TABLE a MODIFY u INT UNSIGNED; CREATE TABLE n LIKE a; INSERT n VALUES (1, 4000000000)",
  });
  await catchUp({ ...config, blockAllowList: { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "a" }] } });
  expect(await other.sql("SELECT CONCAT(u) u FROM d.n")).toEqual([{ u: "4000000000" }]);
});

test("a table LIKE one that only the source has gets its defaults and checks, whatever the session", async () => {
  const config = await prepare(mariadb, other, {
    copied: String.raw`CREATE TABLE a (id INT PRIMARY KEY, at TIMESTAMP NULL DEFAULT '2020-01-01 12:00', b VARBINARY(4) DEFAULT x'ff00',
      s VARCHAR(9) DEFAULT 'é\\x', CONSTRAINT c CHECK (s <> 'a\\b'))`,
    logged:
      "SET time_zone = '+09:00', sql_mode = 'NO_BACKSLASH_ESCAPES'; CREATE TABLE n LIKE a; SET time_zone = DEFAULT, sql_mode = DEFAULT",
  });
  await other.sql("DROP TABLE d.a");
  const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "a" }] };
  const warnings = await doubtsOf({ ...config, blockAllowList, timezone: "+05:00" });
  const probe = "INSERT d.n (id) VALUES (1); SELECT UNIX_TIMESTAMP(at), HEX(b), HEX(s) FROM d.n; SHOW CREATE TABLE d.n";
  for (const sql of probe.split("; ")) expect(await other.sql(sql)).toEqual(await mariadb.sql(sql));
  expect(warnings).toEqual([]);
});

test("if the source has changed that pattern again, the table's rows are in doubt", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE a (id INT PRIMARY KEY, u INT)",
    logged: "ALTER TABLE a MODIFY u INT UNSIGNED; CREATE TABLE n LIKE a; ALTER TABLE a ADD w INT",
  });
  const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "a" }] };
  expect((await doubtsOf({ ...config, blockAllowList })).map(({ code }) => code)).toContain(36173);
});

test("a table that is copied again keeps the rows that it had before, until the user empties it", async () => {
  const table = "CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE e LIKE t";
  await prepare(mariadb, other, {
    prepared: `${table}; INSERT t VALUES (-1)`,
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

test("a generated column that versions of MySQL compute differently raises a warning", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, a TIME(3), g VARCHAR(30) AS (a + 0) STORED, h INT AS (id + 1) STORED)";
  const config = await prepare(mysql8, mysql, { copied, logged: "DO 0" });
  const expected = (await mysql.sql("SELECT 1 FROM DUAL WHERE VERSION() LIKE '8.0.%'")).length > 0 ? [] : ["`d`.`t`.`g`"];
  const named = (text: string) => text.match(/(?<=generated column )\S+/g) ?? [];
  expect(named((await doubtsOf(config)).map(({ detail }) => detail).join())).toEqual(expected);
  expect(named((await checkTask(world, [config], {})).text)).toEqual(expected);
});

describe("a target that runs cascades outside InnoDB", () => {
  const hasOwnCascades = async () => (await mysql.sql("SHOW VARIABLES LIKE 'innodb_native_foreign_keys'")).length > 0;

  test.each(["FULL", "MINIMAL"])("stops the task if it drops an update, with %s row images", async (image) => {
    const copied = `CREATE TABLE p (id INT PRIMARY KEY, e VARCHAR(9) UNIQUE) COLLATE utf8mb4_general_ci;
      CREATE TABLE c (id INT PRIMARY KEY, e VARCHAR(9), FOREIGN KEY (e) REFERENCES p (e) ON UPDATE CASCADE) COLLATE utf8mb4_general_ci;
      INSERT p VALUES (1, 'Bob'), (2, 'Al'); INSERT c VALUES (1, 'bob'), (2, 'Bob'), (3, 'Al')`;
    const update = (id: number) => `SET binlog_row_image = ${image}; UPDATE p SET e = LOWER(e) WHERE id = ${id}`;
    await check(mariadb, mysql, { copied, logged: `${update(2)}; UPDATE p SET e = 'Éva ', id = 3 WHERE id = 2` });
    await check(mariadb, mysql, { copied, logged: update(1), ...((await hasOwnCascades()) && { stopsWith: 36185 }) });
  });

  test("gets a warning for a cascade between ENUM columns", async () => {
    const copied = `CREATE TABLE p (k ENUM('a', 'b') PRIMARY KEY); CREATE TABLE plain (k ENUM('b', 'a'), FOREIGN KEY (k) REFERENCES p (k));
      CREATE TABLE c (k ENUM('b', 'a'), FOREIGN KEY (k) REFERENCES p (k) ON UPDATE CASCADE)`;
    const config = await prepare(mariadb, mysql, { copied, logged: "DO 0" });
    const expected = (await hasOwnCascades()) ? ["rows of `d`.`c`, or"] : [];
    const named = (text: string) => text.match(/rows of \S+, or/g) ?? [];
    expect(named((await warningsOf(config)).map(({ detail }) => detail).join())).toEqual(expected);
    expect(named((await checkTask(world, [config], {})).text)).toEqual(expected);
  });

  test("gets a warning for a table through which a delete cascades", async () => {
    const key = (column: string, parent: string) => `${column} INT, FOREIGN KEY (${column}) REFERENCES ${parent} (id) ON DELETE CASCADE`;
    const copied = `CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE m (id INT PRIMARY KEY, ${key("a", "u")}, ${key("b", "u")});
      CREATE TABLE f (id INT PRIMARY KEY, ${key("m", "m")})`;
    const config = await prepare(mariadb, mysql, { copied, logged: "DO 0" });
    const expected = (await hasOwnCascades()) ? ["rows of `d`.`m`, or"] : [];
    const named = (text: string) => text.match(/rows of \S+, or/g) ?? [];
    expect(named((await warningsOf(config)).map(({ detail }) => detail).join())).toEqual(expected);
    expect(named((await checkTask(world, [config], {})).text)).toEqual(expected);
  });
});

test.each([
  ["TEXT CHARACTER SET utf8mb4", "X'61EDA0BDEDB88062'", "X'ED959C'"],
  ["VARCHAR(9) CHARACTER SET ascii", "X'636166E9'", "'cafe'"],
  ["TEXT CHARACTER SET utf32", "X'000000610000D83D'", "X'000000D80001D800'"],
  ["TIME(6)", "'838:59:59.999999'", "'838:59:59'"],
  ["TIMESTAMP(6) NULL", "FROM_UNIXTIME(0.5)", "FROM_UNIXTIME(1.5)"],
])(
  "to MySQL: a %s that it would cut stops the copy, a load and replication, and its neighbour arrives",
  async (type, foreign, neighbour) => {
    const create = `CREATE TABLE t (k INT PRIMARY KEY, v ${type}); CREATE TABLE keyless (v ${type})`;
    const stopsWith = 36159;
    await check(mariadb, mysql, { copied: `${create}; INSERT INTO t VALUES (1, ${foreign})`, logged: "DO 0", stopsWith });
    await check(mariadb, mysql, { copied: `${create}; INSERT INTO keyless VALUES (${foreign})`, logged: "DO 0", stopsWith });
    await check(mariadb, mysql, { copied: create, logged: `INSERT INTO t VALUES (1, ${foreign})`, stopsWith });
    await expect(dumpAndLoad(mariadb, mysql, `${create}; INSERT INTO t VALUES (1, ${foreign})`)).rejects.toMatchObject({ code: stopsWith });
    await dumpAndLoad(mariadb, mysql, `CREATE TABLE t (b BLOB, v ${type}); INSERT INTO t VALUES (${foreign}, ${neighbour})`);
    await expectEqual(mariadb, mysql, "d");
    await check(mariadb, mysql, {
      copied: `${create}; INSERT INTO t VALUES (1, ${neighbour})`,
      logged: `INSERT INTO t VALUES (2, ${neighbour})`,
    });
  },
);

test.each(Object.entries(betweenFamilies))("between families: %s", async (_name, history) => {
  await check(mariadb, mysql, history);
  await check(mysql, other, history);
});

test("from MySQL: a subpartition by KEY is truncated", async () => {
  await check(mysql, other, { copied: withSubpartitions, logged: "ALTER TABLE t TRUNCATE PARTITION psp1", stopsWith: 36061 });
});

test("between families: the spelling of partitions' values is no difference", async () => {
  const history = {
    copied: `CREATE TABLE r (at DATETIME, s CHAR(9)) CHARSET utf8mb4 PARTITION BY RANGE COLUMNS (at, s) (PARTITION a VALUES LESS THAN ('2020-1-10', 'é'),
        PARTITION b VALUES LESS THAN ('2021-01-01 10:00', 'it''s (1)'), PARTITION z VALUES LESS THAN (MAXVALUE, MAXVALUE));
      CREATE TABLE l (n INT) PARTITION BY LIST (n) (PARTITION a VALUES IN (3, NULL, -1), PARTITION b VALUES IN (2))`,
    logged: `CREATE TABLE m (d DATE, s CHAR(9)) PARTITION BY LIST COLUMNS (d, s) (PARTITION a VALUES IN (('20200102', 'x'), ('2020-01-03', NULL)));
      CREATE TABLE y (d DATE) PARTITION BY RANGE (TO_DAYS(d)) (PARTITION a VALUES LESS THAN (TO_DAYS('2020-01-01')), PARTITION z VALUES LESS THAN MAXVALUE);
      INSERT INTO l VALUES (2)`,
  };
  expect(await warningsOf(await prepare(mariadb, mysql, history))).toEqual([]);
  expect(await warningsOf(await prepare(mysql, other, history))).toEqual([]);
});

test("between families: an insert with a minimal image gets all digits of a FLOAT's default", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, f FLOAT DEFAULT 1.2345678)";
  for (const [source, target] of [
    [mariadb, mysql],
    [mysql, other],
  ] as const) {
    await catchUp(await prepare(source, target, { copied, logged: "SET binlog_row_image = MINIMAL; INSERT INTO t (id) VALUES (1)" }));
    expect(await target.sql("SELECT ROUND(f, 7) f FROM d.t")).toEqual([{ f: "1.2345678" }]);
  }
});

test.each(["to MySQL", "to MariaDB"])("tables that InnoDB takes only outside its strict mode arrive, %s", async (way) => {
  const wide = Array.from({ length: 12 }, (_, at) => `c${at} TEXT`).join();
  const tables = (name: string) => `SET innodb_strict_mode = 0;
    CREATE TABLE ${name}_wide (id INT PRIMARY KEY, ${wide}) ROW_FORMAT=COMPACT; INSERT ${name}_wide (id) VALUES (1);
    CREATE TABLE ${name}_blocks (id INT PRIMARY KEY) ROW_FORMAT=DYNAMIC KEY_BLOCK_SIZE=8;
    CREATE TABLE ${name}_fixed (id INT PRIMARY KEY) ENGINE=MyISAM ROW_FORMAT=FIXED; ALTER TABLE ${name}_fixed ENGINE=InnoDB`;
  const [source, target] = way === "to MySQL" ? [mariadb, mysql] : [mysql, other];
  await check(source, target, { copied: tables("a"), logged: tables("b") });
});

const unusual = (name: string) => `SET sql_mode = 'IGNORE_BAD_TABLE_OPTIONS';
  CREATE TABLE ${name}_options (a INT shade='dark', UNIQUE (a) tone='low'); INSERT INTO ${name}_options VALUES (1);
  CREATE TABLE ${name}_counting (a INT DEFAULT (@n := @n + 1) COMMENT 'next', b INT); INSERT INTO ${name}_counting VALUES (1, 2);
  CREATE TABLE ${name}_computed (a INT AS (1), b INT AS (2) STORED); INSERT INTO ${name}_computed VALUES (), (), ();
  DELETE FROM ${name}_computed LIMIT 1;
  SET sql_mode = MSSQL; CREATE TABLE [${name} [x]]] ([it's] INT); INSERT INTO [${name} [x]]] VALUES (1); SET sql_mode = DEFAULT`;

test("tables and partitions with folders of their own get the target's", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-folder-`);
  const there = `DATA DIRECTORY '${folder.path}'`;
  const logged = `CREATE TABLE t (id INT PRIMARY KEY) ${there}, ENGINE InnoDB; CREATE TABLE u LIKE t; INSERT INTO t VALUES (1);
    ALTER TABLE u PARTITION BY KEY (id) (PARTITION p ${there}, PARTITION q); INSERT INTO u VALUES (2)`;
  expect(await warningsOf(await prepare(mariadb, other, { copied: "DO 0", logged }))).toEqual([]);
  expect(await other.sql("SELECT id FROM d.t UNION ALL SELECT id FROM d.u")).toEqual([{ id: "1" }, { id: "2" }]);
  await mariadb.sql("DROP DATABASE d");
});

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

test.each(["to MySQL", "to MariaDB"])("a statement that ends with a zero byte arrives, %s", async (way) => {
  const [source, target] = way === "to MySQL" ? [mariadb, mysql] : [mysql8, other];
  const config = await prepare(source, target, { copied: "DO 0", logged: "CREATE TABLE t (v INT)\0" });
  await source.sql("ALTER TABLE d.t ADD w INT\0");
  await source.sql("INSERT d.t VALUES (1, 2)");
  await catchUp(config);
  expect(await expectEqual(source, target, "d")).toBe(1);
});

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

test("the zero of a YEAR(2) is not the year 2000", async () => {
  const logged = "SET sql_mode = ''; INSERT INTO t VALUES (2000), (1900)";
  await check(mariadb, other, { copied: "CREATE TABLE t (y YEAR(2), UNIQUE (y))", logged });
});

test("a YEAR(2) is copied with its century", async () => {
  const copied =
    "SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, y YEAR(2)); INSERT INTO t VALUES (1, 2000), (2, 1965), (3, NULL), (4, 1900)";
  await prepare(mariadb, mysql, { copied, logged: "DO 0" });
  expect((await mysql.sql("SELECT CAST(y AS CHAR) y FROM d.t ORDER BY id")).map(({ y }) => y)).toEqual(["2000", "1965", null, "0000"]);
  await prepare(mariadb, other, { copied, logged: "DO 0" });
  const years = "SELECT YEAR(y) y FROM d.t ORDER BY id";
  expect(await other.sql(years)).toEqual(await mariadb.sql(years));
});

test.each(["v", "v, KEY (y)", "v, UNIQUE (y, v)", "v, PRIMARY KEY (y, v)", "v, PRIMARY KEY (v, y)", "v, PRIMARY KEY (y)"])(
  "changes find their rows by the century of a YEAR(2), with %s",
  async (keys) => {
    const rows = [1900, 2000, 2100, 1901, 2001, 1999, 2099, 1970, 2070, 1950, 2050, 2155].map((year) => `(${year}, 1)`);
    const copied = `SET sql_mode = ''; CREATE TABLE t (y YEAR(2), ${keys.replace("v", "v INT")}); INSERT INTO t VALUES ${rows.join()}`;
    // Each ALTER ends a batch: one row, then a list of them.
    const logged = `SET sql_mode = ''; DELETE FROM t WHERE YEAR(y) = 2001; ALTER TABLE t COMMENT 'a'; UPDATE t SET v = 2 WHERE YEAR(y) = 1900;
      ALTER TABLE t COMMENT 'b'; DELETE FROM t WHERE YEAR(y) IN (1900, 2099, 2070, 2050, 2155); UPDATE t SET v = 3 WHERE YEAR(y) > 1990`;
    const years = "SELECT YEAR(y) y, v FROM d.t ORDER BY 1";
    expect(await warningsOf(await prepare(mariadb, other, { copied, logged }))).toEqual([]);
    expect(await other.sql(years)).toEqual(await mariadb.sql(years));
  },
);

test("the chunks of a copy miss no century of a YEAR(2) key", async () => {
  const copied = `SET sql_mode = ''; CREATE TABLE t (y YEAR(2), n INT, PRIMARY KEY (y, n));
    INSERT INTO t SELECT y.seq, n.seq FROM seq_1900_to_2155 y, seq_1_to_100 n`;
  await prepare(mariadb, other, { copied, logged: "DO 0" });
  expect(await other.sql("SELECT COUNT(*) n FROM d.t")).toEqual([{ n: "25600" }]);
});

test("a comparison sees the century of a YEAR(2)", async () => {
  const copied = "SET sql_mode = ''; CREATE TABLE t (id INT PRIMARY KEY, y YEAR(2)); INSERT INTO t VALUES (1, 2001), (2, 1900), (3, 2000)";
  const differences = async (config: SubtaskConfig) => (await warningsOf(config)).filter(({ code }) => code === 36174);
  expect(await differences(await prepare(mariadb, mysql, { copied, logged: "DO 0" }))).toEqual([]);
  const config = await prepare(mariadb, other, { copied, logged: "DO 0" });
  await other.sql("SET sql_mode = ''; UPDATE d.t SET y = 1901 WHERE id = 1");
  expect(await differences(config)).toHaveLength(1);
});

test("a new column that depends on the time zone is reported once", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (at TIMESTAMP NULL)",
    logged: "ALTER TABLE t ADD day DATE AS (DATE(at)) STORED; ALTER TABLE t ADD n INT",
  });
  const warn = vi.fn<Logger["warn"]>();
  const log: Logger = { ...silentLogger, warn, with: () => log };
  expect(await warningsOf(config, { ...world, log })).toMatchObject([{ code: 26101 }]);
  expect(warn.mock.calls.flatMap(([, fields]) => fields?.["error"] ?? [])).toMatchObject([{ code: 26101 }]);
});

test("from MySQL: a virtual column that depends on the time zone is reported when it fills a new one", async () => {
  const copied = "CREATE TABLE t (at TIMESTAMP NULL, v DATE AS (DATE(at)))";
  const config = await prepare(mysql8, mysql, { copied, logged: "ALTER TABLE t ADD day DATE DEFAULT (v)" });
  expect(await warningsOf(config)).toMatchObject([{ code: 36173, detail: expect.stringContaining("`d`.`t`.`v`") }]);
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

test("a new table that has rows in the target is reported", async () => {
  const history = {
    prepared: "CREATE TABLE n SELECT 5 a; CREATE TABLE e (a INT)",
    copied: twoRows,
    logged: "CREATE TABLE n SELECT 1 a; CREATE TABLE e (a INT)",
  };
  expect(await warningsOf(await prepare(mariadb, other, history))).toMatchObject([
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

test("within MySQL: an update changes only the sign of a zero", async () => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, v DOUBLE); INSERT INTO t VALUES (1, 0)";
  await catchUp(await prepare(mysql8, mysql, { copied, logged: "UPDATE t SET v = -0e0" }));
  for (const server of [mysql8, mysql]) expect(await server.sql("SELECT CAST(v AS CHAR) v FROM d.t")).toEqual([{ v: "-0" }]);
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

test("from MySQL without GTIDs: a statement is told from the last one of the previous run", async () => {
  const config = await prepare(mysql8, other, { copied: `${twoRows}; ${parent}`, logged: "FLUSH LOGS; ALTER TABLE t ADD b INT" });
  const running = start(config);
  await expect.poll(() => other.sql("SHOW COLUMNS FROM d.t"), { timeout: 30_000 }).toHaveLength(3);
  await running.unit.stop(10_000);
  await mysql8.sql("FLUSH LOGS; ALTER TABLE d.p ADD c INT DEFAULT 3");
  await catchUp(config);
  await expectEqual(mysql8, other, "d");
});

test("to MySQL 8.0: an insert may omit the same columns as in the source", async () => {
  const logged = `ALTER TABLE t ADD b LONGBLOB NOT NULL DEFAULT (X''), ADD s TEXT DEFAULT 'x', ADD n INT DEFAULT 1;
    ALTER TABLE t ALTER s DROP DEFAULT, ALTER n DROP DEFAULT`;
  expect(await warningsOf(await prepare(mariadb, mysql8, { copied: twoRows, logged }))).toEqual([]);
  await mysql8.sql("INSERT INTO d.t (k) VALUES (9)");
  expect(await mysql8.sql("SELECT LENGTH(b) b, s, n FROM d.t WHERE k = 9")).toEqual([{ b: "0", s: null, n: null }]);
});

test("between families: a new column that the target cannot place stops the task", async () => {
  const config = await prepare(mariadb, mysql, { copied: twoRows, logged: "ALTER TABLE t ADD b INT" });
  await catchUp(config);
  await mysql.sql("ALTER TABLE d.t DROP b");
  await mariadb.sql("ALTER TABLE d.t ADD c INT DEFAULT 1 AFTER b");
  await expect(catchUp(config)).rejects.toMatchObject({ code: 36061 });
});

test("to MySQL 8.0: a delete cascades into a table that was copied before its parent", async () => {
  await check(mariadb, mysql8, { copied: `${parent}; ${child}; INSERT INTO c VALUES ('a', 1)`, logged: "DELETE FROM p WHERE id = 1" });
});

test("from MySQL: CREATE TABLE IF NOT EXISTS of a table that exists", () =>
  check(mysql, other, {
    copied: "CREATE TABLE t (a INT, b INT)",
    logged: "CREATE TABLE IF NOT EXISTS t (b INT, a INT); INSERT INTO t VALUES (1, 2)",
  }));

test("global settings of the servers change nothing", async () => {
  const setAll = (settings: string) => Promise.all([mariadb, other].map((server) => server.sql(`SET GLOBAL ${settings}`)));
  await setAll("sql_select_limit = 1, sql_mode = 'ANSI', completion_type = 'RELEASE'");
  try {
    await catchUp(await prepare(mariadb, other, { copied: twoRows, logged: "ALTER TABLE t ADD b INT; UPDATE t SET b = 1" }));
  } finally {
    await setAll("sql_select_limit = DEFAULT, sql_mode = DEFAULT, completion_type = DEFAULT");
  }
  expect(await expectEqual(mariadb, other, "d")).toBe(2);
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

test("a table gets the default engine of the session that created it", async () => {
  await check(mariadb, other, {
    copied: twoRows,
    logged: `CREATE TABLE altered (b BLOB); ALTER TABLE altered MODIFY b INT, ENGINE=MEMORY;
      CREATE TABLE replaced (b BLOB); CREATE OR REPLACE TABLE replaced (b INT) ENGINE=MEMORY;
      SET default_storage_engine = MyISAM; CREATE TABLE m (a INT); CREATE OR REPLACE TABLE n (a INT)`,
  });
  await expectSameStructures(mariadb, other, "d");
});

test("a row that the target refuses in the copy is reported with its table", async () => {
  const history = { copied: twoRows, prepared: "CREATE TABLE t (k INT PRIMARY KEY, a DECIMAL(5,2), CHECK (k > 99))", logged: "DO 0" };
  await expect(prepare(mariadb, mysql, history)).rejects.toMatchObject({ code: 10006, detail: expect.stringContaining("`d`.`t`") });
});

test("a dropped partition loses its rows, whatever the target's old_alter_table is", async () => {
  await mysql.sql("SET GLOBAL old_alter_table = 1");
  try {
    await check(mariadb, mysql, {
      copied: `CREATE TABLE t (k INT PRIMARY KEY) PARTITION BY RANGE (k) (PARTITION a VALUES LESS THAN (9), PARTITION b VALUES LESS THAN (99));
        INSERT t VALUES (1), (11)`,
      logged: "ALTER TABLE t DROP PARTITION a",
    });
  } finally {
    await mysql.sql("SET GLOBAL old_alter_table = 0");
  }
});

test("a source that shows the default row format, and a target that passes over missing tables", async () => {
  await Promise.all([mysql.sql("SET GLOBAL show_create_table_verbosity = ON"), other.sql("SET GLOBAL sql_if_exists = ON")]);
  try {
    const history = { copied: "CREATE TABLE t (id INT PRIMARY KEY); CREATE TABLE u LIKE t", logged: "ALTER TABLE u ADD v INT" };
    await prepare(mysql, mysql8, history);
    expect(JSON.stringify(await mysql8.sql("SHOW CREATE TABLE d.t"))).not.toContain("ROW_FORMAT");
    const config = await prepare(mariadb, other, history);
    await other.sql("DROP TABLE d.u");
    await expect(catchUp(config)).rejects.toThrow("Table 'd.u' doesn't exist");
  } finally {
    await Promise.all([mysql.sql("SET GLOBAL show_create_table_verbosity = DEFAULT"), other.sql("SET GLOBAL sql_if_exists = DEFAULT")]);
  }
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

test("MySQL exchanges the names of two indexes", () =>
  check(mysql, other, {
    copied: "CREATE TABLE t (m INT, n INT, UNIQUE a (m), KEY b (n))",
    logged: "ALTER TABLE t RENAME INDEX a TO b, RENAME INDEX b TO a; ALTER TABLE t DROP INDEX b; INSERT t VALUES (1, 1), (1, 2)",
  }));

test("from MySQL: CREATE TABLE IF NOT EXISTS of a view, whose name another database then drops", async () => {
  const config = await prepare(mysql, other, {
    copied: `${twoRows}; CREATE VIEW v AS SELECT * FROM t`,
    logged: "CREATE TABLE IF NOT EXISTS v (id INT PRIMARY KEY); DROP TABLE IF EXISTS elsewhere.v",
  });
  await catchUp(config);
  expect(await other.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: "t" }]);
});

test("MariaDB's constant defaults are reported if they depend on the session that made the table", async () => {
  const doubtful = {
    a: "TIMESTAMP NOT NULL DEFAULT CAST('2037-12-31' AS DATETIME)",
    b: "BIGINT DEFAULT UNIX_TIMESTAMP('2020-01-01')",
    c: "VARCHAR(9) DEFAULT HEX('é')",
    e: "VARCHAR(9) DEFAULT CONCAT(_latin1 x'e9', 'x')",
    f: "DOUBLE DEFAULT (1 / 3)",
    g: "VARCHAR(9) DEFAULT MONTHNAME('2020-01-01')",
  };
  const harmless = `h BIGINT DEFAULT UNIX_TIMESTAMP(), i TIMESTAMP NULL DEFAULT (NOW() + INTERVAL 1 DAY), j TIMESTAMP NULL DEFAULT '2020-01-01',
    k DATETIME DEFAULT CAST('2037-12-31' AS DATETIME), l VARCHAR(9) DEFAULT CONCAT('é', 'a/b'), m TEXT DEFAULT 'é', n INT DEFAULT (1 + 2),
    o BIGINT DEFAULT UNIX_TIMESTAMP(k), p TIMESTAMP NULL DEFAULT UTC_TIMESTAMP(), q JSON DEFAULT JSON_ARRAY()`;
  const columns = [...Object.entries(doubtful).map((each) => each.join(" ")), harmless].join();
  const [warning, ...more] = await doubtsOf(await prepare(mariadb, other, { copied: `CREATE TABLE t (${columns})`, logged: "DO 0" }));
  expect([warning?.code, more]).toEqual([26135, []]);
  expect(warning?.detail.match(/(?<=default of )\w+/g)).toEqual(Object.keys(doubtful));
});

test("so are MySQL's, which it computes for each row, if the target is MariaDB", async () => {
  const copied = `CREATE TABLE t (a BIGINT DEFAULT (UNIX_TIMESTAMP('2020-01-01')), b TEXT DEFAULT ('é'), c BIGINT DEFAULT (UNIX_TIMESTAMP()),
    e VARCHAR(9) DEFAULT (CONCAT('é', 'x')), f INT DEFAULT (1 + 2)) CHARSET utf8mb4 COLLATE utf8mb4_bin`;
  const warnings = await doubtsOf(await prepare(mysql, other, { copied, logged: "DO 0" }));
  expect(warnings.flatMap(({ detail }) => detail.match(/(?<=default of )\w+(?= depends on .* of the session that made)/g) ?? [])).toEqual([
    "a",
  ]);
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
