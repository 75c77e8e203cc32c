/** What a filter keeps from the target: the task warns or stops where that leaves other rows than the filter asks for. */
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { catchUp, check, doubtsOf, prepare, warningsOf } from "../../testing/history.ts";
import { expectEqual, world } from "../../testing/running-unit.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
});
afterAll(async () => {
  await source[Symbol.asyncDispose]();
  await target[Symbol.asyncDispose]();
});

test("a change logged as a statement is ignored only if a filter's pattern names it", async () => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (a INT)",
    logged:
      "CREATE DATABASE percona; CREATE TABLE percona.beat (a INT); SET binlog_format = STATEMENT; INSERT INTO percona.beat VALUES (1)",
  });
  const rule = { schemaPattern: "percona", tablePattern: "", events: [], sqlPatterns: ["^INSERT"], action: "Ignore" } as const;
  await expect(catchUp({ ...config, filters: [{ ...rule, action: "Do" }] })).rejects.toMatchObject({ code: 36014 });
  await catchUp({ ...config, filters: [rule] });
  await source.sql("DROP DATABASE percona");
});

test.each([
  [[], [{ code: 36173, detail: expect.stringContaining("sql-pattern") }]],
  [["all dml"], []],
])("a pattern that ignores such a change of a migrated table, beside the events %j, warns with %j", async (events, warnings) => {
  const logged = "SET binlog_format = STATEMENT; INSERT t VALUES ('a drop of water')";
  const config = await prepare(source, target, { copied: "CREATE TABLE t (a TEXT)", logged });
  const rule = { schemaPattern: "d", tablePattern: "t", events, sqlPatterns: ["DROP"], action: "Ignore" } as const;
  expect(await doubtsOf({ ...config, filters: [rule] })).toMatchObject(warnings);
});

test.each([
  ["UPDATE percona.stage s JOIN t ON t.id = s.id SET t.v = s.v", [36173]],
  ["USE percona; DELETE x FROM stage JOIN d.t x USING (id)", [36173]],
  ["USE percona; ANALYZE DELETE FROM d.t WHERE id = 1", [36173]],
  ["INSERT percona.stage SELECT id, v FROM t ON DUPLICATE KEY UPDATE v = t.v", []],
  ["UPDATE percona.stage SET v = (SELECT MAX(v) FROM d.t)", []],
])("a pattern for another schema that ignores %s warns with %j", async (statement, codes) => {
  const logged = `CREATE DATABASE percona; CREATE TABLE percona.stage (id INT PRIMARY KEY, v INT); INSERT percona.stage VALUES (1, 7);
    SET binlog_format = STATEMENT; ${statement}; DROP DATABASE percona`;
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT t VALUES (1, 1)", logged });
  const rule = { schemaPattern: "percona", tablePattern: "", events: [], sqlPatterns: [".*"], action: "Ignore" } as const;
  const blockAllowList = { ...config.blockAllowList, ignoreDbs: ["percona"] };
  expect((await doubtsOf({ ...config, blockAllowList, filters: [rule] })).map(({ code }) => code)).toEqual(codes);
});

test.each([
  ["next_id()", 36014],
  ["last_id(), UPPER('a')", undefined],
])("a temporary table that is logged as a statement with SELECT %s stops with %s", (values, stopsWith) =>
  check(source, target, {
    copied: `CREATE TABLE t (a INT); INSERT t VALUES (1); CREATE FUNCTION last_id() RETURNS INT READS SQL DATA RETURN (SELECT MAX(a) FROM t);
      CREATE FUNCTION next_id() RETURNS INT DETERMINISTIC BEGIN INSERT t VALUES (1); RETURN 1; END`,
    logged: `SET binlog_format = STATEMENT; CREATE TEMPORARY TABLE x SELECT ${values}`,
    ...(stopsWith === undefined ? {} : { stopsWith }),
  }),
);

const filter = (tablePattern: string, event: string, action: "Ignore" | "Error" = "Ignore") =>
  ({ schemaPattern: "d", tablePattern, events: [event], sqlPatterns: [], action }) as const;
const family = "CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)";

test("DROP DATABASE heeds the filters of its tables", async () => {
  const config = await prepare(source, target, {
    copied: `${family}; CREATE TABLE a SELECT 1 n; CREATE TABLE z (p INT, FOREIGN KEY (p) REFERENCES p (id))`,
    logged: "DROP DATABASE d; CREATE DATABASE d; CREATE TABLE d.n (a INT)",
  });
  const tables = async () => (await target.sql("SHOW TABLES FROM d")).flatMap(Object.values).join();
  await expect(catchUp({ ...config, filters: [filter("p", "drop table", "Error")] })).rejects.toMatchObject({ code: 36015 });
  expect(await tables()).toBe("a,c,p,z");
  await catchUp({ ...config, filters: [filter("a", "all")] });
  expect(await tables()).toBe("a,n");
});

test.each([
  ["precision decrease", "ALTER TABLE t MODIFY at DATETIME"],
  ["drop unique key", "DROP INDEX at ON t"],
  ["drop unique key", "CREATE OR REPLACE INDEX at ON t (at)"],
])("a filter for %s stops %s, though it is the first change of the table", async (event, logged) => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t (at DATETIME(6) UNIQUE)", logged });
  await expect(catchUp({ ...config, filters: [filter("t", event, "Error")] })).rejects.toMatchObject({ code: 36015 });
});

describe.each(["", "pessimistic"] as const)("with shard-mode '%s'", (shardMode) => {
  test.each([
    ["modify storage engine", "ENGINE=MyISAM AUTO_INCREMENT=500", /InnoDB AUTO_INCREMENT=500/],
    ["rebase auto id", "ENGINE=MyISAM AUTO_INCREMENT=500", /MyISAM DEFAULT/],
    ["modify charset", "CHARSET latin1 COMMENT 'x' COLLATE latin1_bin", /CHARSET=utf8mb4.* COMMENT='x'/],
    ["multi schema change", "ENGINE=MyISAM AUTO_INCREMENT=500", /MyISAM AUTO_INCREMENT=500/],
    ["rename column", "CHANGE a A INT", /`a` int/],
    ["rename column", "CHANGE A a BIGINT", /`a` bigint/],
  ])("a filter for %s takes only its own part of %s", async (event, clause, definition) => {
    const copied = "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, a INT)";
    const config = await prepare(source, target, { copied, logged: `ALTER TABLE t ${clause}` });
    await catchUp({ ...config, shardMode, filters: [filter("t", event)] });
    expect((await target.sql("SHOW CREATE TABLE d.t"))[0]?.["Create Table"]).toMatch(definition);
  });
});

test.each([
  ["Do", "orders"],
  ["Ignore", "tmp_a"],
] as const)("a pattern with the action %s judges each table of a DROP alone", async (action, kept) => {
  const copied = "CREATE TABLE tmp_a (a INT); CREATE TABLE orders (a INT)";
  const config = await prepare(source, target, { copied, logged: "DROP TABLE tmp_a, orders" });
  const rule = { schemaPattern: "d", tablePattern: "", events: [], sqlPatterns: ["^DROP TABLE.*tmp_"], action };
  await catchUp({ ...config, filters: [rule] });
  expect(await target.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: kept }]);
});

describe("a filter judges", () => {
  const copied =
    "CREATE TABLE t (id INT PRIMARY KEY, v INT) PARTITION BY HASH (id); CREATE TABLE u (id INT PRIMARY KEY, v INT); CREATE SEQUENCE s";

  test.each([
    ["u", "rename table", "RENAME TABLE u TO retired"],
    ["u", "rename table", "ALTER TABLE u RENAME TO retired"],
    ["u", "multi schema change", "ALTER TABLE u ADD w INT, DROP v"],
    ["u", "all ddl", "ALTER TABLE t EXCHANGE PARTITION p0 WITH TABLE u"],
    ["s", "drop table", "DROP SEQUENCE s"],
  ])("%s by its event %s in %s", async (table, event, logged) => {
    const prepared = await prepare(source, target, { copied, logged });
    const config = { ...prepared, blockAllowList: { ...prepared.blockAllowList, ignoreTables: [{ schema: "d", table: "retired" }] } };
    const before = await target.sql(`SHOW CREATE TABLE d.${table}`);
    await expect(catchUp({ ...config, filters: [filter(table, event, "Error")] })).rejects.toMatchObject({ code: 36015 });
    await catchUp({ ...config, filters: [filter(table, event)] });
    expect(await target.sql(`SHOW CREATE TABLE d.${table}`)).toEqual(before);
  });

  test.each([
    ["drop table", "DROP TABLE t, u"],
    ["rename table", "RENAME TABLE t TO o, u TO t"],
    ["drop table", "RENAME TABLE t TO o, u TO retired"],
    ["drop column", "ALTER TABLE u ADD w INT, DROP v"],
  ])("every part for %s before it runs one of %s", async (event, logged) => {
    const config = await prepare(source, target, { copied, logged });
    const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "retired" }] };
    const columns = () =>
      target.sql("SELECT TABLE_NAME, COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'd' ORDER BY 1, 2");
    const before = await columns();
    await expect(catchUp({ ...config, blockAllowList, filters: [filter("u", event, "Error")] })).rejects.toMatchObject({ code: 36015 });
    expect(await columns()).toEqual(before);
  });

  test("the DROP that a rename out of the task stands for by its text", async () => {
    const config = await prepare(source, target, { copied, logged: "RENAME TABLE u TO retired" });
    const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "retired" }] };
    const filters = [{ ...filter("u", "", "Error"), events: [], sqlPatterns: ["^DROP\\s+TABLE"] }];
    await expect(catchUp({ ...config, blockAllowList, filters })).rejects.toMatchObject({ code: 36015 });
  });

  test.each([
    ["^DROP TABLE u$", "DROP TABLE u"],
    ["^DROP TABLE d\\.u$", "DROP TABLES IF EXISTS t, d.u"],
    ["^DROP TABLE IF EXISTS u$", "SET sql_mode = 'ANSI_QUOTES'; DROP TABLE IF EXISTS u"],
    ["^DROP TABLE u$", "DROP DATABASE d"],
    ["^DROP TABLE u$", "ALTER TABLE u DROP v, RENAME TO retired"],
    ["^DROP SEQUENCE s$", "DROP SEQUENCE s"],
    ["^CREATE TABLE d\\.n\\b", "CREATE TABLE d.n SELECT 1 a"],
  ])("by the pattern %s what the server logs of %s", async (pattern, logged) => {
    const config = await prepare(source, target, { copied, logged });
    const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "retired" }] };
    const filters = [{ ...filter("", "", "Error"), events: [], sqlPatterns: [pattern] }];
    await expect(catchUp({ ...config, blockAllowList, filters })).rejects.toMatchObject({ code: 36015 });
    expect((await target.sql("SHOW TABLES FROM d")).flatMap(Object.values).join()).toBe("s,t,u");
  });

  test("the DROP in a CREATE OR REPLACE like the statement that a pattern ignores", async () => {
    const config = await prepare(source, target, { copied, logged: "INSERT u VALUES (1, 2); CREATE OR REPLACE TABLE u (a INT)" });
    await catchUp({ ...config, filters: [{ ...filter("", ""), events: [], sqlPatterns: ["^CREATE OR REPLACE"] }] });
    expect(await target.sql("SELECT * FROM d.u")).toEqual([{ id: "1", v: "2" }]);
  });

  test("each table of a DROP by a pattern that names it", async () => {
    const config = await prepare(source, target, { copied, logged: "DROP TABLE u, t" });
    await catchUp({ ...config, filters: [{ ...filter("", ""), events: [], sqlPatterns: ["^DROP TABLE u"] }] });
    expect((await target.sql("SHOW TABLES FROM d")).flatMap(Object.values).join()).toBe("s,u");
  });

  test("no cascade, so the kept rows of a child are a warning", async () => {
    const config = await prepare(source, target, { copied: family, logged: "INSERT p VALUES (1); INSERT c VALUES (1); TRUNCATE c" });
    expect(await warningsOf({ ...config, filters: [filter("*", "truncate table")] })).toMatchObject([{ code: 26131 }]);
  });

  test.each([
    ["DROP INDEX k, ADD INDEX l (id, v), DROP w, ADD z INT", "id v w z, k l"],
    ["ADD z INT, DROP w, DEFAULT CHARSET latin1", "id v w z, k"],
    ["DROP INDEX k, ADD INDEX k (id, v), ADD z INT", "id v w z, k"],
    ["DROP w, ADD w INT, ADD z INT", "id v w z, k"],
  ])("each clause of an ALTER that must not be split: %s", async (clauses, shape) => {
    const filled = "CREATE TABLE t (id INT PRIMARY KEY, v INT, w INT, KEY k (v)); INSERT t VALUES (1, 1, 7)";
    const logged = `ALTER TABLE t ${clauses}; INSERT t (id, v, z) VALUES (2, 2, 9)`;
    const additions = { ...filter("t", ""), action: "Do", events: ["all dml", "add column", "create index"] } as const;
    for (const rule of [additions, { ...filter("t", ""), events: ["drop column", "drop index"] }]) {
      await catchUp({ ...(await prepare(source, target, { copied: filled, logged })), filters: [rule] });
      const shown = (await target.sql("SHOW CREATE TABLE d.t"))[0]?.["Create Table"] ?? "";
      expect([/(?<=^ {2}`)\w+/gm, /(?<=KEY `)\w+/g].map((names) => shown.match(names)?.join(" ")).join(", ")).toBe(shape);
      expect(await target.sql("SELECT CONCAT(COALESCE(w, z)) n FROM d.t ORDER BY id")).toEqual([{ n: "7" }, { n: "9" }]);
    }
  });

  test("DROP SYSTEM VERSIONING like a dropped column, so the history stays", async () => {
    const versioned = "CREATE TABLE t (id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING; INSERT t VALUES (1, 1), (2, 2)";
    const logged =
      "UPDATE t SET v = 3 WHERE id = 1; ALTER TABLE t DROP SYSTEM VERSIONING; UPDATE t SET v = 4 WHERE id = 1; DELETE FROM t WHERE id = 2";
    const config = await prepare(source, target, { copied: versioned, logged });
    await expect(catchUp({ ...config, filters: [filter("t", "incompatible ddl changes", "Error")] })).rejects.toMatchObject({
      code: 36015,
    });
    const ignoring = { ...config, filters: [filter("t", "drop column")] };
    await catchUp(ignoring);
    await source.sql("INSERT d.t VALUES (2, 5)");
    await catchUp(ignoring);
    const values = (from: string) => target.sql(`SELECT GROUP_CONCAT(v ORDER BY v) v FROM ${from}`);
    expect([await values("d.t"), await values("d.t FOR SYSTEM_TIME ALL")]).toEqual([[{ v: "4,5" }], [{ v: "1,2,3,4,5" }]]);
  });

  test("the rows of a table whose CREATE it has ignored", async () => {
    const logged = "CREATE TABLE scratch LIKE u; INSERT scratch VALUES (1, 1); ALTER TABLE scratch ADD w INT; DELETE FROM scratch";
    await catchUp({ ...(await prepare(source, target, { copied, logged })), filters: [filter("scratch", "all")] });
    expect(await target.sql("SHOW TABLES FROM d LIKE 'scratch'")).toEqual([]);
  });

  test("a sequence like a table, so that Do lets it pass", async () => {
    const config = await prepare(source, target, { copied, logged: "ALTER SEQUENCE s INCREMENT BY 10" });
    await catchUp({ ...config, filters: [{ ...filter("*", "all"), action: "Do" }] });
    expect(await target.sql("SELECT CONCAT(increment) step FROM d.s")).toEqual([{ step: "10" }]);
  });

  test("an insert for good, although the row is updated later", async () => {
    const filled =
      "CREATE TABLE t (id INT PRIMARY KEY, v INT); CREATE TABLE u (id INT, v INT); INSERT t VALUES (1, 1); INSERT u VALUES (1, 1)";
    const logged = ["t", "u"].map((name) => `INSERT ${name} SELECT seq, 1 FROM seq_2_to_9; UPDATE ${name} SET v = 5`).join(";");
    await catchUp({ ...(await prepare(source, target, { copied: filled, logged })), filters: [filter("*", "insert")] });
    for (const name of ["t", "u"]) expect(await target.sql(`SELECT * FROM d.${name}`)).toEqual([{ id: "1", v: "5" }]);
  });

  test("rows by their table's name, so a swap is a warning", async () => {
    const config = await prepare(source, target, {
      copied: "CREATE TABLE u (id SERIAL)",
      logged: "CREATE TABLE n LIKE u; RENAME TABLE u TO o, n TO u",
    });
    expect(await warningsOf({ ...config, filters: [filter("*", "delete")] })).toMatchObject([
      { code: 36173, detail: expect.stringContaining("replaced by `d`.`n`") },
    ]);
  });
});

test("a cascade that goes round a filter is a warning until the target's foreign key is dropped", async () => {
  const config = { ...(await prepare(source, target, { copied: family, logged: "DO 0" })), filters: [filter("c", "delete")] };
  expect(await warningsOf(config)).toMatchObject([{ code: 26131, detail: expect.stringContaining("`d`.`c`") }]);
  await target.sql("ALTER TABLE d.c DROP FOREIGN KEY c_ibfk_1");
  expect(await warningsOf(config)).toMatchObject([{ code: 26107 }]);
});

test.each([
  ["drop column", "ALTER TABLE t DROP v; ALTER TABLE t ADD v INT", ["`t`"]],
  ["drop column", "ALTER TABLE t DROP v, ADD v INT", ["`t`"]],
  ["drop column", "UPDATE t SET v = NULL; ALTER TABLE t DROP v; ALTER TABLE t ADD v INT", []],
  [
    "drop column",
    "CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER TABLE _t_gho DROP v; INSERT _t_gho VALUES (1); RENAME TABLE t TO _t_del, _t_gho TO t;" +
      "DROP TABLE _t_del; CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER TABLE _t_gho ADD v INT; INSERT _t_gho VALUES (1, NULL);" +
      "RENAME TABLE t TO _t_del, _t_gho TO t",
    ["`t`"],
  ],
  ["rename table", "RENAME TABLE t TO x, u TO t, x TO u", ["`t`", "`u`"]],
])("with a filter for %s, %s leaves in doubt: %j", async (event, logged, tables) => {
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT t VALUES (1, 1); CREATE TABLE u LIKE t";
  const warnings = await doubtsOf({ ...(await prepare(source, target, { copied, logged })), filters: [filter("*", event)] });
  expect(warnings).toMatchObject(tables.map((table) => ({ code: 36173, detail: expect.stringContaining(table) })));
});

const parted = "CREATE TABLE t (id INT PRIMARY KEY, v INT) PARTITION BY LIST (id) (PARTITION p VALUES IN (1), PARTITION q VALUES IN (2))";
const converted = "ALTER TABLE t ADD w INT; UPDATE t SET w = v * 100";

test.each([
  ["drop column", `${converted}; ALTER TABLE t DROP v; ALTER TABLE t CHANGE w v INT`, "ALTER TABLE t DROP v"],
  ["drop column", `${converted}; ALTER TABLE t DROP v, RENAME COLUMN w TO v`, "ALTER TABLE t DROP v"],
  ["drop table", "DROP TABLE u; RENAME TABLE t TO u", "DROP TABLE u"],
  ["drop table", "DROP TABLE u; ALTER TABLE t CONVERT PARTITION p TO TABLE u", "DROP TABLE u"],
])("with a filter for %s, %s stops until the target has run %s", async (event, logged, remedy) => {
  const copied = `${parted}; INSERT t VALUES (1, 1), (2, 2); CREATE TABLE u (id INT PRIMARY KEY, v INT)`;
  const config = { ...(await prepare(source, target, { copied, logged })), filters: [filter("*", event)] };
  await expect(catchUp(config)).rejects.toMatchObject({ code: 36061 });
  await expect(catchUp(config)).rejects.toMatchObject({ code: 36061 });
  await target.sql(`USE d; ${remedy}`);
  expect((await warningsOf(config)).filter(({ code }) => code !== 26131)).toEqual([]);
  await expectEqual(source, target, "d");
});

test.each([
  ["ALTER TABLE t DROP v; ALTER TABLE t CHANGE w v INT", "ALTER TABLE t DROP w", "drop column"],
  ["ALTER TABLE t CHANGE v w INT, CHANGE w v INT, ADD KEY k (id)", "ALTER TABLE t ADD KEY k (id)", "delete"],
  ["ALTER TABLE t DROP v, ADD v INT, ADD n INT", "ALTER TABLE t ADD n INT", "delete"],
  ["DROP TABLE t; RENAME TABLE u TO t", "DROP TABLE u", "drop table"],
])("%s is skipped with a warning if the target has run %s", async (logged, ahead, event) => {
  const made = "CREATE TABLE t (id INT PRIMARY KEY, v INT, w INT); INSERT t VALUES (1, 1, 2); CREATE TABLE u LIKE t";
  const config = { ...(await prepare(source, target, { copied: "", logged: made })), filters: [filter("*", event)] };
  await catchUp(config);
  await source.sql(`USE d; ${logged}`);
  await target.sql(`USE d; ${ahead}`);
  expect(await warningsOf(config)).toContainEqual(expect.objectContaining({ code: 36173, detail: expect.stringContaining("skipped") }));
});

test("a table that is replaced, and that a filter keeps from being dropped, is reported", async () => {
  const history = {
    copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1)",
    logged: "CREATE OR REPLACE TABLE t (id INT PRIMARY KEY)",
  };
  const config = await prepare(source, target, history);
  expect(await warningsOf({ ...config, filters: [filter("*", "drop table")] })).toMatchObject([{ code: 36156 }]);
});

test("a new row does not inherit the target's own values from a deleted row with its key", async () => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, v INT, kept INT); INSERT t VALUES (1, 1, 7), (2, 2, 8)",
    logged: "ALTER TABLE t DROP kept; BEGIN; DELETE FROM t WHERE id = 1; INSERT t VALUES (1, 5); UPDATE t SET v = v + 1; COMMIT",
  });
  await catchUp({ ...config, filters: [filter("t", "drop column")] });
  expect(await target.sql("SELECT v, kept FROM d.t ORDER BY id")).toEqual([
    { v: "6", kept: null },
    { v: "3", kept: "8" },
  ]);
});

test("a partition that is dropped after a filter has kept its former bound leaves a warning", async () => {
  const ranges = (bound: number) => `(PARTITION a VALUES LESS THAN (${bound}), PARTITION z VALUES LESS THAN MAXVALUE)`;
  const config = await prepare(source, target, {
    copied: `CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY RANGE (id) ${ranges(10)}; INSERT t VALUES (12)`,
    logged: `ALTER TABLE t REORGANIZE PARTITION a, z INTO ${ranges(15)}; ALTER TABLE t DROP PARTITION a`,
  });
  expect(await doubtsOf({ ...config, filters: [filter("t", "reorganize table partition")] })).toMatchObject([
    { code: 26131, detail: expect.stringContaining("kept its partitions") },
  ]);
});
