import { type Logger, nodeWorld, silentLogger, unlessAborted, type World } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { loadCopyState } from "../../copy/copy-store.ts";
import { createCopyUnit } from "../../copy/copy-unit.ts";
import { openSource } from "../../copy/source/source.ts";
import { onDuplicate, testSubtask } from "../../testing/subtask.ts";
import { catchUp, check, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { comparedWarnings, expectEqual, never, start, synced, world } from "../testing/running-unit.ts";

let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
});
afterAll(async () => {
  await source[Symbol.asyncDispose]();
  await target[Symbol.asyncDispose]();
});

const details = (warnings: readonly { readonly detail: string }[]) => warnings.map(({ detail }) => detail);
const differs = (difference: string) => `the definition of \`d\`.\`t\` differs in the target: ${difference}`;

test.each(["", "pessimistic", "optimistic"] as const)("a difference is shown while it lasts, with shard-mode '%s'", async (shardMode) => {
  const config = { ...(await prepare(source, target, { copied: "CREATE TABLE t (a INT PRIMARY KEY)", logged: "DO 0" })), shardMode };
  const expected = [differs("index k is only in the target")];
  const running = start(config);
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toEqual([]);
    await target.sql("CREATE INDEX k ON d.t (a)");
    await source.sql("ALTER TABLE d.t ADD b INT");
    await synced(running, config);
    expect(details(await comparedWarnings(running))).toEqual(expected);
  } finally {
    await running.kill();
  }
  expect(details(await warningsOf(config))).toEqual(expected);
  await target.sql("DROP INDEX k ON d.t");
  expect(await warningsOf(config)).toEqual([]);
});

test("expressions and the unprinted digits of a FLOAT are compared, and a versioned table is named", async () => {
  const config = await prepare(source, target, {
    prepared: "CREATE TABLE t (a INT, g INT AS (a + 2)); CREATE TABLE u (f FLOAT NOT NULL DEFAULT 1234570)",
    copied: "CREATE TABLE t (a INT, g INT AS (a + 1)); CREATE TABLE u (f FLOAT NOT NULL DEFAULT 1234567)",
    logged: "CREATE TABLE h (a INT) WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME LIMIT 1 AUTO",
  });
  expect(await warningsOf(config)).toMatchObject([
    { detail: differs("column g: expression is `a` + 1 in the source and `a` + 2 in the target") },
    { detail: expect.stringContaining("column f: default is 1234567 in the source and rounded in the target") },
    { code: 26109, detail: expect.stringContaining("`d`.`h`") },
  ]);
});

test("a MEMORY table is a warning, since a restart of the target would empty it", async () => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t (a INT) ENGINE=MEMORY", logged: "DO 0" });
  expect(await warningsOf(config)).toMatchObject([{ code: 26118 }]);
});

test("what was known of a table ends with its schema", async () => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t (a INT) ENGINE=MEMORY", logged: "DO 0" });
  const running = start(config);
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toHaveLength(1);
    await source.sql("DROP DATABASE d");
    await synced(running, config);
    expect(await comparedWarnings(running)).toEqual([]);
  } finally {
    await running.kill();
  }
});

test("a table that only the source has lost is a warning, unless a filter may keep it", async () => {
  const logged = "RENAME TABLE t TO u; SET sql_log_bin = 0; DROP TABLE u";
  const history = { copied: "CREATE TABLE t (a INT)", logged };
  expect(await doubtsOf(await prepare(source, target, history))).toMatchObject([
    { code: 26107, detail: expect.stringMatching(/`d`.`u`.*the target still has the table/) },
  ]);
  const config = await prepare(source, target, { ...history, logged: "DROP TABLE t" });
  const filters = [{ schemaPattern: "d", tablePattern: "", events: ["drop table"], sqlPatterns: [], action: "Ignore" as const }];
  expect((await doubtsOf({ ...config, filters })).map(({ code }) => code)).not.toContain(26107);
  expect(await target.sql("SHOW TABLES FROM d")).toHaveLength(1);
});

test("a trigger that the target gets while the task runs is a warning", async () => {
  const config = await prepare(source, target, { copied: "CREATE TABLE `tä` (a INT PRIMARY KEY)", logged: "DO 0" });
  const running = start(config);
  try {
    await synced(running, config);
    await target.sql(`CREATE TABLE d.own (a INT); CREATE TRIGGER d.unrelated BEFORE INSERT ON d.own FOR EACH ROW SET NEW.a = 0;
      CREATE TRIGGER d.twice BEFORE INSERT ON d.\`tä\` FOR EACH ROW SET NEW.a = NEW.a * 2`);
    await expect
      .poll(() => comparedWarnings(running), { timeout: 30_000 })
      .toMatchObject([{ code: 26112, detail: expect.stringContaining("trigger twice on `d`.`tä`") }]);
  } finally {
    await running.kill();
  }
});

test("the warning of a trigger outlasts the trigger and a restart", async () => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t (a INT PRIMARY KEY)", logged: "DO 0" });
  const first = start(config);
  try {
    await synced(first, config);
    await target.sql("CREATE TRIGGER d.twice BEFORE INSERT ON d.t FOR EACH ROW SET NEW.a = NEW.a * 2");
    const stored = () => target.sql(`SELECT 1 FROM dm_meta.${config.name}_row_warning`).catch(() => []);
    await expect.poll(stored, { timeout: 30_000 }).toHaveLength(1);
  } finally {
    await first.kill();
  }
  await target.sql("DROP TRIGGER d.twice");
  expect(await doubtsOf(config)).toMatchObject([{ code: 26112 }]);
});

test("an event that may run in a migrated schema of the target is a warning", async () => {
  const prepared = `CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO DO 0; CREATE EVENT resting ON SCHEDULE EVERY 1 DAY DISABLE DO DO 0;
    SET GLOBAL event_scheduler = ON`;
  const config = await prepare(source, target, { prepared, copied: "CREATE TABLE t (a INT PRIMARY KEY)", logged: "DO 0" });
  const running = start(config);
  try {
    await synced(running, config);
    await expect
      .poll(() => comparedWarnings(running), { timeout: 30_000 })
      .toMatchObject([{ code: 26137, detail: expect.stringContaining("`d`.`nightly`") }]);
  } finally {
    await running.kill();
  }
});

test("a child is compared again when its parent is renamed out of the task", async () => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE)",
    logged: "DO 0",
  });
  const running = start({ ...config, blockAllowList: { doDbs: ["d", "skein_mark"], ignoreDbs: [], doTables: [], ignoreTables: [] } });
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toEqual([]);
    await source.sql("CREATE DATABASE archive; RENAME TABLE d.p TO archive.p");
    await synced(running, config);
    expect((await comparedWarnings(running)).map(({ code }) => code)).toContain(26111);
  } finally {
    await running.kill();
  }
});

test("a foreign key must reference the table that its parent is routed to", async () => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE t (p INT, FOREIGN KEY (p) REFERENCES p (id))",
    logged: "DO 0",
  });
  const noExtracts = { extractTable: null, extractSchema: null, extractSource: null };
  const routes = [{ schemaPattern: "d", tablePattern: "p", targetSchema: "d", targetTable: "q", ...noExtracts }];
  await target.sql("CREATE TABLE d.q LIKE d.p");
  expect(details(await warningsOf({ ...config, routes }))).toEqual([
    differs("foreign key (p) to (id) ON DELETE RESTRICT ON UPDATE RESTRICT references `d`.`p` in the target instead of `d`.`q`"),
  ]);
  await target.sql("DROP TABLE d.q; RENAME TABLE d.p TO d.q");
  expect(await warningsOf({ ...config, routes })).toEqual([]);
});

test("a foreign key that follows a tool's old table is a difference", async () => {
  const config = await prepare(source, target, {
    copied: "CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE t (p INT, FOREIGN KEY (p) REFERENCES p (id))",
    logged: "CREATE /* gh-ost */ TABLE _p_gho LIKE p; RENAME TABLE p TO _p_del, _p_gho TO p",
  });
  expect(details(await warningsOf(config))).toEqual([expect.stringContaining("references `d`.`p` in the target instead of `d`.`_p_del`")]);
});

test("the index of a copied foreign key keeps its name if the table is renamed before replication gets there, which is a difference", async () => {
  const key = "FOREIGN KEY (p) REFERENCES p (id)";
  const config = await prepare(source, target, {
    copied: `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE t (p INT, CONSTRAINT f ${key})`,
    logged: `ALTER TABLE t DROP FOREIGN KEY f; ALTER TABLE t ADD CONSTRAINT g ${key}; RENAME TABLE t TO u`,
  });
  expect(details(await warningsOf(config))).toEqual([
    expect.stringMatching(/index g is only in the source.*index f is only in the target/),
  ]);
});

test("a target that ignores letter case repeats cascades, reports names that it takes for one, and keeps renamed tables", async () => {
  await using folding = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  const config = await prepare(source, folding, {
    copied: `CREATE TABLE User (id INT PRIMARY KEY); CREATE TABLE Post (u INT, FOREIGN KEY (u) REFERENCES User (id) ON DELETE CASCADE);
      INSERT INTO User VALUES (1), (2); INSERT INTO Post VALUES (1), (2)`,
    logged: "DELETE FROM User WHERE id = 1; CREATE TABLE IF NOT EXISTS user (id INT PRIMARY KEY)",
  });
  const running = start({
    ...onDuplicate(config, "error"),
    caseSensitive: true,
    to: { ...config.to, session: { foreign_key_checks: "1" } },
  });
  try {
    await synced(running, config);
    expect(await folding.sql("SELECT u FROM d.post")).toEqual([{ u: "2" }]);
    await expect
      .poll(() => comparedWarnings(running), { timeout: 30_000 })
      .toMatchObject([{ code: 36156 }, { code: 26114, detail: expect.stringContaining("`d`.`User` and `d`.`user`") }]);
  } finally {
    await running.kill();
  }

  const users = "CREATE TABLE User (id INT PRIMARY KEY); INSERT User VALUES (1)";
  await catchUp(await prepare(source, folding, { copied: users, logged: "RENAME TABLE User TO user; INSERT user VALUES (2)" }));
  expect(await folding.sql("SELECT id FROM d.user")).toEqual([{ id: "1" }, { id: "2" }]);

  for (const logged of [
    "DROP TABLE IF EXISTS user",
    "DROP TABLE IF EXISTS user; RENAME TABLE User TO other",
    "CREATE OR REPLACE TABLE user (id INT)",
    "RENAME TABLE IF EXISTS user TO other",
    "DROP DATABASE IF EXISTS D",
    "CREATE DATABASE D; DROP DATABASE D",
  ]) {
    await check(source, folding, { copied: users, logged, stopsWith: 36061 });
    expect(await folding.sql("SELECT id FROM d.user")).toEqual([{ id: "1" }]);
  }
  await catchUp(await prepare(source, folding, { copied: users, logged: "DROP TABLE IF EXISTS User" }));
  expect(await folding.sql("SHOW TABLES FROM d")).toEqual([]);

  // The copy continues after the rename, and finds the table under its new name.
  await prepare(source, folding, { copied: users, logged: "RENAME TABLE User TO tmp; RENAME TABLE tmp TO user" });
  const all = onDuplicate(testSubtask(source, folding, { mode: "all" }), "replace");
  await using copy = createCopyUnit(world, all, { worker: "w1" });
  await copy.run(never);
  await using connection = await openSource(world, all.to, never);
  await expect(catchUp(all, world, await loadCopyState(connection, all, "mariadb", never))).rejects.toMatchObject({ code: 36061 });
  expect(await folding.sql("SELECT id FROM d.user")).toEqual([{ id: "1" }]);
});

test("the target's time zone and the session's character set make no difference", async () => {
  const history = {
    copied: "CREATE TABLE t (at TIMESTAMP NULL DEFAULT '2020-01-01', s TEXT) CHARSET utf8mb4",
    logged: "INSERT INTO t (s) VALUES ('é')",
  };
  const config = await prepare(source, target, history);
  const session = { time_zone: "-05:00", character_set_client: "latin1", CHARACTER_SET_CONNECTION: "utf8mb4" };
  expect(await warningsOf({ ...config, to: { ...config.to, session: { ...session, character_set_results: "latin1" } } })).toEqual([]);
  expect(await target.sql("SELECT s FROM d.t")).toEqual([{ s: "é" }]);
});

test("an ENUM member that the source logs as a question mark is a warning", async () => {
  const logged = "CREATE TABLE t (e ENUM('none', '👍')) CHARSET utf8mb4; CREATE TABLE c SELECT * FROM t; DROP TABLE t";
  expect(await warningsOf(await prepare(source, target, { copied: "DO 0", logged }))).toMatchObject([
    { code: 26102, detail: expect.stringContaining("`d`.`c`.`e`") },
  ]);
});

test("a table whose first charset cannot be told is a warning", async () => {
  const logged = "CREATE TABLE t (v TEXT); ALTER TABLE t CONVERT TO CHARSET utf8mb4; ALTER DATABASE d CHARSET utf8mb4";
  const config = await prepare(source, target, { prepared: "ALTER DATABASE d CHARSET utf8mb4", copied: "DO 0", logged });
  expect((await warningsOf(config)).filter(({ code }) => code === 36173)).toMatchObject([{ detail: expect.stringContaining("`d`.`t`") }]);
});

test("a new column that the target has already is a warning, unless both fill it with one constant", async () => {
  const add = "ALTER TABLE t ADD same INT DEFAULT 5, ADD empty TEXT, ADD at DATETIME DEFAULT NOW(), ADD n INT";
  const config = await prepare(source, target, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY, again DATETIME)",
    logged: "INSERT INTO t (id) VALUES (1)",
  });
  await catchUp(config);
  await target.sql(`USE d; ${add}`);
  await source.sql(`USE d; ${add} DEFAULT 1; ALTER TABLE t MODIFY n INT; ALTER TABLE t DROP again, ADD again INT DEFAULT 1`);
  expect((await warningsOf(config)).filter(({ code }) => code === 36173)).toMatchObject([
    { detail: expect.stringContaining("already had `at`, `n`, and") },
  ]);
});

test.each([
  ["ALTER TABLE t MODIFY v INT, ADD UNIQUE (v)", "DO 0"],
  ["ALTER TABLE t ADD n INT, ADD UNIQUE (v), ADD m INT DEFAULT 5", "ALTER TABLE t ADD n INT"],
])("%s runs after the cause of its refusal is removed, although that changed the definition", async (logged, ahead) => {
  const config = await prepare(source, target, {
    copied: "",
    logged: "CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT t VALUES (1, 1)",
  });
  await catchUp(config);
  await source.sql(`USE d; ${logged}`);
  await target.sql(`USE d; ${ahead}; INSERT t (id, v) VALUES (2, 1); CREATE INDEX mine ON t (v)`);
  await expect(catchUp(config)).rejects.toMatchObject({ code: 10006 });
  await target.sql("USE d; DELETE FROM t WHERE id = 2; DROP INDEX mine ON t");
  expect(await warningsOf(config)).toEqual([]);
});

test.each([
  ["ALTER TABLE t CONVERT TO CHARSET utf8mb4", "INSERT t VALUES (2, 1, 'Müller')", false, true],
  ["ALTER TABLE t CONVERT TO CHARSET utf8mb4", "INSERT t VALUES (2, 1, 'Müller')", true, false],
  ["ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE", "DELETE FROM p", true, true],
])("%s in the target is noticed before %s; comparing: %s, in doubt: %s", async (alter, change, compareRows, isInDoubt) => {
  const copied = `CREATE TABLE p (id INT PRIMARY KEY, v INT);
    CREATE TABLE t (id INT PRIMARY KEY, p INT, s VARCHAR(9), FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE) CHARSET latin1`;
  const prepared = copied.replace(/, FOREIGN.*CASCADE/, "");
  const usual = await prepare(source, target, { prepared, copied, logged: "DO 0" });
  const config = { ...usual, syncer: { ...usual.syncer, compareRows } };
  const noticed = Promise.withResolvers<void>();
  const log: Logger = {
    ...silentLogger,
    info: (message) => message.includes("altered in the target") && noticed.resolve(),
    with: () => log,
  };
  const looking = Promise.withResolvers<void>();
  const sleep: World["clock"]["sleep"] = (ms, signal) =>
    ms < 1000 ? world.clock.sleep(ms, signal) : unlessAborted(looking.promise, signal ?? never).then(() => world.clock.sleep(100, signal));
  const running = start(config, "w1", { ...nodeWorld({ log }), clock: { ...world.clock, sleep } });
  try {
    await synced(running, config);
    await source.sql("USE d; INSERT p VALUES (1, 1); INSERT t VALUES (1, 1, 'a')");
    await vi.waitFor(() => expectEqual(source, target, "d"), 30_000);
    await target.sql(`USE d; ${alter}`);
    looking.resolve();
    await noticed.promise;
    await source.sql(`USE d; ${change}`);
    await synced(running, config);
    await expectEqual(source, target, "d");
    expect((await comparedWarnings(running)).some(({ code }) => code === 36173)).toBe(isInDoubt);
  } finally {
    await running.kill();
  }
});

test("an index that is dropped in the target is found without any statement of the source", async () => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t (a INT PRIMARY KEY, v INT, KEY k (v))", logged: "DO 0" });
  let skippedMs = 0;
  const running = start(config, "w1", { ...world, clock: { ...world.clock, monotonicMs: () => world.clock.monotonicMs() + skippedMs } });
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toEqual([]);
    await target.sql("DROP INDEX k ON d.t");
    skippedMs = 30_000;
    await expect
      .poll(async () => details(await comparedWarnings(running)), { timeout: 20_000 })
      .toEqual([differs("index k is only in the source")]);
  } finally {
    await running.kill();
  }
});

test("a new table whose name a route has given to another is a warning", async () => {
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "CREATE TABLE u LIKE t" });
  const noExtracts = { extractTable: null, extractSchema: null, extractSource: null };
  const routes = [{ schemaPattern: "d", tablePattern: "t", targetSchema: "d", targetTable: "u", ...noExtracts }];
  await target.sql("RENAME TABLE d.t TO d.u");
  expect(await warningsOf({ ...config, routes })).toMatchObject([{ code: 36177, detail: expect.stringContaining("with `d`.`t`") }]);
});

test.each([
  ["UPDATE LOW_PRIORITY d.t SET a = 5", 36014],
  ["UPDATE /* fix */ `d` . t SET a = 5", 36014],
  ["UPDATE time_zone z, d.t SET a = 5", 36014],
  ["UPDATE time_zone z SET z.Use_leap_seconds = 'N'", undefined],
])("in a system schema, the statement %s stops with %s", (sql, stopsWith) =>
  check(source, target, {
    copied: "CREATE TABLE t (a INT); INSERT t VALUES (1)",
    logged: `USE mysql; SET binlog_format = STATEMENT; ${sql}`,
    ...(stopsWith === undefined ? {} : { stopsWith }),
  }),
);

test("leftover and unknown options are copied, and another order of unique keys is a warning", async () => {
  const copied = `CREATE TABLE k (id SERIAL, v INT, KEY (v)) ENGINE=Aria; ALTER TABLE k ENGINE=InnoDB;
    CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, UNIQUE (b), UNIQUE (a)); ALTER TABLE t MODIFY a INT NOT NULL;
    SET sql_mode = 'IGNORE_BAD_TABLE_OPTIONS'; CREATE TABLE o (a INT, KEY (a) tone='low')`;
  expect(details(await warningsOf(await prepare(source, target, { copied, logged: "DO 0" })))).toEqual([
    differs("the order of unique keys is `b`,`a` in the source and `a`,`b` in the target"),
  ]);
  expect(JSON.stringify(await target.sql("SHOW CREATE TABLE d.o"))).toContain("`tone`='low'");
});

test("a new table that the source's account may not read is named until it may", async () => {
  const logged = "CREATE TABLE hidden (a INT); CREATE TABLE dropped (a INT); DROP TABLE dropped";
  const usual = await prepare(source, target, { copied: "CREATE TABLE t (a INT)", logged });
  await source.sql(`CREATE USER narrow IDENTIFIED BY '${source.password}'; GRANT SELECT ON d.t TO narrow; GRANT ALL ON skein_mark.* TO narrow;
    GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO narrow`);
  const config = { ...usual, from: { ...usual.from, user: "narrow" } };
  expect(await doubtsOf(config)).toMatchObject([{ code: 36192, detail: expect.stringContaining("`d`.`hidden`") }]);
  await source.sql("GRANT SELECT ON d.* TO narrow");
  expect(await doubtsOf(config)).toEqual([]);
});

test("a database whose tables have moved to another spelling of its name is not dropped in a target that ignores letter case", async () => {
  await using own = await startMariadb(world);
  await using folding = await startMariadb(world, { settings: { "lower-case-table-names": "1" } });
  await prepare(own, folding, {
    copied: "CREATE TABLE t (id INT PRIMARY KEY); INSERT t VALUES (1)",
    logged: "CREATE DATABASE D; RENAME TABLE t TO D.t; DROP DATABASE d",
  });
  const all = testSubtask(own, folding, { mode: "all" });
  await using connection = await openSource(world, all.to, never);
  await expect(catchUp(all, world, await loadCopyState(connection, all, "mariadb", never))).rejects.toMatchObject({
    code: 36061,
    message: expect.stringContaining("would drop or change `D`.`t`"),
  });
  expect(await folding.sql("SELECT id FROM d.t")).toEqual([{ id: "1" }]);
});

test("a table that appears in the source without the binlog is reported while the task runs", async () => {
  const config = await prepare(source, target, { copied: "DO 0", logged: "DO 0" });
  let skippedMs = 0;
  const clock = Object.create(world.clock, { monotonicMs: { value: () => world.clock.monotonicMs() + skippedMs } }) as typeof world.clock;
  const running = start(config, "w1", { ...world, clock });
  try {
    await synced(running, config);
    expect(await comparedWarnings(running)).toEqual([]);
    await source.sql("SET sql_log_bin = 0; CREATE TABLE d.restored (id INT PRIMARY KEY)");
    const later = () => {
      skippedMs += 5000;
      return comparedWarnings(running);
    };
    await expect
      .poll(later, { timeout: 60_000, interval: 300 })
      .toMatchObject([{ code: 26107, detail: expect.stringContaining("restored") }]);
  } finally {
    await running.kill();
  }
});
