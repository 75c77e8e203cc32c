/** Migration into Skein's own SQL server, which answers as TiDB. */
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { type DatabaseServer, sql, startMariadb, startMysql } from "@skein/servers";
import { openDatabase } from "@skein/sql/testing";
import { afterAll, beforeAll, expect, test } from "vitest";
import { checkTask } from "../../packages/migration/src/check/check-task.ts";
import { createLoadUnit } from "../../packages/migration/src/copy/dump/load-unit.ts";
import { largeTable } from "../../packages/migration/src/sync/testing/corner-histories.ts";
import { betweenFamilies, fromMariadb } from "../../packages/migration/src/sync/testing/dialect-histories.ts";
import {
  check,
  doubtsOf,
  dumpAndLoad,
  prepare,
  reportedDifferences,
  warningsOf,
} from "../../packages/migration/src/sync/testing/history.ts";
import { expectEqual, never, world } from "../../packages/migration/src/sync/testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  source = servers.use(await startMariadb(world));
  const endpoint = { host: "127.0.0.1", port: await servers.use(await openDatabase()).listen(), user: "root", password: "" };
  target = { ...source, ...endpoint, sql: (text) => sql(endpoint, text) };
});
afterAll(() => servers.disposeAsync());

const family = (suffix: string, collation: string) => `CREATE TABLE p${suffix} (code VARCHAR(9) PRIMARY KEY) COLLATE ${collation};
  CREATE TABLE c${suffix} (id INT PRIMARY KEY, code VARCHAR(9), KEY k (code), FOREIGN KEY (code) REFERENCES p${suffix} (code) ON DELETE CASCADE)
    COLLATE ${collation};
  INSERT p${suffix} VALUES ('DE'), ('FR'); INSERT c${suffix} VALUES (1, 'de'), (2, 'fr')`;

test("tables keep the collations that the target has, and a cascade by another is reported", async () => {
  const logged = `${family("2", "latin1_general_ci")}; ${family("3", "latin1_german1_ci")};
    DELETE FROM p1 WHERE code = 'DE'; DELETE FROM p2 WHERE code = 'DE'`;
  const warnings = await warningsOf(await prepare(source, target, { copied: family("1", "latin1_swedish_ci"), logged }));
  expect(warnings).toMatchObject([
    { code: 26144, detail: expect.stringContaining("latin1_german1_ci") },
    { code: 26130, detail: expect.stringContaining("`c3`.`code`") },
  ]);
  await expectEqual(source, target, "d");
});

test("the precheck names what the server does not take, and a column that only the target computes", async () => {
  const config = await prepare(source, target, {
    prepared: "CREATE TABLE g (id INT PRIMARY KEY, v INT AS (id + 1))",
    copied: "DO 0",
    logged: `CREATE TABLE g (id INT PRIMARY KEY, v INT); CREATE TABLE p (id INT PRIMARY KEY) PARTITION BY HASH (id);
      CREATE TABLE c (id INT NOT NULL) ENGINE=CSV`,
  });
  const { passed, text } = await checkTask(world, [{ ...config, mode: "all", name: "fresh" }]);
  expect(passed).toBe(false);
  expect(text).toMatch(/44020.*table `d`.`p`: .* partitions/);
  expect(text).toMatch(/44020.*table `d`.`c`: .* the engine CSV/);
  expect(text).toContain("column `v` of `d`.`g` is generated in");
});

test("keys that the nearest collation treats as equal stop the copy and a load", async () => {
  const copied = "CREATE TABLE t (k VARCHAR(9) COLLATE utf8mb4_swedish_ci PRIMARY KEY); INSERT t VALUES ('a'), ('ä')";
  await check(source, target, { copied, logged: "DO 0", stopsWith: 36105 });
  await expect(dumpAndLoad(source, target, copied)).rejects.toMatchObject({ code: 36105 });
});

test.each([
  ["DATE", "'2021-02-29'", "'2020-02-29'"],
  ["DATETIME", "'2021-04-31 01:02:03'", "'2021-00-31 01:02:03'"],
  ["TEXT CHARSET utf8mb4", "X'61EDA0BDEDB88062'", "X'ED959C'"],
])("%s %s is refused, since the target would change it", async (type, refused, held) => {
  const create = `CREATE TABLE t (id INT PRIMARY KEY, v ${type});`;
  const insert = (id: number, value: string) => `SET sql_mode = 'ALLOW_INVALID_DATES'; INSERT t VALUES (${id}, ${value})`;
  await check(source, target, { copied: create + insert(1, held), logged: insert(2, held) });
  await check(source, target, { copied: create + insert(1, refused), logged: "DO 0", stopsWith: 36159 });
  await check(source, target, { copied: create, logged: insert(1, refused), stopsWith: 36159 });
  await expect(dumpAndLoad(source, target, create + insert(1, refused))).rejects.toMatchObject({ code: 36159 });
});

test.each([
  ["DATETIME(6)", "'2020-01-01 01:01:01.1234'", "DATETIME(3)", undefined],
  ["DATETIME(6)", "'2020-01-01 01:01:01.1239'", "DATETIME(3)", 36061],
  ["VARCHAR(30)", "'01:01:01.9'", "TIME", 36061],
  ["VARCHAR(5)", "'1'", "BIT(8)", 36061],
  ["BIT(8)", "49", "VARCHAR(5)", 36061],
])("%s %s to %s stops with %s", (from, value, to, stopsWith) =>
  check(source, target, {
    copied: `CREATE TABLE t (id INT PRIMARY KEY, v ${from}); INSERT t VALUES (1, ${value})`,
    logged: `ALTER TABLE t MODIFY v ${to}`,
    ...(stopsWith === undefined ? {} : { stopsWith }),
  }),
);

test.each([
  ["2020-02-29", []],
  ["0000-00-00", []],
  ["2020-00-10", [{ code: 36147 }]],
])("a run of gh-ost over the date %s gives the warnings %j", async (date, warnings) => {
  const config = await prepare(source, target, {
    copied: `SET sql_mode = 'ALLOW_INVALID_DATES'; CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v DATE); INSERT t VALUES (1, '${date}')`,
    logged: `CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER TABLE _t_gho ADD n INT; INSERT IGNORE _t_gho (id, v) SELECT * FROM t;
      RENAME TABLE t TO _t_del, _t_gho TO t`,
  });
  expect(await doubtsOf(config)).toMatchObject(warnings);
});

const checked = `CREATE TABLE t (id INT PRIMARY KEY, n INT DEFAULT 3, j JSON, s VARCHAR(9), c INT CHECK (c > 0), KEY n (n));
  INSERT t VALUES (1, 1, '{}', '1', 1)`;
const mariadbAlters = [
  "MODIFY j LONGTEXT; UPDATE t SET j = 'x'",
  "MODIFY c BIGINT; UPDATE t SET c = -1",
  "ADD v INT CHECK (v > 0), ADD CHECK (v < 9); ALTER TABLE t MODIFY v BIGINT; UPDATE t SET v = -1",
  "ALTER n DROP DEFAULT",
  "ADD INDEX IF NOT EXISTS (n)",
  "DROP IF EXISTS n, ADD IF NOT EXISTS n INT DEFAULT 9",
  "ADD x INT DEFAULT 1, ALTER x SET DEFAULT 2",
];

test.each(mariadbAlters)("what MariaDB does for %s is spelled out", async (change) =>
  expect(await reportedDifferences(source, target, { copied: checked, logged: `ALTER TABLE t ${change}` })).toEqual([]),
);

test.each(mariadbAlters.slice(-2))("so it is for TiDB, which gets the clauses of %s one by one", async (change) => {
  const disguise = createServer((client) => {
    const server = connect(target.port, target.host);
    for (const socket of [client, server]) socket.on("error", () => {}).on("close", () => [client, server].map((end) => end.destroy()));
    client.pipe(server);
    server.on("data", (data: Buffer) => client.write(data.toString("latin1").replace("Skein SQL", "Other SQL"), "latin1"));
  });
  await new Promise<void>((resolve) => disguise.listen(0, "127.0.0.1", resolve));
  try {
    const tidb = { ...target, port: (disguise.address() as { port: number }).port };
    expect(await reportedDifferences(source, tidb, { copied: checked, logged: `ALTER TABLE t ${change}` })).toEqual([]);
  } finally {
    disguise.close();
  }
});

test.each(
  Object.entries({ ...betweenFamilies, ...fromMariadb }).filter(([name]) =>
    /depend on each other|generated name|period columns/.test(name),
  ),
)("%s", (_name, history) => check(source, target, history));

test("the precheck names an engine that has no effect, and trusts foreign keys", async () => {
  const logged = `CREATE TABLE m (id INT PRIMARY KEY) ENGINE=MyISAM; ${family("1", "latin1_swedish_ci")}`;
  const { text } = await checkTask(world, [{ ...(await prepare(source, target, { copied: "DO 0", logged })), mode: "all", name: "fresh" }]);
  expect(text).toMatch(/26146.*MyISAM has no effect/);
  expect(text).not.toContain("may be ignored");
});

test("JSON that arrives as text is announced also for a new table, and compared by value", async () => {
  await using mysql = await startMysql(world);
  const logged = "CREATE TABLE t (id INT PRIMARY KEY, j JSON); INSERT t VALUES (1, JSON_OBJECT('p', 1.50)); ALTER TABLE t ADD n INT";
  const config = await prepare(mysql, target, { copied: "CREATE TABLE first (id INT PRIMARY KEY)", logged });
  expect((await warningsOf(config)).map(({ code }) => code)).toEqual([26105]);
});

test.each([
  ["(1, 3), (3, 3)", [{ code: 34034, detail: expect.stringContaining("has twice") }]],
  ["(4, 3), (3, 3)", []],
])("a load of a dump with the keys 1, 2 and %s reports those that it has twice", async (rows, warnings) => {
  const usual = await prepare(source, target, { copied: "DO 0", logged: "DO 0" });
  await target.sql("DROP DATABASE dm_meta");
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-twice-`);
  await writeFile(`${folder.path}/metadata`, "Started dump at: 2024-01-01 00:00:00\nFinished dump at: 2024-01-01 00:00:01\n");
  await writeFile(`${folder.path}/d.t-schema.sql`, "CREATE TABLE t (id INT PRIMARY KEY, v INT);");
  await writeFile(`${folder.path}/d.t.sql`, `INSERT INTO t VALUES (1, 1), (2, 2); INSERT INTO t VALUES ${rows};`);
  await using load = createLoadUnit(world, { ...usual, mode: "load", loader: { ...usual.loader, dir: folder.path } }, { worker: "w1" });
  await load.run(never);
  expect(load.status()).toMatchObject({ load: { warnings } });
});

test("a copied default keeps its emoji, and rows are looked up by an ENUM", async () => {
  const columns = "id INT, v INT, kind ENUM('z', 'é') NOT NULL DEFAULT 'é', s VARCHAR(9) DEFAULT '👍', PRIMARY KEY (kind, id)";
  const config = await prepare(source, target, {
    copied: `ALTER DATABASE d CHARACTER SET utf8mb4; ${largeTable(columns)}`,
    logged: "DO 0",
  });
  await target.sql("UPDATE d.t SET v = 9 WHERE id = 25598");
  expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining('id="25598"') }]);
  await target.sql("INSERT d.t (id) VALUES (-1)");
  expect(await target.sql("SELECT s FROM d.t WHERE id = -1")).toEqual([{ s: "👍" }]);
});
