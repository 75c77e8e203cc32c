/** Tables whose structure in the source is not the one that the binlog accounts for. */
import { expect, onTestFinished, test } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { operatorsOf, runOperatorCommand } from "../error-commands.ts";
import { catchUp, doubtsOf, prepare, skipNext } from "../testing/history.ts";
import { mariadb, other, useLeanServers } from "../testing/lean-servers.ts";
import { start, synced, world } from "../testing/running-unit.ts";

useLeanServers("mariadb", "other");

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

test("warns of a member that was renamed outside the binlog", async () => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, e ENUM('a'))",
    logged: "INSERT t (id) VALUES (1)",
  });
  await catchUp(config);
  for (const server of [mariadb, other]) await server.sql("SET sql_log_bin = 0; ALTER TABLE d.t MODIFY e ENUM('b')");
  expect(await doubtsOf(config)).toMatchObject([{ code: 36187 }]);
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

const widenings = [
  ["VARCHAR(5)", "VARCHAR(50)", "'abcdefghij'"],
  ["CHAR(5)", "TEXT", "'abcdefghij'"],
  ["VARBINARY(2)", "VARBINARY(9)", "'abc'"],
  ["TINYTEXT", "TEXT", "REPEAT('a', 300)"],
  ["VARCHAR(5) CHARSET utf8mb3", "VARCHAR(5) CHARSET utf8mb4", "_utf8mb4 x'61f09f918d'"],
  ["INT", "BIGINT", "5000000000"],
  ["INT", "DECIMAL(9, 2)", "1.25"],
  ["INT NOT NULL", "INT", "NULL"],
  ["DECIMAL(6, 2)", "DECIMAL(10, 4)", "1.2345"],
  ["BIT(2)", "BIT(9)", "300"],
  ["DATETIME", "DATETIME(6)", "'2024-01-01 10:00:00.5'"],
  ["DATE", "DATETIME", "'2024-01-01 10:00:00'"],
] as const;

/** With two rows, since even a lenient INSERT of one refuses NULL. */
async function expectStop(config: SubtaskConfig, value: string): Promise<void> {
  await mariadb.sql(`INSERT d.t VALUES (2, ${value}), (3, ${value})`);
  await expect(catchUp(config)).rejects.toMatchObject({ code: expect.toBeOneOf([36104, 10006]) });
  expect(await other.sql("SELECT id FROM d.t")).toEqual([]);
}

test.each(widenings)("a value is not cut after %s has become %s outside the binlog", async (narrow, wide, value) => {
  const logged = "ALTER TABLE t COMMENT 'tracked'";
  const config = await prepare(mariadb, other, { copied: `CREATE TABLE t (id INT PRIMARY KEY, c ${narrow})`, logged });
  await catchUp(config);
  await mariadb.sql(`SET sql_log_bin = 0; ALTER TABLE d.t MODIFY c ${wide}`);
  await expectStop(config, value);
});

/** `d.t` has `columns`, and replication has skipped an ALTER of it. */
async function afterSkip(columns: string, changes: string, byHand = "DO 0"): Promise<SubtaskConfig> {
  const config = await prepare(mariadb, other, { copied: `CREATE TABLE t (${columns})`, logged: "ALTER TABLE t COMMENT 'tracked'" });
  const running = start(config);
  try {
    await synced(running, config);
    await other.sql(byHand);
    await skipNext(running, config, mariadb, `ALTER TABLE d.t ${changes}`);
  } finally {
    await running.unit.stop(1000);
  }
  return config;
}

test.each([...widenings, ["INT", "INT UNSIGNED", "4000000000"], ["ENUM('a')", "ENUM('b', 'a')", "'b'"]] as const)(
  "a value is not cut after a skipped ALTER has renamed a column and made its %s %s",
  async (narrow, wide, value) => {
    const config = await afterSkip(`id INT PRIMARY KEY, c ${narrow}`, `CHANGE c renamed ${wide}`);
    await expectStop(config, value);
  },
);

test.each([
  ["ENUM('new', 'paid')", "ENUM('draft', 'new', 'paid')", "new"],
  ["INT", "INT UNSIGNED", "4000000000"],
  ["TEXT CHARSET latin1", "TEXT CHARSET utf8mb4", "Grüße"],
])("rows are not misread after a column was renamed and then changed from %s to %s, both skipped", async (before, after, value) => {
  const config = await afterSkip(`id INT PRIMARY KEY, c ${before}`, "RENAME COLUMN c TO renamed");
  const running = start(config);
  onTestFinished(running.kill);
  await skipNext(running, config, mariadb, `ALTER TABLE d.t MODIFY renamed ${after}`);
  await mariadb.sql(`INSERT d.t VALUES (1, '${value}')`);
  await expect(synced(running, config)).rejects.toMatchObject({ code: expect.any(Number) });
  expect(await other.sql("SELECT id FROM d.t")).toEqual([]);
  await other.sql(`ALTER TABLE d.t CHANGE c renamed ${after}`);
  await catchUp(config);
  expect(await other.sql("SELECT renamed FROM d.t")).toEqual([{ renamed: value }]);
});

test.each([
  ["CHANGE y z INT AFTER id", false, { id: "1", x: "10", y: "20" }],
  ["CHANGE y z INT AFTER id", true, { id: "1", x: "10", z: "20" }],
  ["RENAME COLUMN x TO z, RENAME COLUMN y TO x", false, { id: "1", x: "20", y: "10" }],
  ["RENAME COLUMN x TO z, RENAME COLUMN y TO x", true, { id: "1", x: "10", z: "20" }],
])("after a skipped %s, columns keep their names in the target, where it was run by hand: %s", async (changes, isRun, row) => {
  const config = await afterSkip("id INT PRIMARY KEY, x INT, y INT", changes, isRun ? `ALTER TABLE d.t ${changes}` : "DO 0");
  await mariadb.sql("INSERT d.t (id, x, z) VALUES (1, 10, 20)");
  await catchUp(config);
  expect(await other.sql("SELECT * FROM d.t")).toEqual([row]);
});

test.each([
  ["Skip", "(id INT PRIMARY KEY, x INT, y INT)"],
  ["Skip", "LIKE t"],
  ["Replace", "(id INT PRIMARY KEY, x INT, y INT)"],
] as const)("after %s of CREATE TABLE n %s, columns are matched by name", async (op, definition) => {
  const config = await prepare(mariadb, other, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, x INT, y INT)",
    logged: `CREATE TABLE n ${definition}; INSERT n VALUES (1, 10, 20); ALTER TABLE n DROP x; INSERT n VALUES (2, 30)`,
  });
  const byHand = "CREATE TABLE d.n (id INT PRIMARY KEY, y INT, x INT)";
  if (op === "Skip") await other.sql(byHand);
  const binlogPos = `${config.meta?.binlogName}:${config.meta?.binlogPos}`;
  runOperatorCommand(operatorsOf(world, config), { op, binlogPos, sqls: [byHand] }, { sourceId: config.sourceId, flavor: "mariadb" });
  await catchUp(config);
  expect(await other.sql("SELECT y FROM d.n ORDER BY id")).toEqual([{ y: "20" }, { y: "30" }]);
});

test("after a skipped CREATE OR REPLACE, rows are read by the new table's columns", async () => {
  const logged = "ALTER TABLE t COMMENT 'tracked'";
  const config = await prepare(mariadb, other, { copied: "CREATE TABLE t (id INT PRIMARY KEY, x INT, y INT)", logged });
  const running = start(config);
  onTestFinished(running.kill);
  await skipNext(running, config, mariadb, "CREATE OR REPLACE TABLE d.t (id INT PRIMARY KEY, y INT, x INT)");
  await mariadb.sql("INSERT d.t (id, x, y) VALUES (1, 10, 20)");
  await synced(running, config);
  expect(await other.sql("SELECT x, y FROM d.t")).toEqual([{ x: "10", y: "20" }]);
});
