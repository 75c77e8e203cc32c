/** Schema changes whose effect depends on a time zone or on a table's counter, and filters that do. */
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { catchUp, check, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { expectSameStructures, world } from "../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [source, target] = await Promise.all([startMariadb(world).then(own), startMariadb(world).then(own)]);
  // Only the source knows this zone, whose one summer lasted from April to September 2020.
  await source.sql(`USE mysql; INSERT INTO time_zone VALUES (1, 'N'); INSERT INTO time_zone_name VALUES ('Europe/Berlin', 1);
    INSERT INTO time_zone_transition_type VALUES (1, 0, 3600, 0, 'CET'), (1, 1, 7200, 1, 'CEST');
    INSERT INTO time_zone_transition VALUES (1, 1585443600, 1), (1, 1603587600, 0)`);
});
afterAll(() => servers.disposeAsync());

const dated = (at: string) => `CREATE TABLE t (id INT PRIMARY KEY, at DATETIME); INSERT INTO t VALUES (1, '${at}')`;

describe("a zone that the target does not know", () => {
  const inWinter = "SET time_zone = 'Europe/Berlin', timestamp = 1609459200";
  const toTimestamp = `${inWinter}; ALTER TABLE t MODIFY at TIMESTAMP NULL`;

  test("values with the statement's offset are converted", () =>
    check(source, target, { copied: dated("2020-12-01"), logged: toTimestamp }));

  test("values of another season stop the task", () =>
    check(source, target, { copied: dated("2020-07-01"), logged: toTimestamp, stopsWith: 36061 }));

  test("defaults and bounds in another season mean the same moments", async () => {
    const bounds = ["2020-03-01", "2020-07-01", "2020-10-25 02:30:00"].map(
      (at, number) => `PARTITION p${number} VALUES LESS THAN (UNIX_TIMESTAMP('${at}'))`,
    );
    const logged = `${inWinter}; CREATE TABLE u (at TIMESTAMP NOT NULL DEFAULT '2020-06-01') PARTITION BY RANGE (UNIX_TIMESTAMP(at)) (${bounds.join()});
      ALTER TABLE t ADD n TIMESTAMP(2) NULL DEFAULT '2020-07-01 10:00:00.25', ADD timestamp DATETIME DEFAULT '2020-07-01', ADD z TIMESTAMP DEFAULT '0000-00-00',
        ADD w TIMESTAMP NULL DEFAULT '2020-12-01' COMMENT 'é'; SET timestamp = 1593561600; ALTER TABLE t ADD s TIMESTAMP NULL DEFAULT '2020-01-01'`;
    expect(await warningsOf(await prepare(source, target, { copied: dated("2020-07-01"), logged }))).toEqual([]);
    await expectSameStructures(source, target, "d");
    expect(await target.sql("SELECT UNIX_TIMESTAMP(n) AS n, UNIX_TIMESTAMP(s) AS s FROM d.t")).toEqual([
      { n: "1593590400.25", s: "1577833200" },
    ]);
  });

  test("a bound of an unusual form in another season is reported", async () => {
    const logged = `${inWinter}; CREATE TABLE t (at TIMESTAMP NOT NULL) PARTITION BY RANGE (UNIX_TIMESTAMP(at))
      (PARTITION p VALUES LESS THAN (UNIX_TIMESTAMP('2020/07/01')))`;
    expect(await warningsOf(await prepare(source, target, { copied: "DO 0", logged }))).toMatchObject([{ code: 26107 }, { code: 36173 }]);
  });

  test("a new table's default of an unusual form in another season is reported after it is gone", async () => {
    const logged = `${inWinter}, binlog_row_image = MINIMAL; CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL DEFAULT '2020/07/01');
      INSERT INTO t (id) VALUES (1); ALTER TABLE t MODIFY at TIMESTAMP NULL`;
    expect(await doubtsOf(await prepare(source, target, { copied: "DO 0", logged }))).toMatchObject([{ code: 36173 }]);
  });

  test.each([
    ["2020-07-01", []],
    ["2020/07/01", [{ code: 26107 }, { code: 36173 }]],
    ["1970-01-01 01:00:01", []],
  ])("years after the zone's last summer time, the default %s gives the warnings %j", async (at, warnings) => {
    const logged = `SET time_zone = 'Europe/Berlin', timestamp = 1700000000; ALTER TABLE t ADD n TIMESTAMP NULL DEFAULT '${at}'`;
    expect(await doubtsOf(await prepare(source, target, { copied: dated("2020-07-01"), logged }))).toMatchObject(warnings);
  });

  test.each([
    ["ADD n DATETIME DEFAULT NOW(), ADD m TIMESTAMP DEFAULT NOW(), ADD k INT DEFAULT (id + 1)", []],
    ["ADD m TIMESTAMP NULL, ADD n DATETIME DEFAULT (UTC_TIMESTAMP())", []],
    ["ADD n DATETIME DEFAULT (FROM_UNIXTIME(id))", [{ code: 36173 }]],
    ["ADD n TIMESTAMP NULL DEFAULT '2020-07-01'; ALTER TABLE t MODIFY n TIMESTAMP NULL", []],
    ["ADD n TIMESTAMP NULL DEFAULT '2020/07/01'; ALTER TABLE t MODIFY n TIMESTAMP NULL", [{ code: 36173 }, { code: 36174 }]],
  ])("%s gives the warnings %j", async (changes, warnings) => {
    const config = await prepare(source, target, { copied: dated("2020-07-01"), logged: `${inWinter}; ALTER TABLE t ${changes}` });
    expect(await warningsOf(config)).toMatchObject(warnings);
  });
});

test.each([
  ["a generated column", "ALTER TABLE t ADD g DOUBLE AS (a / 3) STORED; ALTER TABLE t MODIFY g DOUBLE"],
  [
    "a generated column under new names",
    "ALTER TABLE t ADD g DOUBLE AS (a / 3) STORED; RENAME TABLE t TO u; ALTER TABLE u CHANGE g h DOUBLE",
  ],
  [
    "a cascade from a table that is not migrated",
    `CREATE TABLE p (id INT PRIMARY KEY); INSERT p VALUES (1), (2);
    ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (a) REFERENCES p (id) ON DELETE CASCADE; ALTER TABLE t DROP FOREIGN KEY f`,
  ],
  ["numbers that cannot be confirmed", "ALTER TABLE t ADD id INT AUTO_INCREMENT PRIMARY KEY; UPDATE t SET a = a + 10"],
])("a warning about rows outlasts %s", async (_, logged) => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t (a INT); INSERT t VALUES (1), (2)", logged });
  const blockAllowList = { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "p" }] };
  const warnings = await doubtsOf({ ...config, blockAllowList });
  expect(warnings).toMatchObject([{ code: 36173 }]);
  expect((await doubtsOf({ ...config, blockAllowList })).map(String), "in the next run").toEqual(warnings.map(String));
});

describe("a column that takes over the table's counter", () => {
  const copied = "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, v INT UNIQUE, n INT); INSERT t (v) VALUES (1)";
  const skipIds = "INSERT IGNORE t (v) VALUES (1); INSERT IGNORE t (v) VALUES (1)";
  const added = "ALTER TABLE t MODIFY id INT NOT NULL, ADD m BIGINT AUTO_INCREMENT UNIQUE";

  test("gets the source's numbers", () => check(source, target, { copied, logged: `${added}; INSERT t (id) VALUES (9)` }));

  test.each([added, "ALTER TABLE t MODIFY id INT NOT NULL, MODIFY n INT NOT NULL AUTO_INCREMENT UNIQUE"])(
    "stops the task if the source had skipped ids: %s",
    (sql) => check(source, target, { copied, logged: `${skipIds}; ${sql}`, stopsWith: 36061 }),
  );
});

test("row filters use the target's time zone unless the task names one", async () => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL)",
    logged: "SET time_zone = '+09:00'; INSERT t VALUES (1, '2024-05-31 23:00:00'), (2, '2024-06-01 03:00:00')",
  });
  const others = { updateOldValueExpr: "", updateNewValueExpr: "", deleteValueExpr: "" };
  await target.sql("SET GLOBAL time_zone = '+09:00'");
  try {
    await catchUp({
      ...config,
      expressionFilters: [{ name: "old", schema: "d", table: "t", insertValueExpr: "at < '2024-06-01'", ...others }],
    });
  } finally {
    await target.sql("SET GLOBAL time_zone = DEFAULT");
  }
  expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "2" }]);
});

test("row filters read JSON's true as the source does", async () => {
  const config = await prepare(source, target, {
    copied: `CREATE TABLE t (id INT PRIMARY KEY, j JSON); INSERT t VALUES (1, '{"t":true}'), (2, '{"t":false}'), (3, '{"t":"true"}')`,
    logged: "CREATE TABLE kept SELECT id FROM t WHERE JSON_VALUE(j, '$.t') = '1'; DELETE FROM t",
  });
  const others = { insertValueExpr: "", updateOldValueExpr: "", updateNewValueExpr: "" };
  const deleteValueExpr = "JSON_VALUE(j, '$.t') = '1'";
  await catchUp({ ...config, expressionFilters: [{ name: "f", schema: "d", table: "t", deleteValueExpr, ...others }] });
  for (const table of ["t", "kept"]) expect(await target.sql(`SELECT id FROM d.${table}`)).toEqual([{ id: "1" }]);
});

describe("a dropped database with a table that is routed to another name and protected by a filter", () => {
  async function drop(tablePattern: string): Promise<void> {
    const config = await prepare(source, target, { copied: `${dated("2020-07-01")}; CREATE TABLE u (a INT)`, logged: "DROP DATABASE d" });
    await target.sql("RENAME TABLE d.t TO d.kept");
    const noExtracts = { extractTable: null, extractSchema: null, extractSource: null };
    await catchUp({
      ...config,
      routes: [{ schemaPattern: "d", tablePattern, targetSchema: "d", targetTable: "kept", ...noExtracts }],
      filters: [{ schemaPattern: "d", tablePattern: "t", events: ["drop table"], sqlPatterns: [], action: "Ignore" }],
    });
  }

  test("keeps only that table", async () => {
    await drop("t");
    expect(await target.sql("SHOW TABLES FROM d")).toEqual([{ Tables_in_d: "kept" }]);
  });

  test("stops the task if the route does not tell the table's name", () => expect(drop("t*")).rejects.toMatchObject({ code: 36061 }));
});

test("a bound in a prepared statement is computed in the source's time zone, which is not logged", async () => {
  const add =
    "ALTER TABLE t REORGANIZE PARTITION p INTO (PARTITION o VALUES LESS THAN (UNIX_TIMESTAMP('1970-01-02')), PARTITION p VALUES LESS THAN MAXVALUE)";
  await source.sql("SET GLOBAL time_zone = '+09:00'");
  try {
    await check(source, target, {
      copied:
        "CREATE TABLE t (at INT PRIMARY KEY) PARTITION BY RANGE (at) (PARTITION p VALUES LESS THAN MAXVALUE); INSERT t VALUES (1), (80000)",
      logged: `SET time_zone = DEFAULT; PREPARE s FROM "${add}"; EXECUTE s; ALTER TABLE t DROP PARTITION o`,
    });
  } finally {
    await source.sql("SET GLOBAL time_zone = DEFAULT");
  }
});
