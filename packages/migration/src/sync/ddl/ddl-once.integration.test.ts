import { type DatabaseServer, openSql, type SqlSession, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { catchUp, doubtsOf, prepare } from "../testing/history.ts";
import { comparedWarnings, expectEqual, expectSameStructures, start, synced, world } from "../testing/running-unit.ts";

const until = (holds: () => Promise<boolean>) => expect.poll(holds, { timeout: 30_000, interval: 5 }).toBe(true);

describe("a run that ends between a DDL and its checkpoint", () => {
  let source: DatabaseServer;
  let mariadb: DatabaseServer;
  let mysql: DatabaseServer;
  beforeAll(async () => {
    [source, mariadb, mysql] = await Promise.all([startMariadb(world, { gtid: true }), startMariadb(world), startMysql(world)]);
  });
  afterAll(async () => {
    await source[Symbol.asyncDispose]();
    await mariadb[Symbol.asyncDispose]();
    await mysql[Symbol.asyncDispose]();
  });

  const isWaiting = async (watcher: SqlSession, sql: string) =>
    (await watcher.query("SELECT INFO info FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for table metadata lock%'")).some(
      ({ info }) => info?.toLowerCase().includes(sql.toLowerCase()),
    );

  const exchange = {
    setup: `CREATE TABLE part (id INT PRIMARY KEY) PARTITION BY RANGE (id) (PARTITION p VALUES LESS THAN (100)); CREATE TABLE plain (id INT PRIMARY KEY);
      INSERT INTO part VALUES (1); INSERT INTO plain VALUES (2), (3)`,
    ddl: "ALTER TABLE part EXCHANGE PARTITION p WITH TABLE plain",
    held: "part",
    done: "SELECT 1 FROM s.plain WHERE id = 1",
  };

  const swap = {
    setup: "CREATE TABLE spot (id INT PRIMARY KEY, lat INT, lng INT); INSERT INTO spot VALUES (1, 10, 20)",
    ddl: "ALTER TABLE spot CHANGE lat lng INT, CHANGE lng lat INT AFTER id",
    held: "spot",
    done: "SELECT 1 FROM s.spot WHERE lat = 20",
  };

  /** Locks hold the moments apart: `held` makes the statement that begins with `waiting` wait until the checkpoint is locked. */
  test.each([
    {
      name: "two columns change names",
      setup: "CREATE TABLE seat (id INT PRIMARY KEY, a INT, b INT); INSERT INTO seat VALUES (1, 10, 20)",
      ddl: "ALTER TABLE seat RENAME COLUMN a TO b, RENAME COLUMN b TO a",
      held: "seat",
      waiting: "ALTER TABLE seat",
      done: "SELECT 1 FROM s.seat WHERE a = 20",
    },
    {
      name: "two tables that look the same change places",
      setup: "CREATE TABLE red (v INT PRIMARY KEY); CREATE TABLE blue LIKE red; INSERT INTO red VALUES (1); INSERT INTO blue VALUES (2)",
      ddl: "RENAME TABLE red TO x, blue TO red, x TO blue",
      held: "blue",
      waiting: "RENAME TABLE `s`.`blue`",
      done: "SELECT 1 FROM s.blue WHERE v = 1",
    },
    {
      name: "two tables that look the same have changed places by half",
      setup: "CREATE TABLE red (v INT PRIMARY KEY); CREATE TABLE blue LIKE red; INSERT INTO red VALUES (1); INSERT INTO blue VALUES (2)",
      ddl: "RENAME TABLE red TO x, blue TO red, x TO blue",
      held: "red",
      waiting: "RENAME TABLE `s`.`red`",
      done: "SELECT 1 FROM s.red WHERE v = 2",
    },
    {
      name: "a table takes the name of one that leaves the task",
      setup: `CREATE TABLE red (v INT PRIMARY KEY); CREATE TABLE blue LIKE red; INSERT INTO blue VALUES (2);
        CREATE DATABASE IF NOT EXISTS attic`,
      ddl: "RENAME TABLE red TO attic.red, blue TO red",
      held: "blue",
      waiting: "RENAME TABLE `s`.`blue`",
      done: "SELECT 1 FROM s.red WHERE v = 2",
    },
    {
      name: "an index gets its name from the server",
      setup: "CREATE TABLE note (id INT PRIMARY KEY, k INT); INSERT INTO note VALUES (1, 1)",
      ddl: "ALTER TABLE note ADD INDEX (k)",
      held: "note",
      waiting: "ALTER TABLE note",
      done: "SELECT 1 FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = 's' AND INDEX_NAME = 'k'",
    },
    {
      name: "a column becomes a number",
      setup: "CREATE TABLE code (id INT PRIMARY KEY, word VARCHAR(9)); INSERT INTO code VALUES (1, '012')",
      ddl: "ALTER TABLE code MODIFY word INT",
      held: "code",
      waiting: "ALTER TABLE code",
      done: "SELECT 1 FROM s.code WHERE word LIKE '12'",
    },
    { ...swap, name: "two columns change names and places", waiting: "ALTER TABLE spot" },
    { ...exchange, name: "a partition and a table that look the same change rows", waiting: "ALTER TABLE part" },
    { ...exchange, name: "a translated statement exchanges a partition", waiting: "ALTER TABLE `s`.`part`", isTranslated: true },
    { ...swap, name: "a translated statement swaps columns", waiting: "ALTER TABLE `s`.`spot`", isTranslated: true },
    {
      name: "a translated statement converts and renames a column whose values were checked",
      setup: "CREATE TABLE code (id INT PRIMARY KEY, word VARCHAR(9)); INSERT INTO code VALUES (1, '12')",
      ddl: "ALTER TABLE code CHANGE word number INT",
      held: "code",
      waiting: "ALTER TABLE `s`.`code`",
      done: "SELECT 1 FROM s.code WHERE number = 12",
      isTranslated: true,
    },
  ])("$name once", async ({ setup, ddl, held, waiting, done, ...rest }) => {
    const target = "isTranslated" in rest ? mysql : mariadb;
    await using watcher = await openSql(target);
    const config = testSubtask(source, target, {
      name: "once",
      blockAllowList: { doDbs: [], ignoreDbs: ["attic"], doTables: [], ignoreTables: [] },
    });
    // A target that is used for the first time has not seen it being created.
    await source.sql("DROP DATABASE IF EXISTS skein_mark");
    let running = start(config);
    try {
      await synced(running, config);
      await source.sql(`DROP DATABASE IF EXISTS s; CREATE DATABASE s; USE s; ${setup}`);
      await synced(running, config);
      await using reader = await openSql(target);
      await reader.query(`BEGIN; SELECT 1 FROM s.${held} LIMIT 1`);
      await source.sql(`USE s; ${ddl}`);
      await until(() => isWaiting(watcher, waiting));
      await using blocker = await openSql(target);
      await blocker.query("BEGIN; SELECT COUNT(*) FROM dm_meta.once_syncer_checkpoint FOR UPDATE");
      await reader.query("COMMIT");
      await until(async () => (await watcher.query(done).catch(() => [])).length > 0);
      await running.kill();
      await blocker.query("ROLLBACK");
      running = start(config);
      await source.sql("CREATE TABLE s.later (id INT); INSERT INTO s.later VALUES (1)");
      await synced(running, config);
      expect(await (target === mysql ? expectEqual : expectSameStructures)(source, target, "s")).toBeGreaterThan(1);
      // The table that the second run finds is not taken for one that the user has made.
      expect((await comparedWarnings(running)).filter(({ detail }) => detail.includes("had another type"))).toEqual([]);
    } finally {
      await running.kill();
      await source.sql("DROP DATABASE IF EXISTS s");
    }
  });

  test.each(["Replace", "Inject"] as const)("%s takes effect although steps of the statement have run", async (op) => {
    const config = await prepare(source, mariadb, { copied: "DO 0", logged: "CREATE TABLE t (id INT PRIMARY KEY, v INT)" });
    await catchUp(config);
    // The whole statement is refused for `a`, then `b` is added alone, and the unique key is refused.
    const alter = "ALTER TABLE d.t ADD a INT, ADD b INT, ADD UNIQUE (v), ADD c INT";
    await mariadb.sql("ALTER TABLE d.t ADD a INT; INSERT d.t (id, v) VALUES (1, 1), (2, 1)");
    await source.sql(`${alter}; INSERT d.t VALUES (1, 2, 3, 4, 5)`);
    const stopped = start(config);
    expect((await stopped.ended).error).toMatchObject({ code: 10006 });
    await mariadb.sql("DELETE FROM d.t");
    await stopped.unit.handleError({ op, binlogPos: "", sqls: ["CREATE TABLE d.told (id INT)", ...(op === "Replace" ? [alter] : [])] });
    await catchUp(config);
    expect(await mariadb.sql("SHOW TABLES FROM d LIKE 'told'")).toHaveLength(1);
    await mariadb.sql("DROP TABLE d.told");
    expect(await expectSameStructures(source, mariadb, "d")).toBe(1);
  });

  test("an ALTER IGNORE that an earlier run has carried out leaves the rows in doubt", async () => {
    const config = await prepare(source, mariadb, {
      copied: "CREATE TABLE t (a INT, b INT); INSERT INTO t VALUES (1, 1), (2, 1), (3, 1), (4, 1), (1, 2)",
      logged: "UPDATE t SET b = 3 WHERE b = 1; ALTER IGNORE TABLE t ADD UNIQUE (a)",
    });
    await expect(catchUp(config)).rejects.toMatchObject({ code: 36061 });
    const doubts = (await doubtsOf(config)).filter(({ code }) => code === 36173);
    expect(doubts).toMatchObject([{ detail: expect.stringContaining("interrupted at an ALTER IGNORE") }]);
  });

  test("a corrected replacement does not repeat the statements that it shares with the first", async () => {
    const swapped = "ALTER TABLE d.t RENAME COLUMN a TO b, RENAME COLUMN b TO a";
    const copied = "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT); INSERT t VALUES (1, 1, 2), (2, 1, 2)";
    const stopping = { schemaPattern: "d", tablePattern: "", events: ["alter table"], sqlPatterns: [], action: "Error" } as const;
    const usual = await prepare(source, mariadb, { copied, logged: `${swapped}, ADD KEY k (a)` });
    const config = { ...usual, name: "corrected", filters: [stopping] };
    for (const [code, key] of [
      [36015, "UNIQUE"],
      [10006, "KEY"],
    ]) {
      const stopped = start(config);
      expect((await stopped.ended).error).toMatchObject({ code });
      await stopped.unit.handleError({ op: "Replace", binlogPos: "", sqls: [swapped, `ALTER TABLE d.t ADD ${key} k (a)`] });
    }
    await catchUp(config);
    expect(await expectSameStructures(source, mariadb, "d")).toBe(2);
  });
});
