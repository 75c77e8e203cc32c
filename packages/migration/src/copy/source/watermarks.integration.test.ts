/** Everything logged before a watermark is visible to later reads, even when commits are delayed. */
import { type Connection, openConnection } from "@skein/mysql";
import { type DatabaseServer, startMariadb, startMysql } from "@skein/servers";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { catchUp, copyWith } from "../../sync/testing/history.ts";
import { loadCopyState } from "../copy-store.ts";
import { endpoint, never, subtask, world } from "../testing/fixture.ts";
import { openSnapshot } from "./snapshot.ts";
import { lowWatermark, openSource, snapshotPlace } from "./source.ts";

const visible = async (connection: Connection, id: number) =>
  (await connection.query(`SELECT 1 FROM d.t WHERE id = ${id}`)).rows.length === 1;

const until = (holds: () => Promise<boolean>) => expect.poll(holds, { timeout: 30_000, interval: 5 }).toBe(true);

describe.each([
  [
    "MariaDB",
    startMariadb,
    "SET GLOBAL rpl_semi_sync_master_enabled = 1, GLOBAL rpl_semi_sync_master_wait_point = 'AFTER_SYNC', GLOBAL rpl_semi_sync_master_timeout = 2500",
  ],
  [
    "MySQL",
    startMysql,
    "INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'; SET GLOBAL rpl_semi_sync_source_enabled = 1, GLOBAL rpl_semi_sync_source_timeout = 2500",
  ],
] as const)("a watermark on %s", (_name, start, semiSync) => {
  let server: DatabaseServer;
  beforeAll(async () => {
    server = await start(world, { settings: { "log-bin": "mysql-bin" } });
    await server.sql("CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY)");
  });
  afterAll(() => server[Symbol.asyncDispose]());
  const endOfLog = async () => {
    await using connection = await openSource(world, subtask(server, server).from, never);
    const { rows } = await connection.query(connection.flavor === "mariadb" ? "SHOW MASTER STATUS" : "SHOW BINARY LOG STATUS");
    return Number(rows[0]?.[1]);
  };

  test("a commit that waits for a replica's acknowledgement is after it, or visible", async () => {
    await server.sql(semiSync);
    const before = await endOfLog();
    const committing = server.sql("INSERT INTO d.t VALUES (1)");
    await until(async () => (await endOfLog()) > before);
    const logged = await endOfLog();
    await using connection = await openSource(world, subtask(server, server).from, never);
    const low = await lowWatermark(world, connection, never);
    expect(low.offset < logged || (await visible(connection, 1))).toBe(true);
    await committing;
  });

  test("a copy that begins while a commit waits gives the target its row", async () => {
    await using target = await start(world);
    const config = subtask(server, target, { mode: "all" });
    // After a wait has timed out, commits no longer wait.
    const enabled = /\w+_enabled/.exec(semiSync)?.[0];
    await server.sql(`SET GLOBAL ${enabled} = 0; SET GLOBAL ${enabled} = 1`);
    const before = await endOfLog();
    const committing = server.sql("INSERT INTO d.t VALUES (4)");
    await until(async () => (await endOfLog()) > before);
    await copyWith(config);
    await committing;
    await server.sql(`SET GLOBAL ${enabled} = 0`);
    await using reader = await openConnection(world, endpoint(target), { mode: "bytes" });
    await catchUp(config, world, await loadCopyState(reader, config, server.family));
    expect(await target.sql("SELECT id FROM d.t WHERE id = 4")).toEqual([{ id: "4" }]);
  });

  test("reads and snapshots wait for a prepared XA transaction", async () => {
    await using application = await openConnection(world, endpoint(server), { mode: "text" });
    const prepare = async (id: number) => {
      for (const sql of ["XA START 'x'", `INSERT INTO d.t VALUES (${id})`, "XA END 'x'", "XA PREPARE 'x'"]) await application.execute(sql);
    };
    /** Work started while the transaction is prepared must not finish before it commits. */
    const waits = async <T>(begun: Promise<T>): Promise<T> => {
      let isDone = false;
      const ended = begun.finally(() => {
        isDone = true;
      });
      for (let round = 0; round < 40; round++) await server.sql("DO 0");
      expect(isDone).toBe(false);
      await application.execute("XA COMMIT 'x'");
      return await ended;
    };
    await using connection = await openSource(world, subtask(server, server).from, never);
    await prepare(2);
    await waits(lowWatermark(world, connection, never));
    expect(await visible(connection, 2)).toBe(true);
    await prepare(3);
    const tables = [{ schema: "d", table: "t" }];
    await using snapshot = await waits(
      openSnapshot(world, subtask(server, server), { consistency: "flush", connections: 1, tables }, never),
    );
    expect(await visible(snapshot.connections[0] as Connection, 3)).toBe(true);
  });
});

test("each snapshot of MariaDB gets its own position while other sessions ask for theirs", async () => {
  await using server = await startMariadb(world, { settings: { "log-bin": "mysql-bin" } });
  await using stack = new AsyncDisposableStack();
  const sessions = await Array.fromAsync([1, 2, 3], async (number) => {
    await server.sql(`CREATE DATABASE d${number}`);
    const connection = stack.use(await openSource(world, subtask(server, server).from, never));
    await connection.execute("START TRANSACTION WITH CONSISTENT SNAPSHOT");
    return { connection, own: await snapshotPlace(connection, never) };
  });
  expect(new Set(sessions.map(({ own }) => own?.offset)).size).toBe(3);
  for (let round = 0; round < 500; round++)
    expect(await Promise.all(sessions.map(({ connection }) => snapshotPlace(connection, never)))).toEqual(sessions.map(({ own }) => own));
});
