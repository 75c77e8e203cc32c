import { nodeWorld, Secret } from "@skein/base";
import { openConnection, parseCreateTable, parseGtidSet } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { raiseCounter } from "../copy/tables/structures.ts";
import { createCheckpointStore } from "./checkpoint-store.ts";
import { removeMeta } from "./meta-schema.ts";
import { openTarget, type TargetConfig } from "./target.ts";

const world = nodeWorld();
const never = new AbortController().signal;

describe.each([
  ["MariaDB", startMariadb],
  ["MySQL", startMysql],
] as const)("the fence on %s", (_name, start) => {
  let server: DatabaseServer;
  let config: TargetConfig;
  beforeAll(async () => {
    server = await start(world);
    config = {
      endpoint: { host: server.host, port: server.port, user: server.user, password: new Secret(server.password) },
      task: "t",
      sourceId: "src-1",
      metaSchema: "dm_meta",
      connectionsMax: 4,
    };
    await server.sql("CREATE DATABASE d; CREATE TABLE d.t (a INT PRIMARY KEY, b TEXT)");
  });
  afterAll(() => server[Symbol.asyncDispose]());

  test("after a take-over the old owner writes nothing, not even its open transaction", async () => {
    await using old = await openTarget(world, config, { role: "sync", worker: "w1", signal: never });
    expect(await old.takeOver()).toBe(1);
    await old.transaction(["INSERT INTO d.t VALUES (1, 'old')"]);
    let tries = 0;
    const begun = Promise.withResolvers<void>();
    const goOn = Promise.withResolvers<void>();
    const frozen = old.transactionWith(async (connection) => {
      tries++;
      await connection.execute("INSERT INTO d.t VALUES (2, 'begun')");
      begun.resolve();
      await goOn.promise;
    });
    await begun.promise;

    await using fresh = await openTarget(world, config, { role: "sync", worker: "w2", signal: never });
    expect(await fresh.takeOver()).toBe(2);
    await fresh.transaction(["INSERT INTO d.t VALUES (3, 'new')"]);
    goOn.resolve();
    await expect(frozen).rejects.toMatchObject({ code: 36101, detail: expect.stringContaining("w2 (sync)") });
    await expect(old.transaction(["INSERT INTO d.t VALUES (4, 'old')"])).rejects.toMatchObject({ code: 36101 });
    await expect(old.ddl("CREATE TABLE d.stale (a INT)")).rejects.toMatchObject({ code: 36101 });
    expect(tries).toBe(1);
    expect(await server.sql("SELECT * FROM d.t ORDER BY a")).toEqual([
      { a: "1", b: "old" },
      { a: "3", b: "new" },
    ]);
    expect(await server.sql("SHOW TABLES FROM d")).toHaveLength(1);
  });

  test("nor to a table without transactions", async () => {
    const own = { ...config, metaSchema: "plain" };
    await using old = await openTarget(world, own, { role: "sync", worker: "w1", signal: never });
    await old.takeOver();
    await old.ddl("CREATE TABLE plain.t (a INT) ENGINE MyISAM");
    await using fresh = await openTarget(world, own, { role: "sync", worker: "w2", signal: never });
    await fresh.takeOver();
    await expect(old.transaction(["INSERT plain.t VALUES (1)"])).rejects.toMatchObject({ code: 36101 });
    expect(await server.sql("SELECT a FROM plain.t")).toEqual([]);
  });

  test.each(["target:ddl-connect", "target:ddl"])("nor does it run a DDL if it froze at %s", async (frozenAt) => {
    const [held, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const at = async (point: string) => (point === frozenAt ? (held.resolve(), await goOn.promise) : undefined);
    const own = { ...config, metaSchema: "late" };
    await using old = await openTarget(nodeWorld({ faults: { at } }), own, { role: "sync", worker: "w1", signal: never });
    await old.takeOver();
    const frozen = old.ddl("CREATE TABLE late.stale (a INT)");
    await held.promise;
    await using fresh = await openTarget(world, own, { role: "sync", worker: "w2", signal: never });
    await fresh.takeOver();
    goOn.resolve();
    await expect(frozen).rejects.toMatchObject({ code: 36101 });
    expect(await server.sql("SHOW TABLES FROM late LIKE 'stale'")).toEqual([]);
  });

  test("a definition that waits for a lock does not hold up a transaction's last question", async () => {
    await using target = await openTarget(world, { ...config, metaSchema: "locked" }, { role: "copy", worker: "w1", signal: never });
    await target.takeOver();
    await server.sql("CREATE TABLE locked.t (a INT)");
    await using locker = await openConnection(world, config.endpoint, { mode: "text" });
    await locker.execute("LOCK TABLES locked.t WRITE");
    const waiting = target.queryTable("SELECT * FROM locked.t", never);
    await target.transaction([], { beforeCommit: async () => void (await target.query("SELECT 1")) });
    await locker.execute("UNLOCK TABLES");
    expect((await waiting).rows).toEqual([]);
  });

  test("a worker frozen during a take-over neither blocks its successor nor reclaims the source", async () => {
    const held = Promise.withResolvers<void>();
    const goOn = Promise.withResolvers<void>();
    let isFirst = true;
    const freezing = nodeWorld({
      faults: {
        at: async (point) => {
          if (point !== "target:take-over" || !isFirst) return;
          isFirst = false;
          held.resolve();
          await goOn.promise;
        },
      },
    });
    const own = { ...config, metaSchema: "frozen" };
    await using old = await openTarget(freezing, own, { role: "sync", worker: "w1", signal: never });
    const frozen = old.takeOver();
    await held.promise;
    await using fresh = await openTarget(world, own, { role: "sync", worker: "w2", signal: never });
    expect(await fresh.takeOver()).toBe(1);
    goOn.resolve();
    await expect(frozen).rejects.toMatchObject({ code: 36101, detail: expect.stringContaining("w2 (sync)") });
    await fresh.transaction(["INSERT INTO d.t VALUES (10, 'still mine')"]);
    await server.sql("DELETE FROM d.t WHERE a = 10; DROP DATABASE frozen");
  });

  test("a failed statement is rolled back and named; a lost connection is retried", async () => {
    await using target = await openTarget(world, config, { role: "sync", worker: "w3", signal: never });
    await target.takeOver();
    await expect(target.transaction(["INSERT INTO d.t VALUES (10, 'x')", "INSERT INTO d.t VALUES (10, 'y')"])).rejects.toMatchObject({
      code: 10006,
      rawCause: expect.stringContaining("Error 1062 (23000): "),
    });
    expect(await server.sql("SELECT * FROM d.t WHERE a = 10")).toEqual([]);
    let tries = 0;
    await target.transactionWith(async (connection) => {
      await connection.execute("INSERT INTO d.t VALUES (11, 'x')");
      if (++tries === 1) await server.sql(`KILL ${connection.id}`);
      await connection.execute("INSERT INTO d.t VALUES (12, 'x')");
    });
    expect(tries).toBe(2);
    expect(target.retries.count).toBe(1);
    expect(await target.ddl("CREATE TABLE t2 (a INT)", { schema: "d", assignments: ["TIMESTAMP = 1700000000"] })).toBe(true);
    expect(await target.ddl("CREATE TABLE t2 (a INT)", { schema: "d" })).toBe(false);
  });

  test.each(["transaction", "transactionWith", "ddl"] as const)("nothing is written after the target has lost a %s", async (kind) => {
    await using target = await openTarget(world, config, { role: "sync", worker: "w3", signal: never });
    await target.takeOver();
    const write = {
      transaction: (sql: string) => target.transaction([sql]),
      transactionWith: (sql: string) => target.transactionWith((connection) => connection.execute(sql)),
      ddl: (sql: string) => target.ddl(sql),
    }[kind];
    // The second slot is the one that falls behind.
    await Promise.all([write("DO 1"), write("DO 2")]);
    await server.sql("CREATE TABLE dm_meta.backup SELECT * FROM dm_meta.t_commit_mark WHERE slot = 1");
    await Promise.all([write("DO 3"), write("DO 4")]);
    await target.confirmCommits(never);
    await server.sql("REPLACE dm_meta.t_commit_mark SELECT * FROM dm_meta.backup; DROP TABLE dm_meta.backup");
    await expect(write("INSERT INTO d.t VALUES (20, 'x')")).rejects.toMatchObject({ code: 36180 });
    await expect(target.confirmCommits(never)).rejects.toMatchObject({ code: 36180 });
    expect(await server.sql("SELECT * FROM d.t WHERE a = 20")).toEqual([]);
  });

  test("the checkpoint of a source of the other family is refused with what to do", async () => {
    await using target = await openTarget(world, config, { role: "sync", worker: "w4", signal: never });
    await target.takeOver();
    const store = createCheckpointStore(target, "mariadb");
    await store.load(never);
    const position = { file: "mysql-bin.000001", offset: 4, gtidSet: parseGtidSet("0-1-7", "mariadb") };
    await target.transaction([store.globalStatement({ position, horizon: null })]);
    await expect(createCheckpointStore(target, "mysql").load(never)).rejects.toMatchObject({
      code: 24001,
      workaround: expect.stringContaining("--remove-meta"),
    });
  });

  test("removing a task's meta leaves nothing of it", async () => {
    await removeMeta(world, config.endpoint, { name: "the longest name that a task may have".padEnd(46, "_"), metaSchema: "dm_meta" });
    await removeMeta(world, config.endpoint, { name: "t", metaSchema: "dm_meta" });
    expect(await server.sql("SHOW TABLES FROM dm_meta")).toEqual([]);
  });
});

test("of two sources or shards that raise one counter at once, the higher number stays", async () => {
  await using server = await startMariadb(world);
  await server.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY)");
  const endpoint = { host: server.host, port: server.port, user: server.user, password: new Secret(server.password) };
  const route = { schema: "d", table: "t", extracted: [] };
  const create = "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)";
  const found = { create, definition: parseCreateTable(create, { flavor: "mariadb", schema: "d" }) };
  const raise = async (...shards: bigint[]) => {
    const config = { endpoint, task: "t", sourceId: `s${shards[0]}`, metaSchema: "dm_meta", connectionsMax: 2 };
    await using target = await openTarget(world, config, { role: "copy", worker: "w", signal: never });
    await target.takeOver();
    await Promise.all(shards.map((next) => raiseCounter(target, route, found, next, never)));
  };
  await raise(50n);
  await Promise.all([raise(201n), raise(101n)]);
  await raise(150n);
  expect(JSON.stringify(await server.sql("SHOW CREATE TABLE d.t"))).toContain("AUTO_INCREMENT=201");
  await raise(501n, 901n, 502n, 503n, 504n);
  expect(JSON.stringify(await server.sql("SHOW CREATE TABLE d.t"))).toContain("AUTO_INCREMENT=901");
});
