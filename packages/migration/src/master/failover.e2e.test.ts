/** Real processes on loopback: what happens to a migration when its processes are killed, frozen, late, or many. */

import { dirname, join } from "node:path";
import { freePort, nodeWorld } from "@skein/base";
import { type DatabaseServer, startMariadb, whyNotEtcd } from "@skein/servers";
import { isLong } from "@skein/sim";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { createProcessCluster, type Process } from "../testing/processes.ts";
import type { QueryStatusListMessage, SubTaskStatusMessage } from "../wire/messages.ts";

const world = nodeWorld();
const cluster = createProcessCluster(world);
const { start, startMasters, startWorkers, ask, until, freeWorkers } = cluster;
/** The long run checks the promised times. The default run may share its machine, so it only rules out waiting for a timeout. */
const takeOverMsMax = isLong ? 10_000 : 45_000;
const statusMsMax = isLong ? 6000 : 25_000;
let source: DatabaseServer;
let target: DatabaseServer;

beforeAll(async () => {
  [source, target] = await Promise.all([startMariadb(world), startMariadb(world)]);
}, 120_000);
afterAll(async () => {
  await Promise.all([source[Symbol.asyncDispose](), target[Symbol.asyncDispose]()]);
}, 60_000);
afterEach(() => cluster.end(), 60_000);

async function subtask(master: Process): Promise<(SubTaskStatusMessage & { readonly worker: string }) | null> {
  const answer = (await ask(master, "QueryStatus", { name: "t1" })) as unknown as QueryStatusListMessage;
  const entry = answer.sources[0];
  const status = entry?.subTaskStatus[0];
  return status === undefined ? null : { ...status, worker: entry?.sourceStatus?.worker ?? "" };
}

async function startTask(master: Process, extra = ""): Promise<void> {
  const sourceYaml = `source-id: src-1\nfrom: {host: 127.0.0.1, port: ${source.port}, user: ${source.user}, password: "${source.password}"}\n`;
  expect(await ask(master, "OperateSource", { op: "StartSource", config: [sourceYaml] })).toMatchObject({
    result: true,
    sources: [{ result: true }],
  });
  const task = [
    "name: t1",
    "task-mode: all",
    `target-database: {host: 127.0.0.1, port: ${target.port}, user: ${target.user}, password: "${target.password}"}`,
    `mysql-instances: [{source-id: src-1, block-allow-list: b, mydumper-config-name: d}]`,
    "block-allow-list: {b: {do-dbs: [shop]}}",
    `mydumpers: {d: {threads: 2, rows: 2000${extra}}}`,
  ].join("\n");
  expect(await ask(master, "StartTask", { task })).toMatchObject({ result: true, sources: [{ result: true }] });
}

async function freshTables(rows: number): Promise<void> {
  for (const server of [source, target]) await server.sql("DROP DATABASE IF EXISTS shop");
  await target.sql("DROP DATABASE IF EXISTS dm_meta");
  await source.sql("CREATE DATABASE shop");
  await source.sql("CREATE TABLE shop.ord (id INT PRIMARY KEY AUTO_INCREMENT, v VARCHAR(60), n INT NOT NULL DEFAULT 0, KEY (n))");
  if (rows > 0)
    await source.sql(`INSERT INTO shop.ord (v, n) SELECT CONCAT('row ', seq, REPEAT('x', 30)), seq % 97 FROM seq_1_to_${rows}`, {
      database: "shop",
    });
}

const checksum = "SELECT COUNT(*) c, COALESCE(SUM(CRC32(CONCAT_WS('#', id, v, n))), 0) s FROM shop.ord";

async function equal(limitMs = 30_000): Promise<void> {
  await until(
    "source and target are equal",
    async () => JSON.stringify(await source.sql(checksum)) === JSON.stringify(await target.sql(checksum)),
    limitMs,
  );
}

/** Small transactions until asked to stop. */
function writer(): { stop(): Promise<number> } {
  const told = new AbortController();
  let count = 0;
  const work = (async () => {
    while (!told.signal.aborted) {
      count++;
      await source.sql(`INSERT INTO shop.ord (v, n) VALUES ('w${count}', ${count})`);
      await source.sql(`UPDATE shop.ord SET n = n + 1 WHERE id = ${1 + (count % 50)}`);
    }
  })();
  return {
    stop: async () => {
      told.abort();
      await work;
      return count;
    },
  };
}

describe("a migration whose processes come and go", () => {
  test("workers before their master; all phases; pause, resume, stop", async () => {
    await freshTables(5000);
    const folder = await cluster.makeFolder();
    const port = await freePort(world);
    const later = { name: "m1", address: `127.0.0.1:${port}` } as Process;
    await startWorkers([later], "w1");
    await world.clock.sleep(1500); // long enough for the worker to have been refused: that is what is tested
    const master = await start("dm-master", "m1", port, ["-master-addr", later.address, "-data-dir", join(folder, "m1")]);
    await freeWorkers(master, 1);
    await startTask(master);
    await until("sync runs", async () => (await subtask(master))?.unit === "Sync");
    await equal();
    expect(await ask(master, "OperateTask", { op: "Pause", name: "t1" })).toMatchObject({ result: true, sources: [{ result: true }] });
    await source.sql("INSERT INTO shop.ord (v) VALUES ('while paused')");
    expect(await subtask(master)).toMatchObject({ stage: "Paused", result: { isCanceled: true, errors: [] } });
    expect(await ask(master, "OperateTask", { op: "Resume", name: "t1" })).toMatchObject({ result: true, sources: [{ result: true }] });
    await equal();
    expect(await ask(master, "OperateTask", { op: "Delete", name: "t1" })).toMatchObject({ result: true, sources: [{ result: true }] });
    expect(await ask(master, "OperateSource", { op: "StopSource", sourceID: ["src-1"] })).toMatchObject({ result: true });
  }, 90_000);

  test.each(["copy", "sync"] as const)(
    "kill -9 of the worker in %s: the other one takes over",
    async (phase) => {
      await freshTables(phase === "copy" ? 400_000 : 2000);
      const [master] = (await startMasters(1)) as [Process];
      await startWorkers([master], "w1", "w2");
      await freeWorkers(master, 2);
      await startTask(master);
      const writing = writer();
      const before = await until(`${phase} is at work`, async () => {
        const status = await subtask(master);
        if (phase === "sync") return status?.unit === "Sync" && status;
        return Number(status?.load?.["finishedBytes"] ?? 0) > 0 && status?.unit === "Load" && status;
      });
      const victim = cluster.processes.find((each) => each.name === before.worker) as Process;
      const killedMs = world.clock.monotonicMs();
      victim.child.kill("SIGKILL");
      const after = await until("the other worker runs", async () => {
        const status = await subtask(master);
        return status !== null && status.worker !== "" && status.worker !== victim.name && status.stage === "Running" && status;
      });
      const tookMs = world.clock.monotonicMs() - killedMs;
      expect(tookMs).toBeLessThan(takeOverMsMax);
      await until("sync runs", async () => (await subtask(master))?.unit === "Sync", 60_000);
      expect(await writing.stop()).toBeGreaterThan(0);
      await equal();
      // It comes back as a free worker; nothing moves.
      victim.restart();
      await freeWorkers(master, 1);
      expect((await subtask(master))?.worker).toBe(after.worker);
    },
    150_000,
  );

  test("a frozen worker loses its source, writes nothing after waking, and rejoins as free", async () => {
    await freshTables(2000);
    const [master] = (await startMasters(1)) as [Process];
    await startWorkers([master], "w1", "w2");
    await freeWorkers(master, 2);
    await startTask(master);
    const before = await until("sync runs", async () => {
      const status = await subtask(master);
      return status?.unit === "Sync" && status;
    });
    const writing = writer();
    const frozen = cluster.processes.find((each) => each.name === before.worker) as Process;
    const frozenMs = world.clock.monotonicMs();
    frozen.child.kill("SIGSTOP");
    // The status of what it ran is an answer with 38008 soon, not after the 30 s that a slow worker gets.
    expect(await ask(master, "QueryStatus", {})).toMatchObject({
      result: true,
      sources: [{ result: false, msg: expect.stringContaining("[code=38008:"), sourceStatus: { worker: "" }, subTaskStatus: [] }],
    });
    expect(world.clock.monotonicMs() - frozenMs).toBeLessThan(statusMsMax);
    const members = () => ask(master, "ListMember", { worker: true });
    await until("the other worker is bound", async () => {
      const text = JSON.stringify(await members());
      return new RegExp(`"name":"(?!${frozen.name})w\\d","addr":"[^"]*","stage":"bound"`).test(text);
    });
    const count = async () => Number((await target.sql("SELECT COUNT(*) c FROM shop.ord"))[0]?.["c"]);
    const then = await count();
    await until("the other worker applies changes", async () => (await count()) > then + 5);
    const tookMs = world.clock.monotonicMs() - frozenMs;
    expect(tookMs).toBeLessThan(takeOverMsMax);
    frozen.child.kill("SIGCONT");
    await freeWorkers(master, 1);
    await writing.stop();
    await equal();
    expect((await subtask(master))?.worker).not.toBe(frozen.name);
  }, 120_000);

  test("kill -9 of the only master: replication continues without it, and it comes back to the same state", async () => {
    await freshTables(2000);
    const [master] = (await startMasters(1)) as [Process];
    await startWorkers([master], "w1", "w2");
    await freeWorkers(master, 2);
    await startTask(master);
    const before = await until("sync runs", async () => {
      const status = await subtask(master);
      return status?.unit === "Sync" && status;
    });
    await master.kill("SIGKILL");
    await source.sql("INSERT INTO shop.ord (v) VALUES ('without a master')");
    await equal();
    // Automatic resume must work even when no master can supply the configuration.
    await target.restart();
    await source.sql("INSERT INTO shop.ord (v) VALUES ('after the target was away')");
    await equal(60_000);
    master.restart();
    expect(await until("it serves", () => subtask(master))).toMatchObject({ worker: before.worker, stage: "Running", unit: "Sync" });
    expect(await ask(master, "OperateTask", { op: "Pause", name: "t1" })).toMatchObject({ result: true, sources: [{ result: true }] });
  }, 90_000);

  test("a master joins two others, is listed, and is taken out again", async () => {
    const masters = await startMasters(2);
    const [first] = masters as [Process];
    const [port, peer] = [await freePort(world), await freePort(world)];
    const join_ = masters.map(({ address }) => address).join(",");
    const third = await start("dm-master", "m3", port, [
      "-master-addr",
      `127.0.0.1:${port}`,
      "-data-dir",
      join(dirname(first.logFile), "m3"),
      "-join",
      join_,
      "-peer-urls",
      `http://127.0.0.1:${peer}`,
    ]);
    const listed = async (from: Process) => {
      const [entry] = (await ask(from, "ListMember", { master: true }))["members"] as [
        { master: { masters: { name: string; alive: boolean }[] } },
      ];
      return entry.master.masters.map((each) => `${each.name} ${each.alive}`);
    };
    await until("three masters are alive", async () => JSON.stringify(await listed(third)) === '["m1 true","m2 true","m3 true"]', 60_000);
    third.child.kill("SIGTERM");
    expect(await third.child.exited).toMatchObject({ code: 0 });
    expect(await ask(first, "OfflineMember", { type: "master", name: "m9" })).toMatchObject({
      result: false,
      msg: expect.stringContaining("38048"),
    });
    expect(await ask(first, "OfflineMember", { type: "master", name: "m3" })).toMatchObject({ result: true });
    expect(await listed(first)).toEqual(["m1 true", "m2 true"]);
  }, 120_000);

  test("three masters on a real etcd: the leader is killed, another one answers the next command, replication continues", async () => {
    expect(await whyNotEtcd(world)).toBeNull();
    await freshTables(2000);
    const masters = await startMasters(3);
    await startWorkers(masters, "w1", "w2");
    await freeWorkers(masters[0] as Process, 2);
    await startTask(masters[1] as Process);
    await until("sync runs", async () => (await subtask(masters[2] as Process))?.unit === "Sync");
    const [entry] = (await ask(masters[0] as Process, "ListMember", { leader: true }))["members"] as [{ leader: { name: string } }];
    const leader = masters.find((each) => each.name === entry.leader.name) as Process;
    const other = masters.find((each) => each !== leader) as Process;
    const writing = writer();
    await leader.kill("SIGKILL");
    // The first command that comes is not refused: it waits for the next leader.
    const [next] = (await ask(other, "ListMember", { leader: true }))["members"] as [{ leader: { name: string } }];
    expect(next.leader.name).not.toBe(leader.name);
    expect(await subtask(other)).toMatchObject({ stage: "Running", unit: "Sync" });
    await writing.stop();
    await equal();
    expect(await ask(other, "OperateTask", { op: "Pause", name: "t1" })).toMatchObject({ result: true, sources: [{ result: true }] });
  }, 180_000);
});
