/** Tables that the source changes after their own copy, while the copy of others goes on. */
import { nodeWorld, seededRandom } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { repeatCommand, seeds } from "@skein/sim";
import { describe, expect, onTestFinished, test } from "vitest";
import { emptyTableFilter, type SubtaskConfig } from "../../config/subtask-config.ts";
import { mariadb10, mariadb11, mysql8, mysql9, useFourServers } from "../../sync/testing/four-servers.ts";
import { catchUp, prepare } from "../../sync/testing/history.ts";
import { comparedWarnings, expectEqual, never, start, synced, world } from "../../sync/testing/running-unit.ts";
import { listWarnings } from "../../target/row-warning-store.ts";
import { onDuplicate, testSubtask } from "../../testing/subtask.ts";
import { loadCopyState } from "../copy-store.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { openSource } from "../source/source.ts";
import { createTable, randomDeployment } from "../testing/random-deployments.ts";

type Pair = readonly [source: DatabaseServer, target: DatabaseServer];

useFourServers();

/** Runs `early` once the tables are listed, and `during` before the whole copy ends. Returns the task, and a function that replicates from there. */
async function copyWith(
  [source, target]: Pair,
  during: string,
  settings: Partial<SubtaskConfig> = {},
  prepared = "DO 0",
  others = "DO 0",
  early = "DO 0",
) {
  await prepare(source, target, {
    prepared,
    copied: "DO 0",
    logged: `CREATE TABLE u (id INT PRIMARY KEY); INSERT u VALUES (1); ${others}`,
  });
  const config = testSubtask(source, target, { mode: "all", name: "rotated", ...settings });
  let swapped: Promise<unknown> | undefined;
  let listed: Promise<unknown> | undefined;
  const pace = async () => {
    const status = copy.status();
    if (status.kind === "Load") await (listed ??= source.sql(`USE d; ${early}`));
    if (status.kind === "Load" && status.load.tables.every(({ state }) => state === "finished"))
      await (swapped ??= source.sql(`USE d; ${during}`));
  };
  await using copy = createCopyUnit(world, config, { worker: "w1", pace });
  await copy.run(never);
  await using connection = await openSource(world, config.to, never);
  const state = await loadCopyState(connection, config, source.family, never);
  return { config, replicate: () => catchUp(config, world, state) };
}

test("a MERGE table waits for the next round if another table has to be planned again", async () => {
  const merged =
    "CREATE TABLE y (id INT PRIMARY KEY) ENGINE=MyISAM; CREATE TABLE m (id INT PRIMARY KEY) ENGINE=MERGE UNION=(y); INSERT y VALUES (1)";
  const { replicate } = await copyWith([mariadb10, mariadb11], "DO 0", {}, "DO 0", merged, "ALTER TABLE u DROP PRIMARY KEY");
  await replicate();
  expect(await expectEqual(mariadb10, mariadb11, "d")).toBe(3);
});

describe.each([
  ["its own", "d"],
  ["another", "e"],
])("a database is dropped during the copy, and a pattern routes its table into %s", (_name, targetSchema) => {
  const extracts = { extractTable: null, extractSchema: null, extractSource: null };
  const routes = [{ schemaPattern: "d*", tablePattern: "t_*", targetSchema, targetTable: "t", ...extracts }];
  const shard = (name: string, id: number) => `CREATE TABLE ${name} (id INT PRIMARY KEY); INSERT ${name} VALUES (${id})`;

  async function migrate(others: string): Promise<void> {
    const clean = "DROP DATABASE IF EXISTS d2; DROP DATABASE IF EXISTS e";
    onTestFinished(async () => void (await Promise.all([mariadb10, mariadb11].map((server) => server.sql(clean)))));
    // It stands for any table that keeps the database from going as a whole.
    const own = "CREATE TABLE own (id INT PRIMARY KEY)";
    const { replicate } = await copyWith([mariadb10, mariadb11], "DROP DATABASE d", { routes }, own, `${shard("t_1", 1)}; ${others}`);
    await replicate();
  }

  test("the table goes too", async () => {
    await migrate("DO 0");
    expect(await mariadb11.sql("SELECT TABLE_NAME t FROM information_schema.TABLES WHERE TABLE_SCHEMA IN ('d', 'e')")).toEqual([
      { t: "own" },
    ]);
  });

  test("the database goes too if it has nothing else", async () => {
    onTestFinished(async () => void (await mariadb11.sql("DROP DATABASE IF EXISTS e")));
    const whole = [...routes, { schemaPattern: "d", tablePattern: "", targetSchema, targetTable: "", ...extracts }];
    const { replicate } = await copyWith([mariadb10, mariadb11], "DROP DATABASE d", { routes: whole }, "DO 0", shard("t_1", 1));
    await replicate();
    expect(await mariadb11.sql(`SHOW DATABASES LIKE '${targetSchema}'`)).toEqual([]);
  });

  test("the task stops if the table is merged", async () => {
    await expect(migrate(`CREATE DATABASE d2; ${shard("d2.t_2", 2)}`)).rejects.toMatchObject({ code: 36140 });
    expect(await mariadb11.sql(`SELECT id FROM ${targetSchema}.t ORDER BY id`)).toEqual([{ id: "1" }, { id: "2" }]);
  });
});

test.each([
  ["RENAME TABLE u TO o; RENAME TABLE n TO u; DROP TABLE o", [36173]],
  ["DROP TABLE u; RENAME TABLE n TO u", [36173]],
  ["RENAME TABLE n TO o", []],
])("with a filter that keeps the deleted rows of a copied table, %s warns with %j", async (swap, codes) => {
  const filters = [{ schemaPattern: "d", tablePattern: "", events: ["delete"], sqlPatterns: [], action: "Ignore" as const }];
  const { config, replicate } = await copyWith([mariadb10, mariadb11], "DO 0", { filters });
  await mariadb10.sql(`USE d; DELETE FROM u; CREATE TABLE n LIKE u; ${swap}`);
  await replicate();
  await using connection = await openSource(world, config.to, never);
  expect((await listWarnings(connection, config, never)).map(({ warning }) => warning.code)).toEqual(codes);
});

test("a cascading key follows a parent that is renamed during the copy, from a source that logs its cascades", async () => {
  const child = "CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES u (id) ON DELETE CASCADE); INSERT c VALUES (1)";
  const during = "RENAME TABLE u TO v; DELETE FROM v; INSERT v VALUES (2); INSERT c VALUES (2)";
  const { replicate } = await copyWith([mysql9, mariadb10], during, {}, "DO 0", child);
  await replicate();
  expect(await expectEqual(mysql9, mariadb10, "d")).toBe(2);
  expect((await mariadb10.sql("SHOW CREATE TABLE d.c"))[0]?.["Create Table"]).toContain("REFERENCES `v` (`id`) ON DELETE CASCADE");
});

test("a rename into the task during the copy warns if a filter was to stop at it", async () => {
  const filters = [{ schemaPattern: "d", tablePattern: "", events: ["rename table"], sqlPatterns: [], action: "Error" as const }];
  const blockAllowList = { ...emptyTableFilter, ignoreTables: [{ schema: "d", table: "staged" }] };
  const during = "CREATE TABLE staged LIKE u; RENAME TABLE staged TO n";
  const { config, replicate } = await copyWith([mariadb10, mariadb11], during, { filters, blockAllowList });
  await replicate();
  await using connection = await openSource(world, config.to, never);
  expect(await listWarnings(connection, config, never)).toMatchObject([
    { warning: { code: 36178, detail: expect.stringContaining("`d`.`n`") } },
  ]);
});

test("a database that is dropped during the copy leaves a target that lists its tables in lower case", async () => {
  await using target = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  const { replicate } = await copyWith([mariadb10, target], "DROP DATABASE d", {}, "DO 0", "CREATE TABLE Orders (id INT PRIMARY KEY)");
  await replicate();
  expect(await target.sql("SHOW DATABASES LIKE 'd'")).toEqual([]);
});

describe.each([
  ["MariaDB", () => [mariadb10, mariadb11] as const],
  ["MySQL", () => [mysql8, mysql9] as const],
])("%s: a database that changes before any table has its watermark", (_family, pair) => {
  /** Returns the codes of the warnings. */
  async function migrate(early: string, afterCopy = async () => {}): Promise<number[]> {
    const [source, target] = pair();
    await prepare(source, target, { copied: "DO 0", logged: "CREATE TABLE u (id INT PRIMARY KEY); INSERT u VALUES (1)" });
    const config = testSubtask(source, target, { mode: "all", name: "early" });
    let ran: Promise<unknown> | undefined;
    const at = async (point: string) => void (point === "copy:begin" && (await (ran ??= source.sql(early))));
    await using copy = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1" });
    await copy.run(never);
    await afterCopy();
    await using connection = await openSource(world, config.to, never);
    await catchUp(config, world, await loadCopyState(connection, config, source.family, never));
    return (await listWarnings(connection, config, never)).map(({ warning }) => warning.code);
  }
  const collations = () => pair()[1].sql("SELECT DEFAULT_COLLATION_NAME c FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'd'");

  test("is altered", async () => {
    expect(await migrate("ALTER DATABASE d COLLATE latin1_bin")).toEqual([]);
    expect(await collations()).toEqual([{ c: "latin1_bin" }]);
  });

  test("is dropped", async () => {
    expect(await migrate("DROP DATABASE d")).toEqual([]);
    expect(await collations()).toEqual([]);
  });

  test("gives a warning, and no stop, if that part of the binlog is purged", async () => {
    const [source, target] = pair();
    const logs = async () => (await source.sql("SHOW BINARY LOGS")).map((row) => String(row["Log_name"]));
    const purge = async () => {
      await source.sql(`PURGE BINARY LOGS TO '${(await logs()).at(-1)}'`);
      return await logs();
    };
    const afterCopy = async () => {
      await expect.poll(purge, { timeout: 30_000 }).toHaveLength(1);
      await source.sql("INSERT d.u VALUES (2)");
    };
    expect(await migrate("FLUSH BINARY LOGS", afterCopy)).toEqual([36206]);
    expect(await expectEqual(source, target, "d")).toBeGreaterThan(0);
  });
});

test("a table is copied again if a column that is checked for late times is renamed before that check", async () => {
  const logged = "CREATE TABLE k (at TIMESTAMP NULL); INSERT k VALUES ('2020-01-01')";
  await prepare(mariadb11, mysql8, { copied: "DO 0", logged });
  const usual = testSubtask(mariadb11, mysql8, { mode: "all", name: "renamed" });
  const config = { ...usual, blockAllowList: { ...usual.blockAllowList, ignoreDbs: ["skein_mark"] } };
  let renamed: Promise<unknown> | undefined;
  const pace = async () => {
    const status = copy.status();
    if (status.kind === "Load" && status.load.finishedRows > 0)
      await (renamed ??= mariadb11.sql("ALTER TABLE d.k RENAME COLUMN at TO seen"));
  };
  await using copy = createCopyUnit(world, config, { worker: "w1", pace });
  await copy.run(never);
  expect(await mysql8.sql("SELECT YEAR(seen) AS year FROM d.k")).toEqual([{ year: "2020" }]);
});

describe.each([
  ["MariaDB", () => [mariadb10, mariadb11] as const],
  ["MySQL", () => [mysql8, mysql9] as const],
])("%s: a table that is swapped once its copy is finished", (_family, pair) => {
  /** Runs `after` once the copy has ended. Returns the target's tables. */
  async function migrate(during: string, after = "DO 0", filters: SubtaskConfig["filters"] = []): Promise<string[]> {
    const [source, target] = pair();
    const { replicate } = await copyWith(pair(), during, { filters });
    await source.sql(`USE d; ${after}`);
    await replicate();
    expect(await expectEqual(source, target, "d")).toBeGreaterThan(0);
    return (await target.sql("SHOW TABLES FROM d")).map((row) => String(row["Tables_in_d"])).sort();
  }

  test.each(["before", "after"])("is gone if a view takes its name %s its turn", async (when) => {
    const swap = "RENAME TABLE u TO users, k TO keyless; CREATE VIEW u AS SELECT * FROM users; CREATE VIEW k AS SELECT * FROM keyless";
    const [early, late] = when === "before" ? [swap, "DO 0"] : ["DO 0", swap];
    const { replicate } = await copyWith(pair(), late, {}, "DO 0", "CREATE TABLE k (a INT); INSERT k VALUES (1)", early);
    await pair()[0].sql("INSERT d.u VALUES (2)");
    await replicate();
    expect(await expectEqual(...pair(), "d")).toBe(3);
  });

  test("leaves no empty database behind if that is dropped", async () => {
    const { replicate } = await copyWith(pair(), "DROP DATABASE d");
    await replicate();
    expect(await pair()[1].sql("SHOW DATABASES LIKE 'd'")).toEqual([]);
  });

  test.each([
    "RENAME TABLE staged TO n; INSERT n VALUES (3)",
    "RENAME TABLE u TO retired, staged TO u; DROP TABLE retired; INSERT u VALUES (3)",
    "RENAME TABLE u TO retired; CREATE TABLE u LIKE retired; DROP TABLE retired, staged; INSERT u VALUES (3)",
  ])("may come from a name that is not migrated: %s", async (during) => {
    const ignoreTables = ["staged", "retired"].map((table) => ({ schema: "d", table }));
    const staged = "CREATE TABLE staged LIKE u; INSERT staged VALUES (2)";
    const { replicate } = await copyWith(pair(), during, { blockAllowList: { ...emptyTableFilter, ignoreTables } }, "DO 0", staged);
    await replicate();
    expect(await expectEqual(pair()[0], pair()[1], "d")).toBeGreaterThan(0);
  });

  test.each(["n", "_u_new"])("is copied again if %s replaces it by hand", async (name) => {
    const rotation = `CREATE TABLE ${name} LIKE u; INSERT ${name} VALUES (2); RENAME TABLE u TO _u_old, ${name} TO u; INSERT u VALUES (3)`;
    expect(await migrate(rotation)).toEqual(["_u_old", "u"]);
  });

  test.each([
    ["Error", 36015],
    ["Ignore", 36061],
  ] as const)("keeps its rows if a filter says %s to renames", async (action, code) => {
    const filters = [{ schemaPattern: "d", tablePattern: "", events: ["rename table"], sqlPatterns: [], action }];
    await expect(migrate("CREATE TABLE n LIKE u; RENAME TABLE u TO o, n TO u; DROP TABLE o", "DO 0", filters)).rejects.toMatchObject({
      code,
    });
    expect(await pair()[1].sql("SELECT id FROM d.u")).toEqual([{ id: "1" }]);
  });

  test.each([
    ["drop table", "CREATE TABLE n LIKE u; RENAME TABLE u TO o, n TO u; DROP TABLE o", ["u", "o"]],
    ["drop table", "RENAME TABLE u TO o", ["u"]],
    ["drop column", "ALTER TABLE u ADD w INT; ALTER TABLE u DROP w; ALTER TABLE u RENAME o", ["u"]],
  ])("warns that a filter for %s did not hold: %s", async (event, during, named) => {
    const filters = [{ schemaPattern: "d", tablePattern: "", events: [event], sqlPatterns: [], action: "Ignore" as const }];
    const { config, replicate } = await copyWith(pair(), during, { filters });
    await replicate();
    await using connection = await openSource(world, config.to, never);
    expect(await listWarnings(connection, config, never)).toMatchObject(
      named.map((name) => ({ warning: { code: 36178, detail: expect.stringContaining(`\`d\`.\`${name}\``) } })),
    );
  });

  test.each([
    ["Error", "incompatible ddl changes", "ALTER TABLE w DROP v", [36178]],
    ["Error", "incompatible ddl changes", "TRUNCATE w", [36178]],
    ["Ignore", "drop table", "DROP TABLE w", [36178]],
    ["Ignore", "drop table", "DROP DATABASE d2", [36178]],
    [
      "Ignore",
      "drop column",
      "CREATE /* gh-ost */ TABLE _w_gho LIKE w; ALTER TABLE _w_gho DROP v; RENAME TABLE w TO _w_del, _w_gho TO w; DROP TABLE _w_del",
      [36178],
    ],
    ["Error", "incompatible ddl changes", "ALTER TABLE w ADD x INT", []],
    ["Ignore", "all ddl", "CREATE TABLE IF NOT EXISTS w (id INT)", []],
    ["Ignore", "delete", "CREATE TABLE n LIKE w; INSERT n VALUES (1, 1); DELETE FROM n", [36178]],
    ["Ignore", "delete", "CREATE TABLE n LIKE w; INSERT n VALUES (1, 1); DELETE FROM n; RENAME TABLE n TO m", [36178]],
    ["Ignore", "delete", "CREATE TABLE n LIKE w; ALTER TABLE n RENAME m; RENAME TABLE m TO o", [36178]],
    ["Ignore", "all", "CREATE TABLE n SELECT * FROM w", [36178]],
    ["Ignore", "drop table", "CREATE TABLE n LIKE w; DROP TABLE n", [36178]],
    ["Ignore", "drop table", "RENAME TABLE w TO w_old; DROP TABLE IF EXISTS w_old", [36178]],
    ["Ignore", "drop table", "CREATE TABLE n LIKE w", []],
  ] as const)("before its turn, a filter that says %s to %s meets %s: warnings %j", async (action, event, statement, codes) => {
    const [source, target] = pair();
    const others = "CREATE TABLE w (id INT PRIMARY KEY, v INT); INSERT w VALUES (1, 2); CREATE DATABASE d2; CREATE TABLE d2.w LIKE w";
    onTestFinished(async () => void (await Promise.all([source, target].map((server) => server.sql("DROP DATABASE IF EXISTS d2")))));
    await prepare(source, target, { copied: "DO 0", logged: `CREATE TABLE u (id INT PRIMARY KEY); INSERT u VALUES (1); ${others}` });
    const filters = [{ schemaPattern: "d*", tablePattern: "", events: [event], sqlPatterns: [], action }];
    const usual = testSubtask(source, target, { mode: "all", name: "overtaken", filters });
    const config = { ...usual, dumper: { ...usual.dumper, threads: 1 } };
    let turns = 0;
    const at = async (point: string) => void (point === "copy:begin" && ++turns === 2 && (await source.sql(`USE d; ${statement}`)));
    await using copy = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1" });
    await copy.run(never);
    await using connection = await openSource(world, config.to, never);
    await catchUp(config, world, await loadCopyState(connection, config, source.family, never));
    expect((await listWarnings(connection, config, never)).map(({ warning }) => warning.code)).toEqual(codes);
  });

  test.each([
    ["DROP TABLE u", "CREATE TABLE u (id INT PRIMARY KEY)", [26140]],
    ["RENAME TABLE u TO o", "CREATE TABLE u (id INT PRIMARY KEY)", [26140]],
    ["DROP TABLE u", "DO 0", []],
  ])("is named if %s comes before its turn and the target has run %s: %j", async (early, prepared, codes) => {
    const { config, replicate } = await copyWith(pair(), "DO 0", {}, prepared, "CREATE TABLE a (id INT PRIMARY KEY)", early);
    await replicate();
    await using connection = await openSource(world, config.to, never);
    expect((await listWarnings(connection, config, never)).map(({ warning }) => warning.code)).toEqual(codes);
  });

  test.each([
    ["RENAME TABLE u TO o", "DO 0", ["o"]],
    ["CREATE DATABASE IF NOT EXISTS gone; DROP TABLE IF EXISTS gone.u; RENAME TABLE u TO gone.u", "INSERT u VALUES (-1, 1)", []],
  ])("is not dropped if the user made it: %s", async (during, own, left) => {
    const [source, target] = pair();
    onTestFinished(async () => void (await source.sql("DROP DATABASE IF EXISTS gone")));
    const blockAllowList = { doDbs: [], ignoreDbs: ["gone"], doTables: [], ignoreTables: [] };
    const { loader } = onDuplicate(testSubtask(source, target), "error");
    const { replicate } = await copyWith(
      pair(),
      during,
      { blockAllowList, loader },
      `CREATE TABLE u (id INT PRIMARY KEY, own INT); ${own}`,
    );
    await expect(replicate()).rejects.toMatchObject({ code: 36061, rawCause: expect.stringContaining("`d`.`u`") });
    await target.sql("DROP TABLE d.u");
    await replicate();
    expect((await target.sql("SHOW TABLES FROM d")).map((row) => row["Tables_in_d"])).toEqual(left);
  });

  test.each([
    ["RENAME TABLE c TO e", ""],
    ["RENAME TABLE c TO e", "ON DELETE CASCADE"],
    ["ALTER TABLE c DROP FOREIGN KEY fk; CREATE TABLE e (id INT, CONSTRAINT fk FOREIGN KEY (id) REFERENCES u (id))", ""],
  ])("gives up the names of its constraints: %s %s", async (during, action) => {
    const [source, target] = pair();
    const child = `CREATE TABLE c (id INT PRIMARY KEY, CONSTRAINT fk FOREIGN KEY (id) REFERENCES u (id) ${action}, CONSTRAINT ck CHECK (id > 0))`;
    const { replicate } = await copyWith(pair(), during, {}, "DO 0", `${child}; INSERT c VALUES (1)`);
    await replicate();
    await expectEqual(source, target, "d");
    const constraints = `SELECT TABLE_NAME t, CONSTRAINT_NAME c FROM information_schema.TABLE_CONSTRAINTS WHERE TABLE_SCHEMA = 'd' ORDER BY 1, 2`;
    expect(await target.sql(constraints)).toEqual(await source.sql(constraints));
  });

  const keysOf = (server: DatabaseServer) =>
    server.sql(`SELECT TABLE_NAME t, CONSTRAINT_NAME c, REFERENCED_TABLE_NAME p
      FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE CONSTRAINT_SCHEMA = 'd' ORDER BY 1, 2`);
  const key = "CONSTRAINT fk FOREIGN KEY (id) REFERENCES u (id)";

  test.each([
    `ALTER TABLE c DROP FOREIGN KEY fk; ALTER TABLE c ADD ${key}; RENAME TABLE c TO e`,
    "ALTER TABLE c ADD w INT, ADD CONSTRAINT fw FOREIGN KEY (w) REFERENCES u (id), ADD CONSTRAINT ck CHECK (id > 0); RENAME TABLE c TO e",
    `ALTER TABLE c DROP FOREIGN KEY fk; ALTER TABLE c ADD ${key}; ALTER TABLE c DROP FOREIGN KEY fk; CREATE TABLE e (id INT, ${key})`,
    "RENAME TABLE u TO v",
    "RENAME TABLE u TO v; RENAME TABLE v TO w",
    "RENAME TABLE u TO v; CREATE TABLE u LIKE v",
    "CREATE TABLE n LIKE u; RENAME TABLE u TO v, n TO u",
  ])("leaves the foreign keys as in the source: %s", async (during) => {
    const [source, target] = pair();
    const { replicate } = await copyWith(pair(), during, {}, "DO 0", `CREATE TABLE c (id INT PRIMARY KEY, ${key}); INSERT c VALUES (1)`);
    await replicate();
    await expectEqual(source, target, "d");
    expect(await keysOf(target)).toEqual(await keysOf(source));
  });

  test.each([
    ["is renamed", "CREATE TABLE w (id INT); INSERT w VALUES (2); RENAME TABLE w TO x"],
    ["comes back by two renames", "RENAME TABLE u TO x; RENAME TABLE x TO w"],
  ])("a table that was gone when its turn came %s", async (_what, during) => {
    const [source, target] = pair();
    const { replicate } = await copyWith(pair(), during, {}, "DO 0", "CREATE TABLE w (id INT)", "DROP TABLE w");
    await replicate();
    expect(await expectEqual(source, target, "d")).toBeGreaterThan(0);
  });

  test("is not dropped if its new name has the same route", async () => {
    const routes = [
      {
        schemaPattern: "d",
        tablePattern: "u*",
        targetSchema: "d",
        targetTable: "t",
        extractTable: null,
        extractSchema: null,
        extractSource: null,
      },
    ];
    const { replicate } = await copyWith(pair(), "RENAME TABLE u TO u2", { routes });
    await expect(replicate()).rejects.toMatchObject({ code: 36061 });
    expect(await pair()[1].sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
  });

  const ghost = [
    "CREATE /* gh-ost */ TABLE _u_ghc (id INT PRIMARY KEY); CREATE /* gh-ost */ TABLE _u_gho LIKE u; ALTER TABLE _u_gho ADD c INT",
    "INSERT _u_gho (id) SELECT id FROM u; RENAME TABLE u TO _u_del, _u_gho TO u",
    "DROP TABLE _u_ghc; DROP TABLE _u_del",
  ];
  const percona = [
    `CREATE TABLE _u_new LIKE u; ALTER TABLE _u_new ADD c INT;
      CREATE TRIGGER pt_osc_d_u_ins AFTER INSERT ON u FOR EACH ROW REPLACE INTO _u_new (id) VALUES (NEW.id)`,
    "INSERT _u_new (id) SELECT id FROM u; RENAME TABLE u TO _u_old, _u_new TO u",
    "DROP TABLE _u_old",
  ];
  test.each([
    ["gh-ost", 1, ghost],
    ["gh-ost", 2, ghost],
    ["pt-online-schema-change", 1, percona],
    ["pt-online-schema-change", 2, percona],
  ])("has no tables of %s beside it if the copy ends after step %d", async (_tool, count, steps) => {
    expect(await migrate(steps.slice(0, count).join(";"), steps.slice(count).join(";"))).toEqual(["u"]);
  });

  test.each([
    ["gh-ost", ghost],
    ["pt-online-schema-change", percona],
  ])("is copied again if %s began before the first table's turn", async (_tool, [early, ...rest]) => {
    const { replicate } = await copyWith(pair(), rest.join(";"), {}, "DO 0", "DO 0", early);
    await replicate();
    expect(await expectEqual(...pair(), "d")).toBe(1);
  });
});

const pairs: [string, () => Pair][] = [
  ["MariaDB", () => [mariadb10, mariadb11]],
  ["MySQL", () => [mysql8, mysql9]],
  ["MariaDB to MySQL", () => [mariadb11, mysql8]],
  ["MySQL to MariaDB", () => [mysql9, mariadb10]],
];

describe.each(pairs)("%s: a foreign key between a table that was copied before a change and one that is copied after it", (_name, pair) => {
  const child = (column: string, parent: string, action = "") =>
    `CREATE TABLE c (id INT PRIMARY KEY, p ${column}, CONSTRAINT fk FOREIGN KEY (p) REFERENCES ${parent} ${action}); INSERT c VALUES (1, 1)`;
  const keysOf = (server: DatabaseServer) =>
    server.sql(`SELECT TABLE_NAME t, COLUMN_NAME c, REFERENCED_TABLE_NAME p, REFERENCED_COLUMN_NAME k
      FROM information_schema.KEY_COLUMN_USAGE WHERE TABLE_SCHEMA = 'd' AND REFERENCED_TABLE_NAME IS NOT NULL ORDER BY 1, 2`);

  test.each([
    ["a wider key", "DO 0", `ALTER TABLE u MODIFY id BIGINT; ${child("BIGINT", "u (id)")}`],
    ["a wider key that cascades", "DO 0", `ALTER TABLE u MODIFY id BIGINT; ${child("BIGINT", "u (id)", "ON DELETE CASCADE")}`],
    ["a new column", "DO 0", `ALTER TABLE u ADD n INT DEFAULT 1 UNIQUE; ${child("INT", "u (n)")}`],
    ["a new unique key", "ALTER TABLE u ADD n INT DEFAULT 1", `ALTER TABLE u ADD UNIQUE (n); ${child("INT", "u (n)")}`],
    ["a renamed column", "DO 0", `ALTER TABLE u RENAME COLUMN id TO n; ${child("INT", "u (n)")}`],
    [
      "another charset",
      "ALTER TABLE u ADD n CHAR(1) CHARSET latin1 DEFAULT '1' UNIQUE",
      `ALTER TABLE u MODIFY n CHAR(1) COLLATE utf8mb4_bin; ${child("CHAR(1) COLLATE utf8mb4_bin", "u (n)")}`,
    ],
    ["a parent that was emptied", "DO 0", `TRUNCATE u; INSERT u VALUES (1); ${child("INT", "u (id)")}`],
    [
      "a longer text",
      "ALTER TABLE u ADD n VARCHAR(5) DEFAULT '1' UNIQUE",
      `ALTER TABLE u MODIFY n VARCHAR(300); ${child("VARCHAR(300)", "u (n)")}`,
    ],
    [
      "a key that became unique",
      "ALTER TABLE u ADD n INT DEFAULT 1, ADD KEY k (n)",
      `ALTER TABLE u DROP KEY k; ALTER TABLE u ADD UNIQUE (n); ${child("INT", "u (n)")}`,
    ],
    [
      "a parent that was dropped",
      "DO 0",
      `DROP TABLE u; CREATE TABLE u (id INT PRIMARY KEY); INSERT u VALUES (1); ${child("INT", "u (id)")}`,
    ],
    [
      "a column that was dropped",
      "ALTER TABLE u ADD n INT UNIQUE",
      `ALTER TABLE u DROP n; ALTER TABLE u ADD n INT DEFAULT 1 UNIQUE; ${child("INT", "u (n)")}`,
    ],
    ["a key that began to count", "DO 0", `ALTER TABLE u MODIFY id INT AUTO_INCREMENT; ${child("INT", "u (id)")}`],
    ["a change that is undone", "DO 0", `ALTER TABLE u MODIFY id BIGINT; ALTER TABLE u MODIFY id INT; ${child("INT", "u (id)")}`],
    [
      "a parent that is made anew",
      child("INT", "u (id)"),
      `ALTER TABLE c DROP FOREIGN KEY fk; CREATE TABLE n (id BIGINT PRIMARY KEY); INSERT n VALUES (1); RENAME TABLE u TO o, n TO u;
        ALTER TABLE c MODIFY p BIGINT; ALTER TABLE c ADD CONSTRAINT fk FOREIGN KEY (p) REFERENCES u (id)`,
    ],
    [
      "a parent that is made anew with another key",
      child("INT", "u (id)"),
      "ALTER TABLE c DROP FOREIGN KEY fk; CREATE TABLE n (k INT PRIMARY KEY); INSERT n VALUES (1); RENAME TABLE u TO o, n TO u",
    ],
    [
      "both are widened, and the child is renamed",
      child("INT", "u (id)"),
      `ALTER TABLE c DROP FOREIGN KEY fk; ALTER TABLE u MODIFY id BIGINT; ALTER TABLE c MODIFY p BIGINT;
        ALTER TABLE c ADD CONSTRAINT fk FOREIGN KEY (p) REFERENCES u (id); RENAME TABLE c TO e`,
    ],
  ])("%s", async (_change, before, during) => {
    const [source, target] = pair();
    const { replicate } = await copyWith(pair(), during, {}, "DO 0", before);
    await replicate();
    await expectEqual(source, target, "d");
    expect(await keysOf(target)).toEqual(await keysOf(source));
  });

  test("stops the copy if the outdated table is the user's", async () => {
    const during = `ALTER TABLE u MODIFY id BIGINT; ${child("BIGINT", "u (id)")}`;
    await expect(copyWith(pair(), during, {}, "CREATE TABLE u (id INT PRIMARY KEY)")).rejects.toMatchObject({ code: 10006 });
    expect(await pair()[1].sql("SELECT id FROM d.u")).toEqual([{ id: "1" }]);
  });
});

describe.each(pairs)("%s: deployments between the steps of the copy", (name, pair) => {
  test.each(seeds({ fixed: 4, fresh: 2 }))(
    "end with equal rows, a warning about them or a stop at a schema change, seed %i",
    async (seed) => {
      const [source, target] = pair();
      const random = seededRandom(seed, name);
      const deploy = async () => {
        // The copy may hold a lock, and waits for this.
        const statements = [
          `USE d; SET lock_wait_timeout = ${source.family === "mysql" ? 1 : 0}`,
          ...(await randomDeployment(random, source)),
        ];
        await source.sql(statements.join(";")).catch(() => {});
      };
      await prepare(source, target, { copied: "DO 0", logged: ["t1", "t2", "t3", "t4"].flatMap(createTable).join(";") });
      for (let count = 0; count < 8; count++) await deploy();
      const usual = testSubtask(source, target, { mode: "all", name: "deployed" });
      const config = { ...usual, dumper: { ...usual.dumper, threads: 1 } };
      let left = random.between(1, 20);
      let last = Promise.resolve();
      const step = async () => {
        if (copy.status().kind === "Load" && random.chance(0.3) && left-- > 0) await deploy();
      };
      await using copy = createCopyUnit(world, config, { worker: "w1", pace: () => (last = last.then(step)) });
      await copy.run(never);
      await deploy();
      await using connection = await openSource(world, config.to, never);
      const running = start(config, "w1", world, await loadCopyState(connection, config, source.family, never));
      onTestFinished(running.kill);
      const failure: unknown = await synced(running, config).catch((error: unknown) => error);
      const hint = repeatCommand(seed, "packages/migration/src/copy/tables/changed-tables.integration.test.ts");
      if (failure !== undefined)
        expect(failure, hint).toHaveProperty("message", expect.stringMatching(/origin SQL: \[(?:ALTER|CREATE|RENAME)/));
      else if (!(await comparedWarnings(running)).some(({ code }) => code === 36173 || code === 26133))
        await expectEqual(source, target, "d");
    },
  );
});
