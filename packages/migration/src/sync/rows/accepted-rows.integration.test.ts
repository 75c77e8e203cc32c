import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { testSubtask } from "../../testing/subtask.ts";
import { expectEqual, start, synced, world } from "../testing/running-unit.ts";

/** The binlog has only the default column metadata, and packets have the usual size. */
const settings = { "binlog-row-metadata": "MINIMAL", "max-allowed-packet": "16M" };

describe("the target accepts the rows that the source accepted", () => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startMariadb(world, { settings }), startMariadb(world, { settings })]);
  });
  afterAll(async () => {
    await source?.[Symbol.asyncDispose]();
    await target?.[Symbol.asyncDispose]();
  });

  async function follow(name: string, sql: string, rows: number, safeMode = false): Promise<void> {
    const config = testSubtask(source, target, { name });
    const running = start(safeMode ? { ...config, syncer: { ...config.syncer, safeMode } } : config);
    try {
      await synced(running, config);
      await source.sql(`CREATE DATABASE ${name}; USE ${name}; ${sql}`);
      await synced(running, config);
      expect(await expectEqual(source, target, name)).toBe(rows);
    } finally {
      await running.kill();
    }
  }

  test.each([false, true])("tables whose log has hidden columns, and history (safe mode: %s)", async (safeMode) => {
    await follow(
      `hidden_${safeMode}`,
      `CREATE TABLE link (id INT PRIMARY KEY, address TEXT, UNIQUE (address)); INSERT INTO link VALUES (1, 'a'), (2, 'b'), (3, 'c');
      UPDATE link SET address = 'd' WHERE id = 1; DELETE FROM link WHERE id = 2;
      CREATE TABLE loose (address TEXT, UNIQUE (address)); INSERT INTO loose VALUES ('a'), ('b'); DELETE FROM loose WHERE address = 'a';
      CREATE TABLE wage (id INT PRIMARY KEY, amount INT, note TEXT, UNIQUE (note)) WITH SYSTEM VERSIONING;
      INSERT INTO wage VALUES (1, 10, 'x'), (2, 20, 'y'), (3, 30, 'z'); UPDATE wage SET amount = 11 WHERE id = 1; DELETE FROM wage WHERE id = 2;
      START TRANSACTION; UPDATE wage SET amount = 31 WHERE id = 3; DELETE FROM wage WHERE id = 3; INSERT INTO wage VALUES (3, 32, 'again'); COMMIT;
      CREATE TABLE dated (id INT PRIMARY KEY, amount INT, since TIMESTAMP(6) GENERATED ALWAYS AS ROW START, until TIMESTAMP(6) GENERATED ALWAYS AS ROW END,
        PERIOD FOR SYSTEM_TIME (since, until)) WITH SYSTEM VERSIONING;
      INSERT INTO dated (id, amount) VALUES (1, 10), (2, 20), (3, 30); UPDATE dated SET amount = 11 WHERE id = 1; DELETE FROM dated WHERE id = 2;
      CREATE TABLE stay (room INT, price INT, d1 DATE, d2 DATE, PERIOD FOR nights (d1, d2), PRIMARY KEY (room, nights WITHOUT OVERLAPS));
      INSERT INTO stay VALUES (1, 80, '2025-01-01', '2025-12-31'), (2, 70, '2025-01-01', '2025-12-31');
      UPDATE stay FOR PORTION OF nights FROM '2025-06-01' TO '2025-09-01' SET price = 120; DELETE FROM stay WHERE room = 2;
      CREATE TABLE shy (a INT, b INT INVISIBLE DEFAULT 7, KEY (a)); INSERT INTO shy VALUES (1), (2); INSERT INTO shy (a, b) VALUES (3, 9); UPDATE shy SET a = 4 WHERE b = 9`,
      2 + 1 + 2 + 2 + 3 + 3,
      safeMode,
    );
  });

  test("values that the source's own rules would refuse today", async () => {
    await follow(
      "odd",
      `SET sql_mode = '';
      CREATE TABLE box (id INT PRIMARY KEY, size ENUM('s','m') NOT NULL, other ENUM('x','') NOT NULL, d DATE NOT NULL, t DATETIME, s TIMESTAMP NULL);
      INSERT IGNORE INTO box VALUES (1, 'xl', 'y', '2025-02-31', '0000-00-00', '0000-00-00'), (2, 'm', '', '2025-00-00', NULL, NULL), (3, 's', 'x', '0000-00-00', NULL, NULL);
      UPDATE box SET d = '0000-00-00' WHERE other + 0 = 0;
      CREATE TABLE twin (id INT PRIMARY KEY, e ENUM('a','a ') CHARACTER SET binary); INSERT INTO twin VALUES (1, 1), (2, 2);
      CREATE TABLE piece (n INT, part TINYINT AS (n * 100) STORED); INSERT INTO piece (n) VALUES (1), (9); DELETE FROM piece WHERE n = 1`,
      6,
    );
    // '' as a member and the empty text of number 0 print alike.
    const numbers = "SELECT id, size + 0 s, other + 0 o FROM odd.box ORDER BY id";
    expect(await target.sql(numbers)).toEqual(await source.sql(numbers));
  });

  test("packet-sized values, including two in one statement", async () => {
    const size = 9_000_000;
    await follow(
      "large",
      `CREATE TABLE img (id INT PRIMARY KEY, pixels LONGBLOB); INSERT INTO img VALUES (1, REPEAT(x'00', ${size})), (2, REPEAT('''', ${size}));
      UPDATE img SET id = 3 WHERE id = 1; DELETE FROM img WHERE id = 2;
      CREATE TABLE doc (id INT, body LONGTEXT CHARACTER SET utf8mb4 COLLATE utf8mb4_unicode_ci); INSERT INTO doc VALUES (1, REPEAT('aä', ${size / 3}));
      UPDATE doc SET id = 2; INSERT INTO doc VALUES (3, REPEAT('b', ${size})); DELETE FROM doc WHERE id = 3`,
      2,
    );
  });

  test("a value that a narrower column of the target would change stops the task", async () => {
    await source.sql("CREATE DATABASE narrow; CREATE TABLE narrow.t (id INT PRIMARY KEY, v VARCHAR(20))");
    await target.sql("CREATE DATABASE narrow; CREATE TABLE narrow.t (id INT PRIMARY KEY, v VARCHAR(5))");
    const config = testSubtask(source, target, { name: "narrow" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql("INSERT INTO narrow.t VALUES (1, 'short')");
      await synced(running, config);
      await source.sql("INSERT INTO narrow.t VALUES (2, 'too long')");
      expect((await running.ended).error).toMatchObject({ code: 10006 });
      expect(await target.sql("SELECT id FROM narrow.t")).toEqual([{ id: "1" }]);
    } finally {
      await running.kill();
    }
  });

  test("fractions that the target would drop without an error stop the task, too", async () => {
    await source.sql("CREATE DATABASE rough; CREATE TABLE rough.t (id INT PRIMARY KEY, d DECIMAL(10,4))");
    await target.sql("CREATE DATABASE rough; CREATE TABLE rough.t (id INT PRIMARY KEY, d DECIMAL(10,2))");
    const config = testSubtask(source, target, { name: "rough" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql("INSERT INTO rough.t VALUES (1, 1.25)");
      await synced(running, config);
      await source.sql("INSERT INTO rough.t VALUES (2, 1.2367)");
      expect((await running.ended).error).toMatchObject({ code: 36104 });
      expect(await target.sql("SELECT * FROM rough.t")).toEqual([{ id: "1", d: "1.25" }]);
    } finally {
      await running.kill();
    }
  });

  test("safe mode: a collision on the target's key stops the task and deletes nothing", async () => {
    const make = (collation: string) =>
      `CREATE DATABASE ci; CREATE TABLE ci.t (k VARCHAR(9) COLLATE ${collation} PRIMARY KEY, v INT) CHARACTER SET utf8mb4; INSERT INTO ci.t VALUES ('a', 1), ('b', 1)`;
    await source.sql(make("utf8mb4_bin"));
    await target.sql(make("utf8mb4_general_ci"));
    const usual = testSubtask(source, target, { name: "ci" });
    const config = { ...usual, syncer: { ...usual.syncer, safeMode: true } };
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql(
        "UPDATE ci.t SET v = 2; START TRANSACTION; INSERT INTO ci.t VALUES ('B', 1); DELETE FROM ci.t WHERE k = 'B'; COMMIT; INSERT INTO ci.t VALUES ('c', 1)",
      );
      await synced(running, config);
      expect(await expectEqual(source, target, "ci")).toBe(3);
      await source.sql("INSERT INTO ci.t VALUES ('A', 7)");
      expect((await running.ended).error).toMatchObject({ code: 36105 });
      expect(await target.sql("SELECT k FROM ci.t ORDER BY k")).toEqual([{ k: "a" }, { k: "b" }, { k: "c" }]);
      await target.sql("ALTER TABLE ci.t MODIFY k VARCHAR(9) COLLATE utf8mb4_bin");
    } finally {
      await running.kill();
    }
    const again = start(config);
    try {
      await synced(again, config);
      expect(await expectEqual(source, target, "ci")).toBe(4);
    } finally {
      await again.kill();
    }
  });

  test("text in a target table with a different charset, when DDL precedes the rows", async () => {
    const make = (charset: string) =>
      `CREATE DATABASE old CHARACTER SET utf8mb4; CREATE TABLE old.t (id INT PRIMARY KEY, v VARCHAR(20)) CHARACTER SET ${charset}`;
    await source.sql(make("latin1"));
    await target.sql(make("utf8mb4"));
    const config = testSubtask(source, target, { name: "old" });
    const running = start(config);
    try {
      await synced(running, config);
      await source.sql(`ALTER TABLE old.t ADD n INT; INSERT INTO old.t VALUES (1, 'café', 1);
        CREATE TABLE old.plain (id INT PRIMARY KEY, v VARCHAR(20)); INSERT INTO old.plain VALUES (1, '漢字')`);
      await synced(running, config);
      expect(await expectEqual(source, target, "old")).toBe(2);
    } finally {
      await running.kill();
    }
  });

  test("texts of tables whose first statement renames them, when the log does not say their charset", async () => {
    const make = (charset: string, names = ["t", "t_new"]) =>
      names.map((name) => `CREATE TABLE moved.${name} (id INT PRIMARY KEY, v VARCHAR(20)) CHARACTER SET ${charset}`);
    await source.sql(`SET GLOBAL binlog_row_metadata = NO_LOG; CREATE DATABASE moved; ${make("latin1").join("; ")}`);
    await target.sql(`CREATE DATABASE moved; ${make("utf8mb4").join("; ")}`);
    const config = testSubtask(source, target, { name: "moved" });
    let running = start(config);
    try {
      await synced(running, config);
      await source.sql(
        `USE moved; RENAME TABLE t TO t_old, t_new TO t; INSERT INTO t_old VALUES (1, 'café'); INSERT INTO t VALUES (1, 'thé')`,
      );
      await synced(running, config);
      expect(await expectEqual(source, target, "moved")).toBe(2);
      await running.kill();
      // A table that the task has never seen in the source.
      await source.sql(`SET sql_log_bin = 0; ${make("latin1", ["gone"]).join("")}; SET sql_log_bin = 1`);
      await target.sql(make("utf8mb4", ["gone"]).join(""));
      await source.sql(
        "USE moved; RENAME TABLE gone TO going; INSERT INTO going VALUES (1, 'plain'); INSERT INTO going VALUES (2, 'café'); DROP TABLE going",
      );
      running = start(config);
      expect((await running.ended).error).toMatchObject({ code: 36106 });
    } finally {
      await running.kill();
      await source.sql("SET GLOBAL binlog_row_metadata = MINIMAL");
    }
  });
});
