/** Which rows a running task compares by itself, and when. */
import { type Clock, unlessAborted } from "@skein/base";
import { type DatabaseServer, startMariadb } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { plainStart } from "../../testing/subtask.ts";
import { createSyncUnit } from "../sync-unit.ts";
import { comparingRows, doubtsOf, prepare, warningsOf } from "../testing/history.ts";
import { comparedWarnings, never, start, synced, world } from "../testing/running-unit.ts";

const servers = new AsyncDisposableStack();
let source: DatabaseServer;
let target: DatabaseServer;
beforeAll(async () => {
  const own = (server: DatabaseServer) => servers.use(server);
  [source, target] = await Promise.all([startMariadb(world).then(own), startMariadb(world).then(own)]);
});
afterAll(() => servers.disposeAsync());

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

  test.each([
    ["VARCHAR(9) CHARSET cp932", "x'fbfc'", "x'eee0'", "(from byte 1: 0xfbfc and 0xeee0)"],
    ["TEXT", "CONCAT(REPEAT('a', 99), 'b')", "REPEAT('a', 99)", "(from byte 100: 0x62 and nothing)"],
  ])("show where values of %s differ that look alike", async (type, own, there, bytes) => {
    const config = await prepare(source, target, {
      copied: `CREATE TABLE t (id INT PRIMARY KEY, v ${type}); INSERT t VALUES (1, ${own})`,
      logged: "DO 0",
    });
    await target.sql(`UPDATE d.t SET v = ${there}`);
    expect(await warningsOf(config)).toMatchObject([{ code: 36174, detail: expect.stringContaining(`in the target ${bytes}`) }]);
  });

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

  test("may stay after a filtered delete, also one that comes during their comparison", async () => {
    const usual = await prepare(source, target, { copied: numbered(3), logged: "DO 0" });
    const rule = { schemaPattern: "d", tablePattern: "t", events: ["delete"], sqlPatterns: [], action: "Ignore" as const };
    const done = new AbortController();
    const write = async () => {
      for (let id = 4; !done.signal.aborted; id++) await source.sql(`INSERT d.t VALUES (${id}, 0); DELETE FROM d.t WHERE id = ${id}`);
    };
    const running = start(comparingRows({ ...usual, filters: [rule] }));
    const writing = write();
    try {
      expect(await comparedWarnings(running)).toMatchObject([{ code: 26131 }]);
    } finally {
      done.abort();
      await Promise.all([writing, running.kill()]);
    }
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
