import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import type { World } from "@skein/base";
import { currentPosition, openConnection, type Position, parseCreateTable } from "@skein/mysql";
import { type DatabaseServer, type DatabaseServerOptions, startMariadb, startMysql } from "@skein/servers";
import { describe, expect, test } from "vitest";
import { emptyTableFilter } from "../../config/subtask-config.ts";
import { loadCopyState } from "../../copy/copy-store.ts";
import { createCopyUnit } from "../../copy/copy-unit.ts";
import { createDumpUnit } from "../../copy/dump/dump-unit.ts";
import { createLoadUnit } from "../../copy/dump/load-unit.ts";
import { endpointOf } from "../../endpoint.ts";
import { openTarget } from "../../target/target.ts";
import { plainStart, testSubtask } from "../../testing/subtask.ts";
import { openUnit } from "../../worker/open-unit.ts";
import { targetConfig } from "../run/run-settings.ts";
import type { CopyWatermarks } from "../tables/tables.ts";
import { catchUp, copyWith, doubtsOf, prepare } from "../testing/history.ts";
import { contents, expectEqual, hasStarted, never, start, synced, world } from "../testing/running-unit.ts";

const families = [
  ["mariadb", startMariadb],
  ["mysql", startMysql],
] as const;

/** A primary and its replica, whose binlog file names sort before the primary's. */
async function startPair(start: typeof startMariadb, options: DatabaseServerOptions = {}) {
  const first = await start(world, { ...options, gtid: true, settings: { "log-bin": "second-half" } });
  const second = await start(world, {
    ...options,
    gtid: true,
    password: first.password,
    settings: { ...options.settings, "log-bin": "first-half" },
  });
  await follow({ first, second });
  return { first, second };
}

interface Pair {
  readonly first: DatabaseServer;
  readonly second: DatabaseServer;
}

async function follow({ first, second }: Pair): Promise<void> {
  const account = `='${first.user}', `;
  if (first.family === "mariadb") {
    await second.sql(
      `CHANGE MASTER TO MASTER_HOST='127.0.0.1', MASTER_PORT=${first.port}, MASTER_USER${account}MASTER_PASSWORD='${first.password}', MASTER_USE_GTID=slave_pos; START SLAVE`,
    );
  } else {
    await second.sql(
      `CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=${first.port}, SOURCE_USER${account}SOURCE_PASSWORD='${first.password}', SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1; START REPLICA`,
    );
  }
}

async function positionOf(server: DatabaseServer): Promise<Position> {
  await using connection = await openConnection(world, endpointOf(testSubtask(server, server).from), { mode: "text" });
  return await currentPosition(connection);
}

/** Waits for the replica to catch up, then promotes it. */
async function promote({ first, second }: Pair): Promise<void> {
  const { gtidSet } = await positionOf(first);
  const wait = first.family === "mariadb" ? "MASTER_GTID_WAIT" : "WAIT_FOR_EXECUTED_GTID_SET";
  const [answer] = await second.sql(`SELECT ${wait}('${gtidSet?.toString() ?? ""}', 60) a`);
  expect(answer?.["a"]).toBe("0");
  await second.sql(first.family === "mariadb" ? "STOP SLAVE; RESET SLAVE ALL" : "STOP REPLICA; RESET REPLICA ALL");
}

/** A World in which the address of `server` leads wherever `leadsTo` says, and the looks at it follow each other quickly. */
function withMovingAddress(server: DatabaseServer, leadsTo: () => DatabaseServer): World {
  const { clock, network } = world;
  return {
    ...world,
    clock: { ...clock, sleep: (ms, signal) => clock.sleep(ms === 5000 ? 50 : ms, signal) },
    network: {
      ...network,
      connect: (to, ...rest) => network.connect(to.port === server.port ? { ...to, port: leadsTo().port } : to, ...rest),
    },
  };
}

describe.each(families)("%s: the source fails over to a replica with other file names", (_family, startServer) => {
  test("copied tables keep replicating, and synced is reported once the changes arrive", async () => {
    const pair = await startPair(startServer);
    await using _first = pair.first;
    await using _second = pair.second;
    await using target = await startMariadb(world);
    const table = "CREATE TABLE f.t (id INT PRIMARY KEY, v INT)";
    await pair.first.sql(`CREATE DATABASE f; ${table}; CREATE TABLE f.k (a INT, b INT); INSERT INTO f.t VALUES (1, 1), (2, 2)`);
    // Simulate a copy of both tables at this position.
    await target.sql(`CREATE DATABASE f; ${table}; CREATE TABLE f.k (a INT, b INT); INSERT INTO f.t VALUES (1, 1), (2, 2)`);
    const low = await positionOf(pair.first);
    const definitionOf = (name: string) =>
      parseCreateTable(name === "t" ? "CREATE TABLE t (id INT PRIMARY KEY, v INT)" : "CREATE TABLE k (a INT, b INT)", {
        flavor: pair.first.family,
        schema: "f",
      });
    const copy: CopyWatermarks = {
      lowest: low,
      end: low,
      table: (schema, name) => (schema === "f" ? { low, high: low, definition: definitionOf(name) } : null),
    };
    await pair.first.sql("INSERT INTO f.k VALUES (1, 1), (1, 1); UPDATE f.t SET v = 20 WHERE id = 2");
    const config = testSubtask(pair.first, target, { name: "failover", enableGtid: true });
    const before = start(config, "w1", world, copy);
    await synced(before, config);
    await before.kill(); // no last checkpoint: the next run begins where it may have been before
    await promote(pair);
    await pair.first.kill("SIGKILL");
    await pair.second.sql(
      "UPDATE f.t SET v = 10 WHERE id = 1; INSERT INTO f.t VALUES (3, 3); INSERT INTO f.k VALUES (1, 1); DELETE FROM f.k LIMIT 1",
    );
    const moved = { ...config, from: testSubtask(pair.second, target).from };
    const after = start(moved, "w2", world, copy);
    try {
      await synced(after, moved);
      expect(await expectEqual(pair.second, target, "f")).toBe(5);
      const status = after.unit.status();
      expect(status.kind === "Sync" && status.sync.syncerBinlog).toMatch(/first-half/);
      expect(status).toMatchObject({ sync: { warnings: expect.arrayContaining([expect.objectContaining({ code: 36193 })]) } });
    } finally {
      await after.kill();
    }
  });

  test("a table that is swapped during the copy, just before the failover, is copied again", async () => {
    const pair = await startPair(startServer);
    await using first = pair.first;
    await using second = pair.second;
    await using target = await startMariadb(world);
    await first.sql("CREATE DATABASE d; CREATE TABLE d.u (id INT PRIMARY KEY); INSERT d.u VALUES (1)");
    let primary = first;
    const moving = { ...withMovingAddress(first, () => primary), clock: world.clock };
    const swapAndFail = async () => {
      await first.sql("USE d; CREATE TABLE n (id INT PRIMARY KEY); INSERT n VALUES (2); RENAME TABLE u TO u_old, n TO u");
      await promote(pair);
      primary = second;
      await first.kill("SIGKILL");
      await second.sql("INSERT d.u VALUES (3)");
    };
    let failed: Promise<void> | undefined;
    const pace = async () => {
      const status = copy.status();
      if (status.kind === "Load" && status.load.tables.every(({ state }) => state === "finished")) await (failed ??= swapAndFail());
    };
    const config = testSubtask(first, target, { mode: "all", enableGtid: true });
    await using copy = createCopyUnit(moving, config, { worker: "w1", pace });
    await copy.run(never);
    await using connection = await openConnection(world, endpointOf(config.to), { mode: "text" });
    const moved = { ...config, from: testSubtask(second, target).from };
    await catchUp(moved, world, await loadCopyState(connection, config, first.family, never));
    expect(await expectEqual(second, target, "d")).toBe(3);
  });

  test("what the source received without logging it while the task was stopped is a warning, and what it received earlier is none", async () => {
    const pair = await startPair(startServer, { settings: { "log-slave-updates": "0" } });
    await using first = pair.first;
    await using second = pair.second;
    await using target = await startMariadb(world);
    await first.sql("CREATE TABLE mysql.earlier (a INT)");
    await promote(pair);
    const config = testSubtask(second, target);
    for (const run of [1, 2]) expect(await doubtsOf(config), `run ${run}`).toEqual([]);
    await first.sql("INSERT mysql.earlier VALUES (1)");
    await follow(pair);
    await promote(pair);
    expect(await doubtsOf(config)).toMatchObject([{ code: 36184 }]);
  });

  test("an incremental task that continues a full copy of another server says so", async () => {
    const pair = await startPair(startServer);
    await using first = pair.first;
    await using second = pair.second;
    await using target = await startMariadb(world);
    await prepare(first, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
    await promote(pair);
    expect((await doubtsOf(testSubtask(second, target))).map(({ code }) => code)).toContain(36193);
  });

  test("a task follows the address while the old server stays up, or says that its files are another server's", async () => {
    const pair = await startPair(startServer);
    await using _first = pair.first;
    await using _second = pair.second;
    await using target = await startMariadb(world);
    const config = testSubtask(pair.first, target, { name: "by_file", blockAllowList: { ...emptyTableFilter, doDbs: ["none"] } });
    const byGtid = testSubtask(pair.first, target, { name: "by_gtid", enableGtid: true, serverId: config.serverId + 1 });
    let primary = pair.first;
    const moving = withMovingAddress(pair.first, () => primary);
    const [stopping, following] = [start(config, "w1", moving), start(byGtid, "w1", moving)];
    try {
      await expect.poll(() => hasStarted(stopping) && hasStarted(following), { timeout: 30_000 }).toBe(true);
      await synced(following, byGtid);
      await promote(pair);
      primary = pair.second;
      await synced(following, { ...byGtid, from: testSubtask(pair.second, target).from });
      expect((await stopping.ended).error).toMatchObject({ code: 36102 });
    } finally {
      await Promise.all([stopping.kill(), following.kill()]);
    }
  });
});

describe.each(families)("%s: the source's binlog is reset", (family, startServer) => {
  test("a task stops where GTIDs or positions come again, and continues where they are carried over", async () => {
    await using source = await startServer(world, { gtid: true });
    await using target = await startMariadb(world);
    const reset = () => source.sql("RESET MASTER").catch(() => source.sql("RESET BINARY LOGS AND GTIDS"));
    const config = testSubtask(source, target, { name: "reset", enableGtid: true });
    await source.sql("FLUSH LOGS; FLUSH LOGS");
    const before = start(config);
    await synced(before, config);
    await before.unit.stop(10_000);
    await target.sql(
      "UPDATE dm_meta.reset_syncer_checkpoint SET table_info = JSON_SET(table_info, '$.landmark.createdSeconds', 0) WHERE is_global",
    );
    const withoutTime = start(config);
    await synced(withoutTime, config);
    await withoutTime.unit.stop(10_000);
    const carried = await positionOf(source);
    await reset();
    await source.sql(`SET GLOBAL ${family === "mysql" ? "gtid_purged" : "gtid_binlog_state"} = '${carried.gtidSet?.toString()}'`);
    await source.sql("CREATE DATABASE r; CREATE TABLE r.t (id INT PRIMARY KEY); FLUSH LOGS; FLUSH LOGS");
    const running = start(config);
    await synced(running, config);
    await expectEqual(source, target, "r");

    const low = await positionOf(source);
    await reset();
    expect((await running.ended).error).toMatchObject({ code: expect.toBeOneOf([36154, 36155, 36069]) });
    const copy: CopyWatermarks = { lowest: await positionOf(source), end: low, table: () => null };
    for (const enableGtid of [true, false])
      expect((await start({ ...config, name: "copied", enableGtid }, "w1", world, copy).ended).error).toMatchObject({ code: 36155 });
    await source.sql(Array.from({ length: 30 }, (_, id) => `INSERT INTO r.t VALUES (${id})`).join(";"));
    for (const enableGtid of [true, false]) expect((await start({ ...config, enableGtid }).ended).error).toMatchObject({ code: 36155 });
  });
});

const resetAfterCopy = "a binlog that is reset or replaced after a copy in mode %s stops the task, even if it has outgrown the copy's";
test.each(["all", "full"] as const)(resetAfterCopy, async (mode) => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  await source.sql("CREATE DATABASE c; CREATE TABLE c.t (id INT PRIMARY KEY); FLUSH LOGS");
  const config = testSubtask(source, target, { mode: "all" });
  await using unit = createCopyUnit(world, { ...config, mode }, { worker: "w1" });
  await unit.run(never);
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const copy = await loadCopyState(connection, config, "mariadb");
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-reset-`);
  const dumped = { ...config, name: "dumped", loader: { ...config.loader, dir: `${folder.path}/dump` } };
  await using dump = createDumpUnit(world, dumped);
  await dump.run(never);
  // Files of the same name are told apart by the second in which they were created.
  const inserts = Array.from({ length: 30 }, (_, id) => `INSERT INTO c.t VALUES (${id})`).join(";");
  await source.sql(`SET timestamp = UNIX_TIMESTAMP() + 10; RESET MASTER; ${inserts}; FLUSH LOGS; INSERT INTO c.t VALUES (-1)`);
  const errorOf = async (enableGtid: boolean) => (await start({ ...config, enableGtid }, "w1", world, copy).ended).error;
  for (const enableGtid of [true, false]) expect(await errorOf(enableGtid)).toMatchObject({ code: 36155 });
  await using load = createLoadUnit(world, dumped, { worker: "w1" });
  await load.run(never);
  const loaded = await loadCopyState(connection, dumped, "mariadb");
  expect((await start(dumped, "w1", world, loaded).ended).error).toMatchObject({ code: 36155 });
  await source.sql("SET GLOBAL server_id = @@server_id + 1");
  expect(await errorOf(false)).toMatchObject({ code: 36102 });
});

test("a MySQL server that takes the source's place is reported while it lacks applied transactions", async () => {
  await using first = await startMysql(world, { gtid: true });
  await using second = await startMysql(world, { gtid: true });
  await using target = await startMariadb(world);
  const config = testSubtask(first, target, { name: "behind", enableGtid: true });
  await second.sql("RESET BINARY LOGS AND GTIDS").catch(() => second.sql("RESET MASTER"));
  const before = start(config);
  await synced(before, config);
  await before.unit.stop(10_000);
  const applied = await positionOf(first);
  await first.sql("CREATE DATABASE copied_later");
  const copy: CopyWatermarks = { lowest: applied, end: await positionOf(first), table: () => null };
  const after = start({ ...config, from: testSubtask(second, target).from }, "w1", world, copy);
  const codes = () => {
    const status = after.unit.status();
    return status.kind === "Sync" ? status.sync.warnings?.map(({ code }) => code) : null;
  };
  try {
    await expect.poll(codes, { timeout: 30_000 }).toEqual([36193, 36157]);
    const status = after.unit.status();
    expect(status.kind === "Sync" && status.sync.warnings?.[1]?.detail).toContain(copy.end.gtidSet?.toString());
    const stored = () => target.sql("SELECT warning FROM dm_meta.behind_row_warning WHERE warning NOT LIKE '%has taken the place of%'");
    await expect.poll(stored, { timeout: 30_000 }).toHaveLength(1);
    // A stream cannot be opened once the server has purged transactions that it asks for.
    const streams = () =>
      second.sql("SELECT 1 FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump GTID' AND STATE LIKE '%sent all%'");
    await expect.poll(streams, { timeout: 30_000 }).not.toHaveLength(0);
    await second.sql(`SET GLOBAL gtid_purged = '+${copy.end.gtidSet?.toString()}'`);
    // The server now has them all, but not in a binlog, and the stream has yet to pass the last.
    await expect.poll(codes, { timeout: 30_000 }).toEqual([36193, 36186]);
    await expect.poll(stored, { timeout: 30_000 }).toEqual([{ warning: expect.stringContaining("only in gtid_purged") }]);
  } finally {
    await after.kill();
  }
});

test("where MariaDB's numbers go back, rows arrive once, and a copy that this leaves unordered stops the task", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  for (const server of [source, target]) await server.sql("CREATE DATABASE g; CREATE TABLE g.k (a INT)");
  const write = (server: number, number: number) =>
    source.sql(`SET server_id = ${server}; SET gtid_seq_no = ${number}; INSERT INTO g.k VALUES (${number})`);
  const copyAt = (low: Position, end: Position): CopyWatermarks => ({ lowest: low, end, table: () => null });
  await write(7, 500);
  await target.sql("INSERT INTO g.k VALUES (500)");
  const high = await positionOf(source);
  const config = testSubtask(source, target, { name: "back", enableGtid: true });
  const arrived = async () => await expect.poll(() => contents(target, "g.k")).toEqual(await contents(source, "g.k"));
  for (const [server, ...numbers] of [
    [8, 100, 101],
    [8, 102],
    [9, 102, 103],
  ] as const) {
    const running = start(config, "w1", world, copyAt(high, high));
    for (const number of numbers) await write(server, number);
    await arrived();
    await running.kill();
  }
  const low = await positionOf(source);
  expect((await start({ ...config, name: "during" }, "w1", world, copyAt(high, low)).ended).error).toMatchObject({ code: 36154 });
  await write(8, 600);
  const again = await positionOf(source);
  await write(9, 600);
  const twice = copyAt(again, await positionOf(source));
  expect((await start({ ...config, name: "twice" }, "w1", world, twice).ended).error).toMatchObject({ code: 36154 });
});

test("a copy's positions hide no changes once the task has a checkpoint in another server's files", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  await catchUp(config);
  await source.sql("INSERT d.t VALUES (1)");
  const low = await positionOf(source);
  const landmark = { owner: "another", file: low.file, sizeBytes: low.offset, createdSeconds: 0 };
  const table = (schema: string) => (schema === "d" ? { low, high: low, definition: null } : null);
  await catchUp(config, world, { lowest: low, end: low, landmark, table });
  expect(await expectEqual(source, target, "d")).toBe(1);
});

test("a stream that reconnects to another server forgets the old one's files", async () => {
  const pair = await startPair(startMariadb);
  await using first = pair.first;
  await using second = pair.second;
  await using target = await startMariadb(world);
  let primary = first;
  const config = { ...(await prepare(first, target, { copied: "DO 0", logged: "CREATE TABLE a (n INT)" })), enableGtid: true };
  const running = start(config, "w1", { ...withMovingAddress(first, () => primary), clock: world.clock });
  try {
    await synced(running, config);
    await promote(pair);
    primary = second;
    await first.kill("SIGKILL");
    await second.sql("CREATE TABLE d.b (n INT); INSERT d.b VALUES (1)");
    await synced(running, { ...config, from: testSubtask(second, target).from });
    expect(await expectEqual(second, target, "d")).toBe(1);
  } finally {
    await running.kill();
  }
});

test("a task notices that the target's address has moved to a replica, and continues from its checkpoint", async () => {
  const pair = await startPair(startMariadb);
  await using first = pair.first;
  await using second = pair.second;
  await using source = await startMariadb(world);
  let primary = first;
  const moving = withMovingAddress(first, () => primary);
  const usual = await prepare(source, first, { copied: "CREATE TABLE t (n INT)", logged: "INSERT t VALUES (1)" });
  const config = { ...usual, syncer: { ...usual.syncer, workerCount: 1 } };
  const running = start(config, "w1", moving);
  await synced(running, config);
  await promote(pair);
  await source.sql("INSERT d.t VALUES (2)");
  await synced(running, config);
  primary = second;
  expect((await running.ended).error).toMatchObject({ code: 36180 });
  await catchUp({ ...config, to: testSubtask(source, second).to });
  expect(await expectEqual(source, second, "d")).toBe(2);
});

test.each([
  ["the same epoch", 1],
  ["a later epoch", 2],
])("the target's address is seen to move back to a server that an earlier run wrote to under %s", async (_name, takeOvers) => {
  await using first = await startMariadb(world);
  await using second = await startMariadb(world, { password: first.password });
  let primary = second;
  const moving = withMovingAddress(first, () => primary);
  const open = () => openTarget(moving, targetConfig(testSubtask(first, first), 1), { role: "sync", worker: "w1", signal: never });
  await using earlier = await open();
  for (let count = 0; count < takeOvers; count++) await earlier.takeOver();
  for (let count = 0; count < 3; count++) await earlier.transaction(["DO 0"]);
  primary = first;
  await using target = await open();
  await target.takeOver();
  await target.transaction(["DO 0"]);
  for (let count = 0; count < 2; count++) await target.confirmAddress(never);
  primary = second;
  await expect(target.confirmAddress(never)).rejects.toMatchObject({ code: 36180 });
});

test("a successor's commits on the same server are not taken for a move of the target's address", async () => {
  await using server = await startMariadb(world);
  const open = (worker: string) => openTarget(world, targetConfig(testSubtask(server, server), 1), { role: "sync", worker, signal: never });
  await using target = await open("w1");
  await using successor = await open("w2");
  for (const each of [target, successor]) {
    await each.takeOver();
    await each.transaction(["DO 0"]);
  }
  for (let count = 0; count < 2; count++) await expect(target.confirmAddress(never)).resolves.toBeUndefined();
});

test("--start-time on another server is reported as a change of server, whatever its files are called", async () => {
  await using source = await startMariadb(world);
  await using target = await startMariadb(world);
  const config = testSubtask(source, target);
  await catchUp(config);
  await source.sql("SET GLOBAL server_id = @@server_id + 1");
  const context = { world, config, worker: "w1", signal: never, flagsUsed: async () => {}, streamId: async () => 7 };
  await using unit = await openUnit("sync", { ...context, start: { ...plainStart, startTime: "2020-01-01 00:00:00" } });
  const ended = unit.run(never);
  await expect.poll(() => unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { synced: true } });
  const status = JSON.stringify(unit.status());
  await unit.stop(10_000);
  await ended;
  expect(status).toContain('"code":36193');
  expect(status).not.toContain('"code":36171');
});

test.each(families)("a crash of a %s source is reported if it can lose commits, and a shutdown is not", async (_family, startServer) => {
  await using source = await startServer(world, { gtid: true });
  await using target = await startMariadb(world);
  const usual = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "INSERT t VALUES (1)" });
  const config = { ...usual, enableGtid: true };
  await catchUp(config);
  const codesAfter = async (signal: "SIGTERM" | "SIGKILL", flushes: number, syncs = 1) => {
    await source.sql("FLUSH LOGS");
    await source.kill(signal);
    await source.restart();
    await source.sql(`SET GLOBAL innodb_flush_log_at_trx_commit = ${flushes}, GLOBAL sync_binlog = ${syncs}; FLUSH LOGS`);
    return (await doubtsOf(config)).map(({ code }) => code).filter((code) => code === 36197);
  };
  expect([await codesAfter("SIGTERM", 2), await codesAfter("SIGKILL", 1), await codesAfter("SIGKILL", 2)]).toEqual([[], [], [36197]]);
  await target.sql("DELETE FROM dm_meta.task_row_warning");
  expect(await codesAfter("SIGKILL", 1, 0)).toEqual([36197]);
  await target.sql("DELETE FROM dm_meta.task_row_warning");
  await source.sql("CREATE TABLE d.m (id INT) ENGINE MyISAM");
  expect(await codesAfter("SIGKILL", 1)).toEqual([36197]);
});

test.each([
  ["binlog", false, { code: 36198 }],
  ["binlog", true, null],
  ["renamed", false, null],
])("no change is lost after the binlog is renamed to %s, with enable-gtid %s", async (name, enableGtid, error) => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-renamed-`);
  const options = { dataFolder: `${folder.path}/data`, serverId: 7, gtid: true };
  await using before = await startMariadb(world, options);
  await using target = await startMariadb(world);
  await before.sql("CREATE DATABASE d; CREATE TABLE d.t (v INT)");
  const config = testSubtask(before, target, { mode: "all", enableGtid });
  await copyWith(config);
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  const copy = await loadCopyState(connection, config, "mariadb");
  await before.sql("INSERT d.t VALUES (1)");
  await before.stop();
  const settings = { "log-bin": name, "log-bin-index": "mysql-bin.index" };
  await using after = await startMariadb(world, { ...options, port: before.port, settings });
  await after.sql("INSERT d.t VALUES (2)");
  if (error === null) await catchUp(config, world, copy);
  else {
    await expect(catchUp(config, world, copy)).rejects.toMatchObject(error);
    const meta = { binlogName: `${name}.000001`, binlogPos: 4, binlogGtid: "" };
    await catchUp({ ...config, name: "continued", mode: "incremental", meta });
  }
  expect(await target.sql("SELECT v FROM d.t ORDER BY v")).toEqual([{ v: "1" }, { v: "2" }]);
});

test("a source that was seen without its binlog leaves a warning", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/skein-unlogged-`);
  const options = { dataFolder: `${folder.path}/data`, serverId: 7 };
  await using source = await startMariadb(world, options);
  await using target = await startMariadb(world);
  const config = await prepare(source, target, { copied: "CREATE TABLE t (id INT PRIMARY KEY)", logged: "DO 0" });
  await catchUp(config);
  await source.stop();
  await using unlogged = await startMariadb(world, { ...options, port: source.port, settings: { "skip-log-bin": "" } });
  await expect(catchUp(config)).rejects.toThrow("binary logging");
  await unlogged.stop();
  await source.restart();
  expect(await doubtsOf(config)).toMatchObject([{ code: 36199 }]);
});

test("a start position from a MariaDB's former primary gives a warning if the source has received more without logging it", async () => {
  const pair = await startPair(startMariadb, { settings: { "log-slave-updates": "0", "gtid-domain-id": "2" } });
  await using first = pair.first;
  await using second = pair.second;
  await using target = await startMariadb(world);
  const positionAfter = async (sql: string) => {
    await first.sql(sql);
    return String((await positionOf(first)).gtidSet);
  };
  const dumped = await positionAfter("CREATE TABLE mysql.earlier (a INT)");
  const promoted = await positionAfter("INSERT mysql.earlier VALUES (1)");
  await promote(pair);
  await second.sql("CREATE TABLE mysql.later (a INT)");
  const startingAt = async (name: string, gtids: string) => {
    const binlogGtid = `${gtids},${String((await positionOf(second)).gtidSet)}`;
    return await doubtsOf(testSubtask(second, target, { name, enableGtid: true, meta: { binlogName: "", binlogPos: 0, binlogGtid } }));
  };
  expect(await startingAt("whole", promoted)).toEqual([]);
  expect(await startingAt("gap", dumped)).toMatchObject([{ code: 36184 }]);
});
