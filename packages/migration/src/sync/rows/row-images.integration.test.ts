/** Every row image that a source can be set to gives equal rows or a coded error. */
import { type Random, seededRandom, unlessAborted, type World } from "@skein/base";
import { currentPosition, openConnection } from "@skein/mysql";
import { type DatabaseServer, openSql, startMariadb, startMysql } from "@skein/servers";
import { isLong, repeatCommand, seeds } from "@skein/sim";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { checkTask } from "../../check/check-task.ts";
import { emptyTableFilter, type SubtaskConfig } from "../../config/subtask-config.ts";
import { createCopyUnit } from "../../copy/copy-unit.ts";
import { endpoint } from "../../copy/testing/fixture.ts";
import { plainStart, testSubtask } from "../../testing/subtask.ts";
import type { Unit } from "../../unit.ts";
import { openUnit } from "../../worker/open-unit.ts";
import { partialSetUp, partialStatement, partialTables } from "../testing/partial-workload.ts";
import { RandomRows, releasePrepared } from "../testing/random-rows.ts";
import { comparedWarnings, expectEqual, never, type Running, start, synced, world } from "../testing/running-unit.ts";

const pairs = [
  ["MariaDB", startMariadb, startMariadb],
  ["MySQL", startMysql, startMysql],
  ...(isLong ? ([["MySQL to MariaDB", startMysql, startMariadb]] as const) : []),
] as const;

describe.each(pairs)("partial row images of %s", (_name, startSource, startTarget) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  let images: string[];
  beforeAll(async () => {
    [source, target] = await Promise.all([startSource(world, { gtid: true }), startTarget(world)]);
    const names = ["FULL", "MINIMAL", "MINIMAL", "NOBLOB", ...(/^11\..*MariaDB/.test(source.version) ? ["FULL_NODUP"] : [])];
    images = names.map((name) => `SET binlog_row_image = '${name}'`);
    if (source.family === "mysql") await source.sql("SET GLOBAL binlog_row_value_options = PARTIAL_JSON");
  });
  afterAll(() => Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose]()]));

  const taskFor = (name: string, change: Partial<SubtaskConfig> = {}) =>
    testSubtask(source, target, { name, blockAllowList: { ...emptyTableFilter, doDbs: [name, "skein_mark"] }, ...change });
  const hintFor = (seed: number) => repeatCommand(seed, "packages/migration/src/sync/rows/row-images.integration.test.ts");
  const minimal = (schema: string, sql: string) => source.sql(`USE ${schema}; SET binlog_row_image = MINIMAL, sql_mode = ''; ${sql}`);

  async function write(schema: string, random: Random, statements: readonly string[]): Promise<void> {
    await using session = await openSql(source);
    await session.query(`USE ${schema}; SET sql_mode = '', innodb_lock_wait_timeout = 1`);
    for (const statement of statements) {
      if (random.chance(0.3)) await session.query(random.pick(images));
      await session.query(statement).catch(() => {}); // a refused statement is part of the work
    }
    await releasePrepared(source, session, statements);
  }

  async function describeHang(copy: Unit): Promise<string> {
    const facts = {
      copy: copy.status(),
      prepared: await source.sql("XA RECOVER"),
      source: await source.sql("SHOW FULL PROCESSLIST"),
      target: await target.sql("SHOW FULL PROCESSLIST"),
    };
    return `the copy or a writer has not ended: ${JSON.stringify(facts, null, 1)}`;
  }

  /** JSON is compared by value, since MariaDB appends a new member where MySQL sorts it in. */
  async function expectSameRows(schema: string, hint: string): Promise<void> {
    for (const table of [...partialTables, "parent"]) {
      const read = async (server: DatabaseServer) =>
        (
          await server.sql(`SELECT * FROM ${schema}.${table} ORDER BY id${table === "parent" ? "" : ", u, name, n, seen, body, note, odd"}`)
        ).map((row) => ({ ...row, doc: JSON.parse(row["doc"] ?? "null") as unknown }));
      const [expected, found] = [await read(source), await read(target)];
      expect(found.length, `${table}: ${hint}`).toBe(expected.length);
      expect(found, `${table}: ${hint}`).toEqual(table === "keyless" ? expect.arrayContaining(expected) : expected);
    }
  }

  async function replicating(config: SubtaskConfig, work: (running: Running) => Promise<void>): Promise<void> {
    const running = start(config);
    try {
      await synced(running, config);
      await work(running);
    } finally {
      await running.kill();
    }
  }

  /** Dies right after its nth commit in the target. */
  function dyingWorld(commitCount: number): World {
    let left = commitCount;
    const at = async (point: string) => {
      if (point === "target:committed" && --left <= 0) throw new Error("died");
    };
    return { ...world, faults: { ...world.faults, at } };
  }

  test.each(seeds({ fixed: isLong ? 6 : 1, fresh: 0.4 }))("mixed images converge across crashes, seed %i", async (seed) => {
    const random = seededRandom(seed, "row-images");
    const schema = `mixed${seed}`;
    const usual = taskFor(schema, { enableGtid: seed % 2 === 0 });
    const config = { ...usual, syncer: { ...usual.syncer, safeMode: seed % 3 === 0 } };
    const rowCount = random.pick([8, 30, 600]);
    await replicating(config, async (running) => {
      await source.sql(partialSetUp(schema, rowCount));
      await synced(running, config);
    });
    for (let round = 0; round < 3; round++) {
      const statements = Array.from({ length: 60 }, () => partialStatement(random, rowCount));
      await write(schema, random, random.chance(0.5) ? statements : ["BEGIN", ...statements, "COMMIT"]);
      const dying = start(config, "w2", dyingWorld(random.between(2, 5)));
      await synced(dying, config).catch((error: unknown) => expect(String(error), hintFor(seed)).toContain("died"));
      await dying.kill();
    }
    await replicating(config, () => expectSameRows(schema, hintFor(seed)));
  });

  test.each(seeds({ fixed: 1, fresh: 0.4 }))("tables of random types converge, seed %i", async (seed) => {
    const random = seededRandom(seed, "row-images");
    const schema = `types${seed}`;
    const work = new RandomRows(random, schema, source.family);
    const config = taskFor(schema);
    await replicating(config, async (running) => {
      await write("mysql", random, work.setUp());
      for (let at = 0; at < 100; at++) await write(schema, random, [random.pick(images), ...work.transaction()]);
      await write(schema, random, work.finish());
      expect(await source.sql("XA RECOVER"), hintFor(seed)).toEqual([]);
      await synced(running, config);
      if (source.family === target.family) await expectEqual(source, target, schema);
    });
  });

  test.each(isLong ? [false, true] : [])(
    "a transaction of several batches is applied once across crashes, GTIDs %s",
    async (enableGtid) => {
      const schema = `large_${enableGtid}`;
      const config = taskFor(schema, { enableGtid });
      const digits =
        "(SELECT 0 n UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6 UNION SELECT 7)";
      await replicating(config, async (running) => {
        await source.sql(`CREATE DATABASE ${schema}; CREATE TABLE ${schema}.t (id INT PRIMARY KEY, v INT, pad TEXT)`);
        await synced(running, config);
      });
      await minimal(
        schema,
        `BEGIN; INSERT INTO t SELECT a.n + 8 * b.n + 64 * c.n + 512 * d.n, a.n, REPEAT('x', 99) FROM ${digits} a, ${digits} b, ${digits} c, ${digits} d;
      ${"UPDATE t SET id = id + 1 ORDER BY id DESC; UPDATE t SET v = v + id;".repeat(3)} COMMIT`,
      );
      for (const commitCount of [3, 3]) {
        const dying = start(config, "w2", dyingWorld(commitCount));
        await synced(dying, config).catch((error: unknown) => expect(String(error)).toContain("died"));
        await dying.kill();
      }
      await replicating(config, async () => expect(await expectEqual(source, target, schema)).toBe(4096));
    },
  );

  test.each(seeds({ fixed: isLong ? 2 : 1, fresh: 0.4 }))("keys may change while the tables are copied, seed %i", async (seed) => {
    const random = seededRandom(seed, "row-images");
    const schema = `copied${seed}`;
    const config = taskFor(schema, { mode: "all", enableGtid: seed % 2 === 0 });
    const restoreImage = async () => void (await source.sql("SET GLOBAL binlog_row_image = FULL"));
    onTestFinished(restoreImage);
    await source.sql(`${partialSetUp(schema, 400)}; SET GLOBAL binlog_row_image = MINIMAL`);
    await target.sql("DROP DATABASE IF EXISTS skein_mark");
    {
      await using copy = createCopyUnit(world, config, { worker: "w1", chunkBytes: 5000 });
      const copied = new AbortController();
      const copying = copy.run(never).finally(() => copied.abort());
      const moves = () => ["plain", "uniques"].map((table) => `UPDATE ${table} SET id = -id, u = -u WHERE id = ${random.below(400)}`);
      const keepWriting = async () => {
        while (!copied.signal.aborted) await write(schema, random, [...moves(), partialStatement(random, 400)]);
      };
      const patience = AbortSignal.timeout(150_000);
      await unlessAborted(Promise.all([copying, keepWriting()]), patience).catch(async (error: unknown) => {
        throw patience.aborted ? new Error(await describeHang(copy)) : error;
      });
    }
    await restoreImage();
    const options = { world, config, start: plainStart, worker: "w1", signal: never };
    await using unit = await openUnit("sync", { ...options, flagsUsed: async () => {}, streamId: async () => config.serverId });
    await source.sql(`INSERT INTO ${schema}.parent VALUES (99, 'the end')`);
    const running = unit.run(never);
    await Promise.race([
      running,
      expect.poll(() => target.sql(`SELECT * FROM ${schema}.parent WHERE id = 99`), { timeout: 60_000 }).toHaveLength(1),
    ]);
    await unit.stop(60_000);
    await expectSameRows(schema, hintFor(seed));
  });

  test("omitted columns get the source's defaults, also after a schema change, and the target's own columns are kept", async () => {
    const config = taskFor("own");
    const table = (columns: string) => `CREATE DATABASE own; CREATE TABLE own.t (id INT PRIMARY KEY, u INT UNIQUE, ${columns})`;
    await source.sql(table("n INT DEFAULT 5, b VARBINARY(4) DEFAULT 'a\\0', must INT NOT NULL"));
    await target.sql(table("n INT DEFAULT 6, b VARBINARY(4), must INT, extra INT"));
    await replicating(config, async (running) => {
      await minimal("own", "INSERT INTO t (id) VALUES (1)");
      await synced(running, config);
      await target.sql("UPDATE own.t SET extra = 9");
      await minimal("own", "UPDATE t SET id = 1, u = 2, n = n, b = b, must = 0; ALTER TABLE t ADD z INT; INSERT INTO t (id) VALUES (2)");
      await synced(running, config);
      expect(await target.sql("SELECT id, u, n, HEX(b) b, must, extra FROM own.t ORDER BY id")).toEqual([
        { id: "1", u: "2", n: "5", b: "6100", must: "0", extra: "9" },
        { id: "2", u: null, n: "5", b: "6100", must: "0", extra: null },
      ]);
    });
  });

  test("a target with another key finds rows by the source's, and stops where that is ambiguous", async () => {
    const config = taskFor("other");
    await source.sql("CREATE DATABASE other; CREATE TABLE other.t (id INT PRIMARY KEY, shard INT NOT NULL, v INT)");
    await target.sql("CREATE DATABASE other; CREATE TABLE other.t (id INT, shard INT, v INT, PRIMARY KEY (shard, id))");
    await replicating(config, async (running) => {
      await minimal("other", "INSERT INTO t VALUES (1, 1, 1), (2, 1, 2); UPDATE t SET v = 5; DELETE FROM t WHERE id = 2");
      await synced(running, config);
      await expectEqual(source, target, "other");
      await target.sql("INSERT INTO other.t VALUES (1, 0, 0)");
      await minimal("other", "DELETE FROM t");
      expect((await running.ended).error).toMatchObject({ code: 36107 });
      expect(await target.sql("SELECT * FROM other.t")).toHaveLength(2);
    });
  });

  test("a generated column that the target stores plainly is right, or the task stops", async () => {
    const config = taskFor("computed");
    const table = (kind: string) => `CREATE DATABASE computed; CREATE TABLE computed.t (id INT PRIMARY KEY, n INT, m INT, g INT ${kind})`;
    await Promise.all([source.sql(table("AS (n + 1) VIRTUAL")), target.sql(table(""))]);
    await replicating(config, async (running) => {
      await source.sql("INSERT INTO computed.t (id, n) VALUES (1, 1); UPDATE computed.t SET m = 1");
      await minimal("computed", "UPDATE t SET m = 2");
      await synced(running, config);
      await expectEqual(source, target, "computed");
      await minimal("computed", "UPDATE t SET n = 2");
      if (source.family === "mariadb") return expect((await running.ended).error).toMatchObject({ code: 36107 });
      await synced(running, config);
      await expectEqual(source, target, "computed");
    });
  });

  test("an expression filter sees defaults, and one that needs an omitted column fails the precheck and the task", async () => {
    const rule = { name: "r", schema: "sieve", table: "t", updateOldValueExpr: "id = 2", updateNewValueExpr: "" };
    const config = taskFor("sieve", { expressionFilters: [{ ...rule, insertValueExpr: "n = 5", deleteValueExpr: "n = 1" }] });
    await replicating(config, async (running) => {
      await source.sql("CREATE DATABASE sieve; CREATE TABLE sieve.t (id INT PRIMARY KEY, n INT DEFAULT 5)");
      await minimal("sieve", "INSERT INTO t (id) VALUES (1); INSERT INTO t VALUES (2, 2), (3, 3); UPDATE t SET n = 9 WHERE id > 1");
      await synced(running, config);
      expect(await target.sql("SELECT n FROM sieve.t")).toEqual([{ n: "2" }, { n: "9" }]);
      await minimal("sieve", "DELETE FROM t WHERE id = 3");
      expect((await running.ended).error).toMatchObject({ code: 36107, message: expect.stringContaining("needs column n") as string });
    });
    await source.sql("SET GLOBAL binlog_row_image = MINIMAL");
    const outcomes = [await checkTask(world, [config]), await checkTask(world, [taskFor("sieve")])];
    await source.sql("SET GLOBAL binlog_row_image = FULL");
    expect(outcomes.map(({ passed }) => passed)).toEqual([false, true]);
    expect(outcomes[0]?.text).toContain("expression filter r needs a column of `sieve`.`t`");
  });

  test("safe mode refuses to replay a key change, even after a restart, until it is turned off", async () => {
    for (const server of [source, target])
      await server.sql("CREATE DATABASE again; CREATE TABLE again.t (id INT PRIMARY KEY, v INT); INSERT INTO again.t VALUES (1, 1)");
    await using connection = await openConnection(world, endpoint(source), { mode: "text" });
    const { file, offset } = await currentPosition(connection);
    await minimal("again", "UPDATE t SET v = 2; UPDATE t SET id = 2");
    const config = taskFor("again", { meta: { binlogName: file, binlogPos: offset, binlogGtid: "" } });
    for (const worker of ["w1", "w2"]) {
      const { error } = await start({ ...config, syncer: { ...config.syncer, safeMode: true } }, worker).ended;
      expect(error).toMatchObject({ code: 36108 });
    }
    await replicating(config, async () => expect(await expectEqual(source, target, "again")).toBe(1));
  });

  test.each([
    ["during", 36108],
    ["after", null],
  ])("a session's key change %s a copy without a snapshot", async (schema, code) => {
    const table = `CREATE DATABASE ${schema}; CREATE TABLE ${schema}.t (id INT PRIMARY KEY, v INT); INSERT INTO ${schema}.t VALUES (1, 1)`;
    await Promise.all([source.sql(table), target.sql(table)]);
    await using connection = await openConnection(world, endpoint(source), { mode: "text" });
    const low = await currentPosition(connection);
    await minimal(schema, "UPDATE t SET v = 2");
    const before = await currentPosition(connection);
    await minimal(schema, "UPDATE t SET id = 2");
    const high = schema === "during" ? await currentPosition(connection) : before;
    const config = taskFor(schema, { mode: "all", enableGtid: true });
    const running = start(config, "w1", world, {
      lowest: low,
      end: low,
      table: (_, name) => (name === "t" ? { low, high, definition: null } : null),
    });
    if (code !== null) return expect((await running.ended).error).toMatchObject({ code });
    await synced(running, config);
    await running.kill();
    expect(await expectEqual(source, target, schema)).toBe(1);
  });

  if (startSource !== startMariadb) return;

  test("sequences, periods and versioned tables", async () => {
    const config = taskFor("special");
    await replicating(config, async (running) => {
      await source.sql("CREATE DATABASE special");
      await minimal(
        "special",
        `CREATE SEQUENCE s INCREMENT 5 CACHE 2; DO NEXTVAL(s), NEXTVAL(s), NEXTVAL(s);
        CREATE TABLE p (id INT, v INT, b BLOB, f DATE, t DATE, PERIOD FOR p (f, t), PRIMARY KEY (id, p WITHOUT OVERLAPS));
        INSERT INTO p VALUES (1, 1, 'b', '2020-01-01', '2021-01-01'); UPDATE p FOR PORTION OF p FROM '2020-03-01' TO '2020-04-01' SET v = 2;
        UPDATE p SET v = v + 1; DELETE FROM p WHERE v = 3;
        CREATE TABLE h (id INT PRIMARY KEY, v INT DEFAULT 4, s TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e))
          WITH SYSTEM VERSIONING;
        INSERT INTO h (id) VALUES (1), (2); UPDATE h SET v = 5; DELETE FROM h WHERE id = 2`,
      );
      await synced(running, config);
      expect(await expectEqual(source, target, "special")).toBe(4);
    });
  });

  test("a REPLACE in a trigger, a function or through a view is a warning, and a plain update is none", async () => {
    const config = taskFor("hidden");
    const tables = ["by_function", "by_trigger", "by_view", "counted", "direct"];
    await replicating(config, async (running) => {
      await source.sql(`CREATE DATABASE hidden; USE hidden; CREATE TABLE log (id INT PRIMARY KEY);
        ${tables.map((name) => `CREATE TABLE ${name} (id INT PRIMARY KEY, n INT, v INT); INSERT ${name} VALUES (1, 1, 1);`).join("")}
        CREATE VIEW shown AS SELECT id, n FROM by_view; SET GLOBAL log_bin_trust_function_creators = 1;
        CREATE FUNCTION f() RETURNS INT BEGIN UPDATE counted SET n = 3; REPLACE by_function (id, n) VALUES (1, 2); RETURN 1; END;
        CREATE TRIGGER g AFTER INSERT ON log FOR EACH ROW BEGIN REPLACE by_trigger (id, n) VALUES (1, 2); UPDATE counted SET n = 2; END`);
      await minimal(
        "hidden",
        `INSERT log VALUES (f()); REPLACE shown VALUES (1, 2);
        UPDATE direct SET id = 1, n = 2; INSERT direct (id) VALUES (1) ON DUPLICATE KEY UPDATE n = 3`,
      );
      await synced(running, config);
      const warned = (await comparedWarnings(running)).map(({ code, message }) => `${code} ${/`hidden`.`(\w+)`/.exec(message)?.[1]}`);
      expect(warned.sort()).toEqual(["36146 by_function", "36146 by_trigger", "36146 by_view"]);
    });
  });

  test("a trigger's update of a table with the same name is not taken for the statement's REPLACE", async () => {
    const config = taskFor("twin");
    await replicating(config, async (running) => {
      await source.sql(`CREATE DATABASE twin; CREATE DATABASE twin_shop; CREATE TABLE twin_shop.stock (id INT PRIMARY KEY, n INT);
        CREATE TABLE twin.stock (id INT PRIMARY KEY, n INT, note TEXT); INSERT twin.stock VALUES (7, 0, 'keep');
        CREATE TRIGGER twin_shop.mirror AFTER INSERT ON twin_shop.stock FOR EACH ROW UPDATE twin.stock SET n = NEW.n WHERE id = NEW.id`);
      await minimal("twin_shop", "REPLACE twin_shop.stock VALUES (7, 5)");
      await synced(running, config);
      await minimal("twin_shop", "REPLACE stock VALUES (7, 6)");
      expect((await running.ended).error).toMatchObject({ code: 36107 });
      expect(await target.sql("SELECT * FROM twin.stock")).toEqual([{ id: "7", n: "5", note: "keep" }]);
    });
  });

  test("ANALYZE REPLACE and CREATE TABLE … REPLACE SELECT reset the columns that they omit", async () => {
    const config = taskFor("forms");
    await replicating(config, async (running) => {
      await source.sql(`CREATE DATABASE forms; USE forms; CREATE TABLE t (id INT PRIMARY KEY, n INT, note TEXT);
        INSERT t VALUES (1, 0, 'old'), (2, 5, 'old')`);
      await minimal("forms", "ANALYZE REPLACE t (id, n) VALUES (1, 1)");
      await minimal("forms", "CREATE TABLE u (id INT PRIMARY KEY, own INT DEFAULT 3) REPLACE SELECT 1 id, n FROM t");
      await synced(running, config);
      for (const sql of ["SELECT * FROM forms.t", "SELECT * FROM forms.u"]) expect(await target.sql(sql)).toEqual(await source.sql(sql));
      expect(await comparedWarnings(running)).toEqual([]);
    });
  });

  test("a function's update after its REPLACE does not reset the row", async () => {
    const config = taskFor("mixed");
    await replicating(config, async (running) => {
      await source.sql(`CREATE DATABASE mixed; USE mixed; CREATE TABLE t (id INT PRIMARY KEY DEFAULT 1, n INT, note TEXT);
        INSERT t VALUES (1, 0, 'old'), (7, 0, 'keep'); SET GLOBAL log_bin_trust_function_creators = 1;
        CREATE FUNCTION f() RETURNS INT BEGIN REPLACE t VALUES (8, 0, NULL); UPDATE t SET n = 1 WHERE id = 7; RETURN 1; END`);
      await minimal("mixed", "REPLACE t (n) VALUES (2)");
      await synced(running, config);
      await minimal("mixed", "SELECT f()");
      expect((await running.ended).error).toMatchObject({ code: 36107 });
      expect(await target.sql("SELECT * FROM mixed.t WHERE id < 8 ORDER BY id")).toEqual([
        { id: "1", n: "2", note: null },
        { id: "7", n: "0", note: "keep" },
      ]);
    });
  });

  test("an update that may be a REPLACE stops the task if no statement annotates it", async () => {
    const config = taskFor("bare");
    await replicating(config, async (running) => {
      await source.sql("CREATE DATABASE bare; CREATE TABLE bare.t (id INT PRIMARY KEY, v INT); INSERT INTO bare.t VALUES (1, 1)");
      await minimal("bare", "SET binlog_annotate_row_events = OFF; REPLACE INTO t (id) VALUES (1)");
      expect((await running.ended).error).toMatchObject({ code: 36107 });
    });
  });
});
