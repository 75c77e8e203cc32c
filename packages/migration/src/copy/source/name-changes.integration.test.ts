/** Tables that the source changes after their low watermark, and before they are read to the end. */
import { nodeWorld, Secret } from "@skein/base";
import { type DatabaseServer, openSql, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { SubtaskConfig } from "../../config/subtask-config.ts";
import { catchUp, copyWith, prepare } from "../../sync/testing/history.ts";
import { expectEqual, never, world } from "../../sync/testing/running-unit.ts";
import { listWarnings } from "../../target/row-warning-store.ts";
import { testSubtask } from "../../testing/subtask.ts";
import { loadCopyState } from "../copy-store.ts";
import { createCopyUnit } from "../copy-unit.ts";
import { openSource } from "./source.ts";

const harmful = [
  "ALTER TABLE z RENAME COLUMN w TO w_old; ALTER TABLE z ADD w INT",
  "ALTER TABLE z RENAME COLUMN v TO w, RENAME COLUMN w TO v",
  "ALTER TABLE z ADD n INT; UPDATE z SET n = w + 1; ALTER TABLE z DROP w; ALTER TABLE z RENAME COLUMN n TO w",
  "ALTER TABLE p EXCHANGE PARTITION p0 WITH TABLE z",
  "RENAME TABLE z TO x, y TO z, x TO y",
];

describe.each([
  ["mariadb", startMariadb],
  ["mysql-8", startMysql],
] as const)("%s", (release, startServer) => {
  let source: DatabaseServer;
  let target: DatabaseServer;
  beforeAll(async () => {
    [source, target] = await Promise.all([startServer(world, { release }), startServer(world, { release })]);
  });
  afterAll(() => Promise.all([source, target].map((server) => server[Symbol.asyncDispose]())));

  /** Copies three tables, replicates, and returns how many reads began. In a `full` task they have keys, and so need no snapshot. */
  async function migrate(mode: "all" | "full", change: string): Promise<number> {
    const columns = `(id INT ${mode === "full" ? "PRIMARY KEY" : ""}, v INT, w INT)`;
    const logged = `CREATE TABLE p ${columns} PARTITION BY HASH (id); CREATE TABLE y ${columns}; CREATE TABLE z ${columns};
      INSERT p VALUES (1, 2, 3); INSERT y VALUES (4, 5, 6); INSERT z VALUES (7, 8, 9)`;
    await prepare(source, target, { copied: "DO 0", logged });
    const usual = testSubtask(source, target, { mode, name: "changed" });
    const blockAllowList = { ...usual.blockAllowList, ignoreDbs: ["skein_mark"] };
    const config = { ...usual, blockAllowList, dumper: { ...usual.dumper, threads: 1 } };
    let reads = 0;
    const at = async (point: string) => {
      if (point === "copy:snapshot" && ++reads === 1) await source.sql(`USE d; ${change}`);
    };
    await using copy = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1" });
    await copy.run(never);
    await using connection = await openSource(world, config.to, never);
    await catchUp({ ...usual, mode: "all" }, world, await loadCopyState(connection, config, source.family, never));
    expect(await expectEqual(source, target, "d")).toBe(3);
    return reads;
  }

  describe.each(["all", "full"] as const)("task-mode %s", (mode) => {
    test.each(harmful)("copies the table again after %s", async (change) => {
      expect(await migrate(mode, change)).toBeGreaterThan(3);
    });
  });

  const twoTables = `CREATE TABLE y (id INT PRIMARY KEY, v INT, w INT); CREATE TABLE z LIKE y; INSERT y VALUES (1, 3, 4);
    INSERT z VALUES ${Array.from({ length: 3000 }, (_, id) => `(${id}, 1, 2)`).join()}`;

  /** Calls `change` once `y` and the first chunk of `z` are copied, and `begin` at each table's turn. Resumes if it throws. Returns the codes of the warnings. */
  async function migrateChunks(
    change: () => Promise<unknown>,
    { begin = async () => {}, user = "", after = "DO 0", filters = [] as SubtaskConfig["filters"] } = {},
  ): Promise<readonly number[]> {
    await prepare(source, target, { copied: "DO 0", logged: twoTables });
    const usual = testSubtask(source, target, { mode: "all", name: "chunked", filters });
    const blockAllowList = { ...usual.blockAllowList, ignoreDbs: ["skein_mark"] };
    const from = user === "" ? usual.from : { ...usual.from, user, password: new Secret("") };
    const config = { ...usual, from, blockAllowList, dumper: { ...usual.dumper, threads: 1 } };
    let changed: Promise<unknown> | undefined;
    const pace = async () => {
      const status = copy.status();
      if (status.kind === "Load" && status.load.tables.some(({ finishedRows }) => finishedRows > 1)) await (changed ??= change());
    };
    const at = async (point: string) => void (point === "copy:begin" && (await begin()));
    await using copy = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1", pace, chunkBytes: 16_384 });
    await copy.run(never).catch(async (error: unknown) => {
      expect(error).toHaveProperty("message", expect.stringContaining("interrupted"));
      await copyWith(config);
    });
    await source.sql(after);
    await using connection = await openSource(world, config.to, never);
    await catchUp(usual, world, await loadCopyState(connection, config, source.family, never));
    expect(await expectEqual(source, target, "d")).toBeGreaterThanOrEqual(filters.length === 0 ? 3000 : 1);
    return (await listWarnings(connection, config, never)).map(({ warning }) => warning.code);
  }

  describe.each(["goes on", "is interrupted"])("between two chunks, while the copy %s", (way) => {
    test.each([
      "DROP TABLE y; RENAME TABLE z TO y; CREATE TABLE z LIKE y",
      "RENAME TABLE z TO x, y TO z, x TO y",
      "ALTER TABLE z DROP v; ALTER TABLE z RENAME COLUMN w TO v; ALTER TABLE z ADD w INT",
    ])("no row is lost to %s", async (change) => {
      await migrateChunks(async () => {
        // As if the tables were older than the copy.
        await source.sql(`USE d; SET timestamp = UNIX_TIMESTAMP() + 10; ${change}`);
        if (way === "is interrupted") throw new Error("interrupted");
      });
    });

    test.each(["ALTER TABLE z DROP v", "DROP TABLE z"])("a filter that cannot hold back %s is a warning", async (change) => {
      const filters = [
        { schemaPattern: "d", tablePattern: "", events: ["incompatible ddl changes"], sqlPatterns: [], action: "Error" as const },
      ];
      const interrupt = async () => {
        await source.sql(`USE d; ${change}`);
        if (way === "is interrupted") throw new Error("interrupted");
      };
      expect(await migrateChunks(interrupt, { filters })).toEqual([36178]);
    });
  });

  test("the copy goes on if the database is dropped between two chunks", async () => {
    await migrateChunks(() => source.sql("DROP DATABASE d"), { after: `CREATE DATABASE d; USE d; ${twoTables}` });
  });

  // Without PROCESS, MySQL's watermark needs a global lock, which waits for the RENAME.
  const privileges = release === "mariadb" ? ["PROCESS", "RELOAD"] : ["PROCESS"];
  test.each(privileges)("no row is lost to a RENAME that began before the table's turn, with %s", async (privilege) => {
    await source.sql(`DROP USER IF EXISTS copier; CREATE USER copier;
      GRANT SELECT, REPLICATION CLIENT, REPLICATION SLAVE, ${privilege} ON *.* TO copier`);
    await using reader = await openSql(source);
    let turns = 0;
    let renamed: Promise<unknown> | undefined;
    const begin = async () => {
      if (++turns !== 2) return;
      // Locks are taken in the order of the names, so `z` stays free.
      await reader.query("CREATE TABLE d.a (id INT PRIMARY KEY); BEGIN; SELECT * FROM d.a");
      renamed = source.sql("USE d; RENAME TABLE a TO b, y TO x, z TO y; CREATE TABLE z LIKE y");
      const waits = "SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE LIKE '%metadata lock'";
      await expect.poll(() => source.sql(waits), { timeout: 30_000 }).toHaveLength(1);
    };
    await migrateChunks(() => Promise.all([reader.query("COMMIT"), renamed]), { begin, user: "copier" });
  });

  test("a table is copied again if it got an engine without snapshots", async () => {
    expect(await migrate("all", "ALTER TABLE z ENGINE = MyISAM; INSERT z VALUES (8, 0, 0); DELETE FROM z WHERE id = 7")).toBe(4);
  });

  test("a new column or default does not restart the copy", async () => {
    expect(await migrate("all", "ALTER TABLE z ADD n INT AS (v + 1); ALTER TABLE y ALTER v SET DEFAULT 1")).toBe(3);
  });

  test("a table may go while the copy waits for its lock", async () => {
    const logged = "CREATE TABLE t (v INT) ENGINE MyISAM; CREATE TABLE u LIKE t; INSERT u VALUES (1)";
    const config = await prepare(source, target, { copied: "DO 0", logged });
    await using holder = await openSource(world, config.from, never);
    await holder.execute("LOCK TABLES d.t WRITE", never);
    const copying = copyWith({ ...config, mode: "all", name: "locked", meta: null });
    const waits = "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'LOCK TABLES%' AND STATE LIKE '%metadata lock'";
    await expect.poll(() => source.sql(waits), { timeout: 30_000 }).toHaveLength(1);
    await holder.execute("DROP TABLE d.t", never);
    await copying;
    expect(await target.sql("SELECT v FROM d.u")).toEqual([{ v: "1" }]);
  });

  // MariaDB's FLUSH TABLES does not wait.
  if (release === "mysql-8")
    test("a copy of locked tables ends although FLUSH TABLES waits for its lock", async () => {
      const copied = "CREATE TABLE t (v INT) ENGINE MyISAM; INSERT t VALUES (1)";
      let flush: Promise<unknown> | undefined;
      const isWaiting = async () => (await source.sql("SHOW PROCESSLIST")).some((row) => row["State"] === "Waiting for table flush");
      const at = async (point: string) => {
        if (point !== "copy:snapshot" || flush !== undefined) return;
        flush = source.sql("FLUSH LOCAL TABLES");
        await expect.poll(isWaiting, { timeout: 30_000 }).toBe(true);
      };
      await prepare(source, target, { copied, logged: "DO 0" }, nodeWorld({ faults: { at } }));
      await flush;
      expect(await expectEqual(source, target, "d")).toBe(1);
    });
});

test("an ALTER that waits between two threads of a snapshot does not block them for good", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const logged = "CREATE TABLE t (id INT PRIMARY KEY) SELECT seq id FROM seq_1_to_20000; ANALYZE TABLE t";
  await prepare(source, target, { copied: "DO 0", logged });
  const usual = testSubtask(source, target, { mode: "all", name: "blocked" });
  const blockAllowList = { ...usual.blockAllowList, ignoreDbs: ["skein_mark"] };
  const config = { ...usual, blockAllowList, dumper: { ...usual.dumper, threads: 2, extraArgs: "--consistency auto" } };
  let hasBegun = false;
  let altering: Promise<unknown> | undefined;
  let waiting: Promise<unknown> | undefined;
  const alter = async () => {
    altering = source.sql("ALTER TABLE d.t ADD n INT");
    const waits = "SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE LIKE '%metadata lock'";
    await expect.poll(() => source.sql(waits), { timeout: 30_000 }).toHaveLength(1);
  };
  const at = async (point: string) => void (hasBegun ||= point === "copy:snapshot");
  const isPlaced = async () => hasBegun && (await target.sql("SHOW TABLES FROM d")).length > 0;
  const pace = async () => void ((await isPlaced()) && (await (waiting ??= alter())));
  await using copy = createCopyUnit(nodeWorld({ faults: { at } }), config, { worker: "w1", pace, chunkBytes: 16_384 });
  await copy.run(never);
  await altering;
  expect(await expectEqual(source, target, "d")).toBe(20_000);
});
