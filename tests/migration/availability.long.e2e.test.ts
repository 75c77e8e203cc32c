/** Masters that are killed, frozen or cut off, and many sources on workers that come and go. Times are printed, not asserted. */
import { join } from "node:path";
import { nodeWorld } from "@skein/base";
import { compareSchemas } from "@skein/cli";
import { openSql, startMariadb } from "@skein/servers";
import { expect, onTestFinished, test } from "vitest";
import { createNetwork, type PlaygroundNetwork, whyNoNamespaces } from "../../packages/cli/src/playground/network.ts";
import { createProcessCluster, type Process, startProcess } from "../../packages/migration/src/testing/processes.ts";
import type { QueryStatusListMessage } from "../../packages/migration/src/wire/messages.ts";
import { recordCommits, secondWriters } from "./one-writer.ts";

const world = nodeWorld();
const cluster = createProcessCluster(world);
const { ask, until } = cluster;
const patienceMs = 180_000;

async function timed(what: string, act: () => Promise<unknown>): Promise<void> {
  const startedMs = world.clock.monotonicMs();
  await act();
  process.stdout.write(`${what}: ${Math.round(world.clock.monotonicMs() - startedMs)} ms\n`);
}

async function startMastersOn(network: PlaygroundNetwork): Promise<Process[]> {
  const folder = await cluster.makeFolder();
  const hosts = [];
  for (const name of ["m1", "m2", "m3"]) hosts.push({ name, host: await network.addHost(name) });
  const peers = hosts.map(({ name, host }) => `${name}=http://${host.address}:8291`).join(",");
  return Promise.all(
    hosts.map(async ({ name, host }) => {
      const [address, logFile] = [`${host.address}:8261`, join(folder, `${name}.log`)];
      const flags = [
        "-trusted-network",
        "-name",
        name,
        "-master-addr",
        address,
        "-peer-urls",
        `http://${host.address}:8291`,
        "-initial-cluster",
        peers,
      ];
      const { command, args } = await host.command(join(import.meta.dirname, "../../bin/dm-master"), flags);
      const spawn = () => world.processes.spawn(command, args, { cwd: folder, outputFile: logFile });
      const master = startProcess({ name, address, logFile }, spawn);
      onTestFinished(() => master.child.kill("SIGKILL"));
      return master;
    }),
  );
}

async function leaderSeenBy(master: Process): Promise<string | undefined> {
  const { members } = (await ask(master, "ListMember", { leader: true })) as { members: { leader: { name: string } }[] };
  return members[0]?.leader.name || undefined;
}

test("the leader is cut off, frozen and killed; the last master still answers", async ({ skip }) => {
  const whyNot = await whyNoNamespaces(world);
  if (whyNot !== null) skip(whyNot);
  onTestFinished(() => cluster.end());
  await using network = await createNetwork(world, "namespaces");
  const masters = await startMastersOn(network);
  const host = `${network.subnet}.254`;
  await cluster.start("dm-worker", "w1", 8262, [
    "-trusted-network",
    "-worker-addr",
    `${host}:8262`,
    "-join",
    masters.map(({ address }) => address).join(","),
  ]);
  await cluster.freeWorkers(masters[0] as Process, 1);
  let others = masters;
  for (const fault of ["cut off", "SIGSTOP", "SIGKILL"] as const) {
    const names = await Promise.all(masters.map((master) => until("a leader", () => leaderSeenBy(master), patienceMs)));
    const leader = masters.find(({ name }) => name === names[0]) as Process;
    others = masters.filter((master) => master !== leader);
    if (fault === "cut off") await network.partition([leader.name]);
    else leader.child.kill(fault);
    const isReplaced = async () => ![undefined, leader.name].includes(await leaderSeenBy(others[0] as Process));
    await timed(`a new leader after ${fault}`, () => until("a new leader", isReplaced));
    await network.heal();
    leader.child.kill("SIGCONT");
  }
  const [last, lost] = others as [Process, Process];
  await network.partition([lost.name]);
  const members = await ask(last, "ListMember");
  expect(members["msg"]).toContain("code=38170");
  expect(members["members"]).toMatchObject([
    { leader: { name: "" } },
    { master: { masters: masters.map(({ name }) => ({ name, alive: name === last.name })) } },
    { worker: { workers: [{ name: "w1", stage: "free" }] } },
  ]);
  await until("a status without a leader", async () => String((await ask(last, "QueryStatus"))["msg"]).includes("code=38170"));
});

test("a worker leaves a frozen master, and its source is still shown without a quorum", async () => {
  onTestFinished(() => cluster.end());
  await using source = await startMariadb(world);
  const masters = await cluster.startMasters(3);
  const name = await until("a leader", () => leaderSeenBy(masters[0] as Process));
  const [first, last] = masters.filter((master) => master.name !== name) as [Process, Process];
  await cluster.startWorkers([first, last], "w1");
  await cluster.freeWorkers(last, 1);
  first.child.kill("SIGSTOP");
  const { host, port, user, password } = source;
  const config = [JSON.stringify({ "source-id": "s", from: { host, port, user, password } })];
  await timed("a worker leaves a frozen master", async () =>
    expect(await ask(last, "OperateSource", { op: "StartSource", config })).toMatchObject({ sources: [{ result: true }] }),
  );
  for (const master of masters) if (master !== last) master.child.kill("SIGKILL");
  const status = await until("a status without a quorum", async () => {
    const answer = await ask(last, "QueryStatus");
    return String(answer["msg"]).includes("code=38170") && answer;
  });
  expect(status).toMatchObject({ sources: [{ result: true, sourceStatus: { source: "s", worker: "w1" } }] });
});

test.each([3, 20])("%i sources have one writer each while their workers freeze, die and return", async (count) => {
  onTestFinished(() => cluster.end());
  const settings = { "max-connections": "1000", "innodb-flush-log-at-trx-commit": "0", "sync-binlog": "0" };
  await using source = await startMariadb(world, { settings });
  await using target = await startMariadb(world, { settings });
  await using from = await openSql(source);
  const [master] = (await cluster.startMasters(1, ["-max-sources-per-worker", "3"])) as [Process];
  const ids = Array.from({ length: count }, (_, n) => `s${n}`);
  const workers: Process[] = [];
  const addWorker = async (name: string, freeCount: number) => {
    workers.push(...(await cluster.startWorkers([master], name)));
    await cluster.freeWorkers(master, freeCount, patienceMs);
  };
  const endpoint = ({ host, port, user, password }: typeof source) => ({ host, port, user, password });
  for (const id of ids) {
    await addWorker(`w-${id}`, 1);
    // Without a key, a second writer leaves duplicate rows.
    await from.query(`CREATE DATABASE ${id}; CREATE TABLE ${id}.bag (n INT)`);
    await ask(master, "OperateSource", { op: "StartSource", config: [JSON.stringify({ "source-id": id, from: endpoint(source) })] });
    const instance = { "source-id": id, "block-allow-list": "b", "syncer-thread": 2 };
    const task = {
      name: id,
      "task-mode": "all",
      "target-database": endpoint(target),
      "mysql-instances": [instance],
      "block-allow-list": { b: { "do-dbs": [id] } },
    };
    expect(await ask(master, "StartTask", { task: JSON.stringify(task) })).toMatchObject({ result: true });
  }
  let turn = 0;
  const runsOn = (workerCount: number) =>
    until(
      `all tasks run on ${workerCount} workers`,
      async () => {
        await from.query(ids.map((id) => `INSERT ${id}.bag VALUES (${turn++})`).join(";"));
        if (JSON.stringify(await ask(master, "ListMember", { worker: true })).match(/"bound"/g)?.length !== workerCount) return false;
        const { sources } = (await ask(master, "QueryStatus")) as unknown as QueryStatusListMessage;
        return sources.every(
          ({ sourceStatus, subTaskStatus: [task] }) =>
            task?.stage === "Running" && Boolean(task.sync?.["syncerBinlog"]) && task.name === sourceStatus?.source,
        );
      },
      patienceMs,
    );
  await runsOn(count);
  await using to = await openSql(target);
  const readCommits = await recordCommits(to, ids);
  await runsOn(count);
  const [frozen, killed] = [workers[0] as Process, workers.slice(1, 1 + Math.floor(count / 3))];
  frozen.child.kill("SIGSTOP");
  await timed("a frozen worker's source moves", () => runsOn(count - 1));
  for (const worker of killed) worker.child.kill("SIGKILL");
  await runsOn(count - 1 - killed.length);
  frozen.child.kill("SIGCONT");
  for (const worker of killed) worker.restart();
  await runsOn(count);
  await addWorker("spare", 1);
  await timed("transfer-source", async () =>
    expect(await ask(master, "TransferSource", { source: "s0", worker: "spare" })).toMatchObject({ result: true }),
  );
  await runsOn(count);
  await until("equal rows", async () => (await compareSchemas(source, target, ids)).every(({ equal }) => equal), patienceMs);
  const commits = await readCommits();
  expect(secondWriters(commits)).toEqual([]);
  const epochsOf = (id: string) =>
    new Set(commits.filter(({ source, kind }) => source === id && kind === "write").map(({ epoch }) => epoch));
  expect(ids.filter((id) => epochsOf(id).size === 0)).toEqual([]);
  expect(epochsOf("s0").size).toBeGreaterThan(1);
  // A writer of an earlier epoch would have been seen.
  await to.query("REPLACE dm_meta.s0_fence_connection VALUES ('s0', CONNECTION_ID(), 1); INSERT s0.bag VALUES (-1)");
  expect(secondWriters(await readCommits())).toEqual([expect.stringContaining("s0: a write of epoch 1")]);
});
