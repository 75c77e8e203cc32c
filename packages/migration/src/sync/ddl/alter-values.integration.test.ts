/** Schema changes whose effect depends on a time zone, or on the way an online schema change copies rows. */
import { type Clock, unlessAborted } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { plainStart } from "../../testing/subtask.ts";
import { createSyncUnit } from "../sync-unit.ts";
import { catchUp, check, comparingRows, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { comparedWarnings, expectEqual, expectSameStructures, never, start, synced, world } from "../testing/running-unit.ts";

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

describe("an online schema change", () => {
  const copied = dated("2020-07-01");
  const toolRun = (changes: string, old = "_t_old") => `CREATE TABLE _t_new LIKE t; ALTER TABLE _t_new ${changes};
    CREATE TRIGGER pt_osc_d_t_del AFTER DELETE ON t FOR EACH ROW DELETE FROM _t_new WHERE id = OLD.id;
    INSERT INTO _t_new (id, at) SELECT * FROM t; RENAME TABLE t TO ${old}, _t_new TO t; DROP TABLE ${old}`;

  const ghost = "/* gh-ost */ TABLE";
  const ghostRun = (changes: string) => `CREATE ${ghost} _t_gho LIKE t; ALTER ${ghost} _t_gho ${changes};
    INSERT IGNORE _t_gho (id, at) SELECT * FROM t; RENAME ${ghost} t TO _t_del, _t_gho TO t; DROP TABLE _t_del`;

  test.each([
    ["a new unique key", "ADD UNIQUE (at)", "DO 0", "could not be counted"],
    ["a truncated table", "ADD n INT", "TRUNCATE t", "truncated or altered"],
  ])("that spans a restart warns of %s", async (_, changes, between, problem) => {
    const [run = "", swap] = toolRun(changes).split("RENAME");
    const config = await prepare(source, target, { copied, logged: `${run} ${between}` });
    expect(await warningsOf(config)).toEqual([]);
    await source.sql(`USE d; RENAME${swap}`);
    expect(await doubtsOf(config)).toMatchObject([{ code: 36147, detail: expect.stringContaining(problem) }]);
  });

  test("whose triggers were dropped before the swap is a warning, also after a restart", async () => {
    const [run = "", swap] = toolRun("ADD n INT").split("RENAME");
    const config = await prepare(source, target, { copied, logged: `${run} DROP TRIGGER IF EXISTS \`d\`.\`pt_osc_d_t_del\`` });
    expect(await warningsOf(config)).toEqual([]);
    await source.sql(`USE d; UPDATE t SET at = NULL; RENAME${swap}`);
    expect(await doubtsOf(config)).toMatchObject([{ code: 36147, detail: expect.stringContaining("triggers were dropped") }]);
  });

  test.each(["", "-03:00"])("converts times in the source's default zone, with the task's timezone '%s'", async (timezone) => {
    const logged = `SET GLOBAL time_zone = '+08:00', SESSION time_zone = '+08:00'; ${toolRun("MODIFY at TIMESTAMP NULL")}`;
    try {
      await catchUp({ ...(await prepare(source, target, { copied, logged })), timezone });
      expect(await target.sql("SELECT UNIX_TIMESTAMP(at) at FROM d.t")).toEqual([{ at: "1593532800" }]);
    } finally {
      await source.sql("SET GLOBAL time_zone = DEFAULT");
    }
  });

  test("may follow one that has left its shadow behind, also across a restart", async () => {
    const [givenUp] = toolRun("ADD m INT").split("RENAME");
    const [run, swap] = toolRun("ADD n INT DEFAULT 4").replaceAll("_t_new", "__t_new").split("RENAME");
    const config = await prepare(source, target, { copied, logged: `${givenUp} DROP TRIGGER pt_osc_d_t_del; ${run}` });
    await catchUp(config);
    await source.sql(`USE d; RENAME${swap}; DROP TABLE _t_new`);
    await catchUp(config);
    expect(await expectEqual(source, target, "d")).toBe(1);
  });

  test("is followed although the task ignores the tool's tables", async () => {
    const logged = `CREATE /* gh-ost */ TABLE _t_gho LIKE t; ALTER /* gh-ost */ TABLE _t_gho ADD n INT DEFAULT 1;
      INSERT _t_gho (id, at) SELECT * FROM t; RENAME /* gh-ost */ TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del`;
    const config = await prepare(source, target, { copied, logged });
    await catchUp({ ...config, blockAllowList: { ...config.blockAllowList, ignoreTables: [{ schema: "d", table: "_*" }] } });
    expect(await expectEqual(source, target, "d")).toBe(1);
  });

  test.each(["__t_old", "_t_20260101120000_del"])("may call the old table %s", (old) =>
    check(source, target, { copied, logged: toolRun("ADD n INT DEFAULT 1", old) }),
  );

  const dropFirst = (next: string) =>
    toolRun("ADD n INT DEFAULT 1").replace(/RENAME .*/, `SET foreign_key_checks = 0; DROP TABLE IF EXISTS t; ${next}`);

  test("may drop the table before it renames the shadow", () =>
    check(source, target, { copied, logged: dropFirst("RENAME TABLE _t_new TO t") }));

  test("that was given up does not keep the table from being dropped", () =>
    check(source, target, { copied, logged: dropFirst("CREATE TABLE t (a INT); INSERT INTO t VALUES (1); DROP TABLE _t_new") }));

  describe.each(["", "optimistic"] as const)("with shard-mode '%s'", (shardMode) => {
    const replicate = async (logged: string) => warningsOf({ ...(await prepare(source, target, { copied, logged })), shardMode });

    test("stops the task if it keeps a column that its ALTER would empty", () =>
      expect(replicate(toolRun("DROP at, ADD at DATETIME(3)"))).rejects.toMatchObject({ code: 36061 }));

    test("stops the task, and keeps the table, if the old one is swapped back", async () => {
      const logged = toolRun("ADD n INT").replace("DROP TABLE _t_old", "RENAME TABLE t TO _t_new, _t_old TO t; DROP TABLE _t_new");
      await expect(replicate(logged)).rejects.toThrow(/code=36061.*undoes an online schema change/s);
      expect(await target.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
    });

    test("stops the task if the old table is renamed back by a statement of its own", async () => {
      const logged = toolRun("ADD n INT").replace("DROP TABLE _t_old", "RENAME TABLE t TO bad; RENAME TABLE _t_old TO t");
      await expect(replicate(logged)).rejects.toThrow(/code=36061.*undoes an online schema change/s);
    });

    test("stops the task if the table has been renamed away before the swap, until the target has it again", async () => {
      const logged = toolRun("ADD n INT").replace(/RENAME .*/, "RENAME TABLE t TO kept; RENAME TABLE _t_new TO t");
      const config = { ...(await prepare(source, target, { copied, logged })), shardMode };
      await expect(catchUp(config)).rejects.toThrow(/code=36061.*the target has no t to alter/s);
      await target.sql("CREATE TABLE d.t LIKE d.kept; INSERT d.t SELECT * FROM d.kept");
      await catchUp(config);
      expect(await expectEqual(source, target, "d")).toBe(2);
    });

    test.each([
      ["the target fills a column by its own clock", toolRun("ADD seen DATETIME DEFAULT NOW()")],
      ["it makes a generated column plain", `ALTER TABLE t ADD g INT AS (id) STORED; ${toolRun("MODIFY g INT").replace("*", "id, at")}`],
      ["it copies only some rows", `INSERT t VALUES (2, NULL); ${toolRun("ADD n INT").replace("* FROM t", "* FROM t WHERE id > 1")}`],
      [
        "it converts times in a zone of its own",
        toolRun("MODIFY at TIMESTAMP NULL").replace("INSERT INTO", "SET time_zone = '+05:00'; $&"),
      ],
      ["it leaves a renamed column behind", toolRun("CHANGE at seen DATETIME").replace("(id, at) SELECT *", "(id) SELECT id")],
      ["the table is truncated during the run", toolRun("ADD n INT").replace("RENAME", "TRUNCATE t; RENAME")],
      ["it replaces NULL", `SET sql_mode = ''; INSERT t VALUES (2, NULL); ${toolRun("MODIFY at DATETIME NOT NULL DEFAULT '2020-01-01'")}`],
      ...["2020-00-10", "2020-10-00", "2021-02-29"].map((date) => [
        `gh-ost meets the date ${date}`,
        `SET sql_mode = 'ALLOW_INVALID_DATES'; INSERT t VALUES (2, '${date}'); SET sql_mode = 'TRADITIONAL'; ${ghostRun("ADD n INT")}`,
      ]),
    ])("shows a warning if %s", async (_, logged) => {
      expect(await doubtsOf({ ...(await prepare(source, target, { copied, logged })), shardMode })).toMatchObject([{ code: 36147 }]);
    });

    const own = "CREATE TABLE _t_new LIKE t; INSERT _t_new VALUES (5, NULL)";
    test.each([
      ["no row has NULL in a column that becomes NOT NULL", toolRun("MODIFY id BIGINT UNSIGNED, MODIFY at DATETIME NOT NULL")],
      ["it keeps all rows under a new unique key", toolRun("ADD UNIQUE (at)")],
      ["gh-ost meets only valid dates, zeros and NULL", `INSERT t VALUES (2, 0), (3, NULL), (4, '2020-02-29'); ${ghostRun("ADD n INT")}`],
      [
        "rows change during the run",
        toolRun("ADD n INT").replace("RENAME", "DELETE FROM t; INSERT t VALUES (2, NULL); REPLACE _t_new (id) VALUES (2); RENAME"),
      ],
      [
        "gh-ost swaps in two steps",
        ghostRun("ADD n INT").replace(/RENAME [^;]*/, `ALTER ${ghost} t RENAME _t_del; ALTER ${ghost} _t_gho RENAME t`),
      ],
      ["the user fills and swaps a table of such a name", `${own}; RENAME TABLE t TO _t_old, _t_new TO t`],
      ["the tool's usual name is taken", `${own}; ${toolRun("ADD n INT").replaceAll("_t_new", "__t_new")}`],
      [
        "the shadow has another table's name",
        `CREATE ${ghost} _x_gho LIKE t; ALTER ${ghost} _x_gho ADD n INT; INSERT _x_gho SELECT *, 1 FROM t;
        CREATE ${ghost} _x_del (id INT); DROP ${ghost} _x_del; RENAME ${ghost} t TO _x_del, _x_gho TO t; DROP TABLE _x_del`,
      ],
    ])("arrives equal if %s", async (_, logged) => {
      expect(await replicate(logged)).toEqual([]);
      expect(await expectEqual(source, target, "d")).toBeGreaterThan(0);
    });
  });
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

describe("the rows of a table", () => {
  const numbered = (rows: number) => `CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t SELECT seq, seq FROM seq_1_to_${rows}`;
  const differing = (id: number) => [
    { code: 36174, detail: expect.stringContaining(`id="${id}": different: v is "${id}" in the source and "0" in the target`) },
  ];
  async function spoilt(rows: number, logged: string, id = rows) {
    const config = await prepare(source, target, { copied: numbered(rows), logged });
    await target.sql(`UPDATE d.t SET v = 0 WHERE id = ${id}`);
    return config;
  }

  test("show a setting that the binlog does not record", async () => {
    const logged = `SET auto_increment_increment = 3, auto_increment_offset = 2, alter_algorithm = COPY;
      ALTER TABLE t ADD n INT AUTO_INCREMENT UNIQUE`;
    const config = await prepare(source, target, { copied: numbered(3), logged });
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining("(3 found)") }]);
  });

  test.each(["ALTER TABLE t ADD n INT", "RENAME TABLE t TO u", "REPAIR TABLE t"])("are compared after %s", async (sql) => {
    const config = await prepare(source, target, { copied: numbered(10), logged: "DO 0" });
    const running = start(comparingRows(config));
    try {
      expect(await comparedWarnings(running)).toEqual([]);
      await target.sql("UPDATE d.t SET v = 0 WHERE id = 7");
      await source.sql(`USE d; ${sql}`);
      await synced(running, config);
      expect(await comparedWarnings(running)).toMatchObject(differing(7));
    } finally {
      await running.kill();
    }
  });

  test("are compared at each start, and keep their warning until they are equal", async () => {
    const config = await spoilt(10, "DO 0");
    expect(await warningsOf(config)).toMatchObject(differing(10));
    expect(await doubtsOf(config)).toMatchObject(differing(10));
    await target.sql("UPDATE d.t SET v = 10 WHERE id = 10");
    expect(await warningsOf(config)).toEqual([]);
  });

  test.each([
    [10, 7],
    [45_000, 40_001],
    [45_000, 7],
  ])("are compared again from time to time: of %i, row %i", async (rows, id) => {
    const config = comparingRows(await prepare(source, target, { copied: numbered(rows), logged: "DO 0" }));
    let aheadMs = 0;
    const { clock } = world;
    const skipping: Clock = {
      nowMs: () => clock.nowMs(),
      monotonicMs: () => clock.monotonicMs() + aheadMs,
      sleep: (ms, signal) => clock.sleep(ms, signal),
      timer: (ms, run, options) => clock.timer(ms, run, options),
      afterTurn: (run) => clock.afterTurn(run),
    };
    const running = start(config, "w1", { ...world, clock: skipping });
    const later = () => {
      aheadMs += 5000;
      return comparedWarnings(running);
    };
    try {
      expect(await comparedWarnings(running)).toEqual([]);
      await target.sql(`UPDATE d.t SET v = 0 WHERE id = ${id}`);
      await expect.poll(later, { timeout: 60_000 }).toMatchObject(differing(id));
    } finally {
      await running.kill();
    }
  });

  test("may be joined by those of other tasks if it is routed", async () => {
    const config = await prepare(source, target, { copied: numbered(3), logged: "DO 0" });
    await target.sql("RENAME TABLE d.t TO d.whole; INSERT d.whole VALUES (9, 9)");
    const noExtracts = { extractTable: null, extractSchema: null, extractSource: null };
    const routes = [{ schemaPattern: "d", tablePattern: "t", targetSchema: "d", targetTable: "whole", ...noExtracts }];
    expect(await warningsOf({ ...config, routes })).toEqual([]);
    await target.sql("UPDATE d.whole SET v = 0 WHERE id = 2");
    expect(await warningsOf({ ...config, routes })).toMatchObject(differing(2));
  });

  test("show a lost delete if a route only renames its database, unless the target has another task", async () => {
    const config = await prepare(source, target, { copied: numbered(3), logged: "DO 0" });
    await target.sql(`CREATE DATABASE renamed; RENAME TABLE d.t TO renamed.t; INSERT renamed.t VALUES (9, 9);
      CREATE TABLE dm_meta.other_syncer_checkpoint (id INT)`);
    const noExtracts = { extractTable: null, extractSchema: null, extractSource: null };
    const routes = [{ schemaPattern: "d", tablePattern: "", targetSchema: "renamed", targetTable: "", ...noExtracts }];
    expect(await warningsOf({ ...config, mode: "all", routes })).toEqual([]);
    await target.sql("DROP TABLE dm_meta.other_syncer_checkpoint");
    expect(await warningsOf({ ...config, mode: "all", routes })).toMatchObject([
      { code: 36174, detail: expect.stringContaining('id="9"') },
    ]);
  });

  test("show a lost delete if the event filters are for other tables", async () => {
    const config = await prepare(source, target, { copied: numbered(3), logged: "DO 0" });
    await target.sql("INSERT d.t VALUES (9, 9)");
    const rule = { schemaPattern: "d", events: ["delete"], sqlPatterns: [], action: "Ignore" as const };
    expect(await warningsOf({ ...config, filters: [{ ...rule, tablePattern: "t" }] })).toMatchObject([{ code: 26131 }]);
    expect(await warningsOf({ ...config, filters: [{ ...rule, tablePattern: "log" }] })).toMatchObject([{ code: 36174 }]);
  });

  test("are sampled if it is large, also if the target has none", async () => {
    const config = await prepare(source, target, { copied: numbered(22_100), logged: "DO 0" });
    await target.sql("TRUNCATE d.t");
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining("(22000 found)") }]);
  });

  test("are sampled at its end too", async () => {
    expect(await warningsOf(await spoilt(22_100, "DO 0"))).toMatchObject(differing(22_100));
  });

  test("are sampled by their keys if one range would hold them all", async () => {
    const copied = `CREATE TABLE t (tenant INT, at DATETIME, PRIMARY KEY (tenant, at));
      INSERT t SELECT 1, FROM_UNIXTIME(seq) FROM seq_1_to_20100`;
    const config = await prepare(source, target, { copied, logged: "DO 0" });
    await target.sql("DELETE FROM d.t WHERE at = FROM_UNIXTIME(10000)");
    expect(await warningsOf(config), "beyond the sample").toMatchObject([{ code: 36188 }]);
    await target.sql("UPDATE d.t SET tenant = 0 ORDER BY tenant DESC, at DESC LIMIT 1");
    expect(await warningsOf(config)).toMatchObject([{ code: 36188 }, { code: 36174, detail: expect.stringContaining("(2 found)") }]);
  });

  test("are all looked up after it is rebuilt, if the target sorts its keys otherwise", async () => {
    const table = (collation: string) => `CREATE TABLE t (id CHAR(5) COLLATE ${collation} PRIMARY KEY, v INT)`;
    const copied = `${table("utf8mb4_general_ci")}; INSERT t SELECT seq, seq FROM seq_10000_to_30100`;
    const config = await prepare(source, target, { prepared: table("utf8mb4_bin"), copied, logged: "ALTER TABLE t MODIFY v BIGINT" });
    await target.sql("UPDATE d.t SET v = 0 WHERE id = '20000'");
    expect(await warningsOf(config)).toMatchObject([{ code: 26107 }, ...differing(20_000)]);
  });

  test("are counted if all its columns are virtual", async () => {
    const copied = "CREATE TABLE t (a INT AS (1) VIRTUAL); INSERT t VALUES (DEFAULT), (DEFAULT)";
    const config = await prepare(source, target, { copied, logged: "DO 0" });
    expect(await warningsOf(config)).toEqual([]);
    await target.sql("DELETE FROM d.t LIMIT 1");
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining("missing in the target") }]);
  });

  test("are only counted if it is large and has no key", async () => {
    const config = await prepare(source, target, { copied: "CREATE TABLE t SELECT seq FROM seq_1_to_20100", logged: "DO 0" });
    await target.sql("DELETE FROM d.t LIMIT 1");
    expect(await warningsOf(config)).toMatchObject([{ code: 36188 }]);
  });

  test("beyond the sample are compared only if it was altered, also by the next worker", async () => {
    const config = await spoilt(22_001, "DO 0", 20_001);
    expect(await warningsOf(config)).toEqual([]);
    await source.sql("ALTER TABLE d.t MODIFY id BIGINT");
    const held = Promise.withResolvers<void>();
    const killer = new AbortController();
    const pace = (signal: AbortSignal) => {
      held.resolve();
      return unlessAborted(new Promise<void>(() => {}), signal);
    };
    await using unit = createSyncUnit({
      world,
      config: comparingRows(config),
      start: plainStart,
      worker: "w0",
      signal: never,
      copy: null,
      pace,
    });
    const ended = unit.run(killer.signal).catch(() => {});
    await held.promise;
    killer.abort();
    await ended;
    expect(await warningsOf(config)).toMatchObject(differing(20_001));
    expect(await warningsOf(config), "a sample that is equal proves nothing").toMatchObject(differing(20_001));
  });

  test.each([
    ["changes", numbered(3000), "ALTER TABLE t MODIFY v BIGINT"],
    [
      "cascades",
      `${numbered(50)}; CREATE UNIQUE INDEX k ON t (id, v);
      CREATE TABLE c (id INT PRIMARY KEY, v INT, FOREIGN KEY (id, v) REFERENCES t (id, v) ON UPDATE CASCADE) SELECT * FROM t`,
      "DO 0",
    ],
  ])("give no warning for %s that are on their way", async (_, copied, logged) => {
    const config = await prepare(source, target, { copied, logged });
    const running = start(comparingRows(config));
    const writer = new AbortController();
    const writing = (async () => {
      while (!writer.signal.aborted) await source.sql("UPDATE d.t SET v = v + 1 WHERE id % 50 = 0");
    })();
    try {
      await synced(running, config);
      expect(await comparedWarnings(running)).toEqual([]);
    } finally {
      writer.abort();
      await Promise.all([writing, running.kill()]);
    }
  });

  test("are left alone with compare-rows: false", async () => {
    const config = await spoilt(10, "ALTER TABLE t MODIFY id BIGINT");
    expect(await doubtsOf(config)).toEqual([]);
  });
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
