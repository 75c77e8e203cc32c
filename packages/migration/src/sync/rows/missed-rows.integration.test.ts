/** Updates and deletes find their rows in the target, or the task says that they did not. */

import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { largeTable } from "../testing/corner-histories.ts";
import { comparingRows, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { comparedWarnings, expectEqual, start, synced, world } from "../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let mariadb: DatabaseServer;
let mysql: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [mariadb, mysql] = await Promise.all([startMariadb(world).then(own), startMysql(world).then(own)]);
});
afterAll(() => servers.disposeAsync());

const hugeTable = `${largeTable("id INT, v INT")}${"; INSERT t SELECT 0, v FROM t".repeat(3)}`;

describe.each([
  ["to MySQL", () => [mariadb, mysql] as const],
  ["to MariaDB", () => [mysql, mariadb] as const],
])("%s", (_name, pair) => {
  const codesAfter = async (columns: string, damage: string, logged: string) => {
    const config = await prepare(...pair(), { copied: largeTable(columns), logged });
    await pair()[1].sql(damage);
    return (await warningsOf(config)).map(({ code }) => code);
  };

  test.each([
    "UPDATE t SET v = 1 WHERE id = 22000",
    "DELETE FROM t WHERE id = 22000",
    "UPDATE t SET v = 1 WHERE id BETWEEN 22000 AND 22100",
  ])("without a key, %s has the whole table compared only if it misses a row", async (logged) => {
    expect(await codesAfter("id INT, v INT", "UPDATE d.t SET v = 9 WHERE id = 23000", logged)).toEqual([]);
    expect(await codesAfter("id INT, v INT", "UPDATE d.t SET v = 9 WHERE id = 22000", logged)).toEqual([36174]);
  });

  test.each([
    ["id, kind", 300],
    ["kind, id", 25_598],
  ])("with an ENUM in its key (%s), a table's sample has row %d", async (key, id) => {
    const kind = "kind ENUM('z', 'a', 'é') CHARSET latin1 NOT NULL DEFAULT 'z'";
    const copied = `${largeTable(`id INT, v INT, ${kind}, PRIMARY KEY (${key})`)}; UPDATE t SET kind = 1 + id % 3`;
    const config = await prepare(...pair(), { copied, logged: "DO 0" });
    await pair()[1].sql(`UPDATE d.t SET v = 9 WHERE id = ${id}`);
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining(`id="${id}"`) }]);
  });

  test("a missed row leaves its warning if the table has no key and is too large to be compared", async () => {
    const config = await prepare(...pair(), { copied: hugeTable, logged: "DELETE FROM t WHERE id = 22000" });
    await pair()[1].sql("UPDATE d.t SET v = 9 WHERE id = 22000");
    expect(await warningsOf(config)).toMatchObject([
      { code: 36173, detail: expect.stringContaining("did not find its row") },
      { code: 36188 },
    ]);
  });

  test.each([
    ["22000, 22001", "DELETE FROM t WHERE id = 22000", [36174]],
    ["22000", "SET binlog_row_image = MINIMAL; UPDATE t SET v = 1 WHERE id = 22000", [36174]],
    ["22000", "DELETE FROM t WHERE id = 22000", []],
  ])("with a key and without rows %s, %s has the whole table compared", async (ids, logged, codes) => {
    expect(await codesAfter("id INT PRIMARY KEY, v INT, w INT", `DELETE FROM d.t WHERE id IN (${ids})`, logged)).toEqual(codes);
  });

  test("a child that one statement deletes together with its parent is not missed, and can come back", async () => {
    const copied = `CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (0), (1), (2);
      ${largeTable("id INT, v INT, FOREIGN KEY (v) REFERENCES p (id) ON DELETE CASCADE")}; INSERT t VALUES (1, 1), (2, 1), (3, 2)`;
    const logged = `BEGIN; DELETE p, t FROM p JOIN t ON t.v = p.id WHERE p.id = 1; DELETE p, t FROM p LEFT JOIN t ON t.v = p.id WHERE p.id > 0;
      INSERT p VALUES (1), (2); INSERT t VALUES (1, 1), (2, 1), (3, 2); COMMIT`;
    expect(await warningsOf(await prepare(...pair(), { copied, logged }))).toEqual([]);
    expect(await expectEqual(...pair(), "d")).toBe(25_606);
  });

  test("a comparison that has to ignore rows of others leaves the warning of a lost delete", async () => {
    const config = await prepare(...pair(), {
      copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1)",
      logged: "DELETE FROM t; TRUNCATE t",
    });
    await pair()[1].sql("UPDATE d.t SET id = 2");
    const filters = [{ schemaPattern: "d", tablePattern: "t", events: ["truncate table"], sqlPatterns: [], action: "Ignore" as const }];
    expect(await warningsOf({ ...config, filters })).toMatchObject([{ code: 36173 }, { code: 26131 }]);
  });

  test("a start in safe mode before changes to a table without a key is reported, unless its rows are found equal", async () => {
    const copied = `${hugeTable}; CREATE TABLE small (a INT)`;
    const config = await prepare(...pair(), { copied, logged: "INSERT t VALUES (1, 1); INSERT small VALUES (1)" });
    const warnings = await warningsOf({ ...config, syncer: { ...config.syncer, safeMode: true } });
    expect(warnings).toMatchObject([{ detail: expect.stringMatching(/`t`.*applied twice/) }]);
  });

  test("duplicates that are removed by a temporary id are in doubt only until the table is compared", async () => {
    const config = await prepare(...pair(), {
      copied: "CREATE TABLE t (a INT); INSERT t VALUES (1), (2), (1)",
      logged: "ALTER TABLE t ADD id INT AUTO_INCREMENT PRIMARY KEY; DELETE FROM t WHERE id = 3; ALTER TABLE t DROP id",
    });
    expect(await doubtsOf(config)).toMatchObject([{ code: 36173 }]);
    expect(await warningsOf(config)).toEqual([]);
    expect(await expectEqual(...pair(), "d")).toBe(2);
  });

  test("a row that a filter has left out is not missed", async () => {
    const logged = "INSERT t VALUES (1); CREATE TABLE pause (a INT); DELETE FROM t";
    const config = await prepare(...pair(), { copied: "CREATE TABLE t (a INT)", logged });
    const filters = [{ schemaPattern: "d", tablePattern: "t", events: ["insert"], sqlPatterns: [], action: "Ignore" as const }];
    expect((await warningsOf({ ...config, filters })).map(({ code }) => code)).not.toContain(36173);
  });

  test.each([
    ["ENUM('é', '', 'b')", "VARCHAR(9)"],
    ["SET('é', '', 'b')", "SET('é', '', 'b')"],
    ["SET('é', '', 'b')", "VARCHAR(9)"],
    ["SET('', 'é', 'b')", "VARCHAR(9)"],
    ["SET('', 'é', 'b')", "SET('x', 'é', 'b')"],
  ])("every value of %s arrives in %s and is found there", async (own, there) => {
    const table = (type: string) => `CREATE TABLE t (id INT, s ${type}) CHARSET utf8mb4`;
    const values = Array.from({ length: 16 }, (_, id) => `(${id}, ${id % 8})`).join();
    const logged = `INSERT IGNORE t VALUES ${values}; CREATE TABLE pause (a INT); DELETE FROM t WHERE id > 7`;
    await warningsOf(await prepare(...pair(), { prepared: table(there), copied: table(own), logged }));
    const select = `SELECT id, ${own === there ? "s + 0" : "s"} AS s FROM d.t ORDER BY id`;
    expect(await pair()[1].sql(select)).toEqual(await pair()[0].sql(select));
  });

  const members = Array.from({ length: 63 }, (_, at) => `'m${at}'`).join();
  test.each([
    ["a SET", `(s SET('a', ${members}), v INT)`],
    ["a SET with an empty member", `(s SET('', ${members}), v INT)`],
    ["a key of such a SET", `(s SET('', ${members}), v INT, PRIMARY KEY (s, v))`],
    ["a BIT", "(s BIT(64), v INT, KEY (s))"],
  ])("rows are found by the 64th bit of %s", async (_type, definition) => {
    const copied = `CREATE TABLE t ${definition}; INSERT t VALUES (~0, 1), (1 << 63, 2), ((1 << 63) + 2, 3), (2, 4), (~2, 5), (~0, 6)`;
    const changes = ["UPDATE t SET v = v + 10", "DELETE FROM t WHERE v = 11", "UPDATE t SET v = 0 WHERE v = 13"];
    const logged = changes.map((change, at) => `${change}; CREATE TABLE pause${at} (a INT);`).join("");
    expect(await warningsOf(await prepare(...pair(), { copied, logged }))).toEqual([]);
    expect(await expectEqual(...pair(), "d")).toBe(5);
  });
});

test("a bulk load has its table sampled at once, since the source may not have kept what it logged", async () => {
  const config = comparingRows(await prepare(mariadb, mysql, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" }));
  const running = start(config);
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toEqual([]);
    await mysql.sql("INSERT d.t VALUES (2)");
    await mariadb.sql("SET unique_checks = 0, foreign_key_checks = 0; INSERT d.t VALUES (1)");
    await synced(running, config);
    expect(await comparedWarnings(running)).toMatchObject([{ code: 36174 }]);
  } finally {
    await running.kill();
  }
});

test("a table that CREATE TABLE … SELECT makes is compared at once, since with IGNORE the source may drop a logged row", async () => {
  const copied = "CREATE TABLE t (id INT); INSERT t VALUES (1), (2), (2), (3)";
  const config = comparingRows(await prepare(mariadb, mysql, { copied, logged: "DO 0" }));
  const running = start(config);
  const warningsAfter = async (sql: string) => {
    await mariadb.sql(sql);
    await synced(running, config);
    return await comparedWarnings(running);
  };
  try {
    expect(await warningsAfter("CREATE TABLE d.whole (PRIMARY KEY (id)) SELECT DISTINCT id FROM d.t")).toEqual([]);
    const warnings = await warningsAfter("CREATE TABLE d.u (PRIMARY KEY (id)) IGNORE SELECT * FROM d.t");
    const hasLostRow = (await mariadb.sql("SELECT id FROM d.u")).length < 3;
    expect(warnings.map(({ code }) => code)).toEqual(hasLostRow ? [36174] : []);
  } finally {
    await running.kill();
  }
});

test("a row filter does not take a virtual column that the binlog lacks for NULL", async () => {
  await using source = await startMariadb(world, { release: "mariadb-11" });
  const copied = "CREATE TABLE t (id INT PRIMARY KEY, g INT AS (id * 2) VIRTUAL); INSERT t (id) VALUES (1), (2), (3)";
  const config = await prepare(source, mariadb, { copied, logged: "DELETE FROM t" });
  const rule = { name: "keep", schema: "d", table: "t", insertValueExpr: "", updateOldValueExpr: "", updateNewValueExpr: "" };
  const keeping = (deleteValueExpr: string) => warningsOf({ ...config, expressionFilters: [{ ...rule, deleteValueExpr }] });
  await expect(keeping("g = 4")).rejects.toThrow(/36107.*needs column g.*write the column's expression/);
  await keeping("id * 2 = 4");
  expect(await mariadb.sql("SELECT id FROM d.t")).toEqual([{ id: "2" }]);
});

test("a plain column whose generated value the binlog lacks stops the task until the target computes it", async () => {
  await using source = await startMariadb(world, { release: "mariadb-11" });
  const config = await prepare(source, mariadb, {
    prepared: "CREATE TABLE t (id INT PRIMARY KEY, n INT, g INT)",
    copied: "CREATE TABLE t (id INT PRIMARY KEY, n INT, g INT AS (n * 2) STORED); INSERT t (id, n) VALUES (1, 1)",
    logged: "UPDATE t SET n = 2",
  });
  await expect(warningsOf(config)).rejects.toThrow(/36107.*column g.*make it generated in the target/);
  await mariadb.sql("ALTER TABLE d.t MODIFY g INT AS (n * 2) STORED");
  expect((await warningsOf(config)).filter(({ code }) => code > 36000)).toEqual([]);
  expect(await mariadb.sql("SELECT g FROM d.t")).toEqual([{ g: "4" }]);
});

test("a start in safe mode before a delete that cascades is reported, since a repeated one leaves orphans", async () => {
  const copied =
    "CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE)";
  const config = await prepare(mariadb, mysql, { copied: `${copied}; INSERT p VALUES (1)`, logged: "INSERT c VALUES (1); DELETE FROM p" });
  await mysql.sql("DELETE FROM d.p");
  const doubts = await doubtsOf({ ...config, syncer: { ...config.syncer, safeMode: true } });
  expect(doubts).toContainEqual(expect.objectContaining({ code: 36173, detail: expect.stringMatching(/`p`.*cascades/) }));
});

test.each([
  ["id INT AUTO_INCREMENT PRIMARY KEY", "DO 0", []],
  ["id INT", "DO 0", []],
  ["id INT AUTO_INCREMENT PRIMARY KEY", "UPDATE d.t SET v = 9 WHERE id = 2", [36174]],
  ["id INT", "DELETE FROM d.t WHERE id = 2", [36174]],
])("a table with %s whose deletes are filtered is compared apart from its kept rows, after %s", async (id, damage, codes) => {
  const copied = `CREATE TABLE t (${id}, v INT); INSERT t VALUES (1, 1), (2, 2)`;
  const filters = [{ schemaPattern: "d", tablePattern: "t", events: ["delete"], sqlPatterns: [], action: "Ignore" as const }];
  const unused = { insertValueExpr: "", updateOldValueExpr: "", updateNewValueExpr: "" };
  const expressionFilters = [{ name: "keep", schema: "d", table: "t", deleteValueExpr: "id = 1", ...unused }];
  for (const rules of [{ filters }, { expressionFilters }]) {
    const config = await prepare(mariadb, mysql, { copied, logged: "DELETE FROM t WHERE id = 1" });
    await mysql.sql(damage);
    expect((await warningsOf({ ...config, ...rules })).map(({ code }) => code)).toEqual(codes);
  }
});

test.each([
  ["DO 0", [36174]],
  ["TRUNCATE t", []],
])(
  "a filter against TRUNCATE explains rows that only the target has once it has met one, also in later runs: %s",
  async (logged, codes) => {
    const filters = [{ schemaPattern: "d", tablePattern: "", events: ["truncate table"], sqlPatterns: [], action: "Ignore" as const }];
    const config = { ...(await prepare(mariadb, mysql, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged })), filters };
    expect(await warningsOf(config)).toEqual([]);
    await mysql.sql("INSERT d.t VALUES (1)");
    expect((await warningsOf(config)).map(({ code }) => code)).toEqual(codes);
  },
);
