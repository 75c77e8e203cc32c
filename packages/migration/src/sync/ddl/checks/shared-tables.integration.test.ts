/** Statements of one source table or schema that would remove the rows of another in the target. */
import { metastoreErrors } from "@skein/metastore";
import { openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { RouteRule, SubtaskConfig } from "../../../config/subtask-config.ts";
import { loadCopyState } from "../../../copy/copy-store.ts";
import { createCopyUnit } from "../../../copy/copy-unit.ts";
import { endpointOf } from "../../../endpoint.ts";
import { expectSources } from "../../../shard/task-locks.ts";
import { onDuplicate, testSubtask } from "../../../testing/subtask.ts";
import type { CopyWatermarks } from "../../tables/tables.ts";
import { catchUp, copyWith, doubtsOf, prepare, warningsOf } from "../../testing/history.ts";
import { comparedWarnings, expectEqual, never, start, synced, world } from "../../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [source, target] = await Promise.all([startMariadb(world).then(own), startMariadb(world).then(own)]);
});
afterAll(() => servers.disposeAsync());

const plain = { tablePattern: "", targetSchema: "d", targetTable: "", extractTable: null, extractSchema: null, extractSource: null };
const intoD: RouteRule = { ...plain, schemaPattern: "e" };
const merged: RouteRule = { ...plain, schemaPattern: "e", tablePattern: "u", targetTable: "t" };

/** `d.t` and `d.kept` are in both servers; `e.u` appears in the source, and then `logged` runs. */
async function replicate(logged: string, change: Partial<SubtaskConfig>): Promise<void> {
  await Promise.all([source, target].map((server) => server.sql("DROP DATABASE IF EXISTS e")));
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1); CREATE TABLE kept LIKE t",
    logged: `CREATE DATABASE e; CREATE TABLE e.u (id INT PRIMARY KEY); INSERT INTO e.u VALUES (2); ${logged}`,
  });
  await catchUp({ ...config, ...change });
}

test("a comment does not hide that a merged table would lose a partition", async () => {
  const create = "CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY HASH (id); CREATE TABLE u LIKE t; INSERT t VALUES (1)";
  const logged = "EXECUTE IMMEDIATE 'ALTER TABLE u TRUNCATE /* January */ PARTITION p0'";
  const config = await prepare(source, target, { copied: create, logged });
  await expect(catchUp({ ...config, routes: [{ ...merged, schemaPattern: "d" }] })).rejects.toMatchObject({ code: 36140 });
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});

test.each(["TRUNCATE e.u", "DROP TABLE e.u", "RENAME TABLE e.u TO e.old", "RENAME TABLE e.u TO e._u_old"])(
  "%s stops the task if the table is merged",
  async (sql) => {
    await expect(replicate(sql, { routes: [merged] })).rejects.toMatchObject({ code: 36140 });
    expect(await target.sql("SELECT id FROM d.t WHERE id = 1")).toEqual([{ id: "1" }]);
  },
);

test.each([
  "DROP TABLE IF EXISTS e.t; RENAME TABLE e.u TO e.t",
  "CREATE TABLE e.t LIKE e.u; TRUNCATE e.t; DROP TABLE e.u",
  "CREATE TABLE e.t LIKE e.u; TRUNCATE e.t; DROP DATABASE e",
  "CREATE TABLE e.t LIKE e.u; DROP TABLE e.u; TRUNCATE e.t",
])("a table that the source no longer has still counts as a shard for %s", async (sql) => {
  const change = { routes: [{ ...merged, targetSchema: "e" }], ...ignoring("u", "drop table") };
  await expect(replicate(sql, change)).rejects.toMatchObject({ code: 36140 });
  expect(await target.sql("SELECT id FROM e.t")).toEqual([{ id: "2" }]);
});

test.each([
  ["RENAME TABLE e.u TO e.old", ["rename table"]],
  ["DROP DATABASE e", ["drop database"]],
])("the rows that a filter has kept from a shard's %s are not truncated with the last shard", async (sql, events) => {
  const change = { routes: [merged], ...ignoring("", ...events) };
  await expect(replicate(`${sql}; TRUNCATE d.t`, change)).rejects.toThrow(/36140.*empty shard `d`.`t`/);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }, { id: "2" }]);
});

test.each(["pessimistic", "optimistic"] as const)(
  "a table that is renamed to a shard can be merged by hand, shard-mode '%s'",
  async (shardMode) => {
    const prepared = await prepare(source, target, {
      copied: "CREATE TABLE s1 (id INT PRIMARY KEY)",
      logged: "INSERT s1 VALUES (1); CREATE TABLE new LIKE s1; INSERT new VALUES (2); RENAME TABLE new TO s2; INSERT s2 VALUES (3)",
    });
    await target.sql("RENAME TABLE d.s1 TO d.s");
    const config = { ...prepared, shardMode, routes: [{ ...plain, schemaPattern: "d", tablePattern: "s?", targetTable: "s" }] };
    await expect(catchUp(config)).rejects.toThrow("insert the rows of new into it, drop new, then resume");
    await target.sql("INSERT d.s SELECT * FROM d.new; DROP TABLE d.new");
    await catchUp(config);
    expect(await target.sql("SELECT id FROM d.s")).toEqual([{ id: "1" }, { id: "2" }, { id: "3" }]);
  },
);

const ignoring = (tablePattern: string, ...events: string[]): Partial<SubtaskConfig> => ({
  filters: [{ schemaPattern: "e", tablePattern, events, sqlPatterns: [], action: "Ignore" }],
});

test.each([
  ["ALTER TABLE e.u MODIFY id TINYINT", {}, 36151],
  ["ALTER TABLE e.u ADD INDEX (id), MODIFY id TINYINT", ignoring("u", "create index"), 36151],
  [
    "CREATE /* gh-ost */ TABLE e._u_gho LIKE e.u; ALTER TABLE e._u_gho MODIFY id TINYINT; RENAME TABLE e.u TO e._u_del, e._u_gho TO e.u",
    {},
    36151,
  ],
  ["CREATE TABLE e.v LIKE e.u; DROP TABLE e.v, e.u", ignoring("v", "drop table"), 36140],
])("%s leaves the other shard's column as it is", async (sql, change, code) => {
  await expect(replicate(sql, { routes: [merged], ...change })).rejects.toMatchObject({ code });
  expect(await target.sql("SHOW COLUMNS FROM d.t")).toMatchObject([{ Type: "int(11)" }]);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }, { id: "2" }]);
});

test.each(["", "pessimistic"] as const)("renaming a shard whose name fills a column stops the task, shard-mode '%s'", async (shardMode) => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE s1 (id INT PRIMARY KEY); CREATE TABLE s2 LIKE s1",
    logged: "INSERT s1 VALUES (1); INSERT s2 VALUES (1); RENAME TABLE s1 TO s3; DELETE FROM s3",
  });
  await target.sql("CREATE TABLE d.s (id INT, shard CHAR(1), PRIMARY KEY (id, shard))");
  const extractTable = { regexp: "s(.)", column: "shard" };
  const routes = [{ ...merged, schemaPattern: "d", tablePattern: "s?", targetTable: "s", extractTable }];
  await expect(catchUp({ ...config, routes, shardMode })).rejects.toThrow(/code=36140.*cannot move shard \S*`s1`/s);
  expect(await target.sql("SELECT shard FROM d.s ORDER BY 1")).toEqual([{ shard: "1" }, { shard: "2" }]);
});

test("a table that is alone in its route may be renamed within it, unless its name fills a column", async () => {
  const route = { ...merged, schemaPattern: "d", tablePattern: "s?", targetTable: "s" };
  const renamed = (sql: string) =>
    prepare(source, target, {
      prepared: "CREATE TABLE s (id INT PRIMARY KEY, shard CHAR(1))",
      copied: "",
      logged: `CREATE TABLE s1 (id INT PRIMARY KEY); INSERT s1 VALUES (1); ${sql}; UPDATE s2 SET id = 2`,
    });
  await catchUp({ ...(await renamed("RENAME TABLE s1 TO s2")), routes: [route] });
  expect(await target.sql("SELECT id FROM d.s")).toEqual([{ id: "2" }]);
  const routes = [{ ...route, extractTable: { regexp: "s(.)", column: "shard" } }];
  await expect(catchUp({ ...(await renamed("ALTER TABLE s1 RENAME s2")), routes })).rejects.toThrow(/code=36061.*need the value '2'/s);
});

/** The warnings after `logged` has run on `s1` and `s2`, which are merged into `s`. */
async function mergedWarnings(shardMode: SubtaskConfig["shardMode"], logged: string): Promise<number[]> {
  const shards = "CREATE TABLE s1 (id INT PRIMARY KEY, at DATETIME NOT NULL); CREATE TABLE s2 LIKE s1; INSERT s1 VALUES (1, 20200101)";
  const config = await prepare(source, target, { copied: "", logged: `${shards}; ${logged}` });
  const routes = [{ ...merged, schemaPattern: "d", tablePattern: "s?", targetTable: "s" }];
  return (await warningsOf({ ...config, routes, shardMode })).map(({ code }) => code);
}
const onBoth = (changes: string, between = "DO 0") => `ALTER TABLE s1 ${changes}; ${between}; ALTER TABLE s2 ${changes}`;

test.each([
  ["", onBoth("ADD n DECIMAL(4, 2) NOT NULL DEFAULT 1, ADD m TEXT"), []],
  ["", onBoth("ADD n DATETIME DEFAULT NOW()"), [36170]],
  ["", onBoth("ADD n INT DEFAULT 1", "ALTER TABLE s1 ALTER n SET DEFAULT 2").concat("; ALTER TABLE s2 ALTER n SET DEFAULT 2"), [36170]],
  ["pessimistic", onBoth("MODIFY at TIMESTAMP NULL"), [36170]],
  ["pessimistic", "CREATE TABLE _s1_new LIKE s1; INSERT _s1_new VALUES (5, 20200101)", [36147]],
] as const)("shard-mode '%s': %s gives the warnings %j", async (shardMode, logged, codes) => {
  expect(await mergedWarnings(shardMode, logged)).toEqual(codes);
});

test.each([
  ["ADD FOREIGN KEY (id) REFERENCES p (id)", []],
  ["ADD FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE", [36173]],
  ["DROP FOREIGN KEY plain", []],
  ["DROP FOREIGN KEY follows", [36173]],
])("without shard-mode, one shard's %s gives the doubts %j", async (change, codes) => {
  const keys = `CONSTRAINT plain FOREIGN KEY (a) REFERENCES p (id), CONSTRAINT follows FOREIGN KEY (b) REFERENCES p (id) ON DELETE SET NULL`;
  const config = await prepare(source, target, {
    copied: `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE s (id INT PRIMARY KEY, a INT, b INT, ${keys})`,
    logged: `CREATE TABLE s2 LIKE s; ALTER TABLE s ${change}`,
  });
  const routes = [{ ...merged, schemaPattern: "d", tablePattern: "s?", targetTable: "s" }];
  expect((await doubtsOf({ ...config, routes })).map(({ code }) => code).filter((code) => code !== 26107)).toEqual(codes);
});

test("without shard-mode, a new table that meets one of another schema in the target is a warning", async () => {
  await source.sql("DROP DATABASE IF EXISTS e");
  const logged = "CREATE DATABASE e; CREATE TABLE e.u LIKE t; CREATE TABLE e.t LIKE t";
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged });
  expect(await warningsOf({ ...config, routes: [intoD] })).toMatchObject([
    { code: 36177, detail: expect.stringContaining("`e`.`t` shares") },
  ]);
  await source.sql("DROP DATABASE e");
});

test("a late shard that adds a column whose default has changed since is a warning", async () => {
  const changes = ["ADD n INT DEFAULT 1", "ALTER n SET DEFAULT 2"];
  const logged = ["CREATE TABLE s1 (id INT PRIMARY KEY); CREATE TABLE s2 LIKE s1", ...changes.map((change) => onBoth(change))].join("; ");
  const routes = [{ ...merged, schemaPattern: "d", tablePattern: "s?", targetTable: "s" }];
  const config = { ...(await prepare(source, target, { copied: "", logged })), routes, shardMode: "pessimistic" as const };
  expect(await warningsOf(config)).toEqual([]);
  const history = changes.map((change) => `ALTER TABLE s3 ${change}`).join("; ");
  await source.sql(`USE d; CREATE TABLE s3 (id INT PRIMARY KEY); INSERT s3 VALUES (3); ${history}`);
  expect(await doubtsOf(config)).toMatchObject([{ code: 36170 }]);
});

test("a key of the target may include an extracted column", async () => {
  const config = await prepare(source, target, {
    prepared: "CREATE TABLE s (id INT, shard CHAR(1), PRIMARY KEY (id, shard), KEY (shard))",
    copied: "",
    logged: "CREATE TABLE s1 (id INT PRIMARY KEY); INSERT s1 VALUES (1)",
  });
  const extractTable = { regexp: "s(.)", column: "shard" };
  const routes = [{ ...merged, schemaPattern: "d", tablePattern: "s?", targetTable: "s", extractTable }];
  expect(await warningsOf({ ...config, routes })).toEqual([]);
});

test("in optimistic mode, shards may lack a column that has no default", async () => {
  const added = onBoth("ADD n INT NOT NULL", "INSERT s2 VALUES (2, 20200101)");
  expect(await mergedWarnings("optimistic", `${added}; ${onBoth("DROP at", "INSERT s1 VALUES (3, 3)")}`)).toEqual([]);
  expect(await target.sql("SELECT GROUP_CONCAT(id, ':', n ORDER BY id) r FROM d.s")).toEqual([{ r: "1:0,2:0,3:3" }]);
});

test("in optimistic mode, a row that precedes its shard's DEFAULT UUID() stops the task", async () => {
  const logged = `DELETE FROM s1; ${onBoth("ADD u CHAR(36) DEFAULT UUID()", "INSERT s2 VALUES (2, 20200101)")}`;
  await expect(mergedWarnings("optimistic", logged)).rejects.toMatchObject({ code: 36061 });
});

test("a statement that removes rows does not run while no master says which sources there are", async () => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1)",
    logged: "TRUNCATE t",
  });
  const { ended } = start(config, "w1", world, null, () => Promise.reject(metastoreErrors.unavailable(["no leader"])));
  expect(await ended).toMatchObject({ error: { code: 36152 } });
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
  await catchUp(config);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([]);
});

test("a tool may widen a merged table and drop its own, though the route matches their names", async () => {
  const run = `CREATE /* gh-ost */ TABLE e._u_gho LIKE e.u; ALTER TABLE e._u_gho MODIFY id BIGINT;
    RENAME TABLE e.u TO e._u_del, e._u_gho TO e.u; DROP TABLE e._u_del`;
  await replicate(run, { routes: [{ ...merged, tablePattern: "*" }] });
  expect(await target.sql("SHOW COLUMNS FROM d.t")).toMatchObject([{ Type: "bigint(20)" }]);
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }, { id: "2" }]);
});

test("a filter that stops at deletes lets inserts pass", async () => {
  const filters = [{ schemaPattern: "e", tablePattern: "", events: ["delete"], sqlPatterns: [], action: "Error" as const }];
  await replicate("UPDATE e.u SET id = 3", { filters });
  expect(await target.sql("SELECT id FROM e.u")).toEqual([{ id: "3" }]);
  await expect(replicate("DELETE FROM e.u", { filters })).rejects.toThrow(/delete.*`e`.`u`/s);
});

test.each(["RENAME TABLE t TO old, tmp TO t", "ALTER TABLE t EXCHANGE PARTITION p WITH TABLE tmp"])(
  "%s is reported if a filter ignored the rows of tmp",
  async (sql) => {
    const config = await prepare(source, target, {
      copied: "CREATE TABLE tmp (id INT PRIMARY KEY); CREATE TABLE t LIKE tmp; ALTER TABLE t PARTITION BY HASH (id) (PARTITION p)",
      logged: `INSERT tmp VALUES (1); ${sql}`,
    });
    const filters = [{ schemaPattern: "d", tablePattern: "tmp", events: ["all dml"], sqlPatterns: [], action: "Ignore" as const }];
    expect(await doubtsOf({ ...config, filters })).toMatchObject([{ code: 36172 }]);
  },
);

test.each([
  ["delete", "1:1,2:5"],
  ["update", "2:2"],
])("a filter that ignores %s judges a versioned table's changes by what they do", async (event, rows) => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING; INSERT t VALUES (1, 1), (2, 2)",
    logged: "DELETE FROM t WHERE id = 1; UPDATE t SET v = 5",
  });
  const rule = { schemaPattern: "d", tablePattern: "", sqlPatterns: [] };
  await catchUp({
    ...config,
    filters: [
      { ...rule, events: [event], action: "Ignore" },
      { ...rule, events: ["insert"], action: "Error" },
    ],
  });
  expect(await target.sql("SELECT GROUP_CONCAT(id, ':', v ORDER BY id) r FROM d.t")).toEqual([{ r: rows }]);
});

/** Watermarks of a copy that read `u` while the task's logged statements ran. */
async function copyOfU({ meta }: SubtaskConfig): Promise<CopyWatermarks> {
  const [status] = await source.sql("SHOW MASTER STATUS");
  const low = { file: meta?.binlogName ?? "", offset: meta?.binlogPos ?? 0, gtidSet: null };
  const end = { ...low, offset: Number(status?.["Position"]) };
  return { lowest: low, end, table: (_schema, name) => ({ low, high: name === "u" ? end : low, definition: null }) };
}

test("a partition that is exchanged while one of its tables is copied stops the task", async () => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE t LIKE u; ALTER TABLE t PARTITION BY HASH (id) (PARTITION p)",
    logged: "ALTER TABLE t EXCHANGE PARTITION p WITH TABLE u",
  });
  await expect(catchUp(config, world, await copyOfU(config))).rejects.toThrow(/code=36061.*d\.u exchanged rows/s);
});

test.each([
  "ALTER TABLE u DROP id; ALTER TABLE u ADD id INT AUTO_INCREMENT PRIMARY KEY",
  "ALTER TABLE u MODIFY v TINYINT; ALTER TABLE u MODIFY v INT",
  "ALTER IGNORE TABLE u ADD UNIQUE (v); ALTER TABLE u DROP INDEX v",
  "ALTER TABLE u CHANGE v w INT; ALTER TABLE u CHANGE w v INT",
])("%s is reported while the table is copied", async (logged) => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE u (v INT, id INT AUTO_INCREMENT PRIMARY KEY); INSERT u VALUES (1, 5)",
    logged,
  });
  const running = start(config, "w1", world, await copyOfU(config));
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toMatchObject([{ code: 36173 }]);
  } finally {
    await running.kill();
  }
});

test.each([
  ["", []],
  ["ON DELETE CASCADE", [{ code: 36173 }, { code: 36173, detail: expect.stringMatching(/`u`.*not a snapshot/) }]],
])("a foreign key '%s' is added although the copy has brought a newer parent", async (action, warnings) => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE u (id INT PRIMARY KEY); CREATE TABLE t (id INT PRIMARY KEY); INSERT u VALUES (1); INSERT t VALUES (1)",
    logged: `ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (id) REFERENCES u (id) ${action}; DELETE FROM t; DELETE FROM u`,
  });
  await target.sql("DELETE FROM d.u");
  const running = start(config, "w1", world, await copyOfU(config));
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toMatchObject(warnings);
    await expectEqual(source, target, "d");
  } finally {
    await running.kill();
  }
});

test("a routed table that is not merged is emptied", async () => {
  await replicate("TRUNCATE e.u", { routes: [intoD] });
  expect(await target.sql("SELECT id FROM d.u")).toEqual([]);
});

test("DROP DATABASE stops the task if the target's schema has the tables of another", async () => {
  await expect(replicate("DROP DATABASE e", { routes: [intoD] })).rejects.toThrow(/code=36061.*would drop d, where \S+`kept` goes too/s);
});

test("DROP DATABASE stops the task if the target's schema has a table that is not migrated", async () => {
  const blockAllowList = { doDbs: [], ignoreDbs: [], doTables: [], ignoreTables: [{ schema: "d", table: "kept" }] };
  await expect(replicate("DROP DATABASE d", { blockAllowList })).rejects.toThrow(/`d`.`kept`, which the task does not migrate/);
});

test("DROP DATABASE stops the task if the target's schema holds the checkpoints", async () => {
  await expect(replicate("CREATE DATABASE dm_meta; DROP DATABASE dm_meta", {})).rejects.toThrow(/code=36061.*holds the checkpoints/s);
});

test("DROP DATABASE stops the task if the schema that it is routed to has a table of the user's own", async () => {
  await target.sql("CREATE OR REPLACE DATABASE f; CREATE TABLE f.mine (id INT); INSERT f.mine VALUES (1)");
  const dropping = replicate("DROP DATABASE e", { routes: [{ ...intoD, targetSchema: "f" }] });
  await expect(dropping).rejects.toThrow(/code=36061.*would drop or change `f`.`mine`/s);
  await target.sql("DROP DATABASE f");
});

test.each([
  ["TRUNCATE d.s1", 36140],
  ["SET sql_mode = ''; ALTER TABLE d.s1 MODIFY v VARCHAR(3)", 36151],
])("rows that a merged table had before the copy count as a shard's for %s", async (sql, code) => {
  const table = "(id INT PRIMARY KEY, v VARCHAR(9))";
  await prepare(source, target, {
    prepared: `CREATE TABLE s ${table}; INSERT s VALUES (9, 'history')`,
    copied: "",
    logged: `CREATE TABLE s1 ${table}`,
  });
  await target.sql("DROP DATABASE dm_meta");
  const config = testSubtask(source, target, {
    mode: "all",
    routes: [{ ...plain, schemaPattern: "d", tablePattern: "s?", targetTable: "s" }],
  });
  await copyWith(onDuplicate(config, "error"));
  await source.sql(sql);
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  await expect(catchUp(config, world, await loadCopyState(connection, config, "mariadb"))).rejects.toMatchObject({ code });
  expect(await target.sql("SELECT v FROM d.s")).toEqual([{ v: "history" }]);
});

test("DROP DATABASE drops a routed schema that has no other tables", async () => {
  await replicate("DROP DATABASE e", { routes: [{ ...intoD, targetSchema: "f" }] });
  expect(await target.sql("SHOW DATABASES LIKE 'f'")).toEqual([]);
});

test("tables that a table rule leaves in their schema, and those that it takes out, both get their schema", async () => {
  await target.sql("DROP DATABASE IF EXISTS g");
  const routes = [
    { ...merged, targetSchema: "g" },
    { ...merged, schemaPattern: "d", tablePattern: "late", targetSchema: "h" },
  ];
  await replicate(
    `USE e; CREATE TABLE stays LIKE u; INSERT INTO stays VALUES (3);
     USE d; ALTER TABLE t ADD v INT; DROP TABLE IF EXISTS late; CREATE TABLE late (id INT PRIMARY KEY); INSERT INTO late VALUES (4)`,
    { routes },
  );
  expect(await target.sql("SELECT g.t.id AS u, s.id AS stays, h.t.id AS late, d.t.v FROM g.t, e.stays s, h.t, d.t")).toEqual([
    { u: "2", stays: "3", late: "4", v: null },
  ]);
});

/** Copies with the task itself, which then knows all its tables. `meanwhile` runs once the copy has begun. */
async function afterOwnCopy(routes: readonly RouteRule[], meanwhile: string) {
  await Promise.all([source, target].map((server) => server.sql("DROP DATABASE IF EXISTS e")));
  await prepare(source, target, { copied: "DO 0", logged: "CREATE TABLE t (id INT PRIMARY KEY)" });
  await target.sql("DROP DATABASE dm_meta");
  const config = testSubtask(source, target, { mode: "all", routes });
  const statements = ["DO 0", meanwhile];
  const pace = async () => {
    for (const sql of statements.splice(0, 1)) await source.sql(sql);
  };
  await using unit = createCopyUnit(world, config, { worker: "w1", pace });
  await unit.run(never);
  await using reader = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const running = start(config, "w1", world, await loadCopyState(reader, config, "mariadb"));
  onTestFinished(running.kill);
  await synced(running, config);
  return { config, running };
}

test("a table that comes to share a target during the copy is a warning", async () => {
  const routes = [{ ...merged, schemaPattern: "d", tablePattern: "t", targetTable: "u" }];
  const { running } = await afterOwnCopy(routes, "CREATE TABLE d.u LIKE d.t");
  expect(await comparedWarnings(running)).toMatchObject([{ code: 36177 }]);
});

test("DROP DATABASE passes if the tables that a table rule has put elsewhere are another schema's by now", async () => {
  const { config, running } = await afterOwnCopy([{ ...intoD, tablePattern: "*" }], "DO 0");
  await source.sql("CREATE DATABASE e; CREATE TABLE e.u SELECT 1 id; RENAME TABLE e.u TO d.u; DROP DATABASE e");
  await synced(running, config);
  expect(await target.sql("SELECT id FROM d.u")).toEqual([{ id: "1" }]);
});

test("DROP DATABASE stops the task if a table rule has put rows elsewhere", async () => {
  await expect(replicate("DROP DATABASE e", { routes: [merged] })).rejects.toThrow(/code=36061.*would leave its rows in `d`.`t`/s);
});

test.each([
  ["as written", {}],
  ["with shard-mode", { shardMode: "pessimistic" }],
] satisfies [string, Partial<SubtaskConfig>][])("ALTER DATABASE leaves the schema of a table rule alone, %s", async (_, change) => {
  const config = await prepare(source, target, {
    copied: "",
    logged: "ALTER DATABASE d CHARSET ascii; CREATE TABLE u (s CHAR(1)); CREATE TABLE stays (s CHAR(1))",
  });
  await target.sql("DROP DATABASE d; DROP DATABASE IF EXISTS g; CREATE DATABASE g CHARSET latin2");
  await catchUp({ ...config, routes: [{ ...merged, schemaPattern: "d", targetSchema: "g" }], ...change });
  const found = await target.sql(`SELECT CONCAT_WS(' ', SCHEMA_NAME, DEFAULT_CHARACTER_SET_NAME, TABLE_NAME, TABLE_COLLATION) r
    FROM information_schema.SCHEMATA JOIN information_schema.TABLES ON TABLE_SCHEMA = SCHEMA_NAME WHERE SCHEMA_NAME IN ('d', 'g') ORDER BY 1`);
  expect(found.map(({ r }) => r)).toEqual(["d ascii stays ascii_general_ci", "g latin2 t ascii_general_ci"]);
});

const anyShard: RouteRule = { ...plain, schemaPattern: "d", tablePattern: "~s[0-9]", targetTable: "s" };

test.each([
  [
    "pt-online-schema-change",
    "CREATE TABLE _s1_new LIKE s1; ALTER TABLE _s1_new DROP v; #trigger; DROP TRIGGER pt_osc_d_s1_ins; DROP TABLE _s1_new",
  ],
  ["one whose trigger comes late", "CREATE TABLE _s1_new LIKE s1; SET timestamp = UNIX_TIMESTAMP() + 700; #trigger"],
  ["gh-ost", "DROP TABLE IF EXISTS _s1_ghc; CREATE /* gh-ost */ TABLE _s1_gho LIKE s1; DROP TABLE _s1_gho"],
])("a route that also matches the tables of %s leaves the merged rows alone", async (_name, run) => {
  const trigger = "CREATE TRIGGER pt_osc_d_s1_ins AFTER INSERT ON s1 FOR EACH ROW REPLACE _s1_new (id) VALUES (NEW.id)";
  const shards =
    "CREATE TABLE s1 (id INT PRIMARY KEY, v INT); CREATE TABLE IF NOT EXISTS s2 LIKE s1; INSERT s1 VALUES (1, 1); INSERT s2 VALUES (2, 2)";
  const logged = `${shards}; ${run.replace("#trigger", trigger)}; SET timestamp = DEFAULT; INSERT s2 VALUES (3, 3)`;
  await catchUp({ ...(await prepare(source, target, { copied: "DO 0", logged })), routes: [anyShard] });
  expect(await target.sql("SELECT GROUP_CONCAT(v ORDER BY id) AS v FROM d.s")).toEqual([{ v: "1,2,3" }]);
});

test("reorganizing a LIST partition of one shard stops the task, since it can delete the rows of others", async () => {
  const list = "(id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION p VALUES IN (1, 2))";
  const logged = `CREATE TABLE s1 ${list}; CREATE TABLE s2 ${list}; INSERT s2 VALUES (2);
    ALTER TABLE s1 REORGANIZE PARTITION p INTO (PARTITION p VALUES IN (1))`;
  const config = await prepare(source, target, { copied: "DO 0", logged });
  await expect(catchUp({ ...config, routes: [anyShard] })).rejects.toMatchObject({ code: 36151 });
  expect(await target.sql("SELECT id FROM d.s")).toEqual([{ id: "2" }]);
});

const bySource: RouteRule = { ...plain, schemaPattern: "d", extractSource: { regexp: "(.*)", column: "origin" } };
const withOrigin = (logged: string) => ({
  prepared: "CREATE TABLE t (id INT, origin VARCHAR(32) NOT NULL DEFAULT '', PRIMARY KEY (id, origin)) PARTITION BY HASH (id)",
  copied: "CREATE TABLE t (id INT PRIMARY KEY) PARTITION BY HASH (id)",
  logged: `INSERT t VALUES (1); ${logged}`,
});

test.each([
  ["", "TRUNCATE t", 36140],
  ["", "DROP DATABASE d", 36061],
  ["pessimistic", "TRUNCATE t", 36140],
  ["optimistic", "ALTER TABLE t TRUNCATE PARTITION p0", 36140],
] as const)("rows with another task's extracted value are kept with shard-mode '%s' at %s", async (shardMode, sql, code) => {
  const config = { ...(await prepare(source, target, withOrigin(sql))), shardMode, routes: [bySource] };
  await target.sql("INSERT d.t VALUES (1, 'other')");
  if (shardMode !== "") await expectSources(world, config, [config.sourceId], never);
  await expect(catchUp(config)).rejects.toMatchObject({ code });
  expect(await target.sql("SELECT id FROM d.t WHERE origin = 'other'")).toHaveLength(1);
});

test("a table with only the task's own extracted value is emptied", async () => {
  await catchUp({ ...(await prepare(source, target, withOrigin("TRUNCATE t"))), routes: [bySource] });
  expect(await target.sql("SELECT * FROM d.t")).toEqual([]);
});

test("a name from which the route extracts nothing is reported", async () => {
  const routes = [{ ...bySource, extractSource: null, extractTable: { regexp: "t_(.*)", column: "origin" }, tablePattern: "t*" }];
  expect(await doubtsOf({ ...(await prepare(source, target, withOrigin("DO 0"))), routes })).toMatchObject([{ code: 26155 }]);
});

test("a table that is created like a merged one does not get its extracted column", async () => {
  const config = await prepare(source, target, withOrigin("CREATE TABLE backup LIKE t; INSERT backup SELECT * FROM t"));
  await catchUp({ ...config, routes: [{ ...bySource, tablePattern: "t" }] });
  expect(await target.sql("SELECT * FROM d.backup")).toEqual([{ id: "1" }]);
});

test("DROP DATABASE keeps another task's rows in a table that has another name in the source", async () => {
  const logged = "CREATE TABLE t_1 (id INT PRIMARY KEY); INSERT t_1 VALUES (2); DROP DATABASE d";
  const config = await prepare(source, target, { ...withOrigin(""), copied: "DO 0", logged });
  await target.sql("INSERT d.t VALUES (1, 'other')");
  const routes = [{ ...bySource, tablePattern: "t_*", targetTable: "t" }];
  await expect(catchUp({ ...config, routes })).rejects.toThrow("others' rows");
});

test.each(["DROP DATABASE d", "DROP TABLE t_1, t_2"])(
  "%s takes a table whose extracted values are all those of its shards",
  async (drop) => {
    const shards = [1, 2].map((shard) => `CREATE TABLE t_${shard} (id INT PRIMARY KEY); INSERT t_${shard} VALUES (1);`).join("");
    const config = await prepare(source, target, { ...withOrigin(""), copied: "DO 0", logged: shards + drop });
    const extractTable = { regexp: "t_(.*)", column: "origin" };
    await catchUp({ ...config, routes: [{ ...plain, schemaPattern: "d", tablePattern: "t_*", targetTable: "t", extractTable }] });
    expect(await target.sql("SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'd'")).toEqual([]);
  },
);

test("under shard-mode, a database that the only source creates again with another charset is reported", async () => {
  const logged = "DROP DATABASE d; CREATE DATABASE d CHARSET ascii";
  const config = { ...(await prepare(source, target, { copied: "DO 0", logged })), shardMode: "optimistic" as const };
  const running = start(config, "w1", world, null, async () => [config]);
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toMatchObject([{ code: 26121, detail: expect.stringContaining("ascii") }]);
  } finally {
    await running.kill();
  }
});

test.each(["", "pessimistic"] as const)("two sources' spellings of one table are reported with shard-mode '%s'", async (shardMode) => {
  await using folding = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  const create = "CREATE TABLE Orders (id INT PRIMARY KEY)";
  const config = { ...(await prepare(source, folding, { copied: "DO 0", logged: create })), shardMode };
  // The other source has the table, and its worker has yet to create it.
  await target.sql("DROP DATABASE IF EXISTS d; CREATE DATABASE d; CREATE TABLE d.orders (id INT PRIMARY KEY)");
  const other = { ...config, sourceId: "other", from: testSubtask(target, folding).from };
  const running = start(config, "w1", world, null, async () => [config, other]);
  onTestFinished(running.kill);
  await synced(running, config);
  expect(await comparedWarnings(running)).toContainEqual(
    expect.objectContaining({ code: 26114, detail: expect.stringContaining("`d`.`Orders` and `d`.`orders`") }),
  );
  if (shardMode !== "") return;
  await source.sql("TRUNCATE d.Orders");
  expect(await running.ended).toMatchObject({ error: { code: 36140 } });
});

test("DROP DATABASE finds the tables of routes with capitals in a target that lists them in lower case", async () => {
  await using folding = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  const tableRoute = { ...plain, schemaPattern: "?", tablePattern: "t*", targetSchema: "Shop", targetTable: "Orders" };
  const schemaRoute = { ...plain, schemaPattern: "?", targetSchema: "Shop", tablePattern: "" };
  const dropping = async (change: Partial<SubtaskConfig>) => {
    await source.sql("DROP DATABASE IF EXISTS e; CREATE DATABASE e; CREATE TABLE e.t (id INT PRIMARY KEY)");
    await folding.sql("DROP DATABASE IF EXISTS e; DROP DATABASE IF EXISTS shop");
    const config = await prepare(source, folding, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DROP DATABASE e" });
    await folding.sql("DROP DATABASE e; CREATE DATABASE shop; CREATE TABLE shop.orders LIKE d.t; CREATE TABLE shop.t LIKE d.t");
    return { ...config, ...change };
  };
  await expect(catchUp(await dropping({ routes: [tableRoute] }))).rejects.toThrow("it would leave its rows in `shop`.`orders`");
  await expect(catchUp(await dropping({ routes: [schemaRoute] }))).rejects.toThrow("it would drop Shop, where");
  const sharded = await dropping({ routes: [tableRoute], shardMode: "optimistic" });
  await expectSources(world, sharded, [sharded.sourceId], never);
  expect(await doubtsOf(sharded)).toContainEqual(
    expect.objectContaining({ code: 36173, detail: expect.stringMatching(/`shop`.`orders`.* rows of any shard/) }),
  );
});

test.each(["copied", "replicated", "kept"] as const)("a shard that another source has %s and lost still counts", async (how) => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "TRUNCATE t" });
  // The target's server is the other source too.
  await target.sql("DROP DATABASE IF EXISTS e; CREATE DATABASE e");
  const [end] = await target.sql("SHOW MASTER STATUS");
  const other = testSubtask(target, target, {
    sourceId: "other",
    routes: [merged],
    blockAllowList: { ...config.blockAllowList, doDbs: ["e"] },
    meta: { binlogName: end?.["File"] ?? "", binlogPos: Number(end?.["Position"]), binlogGtid: "" },
    ...ignoring("u", "drop table"),
  });
  await target.sql(`CREATE TABLE e.u (id INT PRIMARY KEY); INSERT e.u VALUES (2); ${how === "kept" ? "DROP TABLE e.u" : "DO 0"}`);
  if (how === "copied") await copyWith({ ...other, mode: "full" });
  else {
    const running = start(other);
    onTestFinished(running.kill);
    await expect.poll(() => target.sql("SELECT id FROM d.t")).toEqual([{ id: "2" }]);
    const records = how === "kept" ? "task_omission WHERE cause = 'dropped'" : "task_syncer_checkpoint WHERE cp_table = 'u'";
    await expect.poll(() => target.sql(`SELECT id FROM dm_meta.${records}`)).toEqual([{ id: "other" }]);
    await running.kill();
  }
  await target.sql("DROP TABLE IF EXISTS e.u");
  expect(await start(config, "w1", world, null, async () => [config, other]).ended).toMatchObject({ error: { code: 36140 } });
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "2" }]);
});

test.each([
  ["pessimistic", "DROP TABLE s1; ALTER TABLE s2 DROP at", true],
  ["optimistic", "DROP TABLE s1; ALTER TABLE s2 DROP at", true],
  ["pessimistic", onBoth("DROP at"), false],
] as const)("shard-mode '%s': %s is reported as a loss for kept rows: %s", async (shardMode, logged, isLost) => {
  expect((await mergedWarnings(shardMode, logged)).includes(36211)).toBe(isLost);
});

test("a cascade into the rows of a shard that has left is warned of", async () => {
  const logged = `CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (1), (2);
    ${onBoth("ADD FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE")}; DROP TABLE s1`;
  expect(await mergedWarnings("pessimistic", logged)).toEqual(expect.arrayContaining([36149, 26131]));
});
