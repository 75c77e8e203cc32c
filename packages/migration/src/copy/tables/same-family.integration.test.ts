/** Within a family, the copy preserves exact definitions, rows that violate their constraints, counters, sequences and empty schemas. */

import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { emptyTableFilter, type SubtaskConfig } from "../../config/subtask-config.ts";
import { dumpAndLoad } from "../../sync/testing/history.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { never, subtask, world } from "../testing/fixture.ts";

async function copy(config: SubtaskConfig): Promise<void> {
  await using unit = createCopyUnit(world, config, { worker: "w1" });
  await unit.run(never);
}

/** `` SHOW CREATE TABLE `` without the table's name, which a route may change. */
async function shown(server: DatabaseServer, table: string): Promise<string> {
  const [row] = await server.sql(`SHOW CREATE TABLE ${table}`);
  return String(row?.["Create Table"]).replace(/^CREATE TABLE `\w+`/, "");
}

const rows = async (server: DatabaseServer, table: string) => await server.sql(`SELECT * FROM ${table} ORDER BY 1`);

describe("MariaDB to MariaDB", () => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([
      startMariadb(world, { settings: { "log-bin": "mysql-bin" } }),
      startMariadb(world, { charset: "latin1" }),
    ]);
  });
  afterEach(async () => {
    for (const server of [source, target]) {
      await server.sql("SET foreign_key_checks = 0; DROP DATABASE IF EXISTS dm_meta; DROP DATABASE IF EXISTS d; DROP DATABASE IF EXISTS e");
    }
  });
  afterAll(() => Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose]()]));

  test.each([
    [
      "the next number after the last row went",
      "CREATE TABLE d.t (no INT AUTO_INCREMENT PRIMARY KEY, v INT); INSERT INTO d.t (v) VALUES (1), (2), (3); DELETE FROM d.t WHERE no > 1",
    ],
    ["a series that has not begun", "CREATE TABLE d.t (no INT AUTO_INCREMENT PRIMARY KEY, v INT) AUTO_INCREMENT = 202600001"],
    [
      "a number that may be missing",
      "CREATE TABLE d.t (no INT AUTO_INCREMENT NULL, v INT, KEY (no)); INSERT INTO d.t VALUES (NULL, 1), (9, 2)",
    ],
    [
      "periods that may not overlap",
      `CREATE TABLE d.t (room INT, price INT, a DATE, b DATE, PERIOD FOR stay (a, b), PRIMARY KEY (room, stay WITHOUT OVERLAPS));
       INSERT INTO d.t VALUES (1, 80, '2026-01-01', '2026-12-31'); UPDATE d.t FOR PORTION OF stay FROM '2026-06-01' TO '2026-09-01' SET price = 120`,
    ],
    [
      "a history with times in columns of its own",
      `CREATE TABLE d.t (id INT PRIMARY KEY, v INT, since TIMESTAMP(6) GENERATED ALWAYS AS ROW START, till TIMESTAMP(6) GENERATED ALWAYS AS ROW END, PERIOD FOR SYSTEM_TIME (since, till)) WITH SYSTEM VERSIONING;
       INSERT INTO d.t (id, v) VALUES (1, 1), (2, 2); UPDATE d.t SET v = 3 WHERE id = 1`,
    ],
    [
      "a history in hidden columns",
      "CREATE TABLE d.t (id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING; INSERT INTO d.t VALUES (1, 1); UPDATE d.t SET v = 2",
    ],
    [
      "a value that the ENUM does not have",
      "CREATE TABLE d.t (id INT PRIMARY KEY, size ENUM('s','m') NOT NULL); INSERT IGNORE INTO d.t VALUES (1, 's'), (2, 'xl')",
    ],
    [
      "empty geometries among others",
      `CREATE TABLE d.t (id INT PRIMARY KEY); INSERT INTO d.t VALUES (1), (2), (3); ALTER TABLE d.t ADD g POINT NOT NULL;
       UPDATE d.t SET g = POINT(1, 2) WHERE id = 2`,
    ],
    ["an empty geometry in the only row", "CREATE TABLE d.t (id INT); INSERT INTO d.t VALUES (1); ALTER TABLE d.t ADD g POINT NOT NULL"],
    ["empty JSON", "CREATE TABLE d.t (id INT PRIMARY KEY); INSERT INTO d.t VALUES (1); ALTER TABLE d.t ADD j JSON NOT NULL"],
    [
      "rows that are older than a check",
      "CREATE TABLE d.t (id INT PRIMARY KEY, age INT); INSERT INTO d.t VALUES (1, -5); SET check_constraint_checks = 0; ALTER TABLE d.t ADD CONSTRAINT grown CHECK (age > 0)",
    ],
    [
      "a computed value that was cut",
      "SET sql_mode = ''; CREATE TABLE d.t (id INT PRIMARY KEY, n INT, part TINYINT AS (n * 100) STORED); INSERT INTO d.t (id, n) VALUES (1, 9)",
    ],
    [
      "columns without any default",
      "CREATE TABLE d.t (id INT PRIMARY KEY, v INT COMMENT 'no DEFAULT', w INT, g INT AS (v + 1)); ALTER TABLE d.t ALTER COLUMN v DROP DEFAULT",
    ],
    [
      "options of an engine that is not there",
      "SET sql_mode = 'IGNORE_BAD_TABLE_OPTIONS'; CREATE TABLE d.t (id INT PRIMARY KEY, v INT shade=3) TEMPO='fast'",
    ],
    [
      "indexes, comments and a partitioning as they were written",
      `CREATE TABLE d.t (id INT COMMENT 'a, b\\n) c', v VARCHAR(20), c TEXT COMPRESSED, w INT INVISIBLE DEFAULT 5, PRIMARY KEY (id), KEY \`k,1\` (v(3)), KEY k2 (w) COMMENT 'KEY', KEY k3 (w) IGNORED)
       ENGINE=InnoDB PAGE_COMPRESSED=1 COMMENT='x' PARTITION BY RANGE (id) (PARTITION p0 VALUES LESS THAN (10) COMMENT 'low', PARTITION p1 VALUES LESS THAN MAXVALUE)`,
    ],
  ])("%s", async (_what, sql) => {
    await source.sql(`CREATE DATABASE d CHARACTER SET utf8mb4; ${sql}`);
    await copy(subtask(source, target));
    expect(await shown(target, "d.t")).toBe(await shown(source, "d.t"));
    expect(await rows(target, "d.t")).toEqual(await rows(source, "d.t"));
  });

  test("the reference system of a place", async () => {
    await source.sql(`CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, at POINT REF_SYSTEM_ID=4326 NOT NULL, SPATIAL KEY (at));
      INSERT INTO d.t VALUES (1, ST_PointFromText('POINT(1 2)', 4326))`);
    await copy(subtask(source, target));
    const system = "SELECT SRID FROM information_schema.GEOMETRY_COLUMNS WHERE G_TABLE_SCHEMA = 'd'";
    expect(await target.sql(system)).toEqual([{ SRID: "4326" }]);
    expect(await shown(target, "d.t")).toBe(await shown(source, "d.t"));
  });

  test("a value that a narrower column of the target would change stops the task", async () => {
    await source.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v INT); INSERT INTO d.t VALUES (1, 300)");
    await target.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v TINYINT)");
    await expect(copy(subtask(source, target))).rejects.toMatchObject({ code: 10006, rawCause: expect.stringContaining("1264") });
    expect(await rows(target, "d.t")).toEqual([]);
  });

  test.each([
    [
      "another collation",
      "k VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY, v INT",
      "k VARCHAR(9) COLLATE utf8mb4_general_ci PRIMARY KEY, v INT",
    ],
    [
      "a key of its own",
      "k VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY, v INT",
      "k VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY, v INT, UNIQUE (v)",
    ],
    ["a shorter key", "k VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY, v INT", "k VARCHAR(9) COLLATE utf8mb4_bin, v INT, UNIQUE (k(1))"],
  ])("rows that the target's key treats as duplicates stop the task: %s", async (_what, own, there) => {
    await source.sql(
      `CREATE DATABASE d CHARACTER SET utf8mb4; CREATE TABLE d.t (${own}); INSERT INTO d.t VALUES ('a', 1), ('A', 1), ('ab', 2)`,
    );
    await target.sql(`CREATE DATABASE d CHARACTER SET utf8mb4; CREATE TABLE d.t (${there})`);
    await expect(copy(subtask(source, target))).rejects.toMatchObject({
      code: 36105,
      rawCause: expect.stringContaining("Duplicate entry"),
    });
    expect(await rows(target, "d.t")).toEqual([]);
  });

  test.each([
    ["DECIMAL(10,4)", "DECIMAL(10,2)", "1.2", "1.2367"],
    ["DATETIME(6)", "DATETIME", "'2026-01-01 10:00:00'", "'2026-01-01 10:00:00.7'"],
    ["DOUBLE", "FLOAT", "3", "1.23456789012"],
    ["DECIMAL(10,2)", "INT", "7", "7.25"],
  ])("digits that the target would lose stop the task: %s into %s", async (own, there, fits, loses) => {
    await source.sql(`CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v ${own}); INSERT INTO d.t VALUES (1, ${fits})`);
    await target.sql(`CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, v ${there})`);
    await copy(subtask(source, target));
    await target.sql("DROP DATABASE dm_meta; DELETE FROM d.t");
    await source.sql(`INSERT INTO d.t VALUES (2, ${loses})`);
    await expect(copy(subtask(source, target))).rejects.toMatchObject({
      code: 34019,
      rawCause: expect.stringContaining("column v of d.t"),
    });
  });

  test("an existing table's counter continues from the source's", async () => {
    await source.sql("CREATE DATABASE d; CREATE TABLE d.t (no INT AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT = 50");
    await target.sql("CREATE DATABASE d; CREATE TABLE d.t (no INT AUTO_INCREMENT PRIMARY KEY)");
    await copy(subtask(source, target));
    await target.sql("INSERT INTO d.t VALUES ()");
    expect(await rows(target, "d.t")).toEqual([{ no: "50" }]);
  });

  test("sequences, defaults from them, foreign keys and MERGE tables, in a schema of another name", async () => {
    await source.sql(`CREATE DATABASE d; CREATE SEQUENCE d.number START WITH 100 INCREMENT BY 5 NOCACHE MAXVALUE 900 CYCLE; DO NEXTVAL(d.number);
      CREATE TABLE d.b (id INT PRIMARY KEY); INSERT INTO d.b VALUES (7);
      CREATE TABLE d.a (id INT PRIMARY KEY DEFAULT NEXTVAL(d.number), b INT, CONSTRAINT own FOREIGN KEY (b) REFERENCES d.b (id)); INSERT INTO d.a (b) VALUES (7);
      CREATE TABLE d.y1 (id INT, KEY (id)) ENGINE=MyISAM; INSERT INTO d.y1 VALUES (1); CREATE TABLE d.y2 LIKE d.y1; INSERT INTO d.y2 VALUES (2);
      CREATE TABLE d.all_years (id INT, KEY (id)) ENGINE=MERGE UNION=(d.y1, d.y2) INSERT_METHOD=LAST`);
    const route = { schemaPattern: "d", tablePattern: "", targetSchema: "e", targetTable: "" };
    const routes = [{ ...route, extractTable: null, extractSchema: null, extractSource: null }];
    await copy(subtask(source, target, { routes }));
    for (const table of ["a", "b", "y1", "y2", "all_years", "number"]) {
      expect(await shown(target, `e.${table}`), table).toBe((await shown(source, `d.${table}`)).replaceAll("`d`", "`e`"));
      expect(await target.sql(`SELECT * FROM e.${table}`), table).toEqual(await source.sql(`SELECT * FROM d.${table}`));
    }
    expect(await target.sql("SELECT NEXTVAL(e.number) AS n")).toEqual([{ n: "110" }]);
    expect(await target.sql("SHOW DATABASES LIKE 'd'")).toEqual([]);
  });

  test("a default from a sequence that is gone; a table that the source cannot open is named", async () => {
    await source.sql(
      "CREATE DATABASE d; CREATE SEQUENCE d.z; CREATE TABLE d.t (id INT PRIMARY KEY, v INT DEFAULT NEXTVAL(d.z)); DROP SEQUENCE d.z",
    );
    await copy(subtask(source, target));
    expect(await shown(target, "d.t")).toBe(await shown(source, "d.t"));
    expect(await target.sql("SHOW TABLES FROM d")).toHaveLength(1);
    await source.sql("CREATE TABLE d.y (id INT) ENGINE=MyISAM; CREATE TABLE d.all_y (id INT) ENGINE=MERGE UNION=(d.y); DROP TABLE d.y");
    await expect(copy(subtask(source, target))).rejects.toMatchObject({
      code: 32001,
      message: expect.stringContaining("d.all_y cannot be opened"),
    });
  });

  test("a folder beside the schemas is not a schema", async () => {
    const folder = `${source.dataFolder}/.snapshot.1`;
    await world.disk.makeFolder(folder);
    expect(await source.sql("SHOW DATABASES LIKE '#mysql50#%'")).toHaveLength(1);
    await copy(subtask(source, target));
    expect(await target.sql("SHOW DATABASES LIKE '#mysql50#%'")).toEqual([]);
    await world.disk.remove(folder, { recursive: true });
  });

  test("a schema without a table, with its character set and comment, unless it is not migrated", async () => {
    await source.sql("CREATE DATABASE d CHARACTER SET ucs2 COMMENT 'to come'; CREATE DATABASE e");
    await copy(subtask(source, target, { blockAllowList: { ...emptyTableFilter, doDbs: ["d"] } }));
    expect(await target.sql("SHOW CREATE DATABASE d")).toEqual(await source.sql("SHOW CREATE DATABASE d"));
    expect(await target.sql("SHOW DATABASES LIKE 'e'")).toEqual([]);
  });

  test("a schema's comment, also through a dump", async () => {
    await dumpAndLoad(source, target, "CREATE DATABASE e CHARSET latin1 COMMENT 'café; it''s'; CREATE TABLE e.t (id INT)");
    expect(await target.sql("SHOW CREATE DATABASE e")).toEqual(await source.sql("SHOW CREATE DATABASE e"));
  });
});

describe("MySQL to MySQL", () => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startMysql(world), startMysql(world, { charset: "latin1" })]);
  });
  afterAll(() => Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose]()]));

  test("structures, rows and next numbers are the source's", async () => {
    await source.sql(`CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY AUTO_INCREMENT, at POINT NOT NULL SRID 4326, v VARCHAR(20) CHARACTER SET latin1,
        n INT, m INT AS (n + 1) VIRTUAL COMMENT 'one, more', j JSON DEFAULT (JSON_ARRAY()), KEY k ((n * 2)), KEY k2 (n DESC) INVISIBLE, SPATIAL KEY (at), CONSTRAINT few CHECK (n < 5) NOT ENFORCED);
      INSERT INTO d.t (at, v, n) VALUES (ST_SRID(POINT(1, 2), 4326), 'é', 9), (ST_SRID(POINT(3, 4), 4326), 'x', 1), (ST_SRID(POINT(3, 4), 4326), 'y', 1);
      DELETE FROM d.t WHERE id = 3`);
    await copy(subtask(source, target));
    expect(await shown(target, "d.t")).toBe(await shown(source, "d.t"));
    const values = "SELECT id, ST_AsText(at) at, v, n, m, j FROM d.t ORDER BY id";
    expect(await target.sql(values)).toEqual(await source.sql(values));
  });
});

test("MySQL's JSON and spatial columns keep their default, or their lack of one", async () => {
  await using source = await startMysql(world);
  await using target = await startMysql(world);
  await source.sql(`CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY, j JSON, g POLYGON, k JSON, h GEOMETRY SRID 4326, x TEXT);
    ALTER TABLE d.t ALTER j DROP DEFAULT, ALTER g DROP DEFAULT`);
  await copy(subtask(source, target));
  expect(await shown(target, "d.t")).toBe(await shown(source, "d.t"));
  await target.sql("INSERT INTO d.t (id, j, g) VALUES (1, NULL, NULL)");
  await expect(target.sql("INSERT INTO d.t (id, g) VALUES (2, NULL)")).rejects.toThrow("default value");
});
