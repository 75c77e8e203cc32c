import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { World } from "@skein/base";
import { currentPosition, openConnection } from "@skein/mysql";
import { createGalera, type DatabaseServer, type DatabaseServerOptions, startMariadb, whyNotGalera } from "@skein/servers";
import { beforeEach, describe, expect, test } from "vitest";
import { checkTask } from "./check/check-task.ts";
import { emptyTableFilter, type SubtaskConfig } from "./config/subtask-config.ts";
import { loadCopyState } from "./copy/copy-store.ts";
import { endpointOf } from "./endpoint.ts";
import { catchUp, copyWith, doubtsOf, prepare } from "./sync/testing/history.ts";
import { expectEqual, never, start, synced, world } from "./sync/testing/running-unit.ts";
import { plainStart, testSubtask } from "./testing/subtask.ts";
import { openUnit } from "./worker/open-unit.ts";

const whyNot = await whyNotGalera(world);
const blockAllowList = { ...emptyTableFilter, doDbs: ["d", "skein_mark"] };

async function startServers(optionsOf: (index: number) => DatabaseServerOptions) {
  await using servers = new AsyncDisposableStack();
  const cluster = servers.use(createGalera(world));
  const [first, second] = [await cluster.addNode(optionsOf(0)), await cluster.addNode(optionsOf(1))];
  const target = servers.use(await startMariadb(world));
  await first.sql(
    "CREATE DATABASE d; CREATE TABLE d.t (id INT PRIMARY KEY); CREATE DATABASE own; CREATE TABLE own.t (a INT) ENGINE=MyISAM",
  );
  const taskOn = (node: DatabaseServer) => testSubtask(node, target, { mode: "all", enableGtid: true, blockAllowList });
  return Object.assign(servers.move(), { first, second, target, taskOn });
}

const ownIds = (index: number) => ({ serverId: index + 1 });
const sharedId = () => ({ serverId: 1 });
const clusterGtids = (index: number) => ({
  serverId: 1,
  settings: { "wsrep-gtid-mode": "ON", "wsrep-gtid-domain-id": "7", "gtid-domain-id": `${index + 1}` },
});

/** MyISAM rows stay on their node, and use up its GTIDs. */
const writeLocally = (node: DatabaseServer) => node.sql("SET wsrep_sync_wait = 15;" + "INSERT own.t VALUES (1);".repeat(3));

let lastId = 1000;
const insert = (node: DatabaseServer) => node.sql(Array.from({ length: 10 }, () => `INSERT d.t VALUES (${++lastId})`).join(";"));
const caughtUp = (node: DatabaseServer) => node.sql("SET STATEMENT wsrep_sync_wait = 1 FOR SELECT 1");

async function copied(config: SubtaskConfig) {
  await copyWith(config);
  await using connection = await openConnection(world, endpointOf(config.to), { mode: "bytes" });
  return await loadCopyState(connection, config, "mariadb");
}

/** A World in which the first node's address can `lead` to the second. `move` stops the first before. */
function behindProxy(first: DatabaseServer, second: DatabaseServer) {
  let { port } = first;
  const connect: World["network"]["connect"] = (to, ...rest) =>
    world.network.connect(to.port === first.port ? { ...to, port } : to, ...rest);
  const lead = () => {
    port = second.port;
  };
  const move = async (meanwhile: () => Promise<unknown>) => {
    await first.stop();
    await meanwhile();
    lead();
  };
  return { proxied: { ...world, network: { ...world.network, connect } }, lead, move };
}

describe("a Galera cluster", () => {
  beforeEach(({ skip }) => {
    if (whyNot !== null) skip(whyNot);
  });

  test.each([
    ["is ahead of it", "second", ownIds],
    ["is behind it", "first", ownIds],
    ["is behind it, with the same server id", "first", sharedId],
  ] as const)("a node whose numbering %s stops the task, which resumes on the former node", async (_name, writer, optionsOf) => {
    await using servers = await startServers(optionsOf);
    const { first, second, target, taskOn } = servers;
    await writeLocally(servers[writer]);
    await insert(first);
    const copy = await copied(taskOn(first));
    await insert(first);
    await expect(catchUp(taskOn(second), world, copy)).rejects.toMatchObject({ code: 36203 });
    await catchUp(taskOn(first), world, copy);
    await insert(first);
    await expect(catchUp(taskOn(second), world, copy)).rejects.toMatchObject({ code: 36203 });
    await catchUp(taskOn(first), world, copy);
    await expectEqual(first, target, "d");
  });

  test("numbering that parted after the last commit stops a running task, and a start time continues it", async () => {
    await using servers = await startServers(sharedId);
    const { first, second, target, taskOn } = servers;
    const { proxied, move } = behindProxy(first, second);
    const startTime = new Date(world.clock.nowMs() + 60_000).toISOString().replace(/\.\d+/, "");
    const running = start(taskOn(first), "w1", proxied, await copied(taskOn(first)));
    await synced(running, taskOn(first));
    await writeLocally(first);
    const [end] = await first.sql("SELECT @@gtid_binlog_pos gtids");
    await expect.poll(() => running.unit.applied?.gtidSet?.toString(), { timeout: 30_000 }).toBe(end?.["gtids"]);
    const inserts = [1, 2, 3, 4, 5].map((id) => `INSERT d.t VALUES (${id});`).join("");
    await move(() => second.sql(`SET timestamp = ${Date.parse(startTime) / 1000}; ${inserts}`));
    expect((await running.ended).error).toMatchObject({ code: 36203 });

    const config = { ...taskOn(second), mode: "incremental" as const };
    const context = { world, config, worker: "w1", signal: never, flagsUsed: async () => {}, streamId: async () => 7 };
    await using unit = await openUnit("sync", { ...context, start: { ...plainStart, startTime } });
    const ended = unit.run(never);
    await expect.poll(() => unit.status(), { timeout: 30_000 }).toMatchObject({ sync: { synced: true } });
    await expect
      .poll(() => unit.status(), { timeout: 30_000 })
      .toMatchObject({ sync: { warnings: expect.arrayContaining([expect.objectContaining({ code: 36193 })]) } });
    await unit.stop(10_000);
    await ended;
    expect(await target.sql("SELECT id FROM d.t")).toHaveLength(5);
  });

  test.each([
    ["with their own server ids", ownIds],
    ["with one server id", sharedId],
    ["with wsrep_gtid_mode and writes of their own", clusterGtids],
  ] as const)("nodes that number alike, %s, take each other's place", async (_name, optionsOf) => {
    await using servers = await startServers(optionsOf);
    const { first, second, target, taskOn } = servers;
    const { proxied, move } = behindProxy(first, second);
    const running = start(taskOn(first), "w1", proxied, await copied(taskOn(first)));
    await insert(first);
    await synced(running, taskOn(first));
    await first.sql(`CREATE TABLE d.u (a INT) /* größe */; ALTER TABLE d.u ADD b INT; TRUNCATE d.u; ANALYZE TABLE d.u; OPTIMIZE TABLE d.u;
      DROP TABLE d.u; CREATE USER x IDENTIFIED BY 'secret'; GRANT SELECT ON d.* TO x; FLUSH PRIVILEGES; CREATE VIEW d.v AS SELECT 1`);
    if (optionsOf === clusterGtids) await writeLocally(first);
    const [end] = await first.sql("SELECT @@gtid_binlog_pos gtids");
    await expect.poll(() => running.unit.applied?.gtidSet?.toString(), { timeout: 30_000 }).toBe(end?.["gtids"]);
    await move(() => insert(second));
    await synced(running, taskOn(second));
    await running.kill();
    await expectEqual(second, target, "d");
    expect((await doubtsOf(taskOn(second))).map(({ code }) => code)).toEqual([36193]);
  });

  test.each([
    ["stops at a node that numbers differently", true],
    ["continues on a node that numbers alike, with a warning although the first one is back", false],
  ])("an interrupted copy %s", async (_name, isRenumbered) => {
    await using servers = await startServers(sharedId);
    const { first, second, target, taskOn } = servers;
    if (isRenumbered) await writeLocally(second);
    // So that the copy's file and offset lead nowhere on the second node.
    await second.sql("FLUSH BINARY LOGS;".repeat(5));
    await insert(first);
    await target.sql("CREATE DATABASE d; CREATE TABLE d.t (id TINYINT PRIMARY KEY)");
    await expect(copyWith(taskOn(first))).rejects.toThrow(/range|change/);
    await target.sql("ALTER TABLE d.t MODIFY id INT");
    await caughtUp(second);
    if (isRenumbered) await expect(copyWith(taskOn(second))).rejects.toMatchObject({ code: 36203 });
    const config = taskOn(isRenumbered ? first : second);
    const copy = await copied(config);
    await catchUp(taskOn(first), world, copy);
    await expectEqual(first, target, "d");
    expect((await doubtsOf(taskOn(first))).map(({ code }) => code)).toEqual(isRenumbered ? [] : [36193]);
  });

  test("a node that returns by a state transfer stops the task, since its binlog lacks what it missed", async () => {
    await using servers = await startServers(sharedId);
    const { first, second, taskOn } = servers;
    await caughtUp(second);
    await catchUp(taskOn(second), world, await copied(taskOn(second)));
    await second.stop();
    await insert(first);
    // Such a transfer deletes the node's binlog, but not the record of its last GTID.
    const lost = (await readdir(second.dataFolder)).filter((file) => /^grastate|^mysql-bin\.(\d|index)/.test(file));
    for (const file of lost) await rm(join(second.dataFolder, file));
    await second.restart();
    await expect.poll(() => caughtUp(second).then(Boolean, () => false), { timeout: 60_000 }).toBe(true);
    await expect(catchUp(taskOn(second))).rejects.toMatchObject({ code: 36155 });
  });

  test("a stream that alone has moved to a node that numbers differently stops", async () => {
    await using servers = await startServers(sharedId);
    const { first, second, taskOn } = servers;
    const { proxied, lead } = behindProxy(first, second);
    await writeLocally(second);
    await insert(first);
    const running = start(taskOn(first), "w1", proxied, await copied(taskOn(first)));
    await synced(running, taskOn(first));
    await caughtUp(second);
    lead();
    for (const { ID } of await first.sql("SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump'"))
      await first.sql(`KILL ${ID}`).catch(() => {});
    expect((await running.ended).error).toMatchObject({ code: 36203, detail: expect.stringContaining(`:${second.port}, where`) });
  });

  test("a full task that is continued on a node that numbers differently stops", async () => {
    await using servers = await startServers(sharedId);
    const { first, second, taskOn } = servers;
    await writeLocally(first);
    await insert(first);
    const copy = await copied({ ...taskOn(first), mode: "full" });
    await insert(first);
    await expect(catchUp(taskOn(second), world, copy)).rejects.toMatchObject({ code: 36203 });
  });

  test("a task without GTIDs stops at another node with the same server id, even if its files look alike", async () => {
    await using servers = await startServers(sharedId);
    const { first, second, taskOn } = servers;
    const byFile = (node: DatabaseServer) => ({ ...taskOn(node), enableGtid: false });
    const seconds = Math.ceil(world.clock.nowMs() / 1000) + 5;
    for (const node of [first, second]) {
      await caughtUp(node);
      while ((await node.sql("SHOW MASTER STATUS"))[0]?.["File"] !== "mysql-bin.000006")
        await node.sql(`SET timestamp = ${seconds}; FLUSH BINARY LOGS`);
    }
    await catchUp(byFile(first), world, await copied(byFile(first)));
    await insert(first);
    await caughtUp(second);
    await expect(catchUp(byFile(second))).rejects.toMatchObject({ code: 36102 });
  });

  test("a start from GTIDs is warned of unless its file and offset show them to be the node's own", async () => {
    await using servers = await startServers(ownIds);
    const { first, second, taskOn } = servers;
    await writeLocally(second);
    await insert(first);
    await using connection = await openConnection(world, endpointOf(taskOn(first).from), { mode: "text" });
    const { file, offset, gtidSet } = await currentPosition(connection);
    await insert(first);
    await caughtUp(second);
    const meta = { binlogName: file, binlogPos: offset, binlogGtid: gtidSet?.toString() ?? "" };
    const only = { ...emptyTableFilter, doDbs: ["skein_mark"] };
    const codesOn = async (node: DatabaseServer, name: string) =>
      (await doubtsOf({ ...taskOn(node), name, mode: "incremental", meta, blockAllowList: only })).map(({ code }) => code);
    expect(await codesOn(first, "own")).toEqual([]);
    await servers.target.sql("DROP DATABASE skein_mark");
    expect(await codesOn(second, "other")).toEqual([36205]);
  });

  test("as the target gets the same times on all its nodes", async () => {
    await using cluster = createGalera(world);
    const settings = { "default-time-zone": "+02:00" };
    const nodes = [await cluster.addNode({ settings }), await cluster.addNode({ settings })] as const;
    await using source = await startMariadb(world);
    const copied = `CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL, due TIMESTAMP DEFAULT '2030-01-01 00:00:00');
      INSERT t (id, at) VALUES (1, '2024-06-01 12:00:00')`;
    const logged = `SET time_zone = '+05:30'; ALTER TABLE t MODIFY at DATETIME;
      SET STATEMENT lock_wait_timeout = 5 FOR ALTER TABLE t ADD since DATETIME(6) DEFAULT NOW(6); /* größe */ RENAME TABLE t TO u`;
    await catchUp(await prepare(source, nodes[0], { copied, logged }));
    const sql = "SET STATEMENT time_zone = '+00:00' FOR SELECT *, DEFAULT(due) usual FROM d.u";
    for (const node of nodes) {
      await caughtUp(node);
      expect(await node.sql(sql)).toEqual(await source.sql(sql));
    }
  });

  test("as the target is warned of if a table has no transactions", async () => {
    await using cluster = createGalera(world);
    const target = await cluster.addNode();
    await using source = await startMariadb(world);
    const report = async () => (await checkTask(world, [testSubtask(source, target, { blockAllowList, mode: "all" })])).text;
    await source.sql("CREATE DATABASE d; CREATE TABLE d.safe (id INT PRIMARY KEY)");
    expect(await report()).not.toContain("26164");
    await source.sql("CREATE TABLE d.plain (id INT PRIMARY KEY) ENGINE=MyISAM");
    expect(await report()).toMatch(/26164.*`d`.`plain`/);
  });
});
